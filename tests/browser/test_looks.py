"""Every screen fits, and axe-core finds no violation in it, in both themes.

RAFTCHAT_TEST_PICTURES=1 writes a picture of each to test-output/web.
The dialogs of accounts and administration are in test_admin_looks.py.
"""

from __future__ import annotations

import httpx2
import pytest
from playwright.sync_api import Page, expect

from tests.browser import axe
from tests.browser.looks import AT_REST, photograph
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import (
    choose_for_room,
    create_room,
    log_in,
    open_main_menu,
    open_page,
    open_settings,
    room_link,
    show_sidebar,
    visit,
)
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import register, token_of

SIZES = {"desktop": (1280, 800), "phone": (320, 700)}

TEXTS = [
    ("Ada", "Good morning! The **new release** is out: https://example.org/notes"),
    ("Grace", "Looks good. The log of node 2:\n```\nterm 7  became leader\nindex 1204  committed\n```"),
    ("Grace", "> The new release is out\nIs `--public-urls` in it?"),
    ("ليلى", "صباح الخير! متى نبدأ؟ 🙂"),
    ("Ada", "At ten. " + "It will be a long day, and there is much to be told about it. " * 6),
    ("Ada", "\n".join(f"line {n} of a long list" for n in range(40))),
    ("Linus", "ok 👍"),
]


def fits(page: Page, width: int) -> None:
    assert page.evaluate("document.documentElement.scrollWidth") == width
    out = page.evaluate(
        """() => [...document.querySelectorAll('button, input, select, textarea, h1, h2, dt, dd, td')]
          .filter((each) => each.checkVisibility() && !each.closest('.message .acts, #side:not(.open)'))
          .map((each) => [each.outerHTML.slice(0, 80), each.getBoundingClientRect()])
          .filter(([, box]) => box.width && (box.left < -1 || box.right > innerWidth + 1))
          .map(([html]) => html)"""
    )
    assert out == []


class Screens:
    """Looks at a page in every size and scheme, and gathers what is wrong with it."""

    def __init__(self, page: Page) -> None:
        if not axe.is_there():
            pytest.skip(axe.MISSING)
        self.page = page
        self.found: list[str] = []

    def look(self, name: str, *sizes: str) -> None:
        page = self.page
        for size in sizes or SIZES:
            width, height = SIZES[size]
            page.set_viewport_size({"width": width, "height": height})
            for scheme in ("light", "dark"):
                page.emulate_media(color_scheme=scheme)  # type: ignore[arg-type]
                page.evaluate(AT_REST)
                photograph(page, f"{name}-{size}-{scheme}")
                found = axe.complaints(page, colours_only=scheme == "dark")
                self.found.extend(f"{name} {size} {scheme}: {each}" for each in found)
            fits(page, width)

    def look_and_close(self, name: str) -> None:
        expect(self.page.locator("dialog[open]")).to_be_visible()
        self.look(name)
        self.page.keyboard.press("Escape")


@pytest.mark.sampled(group="longest")
def test_every_screen(new_context: NewContext, node: Node) -> None:
    screens = Screens(new_context().pages[0])
    look = screens.look
    for user, text in TEXTS:
        assert node.post("general", text, user=user).status_code == 201
    for room in ("announcements", "operations-" + "long-" * 20, "عام"):
        node.must_post(room, "hello")
    page = visit(screens.page, node, "/#/general")
    expect(page.locator(".message")).to_have_count(len(TEXTS))
    page.fill("#user", "Ada")
    page.fill("#message", "A draft")
    choose_for_room(page, "announcements", "Star")
    choose_for_room(page, "عام", "Notifications", "Nothing (mute)")
    node.must_post("announcements", "news for @all")
    expect(room_link(page, "announcements").locator(".unread")).to_have_attribute("data-count", "1")
    look("room")
    page.locator("#scroll").evaluate("element => element.scrollTop = 0")
    node.must_post("general", "news")
    expect(page.locator("#newest")).to_contain_text("1 new")
    look("above")
    below, button = (page.locator(part).bounding_box() for part in ("#composer", "#newest"))
    assert below is not None
    assert button is not None
    assert button["y"] + button["height"] <= below["y"], "it covers where one writes"
    page.click("#newest")

    page.route("**/rooms/general", lambda route: route.abort() if route.request.method == "POST" else route.continue_())
    page.press("#message", "Enter")
    expect(page.locator(".pending .why")).to_contain_text("Trying again")
    look("sending")
    page.unroute("**/rooms/general")
    expect(page.locator(".pending")).to_have_count(0, timeout=15_000)
    page.click("#emoji")
    screens.look_and_close("emoji")
    page.locator(".message").last.hover()
    page.locator(".message").last.locator("[data-act=more]").click()
    screens.look_and_close("message-menu")

    show_sidebar(page)
    look("rooms", "phone")
    room_link(page, "announcements").click(button="right")
    screens.look_and_close("room-menu")
    open_main_menu(page)
    look("main-menu")
    page.click("#to-invite")
    screens.look_and_close("invite")
    show_sidebar(page)
    page.click("#to-browse")
    screens.look_and_close("browse")
    page.keyboard.press("Control+k")
    page.keyboard.type("o")
    screens.look_and_close("switcher")
    visit(page, node, "/#/nothing here yet")
    expect(page.locator("#empty")).to_be_visible()
    look("empty", "phone")
    visit(page, node, "/#//cluster")
    expect(page.locator("#members li")).to_have_count(1)
    page.get_by_role("button", name="Actions for Server 1").click()
    look("node-menu", "phone")
    page.get_by_role("menuitem", name="Remove server").click()
    screens.look_and_close("question")
    page.evaluate("location.hash = '#/general'")
    node.stop()
    expect(page.locator("#state")).to_have_attribute("data-state", "closed")
    look("offline")
    assert screens.found == []


LONG = "maximilian-von-und-zu-" + "hohen" * 20


@pytest.mark.sampled(group="longest")
def test_every_screen_about_accounts(new_context: NewContext, node: Node) -> None:
    screens = Screens(new_context().pages[0])
    page, look = screens.page, screens.look
    register(node, "root", Role="admin")
    for name in (LONG, "Ada"):
        register(node, name)
    token = token_of(node, "Ada")
    node.must_post("general", "hello")

    visit(page, node, "/#//account")
    page.locator("#login").get_by_label("Name").fill("Ada")
    page.locator("#login").get_by_label("Password").fill("wrong")
    page.keyboard.press("Enter")
    expect(page.locator("#login-password-note")).to_contain_text("password")
    look("login-failed", "phone")
    open_page(page, "cluster")
    expect(page.locator("#cluster-barred")).to_be_visible()
    look("cluster-barred")

    log_in(page, node, "Ada")
    page.fill("#message", "A draft")
    page.press("#message", "Enter")
    expect(page.locator(".message[data-id]")).to_have_count(2)
    page.press("#message", "ArrowUp")
    page.fill("#message", "Edited")
    look("editing")
    page.press("#message", "Enter")
    expect(page.locator(".edited")).to_have_count(1)
    page.locator(".message").last.hover()
    look("edited")
    page.fill("#message", "A draft")
    assert httpx2.delete(f"{node.url}/me/sessions", headers={"Authorization": f"Bearer {token}"}).status_code == 204
    expect(page.locator("#login-note")).to_be_visible()
    look("login-ended")

    log_in(page, node, LONG)
    create_room(page, "General", wait=False)
    expect(page.locator("#create-anyway")).to_be_visible()
    screens.look_and_close("create")
    create_room(page, LONG, private=True)
    open_settings(page)
    expect(page.locator("#settings-open")).to_be_visible()
    screens.look_and_close("settings-private")
    choose_for_room(page, LONG, "Leave room")
    page.click("#confirm-yes")
    expect(page.locator("#notice p")).to_be_visible()
    look("long-names-and-notice")
    page.goto(f"{node.url}/#/general")
    open_settings(page)
    expect(page.locator("#settings-more")).to_be_visible()
    look("settings-barred")
    assert screens.found == []
