"""A page that is open all day: it stays small, says only what is new, and reads well in every script and size."""

from __future__ import annotations

import pytest
from playwright.sync_api import Page, expect

from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import enter, visit
from tests.support.nodes.cluster import Node
from tests.support.nodes.posting import post_all
from tests.support.waiting import wait_for

NODES_MAX = 500
POSTS = 700


@pytest.mark.sampled(group="medium")
@pytest.mark.parametrize("following", [True, False], ids=["at the end", "above"])
def test_a_tab_that_is_left_alone_keeps_few_messages(page: Page, node: Node, following: bool) -> None:
    post_all(node, [("general", "Ada", f"before {n}") for n in range(120)])
    expect(page.locator(".message[data-id]").nth(59)).to_be_attached()
    if not following:
        page.locator("#scroll").evaluate("element => element.scrollTop = 0")
    post_all(node, [("general", f"user {n % 7}", f"number {n}") for n in range(POSTS)])
    last = node.history("general")[-1]["ID"]
    if following:
        expect(page.locator(f'.message[data-id="{last}"]')).to_be_in_viewport()
        expect(page.locator("#newest")).to_be_hidden()
    else:
        expect(page.locator("#newest")).to_contain_text("new")
    assert page.locator(".message").count() <= NODES_MAX
    if not following:
        page.click("#newest")
        expect(page.locator(f'.message[data-id="{last}"]')).to_be_in_viewport()
        assert page.locator(".message").count() <= NODES_MAX


# As on a slow device, the page takes only ten of the socket's waiting messages between two frames.
BACKLOG = """
  let socket;
  window.WebSocket = new Proxy(WebSocket, { construct: (Real, given) => (socket = new Real(...given)) });
  window.drawsOfBacklog = async (count) => {
    let draws = 0;
    new MutationObserver(() => draws++).observe(document.getElementById("log"), { childList: true, subtree: true });
    for (let n = 1; n <= count; n++) {
      const Post = { ID: 1e6 + n, PostedAt: new Date(), User: "Ada", Message: `number ${n}` };
      socket.dispatchEvent(new MessageEvent("message", { data: JSON.stringify({ RoomName: "general", Post }) }));
      if (n % 10 === 0) await new Promise(requestAnimationFrame);
    }
    return draws;
  };
"""


@pytest.mark.sampled(group="short")
def test_a_backlog_of_messages_is_drawn_once_for_each_hundred(new_context: NewContext, node: Node) -> None:
    node.must_post("general", "before")
    page = new_context().pages[0]
    page.add_init_script(BACKLOG)
    expect(visit(page, node).locator(".message")).to_have_count(1)
    assert page.evaluate("drawsOfBacklog(250)") == 2
    expect(page.locator(".message").nth(250)).to_be_in_viewport()


# What a screen reader is told of: what comes into a part of the page that is live.
ANNOUNCED = """() => {
  window.announced = [];
  new MutationObserver((all) => {
    for (const { addedNodes } of all) {
      for (const node of addedNodes) {
        const live = node.parentElement?.closest("[aria-live], [role=log], [role=status], [role=alert]");
        if (live?.checkVisibility() && live.ariaLive !== "off") announced.push(node.textContent);
      }
    }
  }).observe(document.getElementById("room-page"), { childList: true, subtree: true });
}"""


@pytest.mark.sampled(group="short")
def test_only_new_messages_are_announced(new_context: NewContext, node: Node) -> None:
    for n in range(130):
        node.must_post("ops", f"old {n:03}")
    node.must_post("general", "old")
    page = visit(new_context().pages[0], node)
    expect(page.locator(".message")).to_have_count(1)
    page.evaluate(ANNOUNCED)
    page.locator("#rooms a", has_text="ops").click()
    expect(page.get_by_text("old 129", exact=True)).to_be_in_viewport()
    page.locator("#scroll").evaluate("element => element.scrollTop = 0")
    expect(page.get_by_text("old 030", exact=True)).to_be_attached()
    page.locator("#scroll").press("End")
    expect(page.get_by_text("old 129", exact=True)).to_be_in_viewport()
    assert node.post("ops", "**news**", user="Ada").status_code == 201
    expect(page.locator("#log").get_by_text("news", exact=True)).to_be_in_viewport()
    assert wait_for("it is said", lambda: page.evaluate("announced"), 60) == ["Ada: news"]


@pytest.mark.sampled(group="short")
def test_each_text_has_its_own_direction_and_emoji_are_whole(page: Page, node: Node) -> None:
    enter(page, "صباح الخير", "👩‍🚀")
    enter(page, "hello 👋🏽")
    expect(page.locator(".message[data-id] .text")).to_have_text(["صباح الخير", "hello 👋🏽"])
    directions = page.locator(".message[data-id] .text p").evaluate_all(
        "all => all.map(p => getComputedStyle(p).direction)"
    )
    assert directions == ["rtl", "ltr"]
    expect(page.locator(".avatar").first).to_have_attribute("data-initials", "👩‍🚀")
    page.fill("#message", "שלום")
    assert page.locator("#message").evaluate("field => getComputedStyle(field).direction") == "rtl"


@pytest.mark.sampled(group="short")
def test_it_reads_well_at_every_width(new_context: NewContext, node: Node) -> None:
    node.must_post("general", "a sentence that goes on and on, " * 200)
    node.must_post("general", "short")
    page = visit(new_context(reduced_motion="reduce").pages[0], node)
    expect(page.locator(".message[data-id]")).to_have_count(2)
    for width in (360, 720, 1280, 3840):
        page.set_viewport_size({"width": width, "height": 900})
        assert page.evaluate("document.documentElement.scrollWidth") == width
        line = page.locator(".message .text p").first.evaluate(
            "p => p.clientWidth / parseFloat(getComputedStyle(p).fontSize)"
        )
        assert line <= 80, f"at {width} px: a line of more than about 120 letters is hard to follow"
        assert page.locator("#side").evaluate("side => getComputedStyle(side).transitionDuration") in ("0s", "")
