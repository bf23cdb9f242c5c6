"""The leader's end of a snapshot transfer: sends the requested files at the rate that `IoThrottle` allows.

A thread uses a blocking socket and `sendfile`, so the bytes pass neither the event loop nor the interpreter. A slow
receiver slows the reading too. With a cluster key or TLS, the bytes do pass through Python. `Source` chooses the files.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import os
import socket
import threading
import time
from collections.abc import Callable
from typing import Protocol

from raftchat.config import Config
from raftchat.datadir.bad_sectors import reading
from raftchat.ipc.event_loop import call_on_loop
from raftchat.maintenance.io_throttle import IoThrottle
from raftchat.peers.handshake import Welcome
from raftchat.peers.snapshot_protocol import (
    SEALED_CHUNK_BYTES,
    BadTransfer,
    Frames,
    Manifest,
    Refused,
    WantFile,
    WantManifest,
    decode_want,
    frame,
)
from raftchat.peers.tls import Tls, TlsSocket

log = logging.getLogger(__name__)

Stream = socket.socket | TlsSocket

LOG_INTERVAL_S = 10.0
"""How often progress is logged."""


class Source(Protocol):
    def manifests(self, index: int) -> list[Manifest]:
        """Manifests of snapshots at or above `index`, the best first. Called in the event loop."""

    def is_whole(self, manifest: Manifest) -> bool:
        """Whether the snapshot can be loaded. In any thread."""

    def path(self, name: str) -> str:
        """The path of a file in a manifest. In any thread."""


class SnapshotSender:
    """Takes over an accepted connection after the handshake: `begin(transport)`, in the loop."""

    def __init__(
        self,
        config: Config,
        source: Source,
        welcome: Welcome,
        new_throttle: Callable[[], IoThrottle],
        on_asked: Callable[[int, bool], bool],
        on_closed: Callable[[SnapshotSender], None],
        clock_s: Callable[[], float] = time.monotonic,
    ) -> None:
        """The reply of `welcome` is still to be sent. `on_asked(peer, fits)` reports each request for a manifest, and
        whether the peer has space for the files. It returns whether the cluster can do without the peer meanwhile.
        `on_closed(self)` reports the end. Both are called in the event loop."""
        self.peer = welcome.peer
        self.sent_bytes = 0
        """Bytes that the peer has, including those of earlier attempts. It requests the files in order."""
        self.total_bytes = 0
        """0: nothing was asked for yet."""
        self._offsets: dict[str, int] = {}
        """File name → its offset within the whole transfer."""
        self._logged_s = clock_s()
        self._clock_s = clock_s
        self._welcome = welcome
        self._mac = welcome.session.accepted if welcome.session is not None else None
        self._chunk_bytes = config.transfer_chunk_bytes
        self._source = source
        self._throttle = new_throttle()
        self._on_asked = on_asked
        self._on_closed = on_closed
        self._loop = asyncio.get_running_loop()
        self._frames = Frames(welcome.session.dialled if welcome.session is not None else None)
        self._ending = threading.Event()
        self._sock: socket.socket | None = None

    def begin(self, transport: asyncio.Transport, tls: Tls | None = None) -> None:
        """Take ownership of the connection and its `tls`, and start the thread."""
        sock = socket.socket(fileno=os.dup(transport.get_extra_info("socket").fileno()))
        # The duplicated descriptor keeps the connection open.
        transport.set_protocol(asyncio.Protocol())
        transport.abort()
        sock.setblocking(True)
        self._sock = sock
        self._frames.feed(self._welcome.trailing)
        stream = sock if tls is None else TlsSocket(sock, tls)
        threading.Thread(target=self._run, args=(sock, stream), name=f"snapshot for {self.peer}", daemon=True).start()

    def abort(self) -> None:
        """Hang up. In the loop; the thread ends soon."""
        self._ending.set()
        if self._sock is not None:
            with contextlib.suppress(OSError):
                self._sock.shutdown(socket.SHUT_RDWR)

    def _run(self, sock: socket.socket, stream: Stream) -> None:
        try:
            stream.sendall(self._welcome.reply)
            while (fields := self._next(stream)) is not None:
                try:
                    self._answer(stream, decode_want(fields))
                except Refused as refused:
                    stream.sendall(frame({"Error": str(refused)}, self._mac))
        except BadTransfer as error:
            log.warning("A peer sent an invalid snapshot request: %s", error, extra={"peer": self.peer})
        except ConnectionError:
            pass  # It will ask again.
        except OSError as error:
            if not self._ending.is_set():
                # Half a file cannot be taken back: hang up, and it will ask again.
                log.error("Cannot read what a peer asked for: %s", error, extra={"peer": self.peer})
        except RuntimeError:
            if not self._loop.is_closed():
                raise
        finally:
            with contextlib.suppress(RuntimeError):  # There is no loop any more.
                self._loop.call_soon_threadsafe(self._closed, sock)

    def _closed(self, sock: socket.socket) -> None:
        self._sock = None
        sock.close()
        self._on_closed(self)

    def _next(self, stream: Stream) -> dict[str, object] | None:
        """The next request. None: the peer closed the connection."""
        while (fields := self._frames.next()) is None:
            data = stream.recv(65536)
            if not data:
                return None
            self._frames.feed(data)
        return fields

    # Answers

    def _answer(self, stream: Stream, want: WantManifest | WantFile) -> None:
        if isinstance(want, WantManifest):
            manifest, spared = self._manifest(want)
            what = {"peer": self.peer, "index": manifest.index, "size_bytes": manifest.size_bytes}
            if want.room_bytes is None or manifest.size_bytes <= want.room_bytes:
                log.info("Sending a snapshot", extra=what)
            else:
                log.info("A peer has no room for a snapshot", extra={**what, "room_bytes": want.room_bytes})
            self._begin(manifest)
            stream.sendall(frame({**manifest.encode(), "Spared": spared}, self._mac))
            return
        path = self._source.path(want.name)
        try:
            fd = os.open(path, os.O_RDONLY | os.O_CLOEXEC)
        except FileNotFoundError:
            raise Refused(f"{want.name} is gone: it was compacted meanwhile") from None
        try:
            left = os.fstat(fd).st_size - want.offset
            if left < 0:
                raise Refused(f"{want.name} ends before byte {want.offset}")
            stream.sendall(frame({"Size": left}, self._mac))
            self.sent_bytes = self._offsets.get(want.name, 0) + want.offset
            with reading(path):
                self._send(stream, fd, want.offset, left)
        finally:
            os.close(fd)

    def _manifest(self, want: WantManifest) -> tuple[Manifest, bool]:
        """Return the manifest, and whether the cluster can do without the peer. Raises Refused."""

        def asked() -> tuple[list[Manifest], bool]:
            found = self._source.manifests(want.index)
            size_bytes = found[0].size_bytes if found else 0
            return found, self._on_asked(self.peer, want.room_bytes is None or size_bytes <= want.room_bytes)

        manifests, spared = call_on_loop(self._loop, asked)
        for manifest in manifests:
            if self._source.is_whole(manifest):
                return manifest, spared
        raise Refused(f"no snapshot up to {want.index} or beyond is here yet")

    def _begin(self, manifest: Manifest) -> None:
        place, self._offsets = 0, {}
        for name, size_bytes in manifest.sizes_bytes.items():
            self._offsets[name] = place
            place += size_bytes
        self.sent_bytes, self.total_bytes = 0, place

    def _log_progress(self) -> None:
        now_s = self._clock_s()
        if now_s - self._logged_s >= LOG_INTERVAL_S:
            self._logged_s = now_s
            log.info(
                "Sending a snapshot",
                extra={
                    "peer": self.peer,
                    "percent": 100 * self.sent_bytes // max(1, self.total_bytes),
                    "sent_bytes": self.sent_bytes,
                    "total_bytes": self.total_bytes,
                },
            )

    def _send(self, stream: Stream, fd: int, offset: int, left: int) -> None:
        while left:
            sent = self._send_piece(stream, fd, offset, left)
            if not sent:
                raise OSError("the file became shorter")
            self.sent_bytes += sent
            offset += sent
            left -= sent
            self._log_progress()
            if (pause_s := self._throttle.pause_s(sent)) > 0:
                self._ending.wait(pause_s)

    def _send_piece(self, stream: Stream, fd: int, offset: int, left: int) -> int:
        """Send one chunk, and return how many bytes of the file were sent."""
        if self._mac is None and isinstance(stream, socket.socket):
            return os.sendfile(stream.fileno(), fd, offset, min(self._chunk_bytes, left))
        size = min(SEALED_CHUNK_BYTES, left)
        piece = os.pread(fd, size, offset)
        if len(piece) < size:
            return 0
        stream.sendall(piece if self._mac is None else piece + self._mac.of(piece))
        return size
