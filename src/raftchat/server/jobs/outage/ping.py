"""Requests `--ping-url` regularly while people can post on this node. The monitor alerts when the pings stop."""

from __future__ import annotations

import asyncio
import logging
from contextlib import closing, suppress
from http.client import responses

import h11

from raftchat.chat.addresses import target_of
from raftchat.config import Config
from raftchat.datadir import pings
from raftchat.server.core.files.worker_files import WorkerFiles
from raftchat.server.core.http_client import Connection, Failed, calling, connect
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.health.checks.histories import has_two_histories
from raftchat.server.jobs.outage import monitor_answers
from raftchat.server.jobs.outage.check import PostCheck
from raftchat.server.jobs.reachability.routes import is_shut_out
from raftchat.server.jobs.reachability.watch import Reachability

log = logging.getLogger(__name__)

_TIMEOUT_S = 10
_ATTEMPTS = 3
_RETRY_SHARE = 1 / 30
"""The pause before a failed check or request is repeated, as a share of the time between pings."""
_PAUSED = "No pings are sent since a restore. `raft-chat status` says how to resume them"
_SPLIT = "No pings are sent while another history of this chat runs. `raft-chat status` says what to do"
_SHUT_OUT = "No pings are sent, because people cannot reach this node. `raft-chat status` says where"
_BODY_MAX_BYTES = 4096
_BODY_WAIT_S = 2
_WORKING = "Pings reach the monitor again"


class Pinging:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._interval_s = services.config.ping_interval_ms / 1000
        self._logged = _WORKING

    async def run(self) -> None:
        """Ping until cancelled. Only one worker of each node runs this."""
        check, loop = PostCheck.of(self._services), asyncio.get_running_loop()
        while self._services.config.ping_url:
            began_s = loop.time()
            if await check.obstacle() is None and check.status is not None:
                routes = Reachability.of(self._services).routes
                # One member's pause holds for all, since a server may have joined the restored copy.
                if any(member.ping.paused for member in check.status.members):
                    self._log_change(_PAUSED)
                elif has_two_histories(self._services.config, self._services.replica.state, check.status, routes):
                    self._log_change(_SPLIT)
                elif is_shut_out(routes, [check.status.id]):
                    self._log_change(_SHUT_OUT)
                else:
                    await self._ping()
                    await asyncio.sleep(max(0, began_s + self._interval_s - loop.time()))
                    continue
            await asyncio.sleep(self._interval_s * _RETRY_SHARE)

    async def _ping(self) -> None:
        for attempt in range(_ATTEMPTS):
            await asyncio.sleep(attempt * self._interval_s * _RETRY_SHARE)
            error = await request_ping(self._services.config)
            if not error or error == monitor_answers.RATE_LIMITED:  # A retry would worsen the rate limit.
                break
        self._log_change(f"The request of --ping-url fails: {error}" if error else _WORKING)
        with suppress(OSError):  # A full disk is a problem of its own, and the next ping tries again.
            await asyncio.to_thread(pings.note_error, WorkerFiles.of(self._services).data_dir, error)

    def _log_change(self, line: str) -> None:
        if line != self._logged:
            self._logged = line
            log.log(logging.INFO if line == _WORKING else logging.WARNING, "%s", line)


async def request_ping(config: Config) -> str:
    """Request the ping URL once. Return why that failed, without the URL's host or path, or "" if it succeeded."""
    target = target_of(config.ping_url)
    try:
        async with calling("monitor", _TIMEOUT_S):
            # The server's operator chose the URL, so it may lead into the private network.
            with closing(await connect(config, target, lambda address: True)) as connection:
                status = (await connection.ask("GET", target, [("Connection", "close")])).status_code
                body = await _start_of_body(connection)
    except Failed as failure:
        # These are the forms in which errors of TLS and of the proxy name the host.
        return str(failure).replace(f"'{target.host}'", "its name").replace(f"CONNECT {target.host}", "CONNECT …")
    if status // 100 == 2:
        return monitor_answers.why_ignored(body)
    error = f"The monitor answered {status} {responses.get(status, '')}".rstrip()
    return f"{error}. Redirects are not followed." if status // 100 == 3 else f"{error}."


async def _start_of_body(connection: Connection) -> bytes:
    """Return as much of the body's start as arrives in time. If it is late or broken, only the status counts."""
    body = b""
    with suppress(OSError, h11.RemoteProtocolError):
        async with asyncio.timeout(_BODY_WAIT_S):
            while len(body) < _BODY_MAX_BYTES and (more := await connection.read()):
                body += more
    return body[:_BODY_MAX_BYTES]
