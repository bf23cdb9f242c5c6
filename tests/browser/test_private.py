"""A private room in the page: made, shared, left, and unseen by everybody else. All by keyboard."""

from __future__ import annotations

import httpx2
import pytest
from playwright.sync_api import Page, expect

from tests.browser import axe
from tests.browser.dialogs import act, press
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import create_room, enter, log_in, open_room, room_link, visit
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import PASSWORD, register, token_of


def test_a_private_room_is_made_shared_and_left(new_context: NewContext, page: Page, node: Node) -> None:
    register(node, "root", Role="admin")
    for name in ("Ada", "Bob", "Jacob"):
        register(node, name)
    guest = page
    press(guest.locator("#to-create"))
    expect(guest.locator("#create-name")).to_be_visible()
    expect(guest.locator("#create-private:enabled")).to_be_hidden()
    guest.keyboard.press("Escape")
    ada, bob = (visit(new_context().pages[0], node) for _ in range(2))
    log_in(ada, node, "Ada")
    log_in(bob, node, "Bob")
    create_room(ada, "board", private=True)
    expect(ada.locator("#title")).to_have_text("board")
    expect(room_link(ada, "board").locator(".lock")).to_be_visible()
    enter(ada, "between us")
    expect(ada.locator("#log .text")).to_have_text(["between us"])

    # Whoever is not in it opens an empty room, and is told why nothing can be said there.
    for other in (bob, guest):
        open_room(other, "board")
        expect(other.locator("#title")).to_have_text("board")
        enter(other, "hello?", "" if other is bob else "guest")
        expect(other.locator("#log")).to_contain_text("private room, and you are not in it")
        expect(other.locator("#log")).not_to_contain_text("between us")
        expect(other.locator("#to-members")).to_be_hidden()
    create_room(bob, "board", private=True, wait=False)
    expect(bob.locator("#create-status")).to_contain_text("private room, and you are not in it")
    bob.keyboard.press("Escape")

    press(ada.locator("#to-members"))
    dialog = ada.locator("#members-dialog")
    expect(dialog.locator("li .name")).to_have_text(["Ada"])
    act(ada, "Ada", "Leave")
    press(ada.locator("#confirm-yes"))
    expect(dialog.locator("#room-members-status")).to_contain_text("has to have an owner")
    person = dialog.get_by_label("Add a person")
    for name, error in (("nobody", "There is no account with this name."), ("ada", "Ada is already in this room.")):
        person.fill(name)
        person.press("Enter")
        expect(person).to_have_accessible_description(error)
    # Members are not suggested, and Escape closes only the suggestions.
    person.fill("a")
    expect(dialog.get_by_role("option")).to_have_text(["Jacob"])
    person.press("Escape")
    expect(dialog.get_by_role("option")).to_have_count(0)
    person.fill("OB")
    expect(dialog.get_by_role("option")).to_have_text(["Bob", "Jacob"])
    for key in ("ArrowDown", "Enter", "Enter"):
        person.press(key)
    expect(dialog.locator("li .name")).to_have_text(["Ada", "Bob"])
    expect(person).to_have_value("")
    dialog.get_by_label("Find a member").fill("DA")
    expect(dialog.locator("li .name")).to_have_text(["Ada"])
    dialog.get_by_label("Find a member").clear()
    if axe.is_there():
        assert axe.complaints(ada) == []

    # It comes up at once, with what was said before.
    expect(room_link(bob, "board").locator(".lock")).to_be_visible()
    bob.reload()
    bob.wait_for_selector('#state[data-state="live"]')
    expect(bob.locator("#log")).to_contain_text("between us")
    press(bob.locator("#to-members"))
    expect(bob.locator("#let-in")).to_be_hidden()
    expect(bob.locator("#let-in-note")).to_be_visible()
    bob.keyboard.press("Escape")

    act(ada, "Bob", "Make owner")
    press(ada.locator("#confirm-yes"))
    expect(dialog.locator("li .role")).to_have_text(["Owner", "Owner"])
    act(ada, "Ada", "Leave")
    press(ada.locator("#confirm-yes"))
    expect(dialog).to_be_hidden()
    expect(ada.locator("#room-page")).to_contain_text("do not have access")
    expect(ada.locator("#empty.bad")).to_have_count(0)
    expect(ada.locator("#log")).not_to_contain_text("between us")
    expect(ada.locator("#rooms li", has_text="board")).to_have_count(0)
    headers = {"Authorization": f"Bearer {token_of(node, 'Bob')}"}
    posted = httpx2.post(f"{node.url}/rooms/board", json={"Message": "she is gone"}, headers=headers)
    assert posted.status_code == 201
    expect(bob.locator("#log")).to_contain_text("she is gone")
    expect(ada.locator("body")).not_to_contain_text("she is gone")

    # Whoever sits here next sees nothing of it.
    bob.goto(f"{node.url}/#//account")
    press(bob.get_by_role("button", name="Log out"))
    # What was refused him is still there to be sent.
    press(bob.locator("#confirm-yes"))
    expect(bob.locator("#to-account")).to_have_text("Log in")
    expect(bob.locator("#log")).not_to_contain_text("hello?")
    expect(bob.locator("#rooms li", has_text="board")).to_have_count(0)
    expect(bob.locator("#log")).not_to_contain_text("between us")
    assert PASSWORD not in bob.content()


@pytest.mark.sampled(group="medium")
def test_a_logout_leaves_the_private_room_in_every_tab(page: Page, node: Node) -> None:
    register(node, "Ada")
    log_in(page, node, "Ada")
    create_room(page, "layoffs", private=True)
    other = visit(page.context.new_page(), node, "/#/layoffs")
    expect(other.locator("#to-members")).to_be_visible()
    press(other.locator("#to-pins"))
    press(page.locator("#main-menu"))
    press(page.get_by_role("menuitem", name="Log out"))
    for tab in (page, other):
        expect(tab).to_have_url(f"{node.url}/#/general")
        expect(tab.locator("#title")).to_have_text("general")
        expect(tab.locator("#beside")).to_have_count(0)
        expect(tab.locator("#app")).not_to_contain_text("layoffs")
    expect(visit(page, node).locator("#title")).to_have_text("general")
