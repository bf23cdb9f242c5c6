"""Verifies every byte of a data directory, and reports each fault with its location and remedy. Changes nothing.

The directory may be a stopped node's, a running node's, or a copy. Normal traces of a power loss, a running node or
copying are notes, not faults. But a torn index or hard state slot looks like corruption, and is reported as such.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, nullcontext, suppress
from dataclasses import dataclass, field, replace

from raftchat._log import TERMS_SUFFIX, CorruptLog, LogError, NewerFormat
from raftchat._log import ForeignFile as LogForeignFile
from raftchat.backup import missing_entries, uploaded_files
from raftchat.backup.backup import OnProgress
from raftchat.backup.bucket_files import Reliance
from raftchat.backup.copies import NO_CANDIDATE, Copy, Loss
from raftchat.backup.failed_entries import TooManyFailures, replayed
from raftchat.chat.errors import BadCommand, BadEntry, EntryFailed, NewerState
from raftchat.datadir import (
    ballast,
    file_store,
    hard_state,
    identity,
    incarnation,
    incoming,
    index_file,
    lock,
    missing_segments,
    removed,
    segment_files,
    segment_records,
    snapshot,
    table_files,
)
from raftchat.datadir.bad_sectors import UNREADABLE, is_read_failure
from raftchat.datadir.errors import CorruptFile, ForeignFile, StorageError
from raftchat.datadir.lock import advice_for_folder
from raftchat.datadir.segment_files import INDEX_MAX, SegmentFile
from raftchat.datadir.segment_records import Fault, Records
from raftchat.log import author_index
from raftchat.search._runs import Damaged
from raftchat.search.index_file import IndexFile
from raftchat.table.layers import Run

OldestMessage = Callable[[bytes, Sequence[Run]], int]

FROM_PEERS = "docs/admin/troubleshooting.md tells what to do: the other members, or a backup, have what was there"
BY_ITSELF = "it is made again when the node starts"
DISPOSABLE = "it is made again when the node meets the damage, or when you remove it"
FETCHED_AGAIN = "move it away: the node fetches it from the other members; or take it from a backup"
FAILING = "this disk is failing: see docs/admin/troubleshooting.md"
COPY_AGAIN = "take another copy; what is there can be restored up to where it ends"
NOT_RESTORABLE = "take another copy, or restore what there is with --up-to-fault"
WAS_RUNNING = "if the node was writing meanwhile, this is normal; if not, entries were lost: take another copy"
RECOVERS = (
    "the node recovers from the others, docs/admin/troubleshooting.md tells how; the only voter goes on under a new"
    " epoch"
)


@dataclass(frozen=True, slots=True)
class Finding:
    """A fault, warning or note about one file."""

    path: str
    offset: int | None
    """Byte; None: the whole file."""
    reason: str
    remedy: str = ""

    def __str__(self) -> str:
        where = "" if self.offset is None else f", byte {self.offset}"
        return f"{self.path}{where}: {self.reason}" + (f" ({self.remedy})" if self.remedy else "")


@dataclass(slots=True)
class Report:
    directory: str
    files: int = 0
    bytes: int = 0
    records: int = 0
    last_index: int = 0
    """The log's last index; 0 if the log is empty or could not be read to its end."""
    last_term: int = 0
    """The term of that entry. Among surviving directories, the highest term, then index, marks the most complete."""
    copied: bool = False
    """The directory is a file-by-file copy, and may lack some of the entries written while it was made."""
    corrupt: list[Finding] = field(default_factory=list)
    """Bytes that are not what was written."""
    unreadable: list[Finding] = field(default_factory=list)
    """What could not be read or understood: permissions, a bad sector, a newer format, an entry that raises."""
    warnings: list[Finding] = field(default_factory=list)
    """A copy ends before entries that its files refer to: it was copied before they were written, or lost them."""
    notes: list[Finding] = field(default_factory=list)
    """Harmless findings."""
    in_bucket: Reliance | None = None
    """None: the team has no bucket, or a fault hides its state."""
    unrecorded: Sequence[str] = ()
    """The digests of `in_bucket.unrecorded`."""


def verify(
    directory: str,
    on_progress: OnProgress = lambda done, total: None,
    oldest_message: OldestMessage = lambda state, runs: 0,
) -> Report:
    """Read everything. Raises StorageError if the directory is no node's, OSError if it cannot be listed.

    `on_progress(bytes done, bytes in all)`. `oldest_message(a snapshot's state, its table)` returns that
    message's ID, or 0. Without it, missing oldest segments are assumed to be dropped by retention.
    """
    return _Verifier(directory, on_progress, oldest_message).run()


class _Verifier:
    def __init__(self, directory: str, on_progress: OnProgress, oldest_message: OldestMessage) -> None:
        self._directory = directory
        self._report = Report(directory)
        self._on_progress = on_progress
        self._oldest_message = oldest_message
        self._total = 0
        self._log_place = "log"
        self._found = missing_entries.Contents("")
        self._tables: dict[str, bool] = {}
        """Name of each file of the table that was checked → whether it is intact."""
        self._not_copied: list[str] = []
        """The names of the table's files that a copy's snapshots need, and lack."""
        self._snapshots_replaced = False
        """The node replaced its snapshots while the log was read, so they may be ahead of it."""

    def run(self) -> Report:
        identity.require_finished(self._directory)
        if not {identity.FILE_NAME, hard_state.FILE_NAME, "log", "snapshots"}.intersection(os.listdir(self._directory)):
            advice = advice_for_folder(self._directory)
            raise StorageError(
                f"{self._directory} is not a data directory of raft-chat: it holds no node's files{advice}"
            )
        files = _listing(self._directory)
        files.pop(ballast.FILE_NAME, None)  # It has no content.
        self._report.copied = lock.is_copy(self._directory)
        self._total = sum(files.values())
        self._identity()
        self._incarnation()
        self._removed()
        self._found.hint = hint = self._hard_state()
        snapshots_place = "snapshots"
        if not self._report.copied:  # A copy may lack any part of a snapshot that was being installed.
            self._log_place = incoming.current_path(self._directory, "log")
            snapshots_place = incoming.current_path(self._directory, "snapshots")
        places = (f"{self._log_place}/", f"{snapshots_place}/")
        log, snapshots = ([name for name in files if name.startswith(place)] for place in places)
        self._found.log_directory = self._path(self._log_place)
        self._log(log, hint)
        self._snapshots(snapshots, self._path(snapshots_place))
        self._missing_entries()
        self._uploads()
        self._apply_entries()
        for name in files:
            if name.endswith(".tmp"):
                self._note(name, None, "left over or being written; it is not part of the data")
            elif name.startswith(places):
                continue
            elif name.startswith("incoming/"):
                self._note(name, None, "being received from another node; not looked at")
            elif name.startswith(("log/", "log.", "snapshots/", "snapshots.")):
                self._note(name, None, "replaced by what was received from another node; not looked at")
        self._on_progress(self._total, self._total)
        return self._report

    # Recording findings

    def _path(self, name: str) -> str:
        return os.path.join(self._directory, name)

    def _note(self, name: str, offset: int | None, reason: str) -> None:
        self._report.notes.append(Finding(self._path(name), offset, reason))

    def _corrupt(self, name: str, offset: int | None, reason: str, remedy: str = FROM_PEERS) -> None:
        self._report.corrupt.append(Finding(self._path(name), offset, reason, remedy))

    @contextmanager
    def _recording_errors(self, name: str, remedy: str = FROM_PEERS) -> Iterator[None]:
        """Record errors in reading a file as findings. A file that has disappeared was no longer needed."""
        path = self._path(name)
        try:
            yield
        except CorruptFile as error:
            self._report.corrupt.append(Finding(error.path, None, error.reason))
        except NewerFormat as error:
            if segment_files.has_corrupt_version(error.path):
                self._report.corrupt.append(Finding(error.path, error.offset, segment_files.BAD_CHECKSUM, remedy))
            else:
                newer = Finding(error.path, error.offset, error.reason, "start the newer version")
                self._report.unreadable.append(newer)
        except LogForeignFile as error:
            # A wrong name means a foreign file; a wrong magic means a corrupt segment.
            found = self._report.unreadable if error.offset is None else self._report.corrupt
            found.append(
                Finding(error.path, error.offset, error.reason, "move it away" if error.offset is None else remedy)
            )
        except LogError as error:
            if error.reason == UNREADABLE:
                self._report.unreadable.append(Finding(error.path, error.offset, UNREADABLE, FAILING))
            else:
                self._report.corrupt.append(Finding(error.path, error.offset, error.reason, remedy))
        except ForeignFile as error:
            self._report.corrupt.append(Finding(path, None, str(error).removeprefix(f"{path}: "), remedy))
        except StorageError as error:
            self._report.unreadable.append(Finding(path, None, str(error).removeprefix(f"{path}: ")))
        except FileNotFoundError:
            self._note(name, None, "was removed during verification")
        except OSError as error:
            advice = FAILING if is_read_failure(error) else ""
            self._report.unreadable.append(Finding(path, None, error.strerror or str(error), advice))

    def _count(self, count: int) -> None:
        self._report.bytes += count
        self._on_progress(min(self._report.bytes, self._total), self._total)

    def _read(self, name: str) -> bytes:
        with open(self._path(name), "rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            data = file.read()
        self._report.files += 1
        self._count(len(data))
        return data

    # Checking each file

    def _identity(self) -> None:
        path = self._path(identity.FILE_NAME)
        with self._recording_errors(identity.FILE_NAME):
            if not os.path.lexists(path):
                raise CorruptFile(path, "the file is missing; put it back from a backup of this node")
            identity.decode(self._read(identity.FILE_NAME), path)

    def _incarnation(self) -> None:
        """The file does not exist before the first start."""
        name = incarnation.FILE_NAME
        if os.path.lexists(self._path(name)):
            with self._recording_errors(name):
                try:
                    incarnation.decode(self._read(name))
                except ValueError as error:
                    self._corrupt(name, None, str(error), RECOVERS)

    def _removed(self) -> None:
        name = removed.FILE_NAME
        path = self._path(name)
        if os.path.lexists(path):
            with self._recording_errors(name):
                index = removed.decode(self._read(name), path)
                if url := removed.recovered_at(self._directory):
                    self._note(name, None, f"after `raft-chat recover`, the chat goes on without this node at {url}")
                else:
                    self._note(name, None, f"this node was removed from its cluster, as of entry {index}")

    def _hard_state(self) -> int:
        """Returns the commit hint, 0 if it cannot be trusted."""
        name = hard_state.FILE_NAME
        path = self._path(name)
        with self._recording_errors(name):
            if not os.path.lexists(path):
                raise CorruptFile(path, f"the file is missing, {hard_state.ADVICE}")
            for _ in range(2):  # A running node may just be writing one slot.
                data = self._read(name)
                slots = hard_state.slots(data, path)
                if None not in slots:
                    break
            valid = [slot for slot in slots if slot is not None]
            if not valid:
                raise CorruptFile(path, f"neither copy of term and vote can be read, {hard_state.ADVICE}")
            if len(valid) < 2:
                offset = slots.index(None) * hard_state.SLOT_STRIDE_BYTES
                self._corrupt(name, offset, "one of the two copies of term and vote cannot be read", BY_ITSELF)
            elif valid[0].sequence == valid[1].sequence and valid[0] != valid[1]:
                raise CorruptFile(path, f"the two copies of term and vote contradict each other, {hard_state.ADVICE}")
            return max(valid).commit
        return 0

    def _log(self, names: list[str], hint: int) -> None:
        files: list[SegmentFile] = []
        for name in names:
            if segment_files.is_segment(name):
                with self._recording_errors(name):
                    files.append(segment_files.read_header(self._path(name)))
        live: list[SegmentFile] = []
        with self._recording_errors("log"):
            try:
                live, _ = segment_files.chain(files)
            except CorruptLog as error:
                if not self._report.copied:
                    raise
                self._note(
                    f"{self._log_place}/{os.path.basename(error.path)}", None, f"{error.reason}: it was not copied"
                )
        if hint and not names and not self._report.copied:
            self._corrupt("log", None, f"entry {hint} was committed here, but there is no log")
        self._found.files, self._found.live = files, live
        if live and live[-1].revision:  # As after a snapshot was received.
            self._report.last_index, self._report.last_term = live[-1].last_index, live[-1].last_term
        places = {file.path: at for at, file in enumerate(live)}
        for file in files:
            with self._recording_errors(f"{self._log_place}/{file.name}"):
                self._segment(file, live, places.get(file.path, -1), hint)
        for name in names:
            if name.endswith(TERMS_SUFFIX):
                self._term_index(name)
            elif name.endswith(author_index.AUTHORS_SUFFIX):
                self._author_index(name)
            elif name.endswith(".idx"):
                self._index(name, {file.name: file for file in files})

    def _segment(self, file: SegmentFile, live: list[SegmentFile], at: int, hint: int) -> None:
        """`at`: the file's position in `live`; negative for an obsolete segment."""
        name = f"{self._log_place}/{file.name}"
        self._report.files += 1
        with Records(file, on_bytes=self._count) as records:
            faults: list[Fault]
            if file.revision:
                records.forget_cache()
                faults = segment_records.check_sealed(records, file.last_index)
            elif self._report.copied:
                faults = self._copied(records, live, at)
            elif 0 <= at < len(live) - 1:
                records.forget_cache()
                faults = segment_records.check_sealed(records, live[at + 1].base_index - 1)
            else:
                active = at >= 0
                fault, dropped = segment_records.check_tail(records, hint if active else 0)
                faults = [fault] if fault else []
                if active and not fault:
                    self._report.last_index, self._report.last_term = records.place.index - 1, records.place.term
                if active and dropped and not fault:
                    reason = f"{dropped} bytes that never became durable; they do not count"
                    self._note(name, records.place.offset, reason)
            self._report.records += records.place.records
            records.finish()
        if faults:
            self._hole(file, faults[0].index)
        if records.bad_pages:
            self._report.unreadable.append(Finding(file.path, min(records.bad_pages), UNREADABLE, FAILING))
        for found in faults:
            if found.reason != UNREADABLE:
                self._corrupt(name, found.offset, f"entry {found.index}: {found.reason}")

    def _hole(self, file: SegmentFile, index: int) -> None:
        self._found.holes[file.name] = min(index, self._found.holes.get(file.name, index))

    def _copied(self, records: Records, live: Sequence[SegmentFile], at: int) -> list[Fault]:
        """A segment that may have been written while it was copied."""
        last_index = live[at + 1].base_index - 1 if 0 <= at < len(live) - 1 else INDEX_MAX
        faults, gap = segment_records.check_copied(records, last_index)
        if gap is not None:
            self._hole(records.file, gap.index)
            if at >= 0 and (at < len(live) - 1 or records.used_bytes()):
                reason = f"copied while it was written: entry {gap.index} and what follows is not in this copy"
                self._note(f"{self._log_place}/{records.file.name}", gap.offset, reason)
        return faults

    def _index(self, name: str, files: dict[str, SegmentFile]) -> None:
        segment = files.get(os.path.basename(name).removesuffix(".idx") + ".log")
        with self._recording_errors(name, BY_ITSELF):
            data = self._read(name)
            if segment is None:
                self._note(name, None, "an index without its segment")
            else:
                try:
                    index_file.check(data, self._path(name), segment.segment_id)
                except CorruptFile as error:
                    self._corrupt(name, None, error.reason, BY_ITSELF)

    def _author_index(self, name: str) -> None:
        with self._recording_errors(name, DISPOSABLE):
            # A power loss can leave it empty, and the node then writes it again.
            if (data := self._read(name)) and not author_index.is_intact(data):
                self._corrupt(name, None, "the checksum does not match", DISPOSABLE)

    def _term_index(self, name: str) -> None:
        with self._recording_errors(name, DISPOSABLE):
            try:
                IndexFile.of_bytes(self._read(name)).verify()
            except Damaged as error:
                self._corrupt(name, None, str(error), DISPOSABLE)

    def _snapshots(self, names: Sequence[str], directory: str) -> None:
        for name in names:
            if name.endswith(".snapshot"):
                self._snapshot(name)
        for name in names:
            if name.endswith(table_files.SUFFIX):
                self._table(name)
        if not self._found.snapshots:  # They may have been replaced while the log was read.
            self._snapshots_replaced = True
            for path in snapshot.paths(directory):
                if (name := os.path.relpath(path, self._directory)) not in names:
                    self._snapshot(name)

    def _snapshot(self, name: str) -> None:
        with self._recording_errors(name):
            path = self._path(name)
            found = snapshot.decode(self._read(name), path)
            oldest_message = 0
            if all([self._named_table(name, table) for table in found.tables]):  # noqa: C419  # Report each file.
                with suppress(CorruptLog):  # The node has removed them since.
                    runs = table_files.open_all(os.path.dirname(path), found.tables)
                    oldest_message = self._oldest_message(found.state, runs)
            # States and keys are large, and there may be many snapshots.
            self._found.snapshots[path] = replace(found, state=b"", keys=()), oldest_message

    def _named_table(self, snapshot_name: str, table: table_files.TableName) -> bool:
        """Whether this file of a snapshot is intact."""
        name = os.path.join(os.path.dirname(snapshot_name), table.name)
        # The node removes a snapshot before its files.
        if name not in self._tables and not os.path.lexists(self._path(name)):
            if self._report.copied:
                self._not_copied.append(name)
            elif os.path.lexists(self._path(snapshot_name)):
                self._corrupt(name, None, table_files.MISSING)
            self._tables[name] = False
        return self._table(name)

    def _table(self, name: str) -> bool:
        if name not in self._tables:
            self._tables[name] = False
            with self._recording_errors(name):
                table_files.verify(self._path(name), self._count)
                self._report.files += 1
                self._tables[name] = True
        return self._tables[name]

    def _uploads(self) -> None:
        store = file_store.FileStore(self._directory)
        if not self._report.corrupt and not self._report.unreadable:
            missing, whole_index, in_bucket, unrecorded = uploaded_files.copied_files(self._directory)
            self._report.in_bucket, self._report.unrecorded = in_bucket, unrecorded
            for path in missing:
                self._report.warnings.append(Finding(path, None, uploaded_files.MISSING, uploaded_files.COPY_AGAIN))
            self._report.notes += (Finding(store.path(each), None, uploaded_files.UNRECORDED) for each in unrecorded)
            if whole_index is not None:
                reason = f"a restore ends at entry {whole_index}: {uploaded_files.LATE}"
                self._report.warnings.append(Finding(store.directory, None, reason, "to keep them, copy files/ again"))
        for digest in store.each_hash():
            with self._recording_errors(name := f"{file_store.DIRECTORY}/{digest}"):
                if not store.is_intact(digest, self._count):
                    self._corrupt(name, None, uploaded_files.DAMAGED, FETCHED_AGAIN)
                self._report.files += 1

    def _apply_entries(self) -> None:
        """Name the entries at which a node would halt, although their bytes are intact."""
        if self._report.corrupt or self._report.unreadable:
            return
        place, failures = self._path(self._log_place), list[BadEntry]()
        try:
            copy = Copy(self._directory)
            if (candidate := next(copy.candidates(), None)) is not None and candidate.tail:
                failures = replayed(copy, candidate, candidate.last_index, (EntryFailed, BadCommand)).failures
        except BadEntry as error:
            failures = [error]
        except TooManyFailures as error:
            self._report.unreadable.append(Finding(place, None, str(error)))
        except StorageError, LogError, OSError, ValueError, NewerState:
            pass  # A running node has replaced these files, or a start names the snapshot that it cannot decode.
        self._report.unreadable += [Finding(place, None, failure.reason, failure.remedy) for failure in failures]

    # Checking for missing entries

    def _missing_entries(self) -> None:
        self._found.last_index = INDEX_MAX if self._snapshots_replaced else self._report.last_index
        if self._report.copied:
            with suppress(StorageError):  # A bad identity is already reported.
                self._copy(Copy(self._directory))
        elif not self._report.corrupt and all(each.remedy != FAILING for each in self._report.unreadable):
            for loss in missing_entries.in_original(self._found):
                self._lost(loss, missing_segments.REMEDY)

    def _copy(self, copy: Copy) -> None:
        report, extent = self._report, missing_entries.in_copy(copy, self._found)
        report.last_index, report.last_term = (extent.last_index, extent.last_term) if extent else (0, 0)
        for name in self._not_copied:
            if extent is None:
                self._corrupt(name, None, table_files.MISSING, NOT_RESTORABLE)
            else:
                self._note(name, None, "it was not copied, so a restore uses a snapshot that does not name it")
        if extent is None:
            if not report.corrupt:
                remedy = "nothing can be restored from this copy: take another one"
                self._lost(Loss(self._directory, NO_CANDIDATE), remedy)
            return
        if not report.corrupt:  # Otherwise the corruption explains these losses.
            for loss in extent.lost:
                self._lost(loss, COPY_AGAIN)
        if extent.later_references:
            more = "; ".join(f"{os.path.basename(loss.path)} {loss.reason}" for loss in extent.later_references)
            reason = f"this copy ends with entry {extent.last_index}, but its files refer to later entries: {more}"
            report.warnings.append(Finding(self._directory, None, reason, WAS_RUNNING))

    def _lost(self, loss: Loss, remedy: str) -> None:
        self._report.corrupt.append(Finding(loss.path, None, loss.reason, remedy))


def _listing(directory: str) -> dict[str, int]:
    """Files below a directory: relative name → size in bytes. What a running node removes meanwhile may be left out.
    Raises OSError."""
    found = {}
    pending = [""]
    while pending:
        below = pending.pop()
        gone = suppress(FileNotFoundError) if below else nullcontext()
        with gone, os.scandir(os.path.join(directory, below)) as entries:
            for entry in sorted(entries, key=lambda entry: entry.name):
                name = os.path.join(below, entry.name)
                if entry.is_dir(follow_symlinks=False):
                    pending.append(name)
                else:
                    with suppress(FileNotFoundError):
                        found[name] = entry.stat(follow_symlinks=False).st_size
    return found
