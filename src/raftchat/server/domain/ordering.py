"""On the leader, keeps a certificate for the shared name and for each node's, and checks where these names lead."""

from __future__ import annotations

import asyncio
import logging
from functools import partial
from importlib import import_module
from typing import TYPE_CHECKING, Any

from raftchat.chat.domain import (
    LEVEL,
    Attempt,
    Certificate,
    Failed,
    Forget,
    Issued,
    Name,
    Ordered,
    SetAccount,
    node_name,
    node_of,
)
from raftchat.server.access.commits import commit_account_change, commit_change
from raftchat.server.domain import schedule
from raftchat.server.domain.survey import OTHER_CLUSTER, DnsFault, Survey, dns_faults, survey
from raftchat.server.http.problems import Problem
from raftchat.server.services.feature import Feature
from raftchat.server.services.services import Services
from raftchat.units import rfc3339

if TYPE_CHECKING:
    from raftchat.server.domain.authority import Authority

log = logging.getLogger(__name__)

_TICK_S = 1.0
_SURVEY_MAX_S = 30.0
"""Surveys begin a tick apart, for an administrator who is setting things up, and slow down to this."""
_POLL_MIN_S, _POLL_MAX_S = 0.2, 5.0
_ORDER_TIMEOUT_S = 180.0
_SIGNAL = "dns"


class DnsFaults(Feature):
    """What the leader's last survey has found, in every worker of the cluster."""

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self.found: list[DnsFault] = []
        services.signals.on(_SIGNAL, self._heard, list)

    def share(self, found: list[DnsFault]) -> None:
        self._services.signals.send(_SIGNAL, [list(each) for each in found])

    def _heard(self, found: list[Any]) -> None:
        self.found = [DnsFault(*each) for each in found]


class Ordering:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._domain, self._directory = services.config.domain, services.config.acme_directory
        self._survey = Survey({}, {})
        self._survey_s, self._survey_pause_s = 0.0, _TICK_S
        self._connected: list[int] = []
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
        self._connected = []

    async def _step(self) -> None:
        services = self._services
        if not await services.keeps_up() or services.replica.state.domain.is_paused:
            return
        members = (await services.link.status(services.config.status_timeout_ms))["Members"]
        nodes = [member["ID"] for member in members] if len(members) > 1 else []
        names = [self._domain, *(node_name(self._domain, node) for node in nodes)]
        connected = [member["ID"] for member in members if member.get("Connected", True)]
        if connected != self._connected or names != list(self._survey.addresses):
            self._connected, self._survey_s, self._survey_pause_s = connected, 0.0, _TICK_S
        if services.clock_s() >= self._survey_s:
            self._survey = await survey(names, services.replica.cluster_id)
            self._survey_s = services.clock_s() + self._survey_pause_s
            self._survey_pause_s = min(_SURVEY_MAX_S, 1.2 * self._survey_pause_s)
        voters = [member["ID"] for member in members if member["Role"] == "voter"]
        DnsFaults.of(services).share(list(dns_faults(self._survey, self._domain, voters, nodes)))
        await self._forget_others(names)
        for name in names:
            # No authority can reach a node that is down.
            if node_of(self._domain, name) in (0, *connected) and self._is_due(name):
                self._attempts[name] = asyncio.create_task(self._try(name))
                self._attempts[name].add_done_callback(partial(self._ended, name))

    def _ended(self, name: str, task: asyncio.Task[None]) -> None:
        del self._attempts[name]
        if not task.cancelled() and (error := task.exception()) is not None:
            self._services.faults.note("ordering a certificate", error, domain=name)
            self._login_s = self._services.clock_s() + _SURVEY_MAX_S

    async def _forget_others(self, names: list[str]) -> None:
        """Those of another domain stay until they expire: this node's --domain may be the mistyped one."""
        now_ms = self._services.time_ms()
        for name, row in list(self._services.replica.state.domain.names.items()):
            if name not in names and (node_of(self._domain, name) or not schedule.is_valid(row.certificate, now_ms)):
                await commit_change(self._services, Forget(name).command())

    def _row(self, name: str) -> Name:
        return self._services.replica.state.domain.names.get(name, Name())

    def _first_pause_ms(self) -> int:
        return schedule.first_pause_ms(self._services.replica.state.domain, self._directory)

    def _is_due(self, name: str) -> bool:
        row, now_ms = self._row(name), self._services.time_ms()
        # A first node that has lost its directory begins an empty cluster, which must not take over the name.
        is_usurper = row.certificate is None and OTHER_CLUSTER in self._survey.at(name).values()
        is_reachable = self._survey.is_reachable(name)
        return (
            name not in self._attempts
            and not is_usurper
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
                    # The last survey may be older than the record that the authority has seen.
                    found = await survey([name], self._services.replica.cluster_id)
                    error = f"{error} {found.diagnosis(name)}".strip()
                if error != (row := self._row(name)).error:
                    log.warning("Cannot get a certificate for %s: %s", name, error)
                if failure.is_final or row.is_under_way or error != row.error:
                    await commit_change(self._services, Failed(name, error, not failure.is_final).command())
        except Problem as problem:
            log.info("The order of a certificate waits: %s", problem.code, extra={"for": name})
            self._login_s = self._services.clock_s() + min(_SURVEY_MAX_S, self._first_pause_ms() / 1000)

    async def _attempt(self, name: str) -> None:
        """Raises AuthorityFailed, Problem."""
        services = self._services
        authority = await self._log_in()
        if not (row := self._row(name)).is_under_way:
            now_ms = services.time_ms()
            next_ms = now_ms + schedule.pause_ms(row, self._first_pause_ms(), now_ms)
            attempt = Attempt(name, row.attempt_ms, now_ms, next_ms, self._survey.is_reachable(name))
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
