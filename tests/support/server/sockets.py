"""Opens WebSockets on a worker in process, and reads their frames."""

from __future__ import annotations

import contextlib
import json
import socket
from collections.abc import Iterator
from contextlib import suppress
from typing import Any

from websockets.exceptions import ConnectionClosed
from websockets.frames import Frame, Opcode
from websockets.streams import StreamReader
from websockets.sync.client import ClientConnection, connect

from tests.support.server.worker import Worker
from tests.support.waiting import wait_for

HANDSHAKE = (
    b"Connection: Upgrade\r\nUpgrade: websocket\r\n"
    b"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ=="
)


@contextlib.contextmanager
def watching(worker: Worker, query: str = "", **keywords: Any) -> Iterator[ClientConnection]:
    before = worker.call(lambda: len(worker.server._hub))
    with connect(f"ws://127.0.0.1:{worker.port}/ws{query}", compression=None, **keywords) as stream:
        wait_for("subscribed", lambda: worker.call(lambda: len(worker.server._hub)) > before)
        yield stream


def messages(stream: ClientConnection, count: int) -> list[tuple[str, str]]:
    found = []
    while len(found) < count:
        frame = json.loads(stream.recv(timeout=10))
        if "Post" in frame:
            found.append((frame["RoomName"], frame["Post"]["Message"]))
    return found


def closed(stream: ClientConnection) -> int:
    """Read to the end; the code that it was closed with."""
    while True:
        try:
            stream.recv(timeout=10)
        except ConnectionClosed as end:
            return end.rcvd.code if end.rcvd else 1006


def silent_reader(worker: Worker, query: str = "") -> socket.socket:
    """A WebSocket that never reads after its handshake."""
    before = worker.call(lambda: len(worker.server._hub))
    raw = socket.socket()
    raw.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    raw.connect(("127.0.0.1", worker.port))
    raw.sendall(
        b"GET /ws%b HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
        b"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n" % query.encode()
    )
    wait_for("subscribed", lambda: worker.call(lambda: len(worker.server._hub)) > before)
    return raw


def frames(stream: ClientConnection, wait_s: float = 0.3) -> list[dict[str, Any]]:
    """All that comes until nothing comes any more."""
    found = []
    with contextlib.suppress(TimeoutError):
        while True:
            found.append(json.loads(stream.recv(timeout=wait_s)))
    return found


def heard(stream: ClientConnection, until: str) -> list[str]:
    """Messages up to one that is sent last."""
    found: list[str] = []
    while until not in found:
        frame = json.loads(stream.recv(timeout=10))
        if "Post" in frame:
            found.append(frame["Post"]["Message"])
    return found


def frames_until_closed(stream: ClientConnection) -> tuple[list[str], str]:
    frames: list[str] = []
    with suppress(ConnectionClosed):
        while True:
            frames.append(str(stream.recv(30)))
    return frames, f"{stream.protocol.close_rcvd.code} {stream.protocol.close_rcvd.reason}"


def unframed(data: bytes) -> list[bytes]:
    """The payloads of whole text frames, read by another implementation of RFC 6455."""
    reader = StreamReader()
    reader.feed_data(data)
    reader.feed_eof()
    payloads = []
    while reader.buffer:
        parser = Frame.parse(reader.read_exact, mask=False)
        try:
            while True:
                next(parser)
        except StopIteration as end:
            frame = end.value
        assert frame.opcode is Opcode.TEXT
        assert frame.fin
        payloads.append(bytes(frame.data))
    return payloads
