"""Holds what was read from the exports, until it is written in order of time.

It is a temporary SQLite file: that sorts more than fits into memory, and its transactions let an interrupted import go
on. Attached files go straight into the new directory's store.
"""

from __future__ import annotations

import sqlite3
import time
from collections.abc import Callable, Iterator
from dataclasses import replace
from itertools import islice
from typing import Any, TypeVar

import orjson

from raftchat.chat.errors import Refused
from raftchat.chat.files.attachments import attachment, chosen_by_client
from raftchat.datadir.file_store import FileStore
from raftchat.import_export.model import Deletion, Item, Loss, Message, Person, Reader, Team

_COMMIT_EVERY_S = 2.0
_SCHEMA = """
CREATE TABLE IF NOT EXISTS progress (source INTEGER PRIMARY KEY, parts INTEGER);
CREATE TABLE IF NOT EXISTS items (kind TEXT, source INTEGER, body BLOB, UNIQUE (kind, source, body));
CREATE TABLE IF NOT EXISTS files (source INTEGER, path TEXT, digest TEXT, size INTEGER, PRIMARY KEY (source, path));
CREATE TABLE IF NOT EXISTS messages (
    source INTEGER, room TEXT, ref TEXT, time_ms INTEGER, body BLOB, UNIQUE (source, room, ref)
);
CREATE TABLE IF NOT EXISTS parents (source INTEGER, room TEXT, ref TEXT, PRIMARY KEY (source, room, ref));
"""
_ONE_MESSAGE = "WHERE source = ? AND room = ? AND ref = ?"

T = TypeVar("T", bound=Item)
Ref = tuple[int, str, str]
"""The number of an export, a room's `ref`, and a message's."""


class Staging:
    def __init__(self, path: str, store: FileStore) -> None:
        self._db = sqlite3.connect(path)
        self._db.executescript(_SCHEMA)
        self.store = store
        self._committed_s = time.monotonic()

    def close(self) -> None:
        self._db.close()

    def read(self, source: int, reader: Reader, on_bytes: Callable[[int], None]) -> None:
        """Add the parts of an export that are not here yet."""
        (done,) = self._db.execute("SELECT parts FROM progress WHERE source = ?", (source,)).fetchone() or (0,)
        parts = reader.parts()
        on_bytes(sum(part.size_bytes for part in islice(parts, done)))
        for count, part in enumerate(parts, done + 1):
            for item in part.read():
                self._add(source, reader, item)
            self._db.execute("REPLACE INTO progress VALUES (?, ?)", (source, count))
            if time.monotonic() - self._committed_s >= _COMMIT_EVERY_S:
                self._db.commit()
                self._committed_s = time.monotonic()
            on_bytes(part.size_bytes)
        self._db.commit()

    def _add(self, source: int, reader: Reader, item: Item) -> None:
        if isinstance(item, Message):
            self._add_message(source, reader, item)
            return
        if isinstance(item, Person) and item.avatar:
            item.avatar = self._file(source, reader, item.avatar, f"the picture of {item.name}")
        elif isinstance(item, Team) and item.logo:
            item.logo = self._file(source, reader, item.logo, "the logo")
        row = type(item).__name__, source, orjson.dumps(item)
        self._db.execute("INSERT OR IGNORE INTO items VALUES (?, ?, ?)", row)

    def _add_message(self, source: int, reader: Reader, message: Message) -> None:
        where = f"{message.room}, message {message.ref}"
        # Log time never goes back, so a message from the future would give its time to all new ones.
        if not (0 < message.time_ms <= time.time() * 1000 and 0 <= message.edited_ms <= time.time() * 1000):
            self._add(source, reader, Loss("message dated before 1970 or in the future", where))
            return
        given, message.files = message.files, []
        for file in given:
            if (stored := self._file(source, reader, file, where)) is not None:
                message.files.append(stored)
            else:
                message.text = f"{message.text}\n(file not imported: {file['Name']})".lstrip()
        for parent in filter(None, (message.reply_to, message.thread)):
            self._db.execute("INSERT OR IGNORE INTO parents VALUES (?, ?, ?)", (source, message.room, parent))
        ref = source, message.room, message.ref
        row = *ref, message.time_ms, orjson.dumps(message)
        if self._db.execute("INSERT OR IGNORE INTO messages VALUES (?, ?, ?, ?, ?)", row).rowcount:
            return
        old = Message(**orjson.loads(self._db.execute(f"SELECT body FROM messages {_ONE_MESSAGE}", ref).fetchone()[0]))
        if old.time_ms != message.time_ms:
            self._add(source, reader, Loss("message with the ID of another one", where))
        elif message.edited_ms > old.edited_ms:
            new = replace(old, text=message.text, edited_ms=message.edited_ms)
            self._db.execute(f"UPDATE messages SET body = ? {_ONE_MESSAGE}", (orjson.dumps(new), *ref))

    def _file(self, source: int, reader: Reader, given: dict[str, Any], where: str) -> dict[str, Any] | None:
        """Store a file and its preview. Returns it as it is served, or None if it is lost."""
        found = self._stored(source, reader, given["Path"])
        if isinstance(found, str) or given.get("Hash", found[0]) != found[0]:
            why = found if isinstance(found, str) else "its bytes have changed"
            self._add(source, reader, Loss(f"file: {why}", f"{given['Name']} in {where}"))
            return None
        file = attachment(found[0], given["Name"], found[1], given.get("Type", ""))
        for name in ("Alt", "Width", "Height"):
            try:
                file |= chosen_by_client({"Hash": found[0], name: given.get(name)})
            except Refused:
                self._add(source, reader, Loss(f"invalid {name} of a file", f"{given['Name']} in {where}"))
        if given.get("PreviewPath") and type(preview := self._stored(source, reader, given["PreviewPath"])) is tuple:
            file["Preview"], file["PreviewSize"] = preview
        return file

    def _stored(self, source: int, reader: Reader, path: str) -> tuple[str, int] | str:
        """Digest and size, or why the file is missing."""
        query = "SELECT digest, size FROM files WHERE source = ? AND path = ?"
        found: tuple[str, int] | None = self._db.execute(query, (source, path)).fetchone()
        if found is None:
            try:
                file = reader.open(path)
            except OSError as error:
                return str(error.strerror)
            with file:
                found = self.store.add(file)
            self._db.execute("INSERT INTO files VALUES (?, ?, ?, ?)", (source, path, *found))
        return found

    def finish(self) -> None:
        """Call it after the last `read`."""
        deleted = [(source, one.room, one.ref) for source, one in self.items(Deletion)]
        self._db.executemany(f"DELETE FROM messages {_ONE_MESSAGE}", deleted)
        self._db.execute("CREATE INDEX IF NOT EXISTS by_time ON messages (time_ms)")
        self._db.commit()

    def items(self, kind: type[T]) -> Iterator[tuple[int, T]]:
        """Each with the number of its export, in the order of reading."""
        query = "SELECT source, body FROM items WHERE kind = ? ORDER BY rowid"
        make: Callable[..., T] = kind
        return ((source, make(**orjson.loads(body))) for source, body in self._db.execute(query, (kind.__name__,)))

    def messages(self) -> Iterator[tuple[int, Message, int]]:
        """In order of time, each with the number of its export and its size."""
        rows = self._db.execute("SELECT source, body FROM messages ORDER BY time_ms, rowid")
        return ((source, Message(**orjson.loads(body)), len(body)) for source, body in rows)

    def parents(self) -> set[Ref]:
        """The messages that have replies."""
        return set(self._db.execute("SELECT * FROM parents"))

    def totals(self) -> tuple[int, int, int]:
        """The number of messages, their size, and the time of the first."""
        query = "SELECT count(*), total(length(body)), min(time_ms) FROM messages"
        count, size_bytes, first_ms = self._db.execute(query).fetchone()
        return count, int(size_bytes), first_ms or 1
