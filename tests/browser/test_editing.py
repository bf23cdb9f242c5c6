"""Editing and deleting messages: in every tab, by keyboard, and what is said to those who may not."""

from __future__ import annotations

import httpx2
import pytest
from playwright.sync_api import Page, WebSocketRoute, expect

from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import enter, log_in, open_room, visit, visit_as
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import register, token_of
from tests.support.plain import NO_TLS


def texts(page: Page, expected: list[str]) -> None:
    expect(page.locator(".message[data-id] .text")).to_have_text(expected)


def menu_of(page: Page, text: str) -> list[str]:
    """Open the menu of a message, and return its items."""
    row = page.locator(".message[data-id]", has_text=text)
    row.hover()
    row.locator(".acts").get_by_role("button", name="More actions").click()
    expect(page.get_by_role("menu")).to_be_visible()
    return page.get_by_role("menuitem").all_inner_texts()


def test_what_was_said_last_is_edited_and_shown_so_everywhere(new_context: NewContext, node: Node) -> None:
    register(node, "Ada")
    page = visit_as(new_context().pages[0], node, "Ada")
    other = visit(new_context().pages[0], node)
    for text in ("first", "secnd"):
        enter(page, text)
    # It is shown before it is posted, and somebody else may come in between.
    texts(page, ["first", "secnd"])
    node.must_post("general", "of somebody else")
    texts(page, ["first", "secnd", "of somebody else"])
    ids = [message["ID"] for message in node.history("general")]

    page.press("#message", "ArrowUp")
    expect(page.locator("#editing")).to_be_visible()
    expect(page.locator("#message")).to_have_value("secnd")
    page.press("#message", "Escape")
    expect(page.locator("#message")).to_have_value("")
    page.press("#message", "ArrowUp")
    page.fill("#message", "second, <b>mended</b>")
    page.press("#message", "Enter")
    expect(page.locator("#editing")).to_be_hidden()
    expect(page.locator("#message")).to_have_value("")
    for each in (page, other):
        texts(each, ["first", "second, <b>mended</b>", "of somebody else"])
        expect(each.locator(f'.message[data-id="{ids[1]}"] .edited')).to_be_visible()
        expect(each.locator(".edited")).to_have_count(1)
    assert [message["ID"] for message in node.history("general")] == ids

    # By the buttons of a message, reached by keyboard; a draft is not lost meanwhile.
    page.fill("#message", "a draft")
    page.focus("#scroll")
    for _ in range(3):
        page.keyboard.press("ArrowUp")
    page.locator(f'.message[data-id="{ids[0]}"]').get_by_role("button", name="Edit").focus()
    page.keyboard.press("Enter")
    page.fill("#message", "the first")
    # The unfinished edit survives another room and a reload.
    open_room(page, "ops")
    expect(page.locator("#editing")).to_be_hidden()
    expect(page.locator("#message")).to_have_value("")
    open_room(page, "general")
    expect(page.locator("#message")).to_have_value("the first")
    page.reload()
    expect(page.locator(".in-edit .text")).to_have_text("first")
    expect(page.locator("#message")).to_have_value("the first")
    # The reader's row changes in place.
    button = other.get_by_role("button", name="More actions").first.element_handle()
    button.focus()
    page.press("#message", "Enter")
    texts(other, ["the first", "second, <b>mended</b>", "of somebody else"])
    assert button.evaluate("button => button === document.activeElement")
    expect(page.locator("#message")).to_have_value("a draft")
    page.reload()
    texts(page, ["the first", "second, <b>mended</b>", "of somebody else"])
    expect(page.locator("#message")).to_have_value("a draft")


def test_a_message_is_deleted_after_a_question(new_context: NewContext, node: Node) -> None:
    register(node, "root", Role="admin")
    register(node, "Ada")
    page = visit_as(new_context().pages[0], node, "Ada")
    other = visit(new_context().pages[0], node)
    for text in ("one", "two", "three"):
        enter(page, text)
    texts(other, ["one", "two", "three"])
    assert menu_of(other, "two") == ["Reply in thread", "Copy link", "Mark as unread", "More…"]
    other.get_by_role("menuitem", name="More…").click()
    expect(other.get_by_role("menuitem")).to_have_text(["Reply in room", "Forward", "Copy text"])
    other.keyboard.press("Escape")
    menu_of(page, "two")
    page.get_by_role("menuitem", name="Delete").click()
    expect(page.get_by_role("dialog")).to_contain_text("“two”")
    expect(page.get_by_role("dialog").get_by_role("button", name="Cancel")).to_be_focused()
    page.get_by_role("dialog").get_by_role("button", name="Delete").click()
    for each in (page, other):
        texts(each, ["one", "three"])
    assert node.texts("general") == ["one", "three"]

    # An administrator may delete what others said, and not edit it.
    log_in(other, node, "root")
    other.goto(f"{node.url}/#/general")
    assert "Edit message" not in menu_of(other, "three")
    expect(other.locator('[data-act="edit"]')).to_have_count(0)
    other.get_by_role("menuitem", name="Delete").click()
    expect(other.get_by_role("dialog")).to_contain_text("from Ada?")
    other.get_by_role("dialog").get_by_role("button", name="Delete").click()
    for each in (page, other):
        texts(each, ["one"])


@pytest.mark.sampled(group="short")
def test_what_a_guest_wrote_is_nobodys_to_edit(page: Page, node: Node) -> None:
    def is_not_offered() -> None:
        expect(page.locator(".message")).to_have_count(1)
        page.locator(".message").hover()
        expect(page.get_by_role("button", name="Reply")).to_have_count(1)
        expect(page.get_by_role("button", name="Edit this message")).to_have_count(0)
        page.press("#message", "ArrowUp")
        expect(page.locator("#editing")).to_be_hidden()

    enter(page, "as a guest", "Grace")
    texts(page, ["as a guest"])
    is_not_offered()
    # Who registers the name later was not proven to be the same.
    register(node, "Grace")
    log_in(page, node, "Grace")
    page.goto(f"{node.url}/#/general")
    is_not_offered()
    assert "Delete message" not in menu_of(page, "as a guest")


@pytest.mark.sampled(group="short")
def test_whose_edit_is_refused_is_told_why_and_loses_nothing(new_context: NewContext, node: Node) -> None:
    register(node, "Ada")
    page = visit_as(new_context().pages[0], node, "Ada")
    enter(page, "as myself")
    texts(page, ["as myself"])
    page.press("#message", "ArrowUp")
    page.fill("#message", "another text")
    token = {"Authorization": f"Bearer {token_of(node, 'Ada')}"}
    assert httpx2.delete(f"{node.url}/me/sessions", headers=token, verify=NO_TLS).status_code == 204
    expect(page.locator("#login-note")).to_be_visible()
    page.press("#message", "Enter")
    expect(page.locator("#error")).to_have_text("Your edit was not saved. You need to log in to do this.")
    expect(page.locator("#message")).to_have_value("another text")
    page.press("#message", "Escape")
    expect(page.locator("#error")).to_be_hidden()
    assert node.texts("general") == ["as myself"]


@pytest.mark.sampled(group="short")
def test_changes_that_were_made_while_the_page_was_away_are_seen(new_context: NewContext, node: Node) -> None:
    register(node, "Ada")
    token = {"Authorization": f"Bearer {token_of(node, 'Ada')}"}
    ids = []
    for text in ("one", "two", "three"):
        posted = httpx2.post(f"{node.url}/rooms/general", json={"Message": text}, headers=token, verify=NO_TLS)
        ids.append(posted.json()["ID"])
    page = new_context().pages[0]
    streams: list[WebSocketRoute] = []
    away = False

    def open_stream(stream: WebSocketRoute) -> None:
        if away:
            stream.close()
            return
        stream.connect_to_server()
        streams.append(stream)

    page.route_web_socket("**/ws*", open_stream)
    visit(page, node)
    texts(page, ["one", "two", "three"])
    away = True
    streams[0].close()
    expect(page.locator("#state")).to_have_attribute("data-state", "closed")
    base = f"{node.url}/rooms/general/messages"
    assert (
        httpx2.patch(f"{base}/{ids[0]}", json={"Message": "one, edited"}, headers=token, verify=NO_TLS).status_code
        == 200
    )
    assert httpx2.delete(f"{base}/{ids[1]}", headers=token, verify=NO_TLS).status_code == 204
    away = False
    texts(page, ["one, edited", "three"])
