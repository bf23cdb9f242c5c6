"""What is shown of a room and where the view is: history without end, what is new, links to messages, rich text."""

from __future__ import annotations

import json
import os
import re
from collections.abc import Callable

import httpx2
import pytest
from playwright.sync_api import Page, Route, WebSocketRoute, expect

from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import enter, open_account, open_page, open_room, room_link, visit
from tests.support.nodes.cluster import Node
from tests.support.nodes.posting import post_all
from tests.support.waiting import wait_for

MESSAGES = int(os.environ.get("RAFTCHAT_TEST_SCROLL", "3000"))
BACK = int(os.environ.get("RAFTCHAT_TEST_SCROLL_BACK", "500"))  # so many of them again on the way back
SCROLL_MS = 180_000 * max(1, MESSAGES // 10_000)
NODES_MAX = 500
JUMP_MAX_PX = 2
HEAP_MAX_MB = 10
HEAP_MAX_AFTER = 10_000  # messages; the growth of a shorter walk is extrapolated
WARM_UP = 1000  # messages, after which the window is full and the script compiled


def fill(node: Node, room: str, count: int) -> None:
    """Messages of very different heights, by several people."""
    words = "lorem ipsum "
    post_all(node, [(room, f"user {n * 31 % 5}", f"number {n} {words * (n * 7919 % 20)}") for n in range(count)])


# Scrolls as fast as it can to one end, always watching a message in view while others are loaded and dropped around it.
# What moves between two frames, less what was scrolled, is a jump.
SCROLL = """async ({up, until, ms}) => {
  const scroll = document.getElementById("scroll"), log = document.getElementById("log");
  const frame = () => new Promise((resolve) => requestAnimationFrame(resolve));
  const end = performance.now() + ms;
  let jump = 0, most = 0, ids = new Set();
  const rows = () => log.querySelectorAll(".message[data-id]");
  const reached = () => Boolean(log.querySelector(`.message[data-id="${until}"]`));
  while (!reached() && performance.now() < end) {
    scroll.scrollTop += up ? -5000 : 5000;
    const box = scroll.getBoundingClientRect();
    const watched = [...rows()].find((row) => row.getBoundingClientRect().bottom > box.top + 50)
      .querySelector(".body");
    const top = watched.getBoundingClientRect().top;
    for (let n = 0; n < 2; n++) {
      await frame();
      most = Math.max(most, log.querySelectorAll("li").length);
      if (watched.isConnected) jump = Math.max(jump, Math.abs(watched.getBoundingClientRect().top - top));
    }
    for (const row of rows()) ids.add(Number(row.dataset.id));
  }
  return { jump, most, seen: ids.size, reached: reached() };
}"""


@pytest.mark.sampled(group="long")
@pytest.mark.timeout(60 + 3 * SCROLL_MS // 1000)
def test_thousands_of_messages_are_walked_to_the_start_and_some_of_the_way_back(
    new_context: NewContext, node: Node, figure: Callable[[str], None]
) -> None:
    fill(node, "long", MESSAGES)
    ids = [message["ID"] for message in node.history("long")]
    assert len(ids) == MESSAGES
    page = visit(new_context(viewport={"width": 900, "height": 700}).pages[0], node, "/#/long")
    expect(page.locator(f'.message[data-id="{ids[-1]}"]')).to_be_in_viewport()
    devtools = page.context.new_cdp_session(page)

    def walk(until: int, count: int, *, up: bool) -> tuple[float, float]:
        """Returns the MB that the script and the document hold afterwards."""
        found = page.evaluate(SCROLL, {"up": up, "until": until, "ms": SCROLL_MS})
        assert found["reached"], found
        assert found["seen"] >= count * 0.99, found  # what is loaded and dropped between two looks is not counted
        assert found["most"] <= NODES_MAX, found
        assert found["jump"] <= JUMP_MAX_PX, found
        # One collection in four leaves the rows that were dropped last. The next one, a frame later, frees them.
        devtools.send("HeapProfiler.collectGarbage")
        page.evaluate("new Promise((done) => requestAnimationFrame(() => setTimeout(done, 50)))")
        devtools.send("HeapProfiler.collectGarbage")
        heap = devtools.send("Runtime.getHeapUsage")
        return heap["usedSize"] / 1e6, heap.get("embedderHeapUsedSize", 0) / 1e6

    warm_mb, warm_document_mb = walk(ids[-WARM_UP], WARM_UP, up=True)
    walk(ids[0], MESSAGES - WARM_UP, up=True)
    end_mb, document_mb = walk(ids[BACK - 1], BACK, up=False)
    expected_mb = warm_mb + (end_mb - warm_mb) * max(1, (HEAP_MAX_AFTER - WARM_UP) / (MESSAGES - WARM_UP))
    figure(
        f"{WARM_UP} and {MESSAGES} messages scrolled: {warm_mb:.1f} and {end_mb:.1f} MB of script heap, "
        f"{warm_document_mb:.1f} and {document_mb:.1f} MB for the document"
    )
    assert max(end_mb, expected_mb) <= HEAP_MAX_MB


def test_news_do_not_move_whoever_reads_above(new_context: NewContext, node: Node) -> None:
    fill(node, "long", 120)
    page = visit(new_context().pages[0], node, "/#/long")
    expect(page.locator(".message")).to_have_count(60)
    page.locator("#scroll").evaluate("element => element.scrollTop = 300")
    expect(page.locator(".message")).to_have_count(120)
    expect(page.locator(".day").first).to_be_in_viewport()  # it sticks to the top
    expect(page.get_by_role("button", name="Jump to latest")).to_be_visible()
    before = page.locator("#scroll").evaluate("element => element.scrollTop")
    node.must_post("long", "news")
    node.must_post("long", "more news")
    expect(page.locator("#newest")).to_have_text("2 new ↓")
    assert page.locator("#scroll").evaluate("element => element.scrollTop") == before
    page.click("#newest")
    expect(page.get_by_text("more news", exact=True)).to_be_in_viewport()
    expect(page.locator("#newest")).to_be_hidden()
    node.must_post("long", "even more")
    expect(page.get_by_text("even more", exact=True)).to_be_in_viewport()


# The browser reports a scroll with its next frame. This scrolls just before the page receives a message with that text.
SCROLL_AS_IT_ARRIVES = """
window.WebSocket = class extends WebSocket {
  constructor(...all) {
    super(...all);
    this.addEventListener("message", ({ data }) => {
      if (data.includes("just now")) document.getElementById("scroll").scrollTop = 0;
    });
  }
};"""


@pytest.mark.sampled(group="short")
def test_a_message_that_arrives_in_the_frame_of_a_scroll_is_counted(new_context: NewContext, node: Node) -> None:
    fill(node, "long", 40)
    context = new_context()
    context.add_init_script(SCROLL_AS_IT_ARRIVES)
    page = visit(context.pages[0], node, "/#/long")
    expect(page.locator(".message")).to_have_count(40)
    node.must_post("long", "seen at the end")
    expect(page.get_by_text("seen at the end", exact=True)).to_be_in_viewport()
    node.must_post("long", "just now")
    expect(page.locator("#newest")).to_have_text("1 new ↓")
    expect(page.locator(".message").first).to_be_in_viewport()


# The page's own scroll to the end is reported a frame later. A header or a keyboard can take space in between.
SHRINK_BEFORE_THE_REPORT = """(element) => {
  document.querySelector(".composer").style.minHeight = "300px";
  element.dispatchEvent(new Event("scroll"));
}"""


@pytest.mark.sampled(group="short")
def test_a_view_that_shrinks_after_a_scroll_stays_at_the_end(new_context: NewContext, node: Node) -> None:
    fill(node, "long", 40)
    node.must_post("long", "the last one")
    page = visit(new_context().pages[0], node, "/#/long")
    expect(page.locator(".message:visible")).to_have_count(41)
    expect(page.get_by_text("the last one", exact=True)).to_be_in_viewport()
    page.locator("#scroll").evaluate(SHRINK_BEFORE_THE_REPORT)
    node.must_post("long", "news")
    expect(page.get_by_text("news", exact=True)).to_be_in_viewport()


@pytest.mark.sampled(group="short")
def test_a_scroll_while_older_messages_load_is_not_undone(new_context: NewContext, node: Node) -> None:
    post_all(node, [("long", "ada", f"number {n}") for n in range(100)])
    # So high that the first page ends near its start: older messages are requested without a scroll.
    page = new_context(viewport={"width": 900, "height": 1200}).pages[0]
    held: list[Route] = []
    page.route(re.compile(r"/rooms/long\?.*before="), lambda route: held.append(route))
    visit(page, node, "/#/long")
    wait_for("older messages are requested", lambda: page.title() and held, 20)
    oldest = page.locator(".message").first.get_attribute("data-id")
    page.locator("#scroll").evaluate("element => element.scrollTop = 0")
    expect(page.get_by_role("button", name="Jump to latest")).to_be_visible()
    held[0].continue_()
    expect(page.locator(".message")).to_have_count(100)
    expect(page.locator(f'.message[data-id="{oldest}"]')).to_be_in_viewport()


# As from a finger that keeps moving: a scroll is reported in every frame, before anything is drawn.
KEEP_SCROLLING = """(element) => {
  element.scrollTop = element.scrollHeight;
  const report = () => element.dispatchEvent(new Event("scroll")) && requestAnimationFrame(report);
  report();
}"""


@pytest.mark.sampled(group="short")
def test_a_scroll_does_not_skip_the_last_page_as_it_arrives(new_context: NewContext, node: Node) -> None:
    fill(node, "long", 120)
    ids = [message["ID"] for message in node.history("long")]
    page = new_context().pages[0]
    held: list[Route] = []
    page.route(re.compile(rf"/rooms/long\?.*after={ids[59]}\b"), lambda route: held.append(route))
    visit(page, node, f"/#/long/{ids[0]}")
    expect(page.locator(".message").first).to_contain_class("marked")
    page.locator("#scroll").evaluate(KEEP_SCROLLING)
    wait_for("newer messages are requested", lambda: page.title() and held, 20)
    held[0].continue_()
    expect(page.locator(".message")).to_have_count(120)
    expect(page.locator(f'.message[data-id="{ids[59]}"]')).to_be_in_viewport()


def test_a_room_opens_at_the_first_unread_message(page: Page, node: Node) -> None:
    for n in range(3):
        node.must_post("ops", f"read {n}")
    visit(page, node, "/#/ops")
    expect(page.get_by_text("read 2", exact=True)).to_be_in_viewport()
    expect(room_link(page, "ops")).to_have_accessible_name("ops")  # The list of rooms may come after the messages.
    page.goto(f"{node.url}/#/general")
    expect(page.locator("#title")).to_have_text("general")
    for n in range(50):
        node.must_post("ops", f"unread {n}")
    count = room_link(page, "ops")
    expect(count).to_have_accessible_name("ops, 50 unread")
    expect(page).to_have_title(re.compile(r"^• "))
    page.locator("#rooms a", has_text="ops").click()
    expect(page.locator(".divider")).to_be_in_viewport()
    following = page.locator(".divider + .message")
    expect(following.locator(".text")).to_have_text("unread 0")
    expect(following).to_be_in_viewport()
    expect(page.get_by_text("unread 49", exact=True)).not_to_be_in_viewport()
    page.locator("#scroll").press("End")
    expect(page.get_by_text("unread 49", exact=True)).to_be_in_viewport()
    expect(count).to_have_accessible_name("ops")
    page.reload()
    expect(page.get_by_text("unread 49", exact=True)).to_be_in_viewport()
    expect(page.locator(".divider")).to_have_count(0)


def test_a_link_to_a_message_leads_there(page: Page, node: Node) -> None:
    fill(node, "long", 300)
    ids = [message["ID"] for message in node.history("long")]
    visit(page, node, f"/#/long/{ids[20]}")
    target = page.locator(f'.message[data-id="{ids[20]}"]')
    expect(target).to_be_in_viewport()
    expect(target).to_contain_class("marked")
    expect(page.locator("#newest")).to_have_text("Jump to latest ↓")
    page.click("#newest")
    expect(page.locator(f'.message[data-id="{ids[-1]}"]')).to_be_in_viewport()
    last = page.locator(".message").last
    assert (last.locator(".when").get_attribute("href") or "") == f"#/long/{ids[-1]}"
    # By keyboard: up through the messages, whose links and buttons can then be reached.
    page.focus("#scroll")
    page.keyboard.press("ArrowUp")
    page.keyboard.press("ArrowUp")
    expect(page.locator(f'.message[data-id="{ids[-2]}"]')).to_be_focused()
    page.keyboard.press("Tab")
    page.keyboard.press("Enter")
    expect(page).to_have_url(f"{node.url}/#/long/{ids[-2]}")


# Opens an address. Returns ID and position of the rows in view: in the first frame that has any, and some frames later.
ROWS_IN_VIEW = """async (address) => {
  const scroll = document.getElementById("scroll");
  const inView = () => {
    const view = scroll.getBoundingClientRect();
    return [...scroll.querySelectorAll(".message")].flatMap((row) => {
      const { top, bottom } = row.getBoundingClientRect();
      return bottom > view.top && top < view.bottom ? [[row.dataset.id, top]] : [];
    });
  };
  const first = await new Promise((resolve) => {
    const observer = new MutationObserver(() => {
      if (!scroll.querySelector(".message")) return;
      observer.disconnect();
      resolve(inView());
    });
    observer.observe(scroll, { childList: true, subtree: true });
    location.hash = address;
  });
  for (let n = 0; n < 5; n++) await new Promise(requestAnimationFrame);
  return [first, inView()].map(Object.fromEntries);
}"""


@pytest.mark.sampled(group="short")
def test_the_first_frame_of_a_room_has_the_rows_in_view_at_their_final_place(page: Page, node: Node) -> None:
    post_all(node, [("short", "ada", f"line {n}") for n in range(60)])  # rows as low as they can be
    ids = [message["ID"] for message in node.history("short")]
    expect(room_link(page, "short")).to_have_attribute("data-unread", "60")
    # The first unread message, links, and the end once all is read.
    for path, target in (("", ids[0]), (f"/{ids[30]}", ids[30]), (f"/{ids[-3]}", ids[-3]), ("", ids[-1])):
        first, later = page.evaluate(ROWS_IN_VIEW, f"#/short{path}")
        assert str(target) in first
        assert first == pytest.approx(later, abs=1)
        expect(page.locator(".message[hidden]")).to_have_count(0)
        if target == ids[0]:
            expect(room_link(page, "short")).not_to_have_attribute("data-unread", "0")
        open_room(page, "general")
        expect(page.locator(".message")).to_have_count(0)


@pytest.mark.sampled(group="short")
def test_text_is_rich_and_long_text_is_folded(page: Page, node: Node) -> None:
    node.must_post("general", "**b** _i_ ~~s~~ `c*d*`\n> quote\n```\n<b>x</b>\n  y\n```\n[here](https://example.org/)")
    node.must_post("general", "\n".join(f"line {n}" for n in range(100)))
    text = page.locator(".message .text").first
    for tag, content in (("strong", "b"), ("em", "i"), ("s", "s"), ("p code", "c*d*"), ("blockquote", "quote")):
        expect(text.locator(tag)).to_have_text(content)
    assert text.locator("pre").text_content() == "<b>x</b>\n  y"
    assert text.locator("a").get_attribute("href") == "https://example.org/"
    long = page.locator(".message .text").nth(1)
    expect(page.locator(".fold")).to_have_text("Show more")
    folded = long.bounding_box()
    page.click(".fold")
    unfolded = long.bounding_box()
    assert folded is not None
    assert unfolded is not None
    assert unfolded["height"] > 3 * folded["height"]


def test_authors_and_days_are_grouped(page: Page, node: Node) -> None:
    for user in ("ada", "ada", "grace", "ada"):
        assert node.post("general", "x", user=user).status_code == 201
    expect(page.locator(".byline strong")).to_have_text(["ada", "grace", "ada"])
    expect(page.locator(".message.grouped")).to_have_count(1)
    expect(page.locator(".day")).to_have_text(["Today"])
    gap = "row => document.querySelector('#composer').getBoundingClientRect().top - row.getBoundingClientRect().bottom"
    assert 0 <= page.locator(".message").last.evaluate(gap) < 20  # a short room stands at the bottom
    times = page.locator(".message time").evaluate_all("all => all.map(each => each.dateTime)")
    assert times == [message["PostedAt"] for message in node.history("general")]


def test_drafts_are_kept_by_room_and_the_length_is_told(page: Page, node: Node) -> None:
    node.must_post("ops", "x")
    page.fill("#message", "to general")
    page.locator("#rooms a", has_text="ops").click()
    expect(page.locator("#message")).to_have_value("")
    page.fill("#message", "to ops")
    page.reload()
    expect(page.locator("#message")).to_have_value("to ops")
    page.go_back()
    expect(page.locator("#message")).to_have_value("to general")
    page.fill("#user", "Ada")
    page.fill("#message", "ü" * 14_000)
    expect(page.locator("#size")).to_have_text("4,768 bytes left")
    page.fill("#message", "ü" * 16_385)
    expect(page.locator("#size")).to_have_text("2 bytes too long")
    expect(page.locator("#send")).to_be_disabled()
    page.press("#message", "Enter")
    page.fill("#message", "ü" * 16_384)
    page.press("#message", "Enter")
    expect(page.locator(".message[data-id]")).to_have_count(1)
    assert node.texts("general") == ["ü" * 16_384]


@pytest.mark.sampled(group="medium")
def test_rooms_beyond_a_thousand_and_the_quick_switcher(page: Page, node: Node) -> None:
    page.goto("about:blank")
    post_all(node, [(f"room-{n:04}", "u", "x") for n in range(1200)])
    visit(page, node)
    expect(page.locator("#rooms a")).to_have_count(200)

    def all_are_there() -> bool:
        page.locator("#rooms-end").scroll_into_view_if_needed()
        return page.locator("#rooms a").count() == 1201

    wait_for("all rooms", all_are_there, 60, 0.05)
    visit(page, node)
    page.keyboard.press("Control+k")
    expect(page.get_by_role("combobox", name="Room")).to_be_focused()
    # Letters from the middle, in the wrong case, of rooms that are not among the first thousand.
    page.keyboard.type("OM-119")
    options = page.locator("#switcher").get_by_role("option")
    expect(options).to_have_text([*(f"room-{n}" for n in range(1199, 1189, -1)), "room-1189", "room-1179"])
    page.keyboard.press("ArrowDown")
    expect(page.locator("#switcher").get_by_role("option", selected=True)).to_have_text("room-1198")
    page.keyboard.press("Enter")
    expect(page.locator("#title")).to_have_text("room-1198")
    expect(page).to_have_url(f"{node.url}/#/room-1198")


HIDDEN = """
  window.told = [];
  window.looked = false;
  Object.defineProperty(document, "hidden", { get: () => !window.looked });
  window.Notification = class extends EventTarget {
    static permission = "granted";
    static requestPermission = async () => "granted";
    constructor(title, { body }) { super(); window.told.push(`${title}: ${body}`); }
    close() {}
  };
"""


@pytest.mark.sampled(group="short")
def test_of_tabs_that_nobody_looks_at_one_tells(new_context: NewContext, node: Node) -> None:
    context = new_context()
    context.add_init_script(HIDDEN)
    first = visit(context.pages[0], node)
    open_page(first, "notifications")
    first.click("#notify")
    second = visit(context.new_page(), node)
    for page in (first, second):
        open_page(page, "notifications")
        expect(page.locator("#notify")).to_have_text("Turn off")
        open_room(page, "general")
    assert node.post("ops", "@all wake up", user="Grace").status_code == 201
    for page in (first, second):
        expect(room_link(page, "ops")).to_have_attribute("data-unread", "1")
        expect(page).to_have_title("(1) general · raft-chat")
    told = wait_for("somebody is told", lambda: first.evaluate("told") + second.evaluate("told"), 60)
    assert told == ["Grace in ops: @all wake up"]
    second.evaluate("looked = true; document.dispatchEvent(new Event('visibilitychange'))")
    assert node.post("general", "@all on the screen", user="Grace").status_code == 201
    expect(first.locator(".message .text")).to_have_text(["@all on the screen"])
    assert first.evaluate("told.length") + second.evaluate("told.length") == 1


@pytest.mark.sampled(group="short")
@pytest.mark.parametrize(
    ("reason", "text"),
    [("trimmed", "Older messages were removed while you were away."), ("epoch", "The cluster was restored")],
)
def test_where_the_history_has_a_break_there_is_a_mark(
    new_context: NewContext, node: Node, reason: str, text: str
) -> None:
    for n in range(3):
        node.must_post("general", f"before {n}")
    page = new_context().pages[0]
    streams: list[WebSocketRoute] = []

    def open_stream(stream: WebSocketRoute) -> None:
        stream.connect_to_server()
        streams.append(stream)

    page.route_web_socket("**/ws*", open_stream)
    visit(page, node)
    expect(page.locator(".message")).to_have_count(3)
    # Whatever was shown is read again: the room may have gone back, or on, meanwhile.
    assert httpx2.delete(f"{node.url}/rooms/general").status_code == 204
    node.must_post("general", "after")
    streams[0].send(json.dumps({"Reset": {"Reason": reason, "Since": 0, "Epoch": 7}}))
    expect(page.locator(".mark")).to_contain_text(text)
    expect(page.locator(".message .text")).to_have_text(["after"])
    expect(page.locator(".mark")).to_have_count(1)


@pytest.mark.sampled(group="short")
def test_what_came_while_another_page_was_shown_is_below_a_line(page: Page, node: Node) -> None:
    node.must_post("general", "before")
    page.fill("#user", "Ada")
    expect(page.locator(".message")).to_have_count(1)

    def look_away(*texts: str) -> None:
        open_account(page)
        for text in texts:
            node.must_post("general", text)
        if texts:
            expect(room_link(page, "general")).to_have_attribute("data-unread", str(len(texts)))
        page.go_back()
        expect(page.locator("#message")).to_be_focused()

    look_away()
    enter(page, "my own")
    expect(page.locator(".message[data-id]")).to_have_count(2)
    expect(page.locator(".divider")).to_have_count(0)
    look_away("one", "two")
    expect(page.locator(".divider + .message .text")).to_have_text("one")
