"""The topics about which administrators must still be told once, such as an upgrade (kind 120).

A part adds a topic while it applies an entry. The leader writes the text, because that may depend on its options and on
each reader's language (`server/jobs/health/news.py`).
"""

from __future__ import annotations

from collections.abc import Iterable
from enum import StrEnum
from typing import TYPE_CHECKING, Any

import msgspec

from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART, Restored
from raftchat.chat.journal import Journal
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Positive, Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_TOLD = 120


class Topic(StrEnum):
    """The values are stored."""

    UPGRADE = "upgrade"
    """An existing cluster has reached feature level 7."""
    TEAM_CLOSED = "team closed"
    """That has closed the team."""
    UNINVITED_KEPT = "uninvited kept"
    """The team had accounts then, but no administrator."""
    UNINVITED_DISABLED = "uninvited disabled"
    """The setup has disabled the accounts with these IDs."""


class Told(Value):
    kind = KIND_TOLD
    topics: list[Topic]


class DueNotices(Part):
    member = "DueNotices"
    # An ID may outlast its account, so readers skip those that are gone.
    unaffected_by = tuple(event for event in OF_EVERY_PART if event is not Restored)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.topics: dict[Topic, list[int]] = {}
        """With the IDs that each is about."""

    def __len__(self) -> int:
        return len(self.topics)

    def add(self, topic: Topic, ids: Iterable[int] = ()) -> None:
        """Only from feature level 7 on."""
        self.topics[topic] = list(ids)

    @command(KIND_TOLD, since_level=rules.CLOSED_BY_DEFAULT.since_level, may_change_rights=False)
    def _forget_told(self, state: ChatState, entry: Entry) -> None:
        for topic in Told.parse(entry).topics:
            self.topics.pop(topic, None)

    @on(Restored)
    def _forget_import(self, state: ChatState, restored: Restored) -> None:
        if restored.is_import:
            self.topics.clear()

    def to_json(self) -> Any:
        return {topic.value: ids for topic, ids in sorted(self.topics.items())}

    def load(self, value: Any, state: ChatState) -> None:
        self.topics = msgspec.convert(value, dict[Topic, list[Positive]])
