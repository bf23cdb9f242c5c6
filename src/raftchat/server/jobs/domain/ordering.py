"""On the leader, orders and renews a certificate for each name that `names.py` finds ready."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Awaitable, Callable
from functools import partial
from typing import TYPE_CHECKING

from raftchat.chat.cluster.domain import (
    Attempt,
    Certificate,
    Issued,
    Name,
    Ordered,
    Postponed,
    SetAccount,
)
from raftchat.common.units import rfc3339
from raftchat.server.core.access.commits import commit_account_change, commit_change
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.domain import schedule
from raftchat.server.jobs.domain.blocking_steps import call, connect, new_key
from raftchat.server.jobs.domain.dns_challenge import DnsChallenge
from raftchat.server.jobs.domain.failures import OF_ADDRESSES, AuthorityFailed
from raftchat.server.jobs.domain.names import Names
from raftchat.server.jobs.domain.renewal_info import Advising
from raftchat.server.jobs.domain.revoking import revoke_due

if TYPE_CHECKING:
    from raftchat.server.jobs.domain.authority import Authority

log = logging.getLogger(__name__)

_TICK_S = 1.0
_RETRY_MAX_S = 30.0
_POLL_MIN_S, _POLL_MAX_S = 0.2, 5.0
_ORDER_TIMEOUT_S = 180.0
_LOGIN_RETRIES = 3
"""How often a login is repeated at once, unless the last attempt has failed too."""


class Ordering:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._domain, self._directory = services.config.domain, services.config.acme_directory
        self._names = Names(services)
        self._advising = Advising(services)
        self._dns, self._uses_dns = DnsChallenge(services), bool(services.config.acme_dns_command)
        self._ready: list[str] = []
        self._tasks: dict[str, asyncio.Task[None]] = {}
        """The work under way, by what it does."""
        self._login_s, self._login_pause_s = 0.0, _TICK_S
        """When to try again after a failure that uses up none of the authority's limits."""
        self._logging_in = asyncio.Lock()

    async def run(self) -> None:
        """Look for due work each second while this node leads. One worker of each node runs this."""
        services = self._services
        try:
            while self._domain:
                await asyncio.sleep(_TICK_S)
                try:
                    if services.link.leads and services.replica.replayed:
                        await self._step()
                    else:
                        self._stop()
                except Problem, TimeoutError, ConnectionError:
                    continue  # The cluster has no leader for now, or a full disk. Health tells of both.
                except Exception as error:
                    services.faults.note("checking the certificates", error)  # The orders under way go on.
        finally:
            self._stop()

    def _stop(self) -> None:
        for task in self._tasks.values():
            task.cancel()
        self._names.reset()

    async def _step(self) -> None:
        services = self._services
        if not await services.keeps_up() or services.replica.state.domain.is_paused:
            return
        may_order = await self._dns.may_order()
        self._ready = names = await self._names.ready()
        attempt = self._try_by_dns if self._uses_dns else self._try
        for name in filter(self._is_due, names if may_order else ()):
            self._start(f"ordering a certificate for {name}", partial(attempt, name))
        if self._uses_dns and self._dns.unneeded():
            self._start("removing TXT records", self._dns.remove_left_over)
        self._start("asking when to renew certificates", partial(self._advising.ask_due, names))
        self._start("revoking certificates", partial(revoke_due, services))

    def _start(self, doing: str, work: Callable[[], Awaitable[None]]) -> None:
        """Begin the work, unless it is under way."""
        if doing not in self._tasks:
            self._tasks[doing] = asyncio.create_task(self._guarded(doing, work))
            self._tasks[doing].add_done_callback(lambda _: self._tasks.pop(doing))

    async def _guarded(self, doing: str, work: Callable[[], Awaitable[None]]) -> None:
        """Do the work. If it raises, pause, so that the authority is not asked again each second."""
        try:
            await work()
        except Problem as problem:
            if problem.code != "change_refused":
                log.info("The leader waits with %s: %s", doing, problem.code)
                await asyncio.sleep(min(_RETRY_MAX_S, self._first_pause_ms() / 1000))
        except Exception as error:
            self._services.faults.note(doing, error)
            await asyncio.sleep(_RETRY_MAX_S)

    def _row(self, name: str) -> Name:
        return self._services.replica.state.domain.names.get(name, Name())

    def _first_pause_ms(self) -> int:
        return schedule.first_pause_ms(self._services.replica.state.domain, self._directory)

    def _is_due(self, name: str) -> bool:
        row, now_ms = self._row(name), self._services.time_ms()
        is_reachable, changed_ms = self._names.is_reachable(name), self._names.changed_ms(name)
        is_due = schedule.is_due(
            row, self._directory, self._first_pause_ms(), now_ms, is_reachable=is_reachable, changed_ms=changed_ms
        )
        return is_due and self._services.clock_s() >= self._login_s

    async def _try_by_dns(self, name: str) -> None:
        """Like `_try`, but for DNS-01, where one name follows the other."""
        async with self._dns.lock:
            if name in self._ready and self._is_due(name):  # The wait may have been long.
                await self._try(name)
                await self._dns.remove_unneeded()

    async def _try(self, name: str) -> None:
        """Make one attempt, or continue that of a former leader, and commit its outcome. Raises Problem."""
        services = self._services
        async with self._logging_in:
            if not services.replica.state.domain.account_key:
                await commit_change(services, SetAccount(new_key()).command())
        key = services.replica.state.domain.account_key
        try:
            if (authority := await self._log_in(name, key)) is not None and self._is_account(key):
                await self._attempt(authority, name)
        except AuthorityFailed as failure:
            # What fails with an account that was replaced meanwhile is tried again at once.
            if self._is_account(key):
                await self._fail(name, failure)
            async with self._logging_in:
                if failure.cause == "account" and self._is_account(key):
                    await commit_change(services, SetAccount(new_key()).command())

    def _is_account(self, key: str) -> bool:
        return key == self._services.replica.state.domain.account_key

    async def _log_in(self, name: str, key: str) -> Authority | None:
        """Log in. During an outage return None: that counts as no attempt, and only its beginning is committed."""
        services, retries = self._services, 0 if self._row(name).error else _LOGIN_RETRIES
        try:
            authority = await call(lambda: connect(services.config, self._directory, key).log_in(), retries)
        except AuthorityFailed as failure:
            if not failure.is_passing or failure.wait_s or failure.cause in ("limit", "account"):
                raise
            self._login_pause_s = min(2 * self._login_pause_s, self._first_pause_ms() / 1000, _RETRY_MAX_S)
            self._login_s = services.clock_s() + self._login_pause_s
            outage = Postponed(name, str(failure), failure.cause, True, 0, True)
            if self._is_news(outage) or self._row(name).is_under_way:
                await self._postpone(outage)
            return None
        self._login_pause_s = _TICK_S
        return authority

    async def _begin(self, name: str) -> None:
        """Commit the attempt, unless it is under way."""
        if not (row := self._row(name)).is_under_way:
            now_ms = self._services.time_ms()
            next_ms = now_ms + schedule.pause_ms(row, self._first_pause_ms(), now_ms)
            attempt = Attempt(name, row.attempt_ms, now_ms, next_ms, self._names.is_reachable(name))
            await commit_account_change(self._services, None, attempt.command())

    async def _attempt(self, authority: Authority, name: str) -> None:
        """Place or continue the name's order, and commit its certificate. Raises AuthorityFailed, Problem."""
        services = self._services
        await self._begin(name)
        if (order := self._row(name).order) is None or order.directory != self._directory:
            old, needs_challenge = self._row(name).certificate, self._names.needs_challenge(name)
            order = await call(partial(authority.order, name, new_key(), old, needs_challenge=needs_challenge))
            await commit_account_change(services, None, Ordered(name, order).command())
        if self._uses_dns and (value := await call(partial(authority.awaited_record, order))):
            await self._dns.present(name, value)
        pause_s, deadline_s = _POLL_MIN_S, services.clock_s() + _ORDER_TIMEOUT_S
        while not isinstance(outcome := await call(partial(authority.advance, name, order)), Certificate):
            if services.clock_s() + outcome > deadline_s:
                cause, status = ("undelivered", "processing") if authority.is_finalizing else ("lost", "pending")
                raise AuthorityFailed(cause, f"the order is still {status}", wait_s=outcome)
            await asyncio.sleep(max(pause_s, outcome))
            pause_s = min(_POLL_MAX_S, 1.3 * pause_s)
        await commit_change(services, Issued(name, outcome).command())
        log.info("Got a certificate for %s", name, extra={"ends": rfc3339(outcome.ends_ms).decode()})

    async def _fail(self, name: str, failure: AuthorityFailed) -> None:
        await self._begin(name)  # A refused login counts as an attempt too.
        sighting = self._dns.sightings.pop(name, "")
        if failure.cause == "record":
            failure.diagnosis = sighting
        elif failure.cause in OF_ADDRESSES:
            found = await self._names.fresh_survey(name)
            if found.addresses[name] == []:
                failure.cause = "dns"  # Some authorities report that as a failed connection.
            # Behind some routers, no node reaches its own public address. So a silent port 80 explains no other cause.
            failure.diagnosis = found.diagnosis(name) if failure.cause == "port" else found.why_elsewhere(name)
        now_ms = self._services.time_ms()
        await self._postpone(schedule.postponed(name, self._row(name), failure, self._first_pause_ms(), now_ms))

    def _is_news(self, failed: Postponed) -> bool:
        row = self._row(failed.name)
        return not row.error or (failed.cause != row.cause and failed.error != row.error)

    async def _postpone(self, failed: Postponed) -> None:
        services, name = self._services, failed.name
        if self._is_news(failed):
            log.warning("Cannot get a certificate for %s: %s", name, failed.error)
        await commit_change(services, failed.command())
