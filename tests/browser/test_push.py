"""The page's side of pushes. Chromium has no push service here, so its `PushManager` is a stand-in.

`tests/nodes/features/test_pushes_in_firefox.py` has a real one.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator

import pytest
from playwright.sync_api import Page, Response, expect

from tests.browser import axe
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import enter, log_in, open_page, open_room, show_sidebar
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import PASSWORD, ask, register, token_of
from tests.support.stand_ins.push_service import Phone, PushService
from tests.support.waiting import wait_for

BROWSER = """
  window.Notification = class {
    static get permission() { return localStorage.permission ?? "default"; }
    static requestPermission = async () => (localStorage.permission = "granted");
  };
  navigator.setAppBadge = async (count) => { window.badge = count; };
  PushManager.prototype.getSubscription = async () => localStorage.key_ && {
    options: { applicationServerKey: new Uint8Array(JSON.parse(localStorage.key_)).buffer },
    toJSON: () => SUBSCRIPTION,
    unsubscribe: async () => localStorage.removeItem("key_"),
  };
  PushManager.prototype.subscribe = function ({ applicationServerKey }) {
    localStorage.made = Number(localStorage.made ?? 0) + 1;
    localStorage.key_ = JSON.stringify([...applicationServerKey]);
    return this.getSubscription();
  };
"""
IPHONE = "Mozilla/5.0 (iPhone; CPU iPhone OS 18_0 like Mac OS X) AppleWebKit/605.1.15 Version/18.0 Safari/604.1"


@pytest.fixture
def service(node: Node) -> Iterator[PushService]:
    """Allowed by Ada, the administrator."""
    register(node, "Ada", Role="admin")
    with PushService() as started:
        ask(node, token_of(node, "Ada"), "PUT", "/team/push", {"Allowed": [started.url]})
        yield started


def browser_of(new_context: NewContext, phone: Phone) -> Page:
    context = new_context(service_workers="allow")
    context.add_init_script(BROWSER.replace("SUBSCRIPTION", f"({json.dumps(phone.subscription)})"))
    return context.pages[0]


def is_subscription(answer: Response) -> bool:
    return answer.url.endswith("/me/devices") and answer.request.method == "POST"


def turn_on(page: Page) -> int:
    """Returns the device's ID. The page sends it once more before it lists it, so only then is no request in flight."""
    open_page(page, "notifications")
    expect(page.get_by_text("No device gets push notifications yet.")).to_be_visible()
    with page.expect_response(is_subscription) as added:
        page.click("#push-toggle")
    expect(page.locator("#devices li")).to_have_count(1)
    return added.value.json()["ID"]


def log_out(page: Page) -> None:
    open_page(page, "account")
    page.click("#logout")
    expect(page.locator("#to-account")).to_have_text("Log in")


def test_notifications_are_offered_after_the_first_message_and_turned_on(
    new_context: NewContext, node: Node, service: PushService
) -> None:
    phone, ada = Phone(service), token_of(node, "Ada")
    page = browser_of(new_context, phone)
    log_in(page, node, "Ada")
    offer = page.get_by_role("region", name="Notify me of replies and mentions")
    expect(offer).to_have_count(0)
    enter(page, "hello")
    with page.expect_response(is_subscription):
        offer.get_by_role("button", name="Turn on").click()
    (device,) = ask(node, ada, "GET", "/me/devices")
    expect(offer).to_have_count(0)
    registration = "navigator.serviceWorker.getRegistration().then((found) => [found.scope, found.active.scriptURL])"
    assert page.evaluate(registration) == [f"{node.url}/", f"{node.url}/web/service-worker.js"]
    with page.expect_response(is_subscription) as repeated:
        page.reload()
    assert repeated.value.json()["ID"] == device["ID"]
    assert repeated.value.request.post_data_json["Page"] == f"{node.url}/"  # type: ignore[index]
    with page.expect_response(lambda answer: answer.url.endswith("/me/activity")) as activity:
        page.keyboard.press("Shift")
    assert (activity.value.status, activity.value.request.post_data_json) == (204, {"Active": True})


@pytest.mark.deep
def test_a_subscription_follows_the_key_and_belongs_to_one_account(
    new_context: NewContext, node: Node, service: PushService
) -> None:
    ada = token_of(node, "Ada")
    register(node, "Ben", token=ada)
    page = browser_of(new_context, Phone(service))
    log_in(page, node, "Ada")
    turn_on(page)
    key = page.evaluate("localStorage.key_")
    page.evaluate("localStorage.key_ = '[4, 1]'")
    with page.expect_response(is_subscription):
        page.reload()
    assert page.evaluate("localStorage.key_") == key

    ask(node, token_of(node, "Ben"), "POST", "/rooms/ops", {"Message": "@Ada look"})
    page.wait_for_function("() => window.badge === 1")
    log_out(page)
    page.wait_for_function("() => !localStorage.key_ && window.badge === 0")
    assert ask(node, ada, "GET", "/me/devices") == []
    expect(page.locator("#notice")).to_be_empty()

    log_in(page, node, "Ben")
    open_room(page, "general")
    enter(page, "one")
    page.locator("#offer").get_by_role("button", name="Not now").click()
    page.reload()
    page.wait_for_selector('#state[data-state="live"]')
    enter(page, "two")
    expect(page.locator(".message .text")).to_have_text(["one", "two"])
    log_out(page)
    assert page.evaluate("performance.getEntries().filter(({ name }) => /push$|devices$/.test(name))") == []

    log_in(page, node, "Ada")
    wait_for("Ada's device is back", lambda: ask(node, ada, "GET", "/me/devices"), 60)


@pytest.mark.deep
@pytest.mark.parametrize("is_closed", [False, True])
def test_an_ended_subscription_is_replaced_and_an_ended_login_is_told(
    new_context: NewContext, node: Node, service: PushService, is_closed: bool
) -> None:
    ada, page = token_of(node, "Ada"), browser_of(new_context, Phone(service))
    log_in(page, node, "Ada")
    ask(node, ada, "PUT", "/team/profile", {"Closed": is_closed})
    device = turn_on(page)
    service.refuse(410)
    ask(node, ada, "POST", f"/me/devices/{device}/test")
    with page.expect_response(is_subscription):
        page.reload()
    assert page.evaluate("localStorage.made") == "2"
    expect(page.locator("#notice")).to_be_empty()

    page.goto("about:blank")
    page.context.clear_cookies()
    page.goto(node.url)
    expect(page.locator("#notice")).to_contain_text("Notifications ended with your login")
    page.evaluate("location.hash = '#//account'")
    page.fill("#login-user", "Ada")
    page.fill("#login-password", PASSWORD)
    with page.expect_response(is_subscription):
        page.press("#login-password", "Enter")
    expect(page.locator("#notice")).to_be_empty()


@pytest.mark.deep
def test_devices_quiet_hours_and_the_administrators_view(
    new_context: NewContext, node: Node, service: PushService
) -> None:
    phone, ada = Phone(service), token_of(node, "Ada")
    page = browser_of(new_context, phone)
    log_in(page, node, "Ada")
    open_page(page, "notifications")
    page.click("#push-toggle")
    service.refuse(400, "BadJwtToken")
    page.locator("#devices").get_by_role("button", name="Test").click()
    expect(page.locator("#devices-status")).to_contain_text("BadJwtToken")
    assert phone.texts == ["Notifications work on this device."]

    page.fill("#choices-from", "19:00")
    page.fill("#choices-to", "08:00")
    page.press("#choices-to", "Enter")
    expect(page.locator(".foot .quiet")).to_have_text("Quiet 19:00 to 8:00")
    assert axe.complaints(page) == []
    page.click("#pause")
    page.get_by_role("menuitem", name="For 1 hour").click()
    expect(page.locator(".foot .quiet")).to_contain_text("Paused until")
    assert ask(node, ada, "GET", "/me/settings")["PausedUntil"]
    ask(node, ada, "PUT", "/me/settings", {"PausedUntil": None, "QuietTo": "07:00"})
    expect(page.locator(".foot .quiet")).to_have_text("Quiet 19:00 to 7:00")

    open_page(page, "pushes")
    expect(page.locator("#push-services li")).to_have_text(re.compile("1 device.*BadJwtToken.*1 failing", re.S))
    page.fill("#pushes-contact", "nobody")
    page.press("#pushes-contact", "Enter")
    expect(page.locator("#pushes-contact-note")).to_contain_text("Contact must be like")
    page.fill("#pushes-contact", "mailto:it@example.org")
    page.fill("#pushes-allowed", f"{service.url}\nhttps://push.example.org\n")
    page.get_by_label("Send push notifications").uncheck()
    page.press("#pushes-contact", "Enter")
    expect(page.locator("#pushes-off")).to_be_visible()
    saved = ask(node, ada, "GET", "/team/push")
    assert (saved["On"], saved["Contact"], len(saved["Allowed"])) == (False, "mailto:it@example.org", 2)
    assert axe.complaints(page) == []

    open_page(page, "notifications")
    page.locator("#devices").get_by_role("button", name="Remove").click()
    expect(page.locator("#push-toggle")).to_have_text("Turn on")
    expect(page.locator("#devices li")).to_have_count(0)


@pytest.mark.deep
def test_an_iphone_and_plain_http_are_told_what_they_need(new_context: NewContext, node: Node) -> None:
    register(node, "Ada")
    page = new_context(user_agent=IPHONE, viewport={"width": 390, "height": 844}).pages[0]
    page.add_init_script(
        "delete window.PushManager; delete window.Notification;"
        "Object.defineProperty(navigator, 'maxTouchPoints', { value: 5 });"
    )
    log_in(page, node, "Ada")
    enter(page, "hello")
    show_sidebar(page)
    expect(page.locator("#offer")).to_contain_text("Add to Home Screen")
    expect(page.locator("#offer").get_by_role("button")).to_have_text(["Got it"])
    assert axe.complaints(page) == []

    # Browsers trust loopback, but not a name for it.
    page = new_context(arguments=["--host-resolver-rules=MAP chat.test 127.0.0.1"]).pages[0]
    page.goto(node.url.replace("127.0.0.1", "chat.test"))
    open_page(page, "notifications")
    expect(page.locator("#notify-about")).to_have_text("Notifications need HTTPS.")
