"""Encrypts and authenticates what is handed out to come back later, such as a cookie, with AES-GCM.

The cipher is imported late: it is rarely needed, and would delay every start.
"""

from __future__ import annotations

import base64
from collections.abc import Callable

import msgspec

_NONCE_SIZE_BYTES = 12


def seal(value: object, key: bytes, context: str, random_bytes: Callable[[int], bytes]) -> str:
    from cryptography.hazmat.primitives.ciphers.aead import AESGCM

    nonce = random_bytes(_NONCE_SIZE_BYTES)
    return base64url(nonce + AESGCM(key).encrypt(nonce, msgspec.json.encode(value), context.encode()))


def unseal[T](text: str, key: bytes, context: str, shape: type[T]) -> T | None:
    """None if the text was changed, or the key or the context differs."""
    from cryptography.exceptions import InvalidTag
    from cryptography.hazmat.primitives.ciphers.aead import AESGCM

    try:
        sealed = base64.urlsafe_b64decode(f"{text}==")
        plain = AESGCM(key).decrypt(sealed[:_NONCE_SIZE_BYTES], sealed[_NONCE_SIZE_BYTES:], context.encode())
        return msgspec.json.decode(plain, type=shape)
    except ValueError, InvalidTag:
        return None


def base64url(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()
