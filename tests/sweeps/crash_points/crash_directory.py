"""Crash-test operations on the hard state and on whole directories: bootstrap, receive a snapshot, restore, back up.

Each is a `crash_kit.Operation`.
"""

from __future__ import annotations

import os
import shutil
from collections import deque
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any, cast
from unittest import mock

from raftchat import _log
from raftchat.backup.backup import backup
from raftchat.backup.directory_writer import NewCluster
from raftchat.backup.restore import restore
from raftchat.datadir import identity, incarnation, ownership, segment_files, snapshot
from raftchat.datadir.errors import StorageError
from raftchat.datadir.hard_state import HardStateFile, OsFile
from raftchat.datadir.incoming import Incoming, install
from raftchat.peers.blocking_connection import PeerStream
from raftchat.peers.snapshot_checker import SnapshotChecker
from raftchat.peers.snapshot_protocol import BadTransfer, Frames, Manifest, SegmentFile, WantFile, decode_want
from raftchat.peers.snapshot_receiver import SnapshotReceiver
from tests.support.storage.data_dir import SEGMENT_SIZE_BYTES, URLS, DataDir
from tests.support.storage.store import small_config
from tests.sweeps.crash_points.crash_inspect import Found
from tests.sweeps.crash_points.crash_kit import Operation, Say, filled

NEW_URLS = ["http://127.0.0.1:22379"]


class Vote(Operation):
    """Two votes and a hint."""

    name = "vote"
    says = 3

    def perform(self, root: Path, say: Say, ids: Iterator[int]) -> None:
        file = HardStateFile(OsFile(str(root / "data" / "hard-state")))
        for vote in (2, 3):
            file.write(file.term + 1, vote, file.commit)
            say(f"{file.term} {vote}")
        file.write(file.term, file.vote, file.commit + 1, sync=False)
        say(f"{file.term} {vote}")

    def prepare(self, root: Path) -> None:
        data = filled(root / "data")
        data.close(data.log.last_index - 5)

    def permitted(self, found: Found | None, before: Found | None, after: Found, said: Sequence[str]) -> bool:
        assert found is not None
        assert before is not None
        term, vote, commit = before.hard_state
        sequence = [(term, vote), (term + 1, 2), (term + 2, 3)]
        least = [f"{term} {vote}" for term, vote in sequence].index(said[-1]) if said else 0
        return (
            found.hard_state[:2] in sequence[least:]
            and found.hard_state[2] in (commit, commit + 1)
            and found.entries == before.entries
        )

    def complete(self, final: Found, found: Found | None, after: Found) -> bool:
        assert found is not None
        return final.hard_state == (found.hard_state[0] + 2, 3, found.hard_state[2] + 1)


class Bootstrap(Operation):
    """A new node's directory, and the first segment."""

    name = "bootstrap"
    says = 2

    def prepare(self, root: Path) -> None:
        (root / "data").mkdir(parents=True)

    def perform(self, root: Path, say: Say, ids: Iterator[int]) -> None:
        data = str(root / "data")
        if ownership.examine(data, 1, URLS) is None:
            # What is flushed in one run and torn in another must be the same bytes.
            with (
                mock.patch("secrets.randbits", side_effect=ids),
                mock.patch("secrets.token_hex", return_value="of this cluster"),
                mock.patch.object(incarnation, "_fingerprints", return_value=((1, 1), (2, 2))),
                mock.patch.object(incarnation.time, "time_ns", return_value=1),
            ):
                ownership.bootstrap(data, 1, URLS)
        say("made")
        self.open_log(root, ids).close()
        say("opened")

    def permitted(self, found: Found | None, before: Found | None, after: Found, said: Sequence[str]) -> bool:
        return not said if found is None else found.content == after.content


class _InTurn(SnapshotChecker):
    """Without a thread: calls that are counted must come in one order."""

    def __enter__(self) -> SnapshotChecker:
        return self

    def __exit__(self, *_: object) -> None:
        pass

    def flush(self, name: str, fd: int) -> None:
        os.fdatasync(fd)

    def arrived(self, name: str, fd: int) -> None:
        try:
            os.fdatasync(fd)
            self._keep(name)
        finally:
            os.close(fd)

    def abandon(self, name: str, fd: int) -> None:
        os.close(fd)


class _Receiver(SnapshotReceiver):
    """Its sender is a directory."""

    checker = _InTurn
    sending = receiving = None
    """As a `PeerStream` without a key, which it also is."""

    def __init__(self, data_dir: Path, sender: Path) -> None:
        config = small_config(segment_size_bytes=SEGMENT_SIZE_BYTES, record_size_max_bytes=2048)
        cluster_id = identity.bootstrap(1, URLS).cluster_id
        super().__init__(config, cluster_id, 1, str(data_dir), 2, "", 0, lambda manifest: None)
        self._sender = sender
        self._left = b""
        self._asked: deque[bytes] = deque()

    def gather(self, newest: snapshot.Snapshot) -> None:
        name = snapshot.name(newest.index, newest.term)
        segments = tuple(
            SegmentFile(
                os.path.basename(segment_files.path_of("", s.sequence, s.base_index, s.revision)),
                s.sequence,
                s.base_index,
                s.revision,
                s.last_index,
                s.segment_id,
                s.size_bytes,
            )
            for s in newest.segments
        )
        size_bytes = (self._sender / "snapshots" / name).stat().st_size
        manifest = Manifest(newest.index, newest.term, name, size_bytes, segments, newest.tables)
        # Another connection: what was asked for on the one before is not answered here.
        self._asked.clear()
        self._receive_files(cast("Any", self), Frames(), manifest)
        self._finish(manifest)

    def send(self, data: bytes) -> None:
        """Asked for ahead: the answer to one begins when that to the one before is over."""
        frames = Frames()
        frames.feed(data)
        fields = frames.next()
        assert fields is not None
        want = decode_want(fields)
        assert isinstance(want, WantFile)
        (path,) = self._sender.glob(f"*/{want.name}")
        self._asked.append(path.read_bytes()[want.offset :])

    def _answer(self, stream: PeerStream, frames: Frames) -> dict[str, Any]:
        self._left = self._asked.popleft()
        return {"Size": len(self._left)}

    def read_into(self, buffer: memoryview) -> int:
        count = min(len(buffer), len(self._left), 4096)
        buffer[:count], self._left = self._left[:count], self._left[count:]
        return count


class Receive(Operation):
    """A snapshot is gathered and put in place of the node's own files."""

    name = "receive"
    says = 2

    def prepare(self, root: Path) -> None:
        (root / "sender").parent.mkdir(exist_ok=True)
        sender = filled(root / "sender")
        sender.compact(0, 1)
        sender.close()
        behind = DataDir(root / "data")
        behind.post("a", 30)
        behind.close()

    def perform(self, root: Path, say: Say, ids: Iterator[int]) -> None:
        sender = root / "sender"
        newest = snapshot.load(snapshot.paths(str(sender / "snapshots"))[0])
        receiver = _Receiver(root / "data", sender)
        # What is flushed in one run and torn in another must be the same bytes.
        with mock.patch("secrets.randbits", side_effect=ids):
            try:
                receiver.gather(newest)
            except _log.LogError, StorageError, BadTransfer:
                receiver.gather(newest)  # A part of a file was torn: it comes once more.
        Incoming(str(root / "data")).complete(newest.index)
        say("complete")
        install(str(root / "data"))
        say("installed")

    def permitted(self, found: Found | None, before: Found | None, after: Found, said: Sequence[str]) -> bool:
        assert found is not None
        assert before is not None
        return found.content in ([after.content] if said else [before.content, after.content])


class Restore(Operation):
    name = "restore"
    says = 1

    def prepare(self, root: Path) -> None:
        data = filled(root / "source")
        data.compact(0, 1)
        data.close()

    def perform(self, root: Path, say: Say, ids: Iterator[int]) -> None:
        cluster = NewCluster(1, NEW_URLS, lambda old: old + 7, ids.__next__, SEGMENT_SIZE_BYTES)
        restore(str(root / "source"), str(root / "data"), cluster)
        say("restored")

    def again(self, root: Path, ids: Iterator[int]) -> None:
        if not (root / "data" / identity.FILE_NAME).exists():
            super().again(root, ids)

    def permitted(self, found: Found | None, before: Found | None, after: Found, said: Sequence[str]) -> bool:
        return not said if found is None else found.content == after.content


class Backup(Operation):
    name = "backup"
    says = 1

    def perform(self, root: Path, say: Say, ids: Iterator[int]) -> None:
        backup(str(root / "data"), str(root / "copy"))
        say("copied")

    def result(self, root: Path) -> Path:
        return root / "copy"

    def again(self, root: Path, ids: Iterator[int]) -> None:
        """What was broken off has to be removed first: it is not overwritten."""
        if not (root / "copy" / identity.FILE_NAME).exists():
            shutil.rmtree(root / "copy", ignore_errors=True)
            super().again(root, ids)

    def permitted(self, found: Found | None, before: Found | None, after: Found, said: Sequence[str]) -> bool:
        return not said if found is None else found.content == after.content
