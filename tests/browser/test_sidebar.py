"""The sidebar, the header and their dialogs: rooms as one person has them."""

from __future__ import annotations

import pytest
from playwright.sync_api import Locator, Page, expect

from tests.browser.notifications import NOTIFICATIONS, press
from tests.support.browser.page import (
    choose_for_room,
    choose_settings,
    create_room,
    log_in,
    open_main_menu,
    open_page,
    open_room,
    room_link,
    visit,
)
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import register


def section(page: Page, title: str) -> Locator:
    return page.locator("#rooms").get_by_role("list", name=title).locator(".name")


@pytest.mark.sampled(group="medium")
def test_the_rooms_are_one_tab_stop_and_work_by_keyboard(page: Page, node: Node) -> None:
    for room in ("design", "general", "hiring", "ops"):
        node.must_post(room, "hello")
    expect(section(page, "Rooms")).to_have_count(4)
    expect(page.locator("#rooms h2")).to_have_text(["Rooms"])
    page.focus("#to-create")
    for key, room in (("Tab", "general"), ("End", "ops"), ("ArrowUp", "hiring"), ("Home", "design")):
        press(page, key)
        expect(room_link(page, room)).to_be_focused()
    press(page, "Tab")
    expect(page.locator("#to-account")).to_be_focused()
    press(page, "Shift+Tab", "End", "ArrowRight")
    expect(page.locator("[role=menu] :focus")).to_be_visible()
    press(page, "ArrowUp")
    expect(page.get_by_role("menuitem", name="Leave room")).to_be_focused()
    press(page, "s", "Enter")
    expect(section(page, "Starred")).to_have_text(["ops"])
    expect(room_link(page, "ops")).to_be_focused()
    for key, room in (("Enter", "ops"), ("Alt+ArrowDown", "design"), ("Alt+Shift+ArrowDown", "hiring")):
        press(page, key)
        expect(page.locator("#title")).to_have_text(room)
    open_main_menu(page)
    page.click("#to-own-settings")
    choose_settings(page, "Preferences")
    page.get_by_label("By activity").check()
    open_room(page, "hiring")
    page.reload()
    expect(page.locator("#rooms .name")).to_have_text(["ops", "hiring", "general", "design"])

    for label, target in (("Skip to the message box", "#message"), ("Skip to the page", "#cluster-page")):
        page.get_by_role("button", name=label).press("Enter")
        expect(page.locator(target)).to_be_focused()
        open_page(page, "cluster")
    addresses = page.locator('a[href^="#"]').evaluate_all("links => links.map((link) => link.hash.slice(0, 2))")
    assert set(addresses) == {"#/"}, "any other address would be taken for a room"

    # The Enter that confirms the text of an input method, as most browsers and as Safari report it.
    press(page, "Control+k", "o", "p")
    for how in ({"isComposing": True}, {"keyCode": 229}):
        page.dispatch_event("#switcher-name", "keydown", {"key": "Enter", **how})
        expect(page.locator("#switcher")).to_be_visible()
    press(page, "Enter")
    expect(page.locator("#title")).to_have_text("ops")


@pytest.mark.sampled(group="long")
def test_each_room_notifies_as_chosen_and_in_plain_text(page: Page, node: Node) -> None:
    register(node, "Ada")
    page.goto("about:blank")
    page.add_init_script(NOTIFICATIONS)
    log_in(page, node, "Ada")
    rooms = ("muted", "usual", "loud")
    for room in rooms:
        create_room(page, room)
    open_room(page, "general")
    choose_for_room(page, "loud", "Notifications", "Turn on notifications in this browser")
    choose_for_room(page, "loud", "Notifications", "All messages")
    choose_for_room(page, "muted", "Notifications", "Nothing (mute)")
    expect(room_link(page, "muted")).to_have_accessible_name("muted, muted")
    for room in rooms:
        node.must_post(room, "**bold** and `code`")
    expect(room_link(page, "usual")).to_have_accessible_name("usual, 1 unread")
    expect(page.locator("#rooms .unread:visible")).to_have_count(0)
    for room in rooms[:2]:
        node.must_post(room, "*look*, @Ada")
    expect(room_link(page, "usual")).to_have_accessible_name("usual, 2 unread, 1 mention")
    expect(room_link(page, "usual").locator(".unread")).to_have_attribute("data-count", "1")
    expect(page.locator("#rooms .has-unread .name")).to_have_text(["loud", "usual"])
    expect(page).to_have_title("(2) general · raft-chat")
    page.wait_for_function("() => notes.length >= 2")
    told = page.evaluate("notes.map((note) => note.text)")
    assert told == ["tester in loud: bold and code", "tester in usual: look, @Ada"]
    choose_for_room(page, "usual", "Mark as read")
    expect(page).to_have_title("(1) general · raft-chat")
    assert page.evaluate("notes.map((note) => Boolean(note.closed))") == [False, True]
    page.evaluate("notes[0].dispatchEvent(new Event('click'))")
    expect(page.locator("#title")).to_have_text("loud")


@pytest.mark.sampled(group="long")
def test_an_empty_room_stays_and_can_be_left_and_joined(page: Page, node: Node) -> None:
    node.must_post("general", "hello")
    register(node, "Ada")
    log_in(page, node, "Ada")
    for name, reason in (("a/b", "slash"), ("..", "dots"), ("  ", "Fill in this field"), ("ü" * 200, "255")):
        create_room(page, name, wait=False)
        expect(page.locator("#create-status")).to_contain_text(reason)
        press(page, "Escape")
    create_room(page, "plans")
    page.evaluate("localStorage.clear()")
    page.goto("about:blank")
    visit(page, node)
    expect(section(page, "Rooms")).to_have_text(["general", "plans"])

    choose_for_room(page, "plans", "Room settings")
    expect(page.locator("#settings-dialog h2")).to_contain_text("plans")
    press(page, "Escape")
    choose_for_room(page, "plans", "Leave room")
    expect(section(page, "Rooms")).to_have_text(["general"])
    page.click("#to-browse")
    page.keyboard.type("LAN")
    expect(page.locator("#browse-rooms .name")).to_have_text(["plans"])
    for action, count in (("Join", 1), ("Leave", 0)):
        page.get_by_role("button", name=f"{action} plans").click()
        expect(room_link(page, "plans")).to_have_count(count)
    page.click("#browse-rooms a")
    page.click("#join-offer button")
    expect(page.locator("#join-offer")).to_be_hidden()

    create_room(page, "board", private=True)
    expect(section(page, "Rooms")).to_have_text(["board", "general", "plans"])
    expect(page.locator("#to-members")).to_have_text("1")
    choose_for_room(page, "board", "Leave room")
    page.click("#confirm-yes")
    expect(page.locator("#notice")).to_contain_text("owner")


@pytest.mark.sampled(group="medium")
def test_the_main_menu_offers_administration_to_administrators_only(page: Page, node: Node) -> None:
    register(node, "root", Role="admin")
    register(node, "Ada")
    expect(page.locator("#state")).to_have_class("hidden")
    for user, pages in (("root", ["Team settings"]), ("Ada", [])):
        log_in(page, node, user)
        open_main_menu(page)
        assert page.locator("#to-team-settings").all_inner_texts() == pages
        page.click("#to-invite")
        expect(page.locator("#new-invite-address" if pages else "#invite-address")).to_have_value(f"{node.url}/")
        expect(page.get_by_role("button", name="Create link")).to_be_visible(visible=bool(pages))
        press(page, "Escape")
        open_main_menu(page)
        page.get_by_role("menuitem", name="Log out").click()
        expect(page.locator("#to-account")).to_have_text("Log in")
