"""Seals refresh tokens for the log. The key comes from the client secret, which no backup holds."""

from __future__ import annotations

import asyncio
from functools import lru_cache
from hashlib import scrypt
from typing import Any, NamedTuple

from raftchat.chat.accounts.renewals import Token
from raftchat.server.core.services.sealing import seal, unseal
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.oidc.failures import unavailable
from raftchat.server.drivers.oidc.provider import Provider

_LIFETIME_S = 90 * 60
"""Of a refresh token, unless the provider names a shorter one. This is Authelia's default, which it does not tell."""
_USES_PER_LIFETIME = 3
_INTERVAL_MIN_MS = 10_000


class Secret(NamedTuple):
    refresh_token: str
    subject: str
    had_profile: bool
    """`Claims.has_profile` at the sign-on."""


class Vault:
    def __init__(self, services: Services, key: bytes) -> None:
        self._services, self._key = services, key

    @classmethod
    async def open(cls, services: Services, provider: Provider) -> Vault:
        """Raises Failed."""
        return cls(services, await asyncio.to_thread(_key_of, provider.client_secret(), services.replica.cluster_id))

    def seal(self, secret: Secret, tokens: dict[str, Any]) -> Token:
        """`tokens`: the provider's answer."""
        services, told_s = self._services, tokens.get("refresh_expires_in")
        lifetime_s = told_s if type(told_s) is int and 0 < told_s < _LIFETIME_S else _LIFETIME_S
        interval_ms = min(lifetime_s * 1000, services.config.oidc_login_age_ms) // _USES_PER_LIFETIME
        # It is bound to the issuer, so that no later provider is sent this one's tokens.
        sealed = seal(secret, self._key, services.config.oidc_issuer, services.random_bytes)
        return Token(sealed, int(services.replica.log_time_ms) + max(interval_ms, _INTERVAL_MIN_MS))

    def unseal(self, token: Token) -> Secret:
        """Raises Failed."""
        if (secret := unseal(token.sealed, self._key, self._services.config.oidc_issuer, Secret)) is None:
            raise unavailable("its refresh token was sealed with another client secret or issuer than this node has")
        return secret


@lru_cache(maxsize=1)
def _key_of(client_secret: str, cluster_id: str) -> bytes:
    """Slow on purpose, because whoever has a backup can test guesses of the secret."""
    salt = f"raft-chat refresh token {cluster_id}".encode()
    return scrypt(client_secret.encode(), salt=salt, n=1 << 14, r=8, p=1, dklen=32)
