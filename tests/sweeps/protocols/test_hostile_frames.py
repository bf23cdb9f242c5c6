"""Fuzzing of the WebSocket: slightly malformed frames, and slightly malformed posts in valid frames.

Nothing is posted without an ack, every connection ends, the worker keeps serving, and its memory does not grow.
`FUZZ_FRAMES` (tests/support/fuzz.py) sets the number of frames.
"""

from __future__ import annotations

import contextlib
import json
import logging
import socket
from pathlib import Path

import orjson
import pytest

from raftchat.config import Config
from tests.support.fuzz import FRAMES, Memory, Mutator
from tests.support.server.worker import Worker, running
from tests.support.waiting import wait_for

PER_CONNECTION = 20
POSTS = [
    json.dumps({"RoomName": "a", "Message": "hello", "User": "u", "Key": "k"}).encode(),
    json.dumps({"RoomName": "größe", "Message": "x" * 300, "User": "u"}, ensure_ascii=False).encode(),
    b'{"RoomName":"a","Message":"\\ud83d\\ude00","User":"u","Key":null}',
    b"[" * 1000,
    b"{}",
]
NO_POSTS = [payload.replace(b'"User"', b'"Name"') for payload in POSTS[:2]]
"""However its frame is cut, shifted or mixed with others, none of these ever becomes a post: nobody posted it."""


def framed(payload: bytes, opcode: int = 1, *, final: bool = True) -> bytes:
    """A masked frame (RFC 6455 section 5.2); the mask is zero."""
    size = len(payload)
    if size < 126:
        length = bytes([0x80 | size])
    elif size < 65536:
        length = bytes([0x80 | 126]) + size.to_bytes(2, "big")
    else:
        length = bytes([0x80 | 127]) + size.to_bytes(8, "big")
    return bytes([(0x80 if final else 0) | opcode]) + length + b"\0\0\0\0" + payload


FRAMES_ALIKE = [
    framed(NO_POSTS[0]),
    framed(NO_POSTS[1]),
    framed(NO_POSTS[0], 2),
    framed(b"half of ", final=False) + framed(b"a message", 0),
    framed(b"\xff\xfe no UTF-8"),
    framed(b"ping", 9),
    framed(b"pong", 10),
    framed(b"\x03\xe8bye", 8),
    framed(b"\x03", 8),
    framed(b"reserved", 3),
    framed(b"x" * 70_000),
    b"\xf1" + framed(NO_POSTS[0])[1:],  # reserved bits
    b"\x81\x05hello",  # not masked
    b"\x81\xff" + (2**63).to_bytes(8, "big"),  # a length above what there is
]
HANDSHAKE = (
    b"GET /ws?since=0 HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
    b"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n"
)


def is_a_post(payload: bytes) -> bool:
    """Whether it could be one. What could is not sent: here nothing is to be posted."""
    with contextlib.suppress(orjson.JSONDecodeError):
        value = orjson.loads(payload)
        return isinstance(value, dict) and all(type(value.get(name)) is str for name in ("RoomName", "Message", "User"))
    return False


def talk(worker: Worker, frames: list[bytes]) -> None:
    """One connection, to its end."""
    with socket.create_connection(("127.0.0.1", worker.port), timeout=10) as raw:
        raw.sendall(HANDSHAKE)
        with contextlib.suppress(ConnectionError):
            for frame in frames:
                raw.sendall(frame)
            with contextlib.suppress(OSError):  # gone already
                raw.shutdown(socket.SHUT_WR)
            while raw.recv(1 << 16):
                pass


@pytest.mark.parametrize("posts", [True, False], ids=["posts", "frames"])
@pytest.mark.timeout(900 + FRAMES / 20)
def test_frames_that_are_nearly_right(tmp_path: Path, caplog: pytest.LogCaptureFixture, posts: bool) -> None:
    config = Config(socket_close_timeout_ms=500)
    mutator, memory = Mutator(4), Memory()
    with running(tmp_path, config=config) as worker:
        last_index = worker.raft.log.last_index
        frames: list[bytes] = []
        for number in range(FRAMES):
            if posts:
                payload = mutator.one_of(POSTS)
                frame = framed(b"{}" if is_a_post(payload) else payload, mutator.random.choice((1, 1, 1, 2)))
            else:
                frame = mutator.one_of(FRAMES_ALIKE)
            frames.append(frame)
            if len(frames) == PER_CONNECTION:
                talk(worker, frames)
                frames.clear()
            memory.look(number)
        memory.check()
        wait_for("all are gone", lambda: not worker.call(lambda: len(worker.server._server.server_state.connections)))
        assert worker.call(lambda: (len(worker.server._hub), len(worker.server._link.pending))) == (0, 0)
        assert worker.raft.log.last_index == last_index
        assert worker.post("a", "it serves on").status_code == 201
    assert [record.message for record in caplog.records if record.levelno >= logging.ERROR] == []
