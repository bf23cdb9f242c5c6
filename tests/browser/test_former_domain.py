"""A browser that has had the page under a domain that is then changed."""

import pytest
from playwright.sync_api import expect

from tests.browser.failing_hosts import chromium_page
from tests.support.nodes.internet import DOMAIN, Internet, needs_internet
from tests.support.nodes.people import PASSWORD
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.deep, pytest.mark.timeout(300), needs_internet]

NEW = "talk.example.org"


def log_in(page):
    page.fill("#login-user", "ada")
    page.fill("#login-password", PASSWORD)
    page.keyboard.press("Enter")
    expect(page.locator("#login-user")).to_be_hidden(timeout=30_000)


def test_cached_page_is_redirected_can_stay_and_the_administrator_drops_its_domain(playwright, tmp_path):
    with Internet() as net, chromium_page(net, tmp_path, playwright) as page:
        first = net.machines[0]
        net.dns.records[DOMAIN] = net.dns.records[NEW] = [first.address]
        first.serve(*net.first_options())
        wait_for("HTTPS", lambda: net.is_served(first), 60)
        net.set_up()
        page.goto(f"https://{DOMAIN}/#/general")
        log_in(page)
        wait_for("the service worker has the page", lambda: page.evaluate("caches.match('/').then(Boolean)"), 60)
        page.goto("about:blank")
        assert first.node.stop() == 0
        first.serve(*net.first_options(), "--domain", NEW)
        wait_for("the change", lambda: ("former_domain", None) in first.problems(), 60, interval_s=0.3)

        page.goto(f"https://{DOMAIN}/#/general")
        expect(page).to_have_url(f"https://{NEW}/#/general")
        log_in(page)
        page.goto(f"https://{DOMAIN}/?stay#/general")
        expect(page).to_have_url(f"https://{DOMAIN}/#/general")

        page.goto(f"https://{NEW}/#//cluster")
        page.click("#invite-server")
        expect(page.locator("#dns-steps")).to_contain_text(f"Add n2.{NEW}, with the public address of the new server.")
        section = page.locator(".former-domain")
        expect(section).to_contain_text("ada's browser · last seen", timeout=30_000)
        section.get_by_role("button").click()
        page.get_by_role("button", name="Drop domain").click()
        expect(section).to_have_count(0)
        assert not net.is_served(first)
