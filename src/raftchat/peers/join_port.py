"""The connection of a server that joins by a token: an upgrade at `/raft/join`, TLS, one request and one answer.

Both ends are here. Neither knows what a token allows (`ipc/join_requests.py`).
"""

from __future__ import annotations

import asyncio
import hmac
import socket
import ssl
from collections.abc import Callable

import h11
import msgspec

from raftchat.ipc.join_requests import REQUEST_SIZE_MAX_BYTES, JoinAnswer, JoinRequest
from raftchat.peers.handshake_messages import JOIN, PROTOCOL, HandshakeFailed, hung_up
from raftchat.peers.key_tls import fingerprint_of
from raftchat.peers.tls import Tls, TlsFailed

TIMEOUT_S = 30.0
"""For a whole request, which takes several commits."""
CONNECTIONS_MAX = 32
"""A further one displaces the oldest."""
_ANSWER_SIZE_MAX_BYTES = 8 << 20

Decide = Callable[[JoinRequest, Callable[[JoinAnswer], None]], None]


class ForeignCluster(Exception):
    """The node's certificate is not the one that the token names."""


class JoinPort:
    def __init__(self, context: Callable[[], ssl.SSLContext], decide: Decide) -> None:
        """`decide(request, reply)` need not call `reply`."""
        self.context = context
        self._decide = decide
        self._open: list[_Newcomer] = []

    def take(self, transport: asyncio.Transport, tls: Tls) -> None:
        """Take over an accepted connection, in the event loop. `tls` has the handshake's reply."""
        self._open = [each for each in self._open if not each.transport.is_closing()]
        if len(self._open) >= CONNECTIONS_MAX:
            self._open[0].transport.abort()
        self._open.append(_Newcomer(transport, tls, self._decide))


class _Newcomer(asyncio.Protocol):
    def __init__(self, transport: asyncio.Transport, tls: Tls, decide: Decide) -> None:
        self.transport = transport
        self._tls = tls
        self._decide = decide
        self._line = b""
        self._timeout = asyncio.get_running_loop().call_later(TIMEOUT_S, transport.abort)
        transport.set_protocol(self)
        transport.write(tls.outgoing())

    def data_received(self, data: bytes) -> None:
        try:
            self._line += self._tls.receive(data)
            self.transport.write(self._tls.outgoing())
            if len(self._line) > REQUEST_SIZE_MAX_BYTES:
                self.transport.abort()
            elif self._line.endswith(b"\n"):
                request = msgspec.json.decode(self._line, type=JoinRequest)
                request.address = str((self.transport.get_extra_info("peername") or [""])[0])
                self.transport.pause_reading()
                self._decide(request, self._reply)
        except TlsFailed, ValueError, RecursionError:
            self.transport.abort()

    def _reply(self, answer: JoinAnswer) -> None:
        if not self.transport.is_closing():
            try:
                self._tls.send([msgspec.json.encode(answer), b"\n"])
            except TlsFailed:
                self.transport.abort()
                return
            self.transport.write(self._tls.outgoing())
            self.transport.close()

    def connection_lost(self, error: Exception | None) -> None:
        self._timeout.cancel()


def ask(sock: socket.socket, host: str, fingerprint: bytes, request: JoinRequest) -> JoinAnswer:
    """The newcomer's end. It blocks. Raises ForeignCluster before the request is sent; OSError, HandshakeFailed."""
    _upgrade(sock, host)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE  # The fingerprint replaces both.
    with context.wrap_socket(sock) as stream:
        if not hmac.compare_digest(fingerprint_of(stream.getpeercert(binary_form=True) or b""), fingerprint):
            raise ForeignCluster
        stream.settimeout(TIMEOUT_S)
        stream.sendall(msgspec.json.encode(request) + b"\n")
        with stream.makefile("rb") as file:
            line = file.readline(_ANSWER_SIZE_MAX_BYTES)
    if not line.endswith(b"\n"):
        raise ConnectionError("the connection was closed before the answer")
    try:
        return msgspec.json.decode(line, type=JoinAnswer)
    except ValueError as error:
        raise HandshakeFailed(f"its answer is not understood ({error}): does it run another version?") from None


def _upgrade(sock: socket.socket, host: str) -> None:
    http = h11.Connection(h11.CLIENT, max_incomplete_event_size=4096)
    headers = [("Host", host), ("Connection", "Upgrade"), ("Upgrade", PROTOCOL)]
    for event in (h11.Request(method="GET", target=JOIN, headers=headers), h11.EndOfMessage()):
        sock.sendall(http.send(event) or b"")
    try:
        while (answer := http.next_event()) is h11.NEED_DATA:
            if not (data := sock.recv(4096)):
                raise hung_up()
            http.receive_data(data)
    except h11.ProtocolError:
        answer = h11.PAUSED
    if not isinstance(answer, h11.InformationalResponse) or answer.status_code != 101:
        raise HandshakeFailed("what answers there is no node that takes join tokens")
