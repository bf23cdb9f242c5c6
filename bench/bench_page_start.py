"""Measures how soon a logged-in person sees the first message, over 400 kbit/s with a round trip of 400 ms.

With pytest's `-s`, it prints each load's waterfall: start and end in seconds, bytes received, and the request.
"""

from __future__ import annotations

import re
import time
from collections.abc import Iterator
from pydoc_data.topics import topics
from random import Random

import httpx2
import pytest
from playwright.sync_api import BrowserContext
from pytest_benchmark.fixture import BenchmarkFixture

from bench.scenario import add_figure, run_once
from bench.slow_link import SlowLink
from tests.support.browser.fixtures import NewContext, launch, new_context, playwright
from tests.support.nodes.cluster import Cluster, Node, with_limits
from tests.support.nodes.people import PASSWORD, device, register
from tests.support.nodes.posting import post_all
from tests.support.stand_ins.proxy import served
from tests.support.waiting import wait_for

__all__ = ["launch", "new_context", "playwright"]

BYTES_PER_S = 400_000 // 8
ROUND_TRIP_S = 0.4
PEOPLE = 20
ROOMS = 40
MESSAGES = 200
"""The number of messages in the room that the browser opens."""
VISITS = (
    # name, address, unread messages, aim in seconds
    ("empty cache", "/#/design", 5, 6),
    ("second visit", "/#/design", 5, 1.7),
    ("second visit at /", "/", 5, 1.7),
    ("second visit, 100 unread", "/#/design", 100, 1.7),
)

# A timer that is set in an animation frame runs after that frame is painted.
WATCH = """self.firstMessage = new Promise((resolve) => new MutationObserver((_, observer) => {
  if (!document.querySelector("#log .message")) return;
  observer.disconnect();
  requestAnimationFrame(() => setTimeout(() => resolve([performance.timeOrigin / 1000, performance.now() / 1000])));
}).observe(document, { childList: true, subtree: true }));"""
KEPT = """async () => {
  while (!(await caches.match("/", { ignoreVary: true }))) await new Promise((resolve) => setTimeout(resolve, 100));
}"""


def post_prose(node: Node, rooms: list[str]) -> None:
    """Post once for each of `rooms`. The texts are sentences of Python's manual, so that they compress like prose."""
    random = Random(len(node.history("design")))
    sentences = sorted(set(re.findall(r"[A-Z][\w ,]{20,200}\.", " ".join(" ".join(topics.values()).split()))))
    texts = zip(rooms, random.sample(sentences, len(rooms)), strict=True)
    post_all(node, [(room, f"person {random.randrange(PEOPLE)}", text) for room, text in texts])


@pytest.fixture(scope="module")
def team() -> Iterator[Node]:
    with Cluster(1, "--workers", "1") as cluster:
        with_limits(cluster[1], brotli_delay_ms=0)
        node = cluster.start()[1]
        register(node, "ada")
        post_prose(node, ["design"] * MESSAGES + [f"project-{n}" for n in range(1, ROOMS)] * 5)
        yield node


def first_message_s(context: BrowserContext, link: SlowLink, url: str) -> float:
    """Open a new tab, print its waterfall, and return the time from the navigation's start to a painted message."""
    link.reset()
    with context.new_page() as page:
        page.goto(url, wait_until="commit")
        began, took_s = page.evaluate("firstMessage")
        print(f"{took_s:.2f} s\n{link.waterfall(began, began + took_s)}")
        page.evaluate(KEPT)
    return float(took_s)


def has_brotli(node: Node, locale: str) -> bool:
    """Whether the node serves the page's large files with Brotli yet. The first call starts the compression."""
    with httpx2.Client(
        base_url=node.url, headers={"Accept-Language": locale}, verify=node.verify, timeout=60
    ) as client:
        paths = set(re.findall(r'web/assets/(?:main|style|catalog)[^"]+', client.get("/").text))
        return {client.head(path).headers["content-encoding"] for path in paths} == {"br"}


@pytest.mark.parametrize("case", ["Brotli", "gzip", "handshakes"])
@pytest.mark.parametrize("locale", ["en-US", "de-DE"])
def test_first_message_on_a_slow_link(
    benchmark: BenchmarkFixture, new_context: NewContext, team: Node, locale: str, case: str
) -> None:
    """Time each visit. The aims apply only with Brotli and free connection setup, as in a browser's throttling."""
    context = new_context(locale=locale, service_workers="allow")
    if case == "gzip":
        context.set_extra_http_headers({"Accept-Encoding": "gzip"})
    context.add_init_script(WATCH)
    assert context.request.post(f"{team.url}/login", data={"User": "ada", "Password": PASSWORD}).ok
    wait_for("Brotli", lambda: has_brotli(team, locale) or time.sleep(0.5), 300)
    ada = device(team, "ada")
    link = SlowLink(team.url, BYTES_PER_S, ROUND_TRIP_S, handshakes=int(case == "handshakes"))

    def measure(port: int) -> None:
        for visit, address, unread, aim_s in VISITS[: {"gzip": 1, "handshakes": 2}.get(case)]:
            name = f"page: first message, {locale}, {case}, {visit}"
            ada("PUT", "/me/rooms/design", ReadID=2**40, Joined=True)
            post_prose(team, ["design"] * unread)
            print(f"\n{name}", end=": ")
            took_s = first_message_s(context, link, f"http://127.0.0.1:{port}{address}")
            add_figure(benchmark, name, took_s, "s", **({} if case != "Brotli" else {"floor": f"figure <= {aim_s}"}))

    with served(link.serve) as port:
        run_once(benchmark, measure, port)
