"""Authentication: finds the token in a request, and the session that it belongs to.

Knows request headers and the applied state. Does not know passwords, or what a session may do (`rights.py`).

A token is 256 random bits that only its owner has; the state holds its SHA-256. Every request looks the digest up, so a
token stops working as soon as the end of its session is applied.
"""

from __future__ import annotations

import base64
from collections.abc import Iterable, Iterator
from functools import partial
from hashlib import sha256
from typing import NamedTuple

from starlette.types import Scope

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.accounts.logins import is_suspended
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.access.local_clients import place_of
from raftchat.server.core.http.body import client_state
from raftchat.server.core.http.cookies import (
    GUEST,
    drop_cookies,
    guest_cookie,
    has_own,
    is_borrowed,
    own_name,
    set_cookies,
    tokens_of,
)
from raftchat.server.core.http.host_and_tls import uses_tls
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.rate_limits import address_key
from raftchat.server.core.http.security import Headers
from raftchat.server.core.services.read_queue import Requester
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.web_sessions import is_alive, is_usable

TOKEN_SIZE_BYTES = 32
TOKEN_PREFIX = "rct_"
"""Makes a leaked token recognisable."""
SESSION = "raftchat.session"
"""The ASGI scope's key for the request's Session, which is None for a guest."""
_BEARER = b"bearer "
_GUEST = sha256(GUEST).digest()
_LAPSED = "This token is suspended until its owner logs in by single sign-on again."
_SUSPENDED = (
    "This token is suspended since its maker left or their password was reset, until an administrator confirms it"
    " with `raft-chat user confirm`."
)


class Credential(NamedTuple):
    """A token that a request presents, not yet verified."""

    digest: bytes
    cookies: tuple[bytes, ...] = ()
    """The names of the cookies that carried the token; empty if it came in a header or a frame."""
    fallback: Credential | None = None
    """The request's next token. It counts if this one is invalid, for example another cluster's cookie."""
    own_name: bytes = b""
    """The name of this cluster's cookie, if the token came only in cookies that all clusters on the host share."""
    is_bots: bool = False
    """Whether it came in a header and looks like a bot's token. Only for advice."""

    @property
    def marks_guest(self) -> bool:
        """Whether the browser was told that it has no login here (`guest_cookie`)."""
        return self.digest == _GUEST or (self.fallback is not None and self.fallback.marks_guest)

    @property
    def is_cookie(self) -> bool:
        """Whether the token came in a cookie, which browsers send automatically for any page."""
        return bool(self.cookies)


def new_token(random: bytes) -> str:
    assert len(random) == TOKEN_SIZE_BYTES
    return TOKEN_PREFIX + base64.urlsafe_b64encode(random).rstrip(b"=").decode()


def digest_of(token: bytes) -> bytes:
    return sha256(token).digest()


def credential_of(headers: Iterable[tuple[bytes, bytes]], *, https: bool, cluster_id: str) -> Credential | None:
    """The token of `Authorization: Bearer`, else those of our cookies (`tokens_of`); None if there is neither."""
    for name, value in headers:
        if name == b"authorization" and value[: len(_BEARER)].lower() == _BEARER:
            token = value[len(_BEARER) :].strip()
            return Credential(digest_of(token), is_bots=token.startswith(b"xoxb-"))
    credential = None
    tokens = tokens_of(headers, https=https, cluster_id=cluster_id)
    if list(tokens) == [GUEST]:
        return None
    name = own_name(https=https, cluster_id=cluster_id)
    for token, names in reversed(tokens.items()):
        credential = Credential(digest_of(token), names, credential, b"" if has_own(names) else name)
    return credential


def credential_in(services: Services, scope: Scope) -> Credential | None:
    """The credential of a request or a WebSocket handshake."""
    https = uses_tls(services.config, scope)
    return credential_of(scope["headers"], https=https, cluster_id=services.replica.cluster_id)


def cookies_in(services: Services, scope: Scope) -> dict[bytes, tuple[bytes, ...]]:
    """Token → names of the request's cookies that carry it."""
    https = uses_tls(services.config, scope)
    return tokens_of(scope["headers"], https=https, cluster_id=services.replica.cluster_id)


def login_cookies(services: Services, scope: Scope, token: str, age_s: int) -> Headers:
    """The headers that store a token in the client's cookies."""
    https = uses_tls(services.config, scope)
    kept_s = None if is_borrowed(scope["headers"]) else age_s
    return set_cookies(token, https=https, cluster_id=services.replica.cluster_id, age_s=kept_s)


def forget_cookies(credential: Credential | None, ended: Session | None = None) -> Headers:
    """The headers that delete the credential's cookies, if they belong to this cluster or to the session that `ended`.
    Other cookies may be another cluster's login: they stay, and the browser is marked as a guest here."""
    headers: Headers = []
    guest = b""
    while credential is not None:
        if not credential.own_name or (ended is not None and credential.digest == ended.digest):
            headers += drop_cookies(name for name in credential.cookies if name != guest)
        elif not guest:
            guest = credential.own_name
            headers.append(guest_cookie(guest))
        credential = credential.fallback
    return headers


def live_session(services: Services, credential: Credential, *, before_factor: bool = False) -> Session | None:
    """The credential's live session; None if there is none, or this worker has not applied it yet."""
    # No generator here: this runs for every logged-in request on the fast path.
    replica = services.replica
    session = replica.state.accounts.sessions.get(credential.digest)
    if session is not None and is_usable(replica, session, before_factor=before_factor):
        return session
    return (
        None
        if credential.fallback is None
        else live_session(services, credential.fallback, before_factor=before_factor)
    )


def _stored_sessions(services: Services, credential: Credential) -> Iterator[Session]:
    """The credential's sessions in the applied state, including expired ones."""
    candidate: Credential | None = credential
    while candidate is not None:
        session = services.replica.state.accounts.sessions.get(candidate.digest)
        if session is not None:
            yield session
        candidate = candidate.fallback


async def identify(
    services: Services, credential: Credential, *, to_change: bool = False, before_factor: bool = False
) -> Session:
    """The session of a credential. Raises Problem `token_invalid`, `factor_required`, and those of `wait_current`.

    An unknown token may just have been created through another node, so this worker catches up first. It also does so
    for a write (`to_change`), unless `Replica.caught_up`. Reads check again when they are answered (`is_current`).
    """
    session = live_session(services, credential, before_factor=before_factor)
    if session is None or (to_change and not services.replica.caught_up):
        await services.wait_current()
        session = live_session(services, credential, before_factor=before_factor)
    if session is None and live_session(services, credential, before_factor=True):
        raise Problem("factor_required")
    if session is None:
        stored = next(_stored_sessions(services, credential), None)
        if stored is not None and is_suspended(services.replica.state, stored):
            is_lapsed = stored.account.id in services.replica.state.lapses.lapsed
            raise Problem("token_invalid", _LAPSED if is_lapsed else _SUSPENDED)
        raise token_invalid(credential, stored)
    return session


async def session_or_guest(
    services: Services, credential: Credential | None, *, to_change: bool = False, before_factor: bool = False
) -> Session | None:
    """The client's session; None for a guest. Raises Problem as `identify` does."""
    if credential is None:
        return None
    try:
        return await identify(services, credential, to_change=to_change, before_factor=before_factor)
    except Problem as problem:
        if problem.code != "token_invalid" or not credential.marks_guest:
            raise
        return None


def is_current(services: Services, session: Session | None, *, before_factor: bool = False) -> bool:
    """Whether a session that was looked up earlier is still valid. Always true for a guest (None)."""
    return session is None or is_usable(services.replica, session, before_factor=before_factor)


def require_current(services: Services, session: Session | None) -> None:
    """Check the session again before a write that had to wait. Raises Problem as `refusal_of`."""
    if session is not None and not is_current(services, session):
        raise refusal_of(services, session)


def refusal_of(services: Services, session: Session | None, credential: Credential | None = None) -> Problem:
    """For a session that is no longer current: `token_invalid` or `factor_required`."""
    if session is not None and is_alive(services.replica, session):
        return Problem("factor_required")
    return token_invalid(credential, session)


def token_invalid(credential: Credential | None = None, ended: Session | None = None) -> Problem:
    # Delete the invalid cookie, so that the browser's next request is a guest's.
    headers = forget_cookies(credential, ended)
    if credential is not None and credential.is_bots:
        return Problem(
            "token_invalid",
            "This bot's token is unknown here or was revoked, or the bot is disabled or suspended."
            " `raft-chat bot new-tokens NAME` replaces its tokens.",
            headers=headers,
            cause="bot_token",
        )
    return Problem("token_invalid", "This token is unknown here, has expired or was revoked. Log in.", headers=headers)


def session_of(scope: Scope) -> Session | None:
    """The session that `App` found for the request; None for a guest."""
    session: Session | None = scope.get(SESSION)
    return session


def requester_of(scope: Scope) -> Requester:
    """For a `ReadQueue`."""
    session, address = session_of(scope), scope.get("client")
    name = session.account.id if session is not None else address_key(address[0] if address else "")
    return Requester(name, partial(client_state, scope))


def caller_of(scope: Scope) -> Caller:
    """Who sent the request. For a connection from loopback, this asks the kernel once."""
    return Caller(session_of(scope), scope.get("client"), place_of(scope))
