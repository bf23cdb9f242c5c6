"""Authentication with the cluster key: handshake proofs that do not reveal it, and MACs for the session.

Both sides of a handshake (`handshake.py`) send a fresh nonce and prove the key over the transcript, which includes both
nonces and identities. So a recorded proof is useless on another connection, for another target or in the other role.
One session key per direction is derived from the key and the transcript (HKDF, RFC 5869).

`Mac` is HMAC-SHA-256 (RFC 2104) over a sequence number and the data, cut to 128 bits. It is not BLAKE2b, because
processors have instructions for SHA-256. Data cannot be inserted, dropped, replayed or reordered unnoticed. TLS hides
it (`key_tls.py`).
"""

from __future__ import annotations

import hmac
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from hashlib import sha256
from struct import Struct

from raftchat.ipc.frames import Buffer
from raftchat.peers.key_tls import KeyTls

KEY_SIZE_BYTES = 32
NONCE_SIZE_BYTES = 32
MAC_SIZE_BYTES = 16
DIALLED, ACCEPTED = b"dialled", b"accepted"
"""The roles in a handshake."""
_SIZE = Struct("<I")
_NUMBER = Struct("<Q")


class Mac:
    """The sequence of MACs in one direction of a session. Sender and receiver each have an instance."""

    __slots__ = ("_keyed", "_number")

    def __init__(self, key: bytes) -> None:
        self._keyed = hmac.new(key, digestmod=sha256)
        self._number = 0

    def of(self, *parts: Buffer) -> bytes:
        """The 16-byte MAC of the next message."""
        mac = self._keyed.copy()
        mac.update(_NUMBER.pack(self._number))
        for part in parts:
            mac.update(part)
        self._number += 1
        return mac.digest()[:MAC_SIZE_BYTES]

    def verify(self, tag: Buffer, *parts: Buffer) -> bool:
        """Verify the MAC of the next message. After a failure the session is unusable."""
        return hmac.compare_digest(self.of(*parts), tag)


@dataclass(slots=True, eq=False)
class Session:
    """The two MACs of a connection, named after the side that sends."""

    dialled: Mac
    accepted: Mac


class ClusterKey:
    """One cluster key. The secret appears neither in its `repr` nor in errors."""

    __slots__ = ("_proves", "_secret")

    def __init__(self, secret: bytes) -> None:
        """`secret`: 32 random bytes."""
        if len(secret) != KEY_SIZE_BYTES:
            raise ValueError(f"a cluster key has {KEY_SIZE_BYTES} bytes, not {len(secret)}")
        self._secret = secret
        self._proves = _derive(secret, b"", b"raft-chat/1 proof")

    def prove(self, role: bytes, covered: bytes) -> bytes:
        """64 hexadecimal digits. `covered`: a `transcript` with both sides' nonces in it."""
        return hmac.digest(self._proves, transcript([role, covered]), "sha256").hex().encode()

    def is_proved(self, proof: bytes, role: bytes, covered: bytes) -> bool:
        return hmac.compare_digest(self.prove(role, covered), proof)

    def session(self, covered: bytes) -> Session:
        """Derive the session keys from the transcript that both sides have proved."""
        salt = sha256(covered).digest()
        return Session(*(Mac(_derive(self._secret, salt, b"raft-chat/1 " + role)) for role in (DIALLED, ACCEPTED)))


class ClusterKeys:
    """A node's keys. The first is used and all are accepted, so that a key can be rotated node by node."""

    __slots__ = ("_keys", "tls")

    def __init__(self, secrets: Sequence[bytes]) -> None:
        """At least one, each of 32 bytes."""
        self._keys = [ClusterKey(secret) for secret in secrets]
        if not self._keys:
            raise ValueError("no key")
        self.tls: KeyTls | None = KeyTls([_derive(secret, b"", b"raft-chat/1 tls") for secret in secrets])
        """None: connections are encrypted from their start, by certificates."""

    @property
    def first(self) -> ClusterKey:
        return self._keys[0]

    def proved(self, proof: bytes, role: bytes, covered: bytes) -> ClusterKey | None:
        """The key that made this proof, or None."""
        return next((key for key in self._keys if key.is_proved(proof, role, covered)), None)


def transcript(parts: Iterable[bytes]) -> bytes:
    """Join the parts unambiguously: each is prefixed with its size."""
    return b"".join(_SIZE.pack(len(part)) + part for part in parts)


def _derive(secret: bytes, salt: bytes, info: bytes) -> bytes:
    """HKDF-SHA-256 (RFC 5869): 32 bytes, hence one round."""
    extracted = hmac.digest(salt or bytes(sha256().digest_size), secret, "sha256")
    return hmac.digest(extracted, info + b"\x01", "sha256")
