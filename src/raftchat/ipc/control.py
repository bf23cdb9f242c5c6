"""Control messages between the supervisor and the Raft process, over a SOCK_SEQPACKET socket.

Each message is one JSON object. A worker's socket is passed along with its message (SCM_RIGHTS).

| type | from | |
|---|---|---|
| worker      | supervisor | `Number`, and the Raft process's end of that worker's socket |
| reload      | supervisor | read the peer certificates again |
| hand-over   | supervisor | transfer leadership |
| crash-loop  | supervisor | the primary worker keeps crashing: let another node lead |
| stop        | supervisor | flush everything and exit 0 |
| opened      | raft | the directory is open, and control messages are being read; sent once |
| leader      | raft | until `ready`: whether a leader `IsKnown` has changed |
| ready       | raft | a leader is known and this node has caught up; sent once |
| serving     | raft | worker `Number` accepts connections |
| handed-over | raft | answers `hand-over`, whether or not the transfer succeeded |
| receiving   | raft | snapshot progress: bytes `Here` and in `Total`, seconds `Left` or null |
| restart     | raft | exit 0 follows; restart all children, for example to install a snapshot |
| removed     | raft | this node is not a member as of entry `Index`; shut down gracefully |
| failed      | raft | `Code`, `Message`: this process exits with that code. `Damaged`: null, or the path to repair |
| damaged     | raft | `Path` can only be repaired at a start; restart gracefully |
| repaired    | raft | the `Outcome` of the repair that this run began with |
"""

from __future__ import annotations

import array
import asyncio
import logging
import os
import socket
import sys
from enum import StrEnum
from typing import Any, NoReturn

import orjson

log = logging.getLogger(__name__)

MESSAGE_MAX_BYTES = 16 * 1024


class RepairOutcome(StrEnum):
    REPAIRED = "repaired"
    NOTHING_FOUND = "nothing found"
    """What a start needs is intact. The damaged file may have been replaced just before the restart."""
    FAILED = "failed"


def pair() -> tuple[socket.socket, socket.socket]:
    return socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)


def send(sock: socket.socket, message: dict[str, Any], descriptor: int | None = None) -> None:
    """Raises OSError if the other side is gone."""
    ancillary = []
    if descriptor is not None:
        ancillary = [(socket.SOL_SOCKET, socket.SCM_RIGHTS, array.array("i", [descriptor]))]
    sock.sendmsg([orjson.dumps(message)], ancillary)


def receive(sock: socket.socket) -> tuple[dict[str, Any], list[int]] | None:
    """A message and the descriptors that came with it, close-on-exec. None: the other side is gone.

    Raises BlockingIOError on a non-blocking socket with nothing to read.
    """
    data, descriptors, _, _ = socket.recv_fds(sock, MESSAGE_MAX_BYTES, 1, socket.MSG_CMSG_CLOEXEC)
    if not data:
        return None
    message: dict[str, Any] = orjson.loads(data)
    return message, descriptors


class Sender:
    """Sends on a non-blocking socket, and waits while its buffer is full."""

    def __init__(self, sock: socket.socket) -> None:
        self._sock = sock
        self._loop = asyncio.get_running_loop()
        self._turn = asyncio.Lock()
        """The event loop allows only one writer per descriptor."""

    async def send(self, message: dict[str, Any], descriptor: int | None = None) -> None:
        """Raises ConnectionError if the other side is gone, OSError if this message cannot be sent now."""
        async with self._turn:
            while True:
                try:
                    return send(self._sock, message, descriptor)
                except BlockingIOError:
                    await self._writable()

    async def _writable(self) -> None:
        writable = asyncio.Event()
        fd = self._sock.fileno()
        self._loop.add_writer(fd, writable.set)
        try:
            await writable.wait()
        finally:
            self._loop.remove_writer(fd)


def fail(channel: socket.socket, code: int, message: str, damaged: str | None = None) -> NoReturn:
    """Exit at once, without flushing data or answering requests. The supervisor reports the message."""
    try:
        send(channel, {"Type": "failed", "Code": code, "Message": message, "Damaged": damaged})
    except OSError:
        log.critical(message)
    sys.stderr.flush()
    os._exit(code)
