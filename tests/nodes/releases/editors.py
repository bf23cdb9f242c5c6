"""A client workload: posts, edits, reacts and deletes on any node that answers, and knows what must be shown."""

from __future__ import annotations

import contextlib
import itertools
import threading
from collections.abc import Iterator, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from random import Random
from typing import Any

import httpx2

from tests.support.nodes.cluster import Node
from tests.support.nodes.people import account
from tests.support.plain import NO_TLS
from tests.support.waiting import wait_for

ROOM_MESSAGES = 25
EARLIER = 7
"""How many steps ago the earlier message was posted."""


class Editor:
    """Each step changes a new message and an earlier one. So the loss of nearly any change shows at the end."""

    def __init__(self, nodes: Sequence[Node]) -> None:
        self.steps = 0
        self._nodes = list(nodes)
        self._headers = {"Authorization": f"Bearer {account(nodes[0], 'editor')}"}
        self._random = Random(1)
        self._messages: list[tuple[str, int]] = []
        self._shown: dict[int, tuple[str, set[str]] | None] = {}
        """By ID: the text and the emoji. None: it is deleted."""
        self._running: Future[None]

    @contextlib.contextmanager
    def running(self, pause_s: float = 0.02) -> Iterator[None]:
        stop = threading.Event()

        def run() -> None:
            with httpx2.Client(headers=self._headers, timeout=15, verify=NO_TLS) as client:
                while not stop.wait(pause_s):
                    self._step(client)
                    self.steps += 1

        with ThreadPoolExecutor(1) as pool:
            self._running = pool.submit(run)
            try:
                yield
            finally:
                stop.set()
            self._running.result()

    def goes_on(self, steps: int) -> None:
        goal = self.steps + steps
        wait_for(f"{steps} more steps of the editor", lambda: self.steps >= goal or self._running.done(), 120)
        if self._running.done():
            self._running.result()

    def _step(self, client: httpx2.Client) -> None:
        def ask(method: str, path: str, body: Any = None) -> httpx2.Response:
            def answered() -> httpx2.Response | None:
                with contextlib.suppress(httpx2.TransportError):
                    answer = client.request(method, self._random.choice(self._nodes).url + path, json=body)
                    return None if answer.status_code == 503 else answer
                return None

            return wait_for(f"{method} {path}", answered, 60).raise_for_status()

        def change(room: str, number: int, text: str, reactions: dict[str, str]) -> None:
            path = f"/rooms/{room}/messages/{number}"
            ask("PATCH", path, {"Message": text})
            for emoji, method in reactions.items():
                ask(method, f"{path}/reactions/{emoji}")
            self._shown[number] = text, {emoji for emoji, method in reactions.items() if method == "PUT"}

        room = f"edited-{self.steps // ROOM_MESSAGES}"
        self._messages.append((room, ask("POST", f"/rooms/{room}", {"Message": "first"}).json()["ID"]))
        change(*self._messages[-1], f"second {self.steps}", {"👍": "PUT"})
        if self.steps >= EARLIER and self.steps % 2:
            room, number = self._messages[-1 - EARLIER]
            if self.steps % 3:
                change(room, number, f"third {self.steps}", {"🎉": "PUT", "👍": "DELETE"})
            else:
                ask("DELETE", f"/rooms/{room}/messages/{number}")
                self._shown[number] = None

    def check(self, node: Node) -> None:
        """The node shows all that was acknowledged. Call it while no step is under way."""
        rooms = sorted({room for room, _ in self._messages})
        found = {
            message["ID"]: (message["Message"], {reaction["Emoji"] for reaction in message.get("Reactions", ())})
            for message in itertools.chain.from_iterable(map(node.history, rooms))
        }
        expected = dict(self._shown)
        assert {number: found.get(number) for number in expected} == expected, f"node {node.id}"
