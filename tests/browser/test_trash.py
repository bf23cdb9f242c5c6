"""Administrators see in the page who gets a deleted room back, and take that away."""

import pytest
from playwright.sync_api import expect

from tests.browser.looks import PHONE, looks_right
from tests.support.browser.page import open_page, visit_as
from tests.support.nodes.people import PASSWORD, ask, asked, register, token_of


@pytest.mark.sampled(group="medium")
def test_administrator_takes_deleted_rooms_away_from_an_external_person(node, new_context):
    register(node, "ada", Role="admin")
    token = token_of(node, "ada")
    ask(node, token, "PUT", "/team/profile", {"Closed": True})
    ask(node, token, "POST", "/users", {"User": "eve", "Password": PASSWORD, "Role": "external"})
    for room, kind in (("launch", "people"), ("design", "people"), ("budget", "members"), ("legal", "members")):
        ask(node, token, "PUT", f"/rooms/{room}", {"Private": True} if kind == "members" else {"Create": True})
        asked(node, "PUT", f"/rooms/{room}/{kind}/eve", token, {}).raise_for_status()
        asked(node, "POST", f"/rooms/{room}/trash", token).raise_for_status()
    page = visit_as(new_context().pages[0], node, "ada")
    open_page(page, "users")
    page.get_by_role("button", name="Actions for eve").click()
    page.get_by_role("menuitem", name="Rooms and last day").click()
    dialog = page.locator("#external-dialog")
    for room in ("launch", "budget"):
        dialog.get_by_label(room).uncheck()
    looks_right(page)
    dialog.get_by_role("button", name="Save").click()
    expect(dialog).to_be_hidden()

    open_page(page, "trash")
    summaries = page.locator("#trash summary")
    expect(summaries).to_have_text(["Members (2)", "Members (1)", "External people and bots (1)"])
    for summary in summaries.all():
        summary.click()
    page.set_viewport_size(PHONE["viewport"])
    looks_right(page)
    for room in ("legal", "design"):
        page.get_by_role("button", name=f"Remove eve from {room}").click()
        expect(page.locator("#trash-status")).to_have_text(f"eve will not get {room} back.")
    expect(summaries).to_have_text(["Members (1)", "Members (1)"])
