"""The streamed answers that are open, with as much of their text as the log has (kind 70).

An answer begins as a post with `"Streaming":"open"`, and ends with one edit that has its whole text. In between, an
entry adds a few hundred bytes at a time. What is newer is only in memory (`server/core/services/answer_tails.py`).
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

import orjson
from msgspec import convert

from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    MessageDeleted,
    MessageEdited,
    MessageExported,
    MessageMoved,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    TimeSetBack,
)
from raftchat.chat.journal import Journal
from raftchat.chat.part import Part, command, on
from raftchat.chat.rooms.rooms import RichPost
from raftchat.chat.values import Natural, Positive, Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_ANSWER_TEXT = 70
OPEN, ENDED, INTERRUPTED = "open", "ended", "interrupted"
"""The values of a message's `Streaming`."""


class AddText(Value):
    """It can be repeated, and may overlap what the answer has."""

    kind, in_room = KIND_ANSWER_TEXT, True
    id: Positive
    offset: Natural
    """In characters."""
    text: str


@dataclass(slots=True)
class Answer:
    key: bytes
    bot: int
    """The ID of its author's account, which may be deleted."""
    begun_ms: int
    text: str = ""


class Answers(Part):
    member = "Answers"
    # The leader ends an answer that nobody continues.
    # An open answer is not moved.
    unaffected_by = (MessageMoved, AccountDeleted, ReadersChanged, RoomRemoved, Restored)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.open: dict[int, Answer] = {}
        """By the ID of the message, ascending."""

    def __bool__(self) -> bool:
        return bool(self.open)

    def messages(self) -> Iterable[tuple[int, bytes]]:
        return ((id, answer.key) for id, answer in self.open.items())

    @on(RichPost)
    def _begin(self, state: ChatState, post: RichPost) -> None:
        if post.members.get("Streaming") == OPEN:
            author = state.accounts.named(str(orjson.loads(b"{%b}" % post.entry.value).get("User")))
            self.open[post.entry.index] = Answer(post.entry.key, author.id if author else 0, post.entry.time_ms)

    @command(KIND_ANSWER_TEXT, may_change_rights=False)
    def _add_text(self, state: ChatState, entry: Entry) -> None:
        given = AddText.parse(entry)
        answer = self.open.get(given.id)
        if answer is not None and answer.key == entry.key and given.offset <= len(answer.text):
            answer.text += given.text[len(answer.text) - given.offset :]

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        for answer in self.open.values():
            answer.begun_ms = back.shifted(answer.begun_ms)

    @on(MessageEdited)
    def _end(self, state: ChatState, edited: MessageEdited) -> None:
        self.open.pop(edited.id, None)

    @on(MessageDeleted)
    def _forget_message(self, state: ChatState, deleted: MessageDeleted) -> None:
        self.open.pop(deleted.id, None)

    @on(MessagesRemoved)
    def _forget_messages(self, state: ChatState, removed: MessagesRemoved) -> None:
        for id in [id for id, answer in self.open.items() if removed.includes(answer.key, id)]:
            del self.open[id]

    @on(MessageExported)
    def _export(self, state: ChatState, exported: MessageExported) -> None:
        if (answer := self.open.get(exported.id)) is not None and answer.text.strip():
            exported.line["Message"] = answer.text

    def to_json(self) -> Iterable[Any]:
        return ((id, each.key.decode(), each.bot, each.begun_ms, each.text) for id, each in self.open.items())

    def load(self, value: Any, state: ChatState) -> None:
        for id, room, bot, begun_ms, text in convert(value, list[tuple[Positive, str, Natural, Natural, str]]):
            self.open[id] = Answer(room.encode(), bot, begun_ms, text)
