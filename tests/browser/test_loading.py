"""What a load of the page costs, and what happens when a part of it does not arrive."""

from __future__ import annotations

from urllib.parse import urlsplit

import pytest
from playwright.sync_api import Page, expect

from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import QUIET_START, log_in, open_room, visit
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import register
from tests.support.waiting import wait_for


def load(page: Page, node: Node) -> tuple[list[str], int]:
    """Open the page. Returns the paths of the HTTP requests that its cache did not answer, and the bytes received."""
    page.goto("about:blank")
    visit(page, node)
    expect(page.locator(".message .text")).to_have_text(["hello"])
    page.wait_for_load_state("networkidle")
    sent = page.evaluate("performance.getEntries().filter(e => e.transferSize).map(e => [e.name, e.transferSize])")
    return [urlsplit(url).path for url, _ in sent], sum(size for _, size in sent)


@pytest.mark.sampled(1)
@pytest.mark.parametrize("user", ["", "ada"], ids=["guest", "account"])
def test_a_load_takes_few_requests_and_bytes(new_context: NewContext, node: Node, user: str) -> None:
    node.must_post("general", "hello")
    page = new_context().pages[0]
    if user:
        register(node, user)
        log_in(page, node, user)
        open_room(page, "general")
        # Saving the read mark is no part of a load.
        wait_for("read", lambda: page.request.get(f"{node.url}/me/rooms").json()[0]["Unread"] == 0, 60)
        page.context.new_cdp_session(page).send("Network.clearBrowserCache")
    page.add_init_script(QUIET_START)
    for is_cold, requests_max, bytes_max in ((True, 15, 220_000), (False, 5, 10_000)):
        paths, size = load(page, node)
        assert len(paths) <= requests_max, paths
        assert any("/assets/" in path for path in paths) == is_cold
        assert size <= bytes_max
        assert [path for path in paths if "/rooms" in path or path in ("/me", "/me/start")] == ["/me/start"]


@pytest.mark.sampled(group="medium")
def test_a_page_that_does_not_arrive_whole_offers_a_way_on(new_context: NewContext, node: Node) -> None:
    node.must_post("ops", "hello")
    page = new_context().pages[0]
    notice = page.locator("#not-loaded")

    # A load balancer asks a node of another version. The page tries again by itself, and keeps its address.
    for asset in ("main", "style"):
        page.route(f"**/assets/{asset}.*", lambda route: route.fulfill(status=404), times=1)
        page.goto(f"{node.url}/?{asset}#/ops")
        page.wait_for_selector("html[data-started]:not(:has(#not-loaded))")
        expect(page.locator(".message .text")).to_have_text(["hello"])

    # The network changes, and no script arrives at all.
    for lost in ("**/assets/*", "**/assets/*.js"):
        page.route(lost, lambda route: route.abort())
        page.goto(node.url)
        notice.evaluate("notice => notice.getAnimations().forEach(delay => delay.finish())")
        expect(notice).to_be_in_viewport()
        page.unroute(lost)
        notice.get_by_role("link", name="Reload").click()
        expect(page.locator(".message .text")).to_have_text(["hello"])
        expect(notice).to_have_count(0)

    # A view is never drawn without its styles.
    page.goto("about:blank")
    page.route("**/assets/views.*", lambda route: route.abort())
    page.goto(f"{node.url}/#//search")
    again = page.locator("#search-page").get_by_role("button", name="Try again")
    expect(again).to_be_visible()
    page.unroute("**/assets/views.*")
    again.click()
    expect(page.locator("#search-text")).to_be_visible()
