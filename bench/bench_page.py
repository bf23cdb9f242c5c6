"""Measures the web client: its work to paint a room and to take in a flood, and how soon two browsers agree."""

from __future__ import annotations

import json
from collections.abc import Callable
from statistics import median
from typing import Any

from playwright.sync_api import Page, expect
from pytest_benchmark.fixture import BenchmarkFixture

from bench.scenario import add_figure, run_once
from tests.browser.timed import AGREED_AFTER_FAILURE_S, AGREED_S, FLOOD, flood, read_in_two_browsers, scroll_up
from tests.support.browser.fixtures import NewContext, launch, new_context, node, page, playwright
from tests.support.browser.page import visit
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.posting import post_all

__all__ = ["launch", "new_context", "node", "page", "playwright"]

ROOMS = 12
MESSAGES = 60  # a page of the web client's
AIM_MS = 100
TASK_MAX_MS = 50
MEASURE_MS = 33  # what the measure below takes a processor of 2 GHz, for which the aim is meant

# Opens a room and waits for the frame after the one in which its last message is there. `ms`: since its page had
# arrived. `plain_ms`: for the same elements, made beforehand, to be put into the same place and painted. At the end
# comes the measure: text to lay out that is always the same, and tells how fast this machine is just now.
OPEN = """async ({room, last}) => {
  const log = document.getElementById("log");
  const frame = () => new Promise((resolve) => requestAnimationFrame(resolve));
  performance.clearResourceTimings();
  const shown = new Promise((resolve) => {
    const seen = () => {
      if (!log.querySelector(`[data-id="${last}"]`)) return;
      performance.mark(`shown ${room}`);
      observer.disconnect();
      resolve();
    };
    const observer = new MutationObserver(seen);
    observer.observe(log, { childList: true, subtree: true });
  });
  performance.mark(`open ${room}`);
  location.hash = `#/${room}`;
  await shown;
  await frame(); await frame();
  const painted = performance.now();
  const page = performance.getEntriesByType("resource").filter((each) => each.name.includes(`/rooms/${room}?`)).at(-1);
  const rows = [...log.children].map((row) => row.cloneNode(true));
  const copy = log.cloneNode(false);
  log.replaceWith(copy);
  await frame(); await frame();
  const began = performance.now();
  copy.append(...rows);
  await frame(); await frame();
  const plain_ms = performance.now() - began;
  copy.replaceWith(log);
  await frame();
  performance.mark(`measure ${room}`);
  const measure = document.createElement("div");
  for (let n = 0; n < 400; n++) {
    const line = document.createElement("p");
    line.textContent = `${n} is a number, and this is a line that is long enough to be broken. `.repeat(3);
    measure.append(line);
  }
  document.body.append(measure);
  measure.getBoundingClientRect();
  measure.remove();
  performance.mark(`measured ${room}`);
  return { ms: painted - page.responseEnd, plain_ms, rows: copy.querySelectorAll(".message").length };
}"""


class Trace:
    """What Chromium says of a page's thread. Its clock (`tts`, in µs) stands still while others run."""

    def __init__(self, trace: bytes) -> None:
        events = [event for event in json.loads(trace)["traceEvents"] if "tts" in event]
        thread = next((event["pid"], event["tid"]) for event in events if event["name"].startswith("shown "))
        own = [event for event in events if (event["pid"], event["tid"]) == thread]
        self._events: list[dict[str, Any]] = sorted(own, key=lambda event: event["ts"])

    def _first(self, name: str, after: float = 0, **data: str) -> dict[str, Any]:
        return next(
            event
            for event in self._events
            if event["name"] == name
            and event["ts"] >= after
            and all(part in event["args"]["data"].get(key, "") for key, part in data.items())
        )

    def painting_ms(self, room: str) -> float:
        """From the arrival of the room's page until the first frame with its messages is painted."""
        opened = self._first(f"open {room}")["ts"]
        request = self._first("ResourceSendRequest", opened, url=f"/rooms/{room}?")["args"]["data"]["requestId"]
        arrived = self._first("ResourceFinish", requestId=request)
        # The last step of a frame that is the page's own: what was painted is handed over in layers.
        painted = self._first("Layerize", after=self._first(f"shown {room}")["ts"])
        return float(painted["tts"] + painted["tdur"] - arrived["tts"]) / 1000

    def script_ms(self) -> list[float]:
        """Processor time of each call into the page's script, with the layout that it forces."""
        calls = ("FunctionCall", "RunMicrotasks", "EventDispatch", "FireAnimationFrame", "TimerFire")
        return [event.get("tdur", 0) / 1000 for event in self._events if event["name"] in calls]

    def measure_ms(self, room: str) -> float:
        return float(self._first(f"measured {room}")["tts"] - self._first(f"measure {room}")["tts"]) / 1000


def test_a_room_is_painted_soon_after_its_page_arrived(benchmark: BenchmarkFixture, page: Page, node: Node) -> None:
    """How much the page works for it is told by the clock of its thread, which stands still while others run, and by a
    measure, as processors that are shared are slower at times; that it does not wait besides, by what the same elements
    take to be painted."""
    page.goto("about:blank")
    text = "some **rich** text with `code` and https://example.org/ in it, " * 4
    rooms = [f"room-{n}" for n in range(ROOMS)]
    post_all(node, [(room, f"user {n % 5}", f"{n} {text}") for room in rooms for n in range(MESSAGES)])
    last = {room: max(message["ID"] for message in node.history(room)) for room in rooms}
    visit(page, node)
    expect(page.locator("#rooms a")).to_have_count(ROOMS + 1)
    # A guest's page counts unread messages by reading the rooms. Those requests are not the ones measured.
    expect(page.locator(f'#rooms a[data-unread="{MESSAGES}"]')).to_have_count(ROOMS)
    browser = page.context.browser
    assert browser is not None
    browser.start_tracing(page=page, categories=["-*", "devtools.timeline", "blink.user_timing"])
    found = run_once(benchmark, lambda: [page.evaluate(OPEN, {"room": room, "last": last[room]}) for room in rooms])
    trace = Trace(browser.stop_tracing())
    assert all(each["rows"] >= MESSAGES for each in found)
    # Each room beside its own measure, as the machine is not the same a second later: the least of either varies more.
    work_ms = median(trace.painting_ms(room) / trace.measure_ms(room) for room in rooms) * MEASURE_MS
    ms, plain_ms = (median(each[name] for each in found) for name in ("ms", "plain_ms"))
    add_figure(benchmark, "page: work to paint a room", work_ms, "ms at 2 GHz", floor=f"figure <= {AIM_MS}")
    reference = "its elements alone"
    add_figure(benchmark, "page: room painted", ms, "ms", reference=reference, ratio=ms / plain_ms, floor="ratio <= 3")


def test_fifty_messages_a_second_do_not_block_the_page(
    benchmark: BenchmarkFixture, new_context: NewContext, node: Node
) -> None:
    page = scroll_up(new_context().pages[0], node)
    browser = page.context.browser
    assert browser is not None
    browser.start_tracing(page=page, categories=["-*", "devtools.timeline", "blink.user_timing", "v8.execute"])
    page.evaluate("performance.mark('shown general')")
    run_once(benchmark, flood, page, node)
    calls = Trace(browser.stop_tracing()).script_ms()
    assert len(calls) >= FLOOD
    add_figure(benchmark, "page: longest script in a flood", max(calls), "ms", floor=f"figure <= {TASK_MAX_MS}")


def test_two_browsers_agree_on_what_is_read(
    benchmark: BenchmarkFixture, new_context: NewContext, new_cluster: Callable[..., Cluster]
) -> None:
    usual_s, *failed_s = run_once(benchmark, read_in_two_browsers, new_context, new_cluster)
    name = "page: a read mark in another browser"
    add_figure(benchmark, name, usual_s, "s", floor=f"figure <= {AGREED_S}")
    add_figure(benchmark, f"{name}, leader killed", max(failed_s), "s", floor=f"figure <= {AGREED_AFTER_FAILURE_S}")
