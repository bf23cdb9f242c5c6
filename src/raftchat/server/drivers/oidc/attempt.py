"""What a sign-on must remember while the browser is at the provider. It is sealed in a cookie, so any node can go on.

Each attempt has its own cookie, so two tabs do not disturb each other. It is `SameSite=Lax`, because the browser comes
back from another site. Its path is `/`, which is right whatever prefix a proxy adds.
"""

from __future__ import annotations

import hmac
from collections.abc import Callable, Mapping
from enum import StrEnum
from hashlib import sha256

import msgspec

from raftchat.server.core.http.security import Headers
from raftchat.server.core.services.sealing import base64url, seal, unseal
from raftchat.server.drivers.oidc.failures import Failed

AGE_S = 15 * 60
"""Enough to find a password and a second factor."""
_COOKIES_MAX = 5
"""Proxies refuse a request whose cookies exceed 8 KiB."""


class Purpose(StrEnum):
    LOGIN = "login"
    LINK = "link"
    RENEW = "renew"


class Attempt(msgspec.Struct, array_like=True, frozen=True):
    state: str
    nonce: str
    verifier: str
    """PKCE's secret (RFC 7636)."""
    expires_ms: int
    purpose: Purpose
    address: str
    """Of the web client, with its last slash."""
    fragment: str
    """What the web client shows afterwards."""
    login: str = ""
    """The digest of the token of the login that began it. The login's own cookie is not sent from another site."""
    reset_link: str = ""
    """The digest of its code."""
    offline: bool = False
    """It asks for a refresh token that outlasts the person's session at the provider."""
    proved: bool = False
    """The holder of the reset link has passed its account's second factor."""
    invite: str = ""
    """The digest of the code of the invite on whose page it began."""

    @property
    def redirect_uri(self) -> str:
        return f"{self.address}login/oidc/callback"

    @property
    def challenge(self) -> str:
        return base64url(sha256(self.verifier.encode()).digest())


def new_secret(random_bytes: Callable[[int], bytes]) -> str:
    return base64url(random_bytes(32))


class Jar:
    """The attempts in one request's cookies."""

    def __init__(self, cookies: Mapping[str, str], secrets: tuple[str, ...], *, https: bool) -> None:
        """`secrets`: the same on every node."""
        self._cookies, self._https = cookies, https
        self._prefix = f"{'__Host-' if https else ''}raftchat_oidc_"
        self._key = hmac.digest(msgspec.json.encode(secrets), b"raft-chat sign-on attempt", "sha256")

    def keep(self, attempt: Attempt, random_bytes: Callable[[int], bytes]) -> Headers:
        """The headers that store it, and drop the oldest attempts beyond the limit."""
        sealed = seal(attempt, self._key, attempt.state, random_bytes)
        # Browsers send the oldest first (RFC 6265, 5.4).
        earlier = [name for name in self._cookies if name.startswith(self._prefix) and name[-16:].isalnum()]
        dropped = [self._cookie(name, "", 0) for name in earlier[: 1 - _COOKIES_MAX] if name.isascii()]
        return [*dropped, self._cookie(self._name(attempt.state), sealed, AGE_S)]

    def find(self, state: str, now_ms: int) -> Attempt:
        """Raises Failed `sign_on_expired`."""
        if (value := self._cookies.get(self._name(state))) is None:
            raise _expired("the browser has no cookie for this state: it is old, used, or from another browser or host")
        if (attempt := unseal(value, self._key, state, Attempt)) is None:
            raise _expired("the cookie of this state was changed, or the nodes have different client secrets")
        if attempt.expires_ms <= now_ms:
            raise _expired(f"the attempt began more than {AGE_S // 60} minutes ago")
        return attempt

    def drop(self, state: str) -> Headers:
        return [self._cookie(self._name(state), "", 0)]

    def _name(self, state: str) -> str:
        return self._prefix + sha256(state.encode()).hexdigest()[:16]

    def _cookie(self, name: str, value: str, age_s: int) -> tuple[bytes, bytes]:
        secure = "; Secure" if self._https else ""
        return b"set-cookie", f"{name}={value}; Path=/; Max-Age={age_s}; HttpOnly; SameSite=Lax{secure}".encode()


def _expired(reason: str) -> Failed:
    return Failed("sign_on_expired", reason)
