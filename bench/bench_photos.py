"""Measures a room of 30 photos on a phone at 400 kbit/s: the bytes that it costs, and how long the next room waits.

Chromium emulates the link. A real one also delivers what its buffers hold of an aborted download.
"""

from __future__ import annotations

from collections import Counter
from statistics import median
from typing import Any

import pytest
from playwright.sync_api import Page
from pytest_benchmark.fixture import BenchmarkFixture

from bench.scenario import add_figure, run_once
from tests.browser.looks import PHONE
from tests.browser.photos import post_photos
from tests.support.browser.fixtures import NewContext, launch, new_context, node, page, playwright
from tests.support.browser.page import visit_as
from tests.support.nodes.cluster import Node
from tests.support.nodes.files import Person
from tests.support.nodes.people import register
from tests.support.nodes.posting import post_all

__all__ = ["launch", "new_context", "node", "page", "playwright"]

PHOTOS = 30
BYTES_PER_S = 400_000 // 8
LATENCY_MS = 150
KINDS = {"thumbnails": (), "previews": ("Thumbnail",), "originals": ("Thumbnail", "Preview")}
"""What the photos lack: those of version 0.4 have only previews, and those of programs and imports nothing."""

OPEN = """async (room) => {
  const began = performance.now();
  location.hash = `#/${room}`;
  while (!document.getElementById("log").textContent.includes(`in ${room}.`)) await new Promise(requestAnimationFrame);
  return performance.now() - began;
}"""
LOADED = """async () => {
  // One look could fall between the end of a download and the start of the next.
  for (let quiet = 0; quiet < 3; ) {
    await new Promise((resolve) => setTimeout(resolve, 300));
    quiet = [...document.querySelectorAll("#log img")].every((image) => image.complete) ? quiet + 1 : 0;
  }
}"""


class Phone:
    """A page behind the slow link."""

    def __init__(self, page: Page) -> None:
        self._page = page
        self._sizes: Counter[str] = Counter()
        """The bytes received for each request, also if it was aborted."""
        self._network = page.context.new_cdp_session(page)
        self._network.send("Network.enable")
        self._network.on("Network.dataReceived", self._received)
        self._network.on("Network.loadingFinished", self._finished)
        rates = {"downloadThroughput": BYTES_PER_S, "uploadThroughput": BYTES_PER_S}
        self._network.send("Network.emulateNetworkConditions", {"offline": False, "latency": LATENCY_MS, **rates})

    def _received(self, event: dict[str, Any]) -> None:
        self._sizes[event["requestId"]] += event["dataLength"]

    def _finished(self, event: dict[str, Any]) -> None:
        self._sizes[event["requestId"]] = event["encodedDataLength"]

    def kilobytes_of(self, room: str) -> float:
        """Open a room, and count what arrives until no picture is being loaded."""
        self._sizes.clear()
        self._page.evaluate(OPEN, room)
        self._page.evaluate(LOADED)
        return self._sizes.total() / 1000

    def next_room_ms(self, room: str) -> float:
        """Open a room, and leave it for another while its pictures are on their way."""
        self._page.evaluate(OPEN, room)
        self._page.wait_for_timeout(400)
        return float(self._page.evaluate(OPEN, "next"))


@pytest.mark.timeout(600)
def test_photos_on_a_slow_link(benchmark: BenchmarkFixture, page: Page, new_context: NewContext, node: Node) -> None:
    for first in range(0, PHOTOS, 10):
        post_photos(page, 10, first=first)
    page.close()
    photos = [file for message in node.history("general") for file in message["Files"]]
    for name in ("Size", "PreviewSize", "ThumbnailSize"):
        add_figure(benchmark, f"photos: {name} of all {PHOTOS}", sum(photo[name] for photo in photos) / 1000, "KB")
    rooms = {f"{kind}-{count}": (kind, count) for kind in KINDS for count in (1, 10)}
    with Person(node) as program:
        for room, (kind, count) in rooms.items():
            files = [photo | dict.fromkeys(KINDS[kind]) for photo in photos]
            for at in range(0, PHOTOS, count):
                post = {"User": "Ada", "Message": f"in {room}.", "Files": files[at : at + count]}
                program.post(f"/rooms/{room}", json=post).raise_for_status()
    post_all(node, [(room, "Ada", f"Message number {n} in {room}.") for room in ("text", "next") for n in range(60)])
    register(node, "grace")

    def new_phone() -> Phone:
        """Open the page in a new browser context, so that no picture or message comes from a cache."""
        return Phone(visit_as(new_context(**PHONE).pages[0], node, "grace", "/#/empty"))

    def measure() -> None:
        usual_ms = median(new_phone().next_room_ms("text") for _ in range(3))
        add_figure(benchmark, "photos: the next room after one of text", usual_ms, "ms")
        for room, (kind, count) in rooms.items():
            name, ms = f"photos: {kind}, {count} in a message", new_phone().next_room_ms(room)
            compared = {"reference": "after text", "ratio": ms / usual_ms, "floor": "ratio <= 1.5"}
            add_figure(benchmark, f"{name}, the next room", ms, "ms", **compared)
            add_figure(benchmark, name, new_phone().kilobytes_of(room), "KB", floor="figure <= 600")

    run_once(benchmark, measure)
