"""Builds a view of a damaged copy without its unreadable records: a directory of symlinks and repaired segments.

`backup/copies.py` reads the view like any copy. It is based on one snapshot. The entries that the snapshot covers may
have gaps, because their effect is known. If `identity` is lost, the snapshots supply cluster id and epoch; a restore
creates a new identity anyway. `recount.py` counts the missing messages.
"""

from __future__ import annotations

import os
import shutil
from collections.abc import Sequence
from dataclasses import dataclass, field, replace

import xxhash

from raftchat._log import LogError, NewerFormat
from raftchat.backup import segment_repair, table_repair
from raftchat.backup.copies import table_fault
from raftchat.backup.segment_repair import Gap, RepairedSegment
from raftchat.backup.table_repair import LostKeys
from raftchat.datadir import hard_state, identity, incoming, lock, lock_file, segment_files, snapshot
from raftchat.datadir.errors import CorruptFile, StorageError
from raftchat.datadir.identity import Identity
from raftchat.datadir.lock import advice_for_folder
from raftchat.datadir.segment_files import INDEX_MAX, SegmentFile
from raftchat.datadir.snapshot import SegmentName

UNKNOWN_EPOCH = 2**32
"""The old epoch if no file records it: greater than any that a restore has chosen."""


def identity_of(source: str, *, incomplete: bool) -> tuple[Identity, str]:
    """The copy's identity, and why the file `identity` was unusable ("" if it was usable).

    Raises OSError, and StorageError if `source` is no data directory. A missing file, as after an interrupted backup,
    raises StorageError unless `incomplete` is set.
    """
    path = os.path.join(source, identity.FILE_NAME)
    try:
        found = identity.load(source)
        reason = f"{path}: the file is missing"
    except CorruptFile as error:
        found, reason = None, f"{path}: {error.reason.partition(';')[0]}"
    if found is not None:
        return found, ""
    directories = [os.path.join(source, _place(source, name)) for name in ("log", "snapshots")]
    if not any(map(os.path.isdir, directories)):
        advice = advice_for_folder(source)
        raise StorageError(f"{source} has no identity file: it is not a copy of a node's data directory{advice}")
    if not os.path.lexists(path) and not incomplete:
        raise StorageError(
            f"{source} has no identity file: it is not a whole copy of a node's data directory, as one that was broken "
            "off; take another copy, or restore what there is with --up-to-fault"
        )
    epochs = []
    for state_path in snapshot.paths(directories[1]):
        try:
            state = snapshot.load(state_path)
        except StorageError, OSError:
            continue
        epochs.append((state.epoch, state.cluster_id))
    epoch, cluster_id = max(epochs, default=(UNKNOWN_EPOCH, "unknown"))
    return Identity(cluster_id, 1, epoch, {}, "unknown"), reason


def snapshots(source: str) -> list[str]:
    """The paths of the copy's snapshots, newest first. Raises OSError."""
    return snapshot.paths(os.path.join(source, _place(source, "snapshots")))


def _place(source: str, name: str) -> str:
    """The relative path of `log` or `snapshots`, as `copies.Copy` finds it."""
    return name if lock.is_copy(source) else incoming.current_path(source, name)


@dataclass(slots=True)
class CopyView:
    """A directory that can be read in place of a copy. Its files are links, so the copy has to stay."""

    source: str
    path: str
    gaps: list[Gap] = field(default_factory=list)
    """What could not be read, in order."""
    unknown: list[str] = field(default_factory=list)
    """Unreadable segments whose range of entries is unknown."""
    lost_keys: list[LostKeys] = field(default_factory=list)
    """Of the snapshot's table."""

    def with_source_paths(self, text: str) -> str:
        """Replace the view's paths in a message by the copy's paths."""
        if self.path == self.source:
            return text
        for name in ("log", "snapshots"):
            text = text.replace(os.path.join(self.path, name), os.path.join(self.source, _place(self.source, name)))
        return text.replace(self.path, self.source)

    def posts_after(self, index: int) -> int:
        """The number of posts missing between a snapshot's `index` and the end of the log."""
        gaps = (gap for gap in self.gaps if gap.first_index > index and not gap.is_end)
        return sum(gap.last_index - gap.first_index + 1 for gap in gaps)

    def digest(self) -> str:
        """A hash of the missing entries, equal for all restores of the same copy."""
        missing = [(os.path.basename(gap.path), gap.offset, gap.first_index, gap.last_index) for gap in self.gaps]
        unknown = [os.path.basename(path) for path in self.unknown]
        return xxhash.xxh3_64_hexdigest(repr((missing, unknown, *self.lost_keys)).encode())


def unchanged(source: str, path: str, old: Identity) -> CopyView:
    """A view of the unchanged copy with the identity `old`. Raises OSError."""
    _begin(source, path, old)
    for name in ("log", "snapshots"):
        _link(os.path.join(source, _place(source, name)), os.path.join(path, name))
    return CopyView(source, path)


def repaired(source: str, path: str, old: Identity, snapshot_path: str | None) -> CopyView:
    """A view of everything readable, based on a snapshot or, with None, starting at the first entry.

    Raises StorageError if the snapshot cannot be read, LogError, OSError.
    """
    _begin(source, path, old)
    for name in ("log", "snapshots"):
        os.mkdir(os.path.join(path, name))
    covered_index, names = 0, list[SegmentName]()
    view = CopyView(source, path)
    if snapshot_path is not None:
        state = _add_snapshot(view, snapshot_path)
        covered_index, names = state.index, list(state.segments)
    log_directory = os.path.join(source, _place(source, "log"))
    files, rebuilt, view.unknown = _files(log_directory, names)
    live = _live(files)
    hint = _durable_hint(source)
    term = time_ms = 0
    for at, file in enumerate(live):
        following = live[at + 1] if at + 1 < len(live) else None
        if file.path in rebuilt:
            # The header is lost, so terms and times come from the neighbours.
            last_term = max(term, following.prev_term if following is not None else 0)
            last_time_ms = max(time_ms, following.prev_time_ms if following is not None else 0)
            file = replace(file, prev_term=term, prev_time_ms=time_ms, last_term=last_term, last_time_ms=last_time_ms)
        found = _read(file, following, covered_index, hint, rebuilt.get(file.path, file.path))
        target = os.path.join(path, "log", file.name)
        if found.gaps or file.path in rebuilt or (file.revision and found.place.records != file.records):
            found.write(target)
        else:
            _link(file.path, target)
        view.gaps += found.gaps
        if found.is_cut:
            break
        term = max(found.place.term, file.last_term)
        time_ms = max(found.place.time_ms, file.last_time_ms)
    return view


def _add_snapshot(view: CopyView, path: str) -> snapshot.Snapshot:
    """With the files of its table, repaired where necessary."""
    state, directory = snapshot.load(path), os.path.join(view.path, "snapshots")
    tables = list(state.tables)
    for at, table in enumerate(state.tables):
        table_path = os.path.join(os.path.dirname(path), table.name)
        if table_fault(table_path) is None:
            _link(table_path, os.path.join(directory, table.name))
        else:
            tables[at], lost = table_repair.repaired(table_path, table, directory)
            view.lost_keys += lost
    if tuple(tables) != state.tables:
        snapshot.write(directory, replace(state, tables=tuple(tables)))
    else:
        _link(path, os.path.join(directory, os.path.basename(path)))
    return state


def _read(
    file: SegmentFile, following: SegmentFile | None, covered_index: int, hint: int, named: str
) -> RepairedSegment:
    if not os.path.exists(file.path):
        gap = Gap(named, None, file.base_index, file.last_index, "the file is missing")
        return RepairedSegment(file, file.start, [gap])
    last_index = file.last_index
    if not file.revision:
        last_index = following.base_index - 1 if following is not None else INDEX_MAX
    return segment_repair.read(file, last_index, covered_index, hint)


def _begin(source: str, path: str, old: Identity) -> None:
    shutil.rmtree(path, ignore_errors=True)
    os.mkdir(path, 0o700)
    identity.store(path, old)
    if lock.is_copy(source):
        with open(os.path.join(path, lock_file.FILE_NAME), "w") as file:
            file.write("0 0 0\n")  # No file has inode 0, so the view counts as a copy.
    _link(os.path.join(source, hard_state.FILE_NAME), os.path.join(path, hard_state.FILE_NAME))


def _link(source: str, path: str) -> None:
    if os.path.exists(source):
        os.symlink(os.path.realpath(source), path)


def _durable_hint(source: str) -> int:
    """An index that the log held. 0 if unknown, or in a copy, which may end before its commit hint."""
    if lock.is_copy(source):
        return 0
    try:
        return hard_state.commit_hint(source)
    except StorageError, OSError:
        return 0


def _files(log_directory: str, names: Sequence[SegmentName]) -> tuple[list[SegmentFile], dict[str, str], list[str]]:
    """Returns all segments; path → the path that the snapshot names, for missing or unreadable headers that were
    rebuilt from the snapshot; and the paths of segments whose header could not be rebuilt."""
    files: list[SegmentFile] = []
    unknown: list[str] = []
    for path in segment_files.paths(log_directory):
        try:
            files.append(segment_files.read_header(path))
        except NewerFormat:
            raise
        except LogError, OSError:
            unknown.append(path)
    rebuilt = {}
    previous = 0
    for named in names:
        if not any(_covers(file, named) for file in files):
            file = _rebuild_header(log_directory, named, previous)
            files.append(file)
            rebuilt[file.path] = segment_files.path_of(log_directory, named.sequence, named.base_index, named.revision)
        previous = named.sequence
    return files, rebuilt, [path for path in unknown if path not in rebuilt]


def _covers(file: SegmentFile, name: SegmentName) -> bool:
    if file.sequence == name.sequence and file.base_index == name.base_index:
        return True
    return file.revision > 0 and file.base_index <= name.base_index and name.last_index <= file.last_index


def _rebuild_header(log_directory: str, name: SegmentName, previous: int) -> SegmentFile:
    path = segment_files.path_of(log_directory, name.sequence, name.base_index, name.revision)
    revision, size_bytes = name.revision, name.size_bytes
    if not os.path.exists(path):
        # A compacted segment may be empty.
        revision += 1
        path = segment_files.path_of(log_directory, name.sequence, name.base_index, revision)
    return SegmentFile(
        path, name.sequence, previous, name.base_index, 0, 0, name.segment_id, size_bytes, revision,
        name.last_index if revision else 0, 0, 0, 0,
    )  # fmt: skip


def _live(files: Sequence[SegmentFile]) -> list[SegmentFile]:
    """The live segments, oldest first; gaps are allowed. A segment is obsolete if a later one starts at or before
    it."""
    live: list[SegmentFile] = []
    for file in sorted(files, key=lambda file: (file.sequence, file.revision), reverse=True):
        if not live or file.base_index < live[-1].base_index:
            live.append(file)
            if not file.prev_sequence:
                break
    live.reverse()
    return live
