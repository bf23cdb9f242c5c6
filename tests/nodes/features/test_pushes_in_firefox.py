"""A real Firefox gets pushes: from a closed team, behind a proxy with HTTPS and a path prefix."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.nodes.features.firefox import PATIENCE_S, Firefox, MozillaService, firefox
from tests.support.certificates import Authority
from tests.support.nodes.cluster import Cluster
from tests.support.nodes.people import PASSWORD, ask, register, token_of
from tests.support.repository import ROOT
from tests.support.stand_ins.proxy import https_proxy
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.deep, pytest.mark.timeout(600)]

ISOLATED = "TEST_HAS_ONLY_LOOPBACK"
UNSHARE = ["unshare", "--net", *(["--map-root-user"] if os.geteuid() else [])]
TAP = """
  const alert = [...Services.wm.getEnumerator("alert:alert")].find(({ document }) => document.readyState === "complete"
    && document.getElementById("alertTextLabel")?.textContent === arguments[0]);
  if (!alert) return null;
  const title = alert.document.getElementById("alertTitleLabel").value;
  alert.document.getElementById("alertTextLabel").click();
  return title;
"""
TEXTS = "return [...document.querySelectorAll('.message .text')].map((text) => text.innerText)"
TABS = "return gBrowser.browsers.map((tab) => tab.currentURI.spec)"


def tap(browser: Firefox, text: str) -> str:
    """Clicks the text in the window in which Firefox shows a notification. Returns its title."""
    with browser.own_windows():
        return wait_for(f"the notification {text!r}", lambda: browser.run(TAP, text), PATIENCE_S)


def tabs_with(browser: Firefox, address: str) -> list[str]:
    """The addresses of all tabs, once one has this one."""
    with browser.own_windows():
        wait_for(f"a tab at {address}", lambda: address in browser.run(TABS), PATIENCE_S)
        return browser.run(TABS)


def test_firefox_shows_a_mention_while_no_page_is_open_and_a_tap_opens_it(
    request: pytest.FixtureRequest, new_cluster: Callable[..., Cluster], tmp_path: Path
) -> None:
    if ISOLATED not in os.environ:
        # Firefox calls its makers, so the test runs again in a network namespace that has only loopback.
        if not shutil.which("firefox-esr") or subprocess.run([*UNSHARE, "true"]).returncode:
            pytest.skip("needs firefox-esr, and the right to make a network namespace")
        again = [
            sys.executable,
            "-m",
            "pytest",
            "-q",
            "-m",
            "deep",
            f"--basetemp={tmp_path}/again",
            request.node.nodeid,
        ]
        command = [*UNSHARE, "sh", "-c", 'ip link set lo up && exec "$@"', "sh", *again]
        done = subprocess.run(command, cwd=ROOT, env=os.environ | {ISOLATED: "1"}, capture_output=True, text=True)
        assert done.returncode == 0, done.stdout + done.stderr
        return

    node = new_cluster(1).start()[1]
    register(node, "Ada", Role="admin")
    ada = token_of(node, "Ada")
    register(node, "Ben", token=ada)
    ask(node, ada, "PUT", "/team/profile", {"Name": "Lumen Works", "Closed": True})
    ask(node, ada, "PUT", "/rooms/ops", {"Create": True})
    (profile := tmp_path / "profile").mkdir()
    with (
        MozillaService() as service,
        https_proxy(node.url, Authority(tmp_path).issue()) as home,
        firefox(profile, service) as browser,
    ):

        def mention(text: str) -> str:
            """Returns the message's address."""
            message = ask(node, ada, "POST", "/rooms/ops", {"Message": text})["ID"]
            wait_for("a push", lambda: service.got, PATIENCE_S)
            service.deliver(service.got.pop())
            return f"{home}#/ops/{message}"

        ask(node, ada, "PUT", "/team/push", {"Allowed": [service.url]})
        browser.ask("WebDriver:Navigate", url=home)
        browser.type("#login-user", "Ben")
        browser.type("#login-password", f"{PASSWORD}\n")
        browser.type("#message", "Good morning\n")
        browser.click("#offer .yes")
        ben = token_of(node, "Ben")
        wait_for("a device", lambda: ask(node, ben, "GET", "/me/devices"), PATIENCE_S)

        browser.ask("WebDriver:Navigate", url="about:blank")
        # The service worker replaces a subscription that has ended, while no page is open.
        service.end_subscriptions()
        ended, _ = wait_for("a new device", lambda: len(now := ask(node, ben, "GET", "/me/devices")) == 2 and now, 60)
        service.refuse(410)
        ask(node, ben, "POST", f"/me/devices/{ended['ID']}/test")
        service.status, service.got = 201, []

        link = mention("@Ben prod is **down**")
        assert tap(browser, "@Ben prod is down") == "Ada in #ops"
        assert tabs_with(browser, link) == ["about:blank", link]
        first, opened = browser.ask("WebDriver:GetWindowHandles")
        browser.ask("WebDriver:SwitchToWindow", handle=opened)
        wait_for("the message is shown", lambda: browser.run(TEXTS) == ["@Ben prod is down"], PATIENCE_S)

        # A page that is open goes to the message, without loading again.
        browser.run("location.hash = '#/general'; document.body.dataset.kept = 'yes'")
        browser.ask("WebDriver:SwitchToWindow", handle=first)
        link = mention("@Ben it is back")
        tap(browser, "@Ben it is back")
        assert tabs_with(browser, link) == ["about:blank", link]
        browser.ask("WebDriver:SwitchToWindow", handle=opened)
        assert browser.run("return document.body.dataset.kept") == "yes"

        browser.click("#to-account")
        browser.click('.settings-nav [data-page="account"]')
        browser.click("#logout")
        wait_for("Firefox has unsubscribed", lambda: not any(service.keys.values()), PATIENCE_S)
