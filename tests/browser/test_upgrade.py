"""During an upgrade, the page goes on at a node of the last release."""

from __future__ import annotations

import json
from collections.abc import Callable

import pytest
from playwright.sync_api import WebSocket, expect

from raftchat.client import SyncClient
from tests.support import released
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import log_in, open_page
from tests.support.nodes.cluster import Cluster
from tests.support.nodes.people import register, token_of
from tests.support.waiting import wait_for

pytestmark = pytest.mark.deep


def test_page_gets_its_frames_from_a_new_node_and_from_one_of_the_last_release(
    new_context: NewContext, new_cluster: Callable[..., Cluster]
) -> None:
    cluster = new_cluster(3)
    new, *older = cluster.nodes
    for node in older:
        node.command = [*released.LATEST.command(), *node.command[1:]]
    for node in cluster:
        node.command = [*node.command, "--public-urls", ",".join(each.url for each in cluster)]
    cluster.start()
    for user in ("Ada", "Ben"):
        register(new, user)
    page, used = new_context().pages[0], set[str]()

    def watch(socket: WebSocket) -> None:
        for event in ("framesent", "framereceived"):
            socket.on(event, lambda frame: used.update(json.loads(frame)))

    page.on("websocket", watch)
    page.on("request", lambda request: request.method == "PUT" and "/me/rooms/" in request.url and used.add("PUT"))
    urls = [node.url for node in older]
    with (
        SyncClient(urls, token=token_of(new, "Ben")) as ben,
        SyncClient(urls, token=token_of(new, "Ada")) as ada,
        ben.stream(presence=True),
    ):
        room = ben.direct("Ada")
        ben.post(room, "hello")

        def talk(text: str, emoji: str) -> set[str]:
            """The kinds of frames and requests that a message and a reaction cause."""
            posted = ben.post(room, text).id
            message = page.locator(f'#log [data-id="{posted}"]')
            expect(message).to_be_visible(timeout=60_000)
            page.mouse.click(700, 200)  # Only a page that is in use marks.
            ben.react(room, posted, emoji)
            expect(message.locator(".reaction")).to_have_text([f"{emoji} 1"])
            wait_for("read", lambda: page.wait_for_timeout(50) or next(ada.my_rooms()).read_id == posted, 30)
            expect(page.get_by_role("link", name="Ben, online")).to_be_visible(timeout=30_000)
            return used & {"Present", "Reacted", "Read", "Presence", "Changed", "PUT"}

        log_in(page, new, "Ada")
        page.get_by_role("link", name="Ben").click()
        assert talk("at the new node", "👍") == {"Present", "Reacted", "Read"}
        new.kill()
        used.clear()
        expect(page.locator("#state-text")).to_contain_text("on another server", timeout=60_000)
        # A resumed stream may repeat the first reaction, as `Changed`.
        assert talk("at an older node", "🎉") - {"Changed"} == {"Present", "Reacted", "Read"}

    open_page(page, "search")
    page.fill("#search-text", "older")
    expect(page.locator("#search-results .result p")).to_have_text(["at an older node"])
    expect(page.locator("#search-order")).to_have_text("Newest first")
