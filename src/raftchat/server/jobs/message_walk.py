"""For the leader's jobs that change many messages: finds them by a search, and commits the changes in batches."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator

from raftchat.chat.commands import Command
from raftchat.ipc.outcome import Failure, Outcome
from raftchat.search.find import Found, Search
from raftchat.search.query import Query
from raftchat.server.core.http.problems import failed_change, no_leader
from raftchat.server.core.services.search import reading
from raftchat.server.core.services.services import Services, leads
from raftchat.server.core.services.time_slices import TimeSlices

_BATCH = 200
_BATCH_PAUSE_S = 0.05
"""A pause lets sockets keep up: each change is a frame for every reader, and one that falls behind is cut off."""


async def batches_of(services: Services, wanted: Query, before: int) -> AsyncIterator[list[Found]]:
    """Yield the matches of all rooms below an ID, the newest first. Raises Problem."""
    replica = services.replica
    while True:
        with reading():
            search = Search(replica.reader, replica.state, wanted, lambda _: True, before=before, limit=_BATCH)
            # Not in the queue of searches: this one has no time limit, and would hold up all others.
            slices = TimeSlices(services.clock_s)
            with contextlib.closing(search.steps()) as steps:
                for _ in steps:
                    await slices.pause_if_due()
        if not (found := search.found()):
            return
        yield found
        before = found[-1].id


async def commit_batch(services: Services, commands: list[Command]) -> None:
    """Commit and apply the commands as the leader, then pause. Raises Problem."""
    if not leads(services):
        raise no_leader()
    outcomes = asyncio.Queue[Outcome]()
    for command in commands:
        services.link.propose(services.pack(*command), outcomes.put_nowait)
    for _ in commands:
        if isinstance(outcome := await outcomes.get(), Failure):
            raise failed_change(outcome)
    await asyncio.sleep(_BATCH_PAUSE_S)
