"""Port 443 of a node with `--domain`: serves the log's certificates, and listens only while this node can serve.

Browsers and most programs try a name's next address only if a connection is refused. After a 503, or a handshake that
fails, they stay. So a node that is cut off closes this port and its connections. `--port` always answers.
"""

from __future__ import annotations

import asyncio
import logging
import socket
import ssl
from functools import lru_cache
from typing import Protocol

from raftchat.chat.cluster.domain import Certificate
from raftchat.chat.cluster.domain_names import former_domains
from raftchat.net.certificates import load_pem
from raftchat.net.public_ports import HTTPS_PORT, listening
from raftchat.server.core.services.job_failures import JobFailures, Work
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.domain.probes import Probes
from raftchat.server.jobs.domain.schedule import is_valid

log = logging.getLogger(__name__)

_CHECKS_PER_ELECTION = 4
_PATIENCE_ELECTIONS = 4
"""A change of the leader takes at most two election timeouts, and must close no port."""


class Listener(Protocol):
    async def open_port(self, sockets: list[socket.socket], tls: ssl.SSLContext) -> None: ...
    def close_port(self, port: int) -> None: ...


class HttpsPort:
    def __init__(self, services: Services, listener: Listener) -> None:
        self._services = services
        self._listener = listener
        self._missed = _CHECKS_PER_ELECTION * _PATIENCE_ELECTIONS
        """Checks since a leader last confirmed this node. Not a time: a worker that is merely busy must stay open."""
        self._is_asking = False

    async def run(self) -> None:
        """For every worker."""
        config, is_open, failure = self._services.config, False, ""
        if not config.domain:
            return
        tls = _new_context()
        tls.sni_callback = self._choose
        while True:
            await asyncio.sleep(config.election_timeout_ms / _CHECKS_PER_ELECTION / 1000)
            self._ask_leader()
            if is_open and not self._can_serve():
                log.warning("Closing port 443, so that clients go to other nodes: this one does not follow a leader")
                self._listener.close_port(HTTPS_PORT)
                is_open = False
            elif not is_open and self._can_serve():
                try:
                    await self._listener.open_port(listening(HTTPS_PORT), tls)
                except OSError as error:
                    JobFailures.of(self._services).failed(Work.HTTPS_PORT, error.strerror or "")
                    if failure != (failure := str(error)):
                        log.error("Cannot listen on port 443: %s", error)
                else:
                    if self._services.replica.state.domain.certificate(config.domain):
                        log.info("Serving HTTPS", extra={"url": f"https://{config.domain}"})
                    else:
                        log.info("Serving HTTPS under the former domain, until %s has a certificate", config.domain)
                    JobFailures.of(self._services).succeeded(Work.HTTPS_PORT)
                    is_open, failure = True, ""
            Probes.of(self._services).serves_https = is_open

    def _ask_leader(self) -> None:
        def answered(index: int) -> None:
            self._is_asking = False
            if index and self._services.is_ready:
                self._missed = 0

        self._missed += 1
        if not self._is_asking:
            self._is_asking = True
            self._services.link.read(answered)

    def _can_serve(self) -> bool:
        replica, name = self._services.replica, self._services.config.domain
        certificates = replica.state.domain
        # A new domain may be mistyped, or wait for a leader that has it too. The former one must work meanwhile.
        if not replica.replayed or not (certificates.certificate(name) or former_domains(certificates, name)):
            return False
        return self._missed < _CHECKS_PER_ELECTION * _PATIENCE_ELECTIONS

    def _choose(self, connection: ssl.SSLObject | ssl.SSLSocket, name: str | None, _: object) -> int | None:
        """Any other name gets the shared name's certificate, even an expired one: the browser then tells why."""
        services = self._services
        shared = services.replica.state.domain.certificate(services.config.domain)
        certificate = services.replica.state.domain.certificate((name or "").lower()) or shared
        # A node that was down for long waits for a new one. Meanwhile, clients use other names.
        if certificate is None or (certificate is not shared and not is_valid(certificate, services.time_ms())):
            return ssl.ALERT_DESCRIPTION_UNRECOGNIZED_NAME
        connection.context = _context_of(certificate)
        return None


def _new_context() -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    return context


@lru_cache(32)
def _context_of(certificate: Certificate) -> ssl.SSLContext:
    context = _new_context()
    load_pem(context, f"{certificate.chain}\n{certificate.key}")
    return context
