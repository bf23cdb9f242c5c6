"""Measures how soon the page shows a cached room on a slow link and CPU, and the memory of a tab after 200 rooms."""

from __future__ import annotations

from collections.abc import Iterator
from statistics import median

import pytest
from playwright.sync_api import Page, expect
from pytest_benchmark.fixture import BenchmarkFixture

from bench.scenario import add_figure, run_once
from bench.slow_link import SlowLink
from tests.browser.device import wait_until_stored
from tests.support.browser.fixtures import NewContext, launch, new_context, playwright
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.people import PASSWORD, device, register
from tests.support.nodes.posting import post_all
from tests.support.stand_ins.proxy import served

__all__ = ["launch", "new_context", "playwright"]

ROUND_TRIP_S = 0.4
SLOWDOWN = 4
AIM_MS = 100
HEAP_MAX_MIB = 20
ROOMS = [f"room-{n}" for n in range(200)]
VISITED, MENTIONED = ROOMS[:6], ROOMS[6:10]
TEXT = "a sentence of usual length, with some **rich** text, `code` and https://example.org/ in it"

# Opens a room, and returns the time until a frame with its messages is painted. A message that is posted in an
# animation frame arrives after that frame is painted. `moved`: how far the first text in view moves within `watchMs`.
SWITCH = """async ({ room, watchMs }) => {
  const scroll = document.getElementById("scroll");
  const frame = () => new Promise(requestAnimationFrame);
  const painted = () => new Promise((resolve) => {
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = resolve;
    port2.postMessage(0);
  });
  const isShown = () => scroll.querySelector(`.when[href^="#/${room}/"]`);
  const began = performance.now();
  document.querySelector(`#rooms a[href="#/${room}"]`).click();
  await new Promise((resolve) => new MutationObserver((_, observer) => isShown() && resolve(observer.disconnect()))
    .observe(scroll, { childList: true, subtree: true }));
  await painted();
  const ms = performance.now() - began;
  const top = scroll.getBoundingClientRect().top;
  const { id } = [...scroll.querySelectorAll(".message")].find((row) => row.getBoundingClientRect().top >= top).dataset;
  const tops = [];
  while (performance.now() < began + watchMs) {
    tops.push(scroll.querySelector(`[data-id="${id}"] .body`).getBoundingClientRect().top);
    await frame();
  }
  return { ms, id, top: tops[0], moved: Math.max(...tops) - Math.min(...tops) };
}"""
# The least that a switch costs the browser: it shows one of two copies of the view, which are both laid out already.
# Returns the times of the switches after the first four.
REFERENCE = """async () => {
  const scroll = document.getElementById("scroll");
  const copies = [0, 1].map(() => scroll.parentElement.appendChild(scroll.cloneNode(true)));
  for (const each of [scroll, ...copies]) each.style.cssText = "grid-area: messages; content-visibility: hidden";
  const times = [];
  for (let n = 0; n < 14; n++) {
    await new Promise((resolve) => setTimeout(resolve, 500));
    const began = performance.now();
    history.pushState(null, "", `#/${n}`);
    copies.forEach((copy, at) => (copy.style.contentVisibility = at === n % 2 ? "visible" : "hidden"));
    await new Promise(requestAnimationFrame);
    await new Promise((resolve) => {
      const { port1, port2 } = new MessageChannel();
      port1.onmessage = resolve;
      port2.postMessage(0);
    });
    times.push(performance.now() - began);
  }
  return times.slice(4);
}"""
PLACE = """() => {
  const scroll = document.getElementById("scroll");
  const top = scroll.getBoundingClientRect().top;
  const row = [...scroll.querySelectorAll(".message")].find((row) => row.getBoundingClientRect().top >= top);
  return { id: row.dataset.id, top: row.querySelector(".body").getBoundingClientRect().top };
}"""


@pytest.fixture(scope="module")
def team() -> Iterator[Node]:
    """Ada has joined and read 200 rooms of at least 60 messages."""
    with Cluster(1, "--workers", "1") as cluster:
        node = cluster.start()[1]
        register(node, "ada")
        counts = {room: 300 if room in VISITED else 60 for room in ROOMS}
        post_all(node, [(room, f"user {n // 2 % 5}", f"{n} {TEXT}") for room in ROOMS for n in range(counts[room])])
        ada = device(node, "ada")
        for room in ROOMS:
            ada("PUT", f"/me/rooms/{room}", ReadID=2**40, Joined=True)
        yield node


def logged_in(new_context: NewContext, node: Node, url: str) -> Page:
    page = new_context().pages[0]
    assert page.request.post(f"{node.url}/login", data={"User": "ada", "Password": PASSWORD}).ok
    page.goto(f"{url}/#/{ROOMS[-1]}")
    expect(page.locator('#state[data-state="live"]')).to_be_attached()
    return page


def test_a_cached_room_is_painted_at_once_and_stays_in_place(
    benchmark: BenchmarkFixture, new_context: NewContext, team: Node
) -> None:
    def measure(page: Page) -> None:
        places = {}
        for n, room in enumerate(VISITED):
            page.evaluate(SWITCH, {"room": room, "watchMs": 1000})
            for _ in range(6 * (n % 2)):
                page.evaluate("scroll = document.getElementById('scroll'), scroll.scrollTop -= scroll.clientHeight")
                page.wait_for_timeout(700)
            places[room] = page.evaluate(PLACE)
        for room in MENTIONED:
            team.must_post(room, "@ada, have a look")
        wait_until_stored(page, lambda rooms: all("@ada" in rooms.get(room, [""])[-1] for room in MENTIONED))
        page.context.new_cdp_session(page).send("Emulation.setCPUThrottlingRate", {"rate": SLOWDOWN})
        painted_ms = {}
        for name, rooms in (("a visited room", VISITED), ("an unvisited room with a mention", MENTIONED)):
            found = {room: page.evaluate(SWITCH, {"room": room, "watchMs": 2500}) for room in rooms}
            for room in places.keys() & found.keys():
                assert (found[room]["id"], found[room]["top"]) == (
                    places[room]["id"],
                    pytest.approx(places[room]["top"], abs=1),
                )
            painted_ms[name] = median(each["ms"] for each in found.values())
            moved = max(each["moved"] for each in found.values())
            add_figure(benchmark, f"page: {name} moves afterwards", moved, "px", floor="figure <= 1")
        least_ms = median(page.evaluate(REFERENCE))
        reference = f"the browser alone ({least_ms:.0f} ms)"
        for name, ms in painted_ms.items():
            columns = {"reference": reference, "ratio": ms / least_ms, "floor": f"figure <= {AIM_MS}"}
            add_figure(benchmark, f"page: {name} is painted", ms, "ms", **columns)

    with served(SlowLink(team.url, 10**7, ROUND_TRIP_S, handshakes=0).serve) as port:
        run_once(benchmark, measure, logged_in(new_context, team, f"http://127.0.0.1:{port}"))


def test_a_tab_that_visits_200_rooms_stays_small(
    benchmark: BenchmarkFixture, new_context: NewContext, team: Node
) -> None:
    page = logged_in(new_context, team, team.url)
    session = page.context.new_cdp_session(page)

    def heap_after(rooms: list[str]) -> float:
        for room in rooms:
            page.evaluate(SWITCH, {"room": room, "watchMs": 0})
        session.send("HeapProfiler.collectGarbage")
        return float(session.send("Runtime.getHeapUsage")["usedSize"]) / 2**20

    after_50, after_200 = run_once(benchmark, lambda: [heap_after(ROOMS[:50]), heap_after(ROOMS[50:])])
    add_figure(benchmark, "page: heap after 50 rooms", after_50, "MiB")
    add_figure(benchmark, "page: heap after 200 rooms", after_200, "MiB", floor=f"figure <= {HEAP_MAX_MIB}")
