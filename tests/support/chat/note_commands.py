"""Random commands about a room's note, for the simulator and the sweeps."""

from __future__ import annotations

from random import Random

from raftchat.chat.commands import Command
from raftchat.chat.rooms.notes import SetNote
from raftchat.chat.state import ChatState


def about_notes(random: Random, state: ChatState, key: bytes, account: int) -> list[Command]:
    """Changes of the room's note. One is of an outdated version, and one has a text of several rows."""
    last = state.notes.last_change(key)
    return [
        SetNote("- [ ] a box", last).command(key),
        SetNote("ü" * random.randint(100, 400), last, by=account, changed_ms=random.randrange(2000)).command(key),
        SetNote("", last).command(key),
        SetNote("late", max(0, last - 1)).command(key),
    ]
