"""Restores a copy of a data directory (`backup/copies.py`) as a member of a new cluster.

Live records are checked and copied into compacted segments. The final state becomes a snapshot with the new membership.
A segment with one no-op entry and a second snapshot follow, because every node keeps two. The active segment is empty.
Only the chat's data remains: no old membership, no vote, and no entry that an old member could ask for.

This module chooses the recovery candidate; `directory_writer.py` writes the files.
"""

from __future__ import annotations

import os
import shutil
from collections.abc import Collection
from contextlib import closing
from dataclasses import dataclass, field, replace

from raftchat import _log
from raftchat.backup import salvage
from raftchat.backup.backup import LOST_AND_FOUND, OnProgress, require_empty
from raftchat.backup.bucket_files import Reliance
from raftchat.backup.copies import CLEAN_END, NO_CANDIDATE, Copy, Loss, RecoveryCandidate
from raftchat.backup.directory_writer import CandidateRejected, DirectoryWriter, NewCluster
from raftchat.backup.failed_entries import LeftOut, Tolerated, beside_failures
from raftchat.backup.late_files import shortened
from raftchat.backup.salvage import CopyView
from raftchat.backup.uploaded_files import LATE, copied_files, restore_files
from raftchat.chat.errors import EntryFailed
from raftchat.chat.rooms.trash import message_count
from raftchat.chat.state import ChatState
from raftchat.datadir import identity, lock, lock_file, pings, saved_options
from raftchat.datadir.errors import CorruptFile, StorageError
from raftchat.datadir.files import make_directory_durably, write_durably

_ADVICE = "acknowledged messages are lost there: restore another copy, or all that can be read with --up-to-fault"
_NOT_KEPT = "it ends before that, or its snapshots are all newer"
_NOT_REPLAYED = "the log ends before it, or a snapshot already has its effect"
_VIEW = "salvage"
"""A temporary subdirectory of the new directory."""


@dataclass(frozen=True, slots=True)
class Restored:
    """The result of a restore."""

    identity: identity.Identity
    last_index: int
    messages: int
    rooms: int
    ends_because: str
    """Why nothing after the last entry was taken."""
    faults: list[str]
    """Files of the copy that could not be used."""
    lost: list[str]
    """Evidence that the directory held more than could be read."""
    missing: int = 0
    """The number of messages before the last entry that are known to be lost."""
    lost_files: list[str] = field(default_factory=list)
    """Uploaded files that are missing or damaged in the copy."""
    left_out: int = 0
    """The number of entries at the end of the copy that were readable, and not taken."""
    ended: list[str] = field(default_factory=list)
    """What worked in the old cluster, and does not in the new one."""
    is_closed: bool = False
    without: list[LeftOut] = field(default_factory=list)
    """Entries before the last one that were not applied."""
    skipped_ids: int = 0
    """The number of IDs after the last entry that no new message gets."""
    in_bucket: Reliance | None = None
    last_time_ms: int = 0
    """The time of the last entry. 0: it has none."""

    @property
    def is_whole(self) -> bool:
        """Whether all of the copy was intact, and was taken."""
        return not (self.faults or self.lost or self.lost_files or self.left_out or self.without)


def restore(
    source: str,
    data_dir: str,
    cluster: NewCluster,
    on_progress: OnProgress = lambda done, total: None,
    *,
    up_to_fault: bool = False,
    up_to_entry: int | None = None,
    without: Collection[int] = (),
) -> Restored:
    """Durable on return. Raises StorageError, CorruptFile, LogError, OSError, BadEntry; then `data_dir` has no
    identity, and the call may be repeated.

    `on_progress(bytes done, bytes in all)`. `up_to_fault`: accept the loss of entries that were provably durable.
    `up_to_entry`: the last entry to take. None: all, except what came too late for its files (`late_files.py`).
    `without`: the indexes of entries to leave out. `up_to_fault` adds those that raise (`failed_entries.py`).
    """
    old, identity_fault = salvage.identity_of(source, incomplete=up_to_fault)
    inside, outside = sorted((os.path.realpath(source) + os.sep, os.path.realpath(data_dir) + os.sep), key=len)
    if outside.startswith(inside):
        raise StorageError(
            f"{data_dir} and {source} lie within each other; choose another --data-dir, or move the copy away first"
        )
    epoch = cluster.choose_epoch(old.epoch)
    if epoch <= old.epoch:
        raise StorageError(f"the epoch must be greater than that of the copy, {old.epoch}")
    _require_free(data_dir)
    make_directory_durably(data_dir)
    with closing(lock.DirectoryLock(data_dir)):
        marker = os.path.join(data_dir, identity.RESTORING)
        write_durably(marker, b"A restore is under way here, or was broken off: give the command again.\n")
        tolerated = (EntryFailed,) if up_to_fault else ()
        attempts = _Attempts(source, data_dir, cluster, old, epoch, on_progress, without, tolerated)
        try:
            restored = attempts.lossless(identity_fault, up_to_entry, up_to_fault=up_to_fault) or attempts.salvaged()
            if up_to_entry not in (None, restored.last_index):
                raise StorageError(f"{source} cannot be restored up to entry {up_to_entry}: {_NOT_KEPT}")
            if unmet := set(without).difference(entry.index for entry in restored.without):
                raise StorageError(f"{source}: entry {min(unmet)} cannot be left out: {_NOT_REPLAYED}")
        finally:
            shutil.rmtree(os.path.join(data_dir, _VIEW), ignore_errors=True)
        lost_files, in_bucket = restore_files(source, data_dir, attempts.state, on_progress, up_to_fault=up_to_fault)
        restored = replace(restored, lost_files=lost_files, in_bucket=in_bucket)
        if not cluster.is_import:  # Before the identity, so that no node can start without these files.
            pings.pause(data_dir)
            saved_options.copy(source, data_dir, saved_options.FORMER)
        identity.store(data_dir, restored.identity)
        os.unlink(marker)
        return restored


def _require_free(data_dir: str) -> None:
    """Raises StorageError unless the directory is empty or left by an interrupted restore."""
    if os.path.isdir(data_dir):
        names = set(os.listdir(data_dir)) - {LOST_AND_FOUND}
        if names <= {lock_file.FILE_NAME, identity.RESTORING + ".tmp"} or (
            identity.RESTORING in names and identity.FILE_NAME not in names
        ):
            return
    require_empty(data_dir)


class _Attempts:
    """Tries recovery candidates until one gives a state that matches its segments."""

    def __init__(
        self,
        source: str,
        data_dir: str,
        cluster: NewCluster,
        old: identity.Identity,
        epoch: int,
        on_progress: OnProgress,
        without: Collection[int],
        tolerated: Tolerated,
    ) -> None:
        self._without = without
        self._tolerated = tolerated
        self._source = source
        self._data_dir = data_dir
        self._cluster = cluster
        self._old = old
        self._epoch = epoch
        self._on_progress = on_progress
        self._view = os.path.join(data_dir, _VIEW)
        self._faults: list[str] = []
        self._rejections: list[str] = []
        self.state = ChatState()
        """That of the restored directory."""

    def lossless(self, identity_fault: str, up_to_entry: int | None, *, up_to_fault: bool) -> Restored | None:
        """Restore without loss; None if that fails and `up_to_fault` is set.

        `identity_fault`: why the file `identity` is unusable, or empty.
        """
        view = (
            salvage.unchanged(self._source, self._view, self._old)
            if identity_fault
            else CopyView(self._source, self._source)
        )
        copy = Copy(view.path)
        self._faults = [identity_fault] if identity_fault else []
        self._faults += map(view.with_source_paths, copy.faults)
        index = copied_files(self._source).whole_index if up_to_entry is None else up_to_entry
        because = LATE if up_to_entry is None else "as asked"
        if index is not None and (restored := self._up_to(view, copy, index, because)) is not None:
            return restored
        refused: list[Loss] = []
        newest = 0
        for candidate in copy.candidates():
            newest = max(newest, candidate.snapshot_index)
            if up_to_fault and (candidate.last_index < newest or candidate.ends_because != CLEAN_END):
                continue  # Salvaging may recover later entries.
            if candidate.lost:
                refused = refused or candidate.lost
            elif (restored := self._try(view, copy, candidate)) is not None:
                return restored
        if up_to_fault:
            return None
        if refused:
            raise CorruptFile(view.with_source_paths(refused[0].path), f"{refused[0].reason}; {_ADVICE}")
        raise self._failure(f"; {_ADVICE}" if self._rejections or copy.has_damaged_table else "")

    def _up_to(self, view: CopyView, copy: Copy, index: int, because: str) -> Restored | None:
        """Restore the copy only up to entry `index`. Return None if no candidate can end there."""
        for candidate in copy.candidates():
            short = None if candidate.lost else shortened(copy, candidate, index, because)
            if short is not None and (restored := self._try(view, copy, short)) is not None:
                return replace(restored, left_out=candidate.last_index - index)
        return None

    def salvaged(self) -> Restored:
        """Restore everything readable, starting from the newest usable snapshot."""
        for path in [*salvage.snapshots(self._source), None]:
            try:
                view = salvage.repaired(self._source, self._view, self._old, path)
            except StorageError:
                continue  # That snapshot cannot be read, and is among the faults.
            copy = Copy(view.path)
            for candidate in copy.candidates():
                # The segments were repaired for this snapshot, so they do not suit a candidate that starts earlier.
                if (candidate.snapshot is None) == (path is None):
                    restored = self._try(view, copy, candidate, incomplete=True)
                    if restored is not None:
                        return restored
        raise self._failure()

    def _failure(self, advice: str = "") -> CorruptFile:
        reasons = "; ".join(dict.fromkeys([*self._faults, *self._rejections])) or NO_CANDIDATE
        return CorruptFile(self._source, f"this copy cannot be restored: {reasons}{advice}")

    def _try(
        self, view: CopyView, copy: Copy, candidate: RecoveryCandidate, *, incomplete: bool = False
    ) -> Restored | None:
        """Write the new directory from one candidate. Return None if the candidate was rejected."""
        restored, _ = beside_failures(
            lambda failed: self._write(view, copy, candidate, sorted({*self._without, *failed}), incomplete=incomplete),
            self._tolerated,
        )
        return restored

    def _write(
        self, view: CopyView, copy: Copy, candidate: RecoveryCandidate, without: list[int], *, incomplete: bool
    ) -> Restored | None:
        old = self._old
        # Members that lack different entries must get different cluster ids.
        if without:
            old = replace(old, cluster_id=f"{old.cluster_id} without {without}")
        if view.gaps or view.unknown or view.lost_keys:
            old = replace(old, cluster_id=f"{old.cluster_id} {view.digest()}")
        cluster = self._cluster
        new = identity.restored(
            old,
            cluster.member_id,
            cluster.urls,
            self._epoch,
            candidate.last_index,
            candidate.last_term,
            retention=cluster.retention,
        )
        gaps = view.gaps if incomplete else None
        directory = DirectoryWriter(
            self._data_dir,
            copy,
            candidate,
            cluster,
            new,
            self._on_progress,
            gaps=gaps,
            lost_keys=view.lost_keys,
            without=without,
        )
        try:
            self.state = state = directory.make()
        except (CandidateRejected, _log.CorruptLog) as error:
            self._rejections.append(view.with_source_paths(str(error)))
            return None
        missing = directory.missing + view.posts_after(candidate.snapshot_index)
        lost = [str(gap) for gap in view.gaps if gap.offset is not None or missing]
        lost += [f"{path}: nothing of it can be read" for path in view.unknown]
        lost += directory.lost_rows
        lost += [view.with_source_paths(str(loss)) for loss in candidate.lost]
        ends_because = (
            str(view.gaps[-1]) if view.gaps and view.gaps[-1].is_end else view.with_source_paths(candidate.ends_because)
        )
        return Restored(
            directory.identity,
            candidate.last_index,
            sum(message_count(state, key) for key in state.rooms),
            len(state.rooms),
            ends_because,
            self._faults,
            lost,
            max(missing, 0),
            ended=directory.ended,
            is_closed=state.openness.is_closed(state),
            without=directory.without,
            skipped_ids=directory.skipped_ids,
            last_time_ms=candidate.last_time_ms,
        )
