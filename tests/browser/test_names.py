"""Names that look the same, as other keyboards write them: the page finds the room, or the account, that is there."""

from __future__ import annotations

from urllib.parse import quote

import httpx2
import pytest
from playwright.sync_api import Page, expect

from tests.browser.dialogs import act
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import create_room, enter, open_account, open_page, visit, visit_as
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import register, token_of
from tests.support.plain import NO_TLS

THERE = "cafe\u0301 du coin"  # as macOS writes it
TYPED = "CAF\u00c9\u00a0DU COIN\u00a0"  # tests/web/names.test.mjs has more spellings


def rooms(node: Node) -> list[str]:
    listed: list[str] = httpx2.get(f"{node.url}/rooms", verify=NO_TLS).json()
    return listed


@pytest.mark.sampled(group="medium")
def test_a_room_is_found_by_whatever_looks_like_its_name(page: Page, node: Node) -> None:
    said = node.must_post(THERE, "the first one")
    node.must_post("general", "hello")
    page.fill("#user", "Ada")
    for find in ("#browse-name", "#switcher-name"):
        visit(page, node, "/#/general")
        page.click("#switch" if find == "#switcher-name" else "#to-browse")
        page.fill(find, TYPED)
        page.locator("dialog[open] li .name").click()
        expect(page.locator(".message .text")).to_have_text(["the first one"])
    for link in (f"/#/{quote(TYPED, safe='')}", f"/#/{quote(TYPED, safe='')}/{said}"):
        page.goto("about:blank")
        visit(page, node, link)
        expect(page.locator(".message .text")).to_have_text(["the first one"])
        expect(page).to_have_url(node.url + link.replace(quote(TYPED, safe=""), quote(THERE, safe="")))
    enter(page, "the second one")
    expect(page.locator(".message[data-id]")).to_have_count(2)
    assert rooms(node) == [THERE, "general"]
    # What is new is made, and written as most would write it.
    create_room(page, "  The\u00a0cafe\u0301s ", wait=False)
    expect(page.locator("#title")).to_have_text("The caf\u00e9s")


@pytest.mark.sampled(group="short")
def test_a_room_that_differs_in_case_can_be_made_beside_the_other(page: Page, node: Node) -> None:
    for room in ("ops", "x-y", "Bob's room"):
        node.must_post(room, f"in {room}")
    visit(page, node, "/#/ops")
    page.fill("#user", "Ada")
    for typed, there in (("x\u2011y", "x-y"), ("Bob\u2019s room", "Bob's room"), ("Ops", "ops")):
        create_room(page, typed, wait=False)
        expect(page.locator("#create-open")).to_have_text(f"Open {there}")
        expect(page.locator("#create-anyway")).to_be_visible(visible=typed == "Ops")
        page.click("#create-open")
        expect(page.locator(".message .text")).to_have_text([f"in {there}"])
    create_room(page, "Ops", wait=False)
    page.get_by_role("button", name="Create Ops anyway").click()
    expect(page.locator("#title")).to_have_text("Ops")
    enter(page, "another one")
    expect(page.locator(".message[data-id] .text")).to_have_text(["another one"])
    assert sorted(rooms(node)) == ["Bob's room", "Ops", "ops", "x-y"]


@pytest.mark.sampled(group="short")
def test_a_private_room_is_not_made_beside_a_public_one_that_looks_like_it(new_context: NewContext, node: Node) -> None:
    node.must_post("board", "in public")
    register(node, "root", Role="admin")
    page = visit_as(new_context().pages[0], node, "root")
    for name in ("Board", "board"):
        create_room(page, name, private=True, wait=False)
        expect(page.locator("#create-status")).to_contain_text("A public room with this name already exists: board.")
        expect(page.locator("#create-anyway")).to_be_hidden()
        page.keyboard.press("Escape")
    assert rooms(node) == ["board"]


@pytest.mark.sampled(group="medium")
def test_users_are_found_by_whatever_looks_like_their_names(new_context: NewContext, node: Node) -> None:
    register(node, "root", Role="admin")
    register(node, "Jos\u00e9 Pe\u00f1a", token=token_of(node, "root"))
    page = visit_as(new_context().pages[0], node, "root")
    create_room(page, "board", private=True)
    for typed in ("jose\u0301 pen\u0303a", "JOS\u00c9\u00a0PE\u00d1A ", "\u200bJos\u00e9 Pe\u00f1a\ufeff"):
        page.click("#to-members")
        dialog = page.locator("#members-dialog")
        dialog.get_by_label("Add a person").fill(typed)
        dialog.get_by_label("Add a person").press("Enter")
        expect(dialog.locator("#room-members .name")).to_have_text(["Jos\u00e9 Pe\u00f1a", "root"])
        act(page, "Jos\u00e9 Pe\u00f1a", "Remove from room")
        page.click("#confirm-yes")
        expect(dialog.locator("#room-members .name")).to_have_text(["root"])
        page.click("#members-close")
        open_page(page, "users")
        page.get_by_label("Find by name or e-mail address").fill(typed)
        page.keyboard.press("Enter")
        expect(page.locator("#users th")).to_have_text(["Jos\u00e9 Pe\u00f1a"])
        page.go_back()
    open_account(page)
    page.get_by_role("button", name="Log out").click()
    open_account(page)
    page.locator("#login").get_by_label("Name").fill("\u200bjose\u0301 pen\u0303a\u00a0")
    page.locator("#login").get_by_label("Password").fill("correct horse")
    page.keyboard.press("Enter")
    expect(page.locator("#to-account")).to_have_text("Jos\u00e9 Pe\u00f1a")
