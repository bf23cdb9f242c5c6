"""On the leader, finds a purged account's messages and deletes them in batches (`chat/accounts/purges.py`).

It also removes the account's name from the lines of calls that others began.
Its place is not in the log. A new leader searches from the newest message again, and finds only what is left.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable
from functools import partial

import msgspec

from raftchat.chat.accounts.purges import Purge, end_purge
from raftchat.chat.commands import Command, delete_message, edit_message
from raftchat.chat.team.built_in_calls import CallSummary
from raftchat.search import query
from raftchat.search.find import Found
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.faults import Postponed
from raftchat.server.core.services.search import reading
from raftchat.server.core.services.services import Services, leads
from raftchat.server.jobs.message_walk import batches_of, commit_batch

log = logging.getLogger(__name__)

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
            while leads(self._services) and (purge := self._next()):
                try:
                    with self._postponed.on_error(purge.id):
                        await self._finish(purge)
                except Problem as problem:
                    if leads(self._services):
                        log.warning("The deletion of an account's messages waits: %s", problem.code)
                        await asyncio.sleep(_RETRY_S)

    def _next(self) -> Purge | None:
        state = self._services.replica.state
        # Until a rename is done, a search for the account's name misses some of its messages.
        purges = (purge for purge in state.purges.by_id.values() if purge.account not in state.renames.pending)
        return next((purge for purge in purges if purge.id not in self._postponed), None)

    async def _finish(self, purge: Purge) -> None:
        services, self._deleted = self._services, 0
        await self._delete_between(purge, purge.account, purge.id)
        # Posts that were checked before the account was disabled may be committed after it.
        await asyncio.sleep(_POLL_S)
        await services.wait_current()
        account = services.replica.state.accounts.by_id.get(purge.account)
        if account is not None and account.disabled:
            await self._delete_between(purge, purge.id, services.replica.applied_index + 1)
        await commit_batch(self._services, [end_purge(purge.id)])
        log.info("Deleted an account's messages", extra={"of": purge.user, "messages": self._deleted})

    async def _delete_between(self, purge: Purge, first_id: int, before: int) -> None:
        # The index folds names: it finds Zoé for Zoe. So each hit is checked.
        await self._delete(purge, query.written_by([purge.user], first_id), before, purge.is_by_account)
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
        async for found in batches_of(self._services, wanted, before):
            with reading():
                stored = ((one, replica.stored_fields(one.key, one.id)) for one in found)
                due = [command for one, fields in stored if fields and (command := command_for(one, fields))]
            if due:
                await commit_batch(self._services, due)
                count += len(due)
        return count
