"""Holds what was read from the exports, until it is written in order of time.

It is a temporary SQLite file: that sorts more than fits into memory, and its transactions let an interrupted import go
on. Attached files go straight into the new directory's store.
"""

from __future__ import annotations

import os
import sqlite3
import time
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from itertools import groupby, islice, permutations
from operator import itemgetter
from typing import Any, Literal, NamedTuple

import msgspec
import orjson

from raftchat.chat.errors import Refused
from raftchat.chat.files.attachments import RENDITIONS, SIGNATURE_BYTES, attachment, chosen_by_client, picture_type
from raftchat.chat.files.sound import sound_of
from raftchat.common.units import rfc3339
from raftchat.datadir.file_store import FileStore
from raftchat.import_export.link_previews import checked_preview
from raftchat.import_export.model import (
    DELETED,
    LOST_FILE,
    SAME_ID,
    UNREADABLE,
    WRONG_DATE,
    Alias,
    BadExport,
    Deletion,
    Emoji,
    Item,
    Line,
    Link,
    Loss,
    Message,
    Person,
    Reader,
    Room,
    Scheduled,
    Team,
    printable,
)

LAYOUT = 13
"""Of the file. An import that another version began starts again."""
UNREADABLE_MAX = 50_000
"""Records of one export. With more it is something else, and naming each would take long."""
_COMMIT_EVERY_S = 2.0
_COMMIT_FACTOR_MAX = 15
"""The interval between commits grows to this many times `_COMMIT_EVERY_S`: each rewrites index pages of each room."""
_SCHEMA = """
PRAGMA cache_size = -16384;
CREATE TABLE IF NOT EXISTS progress (source INTEGER PRIMARY KEY, parts INTEGER);
CREATE TABLE IF NOT EXISTS items (kind TEXT, source INTEGER, body BLOB, UNIQUE (kind, source, body));
CREATE TABLE IF NOT EXISTS files (
    source INTEGER, id BLOB, path BLOB, digest TEXT, size INTEGER, PRIMARY KEY (source, id)
);
CREATE TABLE IF NOT EXISTS messages (
    source INTEGER, room TEXT, ref TEXT, time_ms INTEGER, user TEXT, body BLOB, UNIQUE (source, room, ref)
);
CREATE TABLE IF NOT EXISTS parents (source INTEGER, room TEXT, ref TEXT, PRIMARY KEY (source, room, ref));
CREATE TABLE IF NOT EXISTS linked (source INTEGER, room TEXT, ref TEXT, PRIMARY KEY (source, room, ref));
CREATE TABLE IF NOT EXISTS lacked (
    source INTEGER, room TEXT, ref TEXT, archive INTEGER, has_day INTEGER, PRIMARY KEY (source, room, ref, archive)
);
"""
_IN_SEVERAL = "FROM messages GROUP BY time_ms, user HAVING min(source) < max(source)"
"""Selects the (time, author) pairs that several exports have. A self-join is quadratic for messages of equal time."""
_OF_ROOM = "FROM messages WHERE source = ? AND room = ?"
_ONE_MESSAGE = "WHERE source = ? AND room = ? AND ref = ?"
_NO_DAY = "it has no file for that conversation and day"
DAY_MS = 86_400_000

Ref = tuple[int, str, str]
"""The number of an export, a room's `ref`, and a message's."""


class Doubtful(NamedTuple):
    """A message that a later export lacks."""

    source: int
    room: str
    ref: str
    where: str
    doubt: str
    """Why the later export may just be incomplete. Empty: the message was deleted."""


class Shared(NamedTuple):
    """The messages of equal time and author in a room of one export and a room of another."""

    first_ms: int
    last_ms: int
    has_same_refs: bool
    last_row: int
    """The place of the last of them in the first export, as in `only_in`."""


class Staging:
    def __init__(self, path: str, store: FileStore) -> None:
        self._db = sqlite3.connect(path)
        self._db.executescript(_SCHEMA)
        self.store = store
        self._has_new_files = False
        self._commits, self._committed_s = 0, time.monotonic()

    def close(self) -> None:
        self._db.close()

    def read(self, source: int, reader: Reader, on_bytes: Callable[[int], None]) -> None:
        """Add the parts of an export that are not here yet."""
        (done,) = self._db.execute("SELECT parts FROM progress WHERE source = ?", (source,)).fetchone() or (0,)
        parts = reader.parts()
        on_bytes(sum(part.size_bytes for part in islice(parts, done)))
        unreadable = 0
        for count, part in enumerate(parts, done + 1):
            for item in part.read():
                if type(item) is Message:
                    self._add_message(source, reader, item)
                    continue
                if (
                    isinstance(item, Loss)
                    and item.what == UNREADABLE
                    and (unreadable := unreadable + 1) > UNREADABLE_MAX
                ):
                    raise BadExport(f"more than {UNREADABLE_MAX:,} records cannot be read, such as {item.where}")
                self._add(source, reader, item)
            self._db.execute("REPLACE INTO progress VALUES (?, ?)", (source, count))
            if time.monotonic() - self._committed_s >= _COMMIT_EVERY_S * min(self._commits + 1, _COMMIT_FACTOR_MAX):
                self._commit()
            on_bytes(part.size_bytes)
        paths = self._db.execute("SELECT path FROM files WHERE source = ?", (source,)).fetchall()
        for name in reader.unused(os.fsdecode(path) for (path,) in paths):
            self._add(source, reader, Loss("file of the export that nothing refers to", printable(name)))
        self._commit()

    def _commit(self) -> None:
        """Make the new files' names durable, and then commit: a resumed import does not store these files again."""
        if self._has_new_files:
            self.store.sync()
        self._db.commit()
        self._has_new_files, self._commits, self._committed_s = False, self._commits + 1, time.monotonic()

    def _add_links(self, source: int, links: list[Link]) -> None:
        targets = ((source, link["room"], link["ref"]) for link in links if link["ref"])
        self._db.executemany("INSERT OR IGNORE INTO linked VALUES (?, ?, ?)", targets)

    def _add(self, source: int, reader: Reader, item: Item) -> None:
        if isinstance(item, Room | Scheduled) and item.links:
            self._add_links(source, item.links)
        if isinstance(item, Person) and item.avatar:
            item.avatar = self._picture(source, reader, item.avatar, f"the picture of {item.name}")
        elif isinstance(item, Team) and item.logo:
            item.logo = self._picture(source, reader, item.logo, "the logo")
        elif isinstance(item, Emoji) and item.picture:
            item.picture = self._picture(source, reader, item.picture, f"the emoji {item.name}")
        elif isinstance(item, Scheduled):
            item.link_preview = self._preview(source, reader, item.link_preview, f"{item.user}'s scheduled message")
            item.files = [self._file(source, reader, file, f"{item.user}'s scheduled message") for file in item.files]
            self._db.execute("INSERT OR IGNORE INTO parents VALUES (?, ?, ?)", (source, item.room, item.ref))
        elif isinstance(item, Line):
            places = (source, item.room, item.after), (source, item.target, item.target_ref)
            self._db.executemany("INSERT OR IGNORE INTO parents VALUES (?, ?, ?)", places)
        row = type(item).__name__, source, orjson.dumps(item)
        self._db.execute("INSERT OR IGNORE INTO items VALUES (?, ?, ?)", row)

    def _add_message(self, source: int, reader: Reader, message: Message) -> None:
        if message.links:
            self._add_links(source, message.links)
        where, now_ms = f"{message.room}, message {message.ref}", time.time_ns() // 1_000_000
        # A message from the future would put the log's time ahead.
        if not (0 < message.time_ms <= now_ms and 0 <= message.edited_ms <= now_ms):
            self._add(source, reader, Loss(WRONG_DATE, where))
            return
        if message.files:
            message.files = [self._file(source, reader, file, where) for file in message.files]
        if message.link_preview is not None:
            message.link_preview = self._preview(source, reader, message.link_preview, where)
        for parent in {message.reply_to, message.thread}:
            if parent:
                self._db.execute("INSERT OR IGNORE INTO parents VALUES (?, ?, ?)", (source, message.room, parent))
        if message.reminds_of:
            self._db.execute("INSERT OR IGNORE INTO parents VALUES (?, ?, ?)", (source, *message.reminds_of))
        ref = source, message.room, message.ref
        row = *ref, message.time_ms, message.user, msgspec.json.encode(message)
        if self._db.execute("INSERT OR IGNORE INTO messages VALUES (?, ?, ?, ?, ?, ?)", row).rowcount:
            for one in message.covered_by:  # Readers begin with the newest export, so no newer one has this message.
                self._db.execute("INSERT INTO lacked VALUES (?, ?, ?, ?, ?)", (*ref, one, one in message.day_in))
            return
        self._db.execute(f"DELETE FROM lacked {_ONE_MESSAGE} AND archive = ?", (*ref, message.archive))
        old = _message(self._db.execute(f"SELECT body FROM messages {_ONE_MESSAGE}", ref).fetchone()[0])
        if old.time_ms != message.time_ms:
            self._add(source, reader, Loss(SAME_ID, where))
        elif (new := _merged(old, message)) != old:
            self._db.execute(
                f"UPDATE messages SET user = ?, body = ? {_ONE_MESSAGE}", (new.user, msgspec.json.encode(new), *ref)
            )

    def _preview(self, source: int, reader: Reader, given: Any, where: str) -> dict[str, Any] | None:
        try:
            return checked_preview(given, lambda file: self._picture(source, reader, file, where)) if given else None
        except ValueError:
            self._add(source, reader, Loss("preview of a link: invalid", where))
            return None

    def _picture(self, source: int, reader: Reader, given: dict[str, Any], where: str) -> dict[str, Any] | None:
        file = self._file(source, reader, given, where)
        if "Missing" not in file:
            return file
        self._add(source, reader, Loss(LOST_FILE + file["Missing"], f"{given['Name']} in {where}"))
        return None

    def _file(self, source: int, reader: Reader, given: dict[str, Any], where: str) -> dict[str, Any]:
        """Store a file and its renditions. Returns it as it is served, or with `Missing`; either keeps its `ID`."""
        found = given.get("Missing") or self._stored(source, reader, given["Path"], given.get("ID"))
        if isinstance(found, str) or given.get("Hash", found[0]) != found[0]:
            why = found if isinstance(found, str) else "its bytes have changed"
            return {name: given.get(name) for name in ("ID", "Name", "Excerpt")} | {"Missing": why}
        file = attachment(found[0], given["Name"], found[1], given.get("Type", ""))
        for name in ("Alt", "Width", "Height"):
            try:
                file |= chosen_by_client({"Hash": found[0], name: given.get(name)})
            except Refused:
                self._add(source, reader, Loss(f"invalid {name} of a file", f"{given['Name']} in {where}"))
        for name in RENDITIONS:
            if (path := given.get(f"{name}Path")) and type(smaller := self._stored(source, reader, path)) is tuple:
                file[name], file[f"{name}Size"] = smaller
        return {**file, **sound_of(given), "ID": given.get("ID")}

    def _stored(self, source: int, reader: Reader, path: str, id: str | None = None) -> tuple[str, int] | str:
        """Digest and size, or why the file is missing."""
        key = source, os.fsencode(id or path)
        query = "SELECT digest, size FROM files WHERE source = ? AND id = ?"
        found: tuple[str, int] | None = self._db.execute(query, key).fetchone()
        if found is None:
            try:
                file = reader.open(path)
            except OSError as error:
                return str(error.strerror)
            with file:
                found = self.store.add(file, syncs_name=False)
            self._has_new_files = True
            self._db.execute("INSERT INTO files VALUES (?, ?, ?, ?, ?)", (*key, os.fsencode(path), *found))
        return found

    def is_picture(self, file: dict[str, Any]) -> bool:
        with open(self.store.path(file["Hash"]), "rb") as stored:
            return picture_type(stored.read(SIGNATURE_BYTES)) is not None

    def finish(self) -> None:
        """Call it after the last `read`."""
        deleted = [(source, one.room, one.ref) for source, one in self.items(Deletion)]
        self._db.executemany(f"DELETE FROM messages {_ONE_MESSAGE}", deleted)
        self._db.execute("CREATE INDEX IF NOT EXISTS by_time ON messages (time_ms)")
        self._db.commit()

    def lacked(self) -> list[Doubtful]:
        """Return the messages that an archive in their `covered_by` lacks."""
        columns = "source, room, ref, time_ms, user, max(has_day)"
        query = f"SELECT {columns} FROM lacked JOIN messages USING (source, room, ref) GROUP BY 1, 2, 3"
        return [
            Doubtful(source, room, ref, _where(room, time_ms, user), "" if has_day else _NO_DAY)
            for source, room, ref, time_ms, user, has_day in self._db.execute(query)
        ]

    def leave_out(self, messages: Iterable[Doubtful]) -> None:
        """Hide these messages. That is never committed, so that a repeated import can decide differently."""
        self._db.executemany(f"DELETE FROM messages {_ONE_MESSAGE}", (each[:3] for each in messages))

    def sources_with_equal_times(self) -> list[tuple[int, int]]:
        """Return the pairs of exports that may share a message, in both orders."""
        rows = self._db.execute(f"SELECT DISTINCT group_concat(DISTINCT source) {_IN_SEVERAL}")
        return sorted({(int(one), int(other)) for (found,) in rows for one, other in permutations(found.split(","), 2)})

    def shared(self, room: tuple[int, str], other: tuple[int, str]) -> Shared | None:
        """Summarize the messages of `room` whose time and author also occur in `other`, or return None if none do."""
        query = f"SELECT count(*), min(time_ms), max(time_ms), max(rowid) {_OF_ROOM}"
        # The unary plus keeps SQLite from using the index on time, which would read all other rooms' messages too.
        query += f" AND (+time_ms, user) IN (SELECT time_ms, user {_OF_ROOM})"
        count, first_ms, last_ms, last_row = self._db.execute(query, (*room, *other)).fetchone()
        if not count:
            return None
        least = min(count, self._db.execute(query, (*other, *room)).fetchone()[0])
        refs = f"SELECT ref, time_ms, user {_OF_ROOM} AND ref NOT LIKE 'line %'"
        (same,) = self._db.execute(f"SELECT count(*) FROM ({refs} INTERSECT {refs})", (*room, *other)).fetchone()
        return Shared(first_ms, last_ms, same >= least, last_row)

    def shared_authors(self) -> dict[tuple[int, int, str], bool]:
        """For two exports and a name: whether their accounts of that name wrote a message that both have.

        False: only one of them did, because the other was created later.
        """
        found: dict[tuple[int, int, str], bool] = {}
        query = "SELECT time_ms, user, source, body FROM messages"
        query += f" WHERE (+time_ms, user) IN (SELECT time_ms, user {_IN_SEVERAL}) ORDER BY time_ms, user"
        for (_, user), rows in groupby(self._db.execute(query), itemgetter(0, 1)):
            by_text: dict[str, set[tuple[int, bool]]] = defaultdict(set)
            for _, _, source, body in rows:
                message = _message(body)
                by_text[message.text].add((source, not (message.by_namesake or message.guest or message.hook)))
            for copies in by_text.values():
                for (source, by_account), (other, by_other_account) in permutations(copies, 2):
                    if source != other and (by_account or by_other_account):
                        key = source, other, user
                        found[key] = found.get(key, True) and by_account and by_other_account
        return found

    def only_in(
        self, room: tuple[int, str], other: tuple[int, str], by: Literal["ref", "time_ms"]
    ) -> Iterator[tuple[str, int, int, str]]:
        """Yield `ref`, time, place and description of each message in `room` that `other` lacks, compared `by` that."""
        query = f"SELECT ref, time_ms, rowid, user {_OF_ROOM} AND {by} NOT IN (SELECT {by} {_OF_ROOM})"
        for ref, time_ms, row, user in self._db.execute(query, (*room, *other)):
            yield ref, time_ms, row, _where(room[1], time_ms, user)

    def days(self, source: int, room: str) -> set[int]:
        """Return the days since 1970 on which a room has messages."""
        query = f"SELECT DISTINCT time_ms / {DAY_MS} {_OF_ROOM}"
        return {day for (day,) in self._db.execute(query, (source, room))}

    def ends_with_newest(self, source: int) -> bool:
        """Whether no message of an export is newer than its last one."""
        query = "SELECT time_ms, max(rowid) FROM messages WHERE source = ?"
        return bool(self._db.execute(query, (source,)).fetchone()[0] == self.span_ms(source)[1])

    def refs(self, source: int) -> Iterator[str]:
        return (ref for (ref,) in self._db.execute("SELECT ref FROM messages WHERE source = ?", (source,)))

    def span_ms(self, source: int) -> tuple[int, int]:
        """Return the times of an export's first and last message."""
        query = "SELECT min(time_ms), max(time_ms) FROM messages WHERE source = ?"
        first_ms, last_ms = self._db.execute(query, (source,)).fetchone()
        return first_ms, last_ms

    def forget_records(self) -> None:
        """Make the next run read the exports again. It finds the files that are stored, so it downloads none twice."""
        for table in ("progress", "items", "messages", "parents", "linked", "lacked"):
            self._db.execute(f"DELETE FROM {table}")
        self._db.commit()

    def items[T: Item](self, kind: type[T]) -> Iterator[tuple[int, T]]:
        """Each with the number of its export, in the order of reading."""
        query = "SELECT source, body FROM items WHERE kind = ? ORDER BY rowid"
        make: Callable[..., T] = kind
        return ((source, make(**orjson.loads(body))) for source, body in self._db.execute(query, (kind.__name__,)))

    def messages(self) -> Iterator[tuple[int, Message, int]]:
        """In order of time, each with the number of its export and its size."""
        rows = self._db.execute("SELECT source, body FROM messages ORDER BY time_ms, rowid")
        return ((source, _message(body), len(body)) for source, body in rows)

    def aliases(self) -> dict[tuple[int, str], str]:
        """Names by the number of an export and an author's ID."""
        names: dict[tuple[int, str], str] = {}
        for source, alias in sorted(self.items(Alias), key=lambda found: found[1].rank):
            names.setdefault((source, alias.id), alias.name)
        return names

    def messages_by_room(self) -> list[tuple[int, str, int]]:
        """Return the number of the export, the `ref`, and the count of messages, for each room that has any."""
        query = "SELECT source, room, count(*) FROM messages GROUP BY source, room ORDER BY source, room"
        return self._db.execute(query).fetchall()

    def last_authors(self, source: int, room: str) -> list[str]:
        """The people who wrote in a room, the last one first."""
        query = f"SELECT user, body {_OF_ROOM} ORDER BY time_ms DESC, rowid DESC"
        rows = self._db.execute(query, (source, room))
        return list(dict.fromkeys(user for user, body in rows if _message(body).hook is None))

    def share_a_message(self, room: tuple[int, str], other: tuple[int, str]) -> bool:
        query = f"SELECT time_ms, user {_OF_ROOM}"
        return self._db.execute(f"{query} INTERSECT {query} LIMIT 1", (*room, *other)).fetchone() is not None

    def parents(self) -> set[Ref]:
        """The messages that have replies, or that a reminder or a scheduled reply refers to."""
        return set(self._db.execute("SELECT * FROM parents"))

    def linked(self) -> Iterator[Ref]:
        """The messages that links lead to, as the links name them."""
        return self._db.execute("SELECT * FROM linked")

    def time_of(self, message: Ref) -> int:
        """Return when a message was posted, or 0 if the export lacks it."""
        found = self._db.execute(f"SELECT time_ms FROM messages {_ONE_MESSAGE}", message).fetchone()
        return int(found[0]) if found else 0

    def totals(self) -> tuple[int, int, int]:
        """The number of messages, their size, and the time of the first."""
        query = "SELECT count(*), total(length(body)), min(time_ms) FROM messages"
        count, size_bytes, first_ms = self._db.execute(query).fetchone()
        return count, int(size_bytes), first_ms or 1


def _message(body: bytes) -> Message:
    return Message(**orjson.loads(body))


def _where(room: str, time_ms: int, user: str) -> str:
    return f"{room}, {rfc3339(time_ms).decode()}, {user}"


def _is_hidden(file: dict[str, Any]) -> bool:
    """Whether another export may know more of a file: its bytes, or its name."""
    return file.get("Missing") != DELETED and ("Missing" in file or file["Name"] == file["ID"])


def _merged(first: Message, later: Message) -> Message:
    """Of two records of a message, the first one read counts, because readers begin with the newest export.

    The other may still have a later edit, or a file that the first has lost.
    """
    base, other = (later, first) if first.is_partial and not later.is_partial else (first, later)
    edited = other if other.edited_ms > base.edited_ms else base
    theirs = {file["ID"]: file for file in other.files if file["ID"]}
    files = [theirs.get(file["ID"], file) if _is_hidden(file) else file for file in base.files]
    return msgspec.structs.replace(
        base,
        text=edited.text,
        links=edited.links,
        edited_ms=edited.edited_ms,
        files=files,
        link_preview=edited.link_preview,
    )
