"""Tells that a room's note has changed. The frame has no text, since few of the room's readers have the note open."""

from __future__ import annotations

from collections.abc import Iterable

from raftchat.chat.rooms.notes import NoteChanged
from raftchat.server.core.feeds.feed import RoomValueFeed
from raftchat.server.core.feeds.frame import Frame


class NoteFrame(Frame):
    meaning = "the room's note changed (also after `since`): `GET /rooms/{room}/note` has it. 0: it was removed."
    room_name: str
    note_version: int


class NoteFeed(RoomValueFeed):
    flag, frames, event = "conversation", (NoteFrame,), NoteChanged

    def frame_of(self, key: bytes) -> Frame:
        return NoteFrame(key.decode(), self._services.replica.state.notes.version(key))

    def changed_after(self, index: int) -> Iterable[bytes]:
        return self._services.replica.state.notes.changed_after(index)
