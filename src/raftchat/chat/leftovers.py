"""The command that makes the state forget what outlives its message (kind 34): names of files, and emoji.

An upload is remembered for posts that are repeated, and an emoji keeps its number. Both would stay in every snapshot.
`maintenance/leftovers.py` decides when they go.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

import orjson

from raftchat.chat.commands import Command
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    OF_EVERY_PART,
)
from raftchat.chat.part import Part, command

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_FORGET = 34
LEVEL = 3


def forget_leftovers(expires_by_ms: int) -> Command:
    """Forgets unused emoji, expired uploads, and the posted uploads that no message shows if they would expire by
    `expires_by_ms`."""
    return Command(KIND_FORGET, b"", orjson.dumps({"ExpiresBy": expires_by_ms}))


def parse(key: bytes, value: bytes) -> int:
    """`expires_by_ms`. Raises ValueError unless it is what `forget_leftovers` makes."""
    given = orjson.loads(value)
    if key or type(given) is not dict or given.keys() != {"ExpiresBy"} or type(by_ms := given["ExpiresBy"]) is not int:
        raise ValueError("a command to forget has no key, and the member ExpiresBy alone, a number")
    return by_ms


class Forgetting(NamedTuple):
    """An event: the parts forget their leftovers."""

    time_ms: int
    expires_by_ms: int


class Leftovers(Part):
    """It keeps nothing itself."""

    unaffected_by = OF_EVERY_PART

    @command(KIND_FORGET, since_level=LEVEL, may_change_rights=False)
    def _forget(self, state: ChatState, entry: Entry) -> None:
        state.tell(Forgetting(entry.time_ms, parse(entry.key, entry.value)))
