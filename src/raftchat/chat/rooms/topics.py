"""The topics of rooms (kind 31): one line of text that ends with its room.

The limits below are not settings: nodes with different values would diverge.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import TYPE_CHECKING, Any, NamedTuple

from raftchat.chat.commands import Command
from raftchat.chat.entries import Entry
from raftchat.chat.errors import Refused
from raftchat.chat.events import (
    AccountDeleted,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomExported,
    RoomRemoved,
)
from raftchat.chat.journal import Journal
from raftchat.chat.long_json import in_order
from raftchat.chat.migrations import old_limits
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_TOPIC = 31
TOPIC_MAX_BYTES = 1_000
_CONTROL = re.compile("[\x00-\x1f\x7f-\x9f]+")


class SetTopic(Requested):
    kind, in_room = KIND_TOPIC, True
    topic: str

    def __post_init__(self) -> None:
        if (size := len(self.topic.encode())) > TOPIC_MAX_BYTES:
            detail = f"The topic has {size} bytes in UTF-8; at most {TOPIC_MAX_BYTES} are allowed."
            raise Refused("topic_too_long", detail)


def set_topic(key: bytes, text: str) -> Command:
    """An empty text removes the topic. Raises Refused `topic_too_long`, `topic_control_character`."""
    given = SetTopic(text)
    if _CONTROL.search(text):
        raise Refused(
            "topic_control_character",
            "The topic contains a line break or another control character.",
            cause="hidden_character",
        )
    return given.command(key)


def fitted(text: str) -> str:
    """Any text as one that `set_topic` takes."""
    return _CONTROL.sub(" ", text).strip().encode(errors="replace")[:TOPIC_MAX_BYTES].decode(errors="ignore")


class _Topic(NamedTuple):
    text: str
    """Empty: it was removed, which a resumed stream still has to tell."""
    changed_at: int
    """Index of the entry."""


class TopicChanged(NamedTuple):
    """An event: a room's topic was set or removed."""

    key: bytes


class Topics(Part):
    member = "Topics"
    unaffected_by = (AccountDeleted, MessageDeleted, MessagesRemoved, Restored)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self._of: dict[bytes, _Topic] = {}

    def __bool__(self) -> bool:
        return bool(self._of)

    def text(self, key: bytes) -> str:
        """Empty if the room has no topic."""
        topic = self._of.get(key)
        return "" if topic is None else topic.text

    def changed_after(self, index: int) -> list[bytes]:
        return [key for key, topic in self._of.items() if topic.changed_at > index]

    @command(KIND_TOPIC, may_change_rights=False, needs_space=True)
    def _set(self, state: ChatState, entry: Entry) -> str | None:
        given = SetTopic.parse(entry)
        key, text = entry.key, given.topic
        if refusal := state.room_settings.curating_refusal(state, key, given.session, entry.time_ms):
            return refusal
        if text != self.text(key):
            if self.has_old_limits and key not in self._of and len(self._of) >= old_limits.TOPICS_MAX:
                return "too_many_topics"
            self._of[key] = _Topic(text, entry.index)
            self._journal.note(TopicChanged(key))
        return None

    @on(RoomRemoved)
    def _forget_room(self, state: ChatState, removed: RoomRemoved) -> None:
        self._forget(removed.key)

    @on(ReadersChanged)
    def _keep_private(self, state: ChatState, changed: ReadersChanged) -> None:
        if changed.was_private and changed.members is None:
            self._forget(changed.key)

    @on(RoomExported)
    def _export(self, state: ChatState, exported: RoomExported) -> None:
        exported.line["Topic"] = self.text(exported.key)

    def _forget(self, key: bytes) -> None:
        if self._of.pop(key, None) is not None:
            self._journal.note(TopicChanged(key))

    def to_json(self) -> Iterable[Any]:
        return ((key.decode(), *self._of[key]) for key in in_order(self._of))

    def load(self, value: Any, state: ChatState) -> None:
        for name, text, changed_at in value:
            if type(text) is not str or type(changed_at) is not int:
                raise ValueError(f"not a chat state: the topic of room {name!r} is invalid")
            self._of[name.encode()] = _Topic(text, changed_at)
