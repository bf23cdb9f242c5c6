"""The page under `--domain` while the node that is first in DNS fails. `bench/bench_failover.py` has the times."""

import subprocess
import time

import pytest
from playwright.sync_api import expect

from tests.browser.failing_hosts import BROWSERS, chromium_page, survive, visitor
from tests.support.nodes.internet import DOMAIN, FAULTS, Internet, needs_internet
from tests.support.nodes.people import PASSWORD
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.timeout(300), needs_internet]

ELSEWHERE = "return document.querySelector('#state').textContent.includes('another server')"
KEPT = """return caches.open(`page ${location.origin}/`).then((cache) => cache.keys())
  .then((requests) => requests.map(({ url }) => url))"""


@pytest.fixture
def net():
    with Internet() as net:
        yield net.three()


@pytest.mark.sampled(group="longest")
def test_a_page_whose_host_hangs_goes_on_and_is_reloaded(net, playwright):
    survive(net, "chromium", playwright, "hanging", net.leader())


@pytest.mark.deep
@pytest.mark.parametrize("browser", BROWSERS)
def test_each_fault(net, playwright, browser):
    for fault, victim in zip(FAULTS, [*net.machines, None], strict=True):
        print(browser, fault, survive(net, browser, playwright, fault, victim or net.leader()))


@pytest.mark.deep
def test_the_login_holds_at_each_name_and_no_script_sees_the_cookie(net, playwright):
    with visitor(net, "chromium", playwright) as ada:
        share = f"return fetch('login/share?to={net.machines[1].name}', arguments[0]).then((r) => [r.status, r.url])"
        assert ada.run(share, {"method": "POST", "referrerPolicy": "origin"})[0] == 403
        assert ada.run(share, {"method": "POST", "referrerPolicy": "origin", "mode": "no-cors"}) == [0, ""]
        kept = ada.run(KEPT)
        assert [url for url in kept if "/web/assets/" not in url] == [f"https://{DOMAIN}/"]
        for machine in net.machines:
            ada.open(f"https://{machine.name}/#/general")
            ada.wait_live()


@pytest.mark.deep
def test_a_slow_link_causes_no_hopping(net, playwright):
    with visitor(net, "chromium", playwright) as ada:
        shape = [
            "tc",
            "qdisc",
            "add",
            "dev",
            "bridge",
            "root",
            "tbf",
            "rate",
            "8kbit",
            "burst",
            "1600",
            "latency",
            "5s",
        ]
        subprocess.run([*net.hub.inside, *shape], check=True)
        began_s, text = time.monotonic(), "x" * 4000
        ada.send(text)
        while text not in ada.texts() or time.monotonic() < began_s + 10:
            assert not ada.run(ELSEWHERE)
            time.sleep(0.1)


@pytest.mark.deep
def test_without_a_majority_a_reload_does_not_say_that_the_login_is_gone(net, playwright):
    with visitor(net, "chromium", playwright) as ada:
        for machine in net.machines[1:]:
            machine.node.kill()
        ada.reload()
        for _ in range(60):
            said = ada.run("return document.body.innerText") or ""
            assert "Log in" not in said
            assert "Not logged in" not in said
            time.sleep(0.2)
        net.machines[1].start()
        ada.wait_live()


@pytest.mark.deep
def test_a_first_login_works_although_the_host_of_the_page_hangs(net, playwright, tmp_path):
    victim = next(each for each in net.machines if each is not net.leader())
    net.put_first(victim)
    with chromium_page(net, tmp_path, playwright) as page:
        page.goto(f"https://{DOMAIN}/")
        page.fill("#login-user", "ada")
        page.fill("#login-password", PASSWORD)
        wait_for("the page is kept", lambda: page.evaluate("caches.match('/').then(Boolean)"), 30)
        with net.fault("hanging", victim):
            page.keyboard.press("Enter")
            expect(page.locator("#to-account")).to_have_text("ada")
            expect(page.locator("#state[data-other=true]")).to_have_attribute("data-state", "live")
