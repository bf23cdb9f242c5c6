"""Scenarios that a test checks and a benchmark times: a flood of messages, and reading in two browsers."""

from __future__ import annotations

import time
from collections.abc import Callable

from playwright.sync_api import Page, expect

from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import log_in, visit
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.people import register
from tests.support.nodes.posting import post_all

TEXT = "some **rich** text with `code` and https://example.org/ in it"
FLOOD = 200
"""Enough messages to fill the window of 400."""
OPS = '#rooms a[href="#/ops"]'
AGREED_S = 1
AGREED_AFTER_FAILURE_S = 5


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


def wait_unread(page: Page, count: int) -> None:
    """Until the room list shows that count for "ops". Checks every frame, so that it can be timed."""
    page.wait_for_function(
        "([link, count]) => [...document.querySelectorAll(link)].some((a) => Number(a.dataset.unread ?? 0) === count)",
        arg=[OPS, count],
    )


def logged_in(page: Page, node: Node) -> Page:
    log_in(page, node, "zoe")
    return visit(page, node, "/#/general")


def read_in_two_browsers(new_context: NewContext, new_cluster: Callable[..., Cluster]) -> tuple[float, ...]:
    """The seconds until one shows what the other has read: as usual, as the leader is killed, and afterwards."""
    cluster = new_cluster(3)
    for node in cluster:
        node.command = [*node.command, "--public-urls", ",".join(each.url for each in cluster)]
    cluster.start()
    leader, follower = cluster.leader(), cluster.followers()[0]
    register(leader, "zoe")
    first, second = (logged_in(new_context().pages[0], node) for node in (leader, follower))
    # After a reload only the cookie is left, which other nodes never get.
    with first.expect_response("**/me/page-token"):
        first.reload()

    def agree_s(reader: Page, watcher: Page, fault: Callable[[], object] = lambda: None) -> float:
        follower.must_post("ops", "news")
        for page in (reader, watcher):
            wait_unread(page, 1)
        began = time.monotonic()
        fault()
        reader.evaluate("location.hash = '#/ops'")
        wait_unread(watcher, 0)
        took = time.monotonic() - began
        reader.evaluate("location.hash = '#/general'")
        expect(reader.locator(".message")).to_have_count(0)
        return took

    took = agree_s(second, first), agree_s(first, second, leader.kill), agree_s(second, first)
    expect(first.locator("#to-account")).to_have_text("zoe")
    return took
