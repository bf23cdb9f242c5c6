"""TLS 1.3 that the cluster key authenticates, so that it needs no certificate file.

Each cluster key yields an Ed25519 key and a self-signed certificate, which are the same on all nodes. Pre-shared keys
would do as well, but released nodes expect the certificates. A node shows that of its first key, and trusts only those
of its own keys. They tell members from strangers, but not from each other. A MAC of the session (`key_proof.py`) binds
the stream to its handshake, and so to the two members that it names.
"""

from __future__ import annotations

import ssl
from collections.abc import Sequence
from datetime import UTC, datetime
from functools import cached_property
from hashlib import sha256

from raftchat.net.certificates import load_pem
from raftchat.net.join_token import FINGERPRINT_SIZE_BYTES

SERVER_NAME = "raft-chat"
"""`ssl` wants a name from the side that dials. Nobody checks it."""


class KeyTls:
    def __init__(self, seeds: Sequence[bytes]) -> None:
        """`seeds`: 32 secret bytes for each cluster key. The contexts are made at their first use."""
        self._seeds = seeds

    @cached_property
    def dials(self) -> ssl.SSLContext:
        return self._mutual(ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT))

    @cached_property
    def accepts(self) -> ssl.SSLContext:
        return self._mutual(_server_context())

    @cached_property
    def accepts_newcomers(self) -> ssl.SSLContext:
        """Asks for no certificate, because a node that joins has no key yet."""
        return self._showing(_server_context())

    @property
    def fingerprint(self) -> bytes:
        """Of the certificate that this node shows."""
        return fingerprint_of(ssl.PEM_cert_to_DER_cert(self._identities[0][0]))

    @cached_property
    def _identities(self) -> list[tuple[str, str]]:
        return [_identity(seed) for seed in self._seeds]

    def _showing(self, context: ssl.SSLContext) -> ssl.SSLContext:
        context.minimum_version = ssl.TLSVersion.TLSv1_3
        load_pem(context, "".join(self._identities[0]))
        return context

    def _mutual(self, context: ssl.SSLContext) -> ssl.SSLContext:
        context.check_hostname = False
        context.verify_mode = ssl.CERT_REQUIRED
        context.load_verify_locations(cadata="".join(certificate for certificate, _ in self._identities))
        return self._showing(context)


def fingerprint_of(certificate: bytes) -> bytes:
    """`certificate`: in DER."""
    return sha256(certificate).digest()[:FINGERPRINT_SIZE_BYTES]


def _server_context() -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.num_tickets = 0  # No resumption: each connection proves the key.
    return context


def _identity(seed: bytes) -> tuple[str, str]:
    """The certificate and its key, as PEM. It is valid at every time, so a wrong clock cannot split a cluster."""
    # Imported late, because a node without a key need not wait for it.
    from cryptography import x509
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
    from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

    key = Ed25519PrivateKey.from_private_bytes(seed)
    # OpenSSL finds a trusted certificate by its name, so each key needs another one.
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, key.public_key().public_bytes_raw().hex()[:32])])
    begins, ends = datetime(1950, 1, 1, tzinfo=UTC), datetime(9999, 12, 31, 23, 59, 59, tzinfo=UTC)
    certificate = x509.CertificateBuilder(name, name, key.public_key(), 1, begins, ends).sign(key, None)
    private = key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
    return certificate.public_bytes(Encoding.PEM).decode(), private.decode()
