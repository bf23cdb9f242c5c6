"""A reader who has scrolled up, while fifty messages a second arrive."""

from __future__ import annotations

import time

import pytest
from playwright.sync_api import Page, expect

from tests.browser.conftest import NewContext, post_all, visit
from tests.support.nodes.cluster import Node

pytestmark = [pytest.mark.browser, pytest.mark.process]

TEXT = "some **rich** text with `code` and https://example.org/ in it"
FLOOD = 200
"""Enough messages to fill the window of 400."""


def scroll_up(page: Page, node: Node) -> Page:
    post_all(node, [("general", f"user {n % 5}", f"{n} {TEXT}") for n in range(260)])
    visit(page, node)
    for count in (60, 160, 260):
        expect(page.locator(".message")).to_have_count(count)
        page.locator("#scroll").evaluate("element => element.scrollTop = 300")
    return page


def flood(page: Page, node: Node) -> None:
    """Returns when the page has counted all the messages as new."""
    began = time.monotonic()
    for n in range(FLOOD):
        time.sleep(max(0, began + n / 50 - time.monotonic()))
        node.must_post("general", f"{n} {TEXT}")
    # Playwright's locators are script too, and the benchmark would count them.
    page.evaluate(
        """async (count) => {
          while (parseInt(document.getElementById("newest").textContent) !== count) {
            await new Promise(requestAnimationFrame);
          }
        }""",
        FLOOD,
    )


def test_fifty_messages_a_second_do_not_move_a_reader_who_scrolled_up(new_context: NewContext, node: Node) -> None:
    page = scroll_up(new_context().pages[0], node)
    watched = page.locator(".message").nth(10)
    before = watched.bounding_box()
    flood(page, node)
    assert watched.bounding_box() == before
