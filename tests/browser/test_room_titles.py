"""Titles, archives, announcement rooms, new rooms and notes on the page."""

from __future__ import annotations

import pytest
from playwright.sync_api import expect

from tests.browser.looks import PHONE, assert_accessible
from tests.browser.messages import choose, row
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import enter, open_settings, room_link, visit_as
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import device, register


def test_a_member_sees_the_title_and_may_write_only_what_the_room_takes(new_context: NewContext, node: Node) -> None:
    register(node, "root", Role="admin")
    register(node, "Ada")
    root = device(node, "root")
    news = root("POST", "/rooms/tmp-2", Message="we ship in May").json()["ID"]
    page = visit_as(new_context().pages[0], node, "Ada", "/#/tmp-2")
    expect(row(page, news)).to_be_visible()
    root("PUT", "/rooms/tmp-2/settings", Title="Customer <b>Launch", Announcements=True)
    for place in (page.locator("#title"), page.locator('#rooms [data-room="tmp-2"] .name')):
        expect(place).to_have_text("Customer <b>Launch")
    expect(page.locator("#read-only")).to_contain_text("for announcements")
    expect(page.locator("#message")).to_be_hidden()
    choose(row(page, news), "Reply in room")
    page.keyboard.type("at last\n")
    expect(row(page, news)).to_contain_text("1 reply")
    expect(page.locator("#log")).not_to_contain_text("at last")
    expect(page.locator("#message")).to_be_hidden()

    root("PUT", "/rooms/tmp-2/settings", Archived=True)
    expect(page.locator("#read-only")).to_contain_text("archived")
    row(page, news).get_by_role("button", name="More actions").press("Enter")
    for label in ("Reply in thread", "Add reaction"):
        expect(page.get_by_role("menu")).not_to_contain_text(label)
    page.get_by_role("menuitem", name="More…").click()
    expect(page.get_by_role("menuitem")).to_have_text(["Forward", "Copy text", "About the author"])


def test_saved_note_of_a_switch_covers_no_setting_on_a_phone(new_context: NewContext, node: Node) -> None:
    register(node, "root", Role="admin")
    device(node, "root")("POST", "/rooms/news", Message="hello")
    page = visit_as(new_context(**PHONE).pages[0], node, "root", "/#/news")
    page.set_viewport_size({"width": 390, "height": 500})
    open_settings(page)
    page.get_by_label("Announcements only").check()
    expect(page.locator("#settings-status")).to_have_text("Saved.")
    page.locator("#settings-remove").scroll_into_view_if_needed()
    note, settings = (page.locator(each).bounding_box() for each in ("#settings-status", "#settings-facts"))
    assert settings["y"] < 0
    assert note["y"] + note["height"] <= settings["y"]


@pytest.mark.deep
def test_rooms_are_titled_archived_announced_and_found_by_keyboard(new_context: NewContext, node: Node) -> None:
    register(node, "root", Role="admin")
    register(node, "Ada")
    ada = device(node, "Ada")
    for room in ("general", "tmp-2"):
        ada("POST", f"/rooms/{room}", Message=f"hello {room}")
    device(node, "root")("PUT", "/me/rooms/general", Starred=True)
    page = visit_as(new_context().pages[0], node, "root", "/#/tmp-2")
    expect(page.locator("#to-joined")).to_be_visible()
    page.press("#to-joined", "Enter")
    expect(page.locator("#room-joined .name")).to_have_text(["Ada", "root"])
    assert_accessible(page)
    page.keyboard.press("Escape")

    open_settings(page)
    page.press("#settings-name", "Enter")
    page.keyboard.type("Launch\n")
    expect(page.locator("#settings-title")).to_have_text("Settings for Launch")
    with page.expect_response(lambda answer: answer.request.method == "PUT" and "/settings" in answer.url) as saved:
        page.get_by_label("Announcements only").press("Space")
    assert saved.value.json()["Announcements"]
    expect(page.locator("#settings-status")).to_have_text("Saved.")
    expect(page.get_by_label("Announcements only")).to_be_checked()
    assert_accessible(page)
    page.press("#settings-archive", "Enter")
    page.press("#confirm-yes", "Enter")
    expect(page.locator("#settings-archive")).to_have_text("Unarchive room")
    page.keyboard.press("Escape")
    assert_accessible(page)
    page.goto(f"{node.url}/#/general")
    expect(room_link(page, "tmp-2")).to_have_count(0)
    page.keyboard.press("Control+k")
    page.keyboard.type("laun")
    expect(page.locator("#switcher-0")).to_have_attribute("aria-label", "Launch, archived")
    page.fill("#switcher-name", "hello tmp")
    expect(page.locator("#switcher .result").first).to_contain_text("in #Launch")
    page.keyboard.press("Escape")

    ada("PUT", "/rooms/plans", Create=True)
    ada("PUT", "/rooms/plans/topic", Topic="Next year")
    ada("POST", "/rooms/lunch", Message="noon?")
    expect(page.locator("#to-new-rooms")).to_have_text("Browse rooms 2 new")
    page.press("#to-new-rooms", "Enter")
    expect(page.locator("#browse-rooms .name")).to_have_text(["lunch", "plans", "general", "Launch"])
    expect(page.locator("#browse-rooms .about")).to_have_text(["Next year"])
    assert_accessible(page)
    page.keyboard.press("Escape")
    expect(page.locator("#to-browse")).to_be_focused()
    page.reload()
    expect(room_link(page, "general")).to_be_visible()
    expect(page.locator("#to-new-rooms")).to_be_hidden()

    page.press("#to-direct", "Enter")
    page.press("#direct-notes", "Enter")
    expect(page.locator("#title")).to_have_text("Your notes")
    enter(page, "buy milk")
    expect(page.locator("#log .message:not(.pending)")).to_contain_text("buy milk")
