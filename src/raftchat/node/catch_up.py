"""Follower catch-up by snapshot: when the leader prefers a snapshot to entries, and what the follower does with it.

    follower  CatchUp          starts and cancels the download that the core asks for
              SnapshotFetcher  runs the download and restarts the node on the new files
    leader    better_below     when a snapshot is faster than entries
              FailedTransfers  a follower asks for the snapshot too often
              MemberDiskSpace  the snapshot or the entries do not fit on a follower's disk

The other parts of catch-up:

    raft/replication.py   catch-up by entries: probing, batch sizes, flow control, and sending InstallSnapshot
    raft/snapshot.py      Raft's rule for a follower that gets InstallSnapshot
    peers/snapshot_*.py   the transfer of the files: protocol, speed, checks and disk space
    datadir/incoming.py   installs the received files at the next start
"""

from __future__ import annotations

import asyncio
import logging
import threading
from collections import Counter
from collections.abc import Callable, Coroutine, Sequence
from functools import partial
from math import inf
from typing import Any

from raftchat._log import LogError
from raftchat.config import Config
from raftchat.datadir import incarnation
from raftchat.datadir.incoming import Incoming
from raftchat.ipc.transfer_progress import OnProgress
from raftchat.maintenance.interfaces import Segment, Stopping
from raftchat.maintenance.io_throttle import IoThrottle
from raftchat.node.open_directory import OpenDirectory
from raftchat.peers.security import PeerSecurity
from raftchat.peers.snapshot_files import SnapshotFiles
from raftchat.peers.snapshot_protocol import Manifest
from raftchat.peers.snapshot_receiver import SnapshotReceiver
from raftchat.raft import Raft, Status
from raftchat.raft.messages import InstallSnapshot

log = logging.getLogger(__name__)

PATIENCE_MS = 60_000
"""How long a member waits for a snapshot that fits, before its requests count as failed transfers."""
_SEGMENTS_MIN = 3
"""For fewer full segments, entries arrive sooner than a snapshot could be installed."""


class CatchUp:
    """Keeps at most one download running, and decides whether its result is installed.

    `start(snapshot, on_received)` returns a running receiver. `still_needed(index, term)` asks the core.
    `install(index)` ends this process, unless the received files are gone. Nothing may be appended between these two
    calls.
    """

    def __init__(
        self,
        start: Callable[[InstallSnapshot, Callable[[Manifest], None]], SnapshotReceiver | None],
        still_needed: Callable[[int, int], bool],
        install: Callable[[int], None],
    ) -> None:
        self._start = start
        self._still_needed = still_needed
        self._install = install
        self._receiver: SnapshotReceiver | None = None
        self._ending: SnapshotReceiver | None = None
        """A cancelled receiver that may still be running."""
        self._attempt = 0

    def want(self, snapshot: InstallSnapshot | None) -> None:
        receiver = self._receiver
        if receiver is not None:
            if snapshot is not None and receiver.sender == snapshot.sender:
                return  # The receiver gets this leader's newest snapshot anyway.
            log.info("Cancelled the snapshot download", extra={"from": receiver.sender})
            receiver.cancel()
            self._receiver, self._ending = None, receiver
        if snapshot is not None and (self._ending is None or self._ending.ended):
            # Two receivers would write to one directory. The leader repeats its offer, so waiting is safe.
            self._ending = None
            self._attempt += 1
            self._receiver = self._start(snapshot, partial(self._received, self._attempt))

    def _received(self, attempt: int, manifest: Manifest) -> None:
        """Called on the loop, possibly by a receiver that was cancelled just as it finished."""
        if self._receiver is None or attempt != self._attempt:
            return
        self._receiver = None
        if self._still_needed(manifest.index, manifest.term):
            log.info("Installing a snapshot: restarting", extra={"index": manifest.index, "term": manifest.term})
            self._install(manifest.index)
        else:
            log.info("The snapshot is not needed any more", extra={"index": manifest.index})

    @property
    def status(self) -> dict[str, Any] | None:
        """For `GET /raft`."""
        receiver = self._receiver
        if receiver is None:
            return None
        return {
            "From": receiver.sender,
            "ReceivedBytes": receiver.received_bytes,
            "TotalBytes": receiver.total_bytes,
        }

    def close(self) -> None:
        if self._receiver is not None:
            self._receiver.cancel()
            self._receiver = None


class SnapshotFetcher:
    """Downloads a snapshot from the leader in a thread, and restarts the node to install it."""

    def __init__(
        self,
        config: Config,
        opened: OpenDirectory,
        data_dir: str,
        raft: Raft,
        security: PeerSecurity,
        url_of: Callable[[int], str | None],
        restart: Callable[[], None],
        on_percent: OnProgress | None,
    ) -> None:
        """Call this on the loop. `restart()` finishes pending writes and restarts the node's processes. `on_percent`:
        see `SnapshotReceiver`."""
        self._config = config
        self._opened = opened
        self._data_dir = data_dir
        self._raft = raft
        self._security = security
        self._url_of = url_of
        self._restart = restart
        self._on_percent = on_percent
        self._loop = asyncio.get_running_loop()

    def start(self, wanted: InstallSnapshot, on_received: Callable[[Manifest], None]) -> SnapshotReceiver | None:
        url = self._url_of(wanted.sender)
        if url is None:
            return None  # The leader's URL is not known yet. Its entries will bring it.
        identity, committed = self._opened.identity, self._raft.commit_index
        receiver = SnapshotReceiver(
            self._config,
            identity.cluster_id,
            identity.member_id,
            self._data_dir,
            wanted.sender,
            url,
            wanted.last_index,
            lambda manifest: self._loop.call_soon_threadsafe(on_received, manifest),
            self._security,
            self._on_percent,
            on_no_space=lambda manifest: self._loop.call_soon_threadsafe(self._discard_log, manifest),
            committed=(committed, self._opened.log.term_at(committed)),
        )
        receiver.start()
        return receiver

    def install(self, index: int) -> None:
        """Restart on the received snapshot. Nothing is appended from here on, so the decision to install stays
        valid."""
        # On a full disk, maintenance may just have deleted the files. The leader then repeats its offer.
        if Incoming(self._data_dir).complete(index):
            self._restart()

    def _discard_log(self, manifest: Manifest) -> None:
        """Discard the log, because the snapshot fits on the disk only without it.

        No member needs this log: a majority without this node committed the snapshot's entry, and so holds all earlier
        entries. The node then recovers as if its directory had been emptied (`raft/recovery.py`).
        """
        last_index = self._opened.log.last_index
        if manifest.first_index <= last_index + 1 or not self._raft.needs_snapshot(manifest.index, manifest.term):
            return  # The leader may send entries instead, and they may fit.
        try:
            incarnation.begin(self._data_dir, incarnation.MAKES_ROOM)
        except OSError as error:
            log.error("The log cannot make room for a snapshot: %s", error)
            return
        log.warning(
            "The disk has no room for a snapshot beside the log, which the others hold as well: deleting the log. This "
            "node fetches everything again",
            extra={"last_index": last_index, "snapshot_index": manifest.index, "size_bytes": manifest.size_bytes},
        )
        self._restart()


def better_below(
    sealed: Sequence[Segment], index: int, segment_size_bytes: int, used_bytes: Callable[[Segment], int]
) -> int:
    """The index below which a follower should get the snapshot of `index`, although the entries still exist.

    Such a follower lacks more than half of the bytes, and at least three segments' worth. `sealed`: oldest first.
    """
    covered = [(segment.base_index, used_bytes(segment)) for segment in sealed if segment.last_index <= index]
    below, left = 0, sum(used for _, used in covered)
    least = max(left // 2, _SEGMENTS_MIN * segment_size_bytes)
    for base_index, used in covered:
        if left < least:
            break
        below = base_index + 1
        left -= used
    return below


class FailedTransfers:
    """Checks this leader's files when a member keeps asking for the snapshot.

    A member refuses a damaged file every time, so another node, with its own files, should lead. If all files are
    intact, the member gets entries instead, as far as the log still has them.
    """

    def __init__(
        self,
        config: Config,
        files: SnapshotFiles,
        new_throttle: Callable[[], IoThrottle],
        stopping: threading.Event,
        send_entries: Callable[[int], None],
        step_down: Callable[[], object],
    ) -> None:
        """`send_entries(peer)`: send entries instead of the snapshot. `step_down()`: transfer leadership if
        possible."""
        self._attempts_max = config.transfer_attempts_max
        self._files = files
        self._new_throttle = new_throttle
        self._stopping = stopping
        self._send_entries = send_entries
        self._step_down = step_down
        self._attempts = Counter[int]()
        self._checking = False

    def asked(self, peer: int) -> Coroutine[None, None, None] | None:
        """Count a transfer attempt. If there were too many, return a check of the files for the caller to run."""
        self._attempts[peer] += 1
        if self._attempts[peer] <= self._attempts_max or self._checking:
            return None
        del self._attempts[peer]
        self._checking = True
        return self._check_files(peer)

    async def _check_files(self, peer: int) -> None:
        try:
            manifests = self._files.manifests(1)
            throttle = self._new_throttle()
            damage = None
            if manifests:
                damage = await asyncio.to_thread(
                    self._files.damage, manifests[0], lambda count: self._pause(throttle.pause_s(count))
                )
        except Stopping:
            return
        finally:
            self._checking = False
        self._found(peer, damage)

    def _pause(self, pause_s: float) -> None:
        if self._stopping.wait(max(0.0, pause_s)):
            raise Stopping

    def _found(self, peer: int, damage: LogError | None) -> None:
        if damage is None:
            log.warning(
                "A peer keeps failing to get the snapshot, though its files are intact here: entries are sent if the "
                "log still has them",
                extra={"peer": peer},
            )
            self._send_entries(peer)
        else:
            # The error has made the file a suspect, so its repair begins.
            log.error(
                "A peer cannot get the snapshot from here, as a file is damaged: %s", damage, extra={"peer": peer}
            )
            self._step_down()


class MemberDiskSpace:
    """Detects that a member has no disk space for what the leader must send. Maintenance then shrinks the log at once.

    More entries do not help a full disk. A snapshot with all posts of the delete grace may be larger than the disk.
    """

    def __init__(self, config: Config, wake: Callable[[], None]) -> None:
        """`wake()` wakes the maintenance thread."""
        self._grace_ms = config.delete_grace_ms
        self._wake = wake
        self._asked: dict[int, tuple[float, float]] = {}
        """Member → when it first and last asked for a snapshot that did not fit."""
        self.lacking = False

    def check(self, status: Status, now_ms: float) -> None:
        """Called periodically. Ignores members that were silent for the whole delete grace."""
        self._asked = {node: asked for node, asked in self._asked.items() if now_ms - asked[1] < PATIENCE_MS}
        full = any(
            follower.full
            and follower.match_index < status.commit_index
            and now_ms - follower.last_contact_ms < self._grace_ms
            for follower in status.followers.values()
        )
        before, self.lacking = self.lacking, full or bool(self._asked)
        if self.lacking and not before:
            self._wake()

    def asked(self, member: int, now_ms: float) -> bool:
        """A member asked for a snapshot that does not fit. Return whether it should wait for a smaller one."""
        first_ms, _ = self._asked.get(member, (now_ms, -inf))
        self._asked[member] = first_ms, now_ms
        return now_ms - first_ms < PATIENCE_MS
