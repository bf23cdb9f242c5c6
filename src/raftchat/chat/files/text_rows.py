"""Keeps which entry of the log holds the text of each message's file, and which files still wait to be read.

The rows hold no text. A row goes with its message's reference to the file, and compaction then drops the entry.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import islice
from typing import Any, NamedTuple

from raftchat.chat.keyspaces import Space
from raftchat.table.keyspace import Keyspace
from raftchat.table.table import Table

# These stand in place of an entry's index. No text has such an index, because its post comes first.
WAITING = 0
WITHOUT_TEXT = 1
_FIRST_ENTRY = 2


class FileText(NamedTuple):
    """One file of one message. Retention may have removed the message: its rows stay until the vacuum."""

    key: bytes
    id: int
    digest: str
    entry: int
    """The index of the entry with its text, or `WAITING` or `WITHOUT_TEXT`."""


class TextRows:
    """The rows of all files, by message and by entry. They are false while no file has a text.

    All ranges of entries include both ends.
    """

    def __init__(self, table: Table) -> None:
        self._of_file = Keyspace(table, Space.TEXT_OF_FILE)
        self._by_entry = Keyspace(table, Space.FILE_TEXT_BY_ENTRY)
        self.unlisted_below = 0
        """The files of the messages below this ID are yet to be listed as waiting."""
        self.removals = 0
        """How often this process has removed texts, which maintenance must erase. It is no part of the state."""

    def __bool__(self) -> bool:
        return any(self._by_entry.scan(start=(_FIRST_ENTRY,), reverse=True))

    def get(self, message_id: int, digest: str) -> FileText | None:
        row = self._of_file.get(message_id, bytes.fromhex(digest))
        return None if row is None else FileText(row[0], message_id, digest, row[1])

    def is_waiting(self, file: FileText) -> bool:
        return self.get(file.id, file.digest) == file._replace(entry=WAITING)

    def at(self, entry: int) -> FileText | None:
        """Return the file whose text this entry holds, or None if it holds no text that a message still needs."""
        return next(self.with_entry(entry), None) if entry >= _FIRST_ENTRY else None

    def of_message(self, message_id: int) -> list[FileText]:
        """Return those files of a message that have a text."""
        rows = self._of_file.scan(message_id)
        return [FileText(key, message_id, raw.hex(), entry) for raw, key, entry in rows if entry >= _FIRST_ENTRY]

    def of_first_messages(self, ids: range, count: int, *, reverse: bool) -> tuple[list[FileText], range]:
        """Return those of about the first `count` files of these messages that have a text, and the remaining IDs."""
        rows = list(islice(self._of_file.scan(start=(ids.start,), stop=(ids.stop,), reverse=reverse), count))
        files = [FileText(key, id, raw.hex(), entry) for id, raw, key, entry in rows if entry >= _FIRST_ENTRY]
        if len(rows) < count:
            return files, range(0)
        last_id = rows[-1][0]  # Its message may have further files.
        return files + self.of_message(last_id), range(ids.start, last_id) if reverse else range(last_id + 1, ids.stop)

    def with_entry(self, entry: int) -> Iterator[FileText]:
        """Yield the files that have this `entry`, such as `WAITING`, the newest message first."""
        return (FileText(key, id, raw.hex(), entry) for id, raw, key in self._by_entry.scan(entry, reverse=True))

    def count_with(self, entry: int) -> int:
        return self._by_entry.count(entry)

    def entries_between(self, first_index: int, last_index: int) -> list[int]:
        """Return the entries of a range that hold the text of a file, ascending."""
        return [row[0] for row in self._between(first_index, last_index)]

    def any_between(self, first_index: int, last_index: int) -> bool:
        return any(self._between(first_index, last_index))

    def _between(self, first_index: int, last_index: int) -> Iterator[tuple[Any, ...]]:
        return self._by_entry.scan(start=(max(first_index, _FIRST_ENTRY),), stop=(last_index + 1,))

    def count_between(self, first_index: int, last_index: int) -> int:
        return self._by_entry.count(start=(max(first_index, _FIRST_ENTRY),), stop=(last_index + 1,))

    def put(self, text: FileText) -> None:
        raw = bytes.fromhex(text.digest)
        self.forget(text.id, raw)
        self._of_file.put((text.id, raw), (text.key, text.entry))
        self._by_entry.put((text.entry, text.id, raw), (text.key,))

    def forget(self, message_id: int, raw_digest: bytes) -> None:
        if (row := self._of_file.get(message_id, raw_digest)) is not None:
            self._of_file.remove(message_id, raw_digest)
            self._by_entry.remove(row[1], message_id, raw_digest)
            self.removals += row[1] >= _FIRST_ENTRY

    def start_over(self, unlisted_below: int) -> None:
        """Forget all files, and have those of the messages below an ID listed again."""
        self.removals += bool(self)
        if any(self._of_file.scan()) or any(self._by_entry.scan()):
            self._of_file.cut()
            self._by_entry.cut()
        self.unlisted_below = unlisted_below
