"""The round trips before the first message, and what changes between the prefetch and the main script's start."""

import re
from contextlib import contextmanager

import pytest
from playwright.sync_api import expect

from tests.support.browser.page import room_link, visit, visit_as
from tests.support.nodes.people import device, register
from tests.support.nodes.posting import post_all
from tests.support.waiting import wait_for


@contextmanager
def before_the_main_script(page, url):
    """Load the page, and run the block when the prefetch has arrived, but the main script has not."""
    held = []
    page.goto("about:blank")
    page.route("**/assets/main.*", lambda route: held.append(route), times=1)
    with page.expect_request_finished(lambda request: "/me/start" in request.url):
        page.goto(url, wait_until="commit")
    wait_for("the script's request", lambda: page.evaluate("true") and held)
    yield
    held[0].continue_()


@pytest.fixture
def ada(new_context, node):
    register(node, "ada")
    return visit_as(new_context().pages[0], node, "ada")


@pytest.mark.sampled(group="long")
@pytest.mark.parametrize("locale", ["en-US", "de-DE"])
def test_the_first_message_takes_two_round_trips_besides_the_pages_files(new_context, node, locale):
    """The page is the first, and the prefetch the second. Nothing that is requested after them gets an answer here."""
    register(node, "ada")
    path = "caf%C3%A9%20(1)"
    post_all(node, [(path, "bob", f"number {n}") for n in range(150)])
    ada = device(node, "ada")
    ids = [message["ID"] for message in ada("GET", f"/rooms/{path}?limit=150").json()]
    ada("PUT", f"/me/rooms/{path}", ReadID=ids[40], Joined=True)
    page = visit_as(new_context(locale=locale).pages[0], node, "ada", "/#//account")
    named = set(re.findall(r'"(web/assets/[^"]+)"', page.content()))
    answered = {f"{node.url}/{each}" for each in ("", "me/start", *named)}
    page.route(lambda url: url.partition("?")[0] not in answered, lambda route: route.abort())
    page.add_init_script("self.WebSocket = class { close() {} }")
    for address, shown in ((f"/#/{path}", 41), ("/", 41), (f"/#/{path}/{ids[80]}", 80)):
        with before_the_main_script(page, node.url + address):
            # The last load's read mark, which could not be sent.
            page.evaluate("Object.keys(localStorage).forEach(key => /changes/.test(key) && delete localStorage[key])")
        expect(page.locator(f'.message[data-id="{ids[shown]}"]')).to_be_in_viewport()


@pytest.mark.sampled(group="short")
def test_changes_during_a_slow_load_are_shown_once(ada, node):
    register(node, "bob")
    bob = device(node, "bob")
    bob("PUT", "/rooms/left", Private=True)
    bob("PUT", "/rooms/left/members/ada", Role="member")
    edited, deleted = (bob("POST", "/rooms/general", Message=text).json()["ID"] for text in ("typo", "wrong"))
    with before_the_main_script(ada, node.url):
        bob("PATCH", f"/rooms/general/messages/{edited}", Message="first")
        bob("DELETE", f"/rooms/general/messages/{deleted}")
        bob("POST", "/rooms/general", Message="second")
        bob("DELETE", "/rooms/left/members/ada")
        bob("PUT", "/rooms/board", Private=True)
        bob("PUT", "/rooms/board/members/ada", Role="member")
    expect(ada.locator(".message .text")).to_have_text([re.compile("^first"), "second"])
    expect(room_link(ada, "board")).to_be_visible()
    expect(room_link(ada, "left")).to_have_count(0)


@pytest.mark.sampled(1)
@pytest.mark.parametrize("change", ["another account", "the login ends", "the room is deleted"])
def test_a_private_room_is_not_left_on_screen_if_it_is_lost_during_a_slow_load(ada, node, change):
    elsewhere = device(node, "ada")
    elsewhere("PUT", "/rooms/board", Private=True)
    elsewhere("POST", "/rooms/board", Message="secret")
    with before_the_main_script(ada, f"{node.url}/#/board"):
        if change == "another account":
            register(node, "bob")
            ada.context.clear_cookies()
            visit_as(ada.context.new_page(), node, "bob")
            wait_for("the other tab's notice", lambda: ada.evaluate("raftchatPrefetch.isVoid"))
        elif change == "the login ends":
            elsewhere("DELETE", f"/me/sessions/{ada.request.get(f'{node.url}/me').json()['Session']['ID']}")
        else:
            elsewhere("DELETE", "/rooms/board")
    ada.wait_for_selector('#state[data-state="live"]')
    expect(ada.locator(".message")).to_have_count(0)
    expect(room_link(ada, "board").and_(ada.get_by_label("private"))).to_have_count(0)


@pytest.mark.sampled(group="medium")
def test_the_page_starts_if_the_node_or_the_network_fails_the_prefetch(ada, node):
    node.must_post("general", "hello")
    for pattern, fail in (
        ("**/me/start?*", lambda route: route.fulfill(status=404, json={"code": "not_found"})),
        ("**/me/start?*", lambda route: route.abort()),
        ("**/assets/prefetch.*", lambda route: route.fulfill(status=404)),
    ):
        ada.goto("about:blank")
        ada.route(pattern, fail)
        expect(visit(ada, node).locator(".message .text")).to_have_text(["hello"])
        expect(ada.locator("#to-account")).to_have_text("ada")


@pytest.mark.sampled(group="short")
def test_the_emoji_picker_says_that_its_list_did_not_load_and_tries_again(page):
    page.route("**/assets/emoji-list.*", lambda route: route.abort())
    page.click("#emoji")
    expect(page.locator(".emoji-picker [role=status]")).to_contain_text("could not be loaded")
    page.get_by_role("option", name="👍").click()
    expect(page.locator("#message")).to_have_value("👍")
    held = []
    page.route("**/assets/emoji-list.*", lambda route: held.append(route))
    page.click("#emoji")
    page.keyboard.type("rocket\n")
    wait_for("the list's request", lambda: page.title() and held)
    held[0].continue_()
    expect(page.locator("#message")).to_have_value("👍🚀")
