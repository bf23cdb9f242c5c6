"""Writes a data directory as JSON Lines (docs/admin/export-format.md), with a folder of files beside it."""

from __future__ import annotations

import heapq
import logging
import os
import shutil
from bisect import bisect_right
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing
from functools import cache, lru_cache, partial
from operator import itemgetter
from pathlib import Path
from typing import Any, NamedTuple

import orjson

from raftchat import _log
from raftchat.backup.backup import ATTEMPTS, OnProgress
from raftchat.backup.bucket_files import absent_files
from raftchat.backup.copies import CLEAN_END, NO_CANDIDATE, Copy, RecoveryCandidate
from raftchat.backup.failed_entries import LeftOut, replayed
from raftchat.backup.late_files import shortened
from raftchat.backup.uploaded_files import LATE, copied_files
from raftchat.chat.accounts.accounts import Account
from raftchat.chat.errors import EntryFailed, NewerState
from raftchat.chat.events import AccountExported, Exported, MessageExported, RoomExported, TeamExported
from raftchat.chat.messages.rendering import name_json, render_messages
from raftchat.chat.rooms.lines import account_key
from raftchat.chat.rooms.visibility import people_seen_by
from raftchat.chat.settings.declared import PersonSettings, RoomSettings, TeamSettings
from raftchat.chat.state import ChatState
from raftchat.common.units import TIME_MAX_MS, rfc3339
from raftchat.datadir import segment_files, snapshot
from raftchat.datadir.errors import CorruptFile, StorageError
from raftchat.datadir.files import sync_directory
from raftchat.import_export.exported_files import NO_ACCESS, BucketAccess, ExportedFiles
from raftchat.import_export.jsonl import VERSION
from raftchat.import_export.left_out import left_out_of, losses_in
from raftchat.import_export.lines import exported_lines
from raftchat.import_export.model import Counts, Loss
from raftchat.import_export.passwords import private_opener

log = logging.getLogger(__name__)

_BATCH_ENTRIES_MAX = 8192
_BATCH_BYTES = 4 << 20
"""The messages of one stretch of the log are rendered together. Their records have at most this size."""
_NAMES_CACHED_MAX = 1 << 16


class Written(NamedTuple):
    counts: Counts
    missing: list[str]
    """The files of which no intact copy was found."""
    left_out: list[LeftOut]
    """The entries that cannot be applied."""
    losses: list[Loss]
    """What the team has and a whole export lacks, such as hooks. Empty for the export of one reader."""


_Write = Callable[[ChatState, _log.LogReader], Written]


def files_folder(destination: str) -> Path:
    return Path(destination.removesuffix(".jsonl") + ".files")


def export(
    data_dir: str,
    destination: str,
    on_progress: OnProgress,
    *,
    seen_by: str | None = None,
    after: int = 0,
    bucket: BucketAccess = NO_ACCESS,
) -> Written:
    """Export a data directory, whose node may be running. Raises StorageError, LogError, OSError, BadEntry.

    `seen_by`: only what this account may read; empty: only public rooms. `after`: only the messages with a higher ID.
    """
    for path in (destination, files_folder(destination)):
        if os.path.lexists(path):
            raise StorageError(f"{path} exists; remove it, or choose another name")
    os.stat(os.path.dirname(destination) or ".")  # A mistyped folder must not look like a file that the node deleted.

    def write(state: ChatState, reader: _log.LogReader) -> Written:
        files = ExportedFiles(state, data_dir, bucket, on_progress)
        writer = _Export(state, reader, files, files_folder(destination), seen_by)
        if files.has_bucket:
            files.expect(digest for digest in absent_files(state, data_dir) if writer.shows(digest, after))
        return _write(writer, destination, files.report, after)

    return read_directory(data_dir, write)


def readable_rooms(state: ChatState, account: Account | None, *, is_whole: bool) -> set[bytes]:
    """Return the rooms of an export: all if it `is_whole`, else those that the account may read, or the public ones."""
    private = state.access.rooms if is_whole else state.access.of(account.id if account else 0)
    public = (state.rooms.keys() | state.my_rooms.created.keys()) - state.access.rooms.keys()
    if account is not None:
        public = {key for key in public if state.may_read(account.id, key)}
    return public | {key for key in private if not state.access.is_vacant(key)}


def read_directory(data_dir: str, write: _Write) -> Written:
    """Read a data directory, and pass its state and log to `write`.

    If a running node deletes a segment or snapshot during the read, this starts again, so `write` may run repeatedly.
    """
    failure = ""
    for _ in range(ATTEMPTS):
        if failure:
            log.info("The node has replaced some of its files, so the export starts again")
        before = _stored_paths(data_dir)
        try:
            return _read_once(data_dir, write)
        except (FileNotFoundError, CorruptFile, _log.LogError) as error:
            # A busy node always deletes something. The same error twice, in a file that stays, is lasting damage.
            after = _stored_paths(data_dir)
            if before <= after or (str(error) == failure and getattr(error, "path", None) in after):
                raise
            failure = str(error)
    raise StorageError(f"{data_dir}: the node kept replacing its files ({failure}); make a backup, and export that")


def _stored_paths(data_dir: str) -> set[str]:
    return {*segment_files.paths(os.path.join(data_dir, "log")), *snapshot.paths(os.path.join(data_dir, "snapshots"))}


def _read_once(data_dir: str, write: _Write) -> Written:
    """Pass a data directory's newest state and log to `write`. Falls back to an older snapshot if they are damaged."""
    copy = Copy(data_dir)
    failure: Exception | None = None
    for candidate in _candidates(copy):
        try:
            written = _replay_for(write, copy, candidate)
        except (CorruptFile, _log.LogError) as error:
            failure = failure or error  # In a copy of a running node, a snapshot may be ahead of the log.
            continue
        except FileNotFoundError as error:
            # If the fallback snapshot was pruned meanwhile, report the damage that caused the fallback.
            raise failure or error from None
        if candidate.ends_because != CLEAN_END and copy.is_copy:
            log.warning("The export ends at entry %d: %s", candidate.last_index, candidate.ends_because)
        return written
    raise failure or CorruptFile(data_dir, f"{NO_CANDIDATE}; `raft-chat verify` tells more")


def _candidates(copy: Copy) -> Iterator[RecoveryCandidate]:
    """The ways to read the copy without loss, in the order in which a restore tries them."""
    if copy.is_copy and (index := copied_files(copy.directory).whole_index) is not None:
        yield from filter(None, (shortened(copy, each, index, LATE) for each in copy.candidates() if not each.lost))
    yield from (each for each in copy.candidates() if not each.lost)


def _replay_for(write: _Write, copy: Copy, candidate: RecoveryCandidate) -> Written:
    with closing(_log.LogReader(copy.log_directory)) as reader:
        for segment in (*candidate.base, *candidate.tail):
            reader.add_segment(segment.sequence, segment.base_index, segment.revision)
        try:
            state, left_out, _ = replayed(copy, candidate, candidate.last_index, (EntryFailed,))
        except NewerState as error:
            raise StorageError(f"{error}; export with that version of raft-chat") from error
        return write(state, reader)._replace(left_out=left_out)


def _write(writer: _Export, destination: str, on_progress: OnProgress, after: int) -> Written:
    try:
        with open(destination + ".tmp", "wb", opener=private_opener) as file:
            for line in writer.lines(on_progress, after):
                file.write(orjson.dumps(line, option=orjson.OPT_APPEND_NEWLINE))
            file.flush()
            os.fsync(file)
        if files_folder(destination).exists():
            sync_directory(str(files_folder(destination)))
    except BaseException:
        shutil.rmtree(files_folder(destination), ignore_errors=True)
        Path(destination + ".tmp").unlink(missing_ok=True)
        raise
    os.rename(destination + ".tmp", destination)
    sync_directory(os.path.dirname(os.path.abspath(destination)))
    return Written(writer.counts(), writer.missing, [], list(losses_in(writer.left_out)))


_SETTINGS = {
    TeamExported: TeamSettings.fields(),
    AccountExported: PersonSettings.fields(),
    RoomExported: RoomSettings.fields(),
}


class _Export:
    def __init__(
        self, state: ChatState, reader: _log.LogReader, files: ExportedFiles, folder: Path, seen_by: str | None
    ) -> None:
        self._state, self._reader, self._files, self._folder = state, reader, files, folder
        self._is_whole = seen_by is None
        account = state.accounts.named(seen_by) if seen_by else None
        if seen_by and account is None:
            raise StorageError(f"there is no account {seen_by}")
        self._people = None if account is None else people_seen_by(state, account.id)
        self._key_set = readable_rooms(state, account, is_whole=self._is_whole)
        self._keys = sorted(self._key_set)
        self._messages = 0
        self._name_of = cache(partial(name_json, state))
        self._named = lru_cache(_NAMES_CACHED_MAX)(state.accounts.named)
        self._orphaned: set[int] = set()
        """The threads so far whose first message is gone."""
        self._purged: set[int] = set()
        """The messages so far that were left out because they wait for a purge."""
        self.left_out = left_out_of(state) if self._is_whole else {}
        self._copied: set[str] = set()
        self.missing: list[str] = []

    def counts(self) -> Counts:
        return Counts(len(self._accounts()), len(self._keys), self._messages, len(self._copied))

    def shows(self, digest: str, after: int) -> bool:
        """Whether a message of this export has the file."""
        references, rooms = self._state.files.references, self._state.rooms
        keys = (key for key in references.rooms_of(digest) if key in self._key_set and key in rooms)
        return any(any(references.messages_of(key, digest, max(after + 1, rooms[key].floor))) for key in keys)

    def _accounts(self) -> list[Account]:
        return [one for id, one in self._state.accounts.by_id.items() if self._people is None or id in self._people]

    def lines(self, on_progress: OnProgress, after: int) -> Iterator[dict[str, Any]]:
        state = self._state
        head = {"Export": VERSION, "ReservedNames": list(self._reserved_names()), "LeftOut": self.left_out}
        keys = [key for key in self._keys if key in state.rooms]
        total, size_bytes = sum(state.rooms[key].count for key in keys), sum(state.rooms[key].bytes for key in keys)
        messages = sum(self._count(key, after) for key in keys)
        head |= {"Covers": (after, state.applied_index), "Messages": messages, "Partial": not self._is_whole}
        team = self._line(TeamExported(head, self._is_whole, self._copy))
        yield {name: value for name, value in team.items() if name != "Groups" or self._people is None}
        for one in sorted(self._accounts(), key=lambda account: account.name):
            own = self._lines_of(account_key(one.id)) if self._is_whole else {}
            yield self._line(AccountExported({"Account": one.name}, self._is_whole, self._copy, one.id)) | own
        for key in self._keys:
            room = self._line(RoomExported({"Room": key.decode()}, self._is_whole, self._copy, key))
            yield room | self._lines_of(key)
        done = 0
        on_progress(0, size_bytes)
        for batch in self._batches(keys, after):
            posts = [(post["ID"], key, post) for key, ids in batch for post in self._posts(key, ids, after)]
            for id, key, post in sorted(posts, key=itemgetter(0)):
                if state.purges.by_id and self._waits_for_purge(post):
                    self._purged.add(id)  # Left out, because an import would never purge it.
                else:
                    yield self._message(key, id, post)
            done += sum(len(ids) for _, ids in batch)
            on_progress(size_bytes * done // max(1, total), size_bytes)
        if done != total:
            raise CorruptFile("log", f"it holds {done} of {total} messages; `raft-chat verify` tells more")

    def _lines_of(self, key: bytes) -> dict[str, Any]:
        """Return the field `Lines` of a room or an account, if it has any."""
        sees_person = (self._state.accounts.by_id if self._people is None else self._people).__contains__
        lines = exported_lines(self._state, self._reader, key, sees_person, self._key_set.__contains__)
        return {"Lines": lines} if lines else {}

    def _reserved_names(self) -> Iterator[dict[str, Any]]:
        """The names without a room that are still private, or have settings. Only a whole export may tell them."""
        state = self._state
        keys = {*state.access.rooms, *state.policies.rooms, *state.room_settings.of} if self._is_whole else set()
        for key in sorted(keys.difference(self._keys)):
            line = {"Room": key.decode(), "Kind": "private"}
            if key not in state.trash.rooms:  # Its title and topic were deleted with it.
                line = self._line(RoomExported(line, False, self._copy, key))
            yield line

    def _line(self, exported: Exported) -> dict[str, Any]:
        """Return an export's line with the members that the parts of the state add.

        Empty members are left out, except settings, for which false or an empty text may differ from the default.
        """
        self._state.tell(exported)
        settings = _SETTINGS.get(type(exported), ())
        return {name: value for name, value in exported.line.items() if value or name in settings}

    def _batches(self, keys: list[bytes], after: int) -> Iterator[list[tuple[bytes, Sequence[int]]]]:
        """Yield the IDs of these rooms' messages, grouped by room, for each stretch of the log in turn.

        The messages up to `after` do not count for the size of a stretch, because they are not rendered.
        """
        above, end, span = self._reader.above, self._state.applied_index, _BATCH_ENTRIES_MAX
        waiting = sorted((id, key) for key in keys for id in above(key, self._state.rooms[key].floor - 1, 1, end))
        while waiting:  # A heap of each room's next message.
            start, rooms = waiting[0][0], []
            last = min(end, start + span - 1)
            while waiting and waiting[0][0] <= last:
                rooms.append(heapq.heappop(waiting))
            while last > start and self._is_too_large(rooms, after, last):
                last = (start + last) // 2
            span = min(_BATCH_ENTRIES_MAX, 2 * (last - start + 1))
            for first, key in rooms:
                for id in above(key, max(last, first - 1), 1, end):
                    heapq.heappush(waiting, (id, key))
            yield [(key, above(key, first - 1, span, last)) for first, key in rooms if first <= last]

    def _is_too_large(self, rooms: list[tuple[int, bytes]], after: int, last: int) -> bool:
        """Whether the messages above `after` and up to `last` exceed a batch. Each room comes with its first ID."""
        trim, left_bytes = self._reader.trim, _BATCH_BYTES
        for first, key in rooms:
            floor = max(first, after + 1)
            left_bytes -= trim(key, floor, last, messages=0, bytes=left_bytes + 1, before_ms=0, below=0).bytes
            if left_bytes < 0:
                return True
        return False

    def _count(self, key: bytes, after: int) -> int:
        """Count the lines of a room's messages in advance, so that an import notices a cut file."""
        if self._state.purges.by_id:
            pages = (self._posts(key, ids, after) for batch in self._batches([key], after) for _, ids in batch)
            return sum(not self._waits_for_purge(post) for page in pages for post in page)
        count, last = 0, max(after, self._state.rooms[key].floor - 1)
        while ids := self._reader.above(key, last, _BATCH_ENTRIES_MAX, self._state.applied_index):
            count += len(self._state.changes.undeleted_among(key, ids))
            last = ids[-1]
        return count

    def _posts(self, key: bytes, ids: Sequence[int], after: int) -> list[dict[str, Any]]:
        """Return the messages among `ids` that are above the ID `after` and not deleted, as the API serves them."""
        live = self._state.changes.undeleted_among(key, ids[bisect_right(ids, after) :])
        return orjson.loads(render_messages(self._state, self._reader, key, live, self._name_of)) if live else []

    def _waits_for_purge(self, post: dict[str, Any]) -> bool:
        return any(purge.covers(post["ID"], post) for purge in self._state.purges.by_id.values())

    def _message(self, key: bytes, id: int, post: dict[str, Any]) -> dict[str, Any]:
        """Return a message's line of the export."""
        line = {"RoomName": key.decode(), **post}
        if key in self._state.access.rooms:  # The line stays private, also if it is imported without its room's.
            line["Private"] = True
        if self._state.time_corrections:
            self._correct_dates(id, line)
        names = {post["User"], *post.get("Mentions", ())}
        # An import creates all accounts first, so their IDs no longer show that a name meant somebody else.
        if later := [name for name in names if (account := self._named(name)) and account.id > id]:
            line["Namesakes"] = sorted(later)
        thread = self._thread_begun_by(key, id, post["Thread"]) if "Thread" in post else id
        if thread != id:
            line["FirstMessage"] = self._gone(key, thread)
        self._state.tell(MessageExported(line, self._is_whole, self._copy, key, id, thread))
        self._messages += 1
        return line

    def _correct_dates(self, id: int, line: dict[str, Any]) -> None:
        """Replace the dates of a clock that was ahead. An import orders messages by date, and refuses future ones."""
        change = self._state.changes.of(id)
        for name, index in (("PostedAt", id), ("EditedAt", change.entry if change else id)):
            if line.get(name):
                line[name] = min(line[name], self._date(index, TIME_MAX_MS))

    def _date(self, index: int, time_ms: int) -> str:
        until_ms = self._state.time_corrections.exported_until_ms(index, self._state.applied_time_ms)
        return rfc3339(time_ms if until_ms is None else min(time_ms, until_ms)).decode()

    def _gone(self, key: bytes, root: int) -> dict[str, str]:
        """Return `FirstMessage`: why a thread's first message is gone and, if deleted, when it was posted."""
        entries = self._reader.entries(root, root) if root >= self._state.rooms[key].floor else ()
        return {"Gone": "deleted", "PostedAt": self._date(root, entries[0].time_ms)} if entries else {"Gone": "expired"}

    def _thread_begun_by(self, key: bytes, id: int, root: int) -> int:
        """The thread that a line describes: its own, or for the first reply to a message that is gone, that one's."""
        if root == id or root in self._orphaned:
            return id
        if root >= self._state.rooms[key].floor and not (self._state.changes.is_deleted(root) or root in self._purged):
            return id
        self._orphaned.add(root)
        return root

    def _copy(self, digest: str, what: str) -> str:
        if digest not in self._copied:
            if not self._copied:
                self._folder.mkdir(0o700, exist_ok=True)
            with open(os.path.join(self._folder, digest), "wb") as target:
                if self._files.copy(digest, target):
                    target.flush()
                    os.fsync(target)
                    self._copied.add(digest)
                else:
                    os.unlink(target.name)
                    self.missing.append(what)
        return f"{self._folder.name}/{digest}"
