"""Where the focus goes after a change: typing is never lost, and on a phone no keyboard opens by itself."""

from __future__ import annotations

import pytest
from playwright.sync_api import Locator, Page, expect

from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import (
    choose_for_room,
    create_room,
    enter,
    log_in,
    open_account,
    open_main_menu,
    open_room,
    visit,
)
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import PASSWORD, register
from tests.support.waiting import wait_for

PHONE = {"viewport": {"width": 390, "height": 844}, "has_touch": True, "is_mobile": True}


def writes_on(page: Page, where: str = "#message") -> None:
    """What is typed now is in the field that is there for it."""
    field = page.locator(where)
    expect(field).to_be_focused()
    before = field.input_value()
    page.keyboard.type("x")
    expect(field).to_have_value(f"{before}x")
    page.keyboard.press("Backspace")


@pytest.mark.sampled(group="medium")
def test_after_each_change_of_what_is_shown_one_writes_on(page: Page, node: Node) -> None:
    register(node, "Ada")
    for room in ("general", "ops"):
        node.must_post(room, "hello")
    page.reload()
    writes_on(page, "#user")
    log_in(page, node, "Ada")
    writes_on(page)
    page.reload()
    writes_on(page)
    expect(page.locator("#to-account")).to_have_text("Ada")
    writes_on(page)
    for choose in (
        lambda: page.locator("#rooms a", has_text="ops").click(),
        lambda: page.locator("#rooms a", has_text="general").press("Enter"),
        lambda: create_room(page, "new"),
        lambda: (page.click("#to-browse"), page.click('#browse-rooms a[href="#/ops"]')),
        lambda: (page.keyboard.press("Control+k"), page.keyboard.type("ops"), page.keyboard.press("Enter")),
        lambda: (page.click("#to-account"), expect(page.locator("#profile-page")).to_be_visible(), page.go_back()),
    ):
        choose()
        writes_on(page)
    enter(page, "one")
    writes_on(page)
    page.fill("#message", "two")
    page.click("#send")
    writes_on(page)
    expect(page.locator(".pending")).to_have_count(0)
    page.press("#message", "ArrowUp")
    expect(page.locator("#message")).to_have_value("two")
    page.keyboard.press("Escape")
    writes_on(page)
    open_account(page)
    page.get_by_role("button", name="Log out").click()
    expect(page.locator("#title")).to_have_text("ops")
    writes_on(page, "#user")


def closes(page: Page, opener: Locator, dialog: str) -> None:
    opener.click()
    expect(page.locator(dialog)).to_be_visible()
    page.keyboard.press("Escape")
    expect(page.locator(dialog)).to_be_hidden()


@pytest.mark.sampled(group="medium")
def test_a_dialog_that_closes_leaves_the_focus_where_it_is_of_use(page: Page, node: Node) -> None:
    register(node, "Ada")
    log_in(page, node, "Ada")
    for opener, dialog in (("#to-create", "#create-dialog"), ("#switch", "#switcher"), ("#main-menu", ".popup")):
        closes(page, page.locator(opener), dialog)
        expect(page.locator(opener)).to_be_focused()
        page.keyboard.type("typed on")
        expect(page.locator("#message")).to_have_value("typed on")
        page.fill("#message", "")
    # The caret comes back with the focus, to where it was.
    for show in (lambda: page.keyboard.press("Control+k"), lambda: page.click("#emoji")):
        page.fill("#message", "ac")
        page.keyboard.press("ArrowLeft")
        show()
        page.keyboard.type("o")
        page.keyboard.press("Escape")
        page.evaluate("new Promise((done) => requestAnimationFrame(() => setTimeout(done)))")
        page.keyboard.type("b")
        expect(page.locator("#message")).to_have_value("abc")
    # What opened it goes with the room.
    create_room(page, "board", private=True)
    open_room(page, "general")
    choose_for_room(page, "board", "Room settings")
    page.get_by_role("button", name="Delete room").click()
    page.click("#confirm-yes")
    expect(page.locator("#settings-dialog")).to_be_hidden()
    page.keyboard.type("typed on")
    expect(page.locator("#message")).to_have_value("typed on")


@pytest.mark.sampled(group="short")
def test_what_is_typed_where_nothing_takes_it_is_in_the_message(page: Page, node: Node) -> None:
    node.must_post("general", "hello")
    page.fill("#user", "Ada")
    for where in (".message .text", "#title", "#rooms a"):
        page.locator(where).first.focus() if where == "#rooms a" else page.locator(where).first.click()
        page.keyboard.type("typed")
        expect(page.locator("#message")).to_have_value("typed")
        page.fill("#message", "")
    # Those have a meaning of their own.
    page.locator("#scroll").focus()
    for key in ("ArrowUp", "Control+c", "Space", "Tab"):
        page.keyboard.press(key)
    expect(page.locator("#message")).to_have_value("")
    open_main_menu(page)
    page.keyboard.type("s")
    expect(page.locator("#to-own-settings")).to_be_focused()


@pytest.mark.sampled(group="short")
def test_a_login_that_ends_elsewhere_takes_nothing_from_whoever_writes(page: Page, node: Node) -> None:
    node.must_post("general", "a room that guests see")
    register(node, "Ada")
    log_in(page, node, "Ada")
    other = visit(page.context.new_page(), node, "/#//account")
    expect(other.locator("#to-account")).to_have_text("Ada")
    page.keyboard.type("half a sen")
    wait_for("the draft is stored", lambda: "half a sen" in other.evaluate("JSON.stringify(localStorage)"))
    other.get_by_role("button", name="Log out").click()
    other.click("#confirm-yes")
    expect(page.locator("#to-account")).to_have_text("Log in")
    expect(page.locator("#message")).to_be_focused()


@pytest.mark.sampled(group="medium")
def test_on_a_phone_no_keyboard_opens_by_itself(new_context: NewContext, node: Node) -> None:
    register(node, "Ada")
    node.must_post("ops", "hello")
    page = visit(new_context(**PHONE).pages[0], node)
    field = "document.activeElement.matches('input, textarea')"

    def has_no_keyboard() -> None:
        # What the page does after what was waited for, it does before this ends.
        page.evaluate("new Promise((done) => requestAnimationFrame(() => setTimeout(done)))")
        assert not page.evaluate(field), page.evaluate("document.activeElement.outerHTML")

    expect(page.locator("#title")).to_have_text("general")
    has_no_keyboard()
    page.tap("#menu")
    page.tap("#to-account")
    expect(page.locator("#login")).to_be_visible()
    has_no_keyboard()
    page.locator("#login").get_by_label("Name").fill("Ada")
    page.locator("#login").get_by_label("Password").fill(PASSWORD)
    page.locator("#login").get_by_role("button", name="Log in").tap()
    expect(page.locator("#to-account")).to_have_text("Ada")
    expect(page.locator("#title")).to_have_text("general")
    page.reload()
    page.wait_for_selector('#state[data-state="live"]')
    expect(page.locator("#to-account")).to_have_text("Ada")
    has_no_keyboard()
    page.tap("#menu")
    page.locator("#rooms a", has_text="ops").tap()
    expect(page.locator("#title")).to_have_text("ops")
    has_no_keyboard()
    page.tap("#message")
    page.keyboard.type("one")
    page.tap("#send")
    expect(page.locator("#message")).to_be_focused()
    page.keyboard.type("two")
    page.locator("#message").blur()
    page.tap("#send")
    expect(page.locator(".message[data-id] .text")).to_have_text(["hello", "one", "two"])
    has_no_keyboard()
    page.tap("#to-settings")
    page.get_by_role("menuitem", name="Room settings").tap()
    page.tap("#settings-close")
    expect(page.locator("#settings-dialog")).to_be_hidden()
    has_no_keyboard()


@pytest.mark.sampled(group="short")
@pytest.mark.parametrize("options", [{"viewport": {"width": 1440, "height": 900}}, PHONE], ids=["desk", "phone"])
def test_the_field_is_as_high_as_what_is_in_it(new_context: NewContext, node: Node, options: dict[str, object]) -> None:
    """It cannot be measured while another page is shown."""
    register(node, "Ada")
    page = new_context(**options).pages[0]
    visit(page, node)

    def height() -> float:
        return float(page.locator("#message").evaluate("field => field.getBoundingClientRect().height"))

    one_line = height()
    assert one_line >= 32, "a line of 22 px and its padding"
    log_in(page, node, "Ada")
    expect(page.locator("#message")).to_be_visible()
    assert height() == one_line
    page.fill("#message", "word " * 60)
    full = height()
    assert full > one_line
    page.goto(f"{node.url}/#//account")
    page.goto(f"{node.url}/#/general")
    expect(page.locator("#message")).to_be_visible()
    assert height() == full
    # A phone that is turned, a window that is made wider.
    page.set_viewport_size({"width": 2500, "height": 900})
    page.wait_for_function("full => document.getElementById('message').getBoundingClientRect().height < full", arg=full)
    page.fill("#message", "")
    assert height() == one_line
