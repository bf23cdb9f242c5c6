"""On the leader, checks public reachability regularly. All workers get the result, and report their visitors."""

from __future__ import annotations

import asyncio
from contextlib import suppress
from math import inf
from typing import Any

import msgspec
from msgspec.structs import replace
from starlette.types import Scope

from raftchat.chat.cluster.domain import node_name, node_of
from raftchat.datadir import notes
from raftchat.net.public_ports import HTTPS_PORT
from raftchat.server.core.access.former_requests import host_of
from raftchat.server.core.files.worker_files import WorkerFiles
from raftchat.server.core.http.host_and_tls import request_origin
from raftchat.server.core.http.trusted_proxies import ForwardedClient
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.domain.survey import resolve
from raftchat.server.jobs.reachability.probing import Probing, is_same_machine
from raftchat.server.jobs.reachability.routes import FAILURES_MIN, Route, entrance_at, is_url, judge

NOTE_NAME = "reachability"
_RESULT, _VISIT = "reachability", "visit"
_FRESH_CHECKS = 6
"""A result is shown for this many intervals, which outlasts an election."""
_RECHECK_SHARE = 1 / 5
"""The pause after a failure that is not certain yet, as a share of the interval."""
_VISIT_PAUSE_S = 5
_HOUR_MS = 3_600_000
_AWAITS_VISITORS_MS = 4 * 24 * _HOUR_MS
"""After an upgrade, an address that the nodes never reached is not called blocked for this long: a long weekend."""


class Knowledge(msgspec.Struct):
    routes: list[Route] = []
    visits: dict[str, int] = {}
    """The time of day of the last visitor at each entrance."""
    awaits_visitors_until_ms: int = 0
    """The end of the wait for a first visitor. Set if an earlier version, which noted none, has served the domain."""


class Reachability(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._known = Knowledge()
        self._started_ms = services.time_ms()
        self._heard_s: float | None = None
        self._told_s: dict[str, float] = {}
        self._saved: object = None
        self._interval_s = services.config.reachability_interval_ms / 1000
        services.signals.on(_RESULT, self._heard, dict)
        services.signals.on(_VISIT, self._visited, str)

    @property
    def routes(self) -> list[Route]:
        """The result of the last check. Empty if there is no recent one."""
        if self._heard_s is None or self._services.clock_s() - self._heard_s > _FRESH_CHECKS * self._interval_s + 30:
            return []
        return self._known.routes

    @property
    def visit_ms(self) -> int:
        """When the last visitor came from another machine. 0: none is known."""
        return max(self._known.visits.values(), default=0)

    def note_visitor(self, scope: Scope) -> None:
        """Record a visitor. Only for a request that opened its connection: an older one may predate a firewall rule."""
        services, now_s = self._services, self._services.clock_s()
        entrance = self._entrance_of(scope) if services.config.public_urls else ""
        if entrance and now_s >= self._told_s.get(entrance, -inf) + _VISIT_PAUSE_S:
            self._told_s[entrance] = now_s
            services.signals.send(_VISIT, entrance)

    def _entrance_of(self, scope: Scope) -> str:
        """Return by which public way the request came from another machine, or an empty string."""
        config, client, server = self._services.config, scope.get("client"), scope.get("server")
        if not (client and server):
            return ""
        if config.domain and server[1] == HTTPS_PORT:
            host = host_of(scope["headers"])
            if host == config.domain or node_of(config.domain, host):
                is_local = is_same_machine(server[0], client[0])
                return "" if is_local else entrance_at(self._services.link.node_id or 0, server[0])
        origin = request_origin(config, scope).lower()
        # Behind a proxy that is not trusted, all visitors seem local.
        is_local = isinstance(client, ForwardedClient) and is_same_machine("", client.host)
        return origin if origin in self._urls and not is_local else ""

    @property
    def _urls(self) -> list[str]:
        config = self._services.config
        return [url for url in config.public_urls if url != f"https://{config.domain}"]

    async def run(self) -> None:
        """Run the periodic checks while this node leads. Call it in one worker of each node."""
        services = self._services
        if not services.config.public_urls:
            return
        Probing.of(services).replies = True
        await self._load()
        await asyncio.sleep(self._interval_s)
        while True:
            if services.link.leads:
                with suppress(TimeoutError, ConnectionError):  # The Raft process hangs or has ended.
                    routes = await self._check(self._known.routes)
                    services.signals.send(_RESULT, msgspec.to_builtins(replace(self._known, routes=routes)))
                    if _is_uncertain(routes):
                        await asyncio.sleep(self._interval_s * _RECHECK_SHARE)
                        continue
            await asyncio.sleep(self._interval_s)
            await self._save()

    async def _load(self) -> None:
        services = self._services
        await services.replica.wait_replayed()
        stored = await asyncio.to_thread(notes.read, WorkerFiles.of(services).data_dir, NOTE_NAME, Knowledge)
        if stored is None:
            was_served = 0 < services.replica.state.domain_names.present_since_ms < self._started_ms
            stored = Knowledge(awaits_visitors_until_ms=was_served * (self._started_ms + _AWAITS_VISITORS_MS))
        self._known = replace(self._known if self._known.routes else stored, visits=stored.visits | self._known.visits)
        await self._save()  # Without the note, the next start would look like the first of this version.

    async def check_now(self) -> list[Route]:
        """Check until the result is certain, without sharing it. Raises TimeoutError, ConnectionError."""
        routes = self._known.routes
        for _ in range(FAILURES_MIN):
            if not _is_uncertain(routes := await self._check(routes)):
                break
        return routes

    async def _check(self, last: list[Route]) -> list[Route]:
        services, domain = self._services, self._services.config.domain
        rows = (await services.link.status(services.config.status_timeout_ms))["Members"]
        names = [domain, *(node_name(domain, row["ID"]) for row in rows if len(rows) > 1)] if domain else []
        resolved = await asyncio.gather(*map(resolve, names))
        addresses = {address for found in resolved for address in found or ()}
        if None in resolved:
            addresses |= {route.target for route in last if not is_url(route.target)}
        targets = [*sorted(addresses), *self._urls]
        connected = [row["ID"] for row in rows if row.get("Connected", True)]
        reports = await Probing.of(services).reports(targets, connected)
        members = {row["ID"]: row.get("URL", "") for row in rows}
        known, now_ms = self._known, services.time_ms()
        awaits = 0 < known.awaits_visitors_until_ms - now_ms <= _AWAITS_VISITORS_MS
        return judge(targets, reports, last, known.visits, now_ms, members, awaits_visitors=awaits)

    def _heard(self, fields: dict[str, Any]) -> None:
        theirs, own = msgspec.convert(fields, Knowledge), self._known.visits
        visits = own | {entrance: max(time_ms, own.get(entrance, 0)) for entrance, time_ms in theirs.visits.items()}
        # A time from a clock that was ahead would hide a blocked port until then.
        latest_ms = self._services.time_ms() + _HOUR_MS
        self._known = replace(theirs, visits={key: time_ms for key, time_ms in visits.items() if time_ms < latest_ms})
        self._heard_s = self._services.clock_s()

    def _visited(self, entrance: str) -> None:
        self._known.visits[entrance] = self._services.time_ms()

    async def _save(self) -> None:
        """Store the routes and visits for the next start. New visits alone cause a write only once an hour."""
        known = replace(self._known, visits=dict(self._known.visits))
        if (essence := (known.routes, {key: at // _HOUR_MS for key, at in known.visits.items()})) != self._saved:
            with suppress(OSError):  # A full disk is a problem of its own.
                await asyncio.to_thread(notes.write, WorkerFiles.of(self._services).data_dir, NOTE_NAME, known)
                self._saved = essence


def _is_uncertain(routes: list[Route]) -> bool:
    return any(route.state == "failing" and not route.is_blocked for route in routes)
