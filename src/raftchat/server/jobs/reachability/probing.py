"""Has all nodes request the chat's public addresses and URLs, as a visitor would."""

from __future__ import annotations

import asyncio
import os
import re
import ssl
from collections.abc import Collection, Sequence
from contextlib import closing, suppress
from functools import cache
from ipaddress import ip_address
from math import inf
from typing import Any
from uuid import uuid4

import msgspec

from raftchat.chat.addresses import Target, is_public, target_of
from raftchat.net import dialling
from raftchat.net.public_ports import HTTPS_PORT
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.domain.probes import Probes, probe
from raftchat.server.jobs.reachability.routes import NOT_THE_CHAT, Attempt, Report, is_url

_TIMEOUT_S = 3.0
_WAIT_S = _TIMEOUT_S + 2
_ASK, _REPLY = "reach", "reached"
_ANSWER_MAX_BYTES = 16384
_LIVE, _METRIC = b'"Live":true', b"# HELP raftchat_"
_METRICS_CHECKS = 40
"""`/metrics` is requested once in so many checks: it costs more, and a proxy logs each refusal."""
_EXPIRED = 10
"""OpenSSL's X509_V_ERR_CERT_HAS_EXPIRED."""
HISTORY_HEADER = "X-Raft-History"


def history_header(services: Services) -> str:
    """Return the cluster id and epoch as a header value. Empty while this node may still join another history."""
    replica = services.replica
    return f"{replica.cluster_id}-{replica.epoch}" if replica.applied_index else ""


class Probing(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self.replies = False
        """Whether this worker is the one that probes for its node."""
        self._rounds: dict[str, asyncio.Queue[tuple[int, Report]]] = {}
        self._tasks: set[asyncio.Task[None]] = set()
        self._metrics: dict[str, tuple[float, bool]] = {}
        """By URL: when to request `/metrics` again, and whether it was served."""
        services.signals.on(_ASK, self._asked, str, list)
        services.signals.on(_REPLY, self._replied, str, int, dict)

    async def reports(self, targets: Sequence[str], nodes: Collection[int]) -> dict[int, Report]:
        """Have all nodes probe these addresses and URLs. It waits a few seconds for `nodes`; older ones never reply."""
        reports: dict[int, Report] = {}
        round_id = uuid4().hex
        replies = self._rounds[round_id] = asyncio.Queue()
        try:
            self._services.signals.send(_ASK, round_id, targets)
            with suppress(TimeoutError):
                async with asyncio.timeout(_WAIT_S):
                    while not reports.keys() >= set(nodes):
                        reports.update([await replies.get()])
        finally:
            del self._rounds[round_id]
        return reports

    def _asked(self, round_id: str, targets: list[str]) -> None:
        if self.replies and self._services.link.node_id:
            self._tasks.add(task := asyncio.create_task(self._reply(round_id, targets)))
            task.add_done_callback(self._tasks.discard)

    async def _reply(self, round_id: str, targets: list[str]) -> None:
        services = self._services
        with services.faults.contained("probing the chat's public addresses"):
            # A node calls only what its own options name.
            own = [each for each in targets if (each in services.config.public_urls if is_url(each) else self._domain)]
            attempts = dict(zip(own, await asyncio.gather(*map(self._attempt, own)), strict=True))
            report = Report(Probes.of(services).serves_https, attempts)
            services.signals.send(_REPLY, round_id, services.link.node_id, msgspec.to_builtins(report))

    @property
    def _domain(self) -> str:
        return self._services.config.domain

    async def _attempt(self, target: str) -> Attempt:
        if is_url(target):
            url = target_of(target)
            attempt, is_served = await asyncio.gather(
                request(url.host, url, checks_expiry=True), self._serves_metrics(target)
            )
            if attempt.error:
                self._metrics.pop(target, None)  # While the chat is down there, a refusal proves nothing.
            attempt.serves_metrics, own = is_served, history_header(self._services)
            if not own or attempt.history == own:
                attempt.history = ""
            return attempt
        who, attempt = await asyncio.gather(
            probe(target, self._domain, self._services),
            request(target, Target("https", self._domain, HTTPS_PORT, "/")),
        )
        attempt.node, attempt.history = max(who, 0), ""  # The survey of the domain looks for other histories.
        return attempt

    async def _serves_metrics(self, target: str) -> bool:
        services = self._services
        due_s, is_served = self._metrics.get(target, (-inf, False))
        if services.clock_s() >= due_s:
            is_served = await serves_metrics(target_of(target))
            pause_s = _METRICS_CHECKS * services.config.reachability_interval_ms / 1000
            self._metrics[target] = services.clock_s() + pause_s, is_served
        return is_served

    def _replied(self, round_id: str, node: int, report: dict[str, Any]) -> None:
        if round_id in self._rounds:
            self._rounds[round_id].put_nowait((node, msgspec.convert(report, Report)))


async def request(host: str, url: Target, *, checks_expiry: bool = False) -> Attempt:
    """Request `/livez` of `url` at that name or address.

    Any certificate will do, since no secret is sent and people may trust other authorities than this server does.
    `checks_expiry`: report an expired certificate as an error.
    """
    try:
        async with asyncio.timeout(_TIMEOUT_S):
            if checks_expiry and url.scheme == "https":
                try:
                    return await _request(host, url, await asyncio.to_thread(_verifying_context))
                except ssl.SSLCertVerificationError as error:
                    if error.verify_code == _EXPIRED:
                        return Attempt("its certificate has expired")
            return await _request(host, url, _trusting_context() if url.scheme == "https" else None)
    except TimeoutError:
        return Attempt("no answer")
    except ssl.SSLError:
        return Attempt("the TLS handshake fails")
    except (OSError, UnicodeError) as error:
        number = getattr(error, "errno", None) or 0
        return Attempt(os.strerror(number).lower() if number > 0 else "no connection")


async def serves_metrics(url: Target) -> bool:
    """Whether a public address of `url` answers `/metrics`. Loopback and private addresses are not asked."""
    with suppress(OSError, UnicodeError):  # Includes timeouts and errors of TLS.
        async with asyncio.timeout(_TIMEOUT_S):
            if public := [each for each in await _resolve(url.host, url.port) if is_public(each)]:
                tls = _trusting_context() if url.scheme == "https" else None
                with closing(await _connect(public, url, tls)) as stream:
                    return _METRIC in await stream.get(url, "/metrics", until=_METRIC)
    return False


async def _resolve(host: str, port: int) -> Sequence[str]:
    # In a thread: uvloop's own lookup reports a failure that comes after the timeout as a fault.
    return await asyncio.to_thread(dialling.resolve_blocking, host, port)


async def _connect(addresses: Sequence[str], url: Target, tls: ssl.SSLContext | None) -> _Stream:
    async def connect(address: str) -> _Stream:
        name = url.host if tls else None
        return _Stream(*await asyncio.open_connection(address, url.port, ssl=tls, server_hostname=name))

    return await dialling.race(addresses, connect)


async def _request(host: str, url: Target, tls: ssl.SSLContext | None) -> Attempt:
    with closing(await _connect(await _resolve(host, url.port), url, tls)) as stream:
        own, other = ((stream.writer.get_extra_info(end) or [""])[0] for end in ("sockname", "peername"))
        answer = await stream.get(url, "/livez", until=_LIVE)
    if _LIVE not in answer:
        status = re.match(rb"HTTP/1\.[01] ([0-9]{3})", answer)
        return Attempt(f"the answer is {status[1].decode()}, {NOT_THE_CHAT}" if status else "no answer")
    history = re.search(rb"(?im)^%b: *([!-~]{1,100})" % HISTORY_HEADER.encode(), answer)
    return Attempt(is_local=is_same_machine(own, other), history=history[1].decode() if history else "")


def is_same_machine(own: str, other: str) -> bool:
    """Whether a connection between these addresses stays inside this machine, and so passes no outer firewall."""
    try:
        return own == other or ip_address(other.removeprefix("::ffff:")).is_loopback
    except ValueError:
        return True  # A Unix socket.


class _Stream:
    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.reader, self.writer = reader, writer

    async def get(self, url: Target, path: str, *, until: bytes) -> bytes:
        """Request `path`, and read the answer until it contains `until`, ends, or is too long."""
        self.writer.write(f"GET {path} HTTP/1.1\r\nHost: {url.authority}\r\nConnection: close\r\n\r\n".encode())
        answer = b""
        while until not in answer and len(answer) <= _ANSWER_MAX_BYTES:
            if not (more := await self.reader.read(_ANSWER_MAX_BYTES)):
                break
            answer += more
        return answer

    def close(self) -> None:
        self.writer.transport.abort()


@cache
def _verifying_context() -> ssl.SSLContext:
    return dialling.client_context()


@cache
def _trusting_context() -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return context
