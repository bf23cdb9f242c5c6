"""The administrators' tables of users and of rooms, and the page Help."""

from __future__ import annotations

from pathlib import Path

import pytest
from playwright.sync_api import Page, expect

from tests.browser import axe
from tests.browser.dialogs import act, answer
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import open_main_menu, open_page, visit_as
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import device, register


def complaints(page: Page) -> list[str]:
    return axe.complaints(page) if axe.is_there() else []


@pytest.mark.sampled(group="medium")
def test_administrator_edits_people_and_changes_several_rows_at_once(new_context: NewContext, node: Node) -> None:
    register(node, "root", Role="admin")
    for name in ("ada", "bob", "cat", "dan"):
        register(node, name)
    root = device(node, "root")
    for room in ("general", "lab", "old"):
        root("PUT", f"/rooms/{room}", Create=True)
    device(node, "ada")("PUT", "/rooms/board", Private=True)
    page = visit_as(new_context().pages[0], node, "root")
    open_page(page, "users")
    act(page, "bob", "Edit profile")
    page.fill("#edit-user-name", "=Bob Berg")
    page.fill("#edit-user-email", "berg@example.org")
    page.keyboard.press("Enter")
    expect(page.locator("#users-status")).to_have_text("Saved.")
    page.fill("#users-search input", "berg@")
    expect(page.locator("#users th > bdi")).to_have_text(["bob"])
    with page.expect_download() as download:
        page.click("#users-download")
    _, row = Path(download.value.path()).read_text().splitlines()
    assert row.startswith("bob,'=Bob Berg,,berg@example.org")

    page.fill("#users-search input", "")
    page.get_by_role("button", name="Joined").click()
    expect(page.locator("#users th > bdi")).to_have_text(["dan", "cat", "bob", "ada", "root"])
    page.get_by_label("Select dan").click()
    page.get_by_label("Select bob").click(modifiers=["Shift"])
    page.get_by_role("button", name="Add to a room").click()
    expect(page.locator("#add-to-room .selected-names")).to_have_text("dan, cat and bob")
    page.select_option("#add-to-room-room", "board")
    assert complaints(page) == []
    page.click("#add-to-room [type=submit]")
    expect(page.locator("#users-status")).to_have_text("3 people were added.")
    page.get_by_label("Select bob").click()
    page.get_by_role("button", name="Disable").click()
    answer(page, "Disable")
    expect(page.locator("#users-status")).to_have_text("2 accounts are disabled.")
    page.select_option("#users-filter", label="Disabled")
    expect(page.locator("#users th > bdi")).to_have_text(["dan", "cat"])

    page.set_viewport_size({"width": 390, "height": 844})
    open_page(page, "rooms")
    board = page.locator("#team-rooms tr", has_text="board")
    expect(board.locator("[data-label=People]")).to_have_text("2")
    act(page, "board", "Members")
    root("PUT", "/rooms/general/settings", Title="Hall")
    expect(page.locator("#room-members .name")).to_have_count(4)
    page.click("#members-close")
    act(page, "board", "Add everybody")
    answer(page, "Add everybody")
    expect(page.locator("#team-rooms-status")).to_have_text("1 person was added.")
    act(page, "old", "People in this room")
    page.get_by_role("combobox", name="Add a person").fill("bob")
    page.keyboard.press("Enter")
    page.locator("#room-joined").get_by_role("button", name="Actions for =Bob Berg").click()
    page.get_by_role("menuitem", name="Make owner").click()
    expect(page.locator("#room-owners-status")).to_contain_text("is now an owner")
    page.click("#joined-close")
    expect(page.locator("#team-rooms tr", has=page.get_by_label("Select old"))).to_contain_text("Bob Berg")
    for room in ("lab", "old"):
        page.get_by_label(f"Select {room}").click()
    assert complaints(page) == []
    page.get_by_role("button", name="Delete", exact=True).click()
    answer(page, "Delete")
    expect(page.locator("#trash li")).to_have_count(2)
    page.get_by_role("button", name="Restore lab").click()
    expect(page.locator("#team-rooms th > bdi")).to_have_text(["board", "Hall", "lab"])


@pytest.mark.sampled(group="short")
def test_help_shows_the_guide_and_the_keys(page: Page) -> None:
    open_main_menu(page)
    page.click("#to-help")
    page.locator("#guide .contents").get_by_role("link", name="Keyboard").click()
    expect(page.get_by_role("heading", name="Keyboard")).to_be_focused()
    expect(page.get_by_role("cell", name="Ctrl+B, Ctrl+I, Ctrl+E")).to_be_in_viewport()
    page.reload()
    expect(page.get_by_role("heading", name="Keyboard")).to_be_in_viewport()
    assert complaints(page) == []
    page.click("#help-keys")
    expect(page.locator("#help-dialog")).to_contain_text("Next unread room")
