"""People for tests of the page's calls: with a browser and its fake devices, or with only a socket."""

from __future__ import annotations

import json
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from itertools import count

from websockets.exceptions import ConnectionClosed
from websockets.sync.client import connect

from tests.support.nodes.cluster import Node
from tests.support.nodes.people import token_of

FAKE_DEVICES = ("--use-fake-device-for-media-stream", "--use-fake-ui-for-media-stream")


@contextmanager
def on_the_list(node: Node, user: str, room: str) -> Iterator[None]:
    """Keep an account in a room's call, and then hang up. No browser can connect to it."""
    token, has_left = token_of(node, user), threading.Event()
    with connect(f"{node.url.replace('http', 'ws')}/ws?login=true&built_in_calls=true", max_queue=None) as socket:
        socket.send(json.dumps({"Token": token}))
        frames = (json.loads(socket.recv(30)) for _ in count())
        next(frame for frame in frames if "Hello" in frame)
        socket.send(json.dumps({"JoinCall": {"RoomName": room}}))
        answer = next(frame for frame in frames if frame.keys() & {"CallJoined", "CallLeft"})
        assert "CallJoined" in answer, answer
        id = answer["CallJoined"]["ID"]

        def repeat() -> None:
            with suppress(ConnectionClosed):
                while not has_left.wait(1):
                    socket.send(json.dumps({"InCall": {"ID": id, "Peers": []}}))
                socket.send(json.dumps({"LeaveCall": {"ID": id}}))

        (repeating := threading.Thread(target=repeat)).start()
        try:
            yield
        finally:
            has_left.set()
            repeating.join()
