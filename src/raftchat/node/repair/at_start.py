"""Repairs what a node cannot run with, before its directory is opened. The supervisor asks for it after a failure.

In the order of their cost:

1. Gaps in the entries that a start replays are filled in place, or in a copy if the disk cannot read them.
2. A damaged snapshot or table is replaced by another member's, or else by an older snapshot. The log stays.
3. If that is not enough, log and snapshots are replaced by those of a member whose snapshot is past the log's end.

Each step keeps the vote. If entries that this node may have acknowledged are lost, it recovers before it votes again.
"""

from __future__ import annotations

import logging
import os
import time
from collections.abc import Iterable, Iterator, Sequence
from contextlib import closing, contextmanager, suppress
from dataclasses import replace
from functools import cache, partial
from itertools import takewhile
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
from raftchat.datadir.bad_sectors import failed_paths, has_bad_sector
from raftchat.datadir.errors import StorageError
from raftchat.datadir.files import sync_directory
from raftchat.datadir.hard_state import HardStateFile, OsFile
from raftchat.datadir.identity import Identity
from raftchat.datadir.incoming import Incoming
from raftchat.datadir.ownership import hard_state_path, log_directory, snapshots_directory
from raftchat.datadir.reconcile import last_membership
from raftchat.datadir.segment_files import INDEX_MAX, SegmentFile, new_segment_id
from raftchat.datadir.segment_gaps import Gap
from raftchat.ipc.control import RepairOutcome
from raftchat.node.files.members import ask_at
from raftchat.node.repair import closed_log, new_blocks
from raftchat.node.repair.donor import Donor, snapshot_fault, table_fault
from raftchat.node.repair.donors import Donors, Unrepaired
from raftchat.peers import handshake
from raftchat.peers.file_transfer import FAILURES, Answer
from raftchat.peers.repair_port import serving_repairs
from raftchat.peers.security import PeerSecurity
from raftchat.peers.snapshot_protocol import Manifest
from raftchat.peers.snapshot_receiver import SnapshotReceiver
from raftchat.raft import Membership
from raftchat.raft.quorum import majority

log = logging.getLogger(__name__)

RETRY_MIN_S, RETRY_MAX_S = 0.5, 10.0
_UNUSABLE = (StorageError, _log.LogError, OSError, ValueError, NewerState)


def repair_at_start(
    config: Config,
    data_dir: str,
    cluster: Sequence[str],
    security: PeerSecurity,
    listening_fds: Iterable[int],
    suspect: str,
    patience_ms: int,
) -> RepairOutcome:
    """Meanwhile, it answers the other members' repairs. Opening the directory afterwards names what is left.

    `cluster`: the URLs of --cluster. `suspect`: the path that was found damaged, or empty.
    `patience_ms`: how long to go on trying, for example while the other members are down.
    """
    if new_blocks.repair_alone(data_dir, suspect):
        return RepairOutcome.REPAIRED
    try:
        repair = _Repair(config, data_dir, cluster, security, suspect)
    except (StorageError, OSError) as error:
        log.error("The repair cannot begin: %s", error)
        return RepairOutcome.FAILED
    if not repair.others():
        return RepairOutcome.FAILED
    if incoming.is_complete(data_dir):
        return RepairOutcome.NOTHING_FOUND  # A received snapshot is about to replace the files.
    committed = partial(closed_log.committed, log_directory(data_dir), repair.commit_index)
    donor = Donor(snapshots_directory(data_dir), committed, want_snapshots=lambda index: None)
    with serving_repairs(listening_fds, repair.accepted, security, donor.answer, config.transfer_timeout_ms / 1000):
        return _try_until(time.monotonic() + patience_ms / 1000, repair)


def _try_until(deadline_s: float, repair: _Repair) -> RepairOutcome:
    pause_s, logged = RETRY_MIN_S, ""
    while True:
        try:
            repair.attempt()
            if repair.has_repaired:
                return RepairOutcome.REPAIRED
            log.info("The repair has changed nothing: the files that a start reads seem intact")
            return RepairOutcome.NOTHING_FOUND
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


def newest_membership(data_dir: str, own: Identity) -> Membership:
    """Of those that can be read. A later one may lie behind the damage."""
    membership, index = Membership(own.members), 0
    for path in snapshot.paths(snapshots_directory(data_dir)):
        with suppress(StorageError, OSError, ValueError):
            found = snapshot.load(path)
            membership, index = Membership.decode(found.membership), found.index
            break
    later = last_membership(log_directory(data_dir), index)
    return membership if later is None else Membership.decode(later)


class _Repair:
    def __init__(
        self, config: Config, data_dir: str, cluster: Sequence[str], security: PeerSecurity, suspect: str
    ) -> None:
        """Raises StorageError, OSError."""
        own = identity.load(data_dir)
        assert own is not None, "prepared by the supervisor"
        self._config = config
        self._data_dir = data_dir
        self._log_directory, self._snapshots = log_directory(data_dir), snapshots_directory(data_dir)
        self._own = own
        self._security = security
        self._suspect = suspect
        membership = newest_membership(data_dir, own)
        self._voters = membership.voters.keys()
        self._urls = {node: url for node, url in enumerate(cluster, 1) if url} | dict(membership.members)
        self._urls.pop(own.member_id, None)
        # The files of a copy are from different times: its commit index may lie above entries that were replaced.
        self._is_trusted = not incarnation.resume(data_dir).recovering
        self._stored_commit_index = max(hard_state.commit_hint(data_dir), *self._snapshot_indexes(), 0)
        self.commit_index = self._stored_commit_index if self._is_trusted else 0
        """The entries up to it are the committed ones, as far as they can be read."""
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

    def accepted(self) -> handshake.Accepted:
        own, keys, nonce = self._own, self._security.keys, self._security.nonce()
        return handshake.Accepted(
            own.cluster_id, own.member_id, lambda: self._urls, epoch=own.epoch, keys=keys, nonce=nonce
        )

    def attempt(self) -> None:
        """Raises Unrepaired, and as reading and writing the files does."""
        lacks_segments = self._suspect == self._log_directory
        try:
            if self._is_trusted and not lacks_segments and self._fill_gaps() and self._keep_log():
                return
        except _log.CorruptLog as error:
            log.error("The log cannot be repaired in place: %s", error)
        self._replace_all()

    def _snapshot_indexes(self) -> list[int]:
        """Of the two newest."""
        return [snapshot.index_of(path) for path in snapshot.paths(self._snapshots)[:2]]

    def _require_recovery_possible(self) -> None:
        if len(self._voters) < 3:
            raise Unrepaired("the end of the log is lost, and with fewer than three voters no member can recover")
        # An error that has just passed counts too: the caller has judged the end of the log by the failed read.
        if any(path in failed_paths or has_bad_sector(path) for path in segment_files.paths(self._log_directory)[-1:]):
            # Storage that several members share may fail for a while. They must not all give up the same entries.
            whole = {offer.peer for offer in self._donors.snapshots(0, 0) if offer.has_whole_log}
            if len(whole & self._voters) < majority(len(self._voters)):
                raise Unrepaired("the disk cannot read the end of the log, and too few other voters run to replace it")

    # 1. Gaps

    def _fill_gaps(self) -> bool:
        """Replace damaged records with those of the other members.

        Return False if the others have compacted entries that a start replays. Raises CorruptLog for a lost segment.
        """
        live, snapshot_index = closed_log.live_segments(self._log_directory), max(self._snapshot_indexes(), default=0)
        for file, following in zip(live, [*live[1:], None], strict=False):
            is_replayed = following is None or following.base_index > snapshot_index + 1
            if file.revision or not (is_replayed or file.path == self._suspect):
                continue
            fill = partial(self._fill_segment, following)
            if has_bad_sector(file.path):
                is_filled = new_blocks.replace_segment(file, fill)
                self.has_repaired |= is_filled
            else:
                is_filled = fill(file, set())
            if not is_filled:
                if is_replayed:
                    return False
                _log.suspects.add(file.path)  # The running node can rewrite this one segment.
        return True

    def _fill_segment(self, following: SegmentFile | None, file: SegmentFile, bad_pages: set[int]) -> bool:
        """Fill all gaps of a segment, or of a copy that lacks `bad_pages`. Return False if one cannot be filled."""
        if following is not None:
            gaps = segment_gaps.survey(file, following.base_index - 1).gaps
            return all(self._fill(file, gap, is_active=False) for gap in gaps)
        gaps = closed_log.gaps_of_active(file, self.commit_index, bad_pages)
        may_forget = bool(bad_pages) and closed_log.ends_in_bad_page(file, bad_pages)
        if may_forget:
            self._require_recovery_possible()
        if not all(self._fill(file, gap, is_active=True) for gap in gaps):
            return False
        if may_forget:
            incarnation.begin(self._data_dir, incarnation.LOST_END)
        return True

    def _fill(self, file: SegmentFile, gap: Gap, *, is_active: bool) -> bool:
        fetched = self._donors.entries(gap.first_index, gap.last_index)
        if not fetched.is_whole:
            return False
        if gap.last_index > self.commit_index:
            # This log may have had other entries there. Equal terms of the next entry rule that out (Log Matching).
            following = self._donors.entries(gap.last_index + 1, gap.last_index + 1)
            if not following.is_whole or segment_gaps.last_term(following.records) != gap.next_term:
                return False
        if is_active and gap.end is None and closed_log.used_bytes(file, gap) != len(fetched.records.rstrip(b"\0")):
            # The damaged bytes do not end where the committed entries do, so they may have held further ones.
            self._require_recovery_possible()
            incarnation.begin(self._data_dir, incarnation.LOST_END)
        if not segment_gaps.fill(file, gap, fetched.records):
            return False
        log.info(
            "Repaired damaged entries from the other members",
            extra={"path": file.path, "first_index": gap.first_index, "last_index": gap.last_index},
        )
        self.has_repaired = True
        return True

    # 2. Snapshot and table

    def _keep_log(self) -> bool:
        """Whether the log has a usable snapshot now. False: the others have only snapshots past its end."""
        paths, fault_of = snapshot.paths(self._snapshots), partial(snapshot_fault, check_table=cache(table_fault))
        with closing(self._open_log()) as own:
            fault = fault_of(paths[0]) if paths else "there is none" * (own.first_index > 1)
            if not fault:
                return True
            log.error("The newest snapshot cannot be used: %s", fault)
            # Compaction has dropped what only a snapshot before the older one would refer to.
            first_index = max(min(self._snapshot_indexes(), default=0), own.first_index - 1, 1)
            reasons, newest_index = [], 0
            for offer in self._donors.snapshots(first_index, own.last_index):
                newest_index = max(newest_index, offer.newest_index)
                if offer.name is not None:
                    try:
                        self._adopt(offer.peer, offer.name, own)
                        return True
                    except (*FAILURES, *_UNUSABLE) as error:
                        Incoming(self._data_dir).discard()
                        reasons.append(f"node {offer.peer}: {error}")
            damaged = list(takewhile(fault_of, paths))
            older_index = snapshot.index_of(paths[len(damaged)]) if len(damaged) < len(paths) else 0
            if older_index >= own.first_index - 1:
                log.info("Removing the damaged snapshots: the log replaces them", extra={"from_index": older_index + 1})
                for path in damaged:
                    os.unlink(path)
                self.has_repaired = True
                return True
            if newest_index > own.last_index:
                return False
            raise Unrepaired("; ".join(reasons) or f"no member has offered a snapshot from entry {first_index} on")

    def _open_log(self) -> _log.Log:
        return _log.Log(
            self._log_directory,
            new_segment_id=new_segment_id,
            segment_size_bytes=self._config.segment_size_bytes,
            durable_hint=self.commit_index,
        )

    def _adopt(self, peer: int, name: str, own: _log.Log) -> None:
        """Stage a member's snapshot with its table, naming this node's segments. Opening the directory installs it."""
        staging = Incoming(self._data_dir)
        staging.discard()
        staging.begin(b"{}", {})
        # What is staged replaces the node's own, so an empty log must be gone for good.
        os.rmdir(staging.log_directory)
        sync_directory(staging.path)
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

    def _replace_all(self) -> None:
        """As a follower installs a snapshot. Its entry is committed, and so makes all of this node's obsolete."""
        last_index = closed_log.last_index_max(self._log_directory, self.commit_index) if self._is_trusted else None
        may_forget = self._is_trusted and last_index is None
        if may_forget:
            self._require_recovery_possible()
        index = max(last_index or self._stored_commit_index, 1)
        for offer in self._donors.snapshots(index, INDEX_MAX):
            if offer.name is not None and (manifest := self._receive(offer.peer, index)) is not None:
                file = HardStateFile(OsFile(hard_state_path(self._data_dir)))
                if manifest.term > file.term:
                    file.write(manifest.term, 0, file.commit)
                if may_forget:
                    incarnation.begin(self._data_dir, incarnation.LOST_END)
                self.has_repaired |= Incoming(self._data_dir).complete(manifest.index)
                return
        raise Unrepaired(f"no member has sent a snapshot from entry {index} on")

    def _receive(self, peer: int, index: int) -> Manifest | None:
        """Fetch a snapshot from `peer`. Return None if the transfer has failed or stopped making progress."""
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
