"""A person's page under `--domain` while its host fails, in Chromium or Firefox. Tests and the benchmark share it."""

import base64
import contextlib
import hashlib
import shutil
import subprocess
import tempfile
import time
from math import inf
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from playwright.sync_api import TimeoutError as PageTimeout

from tests.browser.webdriver import DriverError, firefox
from tests.support.browser.fixtures import ARGUMENTS
from tests.support.nodes.internet import DOMAIN
from tests.support.nodes.people import PASSWORD
from tests.support.repository import ROOT
from tests.support.waiting import wait_for

BROWSERS = ("chromium", "firefox")
_FILL = """
const field = document.querySelector(arguments[0]);
if (!field?.getClientRects().length) return false;
field.value = arguments[1];
field.dispatchEvent(new Event("input", { bubbles: true }));
if (arguments[2]) setTimeout(() => field.form.requestSubmit());
return true;
"""
_TEXTS = "return [...document.querySelectorAll('#log .message[data-id] .text')].map((each) => each.textContent)"
_PICTURES = "return [...document.querySelectorAll('#log .files img')].slice(-1).some((each) => each.naturalWidth)"


@contextlib.contextmanager
def chromium_page(net, home, playwright):
    program = shutil.which("chromium-headless-shell") or shutil.which("chromium")
    (wrapper := home / "chromium").write_text(f'#!/bin/sh\nexec {" ".join(net.hub.inside)} {program} "$@"\n')
    wrapper.chmod(0o755)
    key = x509.load_pem_x509_certificate(net.intermediate.encode()).public_key()
    pin = base64.b64encode(hashlib.sha256(key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)).digest())
    arguments = [*ARGUMENTS, "--no-proxy-server", f"--ignore-certificate-errors-spki-list={pin.decode()}"]
    with contextlib.closing(playwright.chromium.launch(executable_path=wrapper, args=arguments)) as browser:
        yield browser.new_page()


@contextlib.contextmanager
def _chromium(net, home, playwright):
    """Yields a function that runs a script in the page, and one that opens a URL."""
    with chromium_page(net, home, playwright) as page:
        yield (lambda script, *given: page.evaluate(f"(all) => (function () {{ {script} }})(...all)", given)), page.goto


@contextlib.contextmanager
def _firefox(net, home, playwright):
    certutil = shutil.which("certutil") or pytest.skip("certutil is not installed")
    subprocess.run([certutil, "-N", "--empty-password", "-d", home], check=True)
    subprocess.run([certutil, "-A", "-n", "pebble", "-t", "C,,", "-i", net.roots, "-d", home], check=True)
    with net.hub.entered(), firefox(home, net.hub.inside) as browser:
        browser.send("SetTimeouts", pageLoad=30_000)  # as Playwright's
        yield browser.run, lambda url: browser.send("Navigate", url=url)


class Visitor:
    """Ada, logged in at the shared name, in the room `general`."""

    def __init__(self, net, run, open_url):
        self.net, self._run, self.open = net, run, open_url
        self.open(f"https://{DOMAIN}/#/general")
        self.until(_FILL, "#login-user", "ada", False)
        self.until(_FILL, "#login-password", PASSWORD, True)
        self.wait_live()
        self.until("return (window.kept ||= void caches.match('/').then((page) => (window.kept = !!page)))")

    def run(self, script, *arguments):
        try:
            return self._run(script, *arguments)
        except Exception as error:
            if not any(word in str(error) for word in ("destroyed", "unloaded", "navigat", "not active")):
                raise
            return None

    def until(self, script, *arguments):
        try:
            return wait_for(script, lambda: self.run(script, *arguments), 40, interval_s=0.05)
        except BaseException as error:
            error.add_note(f"The page says: {self.run('return document.body.innerText')}")
            raise

    def wait_live(self):
        self.until("return !!document.querySelector('#state[data-state=live]')")
        self.until("return document.querySelector('#to-account').textContent.includes('ada')")

    def send(self, text):
        self.until(_FILL, "#message", text, True)

    def texts(self):
        return self.run(_TEXTS) or []

    def sees(self, *texts):
        self.until(f"{_TEXTS}.filter((text) => arguments[0].includes(text)).length === {len(texts)}", texts)

    def reload(self):
        self.run("window.isOld = true; setTimeout(() => location.reload())")
        self.until("return !window.isOld && !!document.querySelector('#log')")


@contextlib.contextmanager
def _browser(net, name, playwright):
    with (
        tempfile.TemporaryDirectory(dir=net.directory, ignore_cleanup_errors=True) as home,
        {"chromium": _chromium, "firefox": _firefox}[name](net, Path(home), playwright) as driver,
    ):
        yield driver


@contextlib.contextmanager
def visitor(net, name, playwright):
    with _browser(net, name, playwright) as (run, open_url):
        yield Visitor(net, run, open_url)


def first_visit(net, name, playwright, fault, victim):
    """The seconds until a new browser shows the login. inf: the page does not load within 30 s."""
    net.put_first(victim)
    with _browser(net, name, playwright) as (run, open_url), net.fault(fault, victim):
        began_s = time.monotonic()
        with contextlib.suppress(PageTimeout, DriverError):
            open_url(f"https://{DOMAIN}/")
            wait_for("the login", lambda: run(_FILL, "#login-user", "ada", False), 40, interval_s=0.05)
            return time.monotonic() - began_s
        return inf


def post_picture(net, machine, text):
    """Each has other bytes, so that no cache has it."""
    data = (ROOT / "web/push/icon-192.png").read_bytes() + text.encode()
    uploaded = net.request(machine, "POST", "/files?name=a.png", content=data, headers={"Content-Type": "image/png"})
    body = {"Message": text, "Files": [uploaded.raise_for_status().json()["File"]]}
    net.request(machine, "POST", "/rooms/general", json=body).raise_for_status()


def survive(net, name, playwright, fault, victim):
    """Returns the seconds until the open page has sent and received, and those that a reload then takes."""
    net.put_first(victim)
    other = next(each for each in net.machines if each is not victim)
    before, sent, received = (f"{what} {time.monotonic()}" for what in ("before", "sent", "received"))
    with visitor(net, name, playwright) as ada:
        ada.send(before)
        ada.sees(before)
        sockets = subprocess.run([*victim.inside, "ss", "-Htn", "sport = :443"], capture_output=True, text=True).stdout
        assert "ESTAB" in sockets
        with net.fault(fault, victim):
            began_s = time.monotonic()
            ada.send(sent)
            wait_for("the others have a leader", lambda: other.ask("/raft")["Leader"] not in (0, victim.number))
            post_picture(net, other, received)
            ada.sees(before, sent, received)
            ada.until(_PICTURES)
            open_s, began_s = time.monotonic() - began_s, time.monotonic()
            ada.reload()
            ada.sees(before, sent, received)
            ada.wait_live()
            ada.until(_PICTURES)
            reload_s = time.monotonic() - began_s
    assert [each["Message"] for each in net.request(victim, "GET", "/rooms/general").json()].count(sent) == 1
    return open_s, reload_s
