"""Port 80 of a node with `--domain`: answers ACME challenges and probes, and redirects all else to HTTPS.

It is a server of its own, so that no route of the API can ever be reached without TLS.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import socket
from http import HTTPStatus

import h11

from raftchat.chat.cluster.domain_names import former_domain_of
from raftchat.net import probe_answer
from raftchat.net.public_ports import HTTP_PORT, listening
from raftchat.server.core.access.former_requests import host_of
from raftchat.server.core.services.job_failures import JobFailures, Work
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.domain.probes import Probes
from raftchat.server.jobs.domain.schedule import is_valid

log = logging.getLogger(__name__)

_RETRY_S = 1.0
_CHALLENGES = "/.well-known/acme-challenge/"
_TIMEOUT_S = 10.0
_CATCH_UP_S = 2.0
_HEAD_MAX_BYTES = 8192
_CONNECTIONS_MAX = 256
"""A further one displaces the oldest."""
_NO_CERTIFICATE = "This chat has no certificate yet. On its server, `raft-chat status` tells why.\n"


class HttpPort:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._open: dict[asyncio.StreamWriter, None] = {}

    async def run(self) -> None:
        """For one worker of each node. Raises OSError."""
        if not self._services.config.domain:
            return
        with contextlib.ExitStack() as stack:
            for sock in await self._listen():
                stack.callback((await asyncio.start_server(self._serve, sock=sock, limit=_HEAD_MAX_BYTES)).close)
            probes = Probes.of(self._services)
            probes.is_listening = True
            stack.callback(setattr, probes, "is_listening", False)
            await asyncio.Event().wait()

    async def _listen(self) -> list[socket.socket]:
        """Bind port 80, and wait while that fails. Another program may take it while this worker restarts."""
        job_failures, failure = JobFailures.of(self._services), ""
        while True:
            try:
                sockets = listening(HTTP_PORT)
            except OSError as error:
                if failure != (failure := str(error)):
                    log.error("Cannot listen on port 80: %s", error)
                if self._services.link.node_id:
                    job_failures.failed(Work.HTTP_PORT, error.strerror or "")
                await asyncio.sleep(_RETRY_S)
            else:
                job_failures.succeeded(Work.HTTP_PORT)
                return sockets

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        if len(self._open) >= _CONNECTIONS_MAX:
            next(each for each in self._open if not each.is_closing()).close()
        self._open[writer] = None
        try:
            async with asyncio.timeout(_TIMEOUT_S):
                http = h11.Connection(h11.SERVER)
                http.receive_data(await reader.readuntil(b"\r\n\r\n"))
                if isinstance(request := http.next_event(), h11.Request):
                    writer.write(_response(request, *await self._answer(request)))
        except OSError, EOFError, asyncio.LimitOverrunError, h11.ProtocolError:
            pass
        finally:
            del self._open[writer]
            writer.close()

    async def _answer(self, request: h11.Request) -> tuple[HTTPStatus, str]:
        """With the body, or the target of a redirect."""
        services, path = self._services, request.target.decode("latin-1")
        domain = services.config.domain
        if path == probe_answer.PATH:
            replica, node = services.replica, services.link.node_id or 0
            epoch = replica.epoch if replica.applied_index else 0
            return HTTPStatus.OK, str(probe_answer.ProbeAnswer(replica.cluster_id, node, epoch))
        if path.startswith(_CHALLENGES):
            token = path.removeprefix(_CHALLENGES)
            if not self._challenge(token):
                # The leader has only just committed it.
                with contextlib.suppress(TimeoutError):
                    await asyncio.wait_for(services.keeps_up(), _CATCH_UP_S)
            return (HTTPStatus.OK, answer) if (answer := self._challenge(token)) else (HTTPStatus.NOT_FOUND, "")
        certificates, host = services.replica.state.domain, host_of(request.headers)
        if former_domain_of(certificates, domain, host) and is_valid(
            certificates.certificate(host), services.time_ms()
        ):
            domain = host  # Port 443 decides whether to send the client on. The new domain may not work yet.
        if services.replica.replayed and certificates.certificate(domain) is None:
            return HTTPStatus.SERVICE_UNAVAILABLE, _NO_CERTIFICATE
        return HTTPStatus.PERMANENT_REDIRECT, f"https://{domain}{path if path.startswith('/') else '/'}"

    def _challenge(self, token: str) -> str:
        """Only for our own orders: whoever has an old copy of the account's key must get no certificate."""
        orders = (row.order for row in self._services.replica.state.domain.names.values())
        return next((each.challenge for each in orders if each and each.challenge.startswith(f"{token}.")), "")


def _response(request: h11.Request, status: HTTPStatus, text: str) -> bytes:
    is_redirect = status is HTTPStatus.PERMANENT_REDIRECT
    body = "" if is_redirect else text
    head = [
        f"HTTP/1.1 {status.value} {status.phrase}",
        f"Location: {text}" if is_redirect else "Content-Type: text/plain",
        f"Content-Length: {len(body)}",
        "Connection: close",
    ]
    return "\r\n".join([*head, "", "" if request.method == b"HEAD" else body]).encode("latin-1")
