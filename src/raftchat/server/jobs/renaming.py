"""On the leader, amends the messages that name a renamed account, the newest first (`chat/accounts/renames.py`).

Its place is not in the log. A new leader searches from the newest message again, and skips what is done.
"""

from __future__ import annotations

import asyncio
import logging

import orjson

from raftchat.chat.accounts.present_names import with_present_names
from raftchat.chat.accounts.renames import EndRename
from raftchat.chat.commands import Command, rename_in_message
from raftchat.chat.errors import Refused
from raftchat.search import query
from raftchat.search.find import Found
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.faults import Postponed
from raftchat.server.core.services.search import reading
from raftchat.server.core.services.services import Services, leads
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.jobs.message_walk import batches_of, commit_batch

log = logging.getLogger(__name__)

_POLL_S = 0.5
_RETRY_S = 5.0
_TRIES = 20
"""For one batch. An amendment is void if its message was changed, or any account renamed, while it was on its way."""


class Renaming:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._postponed = Postponed(services.faults, services.clock_s, "renaming an account in its messages")

    async def run(self) -> None:
        """Finish pending renames whenever this node leads. One worker of each node runs this."""
        while True:
            await asyncio.sleep(_POLL_S)
            while leads(self._services) and (account := self._next()):
                try:
                    with self._postponed.on_error(account):
                        await self._finish(account)
                except Problem as problem:
                    if leads(self._services):
                        log.warning("The renaming of an account in its messages waits: %s", problem.code)
                        await asyncio.sleep(_RETRY_S)

    def _next(self) -> int:
        return next((each for each in self._services.replica.state.renames.pending if each not in self._postponed), 0)

    async def _finish(self, account_id: int) -> None:
        services, state = self._services, self._services.replica.state
        account, pending = state.accounts.by_id[account_id], state.renames.pending[account_id]
        id, former = pending.id, list(account.former)
        # The text of every call's line has the word "call". It does not name those who declined.
        names, words = [*former, account.name], [*former, "call"]
        # The search does not look into layouts, so every message of a bot is read.
        bots = [name for each in state.accounts.by_id.values() if each.is_bot for name in (each.name, *each.former)]
        await self._amend_all(query.naming_any(account, names, words=words, authors=bots), id)
        # Posts and edits that were checked before the rename may be committed after it.
        await asyncio.sleep(_POLL_S)
        await services.wait_current()
        await self._amend_all(query.naming_any(account, former), id)
        await commit_batch(services, [EndRename(id).command()])
        log.info("Renamed an account in its messages", extra={"of": account.name, "messages": pending.amended})

    async def _amend_all(self, wanted: query.Query, rename_id: int) -> None:
        services = self._services
        async for found in batches_of(services, wanted, services.replica.applied_index + 1):
            for _ in range(_TRIES):
                if not (due := await self._amendments(found, rename_id)):
                    break
                await commit_batch(services, list(due.values()))
                found = list(due)
            else:
                raise Problem("account_busy")

    async def _amendments(self, found: list[Found], rename_id: int) -> dict[Found, Command]:
        due, slices = {}, TimeSlices(self._services.clock_s)
        for one in found:
            with reading():
                if (command := self._amendment(one, rename_id)) is not None:
                    due[one] = command
            await slices.pause_if_due()
        return due

    def _amendment(self, one: Found, rename_id: int) -> Command | None:
        """Return the edit that gives a message the present names, or None if it is gone or has them already."""
        replica, config = self._services.replica, self._services.config
        state, stored = replica.state, replica.fields_in_log(one.key, one.id)
        if stored is None or (present := with_present_names(state, one.id, stored)) == stored:
            return None
        (served,) = orjson.loads(replica.messages(one.key, [one.id]))
        about = one.key, one.id, rename_id, state.changes.version_of(one.id), state.renames.last_id
        # If longer names make the message too long, its text stays as it is, and then its mentions too.
        as_stored = {name: stored.get(name) for name in ("Message", "Mentions", "Layout")}
        for fields in (present, present | {"Message": stored["Message"]}, present | as_stored):
            if {name: member for name, member in fields.items() if member is not None} == stored:
                return None
            try:
                return rename_in_message(*about, fields | {"EditedAt": served.get("EditedAt")}, config)
            except Refused:
                continue
        return None
