"""Both ends of `GET /raft/files`: one request and its answer on a blocking connection, after the usual handshake.

Frames are those of `snapshot_protocol.py`, with a MAC if the cluster has a key.

| request | answer |
|---|---|
| `{"Want":"keep","Hashes":[…]}` | `{"Holding":n}` (`ipc/file_requests.py`). The peer pulls what it lacks |
| `{"Want":"file","Hash":…,"More":[…]}` | `{"Size":n}` and the bytes; `{}` if the peer lacks the file |
| `{"Want":"piece","Hash":…,"Offset":n,"Size":n}` | `{"Size":n,"Hash":of the piece}` and the bytes; or `{}` |
| `{"Want":"check","Hash":…}` | `{}`. The peer then hashes its copy, and replaces it if it is damaged |
| `{"Want":"status"}` | `Files` of `GET /raft` |
| any other | those of a repair (`node/repair/donor.py`), with `Size` and `Hash` as for a piece |

A handshake costs far more than a small file. So the peer goes on to send the files of `More`, in their order and in the
same form. It may close the connection after any of them, as version 0.6.0 does after the first.

The bytes need no MAC of their own: the receiver compares them with a SHA-256 that it trusts.
"""

from __future__ import annotations

import asyncio
import contextlib
import hashlib
import logging
import os
import socket
import threading
from collections.abc import Callable, Iterator, Sequence
from typing import IO, Any, Protocol

from raftchat.chat.files.attachments import DIGESTS_MAX, is_digest, is_size
from raftchat.datadir.bad_sectors import is_read_failure
from raftchat.ipc.file_requests import PIECE_MAX_BYTES, Holding
from raftchat.peers.blocking_connection import READ_SIZE_BYTES, PeerStream
from raftchat.peers.handshake import HandshakeFailed, Welcome
from raftchat.peers.key_proof import Mac
from raftchat.peers.snapshot_protocol import BadTransfer, Frames, frame
from raftchat.peers.tls import Tls, TlsSocket

log = logging.getLogger(__name__)

FAILURES = (OSError, HandshakeFailed, BadTransfer)
"""What a request to a peer may raise."""
AnswerRepair = Callable[[dict[str, Any]], tuple[dict[str, Any], bytes]]
"""From a request to the head and the bytes of its answer."""
CONNECTIONS_MAX = 256
"""Requests that a node answers at once. Further connections are closed."""
MORE_MAX_BYTES = 4 << 20
"""The files of `More` are sent only while the answer stays within this size: a client may be waiting for the first."""


class Answer:
    """Sends a request, and reads the head of its answer. The caller closes the stream."""

    def __init__(self, stream: PeerStream, request: dict[str, Any]) -> None:
        self._stream = stream
        self._frames = Frames(stream.receiving)
        stream.send(frame(request, stream.sending))
        self.read_head()

    def read_head(self) -> None:
        """Read the next file's head into `fields`. Raises ConnectionError if no file follows.

        All bytes of the previous file must have been read.
        """
        while (fields := self._frames.next()) is None:
            self._frames.feed(self._stream.read())
        self.fields: dict[str, Any] = fields

    def number(self, name: str) -> int | None:
        value: int | None = self.fields.get(name)
        if value is not None and not is_size(value):
            raise BadTransfer(f"{name} is not a number")
        return value

    def holding(self) -> Holding:
        return next((each for each in Holding if each == self.number("Holding")), Holding.FAILED)

    def fill(self, view: memoryview) -> memoryview:
        """Read the next bytes that follow the head."""
        early = self._frames.take(len(view))
        view[: len(early)] = early
        done = len(early)
        while done < len(view):
            done += self._stream.read_into(view[done:])
        return view

    def piece(self, size_bytes: int) -> bytes | None:
        """None if the peer lacks it."""
        if self.number("Size") != size_bytes:
            return None
        data = bytes(self.fill(memoryview(bytearray(size_bytes))))
        if hashlib.sha256(data).hexdigest() != self.fields.get("Hash"):
            raise BadTransfer("a piece of a file was changed on its way")
        return data


class Holder(Protocol):
    """This node's files. Called in the connections' threads."""

    def keep(self, digests: Sequence[str], source: int) -> Holding: ...
    def open(self, digest: str) -> IO[bytes] | None: ...
    def check(self, digest: str) -> None: ...
    def status(self) -> dict[str, Any]: ...


class FileServer:
    def __init__(self, holder: Holder, timeout_s: float) -> None:
        self._holder = holder
        self._timeout_s = timeout_s
        self.answer_repair: AnswerRepair | None = None
        """Set once, before the first request."""
        self._slots = threading.Semaphore(CONNECTIONS_MAX)

    def take(self, welcome: Welcome, transport: asyncio.Transport, tls: Tls | None) -> None:
        """Take over an accepted connection, in the event loop. The reply of `welcome` is still to be sent."""
        if self._slots.acquire(blocking=False):
            try:
                # The duplicated descriptor keeps the connection open.
                sock = socket.socket(fileno=os.dup(transport.get_extra_info("socket").fileno()))
                threading.Thread(target=self._run, args=(welcome, sock, tls), name="file server", daemon=True).start()
            except (OSError, RuntimeError) as error:
                self._slots.release()
                log.warning("Cannot answer a peer's request for files: %s", error, extra={"peer": welcome.peer})
        transport.set_protocol(asyncio.Protocol())
        transport.abort()

    def _run(self, welcome: Welcome, sock: socket.socket, tls: Tls | None) -> None:
        stream = sock if tls is None else TlsSocket(sock, tls)
        try:
            with sock, contextlib.suppress(ConnectionError, TimeoutError):  # The peer will ask again.
                sock.settimeout(self._timeout_s)
                if (request := read_request(stream, welcome)) is not None:
                    self._answer(welcome, stream, request)
        except (BadTransfer, OSError) as error:
            log.warning("Cannot answer a peer's request for files: %s", error, extra={"peer": welcome.peer})
        finally:
            self._slots.release()

    def _answer(self, welcome: Welcome, stream: socket.socket | TlsSocket, request: dict[str, Any]) -> None:
        mac = welcome.session.accepted if welcome.session is not None else None
        match request:
            case {"Want": "keep", "Hashes": [*each]} if len(each) <= DIGESTS_MAX and all(map(is_digest, each)):
                stream.sendall(frame({"Holding": self._holder.keep(each, welcome.peer)}, mac))
            case {"Want": "check", "Hash": digest} if is_digest(digest):
                stream.sendall(frame({}, mac))
                self._holder.check(digest)
            case {"Want": "status"}:
                stream.sendall(frame(self._holder.status(), mac))
            case {"Want": "file", "Hash": digest} if is_digest(digest) and _are_digests(request.get("More", [])):
                self._send_files(stream, mac, [digest, *request.get("More", [])])
            case {"Want": "piece", "Hash": digest} if is_digest(digest):
                if (file := self._holder.open(digest)) is None:
                    stream.sendall(frame({}, mac))
                    return
                with file, self._checked_if_unreadable(digest):
                    send_piece(stream, welcome, {}, _piece(file, request.get("Offset"), request.get("Size")))
            case {"Want": "entries" | "snapshot" | "stored"} if self.answer_repair is not None:
                send_piece(stream, welcome, *self.answer_repair(request))
            case _:
                raise BadTransfer("an unknown or malformed request")

    def _send_files(self, stream: socket.socket | TlsSocket, mac: Mac | None, digests: Sequence[str]) -> None:
        total_bytes = 0
        for number, digest in enumerate(digests):
            if (file := self._holder.open(digest)) is None:
                stream.sendall(frame({}, mac))
                return
            with file, self._checked_if_unreadable(digest):
                total_bytes += (size_bytes := os.fstat(file.fileno()).st_size)
                if number and total_bytes > MORE_MAX_BYTES:
                    return
                stream.sendall(frame({"Size": size_bytes}, mac))
                _send(stream, file)

    @contextlib.contextmanager
    def _checked_if_unreadable(self, digest: str) -> Iterator[None]:
        """If the disk fails a read in this block, have the file repaired. The peer sees only a closed connection."""
        try:
            yield
        except OSError as error:
            if is_read_failure(error):
                self._holder.check(digest)
            raise


def read_request(stream: socket.socket | TlsSocket, welcome: Welcome) -> dict[str, Any] | None:
    """Send the handshake's reply, and read the request. None: the peer has closed the connection."""
    frames = Frames(welcome.session.dialled if welcome.session is not None else None)
    frames.feed(welcome.trailing)
    stream.sendall(welcome.reply)
    while (request := frames.next()) is None:
        if not (data := stream.recv(READ_SIZE_BYTES)):
            return None
        frames.feed(data)
    return request


def send_piece(stream: socket.socket | TlsSocket, welcome: Welcome, fields: dict[str, Any], data: bytes) -> None:
    mac = welcome.session.accepted if welcome.session is not None else None
    stream.sendall(frame(fields | {"Size": len(data), "Hash": hashlib.sha256(data).hexdigest()}, mac) + data)


def _are_digests(value: object) -> bool:
    return isinstance(value, list) and all(map(is_digest, value))


def _piece(file: IO[bytes], offset: Any, size_bytes: Any) -> bytes:
    if not is_size(offset) or not is_size(size_bytes) or size_bytes > PIECE_MAX_BYTES:
        raise BadTransfer("the offset or size of a piece is out of range")
    return os.pread(file.fileno(), size_bytes, offset)


def _send(stream: socket.socket | TlsSocket, file: IO[bytes]) -> None:
    if isinstance(stream, socket.socket):
        stream.sendfile(file)
    else:
        while data := file.read(READ_SIZE_BYTES):
            stream.sendall(data)
