"""On the leader, orders and renews a certificate for each name that `names.py` finds ready."""

from __future__ import annotations

import asyncio
import logging
from functools import partial
from importlib import import_module
from typing import TYPE_CHECKING

from raftchat.chat.domain import (
    LEVEL,
    Attempt,
    Certificate,
    Failed,
    Issued,
    Name,
    Ordered,
    SetAccount,
)
from raftchat.server.access.commits import commit_account_change, commit_change
from raftchat.server.domain import schedule
from raftchat.server.domain.names import Names
from raftchat.server.http.problems import Problem
from raftchat.server.services.services import Services
from raftchat.units import rfc3339

if TYPE_CHECKING:
    from raftchat.server.domain.authority import Authority

log = logging.getLogger(__name__)

_TICK_S = 1.0
_RETRY_MAX_S = 30.0
_POLL_MIN_S, _POLL_MAX_S = 0.2, 5.0
_ORDER_TIMEOUT_S = 180.0


class Ordering:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._domain, self._directory = services.config.domain, services.config.acme_directory
        self._names = Names(services)
        self._attempts: dict[str, asyncio.Task[None]] = {}
        self._login_s, self._login_pause_s = 0.0, _TICK_S
        """When to try again after a failure that uses up none of the authority's limits."""
        self._logging_in = asyncio.Lock()

    async def run(self) -> None:
        """For one worker of each node."""
        services = self._services
        try:
            while self._domain:
                await asyncio.sleep(_TICK_S)
                try:
                    if services.link.leads and services.replica.replayed and services.replica.state.level >= LEVEL:
                        await self._step()
                    else:
                        self._stop()
                except (Problem, TimeoutError, ConnectionError):
                    continue  # The cluster has no leader for now, or a full disk. Health tells of both.
                except Exception as error:
                    services.faults.note("checking the certificates", error)  # The orders under way go on.
        finally:
            self._stop()

    def _stop(self) -> None:
        for task in self._attempts.values():
            task.cancel()
        self._names.reset()

    async def _step(self) -> None:
        services = self._services
        if not await services.keeps_up() or services.replica.state.domain.is_paused:
            return
        for name in await self._names.ready():
            if self._is_due(name):
                self._attempts[name] = asyncio.create_task(self._try(name))
                self._attempts[name].add_done_callback(partial(self._ended, name))

    def _ended(self, name: str, task: asyncio.Task[None]) -> None:
        del self._attempts[name]
        if not task.cancelled() and (error := task.exception()) is not None:
            self._services.faults.note("ordering a certificate", error, domain=name)
            self._login_s = self._services.clock_s() + _RETRY_MAX_S

    def _row(self, name: str) -> Name:
        return self._services.replica.state.domain.names.get(name, Name())

    def _first_pause_ms(self) -> int:
        return schedule.first_pause_ms(self._services.replica.state.domain, self._directory)

    def _is_due(self, name: str) -> bool:
        row, now_ms = self._row(name), self._services.time_ms()
        is_reachable = self._names.is_reachable(name)
        return (
            name not in self._attempts
            and self._services.clock_s() >= self._login_s
            and schedule.is_due(row, self._directory, self._first_pause_ms(), now_ms, is_reachable=is_reachable)
        )

    async def _try(self, name: str) -> None:
        # Imported in a thread, because that takes a third of a second.
        await asyncio.to_thread(import_module, "raftchat.server.domain.authority")
        from raftchat.server.domain.authority import AuthorityFailed

        try:
            try:
                await self._attempt(name)
            except AuthorityFailed as failure:
                error = f"{failure}."
                if failure.is_final:
                    error = f"{error} {await self._names.diagnosis(name)}".strip()
                if error != (row := self._row(name)).error:
                    log.warning("Cannot get a certificate for %s: %s", name, error)
                if failure.is_final or row.is_under_way or error != row.error:
                    await commit_change(self._services, Failed(name, error, not failure.is_final).command())
        except Problem as problem:
            log.info("The order of a certificate waits: %s", problem.code, extra={"for": name})
            self._login_s = self._services.clock_s() + min(_RETRY_MAX_S, self._first_pause_ms() / 1000)

    async def _attempt(self, name: str) -> None:
        """Raises AuthorityFailed, Problem."""
        services = self._services
        authority = await self._log_in()
        if not (row := self._row(name)).is_under_way:
            now_ms = services.time_ms()
            next_ms = now_ms + schedule.pause_ms(row, self._first_pause_ms(), now_ms)
            attempt = Attempt(name, row.attempt_ms, now_ms, next_ms, self._names.is_reachable(name))
            await commit_account_change(services, None, attempt.command())
        if row.order is None or row.order.directory != self._directory:
            order = await asyncio.to_thread(authority.order, name)
            await commit_change(services, Ordered(name, order).command())
        certificate = await self._complete(authority, name)
        await commit_change(services, Issued(name, certificate).command())
        log.info("Got a certificate for %s", name, extra={"ends": rfc3339(certificate.ends_ms).decode()})

    async def _log_in(self) -> Authority:
        from raftchat.server.domain.authority import Authority, AuthorityFailed, new_key

        services = self._services
        async with self._logging_in:
            if not services.replica.state.domain.account_key:
                await commit_change(services, SetAccount(new_key()).command())
        try:
            authority = await asyncio.to_thread(Authority, services.config, services.replica.state.domain.account_key)
        except AuthorityFailed as failure:
            first_s = self._first_pause_ms() / 1000
            self._login_pause_s = min(2 * self._login_pause_s, first_s if failure.is_final else min(first_s, 30))
            self._login_s = services.clock_s() + self._login_pause_s
            if failure.rejects_account:
                await commit_change(services, SetAccount(new_key()).command())
            raise AuthorityFailed(str(failure), is_final=False) from None
        self._login_pause_s = _TICK_S
        return authority

    async def _complete(self, authority: Authority, name: str) -> Certificate:
        from raftchat.server.domain.authority import AuthorityFailed

        order, pause_s = self._row(name).order, _POLL_MIN_S
        deadline_s = self._services.clock_s() + _ORDER_TIMEOUT_S
        while order is not None and self._services.clock_s() < deadline_s:
            if (certificate := await asyncio.to_thread(authority.advance, name, order)) is not None:
                return certificate
            await asyncio.sleep(pause_s)
            pause_s = min(_POLL_MAX_S, 1.3 * pause_s)
        raise AuthorityFailed("The authority did not complete the order in time", is_final=True)
