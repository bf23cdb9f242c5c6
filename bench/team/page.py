"""One person's page, light enough that a process can be thousands: it sends what the web client sends, and counts what
it gets."""

from __future__ import annotations

import asyncio
import contextlib
import random
import re
import time
import uuid
from collections import Counter
from dataclasses import dataclass, field
from typing import Any, NamedTuple
from urllib.parse import quote, urlsplit

import orjson

QUERY = "me=true&team=true&conversation=true&presence=true&pictures=true&heartbeat=5&login=true"
TIMEOUT_S = 15
"""The web client gives up on a request after this time."""
_IDLE_S = 50
"""A node closes an idle connection after a minute."""
_LENGTH = re.compile(rb"content-length: (\d+)", re.IGNORECASE)
_RETRY_AFTER = re.compile(rb"retry-after: (\d+)", re.IGNORECASE)
_TEXT, _CLOSE, _PING, _PONG = 1, 8, 9, 10
_LOST = (OSError, asyncio.IncompleteReadError)


@dataclass
class Traffic:
    """What all pages have got."""

    size_bytes: int = 0
    frames: int = 0
    """Without heartbeats and pings."""
    refusals: Counter[str] = field(default_factory=Counter)


class Answer(NamedTuple):
    status: int
    body: bytes
    retry_after_s: int


def pause_s(failures: int) -> float:
    """The web client's pause before it tries again."""
    return random.random() * min(10, 0.3 * 2**failures)


class Connection:
    """One keep-alive connection."""

    def __init__(self, url: str, token: str | None, traffic: Traffic) -> None:
        self.at, self.token, self._traffic = urlsplit(url), token, traffic
        self._stream: tuple[asyncio.StreamReader, asyncio.StreamWriter] | None = None
        self._used_s = 0.0

    async def ask(self, method: str, path: str, body: Any = None, *, keyed: bool = False) -> Answer:
        if self._stream is None or self._stream[0].at_eof() or time.monotonic() - self._used_s > _IDLE_S:
            self.close()
            self._stream = await asyncio.open_connection(self.at.hostname, self.at.port)
        reader, writer = self._stream
        data = b"" if body is None else body if isinstance(body, bytes) else orjson.dumps(body)
        lines = [f"{method} {quote(path, '/?=&')} HTTP/1.1", f"Host: {self.at.netloc}", f"Content-Length: {len(data)}"]
        if self.token:
            lines.append(f"Authorization: Bearer {self.token}")
        if keyed:
            lines.append(f"Idempotency-Key: {uuid.uuid4()}")
        writer.write("\r\n".join([*lines, "", ""]).encode() + data)
        try:
            head = await reader.readuntil(b"\r\n\r\n")
            content = await reader.readexactly(int(length[1])) if (length := _LENGTH.search(head)) else b""
        except BaseException:
            self.close()
            raise
        self._used_s = time.monotonic()
        self._traffic.size_bytes += len(content)
        if (status := int(head[9:12])) < 400:
            return Answer(status, content, 0)
        self._traffic.refusals[orjson.loads(content)["code"]] += 1
        return Answer(status, content, int(wait[1]) if (wait := _RETRY_AFTER.search(head)) else 0)

    async def insist(self, method: str, path: str, body: Any = None) -> bytes:
        """Repeats like the web client, after a time-out or a refusal that may pass."""
        failures = 0
        while True:
            wait_s = 0
            try:
                async with asyncio.timeout(TIMEOUT_S):
                    status, content, wait_s = await self.ask(method, path, body)
            except _LOST:
                self._traffic.refusals["no answer"] += 1
            else:
                if status < 400:
                    return content
                assert status in (429, 503), f"{method} {path}: {content.decode()}"
            failures += 1
            await asyncio.sleep(wait_s + pause_s(failures))

    async def json(self, method: str, path: str, body: Any = None) -> Any:
        return orjson.loads(await self.insist(method, path, body))

    def close(self) -> None:
        if self._stream is not None:
            self._stream[1].close()
        self._stream = None


class Socket(asyncio.Protocol):
    """A WebSocket that parses only the frames that its page waits for."""

    def __init__(self, page: Page) -> None:
        self._page, self._rest, self._upgraded = page, b"", False
        self.greeted: asyncio.Future[bool] = asyncio.get_running_loop().create_future()

    def connection_made(self, transport: Any) -> None:
        self.transport, page = transport, self._page
        query = QUERY + ("&compact=true&focus=true&claims=true" if page.compact else "")
        query += f"&since={page.position}&epoch={page.epoch}" if page.epoch else "&epoch=0"
        transport.write(
            f"GET /ws?{query} HTTP/1.1\r\nHost: {page.http.at.netloc}\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
            "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n".encode()
        )

    def send(self, data: bytes, opcode: int = _TEXT) -> None:
        """With a mask of zeros, which leaves the data as it is."""
        size = bytes([0x80 | len(data)]) if len(data) < 126 else bytes([0x80 | 126]) + len(data).to_bytes(2)
        self.transport.write(bytes([0x80 | opcode]) + size + bytes(4) + data)

    def data_received(self, data: bytes) -> None:
        self._page.traffic.size_bytes += len(data)
        data, at = self._rest + data, 0
        if not self._upgraded:
            if b"\r\n\r\n" not in data:
                self._rest = data
                return
            if data[9:12] != b"101":
                self._page.traffic.refusals[f"handshake {data[9:12].decode()}"] += 1
                self.transport.close()
                return
            self._upgraded, at = True, data.index(b"\r\n\r\n") + 4
            self.send(orjson.dumps({"Token": self._page.http.token}))
        while at + 2 <= len(data):
            size, start = data[at + 1], at + 2
            if size > 125:
                start += 2 if size == 126 else 8
                size = int.from_bytes(data[at + 2 : start])
            if start + size > len(data):
                break
            self._take(data[at] & 15, data[start : start + size])
            at = start + size
        self._rest = data[at:]

    def _take(self, opcode: int, frame: bytes) -> None:
        page = self._page
        if opcode == _PING:
            self.send(frame, _PONG)
        elif opcode == _CLOSE:
            page.traffic.refusals[f"closed {int.from_bytes(frame[:2])}"] += 1
            self.transport.close()
        elif frame.startswith(b'{"Heartbeat'):
            page.position = orjson.loads(frame)["Heartbeat"]
        else:
            page.traffic.frames += 1
            if frame.startswith((b'{"Hello', b'{"MyRoom', b'{"Error', b'{"Claimed')):
                self._read(orjson.loads(frame))

    def _read(self, frame: dict[str, Any]) -> None:
        if "Hello" in frame:
            self._page.position, self._page.epoch = frame["Hello"]["Since"], frame["Hello"]["Epoch"]
            self._page.has_claims = "Claims" in frame["Hello"]
            if "Focus" in frame["Hello"]:
                self._page.send({"Show": self._page.shown})
            self.greeted.set_result(True)
        elif "Claimed" in frame:
            self._page.claimed.set()
        elif "Error" in frame:
            self._page.traffic.refusals[frame["Error"]["code"]] += 1
        elif "ReadID" in frame["MyRoom"]:
            self._page.note_read(frame["MyRoom"]["Name"], frame["MyRoom"]["ReadID"])

    def connection_lost(self, exc: Exception | None) -> None:
        if not self.greeted.done():
            self.greeted.set_result(False)


class Page:
    def __init__(self, name: str, url: str, token: str, traffic: Traffic, *, compact: bool) -> None:
        """`compact`: whether its node has the frames that scale, which the released program lacks."""
        self.name, self.traffic, self.compact = name, traffic, compact
        self.http = Connection(url, token, traffic)
        self.socket: Socket | None = None
        self.position = self.epoch = 0
        self.shown: dict[str, list[str]] = {"Rooms": [], "People": []}
        self.has_claims, self.claimed = False, asyncio.Event()
        self._marking: dict[str, list[tuple[int, asyncio.Future[None]]]] = {}

    async def connect(self) -> None:
        loop, at, failures = asyncio.get_running_loop(), self.http.at, 0
        while True:
            failures += 1
            await asyncio.sleep(pause_s(failures))
            with contextlib.suppress(OSError):
                _, self.socket = await loop.create_connection(lambda: Socket(self), at.hostname, at.port)
                if await self.socket.greeted:
                    return

    def leave(self) -> None:
        if self.socket is not None:
            self.socket.transport.abort()
        self.socket = None
        self.http.close()

    def send(self, frame: Any) -> None:
        assert self.socket is not None
        self.socket.send(orjson.dumps(frame))

    async def post(self, room: str, text: str) -> int:
        status, content, _ = await self.http.ask("POST", f"/rooms/{room}", {"Message": text}, keyed=True)
        assert status == 201, content
        return int(orjson.loads(content)["ID"])

    async def mark(self, room: str, read_id: int) -> None:
        """Returns when the mark is stored."""
        if not self.compact:
            await self.http.insist("PUT", f"/me/rooms/{room}", {"ReadID": read_id})
            return
        told = asyncio.get_running_loop().create_future()
        self._marking.setdefault(room, []).append((read_id, told))
        self.send({"Read": {"RoomName": room, "ID": read_id}})
        await told

    def note_read(self, room: str, read_id: int) -> None:
        for wanted, told in self._marking.pop(room, ()):
            if wanted > read_id:
                self._marking.setdefault(room, []).append((wanted, told))
            elif not told.done():
                told.set_result(None)

    async def claim(self, room: str, message_id: int) -> None:
        """Asks whether this page is the one to notify."""
        claim = {"RoomName": room, "ID": message_id, "IfMeant": True}
        if not self.has_claims:
            await self.http.ask("POST", "/me/notifications", claim)
            return
        self.claimed.clear()
        self.send({"Claim": claim})
        await self.claimed.wait()

    async def rooms(self) -> bytes:
        return await self.http.insist("GET", "/me/rooms")
