"""Second factors as people's devices give them: a passkey with its browser (WebAuthn 6.1), and an app (RFC 6238)."""

import base64
import hmac
import json
import os
import time
from hashlib import sha256

import cbor2
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec

PRESENT, VERIFIED, MAY_SYNC, SYNCED, HAS_CREDENTIAL = 0x01, 0x04, 0x08, 0x10, 0x40


def app_code(secret, steps_ahead=0):
    digest = hmac.digest(base64.b32decode(secret), (int(time.time()) // 30 + steps_ahead).to_bytes(8), "sha1")
    offset = digest[-1] & 15
    return f"{(int.from_bytes(digest[offset : offset + 4]) & 0x7FFFFFFF) % 1_000_000:06}"


def wrong_code(secret):
    right = {app_code(secret, step) for step in range(-2, 3)}
    return next(code for digit in "012345" if (code := digit * 6) not in right)


def _text(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


class Passkey:
    """A synced one, whose counter stays where it is."""

    def __init__(self, count=0):
        self.key, self.id, self.count = ec.generate_private_key(ec.SECP256R1()), os.urandom(16), count

    def create(self, options, origin, flags=PRESENT | VERIFIED):
        point = self.key.public_key().public_numbers()
        cose = cbor2.dumps({1: 2, 3: -7, -1: 1, -2: point.x.to_bytes(32), -3: point.y.to_bytes(32)})
        data = self._data(options["rp"]["id"], flags | HAS_CREDENTIAL) + bytes(16) + b"\0\x10" + self.id + cose
        attestation = cbor2.dumps({"fmt": "none", "attStmt": {}, "authData": data})
        return self._answer(clientDataJSON=self._client("create", options, origin), attestationObject=attestation)

    def get(self, options, origin, flags=PRESENT | VERIFIED):
        data, client = self._data(options["rpId"], flags), self._client("get", options, origin)
        signature = self.key.sign(data + sha256(client).digest(), ec.ECDSA(hashes.SHA256()))
        return self._answer(clientDataJSON=client, authenticatorData=data, signature=signature)

    def _data(self, site, flags):
        return sha256(site.encode()).digest() + bytes([flags | MAY_SYNC | SYNCED]) + self.count.to_bytes(4)

    def _client(self, kind, options, origin):
        return json.dumps({"type": f"webauthn.{kind}", "challenge": options["challenge"], "origin": origin}).encode()

    def _answer(self, **response):
        encoded = {name: _text(value) for name, value in response.items()}
        return {"id": _text(self.id), "rawId": _text(self.id), "type": "public-key", "response": encoded}
