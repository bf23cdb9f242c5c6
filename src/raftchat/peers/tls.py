"""Mutual TLS between peers: contexts from certificate files, and one connection's encryption without I/O.

Both peers present a certificate of the cluster's own authority. The accepting peer's must also match the host of its
URL. The caller owns the socket, so a thread can continue a connection that the loop began (`snapshot_sender.py`).
"""

from __future__ import annotations

import socket
import ssl
from collections.abc import Iterable
from dataclasses import dataclass

from msgspec.structs import replace

from raftchat.ipc.frames import Buffer
from raftchat.net.certificates import BadCertificate, load_chain, pem_file
from raftchat.peers.handshake_messages import Welcome

RECORD_MAX_BYTES = 16 * 1024


class TlsFailed(Exception):
    """A TLS error. `Tls.outgoing` may still hold an alert for the peer."""


class Tls:
    """One connection: `receive` what arrives, write what `outgoing` returns. `send` queues during the handshake."""

    def __init__(self, context: ssl.SSLContext, server_hostname: str | None = None, preamble: bytes = b"") -> None:
        """`server_hostname`: the dialled host; None on the accepting side. `preamble` goes first, unencrypted."""
        self._in, self._out = ssl.MemoryBIO(), ssl.MemoryBIO()
        self._out.write(preamble)
        self._object = context.wrap_bio(self._in, self._out, server_hostname is None, server_hostname)
        self.is_established = False
        self._waiting: list[Buffer] = []
        self.receive(b"")

    def receive(self, data: bytes) -> bytes:
        """Return the decrypted data. Raises TlsFailed."""
        self._in.write(data)
        plaintext: list[bytes] = []
        try:
            if not self.is_established:
                self._object.do_handshake()
                self.is_established = True
                waiting, self._waiting = self._waiting, []
                self.send(waiting)
            # Each read takes one whole record. A read without input raises, which costs as much as decrypting.
            while self._in.pending and (part := self._object.read(RECORD_MAX_BYTES)):
                plaintext.append(part)
        except ssl.SSLWantReadError, ssl.SSLZeroReturnError:
            pass  # More data is needed, or the peer closed TLS and the connection will end.
        except ssl.SSLError as error:
            raise TlsFailed(_reason(error)) from None
        return b"".join(plaintext)

    def send(self, buffers: Iterable[Buffer]) -> None:
        """Encrypt the buffers for the next `outgoing`. Raises TlsFailed."""
        if not self.is_established:
            self._waiting += buffers
            return
        left: Buffer = b"".join(buffers)
        try:
            while left and (written := self._object.write(left)) < len(left):
                left = memoryview(left)[written:]
        except ssl.SSLError as error:
            raise TlsFailed(_reason(error)) from None

    def outgoing(self) -> bytes:
        """What is to be written to the connection now."""
        return self._out.read()


def begin_tls(welcome: Welcome, tls: Tls | None) -> tuple[Welcome, Tls | None]:
    """For the accepting side: start the encryption that the handshake has agreed on, if any. `tls`: the present one.

    The reply then leaves with the first `outgoing`. Bytes that came early are dropped: anybody may have added them.
    """
    if welcome.tls is None:
        return welcome, tls
    return replace(welcome, reply=b"", trailing=b""), Tls(welcome.tls, preamble=welcome.reply)


class TlsSocket:
    """A minimal blocking socket over a `Tls` of the accepting side."""

    def __init__(self, sock: socket.socket, tls: Tls) -> None:
        self._sock = sock
        self._tls = tls

    def sendall(self, data: Buffer) -> None:
        self._tls.send([data])
        self._sock.sendall(self._tls.outgoing())

    def recv(self, size: int) -> bytes:
        """Return decrypted data, or b"" at the end. `size` limits each socket read. Raises OSError."""
        while data := self._sock.recv(size):
            try:
                plaintext = self._tls.receive(data)
            except TlsFailed as error:
                raise ConnectionError(str(error)) from None
            self._sock.sendall(self._tls.outgoing())
            if plaintext:
                return plaintext
        return b""


@dataclass(slots=True)
class PeerTls:
    """The client and the server context for new peer connections."""

    dials: ssl.SSLContext
    accepts: ssl.SSLContext


def peer_contexts(cert: str, key: str, ca: str, before: PeerTls | None = None) -> PeerTls:
    """Build contexts from PEM files. The authorities of `before` stay trusted. Raises BadCertificate."""
    dials, accepts = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    for context in (dials, accepts):
        context.minimum_version = ssl.TLSVersion.TLSv1_3
        load_chain(context, cert, key, "--peer-cert", "--peer-key")
        trust(context, ca)
        if before is not None and (known := before.accepts.get_ca_certs(binary_form=True)):
            context.load_verify_locations(cadata=b"".join(known))
    accepts.verify_mode = ssl.CERT_REQUIRED
    # No session resumption: each connection presents its certificate.
    accepts.num_tickets = 0
    return PeerTls(dials, accepts)


def trust(context: ssl.SSLContext, ca: str) -> None:
    """Also trust the authorities in the PEM file `ca`. Raises BadCertificate."""
    with pem_file("--peer-ca", ca) as (file, _):
        try:
            context.load_verify_locations(cafile=file)
        except OSError as error:
            raise BadCertificate(f"--peer-ca: {ca}: {getattr(error, 'reason', None) or error.strerror}") from None


def _reason(error: ssl.SSLError) -> str:
    """`certificate verify failed: self-signed certificate`, `tlsv1 alert unknown ca`."""
    reason = (error.reason or "no TLS").replace("_", " ").lower()
    detail = getattr(error, "verify_message", "")
    return f"{reason}: {detail}" if detail else reason
