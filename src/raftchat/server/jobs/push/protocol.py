"""The request of a push: RFC 8030, encrypted for its device (RFC 8291) and signed with the cluster's key (RFC 8292).

`cryptography` is imported late: most workers never push, and it would delay every start.
"""

from __future__ import annotations

import asyncio
import base64
import re
import sys
from collections.abc import Callable
from functools import lru_cache
from importlib import import_module
from typing import TYPE_CHECKING

from raftchat.server.jobs.outgoing.request import Headers

if TYPE_CHECKING:
    from cryptography.hazmat.primitives.asymmetric.ec import EllipticCurvePrivateKey, EllipticCurvePublicKey

TEXT_MAX_BYTES = 3993
"""What fits into one record of 4,096 bytes, which every service takes."""
TTL_S = 12 * 3600
"""How long a service keeps a push for a device that is off. The leader gives a message up after the same time."""
SECRET_BYTES = 16
_RECORD_BYTES = 4096
_HOUR_S = 3600
_ORDER = 0xFFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551
"""Of the curve P-256."""


def to_text(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def from_text(text: str) -> bytes:
    """Browsers differ in alphabet and padding. Raises ValueError."""
    if not re.fullmatch("[A-Za-z0-9_+/-]*={0,2}", text):
        raise ValueError("not Base64")
    return base64.urlsafe_b64decode(text.rstrip("=") + "==")


def new_key(random_bytes: Callable[[int], bytes]) -> str:
    """A private key. The 16 bytes more make the remainder as good as uniform (FIPS 186-5, A.2.1)."""
    return to_text((int.from_bytes(random_bytes(48)) % (_ORDER - 1) + 1).to_bytes(32))


def _private(key: str) -> EllipticCurvePrivateKey:
    from cryptography.hazmat.primitives.asymmetric import ec

    return ec.derive_private_key(int.from_bytes(from_text(key)), ec.SECP256R1())


def _point(key: EllipticCurvePrivateKey) -> bytes:
    from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

    return key.public_key().public_bytes(Encoding.X962, PublicFormat.UncompressedPoint)


def public_key(key: str) -> str:
    """Of a private one, as browsers take it for `applicationServerKey`."""
    return to_text(_point(_private(key)))


def device_key(point: bytes) -> EllipticCurvePublicKey:
    """Raises ValueError unless it is an uncompressed point of the curve."""
    from cryptography.hazmat.primitives.asymmetric import ec

    if len(point) != 65:
        raise ValueError("not an uncompressed point")
    return ec.EllipticCurvePublicKey.from_encoded_point(ec.SECP256R1(), point)


def encrypt(text: bytes, device_point: bytes, secret: bytes, once_key: str, salt: bytes) -> bytes:
    """One `aes128gcm` record with its header (RFC 8291, section 3.4). `once_key` and `salt` are new for each push."""
    from cryptography.hazmat.primitives.asymmetric import ec
    from cryptography.hazmat.primitives.ciphers.aead import AESGCM
    from cryptography.hazmat.primitives.hashes import SHA256
    from cryptography.hazmat.primitives.kdf.hkdf import HKDF

    assert len(text) <= TEXT_MAX_BYTES
    own = _private(once_key)
    own_point, shared = _point(own), own.exchange(ec.ECDH(), device_key(device_point))
    material = HKDF(SHA256(), 32, secret, b"WebPush: info\0" + device_point + own_point).derive(shared)
    key = HKDF(SHA256(), 16, salt, b"Content-Encoding: aes128gcm\0").derive(material)
    nonce = HKDF(SHA256(), 12, salt, b"Content-Encoding: nonce\0").derive(material)
    header = salt + _RECORD_BYTES.to_bytes(4) + len(own_point).to_bytes(1) + own_point
    return header + AESGCM(key).encrypt(nonce, text + b"\2", None)


def headers(key: str, origin: str, contact: str, time_ms: int, ttl_s: int = TTL_S) -> Headers:
    """`origin`: of the endpoint."""
    return [
        ("Authorization", _authorization(key, origin, contact, time_ms // 1000 // _HOUR_S)),
        ("Content-Encoding", "aes128gcm"),
        ("Content-Type", "application/octet-stream"),
        ("TTL", str(ttl_s)),
        ("Urgency", "high"),
    ]


async def load_library() -> None:
    """Import `jwt` in a thread, because importing it in the event loop would stall all requests for 50 ms."""
    # A module is listed as soon as its import begins. Using it then would block the loop until that import ends.
    if not hasattr(sys.modules.get("jwt"), "encode"):
        await asyncio.to_thread(import_module, "jwt")


@lru_cache(maxsize=64)
def _authorization(key: str, origin: str, contact: str, hour: int) -> str:
    """One for each hour: Apple asks for no more. It must end within a day, even by a clock that is off."""
    import jwt

    claims = {"aud": origin, "exp": (hour + 12) * _HOUR_S, "sub": contact}
    token = jwt.encode(claims, jwt.Key.load(_private(key), "ES256"))
    return f"vapid t={token}, k={public_key(key)}"
