"""Detects a reverse proxy that does not match `--trusted-proxies`, for a hint of health and one line in the log.

The advice is to trust an address, and any client can send a proxy's headers. So only administrators' own requests
count: their logins and their sockets. Other people can neither raise the hint nor end it.
"""

from __future__ import annotations

import logging
from typing import NamedTuple

from starlette.types import Scope

from raftchat.chat.accounts.accounts import Session
from raftchat.server.core.access.local_clients import is_loopback_origin
from raftchat.server.core.http.host_and_tls import is_tls
from raftchat.server.core.http.trusted_proxies import ForwardedClient, TrustedProxies, claimed_addresses, parse_address
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.job_failures import JobFailure, JobFailures, Work
from raftchat.server.core.services.services import Services

log = logging.getLogger(__name__)

_REMEMBERED_S = 86_400
"""A proxy that was removed leaves no sign of that, so its hint ends this long after it was last seen."""


class Advice(NamedTuple):
    detail: str
    remedy: str


def advice_for(failure: JobFailure) -> Advice | None:
    """None if the failure is not about a proxy. Otherwise its reason is the proxy's address."""
    node, proxy = failure.node, failure.reason
    if failure.work == Work.UNTRUSTED_PROXY:
        return Advice(
            f"An administrator reached node {node} through the proxy {proxy}, which is not trusted. So all its "
            "visitors count as one, and a stranger's wrong passwords lock an account for everybody.",
            f"Is that your proxy? Add {proxy} to `--trusted-proxies`, and run `raft-chat restart`. First make sure "
            "that it sets `X-Forwarded-For`, and that nobody else connects from that address. If it is a container's "
            "gateway, publish the node's port only on 127.0.0.1.",
        )
    if failure.work == Work.SILENT_PROXY:
        return Advice(
            f"An administrator reached node {node} through the trusted proxy {proxy}, which sets no X-Forwarded-For. "
            "So its visitors count as one, or can claim any address.",
            "Let it set `X-Forwarded-For`. If it cannot, take it out of `--trusted-proxies`.",
        )
    return None


class ProxyCheck(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._trusted = TrustedProxies(services.config.trusted_proxies)
        self._seen_s: dict[Work, float] = {}
        self._logged: set[JobFailure] = set()

    def examine(self, scope: Scope, session: Session | None) -> None:
        """Note whether this request came through a proxy that hides its visitors' addresses."""
        if session is None or not session.account.is_admin or session.rooms is not None:
            return
        client, headers = scope.get("client"), dict(scope["headers"])
        if client is None or (address := parse_address(client[0])) is None:  # The admin socket's client has a name.
            return
        host, origin = str(address), headers.get(b"origin", b"")
        is_named = isinstance(client, ForwardedClient) and b"x-forwarded-for" in headers
        # Without a remote origin, the client may be a script or a browser on the proxy's own machine.
        is_remote_page = bool(origin) and not is_loopback_origin(origin)
        if is_named:
            JobFailures.of(self._services).succeeded(Work.SILENT_PROXY)
        if host in self._trusted:
            if is_remote_page and not is_named:
                self._found(Work.SILENT_PROXY, host)
            return
        # `host` may be what a trusted proxy named. It is a proxy too if it has passed on somebody else's address.
        names_another = any(each != host and each not in self._trusted for each in claimed_addresses(scope["headers"]))
        has_ended_tls = is_remote_page and origin.startswith(b"https:") and not is_tls(scope.get("scheme"))
        if names_another or (not is_named and (has_ended_tls or b"x-forwarded-for" in headers)):
            self._found(Work.UNTRUSTED_PROXY, host)

    def tick(self) -> None:
        for work, seen_s in list(self._seen_s.items()):
            if self._services.clock_s() - seen_s > _REMEMBERED_S:
                del self._seen_s[work]
                JobFailures.of(self._services).succeeded(work)

    def _found(self, work: Work, proxy: str) -> None:
        services, failures = self._services, JobFailures.of(self._services)
        failure = JobFailure(work, services.link.node_id or 0, proxy)
        is_known = failure in self._logged or failure in failures.current()  # Another worker may have logged it.
        if not is_known and (advice := advice_for(failure)):
            log.warning("%s %s", *advice)
        self._logged.add(failure)
        self._seen_s[work] = services.clock_s()
        failures.failed(work, proxy)
