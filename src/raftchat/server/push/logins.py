"""The leader's watch over the logins of devices. It runs also while pushes are off, because endpoints are erased."""

from __future__ import annotations

import asyncio
from contextlib import suppress

from raftchat.chat.attention.push import NoteProgress, Outcome
from raftchat.server.access.commits import commit_change
from raftchat.server.http.problems import Problem
from raftchat.server.services.services import Services

_POLL_S = 5
_DEVICES_MAX = 100
"""In one entry."""


async def watch(services: Services) -> None:
    """Until it is cancelled. An idle cluster writes nothing."""
    while True:
        await asyncio.sleep(_POLL_S)
        if services.is_ready and services.link.leads and services.replica.replayed:
            with suppress(Problem):  # The next round finds them again.
                await _remove_ended(services)


async def _remove_ended(services: Services) -> None:
    state = services.replica.state
    if ended := state.push.ended(state, int(services.replica.log_time_ms))[:_DEVICES_MAX]:
        await commit_change(services, NoteProgress(0, [Outcome(each.id, 0, True, 0, "") for each in ended]).command())
