"""Applies posts and edits to a chat state without a log."""

from __future__ import annotations

from typing import Any

from raftchat.chat.apply import apply_command, apply_runs
from raftchat.chat.commands import Command, edit_message
from raftchat.chat.state import ChatState
from raftchat.config import Config

CONFIG = Config()
ANNA, BEN, CLEO = 901, 902, 903
"""Accounts that the state need not know."""


class Run:
    def __init__(self, key: bytes, indexes: list[int]) -> None:
        self.kind, self.key, self.indexes = 16, key, indexes
        self.bytes, self.last_time_ms = 100 * len(indexes), 1_000 + indexes[-1]


class Given:
    """A command as an entry."""

    def __init__(self, index: int, command: Command) -> None:
        self.index, self.time_ms, self.meta = index, 1_000 + index, b""
        self.kind, self.key, self.value = command


def posted(state: ChatState, room: bytes, count: int) -> list[int]:
    first = state.applied_index + 1
    ids = list(range(first, first + count))
    apply_runs(state, ids[-1], [Run(room, ids)])
    return ids


def say(state: ChatState, command: Command) -> int:
    index = state.applied_index + 1
    apply_command(state, Given(index, command))
    return index


def edit(message_id: int, text: Any = "new", room: bytes = b"r", by: int = ANNA) -> Command:
    return edit_message(room, message_id, by, "anna", text, CONFIG)
