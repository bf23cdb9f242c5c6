"""Repairs what a node cannot run with, before its directory is opened. The supervisor asks for it after a failure.

In the order of their cost:

1. Gaps in the entries that a start replays are filled in place.
2. A damaged snapshot or table is replaced by another member's. This node keeps its own log.
3. If that is not enough, log and snapshots are replaced by those of a member whose snapshot is past the log's end.

Each step keeps the vote and all entries that this node may have acknowledged.
"""

from __future__ import annotations

import logging
import os
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import closing, contextmanager, suppress
from dataclasses import replace
from typing import Any

from raftchat import _log
from raftchat.chat.errors import NewerState
from raftchat.chat.state import ChatState
from raftchat.config import Config
from raftchat.datadir import (
    hard_state,
    identity,
    incarnation,
    incoming,
    segment_files,
    segment_gaps,
    snapshot,
    table_files,
)
from raftchat.datadir.errors import StorageError
from raftchat.datadir.hard_state import HardStateFile, OsFile
from raftchat.datadir.identity import Identity
from raftchat.datadir.incoming import Incoming
from raftchat.datadir.ownership import hard_state_path, log_directory, snapshots_directory
from raftchat.datadir.reconcile import last_membership
from raftchat.datadir.segment_files import INDEX_MAX, SegmentFile, new_segment_id
from raftchat.datadir.segment_gaps import Gap
from raftchat.datadir.segment_records import Records, check_tail
from raftchat.ipc.control import RepairOutcome
from raftchat.node.files.members import ask_at
from raftchat.node.repair.donors import Donors, Unrepaired
from raftchat.peers.file_transfer import FAILURES, Answer
from raftchat.peers.security import PeerSecurity
from raftchat.peers.snapshot_protocol import Manifest
from raftchat.peers.snapshot_receiver import SnapshotReceiver
from raftchat.raft import Membership

log = logging.getLogger(__name__)

RETRY_MIN_S, RETRY_MAX_S = 0.5, 10.0
_UNUSABLE = (StorageError, _log.LogError, OSError, ValueError, NewerState)


def repair_at_start(
    config: Config, data_dir: str, cluster: Sequence[str], security: PeerSecurity, suspect: str, patience_ms: int
) -> RepairOutcome:
    """Opening the directory afterwards names what is left.

    `cluster`: the URLs of --cluster. `suspect`: the path of a file that was found damaged, or empty.
    `patience_ms`: how long to go on trying, for example while the other members are down.
    """
    try:
        own = identity.load(data_dir)
        assert own is not None, "prepared by the supervisor"
        urls = _other_members(data_dir, own, cluster)
    except (StorageError, OSError):
        return RepairOutcome.FAILED
    if not urls:
        return RepairOutcome.FAILED
    if incoming.is_complete(data_dir):
        return RepairOutcome.NOTHING_FOUND  # A received snapshot is about to replace the files.
    repair = _Repair(config, data_dir, own, urls, security, suspect)
    deadline_s, pause_s, logged = time.monotonic() + patience_ms / 1000, RETRY_MIN_S, ""
    while True:
        try:
            repair.attempt()
            return RepairOutcome.REPAIRED if repair.has_repaired else RepairOutcome.NOTHING_FOUND
        except (Unrepaired, *_UNUSABLE) as error:
            left_s = deadline_s - time.monotonic()
            if left_s <= 0:
                log.error("The repair from the other members has failed: %s", error)
                return RepairOutcome.FAILED
            if str(error) != logged:
                logged = str(error)
                log.error("Cannot repair this node yet, will try again: %s", error, extra={"left_s": round(left_s)})
        time.sleep(min(pause_s, left_s))
        pause_s = min(2 * pause_s, RETRY_MAX_S)


def _other_members(data_dir: str, own: Identity, cluster: Sequence[str]) -> dict[int, str]:
    """By the newest membership that can be read, and by --cluster for those that it lacks."""
    members: Mapping[int, str] = own.members
    index = 0
    for path in snapshot.paths(snapshots_directory(data_dir)):
        with suppress(StorageError, OSError, ValueError):
            found = snapshot.load(path)
            members, index = Membership.decode(found.membership).members, found.index
            break
    if (later := last_membership(log_directory(data_dir), index)) is not None:
        members = Membership.decode(later).members
    urls = {node: url for node, url in enumerate(cluster, 1) if url} | dict(members)
    urls.pop(own.member_id, None)
    return urls


class _Repair:
    def __init__(
        self, config: Config, data_dir: str, own: Identity, urls: dict[int, str], security: PeerSecurity, suspect: str
    ) -> None:
        self._config = config
        self._data_dir = data_dir
        self._log_directory, self._snapshots = log_directory(data_dir), snapshots_directory(data_dir)
        self._own = own
        self._urls = urls
        self._security = security
        self._suspect = suspect
        self._donors = Donors(self)
        self._timed_out_s: dict[int, float] = {}
        self.has_repaired = False

    def others(self) -> list[int]:
        """A member that timed out comes last, so that a dead machine does not delay every request."""
        return sorted(self._urls, key=lambda peer: (self._timed_out_s.get(peer, 0.0), peer))

    @contextmanager
    def ask(self, peer: int, request: dict[str, Any]) -> Iterator[Answer]:
        try:
            with ask_at(self._config, self._own, self._security, peer, self._urls[peer], request) as answer:
                yield answer
        except TimeoutError:
            self._timed_out_s[peer] = time.monotonic()
            raise

    def attempt(self) -> None:
        """Raises Unrepaired, and as reading and writing the files does."""
        indexes = [snapshot.index_of(path) for path in snapshot.paths(self._snapshots)[:2]]
        commit_index = max(hard_state.commit_hint(self._data_dir), *indexes, 0)
        older_index = min(indexes, default=0)
        try:
            if self._fill_gaps(older_index, commit_index) and self._keep_log(older_index, commit_index):
                return
        except _log.CorruptLog as error:
            log.error("The log cannot be repaired in place: %s", error)
        self._replace_all(self._last_index_max(commit_index))

    # 1. Gaps

    def _fill_gaps(self, older_index: int, commit_index: int) -> bool:
        """False: the others have compacted some of the lost entries. Raises CorruptLog if a whole segment is lost."""
        live, _ = segment_files.chain([*map(segment_files.read_header, segment_files.paths(self._log_directory))])
        for file, following in zip(live, [*live[1:], None], strict=False):
            if file.revision:
                continue
            if following is None:
                gaps = self._gaps_of_active(file, commit_index)
            elif following.base_index > older_index + 1 or file.path == self._suspect:
                gaps = segment_gaps.survey(file, following.base_index - 1).gaps
            else:
                continue
            if not all(self._fill(file, gap, commit_index, is_active=following is None) for gap in gaps):
                return False
        return True

    def _gaps_of_active(self, file: SegmentFile, commit_index: int) -> list[Gap]:
        with Records(file) as records:
            if check_tail(records, commit_index)[0] is None:
                return []  # At most a torn tail, which a start cuts off.
        *gaps, end = segment_gaps.survey(file, INDEX_MAX).gaps
        return [*gaps, replace(end, last_index=commit_index)] if end.first_index <= commit_index else gaps

    def _fill(self, file: SegmentFile, gap: Gap, commit_index: int, *, is_active: bool) -> bool:
        fetched = self._donors.entries(gap.first_index, gap.last_index)
        if not fetched.is_whole:
            return False
        if gap.last_index > commit_index:
            # This log may have had other entries there. Equal terms of the next entry rule that out (Log Matching).
            following = self._donors.entries(gap.last_index + 1, gap.last_index + 1)
            if not following.is_whole or segment_gaps.last_term(following.records) != gap.next_term:
                return False
        if is_active and gap.end is None and not self._ends_with(file, gap, fetched.records):
            if len(self._urls) < 2:
                raise Unrepaired("the end of the log is lost, and a member of a cluster of two cannot recover")
            incarnation.begin(self._data_dir, incarnation.LOST_END)
        if not segment_gaps.fill(file, gap, fetched.records):
            return False
        log.info(
            "Repaired damaged entries from the other members",
            extra={"path": file.path, "first_index": gap.first_index, "last_index": gap.last_index},
        )
        self.has_repaired = True
        return True

    @staticmethod
    def _ends_with(file: SegmentFile, gap: Gap, records: bytes) -> bool:
        """Whether the damaged bytes end where these records do. Otherwise they may have held further entries."""
        return _used_bytes(file, gap) == len(records.rstrip(b"\0"))

    # 2. Snapshot and table

    def _keep_log(self, older_index: int, commit_index: int) -> bool:
        """Whether the log has a usable snapshot now. False: the others have only snapshots past its end."""
        paths = snapshot.paths(self._snapshots)
        with closing(self._open_log(commit_index)) as own:
            if self._is_intact(paths[0]) if paths else own.first_index == 1:
                return True
            # Compaction has dropped what only a snapshot before the older one would refer to.
            first_index = max(older_index, own.first_index - 1, 1)
            reasons, newest_index = [], 0
            for peer, name, its_newest_index in self._donors.snapshots(first_index, own.last_index):
                newest_index = max(newest_index, its_newest_index)
                if name is not None:
                    try:
                        self._adopt(peer, name, own)
                        return True
                    except (*FAILURES, *_UNUSABLE) as error:
                        Incoming(self._data_dir).discard()
                        reasons.append(f"node {peer}: {error}")
            if newest_index > own.last_index:
                return False
            raise Unrepaired("; ".join(reasons) or f"no member has offered a snapshot from entry {first_index} on")

    def _open_log(self, commit_index: int) -> _log.Log:
        size_bytes = self._config.segment_size_bytes
        return _log.Log(
            self._log_directory, new_segment_id=new_segment_id, segment_size_bytes=size_bytes, durable_hint=commit_index
        )

    @staticmethod
    def _is_intact(path: str) -> bool:
        try:
            for table in snapshot.load(path).tables:
                table_files.verify(os.path.join(os.path.dirname(path), table.name))
        except (StorageError, _log.LogError, OSError) as error:
            log.error("The newest snapshot is damaged: %s", error)
            return False
        return True

    def _adopt(self, peer: int, name: str, own: _log.Log) -> None:
        """Stage a member's snapshot with its table, naming this node's segments. Opening the directory installs it."""
        staging = Incoming(self._data_dir)
        staging.discard()
        staging.begin(b"{}", {})
        os.rmdir(staging.log_directory)  # Only what is staged is replaced.
        theirs = snapshot.decode(b"".join(self._donors.stored(peer, name)), name)
        if theirs.cluster_id != self._own.cluster_id or theirs.epoch > self._own.epoch:
            raise ValueError(f"{name} is of another cluster or epoch")
        if not own.first_index - 1 <= theirs.index <= own.last_index or own.term_at(theirs.index) != theirs.term:
            raise ValueError(f"{name} does not belong to this node's log")
        for table in theirs.tables:
            # The file is named by its checksum, so a damaged one is then missing.
            table_files.write(staging.snapshots_directory, table.last_index, self._donors.stored(peer, table.name))
        ChatState.decode(theirs.state, table_files.open_all(staging.snapshots_directory, theirs.tables))
        segments = tuple(
            snapshot.SegmentName(
                s.sequence, s.base_index, s.revision, min(s.last_index, theirs.index), s.segment_id, s.size_bytes
            )
            for s in own.segments()
            if s.base_index <= theirs.index
        )
        snapshot.write(staging.snapshots_directory, replace(theirs, segments=segments))
        staging.complete(theirs.index)
        log.info(
            "Replacing the snapshots and the table by those of another member",
            extra={"from": peer, "index": theirs.index, "size_bytes": self._donors.received_bytes},
        )
        self.has_repaired = True

    # 3. Everything

    def _last_index_max(self, commit_index: int) -> int:
        """No entry that this node has acknowledged is above it. Raises Unrepaired if that cannot be known."""
        paths = segment_files.paths(self._log_directory)
        if paths:
            file = segment_files.read_header(paths[-1])
            if file.revision:
                last_index = file.last_index
            else:
                end = segment_gaps.survey(file, INDEX_MAX).gaps[-1]
                last_index = end.first_index - 1 - (-_used_bytes(file, end) // _log.RECORD_HEADER_BYTES)
            if last_index >= commit_index:
                return last_index
        raise Unrepaired("the end of the log is lost, so it is unknown what this node has acknowledged")

    def _replace_all(self, last_index: int) -> None:
        """As a follower installs a snapshot. Its entry is committed, and so makes all of this node's obsolete."""
        for offer in self._donors.snapshots(last_index, INDEX_MAX):
            if offer.name is not None and (manifest := self._receive(offer.peer, last_index)) is not None:
                file = HardStateFile(OsFile(hard_state_path(self._data_dir)))
                if manifest.term > file.term:
                    file.write(manifest.term, 0, file.commit)
                self.has_repaired |= Incoming(self._data_dir).complete(manifest.index)
                return
        raise Unrepaired(f"no member has sent a snapshot from entry {last_index} on")

    def _receive(self, peer: int, index: int) -> Manifest | None:
        """None: the transfer has stopped making progress."""
        manifests: list[Manifest] = []
        own, url = self._own, self._urls[peer]
        receiver = SnapshotReceiver(
            self._config, own.cluster_id, own.member_id, self._data_dir, peer, url, index, manifests.append,
            self._security,
        )  # fmt: skip
        receiver.start()
        most_bytes = -1
        while not receiver.ended and receiver.received_bytes > most_bytes:
            most_bytes = receiver.received_bytes
            receiver.join(3 * self._config.transfer_timeout_ms / 1000)
        if not manifests:
            receiver.cancel()
            receiver.join()
        return manifests[0] if manifests else None


def _used_bytes(file: SegmentFile, gap: Gap) -> int:
    """From the start of the gap to the last byte of the file that is not zero."""
    with Records(file) as records:
        records.place = records.place._replace(offset=gap.offset)
        return records.used_bytes()
