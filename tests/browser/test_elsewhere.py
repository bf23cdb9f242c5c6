"""`web/raftchat.js` on a page that no node served: its requests are not simple ones, so the browser asks for leave."""

from __future__ import annotations

import threading
from collections.abc import Iterator
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from tests.support.browser.fixtures import NewContext

SAY = """async (node) => {
    const { RaftChat } = await import("/raftchat.js");
    const chat = new RaftChat({ nodes: [node] });
    const heard = new Promise((resolve) => chat.on("message", (room, message) => resolve([room, message.Message])));
    const sent = new Promise((resolve) => chat.on("outbox", ({ state }) => state === "sent" && resolve(state)));
    chat.start();
    chat.send({ room: "general", user: "bot", text: "hello" });
    return [await heard, await sent];
}"""


class Files(SimpleHTTPRequestHandler):
    def log_message(self, format: str, *arguments: object) -> None:
        pass


@pytest.fixture
def elsewhere() -> Iterator[str]:
    """Another origin that serves the files of `web/`."""
    web = Path(__file__).parents[2] / "web"
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(Files, directory=str(web))) as server:
        thread = threading.Thread(target=server.serve_forever, args=(0.01,))
        thread.start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()
        thread.join()


def test_the_module_posts_and_hears_from_a_page_of_an_allowed_origin(
    new_context: NewContext, new_cluster, elsewhere: str
) -> None:
    node = new_cluster(1, "--allow-origins", elsewhere).start()[1]
    page = new_context().pages[0]
    page.goto(f"{elsewhere}/components/")  # a list of files, and nothing that runs
    assert page.evaluate(SAY, node.url) == [["general", "hello"], "sent"]
    assert [message["Message"] for message in node.history("general")] == ["hello"]
