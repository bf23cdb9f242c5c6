"""Renders the WebSocket frames of edited and deleted messages. The log renders those between them, in C."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Protocol

import orjson

from raftchat.chat.messages import rendering
from raftchat.chat.messages.rendering import render_edited
from raftchat.chat.moves.rows import Redirect
from raftchat.chat.state import ChatState
from raftchat.server.core.services.fanout.hub import FloorOf, FrameSource, Guard


class Reader(FrameSource, rendering.Reader, Protocol):
    """The part of `_log.LogReader` that is needed."""


class FramesWithout:
    """A FrameSource that skips refused posts. A refused post to a nonexistent room is not listed as deleted."""

    def __init__(self, source: FrameSource, skipped: Sequence[int]) -> None:
        """`skipped`: ascending IDs."""
        self._source = source
        self._skipped = skipped

    def frames(
        self, first_index: int, last_index: int, names: Mapping[bytes, bytes] | None, floor_of: FloorOf | None = None
    ) -> list[tuple[bytes, bytes]]:
        found: list[tuple[bytes, bytes]] = []
        for stop in (*(id for id in self._skipped if first_index <= id <= last_index), last_index + 1):
            if first_index < stop:
                found += self._source.frames(first_index, stop - 1, names, floor_of)
            first_index = stop + 1
        return found


class EditedFrames:
    """A FrameSource that shows messages in their current form, and adds a frame for each message's last change."""

    def __init__(
        self,
        state: ChatState,
        reader: Reader,
        messages: Callable[[bytes, Sequence[int]], bytes],
        guard: Guard,
        heard_until: int,
    ) -> None:
        """`messages`: `Replica.messages`. `heard_until`: the sockets surely got all edits up to this entry."""
        self._heard_until = heard_until
        self._messages = messages
        self._guard = guard
        self._changes, self._moves = state.changes, state.moves
        self._reader = reader

    def frames(
        self, first_index: int, last_index: int, names: Mapping[bytes, bytes] | None, floor_of: FloorOf | None = None
    ) -> list[tuple[bytes, bytes]]:
        changes = self._changes
        places = {*changes.ids_between(first_index, last_index), *changes.between(first_index, last_index)}
        found: list[tuple[bytes, bytes]] = []
        index = first_index
        for place in sorted(places):
            if place > index:
                found += self._reader.frames(index, place - 1, names, floor_of)
            found += self._at(place, names, floor_of)
            index = place + 1
        if index <= last_index:
            found += self._reader.frames(index, last_index, names, floor_of)
        return found

    def _at(
        self, place: int, names: Mapping[bytes, bytes] | None, floor_of: FloorOf | None
    ) -> list[tuple[bytes, bytes]]:
        """The frame of a message that was changed, or of a change."""
        number = self._changes.message_changed_by(place) or place
        change = self._changes.of(number)
        assert change is not None, place
        moved = self._moves.redirect(change.key, number) if change.deleted and number != place else None
        if moved is not None and moved.copy == place:
            return self._of_move(number, moved, names, floor_of)
        if (name := _name_of(change.key, names, floor_of)) is None:
            return []
        if change.deleted:
            if number == place:
                return []
            return [(change.key, b'{"RoomName":%b,"Deleted":{"ID":%d},"Index":%d}' % (name, number, place))]
        with self._guard(change.key):
            if number == place:
                post = render_edited(self._reader, number, change)
                return [(change.key, b'{"RoomName":%b,"Post":%b}' % (name, post))]
            field, message = self._field_for(number, place), self._messages(change.key, [number])[1:-1]
            return [(change.key, b'{"RoomName":%b,"%b":%b,"Index":%d}' % (name, field, message, place))]
        return []

    def _of_move(
        self, old_id: int, moved: Redirect, names: Mapping[bytes, bytes] | None, floor_of: FloorOf | None
    ) -> list[tuple[bytes, bytes]]:
        """Return the `Deleted` and the `Post` frame of a moved message.

        The deletion gets the index before the copy's, so a client that resumes between the two still gets the post.
        """
        found = []
        if (name := _name_of(moved.key, names, floor_of)) is not None:
            deletion = b'{"RoomName":%b,"Deleted":{"ID":%d,%b' % (name, old_id, end_of_move_deletion(moved.copy))
            found.append((moved.key, deletion))
        if (name := _name_of(moved.target, names, floor_of)) is not None:
            with self._guard(moved.target):
                post = self._messages(moved.target, [moved.copy])[1:-1]
                found.append((moved.target, b'{"RoomName":%b,"Post":%b}' % (name, post)))
        return found

    def _field_for(self, message_id: int, edit_index: int) -> bytes:
        """Return the name of an edit's frame.

        A late preview is no edit. But if it follows one, that edit has no frame of its own any more, so the preview's
        frame stands in for it.
        """
        (edit,) = self._reader.entries(edit_index, edit_index)
        amends = orjson.loads(edit.value).get("Amends", 0) if b'"Amends":' in edit.value else 0
        return b"Edited" if not amends or amends > max(message_id, self._heard_until) else b"Changed"


def end_of_move_deletion(copy: int) -> bytes:
    """Return the bytes that end the `Deleted` frame of this copy's original, and no other frame."""
    return b'"Moved":true},"Index":%d}' % (copy - 1)


def _name_of(key: bytes, names: Mapping[bytes, bytes] | None, floor_of: FloorOf | None) -> bytes | None:
    """Return a room's name as JSON, or None if its frames are not wanted."""
    if floor_of is not None and floor_of(key) is None:
        return None
    return orjson.dumps(key.decode()) if names is None else names.get(key)
