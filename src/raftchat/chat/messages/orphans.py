"""The command that makes the state forget what outlives its message (kind 34): names of files, and emoji.

An upload is remembered for posts that are repeated, and an emoji keeps its number. Both would stay in every snapshot.
`maintenance/orphans.py` decides when they go.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from raftchat.chat.commands import Command
from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART
from raftchat.chat.part import Part, command
from raftchat.chat.values import Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_FORGET = 34


class Forget(Value):
    kind = KIND_FORGET
    expires_by: int


def forget_orphans(expires_by_ms: int) -> Command:
    """Forgets unused emoji, expired uploads, and the posted uploads that no message shows if they would expire by
    `expires_by_ms`."""
    return Forget(expires_by_ms).command()


class Forgetting(NamedTuple):
    """An event: the parts forget their orphans."""

    time_ms: int
    expires_by_ms: int


class Orphans(Part):
    """It keeps nothing itself."""

    unaffected_by = OF_EVERY_PART

    @command(KIND_FORGET, may_change_rights=False)
    def _forget(self, state: ChatState, entry: Entry) -> None:
        state.tell(Forgetting(entry.time_ms, Forget.parse(entry).expires_by))
