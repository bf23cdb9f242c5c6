"""Opens a data directory: loads, checks and repairs hard state, snapshot and log.

Errors of the log become exit codes with remedies. Old messages are not read: state starts from a snapshot, and each of
its users replays the later entries.
"""

from __future__ import annotations

import contextlib
import logging
import os
import time
from collections.abc import Iterator
from dataclasses import replace

from msgspec import Struct

from raftchat import _log
from raftchat.chat.errors import NewerState
from raftchat.chat.messages.keys import Keys
from raftchat.chat.snapshot_references import references_of
from raftchat.chat.state import ChatState
from raftchat.config import MIB, Config
from raftchat.console.exits import CANNOT_START, CORRUPT, Damaged, NodeFailed
from raftchat.datadir import ballast, identity, incarnation, incoming, segment_files, table_files
from raftchat.datadir import snapshot as snapshots
from raftchat.datadir.bad_sectors import has_bad_sector
from raftchat.datadir.errors import DISK_FULL, CorruptFile, ForeignFile, StorageError
from raftchat.datadir.hard_state import HardStateFile, OsFile
from raftchat.datadir.identity import Identity
from raftchat.datadir.incarnation import Incarnation
from raftchat.datadir.ownership import as_node_failure, hard_state_path, log_directory, snapshots_directory
from raftchat.datadir.reconcile import drop_cut_off, last_membership, reconcile
from raftchat.datadir.segment_files import INDEX_MAX, new_segment_id
from raftchat.maintenance.interfaces import InitialState, StoredSnapshot
from raftchat.node.missing_segments import first_message, require_oldest
from raftchat.node.takeover import entries as takeover_entries
from raftchat.node.takeover import id_gap
from raftchat.raft import HardState, Membership

log = logging.getLogger(__name__)


@contextlib.contextmanager
def _log_explained() -> Iterator[None]:
    """Convert errors of the log to NodeFailed."""
    try:
        yield
    except _log.CorruptLog as error:
        raise Damaged(str(error), error.path) from error
    except _log.NewerFormat as error:
        if segment_files.has_corrupt_version(error.path):
            raise Damaged(f"{error.path}, byte 0: {segment_files.BAD_CHECKSUM}", error.path) from error
        raise NodeFailed(CANNOT_START, str(error)) from error
    except _log.LogError as error:
        if segment_files.is_damaged_header(error):
            raise Damaged(str(error), error.path, code=CANNOT_START) from error
        raise NodeFailed(CANNOT_START, str(error)) from error


class OpenDirectory(Struct):
    identity: Identity
    log: _log.Log
    hard_state_file: HardStateFile
    hard_state: HardState
    history: list[tuple[int, Membership]]
    """The memberships, each with the index of its entry."""
    life: Incarnation
    start: InitialState
    """The initial state of the maintenance thread."""

    def summary(self) -> dict[str, object]:
        """Fields for the start-up log line."""
        recovery = self.log.recovery
        return {
            "members": dict(self.history[-1][1].members),
            "last_index": self.log.last_index,
            "snapshot_index": self.taken.index if self.taken else 0,
            "torn_tail_cut": recovery is not None and recovery.torn,
            "incarnation": f"{self.life.incarnation:016x}",
        }

    @property
    def taken(self) -> StoredSnapshot | None:
        """The snapshot that was loaded."""
        return self.start.snapshots[-1] if self.start.snapshots else None


def open_directory(config: Config, data_dir: str) -> OpenDirectory:
    """Read a prepared directory, checking and repairing as docs/dev/log-format.md tells. Raises NodeFailed."""
    try:
        return _open(config, data_dir)
    except NodeFailed as error:
        cause = error.__cause__
        if not isinstance(cause, OSError) or cause.errno not in DISK_FULL:
            raise
        if incoming.drop_stale(data_dir, INDEX_MAX):
            log.warning("The disk is full: removed a partly received snapshot to make room to start")
            return open_directory(config, data_dir)
        if not ballast.make_room(data_dir):
            size = f"{config.segment_size_bytes / MIB:g} MiB"
            remedy = f"the log grows by segments of {size}: make room for one, or set --segment-size"
            raise NodeFailed(error.code, f"{error}; {remedy}") from cause
        log.warning("The disk is full: released the ballast to make room to start")
        return _open(config, data_dir)


def _open(config: Config, data_dir: str) -> OpenDirectory:
    with as_node_failure(data_dir), _log_explained():
        own_identity = identity.load(data_dir)
        assert own_identity is not None, "prepared by the supervisor"
        with contextlib.suppress(FileNotFoundError):
            os.unlink(os.path.join(data_dir, identity.RESTORING))  # Left by a restore killed at its very end.
        own = incarnation.resume(data_dir)
        if own.recovering == incarnation.MAKES_ROOM:
            incoming.remove_replaced(data_dir)
            own = incarnation.begin(data_dir, incarnation.MADE_ROOM)
        installed = incoming.install(data_dir)
        if installed is not None:
            log.info("Installed the received snapshot", extra={"index": installed})
        start, bad = _load_snapshot(config, data_dir, own_identity)
        file = HardStateFile(OsFile(hard_state_path(data_dir)))
        if file.repaired:
            log.warning("One copy of term and vote was unreadable: repaired", extra={"path": hard_state_path(data_dir)})
        if own_identity.takeover is not None:
            # Finish first: `recover` has already opened the log, and the checks below take a partial ID gap for damage.
            _finish_takeover(config, data_dir, file, own_identity, own, start)
            return _open(config, data_dir)
        if own.recovering:
            drop_cut_off(log_directory(data_dir), first_message(start.state) or start.state.applied_index + 1)
        # A copy may lack committed entries. If there are other voters, they supply them.
        # A received snapshot may be from the time when this node was the only voter, so it does not tell.
        catches_up = own.recovering in incarnation.BEGAN_EMPTY or (
            own.recovering and _has_other_voters(data_dir, start, own_identity.member_id)
        )
        if catches_up and (useless := reconcile(log_directory(data_dir), snapshots_directory(data_dir))):
            log.warning(
                "Files were copied at different times; the other members will replace those that do not match: %s",
                ", ".join(useless),
            )
            start, bad = _load_snapshot(config, data_dir, own_identity)
        taken = start.snapshots[-1] if start.snapshots else None
        durable_index = max(0 if catches_up else file.commit, taken.index if taken else 0)
        opened = _open_log(config, data_dir, durable_index)
        start.log_time_ms = opened.last_time_ms
        _require_contiguous(data_dir, opened, taken, bad)
        # A received snapshot may be older than the one by which the sender dropped segments. The log follows.
        if taken and installed is None:
            require_oldest(log_directory(data_dir), opened, start.state, taken.path)
        for path in bad:
            os.unlink(path)
        if os.path.isdir(snapshots_directory(data_dir)):
            # The table's files that no snapshot names, such as half a merge, may be large.
            snapshots.prune(snapshots_directory(data_dir), spare=snapshots.paths(snapshots_directory(data_dir)))
        _remove_orphans(log_directory(data_dir))
        index = start.state.applied_index
        history = [(index, Membership.decode(start.membership))]
        for entry in opened.find_kind(_log.KIND_MEMBERSHIP, index + 1):
            history.append((entry.index, Membership.decode(entry.value)))
        # If the hint was copied after the log, another leader may have replaced the log's end in between.
        hint = 0 if catches_up and opened.last_term < file.term else min(file.commit, opened.last_index)
        # What a snapshot holds was committed.
        hard = HardState(file.term, file.vote, max(hint, index))
        alone = not catches_up and all(
            membership.voters.keys() == {own_identity.member_id} for _, membership in history
        )
        if own.recovering and alone:
            own_identity, own = _continue_as_sole_voter(data_dir, own_identity, own)
        if incoming.drop_stale(data_dir, hard.commit):
            log.info("Removed a partly received snapshot that is not needed any more")
        return OpenDirectory(own_identity, opened, file, hard, history, own, start)


def _has_other_voters(data_dir: str, start: InitialState, node_id: int) -> bool:
    """By the snapshot or by the log: a cluster of one may have grown since its last snapshot."""
    if Membership.decode(start.membership).voters.keys() != {node_id}:
        return True
    later = last_membership(log_directory(data_dir), start.state.applied_index)
    return later is not None and Membership.decode(later).voters.keys() != {node_id}


def _open_log(config: Config, data_dir: str, durable_hint: int) -> _log.Log:
    opened = _log.Log(
        log_directory(data_dir),
        new_segment_id=new_segment_id,
        segment_size_bytes=config.segment_size_bytes,
        durable_hint=durable_hint,
    )
    if (tail := opened.recovery) is not None and tail.torn:
        log.warning(
            "Cut a tail that was never durable",
            extra={"path": tail.path, "offset": tail.offset, "dropped_bytes": tail.dropped_bytes},
        )
    return opened


def _finish_takeover(
    config: Config, data_dir: str, file: HardStateFile, own_identity: Identity, own: Incarnation, start: InitialState
) -> None:
    """Carry out what `raft-chat recover` has decided. Each step can be repeated after a crash."""
    plan = own_identity.takeover
    assert plan is not None
    incoming.drop_stale(data_dir, INDEX_MAX)
    with contextlib.closing(_open_log(config, data_dir, plan.kept_index)) as opened:
        if not plan.gap:
            takeover_entries.append(opened, file, own_identity)
    if plan.gap:
        start.keys = Keys(config) if start.keys is None else start.keys
        id_gap.insert(data_dir, plan.kept_index, plan.gap)
        with contextlib.closing(_open_log(config, data_dir, plan.kept_index)) as opened:
            if opened.last_index == plan.kept_index + plan.gap:
                id_gap.write_snapshot(data_dir, opened, own_identity, start)
            takeover_entries.append(opened, file, own_identity)
            opened.roll()
            id_gap.write_snapshot(data_dir, opened, own_identity, start)
        snapshots.prune(snapshots_directory(data_dir))
    incarnation.end_recovery(data_dir, own)
    identity.store(data_dir, replace(own_identity, takeover=None))


def _continue_as_sole_voter(data_dir: str, own_identity: Identity, own: Incarnation) -> tuple[Identity, Incarnation]:
    """End the recovery of the only voter, which has no member to recover from.

    Only clients depend on what it may have lost. A new epoch tells them that earlier IDs may be invalid.
    """
    own_identity = identity.for_copy(own_identity, max(own_identity.epoch + 1, int(time.time())))
    identity.store(data_dir, own_identity)
    log.warning(
        "The only voter of its cluster goes on under a new epoch, as it may lack what was acknowledged: %s",
        own.recovering,
        extra={"epoch": own_identity.epoch},
    )
    return own_identity, incarnation.end_recovery(data_dir, own)


def _load_snapshot(config: Config, data_dir: str, own_identity: Identity) -> tuple[InitialState, dict[str, Exception]]:
    """Load the newest intact snapshot. Also return the faults of newer ones, by their paths."""
    bad: dict[str, Exception] = {}
    paths = snapshots.paths(snapshots_directory(data_dir))
    for number, path in enumerate(paths):
        try:
            snapshot = snapshots.load(path)
            runs = table_files.open_all(os.path.dirname(path), snapshot.tables)
            table_files.check_newest(runs)
            state = ChatState.decode(snapshot.state, runs)
            Membership.decode(snapshot.membership)
            keys = Keys.decode(snapshot.keys, config)
        except NewerState as error:
            raise StorageError(f"{path}: {error}") from error
        except (CorruptFile, ForeignFile, _log.CorruptLog, ValueError) as error:
            log.warning("A snapshot cannot be used, trying an older one: %s", error, extra={"path": path})
            if table_files.is_damage(error) and str(error) not in map(str, bad.values()):
                has_bad_sector(error.path)  # Reading it notes a failing disk, before the file is removed.
            bad[path] = error
            continue
        if snapshot.cluster_id != own_identity.cluster_id or snapshot.epoch > own_identity.epoch:
            raise StorageError(
                f"{path} is from the cluster {snapshot.cluster_id}, epoch {snapshot.epoch}, and this directory from "
                f"{own_identity.cluster_id}, epoch {own_identity.epoch}; put back what was there, or use another "
                "--data-dir"
            )
        newest = StoredSnapshot(
            snapshot.index, snapshot.term, snapshot.time_ms, snapshot.membership, path, references_of(state)
        )
        older, surplus = paths[number + 1 : number + 2], paths[number + 2 :]
        known = [*(StoredSnapshot(_index_of(path), 0, 0, b"", path) for path in older), newest]
        return InitialState(state, snapshot.membership, known, surplus, keys), bad
    if bad:
        log.warning("No snapshot can be used: replaying the whole log")
    return InitialState(ChatState(), Membership(own_identity.members).encode()), bad


def _index_of(path: str) -> int:
    return int(os.path.basename(path).partition("-")[0])


def _require_contiguous(
    data_dir: str, opened: _log.Log, taken: StoredSnapshot | None, bad: dict[str, Exception]
) -> None:
    """Raise NodeFailed unless the log continues where the snapshot ends."""
    index = taken.index if taken else 0
    remedy = (
        f"put the files of {snapshots_directory(data_dir)} back from a backup of this node, restore a backup with "
        "`raft-chat restore`, or, in a cluster with other members, start this one with an empty directory: it recovers"
    )
    if index < opened.first_index - 1:
        if damage := next(filter(table_files.is_damage, bad.values()), None):
            raise Damaged(table_files.explained(damage), damage.path)
        have = f"the newest snapshot is of entry {index}" if taken else "there is no snapshot that can be used"
        raise Damaged(
            f"{data_dir}: the log holds all entries only from {opened.first_index} on, what came before is in a "
            f"snapshot, and {have}; {remedy}"
        )
    if taken and opened.term_at(index) != taken.term:
        raise NodeFailed(
            CORRUPT,
            f"{taken.path} is of entry {index} in term {taken.term}, but the log's entry is of term "
            f"{opened.term_at(index)}: they do not belong together; {remedy}",
        )


def _remove_orphans(directory: str) -> None:
    """Delete index files whose segment is gone."""
    names = set(os.listdir(directory))
    for name in names:
        if name.endswith(".idx") and name.partition(".")[0] + ".log" not in names:
            os.unlink(os.path.join(directory, name))
