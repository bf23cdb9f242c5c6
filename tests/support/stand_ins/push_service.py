"""A stand-in for a push service and its browsers, on a loopback port. It checks and decrypts as they do."""

from __future__ import annotations

import hmac
import json
import os
import ssl
from typing import Any

import jwt
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from raftchat.server.jobs.push.protocol import from_text, to_text
from tests.support.stand_ins.hook_receiver import Received, Receiver


def _hkdf(salt: bytes, material: bytes, info: bytes, size: int) -> bytes:
    return hmac.digest(hmac.digest(salt, material, "sha256"), info + b"\1", "sha256")[:size]


class Phone:
    def __init__(self, service: PushService) -> None:
        self._service, self.path = service, f"/push/{to_text(os.urandom(24))}"
        self._key, self._secret = ec.generate_private_key(ec.SECP256R1()), os.urandom(16)
        self._point = self._key.public_key().public_bytes(Encoding.X962, PublicFormat.UncompressedPoint)

    @property
    def subscription(self) -> dict[str, Any]:
        """As `PushSubscription.toJSON` has it."""
        keys = {"p256dh": to_text(self._point), "auth": to_text(self._secret)}
        return {"endpoint": self._service.url + self.path, "expirationTime": None, "keys": keys}

    @property
    def pushes(self) -> list[dict[str, Any]]:
        """Also those that the service refused."""
        return [self._opened(each) for each in list(self._service.got) if each.path == self.path]

    @property
    def texts(self) -> list[str]:
        return [push["notification"]["body"] for push in self.pushes]

    def _opened(self, request: Received) -> dict[str, Any]:
        token, public = request.headers["Authorization"].removeprefix("vapid t=").split(", k=")
        jwt.decode(token, jwt.Key.load(_public(from_text(public)), "ES256"), audience=self._service.url)
        assert request.headers["Content-Encoding"] == "aes128gcm"
        salt, point, sealed = request.body[:16], request.body[21:86], request.body[86:]
        shared = self._key.exchange(ec.ECDH(), _public(point))
        material = _hkdf(self._secret, shared, b"WebPush: info\0" + self._point + point, 32)
        key = _hkdf(salt, material, b"Content-Encoding: aes128gcm\0", 16)
        text = AESGCM(key).decrypt(_hkdf(salt, material, b"Content-Encoding: nonce\0", 12), sealed, None)
        return json.loads(text.removesuffix(b"\2"))


def _public(point: bytes) -> ec.EllipticCurvePublicKey:
    return ec.EllipticCurvePublicKey.from_encoded_point(ec.SECP256R1(), point)


class PushService(Receiver):
    def __init__(self, tls: ssl.SSLContext | None = None) -> None:
        super().__init__(tls)
        self.status = 201

    def refuse(self, status: int, reason: str = "") -> None:
        self.status = status
        # The receiver ends its header lines with an empty one, which completes this body.
        self.header_lines = b"Content-Length: %d\r\n\r\n%b" % (len(reason) + 2, reason.encode())
