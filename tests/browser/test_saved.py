"""Saved messages on the page: the action, the mark and the list, in several tabs."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress

import httpx2
import pytest
from playwright.sync_api import Locator, Page, expect

from tests.browser.looks import assert_accessible
from tests.browser.messages import Colleague, as_ada, choose, row
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import open_room, show_sidebar
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.people import device, register
from tests.support.waiting import wait_for


def mark(message: Locator) -> Locator:
    return message.get_by_role("img", name="Saved")


def open_saved(page: Page) -> Locator:
    """Open the list, and return the texts of its messages."""
    show_sidebar(page)
    page.press("#to-later", "Enter")
    return page.locator("#later-page .result p")


def test_a_message_is_saved_listed_opened_and_removed_by_keyboard(new_context: NewContext, node: Node) -> None:
    ben = Colleague(node, "Ben")
    first, second = ben.say("the **first**"), ben.say("the second")
    page = as_ada(new_context().pages[0], node)
    for id in (first, second):
        choose(row(page, id), "Save for later")
        expect(mark(row(page, id))).to_be_attached()
    page.reload()
    expect(mark(page.locator("#log"))).to_have_count(2)
    assert_accessible(page)

    open_room(page, "other")
    texts = open_saved(page)
    expect(texts).to_have_text(["the second", "the first"])
    assert_accessible(page)
    for key in ("Tab", "ArrowDown", "Tab", "Enter"):
        page.keyboard.press(key)
    expect(texts).to_have_text(["the first"])
    page.keyboard.press("Enter")
    expect(page).to_have_url(f"{node.url}/#/general/{first}")
    expect(mark(row(page, first))).to_be_visible()
    expect(mark(row(page, second))).to_have_count(0)

    choose(row(page, first), "Remove from saved")
    expect(mark(row(page, first))).to_have_count(0)
    open_saved(page)
    expect(page.locator("#later-page")).to_contain_text("Nothing saved yet")
    assert_accessible(page)


@pytest.mark.deep
def test_threads_and_pins_save_too_and_another_tab_follows(new_context: NewContext, node: Node) -> None:
    ben = Colleague(node, "Ben")
    asked = ben.say("a question")
    reply = ben.say("an answer", ReplyTo=asked)
    ben.do("PUT", f"/pins/{asked}")
    page = as_ada(new_context().pages[0], node)
    other = page.context.new_page()
    other.goto(page.url)
    texts = open_saved(other)

    choose(row(page, asked), "Reply in thread")
    in_thread = page.locator(f'#thread-log [data-id="{reply}"]')
    in_thread.hover()
    in_thread.get_by_role("button", name="Save for later").click()
    expect(mark(in_thread)).to_be_attached()
    expect(texts).to_have_text(["an answer"])

    page.click("#to-pins")
    page.locator("#pins").get_by_role("button", name="Save for later").click()
    expect(mark(page.locator("#pins"))).to_be_visible()
    expect(texts).to_have_text(["an answer", "a question"])
    assert_accessible(page)

    other.get_by_role("button", name="Remove from saved").last.click()
    expect(mark(page.locator("#pins"))).to_have_count(0)
    other.get_by_role("button", name="Undo").click()
    expect(mark(page.locator("#pins"))).to_be_visible()
    expect(texts).to_have_text(["an answer", "a question"])


@pytest.mark.deep
def test_the_list_has_pages_and_follows_edits_deletions_and_lost_rooms(new_context: NewContext, node: Node) -> None:
    register(node, "root", Role="admin")
    page = as_ada(new_context().pages[0], node)
    root, ada = device(node, "root"), device(node, "Ada")

    def saved(room: str, text: str) -> int:
        id = int(root("POST", f"/rooms/{room}", Message=text).json()["ID"])
        ada("PUT", f"/me/saved/{room}/{id}")
        return id

    ids = [saved("general", f"number {n}") for n in range(25)]
    texts = open_saved(page)
    expect(texts).to_have_count(20)
    page.press("#saved-more", "Enter")
    expect(texts).to_have_count(25)
    expect(page.locator(f"#saved-{ids[4]}")).to_be_focused()

    root("PUT", "/rooms/board", Private=True)
    root("PUT", "/rooms/board/members/Ada", Role="member")
    saved("board", "a secret")
    expect(texts.first).to_have_text("a secret")
    expect(texts).to_have_count(26)
    expect(page.locator(f"#saved-{ids[4]}")).to_be_focused()
    root("DELETE", "/rooms/board/members/Ada")
    root("DELETE", f"/rooms/general/messages/{ids[24]}")
    root("PATCH", f"/rooms/general/messages/{ids[23]}", Message="edited")
    expect(texts.first).to_have_text("edited")

    saved("short-lived", "soon gone")
    expect(texts.first).to_have_text("soon gone")
    root("DELETE", "/rooms/short-lived")
    # No frame tells that a public room was deleted. The page looks when it is shown again, and once a minute.
    page.evaluate("document.dispatchEvent(new Event('visibilitychange'))")
    expect(texts.first).to_have_text("edited")


@pytest.mark.deep
def test_a_logout_removes_the_marks_the_list_and_the_action(new_context: NewContext, node: Node) -> None:
    id = Colleague(node, "Ben").say("for later")
    page = as_ada(new_context().pages[0], node)
    choose(row(page, id), "Save for later")
    expect(open_saved(page)).to_have_count(1)
    other = page.context.new_page()
    other.goto(f"{node.url}/#//account")
    other.get_by_role("button", name="Log out", exact=True).click()
    expect(page.locator("#to-later, #later-page li, .saved-mark")).to_have_count(0)
    open_room(page, "general")
    row(page, id).get_by_role("button", name="More actions").press("Enter")
    expect(page.get_by_role("menu")).not_to_contain_text("Save")


@pytest.mark.deep
def test_the_page_learns_of_saves_that_it_missed_while_its_node_was_down(
    new_context: NewContext, new_cluster: Callable[..., Cluster]
) -> None:
    cluster = new_cluster(3).start()
    id = Colleague(cluster[1], "Ben").say("for later")
    page = as_ada(new_context().pages[0], cluster[1])
    ada = device(cluster[2], "Ada")
    texts = open_saved(page)
    expect(page.locator("#later-page")).to_contain_text("Nothing saved yet")
    cluster[1].kill()

    def save() -> bool:
        with suppress(httpx2.HTTPStatusError):
            return ada("PUT", f"/me/saved/general/{id}").is_success
        return False

    wait_for("saved", save, 60)
    cluster[1].start()
    expect(texts).to_have_text(["for later"])
    open_room(page, "general")
    expect(row(page, id).locator(".saved-mark")).to_be_attached()


@pytest.mark.sampled(group="short")
def test_double_click_removes_one_saved_message_and_a_third_click_the_next(new_context: NewContext, node: Node) -> None:
    page = as_ada(new_context().pages[0], node)
    ada = device(node, "Ada")
    for text in "one", "two", "three":
        ada("PUT", f"/me/saved/general/{ada('POST', '/rooms/general', Message=text).json()['ID']}")
    open_saved(page)
    buttons = page.get_by_role("button", name="Remove from saved")
    expect(buttons).to_have_count(3)
    buttons.first.hover()
    page.evaluate("window.clicks = 0; document.addEventListener('click', () => clicks++, true)")
    for count in 1, 2:
        page.mouse.down(click_count=count)
        page.mouse.up(click_count=count)
        expect(buttons).to_have_count(2)
    assert page.evaluate("clicks") == 1
    # Who goes on clicking means it. The browser counts on for as long as the clicks are quick.
    page.mouse.down(click_count=3)
    page.mouse.up(click_count=3)
    expect(buttons).to_have_count(1)
