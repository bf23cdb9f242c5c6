"""Searches the notes of rooms. They have no index, because a room has only one.

A note counts as a message of its last editor, with its version as the ID. So it has a place among the results.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from math import inf
from typing import Any

import orjson

from raftchat._log import pack
from raftchat.chat.accounts.present_names import present_note
from raftchat.chat.commands import KIND_POST
from raftchat.chat.state import ChatState
from raftchat.common.units import rfc3339
from raftchat.search._match import Matcher
from raftchat.search.filters import passes
from raftchat.search.find import Found
from raftchat.search.query import Query


def notes_within(state: ChatState, query: Query, before: int) -> list[Found]:
    """Return the notes that satisfy all of a query but its clauses, in hidden rooms too."""
    since_ms, until_ms = query.since_ms or 0, inf if query.until_ms is None else query.until_ms
    return [
        Found(note.version, key, note.version)
        for key, note in state.notes.all()
        if query.first_id <= note.version < before
        and since_ms <= note.changed_ms < until_ms
        and passes(state, query.filters, key, note.version)
    ]


def note_record(state: ChatState, note: Found, changed_ms: int) -> tuple[dict[str, Any], bytes]:
    """Return a current note twice: as a message for the results, and as a post's record for the matcher."""
    fields = {"User": state.notes.editor(state, note.key), "Message": present_note(state, note.key)}
    post = {"ID": note.id, "PostedAt": rfc3339(changed_ms).decode(), **fields}
    return post, pack(KIND_POST, note.key, orjson.dumps(fields)[1:-1])


class NoteSearch:
    """Finds the first `limit` notes with a version below `before`, in the rooms whose key `sees` accepts."""

    def __init__(
        self,
        state: ChatState,
        query: Query,
        sees: Callable[[bytes], bool],
        *,
        before: int,
        limit: int,
        oldest_first: bool,
    ) -> None:
        self._state, self._sees, self._limit, self._oldest_first = state, sees, limit, oldest_first
        self._matcher = Matcher(query.clauses, 0, before)
        self._candidates = notes_within(state, query, before)
        self.posts: dict[Found, dict[str, Any]] = {}
        """The notes that match, each in the form of a message."""

    def steps(self) -> Iterator[None]:
        """Compare one note in each step. The state may change between two."""
        notes = self._state.notes
        for one in sorted(self._candidates, reverse=not self._oldest_first):
            if len(self.posts) == self._limit:
                return
            if self.is_current(one) and (note := notes.get(one.key)):
                post, record = note_record(self._state, one, note.changed_ms)
                if self._matcher.matches(record):
                    self.posts[one] = post
                yield

    def is_current(self, found: Found) -> bool:
        """Whether the note is unchanged, and may be read."""
        return self._state.notes.version(found.key) == found.id and self._sees(found.key)

    def among(self, messages: list[Found], cursor: int | None) -> list[Found]:
        """Sort the notes into a search's messages. Those beyond the search's `cursor` belong to a later page."""
        notes = (
            one
            for one in self.posts
            if cursor is None or (one.id <= cursor if self._oldest_first else one.id >= cursor)
        )
        return sorted([*messages, *notes], reverse=not self._oldest_first)
