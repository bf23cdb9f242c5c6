"""On the leader, finds a purged account's messages and deletes them in batches (`chat/accounts/purges.py`).

It also removes the account's name from the lines of calls that others began.
Its place is not in the log. A new leader searches from the newest message again, and finds only what is left.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
from collections.abc import Callable
from functools import partial

import msgspec

from raftchat.chat.accounts.purges import Purge, end_purge
from raftchat.chat.commands import Command, delete_message, edit_message
from raftchat.chat.team.built_in_calls import CallSummary
from raftchat.ipc.outcome import Failure, Outcome
from raftchat.search import query
from raftchat.search.find import Found, Search
from raftchat.server.core.http.problems import Problem, failed_change, no_leader
from raftchat.server.core.services.faults import Postponed
from raftchat.server.core.services.search import reading
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices

log = logging.getLogger(__name__)

_BATCH = 200
_BATCH_PAUSE_S = 0.05
"""Each deletion is a frame for every reader of its room, and sockets that fall behind are cut off."""
_POLL_S = 0.5
_RETRY_S = 5.0

_Fields = dict[str, object]


class Purging:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._deleted = 0
        self._postponed = Postponed(services.faults, services.clock_s, "deleting an account's messages")

    async def run(self) -> None:
        """For one worker of each node."""
        while True:
            await asyncio.sleep(_POLL_S)
            while self._leads and (purge := self._next()):
                try:
                    with self._postponed.on_error(purge.id):
                        await self._finish(purge)
                except Problem as problem:
                    if self._leads:
                        log.warning("The deletion of an account's messages waits: %s", problem.code)
                        await asyncio.sleep(_RETRY_S)

    def _next(self) -> Purge | None:
        purges = self._services.replica.state.purges.by_id.values()
        return next((purge for purge in purges if purge.id not in self._postponed), None)

    @property
    def _leads(self) -> bool:
        services = self._services
        return services.replica.replayed and services.is_ready and services.link.leads

    async def _finish(self, purge: Purge) -> None:
        services, self._deleted = self._services, 0
        await self._delete_between(purge, purge.account, purge.id)
        # Posts that were checked before the account was disabled may be committed after it.
        await asyncio.sleep(_POLL_S)
        await services.wait_current()
        account = services.replica.state.accounts.by_id.get(purge.account)
        if account is not None and account.disabled:
            await self._delete_between(purge, purge.id, services.replica.applied_index + 1)
        await self._commit([end_purge(purge.id)])
        log.info("Deleted an account's messages", extra={"of": purge.user, "messages": self._deleted})

    async def _delete_between(self, purge: Purge, first_id: int, before: int) -> None:
        # The index folds names: it finds Zoé for Zoe. So each hit is checked.
        await self._delete(purge, query.written_by(purge.user, first_id), before, purge.is_by_account)
        if purge.hooks:
            rooms, first_hook = {room.encode() for _, room in purge.hooks}, min(id for id, _ in purge.hooks)
            rooms |= self._services.replica.state.moves.targets
            await self._delete(purge, query.in_rooms(rooms, max(first_id, first_hook)), before, purge.is_by_hook)
        calls = query.parse("call", self._services.replica.state)  # The text of every call's line has this word.
        calls.first_id = first_id
        await self._change(calls, before, partial(self._edit_without_name, purge))

    def _edit_without_name(self, purge: Purge, line: Found, fields: _Fields) -> Command | None:
        """Return the edit that removes the account from a call's line, or None if the message does not list it."""
        if "BuiltInCall" not in fields:
            return None
        summary = msgspec.convert(fields["BuiltInCall"], CallSummary)
        if (rest := summary.without(purge.user)) == summary:
            return None
        content = str(fields["User"]), rest.text(), self._services.config, fields | rest.to_members()
        return edit_message(line.key, line.id, purge.id, *content)

    async def _delete(self, purge: Purge, wanted: query.Query, before: int, is_due: Callable[[_Fields], bool]) -> None:
        def deletion(one: Found, fields: _Fields) -> Command | None:
            return delete_message(one.key, one.id, purge.id) if is_due(fields) else None

        self._deleted += await self._change(wanted, before, deletion)

    async def _change(
        self, wanted: query.Query, before: int, command_for: Callable[[Found, _Fields], Command | None]
    ) -> int:
        """Commit the command for each message found that has one. Returns their number."""
        replica, count = self._services.replica, 0
        while found := await self._find(wanted, before):
            with reading():
                stored = ((one, replica.stored_fields(one.key, one.id)) for one in found)
                due = [command for one, fields in stored if fields and (command := command_for(one, fields))]
            if due:
                await self._commit(due)
                count += len(due)
                await asyncio.sleep(_BATCH_PAUSE_S)
            before = found[-1].id
        return count

    async def _find(self, wanted: query.Query, before: int) -> list[Found]:
        replica = self._services.replica
        with reading():
            search = Search(replica.reader, replica.state, wanted, lambda _: True, before=before, limit=_BATCH)
            # Not in the queue of searches: this one has no time limit, and would hold up all others.
            slices = TimeSlices(self._services.clock_s)
            with contextlib.closing(search.steps()) as steps:
                for _ in steps:
                    await slices.pause_if_due()
        return search.found()

    async def _commit(self, commands: list[Command]) -> None:
        if not self._leads:
            raise no_leader()
        services, outcomes = self._services, asyncio.Queue[Outcome]()
        for command in commands:
            services.link.propose(services.pack(*command), outcomes.put_nowait)
        for _ in commands:
            if isinstance(outcome := await outcomes.get(), Failure):
                raise failed_change(outcome)
