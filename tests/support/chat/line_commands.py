"""Random commands that import a line, for the simulator and the sweeps."""

from __future__ import annotations

from random import Random

from raftchat.chat.commands import Command
from raftchat.chat.rooms.lines import ImportLine, LineKind


def about_lines(random: Random, key: bytes, target: bytes, account: int) -> list[Command]:
    """A line of a room that leads to another, one about a person, and one of an account."""
    at, time_ms = random.randint(1, 500), random.randrange(2000)
    return [
        ImportLine(at, LineKind.MOVED, time_ms, account, target=target.decode(), message=at, count=3).command(key),
        ImportLine(at, LineKind.ADDED, time_ms, 0, (account, 0), as_admin=True).command(key),
        ImportLine(at, LineKind.TOKEN, time_ms, account=account).command(),
    ]
