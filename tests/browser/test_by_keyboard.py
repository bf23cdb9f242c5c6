"""Without a mouse: where the focus goes and is found again. And the clipboard, which browsers keep back over HTTP."""

from __future__ import annotations

import httpx2
import pytest
from playwright.sync_api import Page, Route, expect

from tests.browser.messages import choose
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import enter, visit
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import register
from tests.support.plain import NO_TLS
from tests.support.waiting import wait_for


def test_one_skips_to_writing_and_writes_into_the_room_that_is_open(page: Page, node: Node) -> None:
    page.fill("#user", "Ada")
    page.press("#user", "Tab")
    page.reload()
    page.wait_for_selector('#state[data-state="live"]')
    page.locator("#skip").focus()
    page.keyboard.press("Enter")
    expect(page.locator("#message")).to_be_focused()
    page.keyboard.type("hello")
    page.keyboard.press("Enter")
    wait_for("posted", lambda: node.texts("general") == ["hello"], 60)
    expect(page).to_have_url(f"{node.url}/#/general")


@pytest.mark.sampled(group="short")
def test_in_a_narrow_window_the_list_of_rooms_has_the_focus_while_it_is_open(page: Page) -> None:
    page.set_viewport_size({"width": 500, "height": 800})
    page.locator("#menu").focus()
    page.keyboard.press("Enter")
    expect(page.locator("#side")).to_be_focused()
    page.keyboard.press("Escape")
    expect(page.locator("#menu")).to_be_focused()


@pytest.mark.sampled(group="short")
def test_the_way_through_the_messages_begins_where_one_reads(new_context: NewContext, node: Node) -> None:
    for n in range(100):
        node.must_post("ops", f"number {n}")
    page = visit(new_context().pages[0], node, "/#/ops")
    expect(page.get_by_text("number 99", exact=True)).to_be_in_viewport()
    scroll = page.locator("#scroll")
    whole = """up => {
      const box = document.getElementById("scroll").getBoundingClientRect();
      const inside = [...document.querySelectorAll(".message")].filter((row) => {
        const { top, bottom } = row.getBoundingClientRect();
        return top >= box.top - 1 && bottom <= box.bottom + 1;
      });
      return inside.at(up ? -1 : 0).dataset.id;
    }"""
    for key in ("ArrowUp", "ArrowDown"):
        scroll.evaluate("element => element.scrollTop = 1000")
        scroll.focus()
        first = page.evaluate(whole, key == "ArrowUp")
        page.keyboard.press(key)
        expect(page.locator(f'.message[data-id="{first}"]')).to_be_focused()


@pytest.mark.sampled(group="short")
def test_whoever_tries_a_message_again_or_discards_it_stays_in_the_log(page: Page, node: Node) -> None:
    register(node, "Ada")
    enter(page, "not mine to say", "Ada")
    failed = page.locator(".message.failed")
    expect(failed).to_have_count(1)
    # The answer waits until the button is gone. After a quicker one the button would keep the focus.
    held: list[Route] = []
    page.route("**/rooms/general", lambda route: held.append(route))
    failed.get_by_role("button", name="Try again").press("Enter")
    expect(page.locator(".message.sending")).to_be_focused()
    wait_for("the request", lambda: page.title() and held, 60)
    held[0].continue_()
    expect(failed).to_be_focused()
    failed.get_by_role("button", name="Discard").focus()
    page.keyboard.press("Enter")
    page.press("#confirm-yes", "Enter")
    expect(failed).to_have_count(0)
    expect(page.locator("#scroll")).to_be_focused()


@pytest.mark.sampled(group="short")
def test_a_link_to_a_message_that_is_gone_says_so_and_marks_no_other(page: Page, node: Node) -> None:
    ids = [node.must_post("ops", f"number {n}") for n in range(3)]
    deleted = httpx2.delete(f"{node.url}/rooms/ops/messages/{ids[1]}", verify=NO_TLS)
    assert deleted.status_code == 204, deleted.text
    for id, left in ((ids[1], 2), (ids[2] + 1000, 2)):
        page.goto("about:blank")
        visit(page, node, f"/#/ops/{id}")
        expect(page.locator("#error")).to_have_text("That message no longer exists.")
        expect(page.locator(".message")).to_have_count(left)
        expect(page.locator(".marked")).to_have_count(0)
    page.locator(".when").first.click()
    expect(page.locator(".marked .text")).to_have_text(["number 0"])


TEXT = "one\n  two\n\nthree"


@pytest.mark.sampled(group="short")
def test_a_text_is_copied_over_plain_http_too(new_context: NewContext, node: Node) -> None:
    """There browsers have no `navigator.clipboard`, but for localhost."""
    node.must_post("general", TEXT)
    page = new_context(arguments=["--host-resolver-rules=MAP chat.test 127.0.0.1"]).pages[0]
    page.goto(node.url.replace("127.0.0.1", "chat.test"))
    assert not page.evaluate("'clipboard' in navigator")
    link = f"{page.url}/{node.history('general')[0]['ID']}"
    for item, copied in (("Copy text", TEXT), ("Copy link", link)):
        choose(page.locator(".message"), item)
        expect(page.locator(".toast")).to_have_text("Copied")
        expect(page.get_by_role("button", name="More actions")).to_be_focused()
        page.fill("#message", "")
        page.keyboard.press("Control+V")
        expect(page.locator("#message")).to_have_value(copied)
