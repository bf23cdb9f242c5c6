"""The follower's end of a snapshot transfer: a thread fetches the files into `incoming/` and verifies them.

Resumes after a broken connection or a restart. `node/catch_up.py` starts the transfer, and decides whether its result
is installed.
"""

from __future__ import annotations

import logging
import os
import threading
import time
from collections.abc import Callable
from contextlib import ExitStack, closing
from typing import Any, ClassVar

import orjson

from raftchat import _log
from raftchat.config import Config
from raftchat.datadir import snapshot as snapshots
from raftchat.datadir import table_files
from raftchat.datadir.errors import StorageError
from raftchat.datadir.files import free_bytes
from raftchat.datadir.incoming import Incoming, replaced_bytes
from raftchat.datadir.segment_files import new_segment_id
from raftchat.ipc.transfer_progress import OnProgress, TransferProgress
from raftchat.peers import blocking_connection, handshake
from raftchat.peers.blocking_connection import PeerStream
from raftchat.peers.key_proof import MAC_SIZE_BYTES
from raftchat.peers.security import PeerSecurity
from raftchat.peers.snapshot_checker import SnapshotChecker
from raftchat.peers.snapshot_protocol import (
    SEALED_CHUNK_BYTES,
    BadTransfer,
    Frames,
    Manifest,
    Refused,
    SegmentFile,
    WantFile,
    WantManifest,
    encode_want,
)
from raftchat.peers.snapshot_space import NoSpace, SnapshotSpace

log = logging.getLogger(__name__)

FLUSH_STEP_BYTES = 8 * 1024 * 1024
"""Received data is flushed in steps of this size."""
_EXPECTED = (OSError, handshake.HandshakeFailed, Refused, BadTransfer, NoSpace, _log.LogError, StorageError)


class Cancelled(Exception):
    pass


class SnapshotReceiver:
    """One fetch. `on_received(manifest)` is called in the thread, once, when everything is there."""

    checker: ClassVar[type[SnapshotChecker]] = SnapshotChecker

    def __init__(
        self,
        config: Config,
        cluster_id: str,
        node_id: int,
        data_dir: str,
        sender: int,
        url: str,
        index: int,
        on_received: Callable[[Manifest], object],
        security: PeerSecurity | None = None,
        on_percent: OnProgress | None = None,
        free_bytes: Callable[[str], int] = free_bytes,
        on_no_space: Callable[[Manifest], object] = lambda manifest: None,
        committed: tuple[int, int] = (0, 0),
    ) -> None:
        """`index`: the snapshot must reach at least this entry. `committed`: index and term of the last entry known to
        be committed here. `free_bytes(path)`: free space on the path's disk.

        Callbacks run in the thread. `on_percent` reports progress; without it, progress is logged.
        `on_no_space(manifest)` may be called repeatedly: the snapshot would fit without the log, and the cluster can do
        without this node until it has arrived.
        """
        self._committed = committed
        self._security = security or PeerSecurity()
        self.sender = sender
        self.index = index
        self.received_bytes = 0
        """Bytes of the manifest's files that are here, including those of earlier attempts."""
        self.total_bytes = 0
        self._config = config
        self._cluster_id = cluster_id
        self._node_id = node_id
        self._incoming = Incoming(data_dir)
        self._space = SnapshotSpace(
            config, self._incoming, lambda: free_bytes(data_dir), lambda: replaced_bytes(data_dir)
        )
        self._on_no_space = on_no_space
        self._spared: Manifest | None = None
        """The last manifest offered, if the cluster can do without this node meanwhile."""
        self._url = url
        self._on_received = on_received
        self._on_percent = on_percent
        self._cancelled = threading.Event()
        chunk_bytes = max(config.transfer_chunk_bytes, SEALED_CHUNK_BYTES + MAC_SIZE_BYTES)
        self._buffer = memoryview(bytearray(chunk_bytes))
        self._thread = threading.Thread(target=self._run, name="snapshot", daemon=True)

    def start(self) -> None:
        self._thread.start()

    def cancel(self) -> None:
        """Stop fetching and reporting, and keep what was received. Returns at once."""
        self._cancelled.set()

    @property
    def ended(self) -> bool:
        return not self._thread.is_alive()

    def join(self, timeout_s: float | None = None) -> None:
        self._thread.join(timeout_s)

    def _run(self) -> None:
        with ExitStack() as held:
            manifest = self._try(held)
        # Only after releasing `incoming/`: the caller must lock it next.
        if manifest is not None and not self._cancelled.is_set():
            self._on_received(manifest)

    def _try(self, held: ExitStack) -> Manifest | None:
        """Retry until the snapshot is complete. None: the fetch was cancelled."""
        logged: object = None
        is_held = False
        while not self._cancelled.is_set():
            try:
                if not is_held:
                    is_held = held.enter_context(self._incoming.held())
                    continue  # Locking may have taken long: check for cancellation.
                return self._fetch()
            except Cancelled:
                break
            except Exception as error:
                # Catch everything: if this thread ended silently, the node would never catch up. NoRoom is compared by
                # type, because its figures change with each post.
                what = NoSpace if isinstance(error, NoSpace) else str(error)
                if what != logged:
                    logged = what
                    log.warning(
                        "Cannot fetch the snapshot, will try again: %s",
                        error,
                        exc_info=None if isinstance(error, _EXPECTED) else error,
                        extra={"from": self.sender},
                    )
                if isinstance(error, NoSpace) and self._spared is not None and self._space.should_discard_log():
                    self._on_no_space(self._spared)
                self._space.pause(error, self._cancelled.wait)
        return None

    def _fetch(self) -> Manifest:
        timeout_s = self._config.transfer_timeout_ms / 1000
        with closing(blocking_connection.dial(self._url, timeout_s, self._security, self._dialled)) as stream:
            frames = Frames(stream.receiving)
            stream.send(encode_want(WantManifest(self.index, self._space.available_bytes()), stream.sending))
            answer = self._answer(stream, frames)
            manifest = Manifest.decode(answer)
            if manifest.index < self.index:
                raise BadTransfer(f"a snapshot of {manifest.index}, which is below {self.index}")
            self._spared = manifest if answer.get("Spared") is True else None
            self._receive_files(stream, frames, manifest)
        self._finish(manifest)
        return manifest

    def _dialled(self, host: str) -> handshake.Dialled:
        return handshake.Dialled(
            self._cluster_id,
            self._node_id,
            self.sender,
            host,
            handshake.SNAPSHOT,
            keys=self._security.keys,
            nonce=self._security.nonce(),
        )

    def _answer(self, stream: PeerStream, frames: Frames) -> dict[str, Any]:
        """The head of the next answer. Raises Refused."""
        while (fields := frames.next()) is None:
            self._check_cancelled()
            frames.feed(stream.read())
        if "Error" in fields:
            raise Refused(str(fields["Error"]))
        return fields

    def _check_cancelled(self) -> None:
        if self._cancelled.is_set():
            raise Cancelled

    # Files

    def _receive_files(self, stream: PeerStream, frames: Frames, manifest: Manifest) -> None:
        self._space.require(manifest.size_bytes)
        incoming = self._incoming
        snapshot_name = f"snapshots/{manifest.snapshot_name}"
        files: dict[str, tuple[int, ...]] = {snapshot_name: (manifest.snapshot_size_bytes, manifest.index)}
        tables = {f"snapshots/{table.name}": (table.size_bytes, table.id) for table in manifest.tables}
        files |= tables
        segments = {f"log/{segment.name}": segment for segment in manifest.segments}
        for name, segment in segments.items():
            files[name] = (segment.size_bytes, segment.segment_id, segment.revision, segment.last_index)
        incoming.begin(orjson.dumps(manifest.encode()), files)
        # A complete file of an earlier attempt may not have been verified yet.
        for name in filter(incoming.has, files):
            path = incoming.path_of(name)
            if name in segments and _log.has_index(_segment(path, segments[name])):
                continue
            if name not in tables or not self._is_intact_table(path):
                incoming.drop(name)
        self.total_bytes = manifest.size_bytes
        self.received_bytes = sum(
            size if incoming.has(name) else incoming.part_size_bytes(name) for name, (size, *_) in files.items()
        )
        log.info(
            "Receiving a snapshot",
            extra={
                "from": self.sender,
                "index": manifest.index,
                "total_bytes": self.total_bytes,
                "here_already_bytes": self.received_bytes,
            },
        )
        progress = TransferProgress(
            self.sender, self.received_bytes, self.total_bytes, time.monotonic, self._on_percent
        )

        def check(name: str, path: str) -> None:
            if name in segments:
                # Building the index verifies every record. Its existence later marks the segment as verified.
                _log.write_index(_segment(path, segments[name]))
            elif name in tables:
                table_files.verify(path)
            else:
                self._check_snapshot(path, manifest)

        missing = [name for name in files if not incoming.has(name)]
        with self.checker(incoming, check) as checker:
            offset = self._want(stream, missing[0], files[missing[0]][0]) if missing else 0
            for name, after in zip(missing, [*missing[1:], None], strict=True):
                # Request the next file early, so that the sender never waits.
                next_offset = self._want(stream, after, files[after][0]) if after is not None else 0
                self._receive(stream, frames, checker, name, offset, files[name][0], progress)
                offset = next_offset

    def _is_intact_table(self, path: str) -> bool:
        try:
            table_files.verify(path, lambda count: self._check_cancelled())
        except _log.CorruptLog:
            return False
        return True

    def _want(self, stream: PeerStream, name: str, size_bytes: int) -> int:
        """Request the missing rest of a file, and return its offset."""
        offset = self._incoming.part_size_bytes(name)
        if offset > size_bytes:
            self._incoming.drop(name)
            self.received_bytes -= offset
            offset = 0
        stream.send(encode_want(WantFile(name.partition("/")[2], offset), stream.sending))
        return offset

    def _receive(
        self,
        stream: PeerStream,
        frames: Frames,
        checker: SnapshotChecker,
        name: str,
        offset: int,
        size_bytes: int,
        progress: TransferProgress,
    ) -> None:
        """Receive the file that `_want` requested. Raises Refused."""
        left = size_bytes - offset
        if self._answer(stream, frames).get("Size") != left:
            self._incoming.drop(name)
            raise BadTransfer(f"{name} has another size than the manifest says")
        fd = self._incoming.open_part(name)
        try:
            while left:
                left -= self._receive_step(stream, frames, fd, left, progress)
                if left:
                    checker.flush(name, fd)
        except BaseException:
            # The checker may still be using the descriptor.
            checker.abandon(name, fd)
            raise
        checker.arrived(name, fd)

    def _receive_step(self, stream: PeerStream, frames: Frames, fd: int, left: int, progress: TransferProgress) -> int:
        """Receive one flush step, or the rest of the file. Return the number of bytes."""
        receive = self._receive_piece if stream.receiving is None else self._receive_sealed
        got = 0
        while got < min(left, FLUSH_STEP_BYTES):
            self._check_cancelled()
            got += receive(stream, frames, fd, left - got)
            progress.report(self.received_bytes)
        return got

    def _receive_piece(self, stream: PeerStream, frames: Frames, fd: int, left: int) -> int:
        piece = self._buffer[: min(left, self._config.transfer_chunk_bytes)]
        count = 0
        try:
            while count < len(piece):
                count += self._read_into(stream, frames, piece[count:])
        finally:
            # Keep a partial chunk too, so that no byte is sent twice.
            _write_all(fd, piece[:count])
            self.received_bytes += count
        return count

    def _receive_sealed(self, stream: PeerStream, frames: Frames, fd: int, left: int) -> int:
        assert stream.receiving is not None
        size = min(SEALED_CHUNK_BYTES, left)
        sealed = self._buffer[: size + MAC_SIZE_BYTES]
        count = 0
        while count < len(sealed):
            count += self._read_into(stream, frames, sealed[count:])
        if not stream.receiving.verify(sealed[size:], sealed[:size]):
            raise BadTransfer("a piece of a file that was not made with the key of this session")
        _write_all(fd, sealed[:size])
        self.received_bytes += size
        return size

    def _read_into(self, stream: PeerStream, frames: Frames, view: memoryview) -> int:
        """Read at least one byte: buffered bytes first, else from the connection."""
        early = frames.take(len(view))
        if early:
            view[: len(early)] = early
            return len(early)
        return stream.read_into(view)

    def _check_snapshot(self, path: str, manifest: Manifest) -> None:
        found = snapshots.load(path)
        if (found.index, found.term, found.cluster_id) != (manifest.index, manifest.term, self._cluster_id):
            raise BadTransfer(f"{manifest.snapshot_name} is not what its name says")
        if found.tables != manifest.tables:
            raise BadTransfer(f"{manifest.snapshot_name} names other files than the manifest")

    def _require_committed(self, received: _log.Log) -> None:
        """State machine safety (3.6.3): the received log must agree with our last committed entry, if it covers it."""
        index, term = self._committed
        if received.first_index - 1 <= index <= received.last_index and (theirs := received.term_at(index)) != term:
            raise BadTransfer(
                f"node {self.sender} contradicts this node: its entry {index} is of term {theirs}, and here one of "
                f"term {term} is committed. The files of one of them are not those that it wrote"
            )

    def _finish(self, manifest: Manifest) -> None:
        """Truncate the received log at the snapshot: later entries of its last segment were never committed.

        The log continues in a new segment, so that no two files on any nodes share an id but differ in records.
        """
        self._incoming.sync()
        received = _log.Log(
            self._incoming.log_directory,
            new_segment_id=new_segment_id,
            segment_size_bytes=self._config.segment_size_bytes,
        )
        try:
            if received.last_index > manifest.index:
                received.truncate_suffix(manifest.index)
            received.roll()
            if (received.last_index, received.last_term) != (manifest.index, manifest.term):
                raise BadTransfer(f"the segments end at {received.last_index}, not at {manifest.index}")
            self._require_committed(received)
        finally:
            received.close()


def _segment(path: str, segment: SegmentFile) -> _log.Segment:
    return _log.Segment(
        segment.sequence,
        segment.base_index,
        segment.segment_id,
        path,
        segment.revision,
        segment.last_index,
        segment.size_bytes,
    )


def _write_all(fd: int, data: memoryview) -> None:
    """Append `data`. Zeros become a hole: a segment that was sealed early is sparse on the sender, too."""
    if data and not (data[0] or data[-1]) and bytes(data) == bytes(len(data)):
        os.ftruncate(fd, os.fstat(fd).st_size + len(data))
        return
    while data:
        data = data[os.write(fd, data) :]
