"""Issues and checks codes, access tokens and refresh tokens.

Each is `prefix.account.session.secret`, so that its consent is found without an index. A refresh token has its family's
secret before its own. The digest of a code or a refresh token includes all that must be presented with it, so one with
a wrong verifier, redirect URI or client is simply unknown. A refresh token of the right family that no longer works
ends the consent. `chat/accounts/live_tokens.py` says how long each one works.
"""

from __future__ import annotations

import asyncio
import re
from collections.abc import Awaitable, Callable
from hashlib import sha256
from ipaddress import ip_network
from typing import NamedTuple

import orjson

from raftchat.chat.accounts.account_commands import revoke
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.accounts.assistants import Consent, EndReplayed, GiveConsent, IssueTokens, Tokens
from raftchat.chat.accounts.live_tokens import ACCESS_AGE_MS
from raftchat.chat.commands import Command
from raftchat.server.core.access.commits import commit_account_change, commit_change
from raftchat.server.core.access.identity import TOKEN_SIZE_BYTES
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.rate_limits import address_key
from raftchat.server.core.services.sealing import base64url
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.web_sessions import end_of, is_alive
from raftchat.server.drivers.oauth.authorization import Authorization
from raftchat.server.drivers.oauth.protocol import OAuthError, Parameters, canonical

_RETRY_S = 0.2
_TOKEN = re.compile(r"rc[acr]\.(\d{1,19})\.(\d{1,19})\.(?:([\w-]{43})\.)?([\w-]{43})", re.ASCII)


class _Presented(NamedTuple):
    """A code or token that names a live consent. Its secrets are not verified yet."""

    session: Session
    consent: Consent
    family: str
    secret: str

    @property
    def is_access_token(self) -> bool:
        return self.access_expires_ms is not None

    @property
    def access_expires_ms(self) -> int | None:
        """The log time at which this access token expires. None if the consent has no such access token."""
        return self.consent.live.access_expires_ms(_digest(self.secret))

    def is_of_family(self, client_id: str) -> bool:
        return self.consent.tokens is not None and self.consent.tokens.family == _digest(self.family, client_id)


async def issue_code(
    services: Services, login: Session, request: Authorization, rooms: list[str] | None, read_only: bool, age_ms: int
) -> str:
    """Commit a person's consent, and return its code. Raises Problem."""
    secret, label = _secret(services), f"{request.client.name} ({request.redirect.host})"
    code = _digest(secret, request.client.id, request.redirect.uri, request.challenge)
    consent = GiveConsent(_digest(_secret(services)), code, request.resource, label, rooms, read_only, age_ms)
    return f"rcc.{login.account.id}.{await commit_account_change(services, login, consent.command())}.{secret}"


async def exchange(services: Services, form: Parameters, address: str) -> Json:
    """Spend a code or a refresh token, and return the answer with new tokens. Raises OAuthError, Problem."""
    is_code = form["grant_type"] == "authorization_code"
    if not is_code and form["grant_type"] != "refresh_token":
        raise OAuthError("unsupported_grant_type", "The grant_type must be authorization_code or refresh_token.")
    text, client_id = form["code" if is_code else "refresh_token"], form["client_id"]
    proof = [form["redirect_uri"], base64url(sha256(form["code_verifier"].encode()).digest())] if is_code else []
    await _through_election(services, services.wait_current)
    if (presented := _find(services, text)) is None:
        raise _invalid_grant()
    session, consent, family, secret = presented
    spent = _digest(secret, client_id, *proof)
    if not (spent == consent.code if is_code else presented.is_of_family(client_id)):
        raise _invalid_grant()
    if is_accepted := consent.accepts(spent, services.replica.log_time_ms, services.replica.state):
        _require_resource(form, consent)
        family = _secret(services) if is_code else family
        if answer := await _issue(services, session, spent, client_id, family, address):
            return answer
    if is_code or not is_accepted:  # A refresh that has lost a race is no sign of a theft.
        await _commit(services, EndReplayed(address, session=(session.account.id, session.id)).command())
    raise _invalid_grant()


def _require_resource(form: Parameters, consent: Consent) -> None:
    if canonical(form.get("resource", consent.resource)).removesuffix("/mcp") != consent.resource.removesuffix("/mcp"):
        raise OAuthError("invalid_target", "The resource is not the one that the person has consented to.")


async def _issue(
    services: Services, session: Session, spent: str, client_id: str, family: str, address: str
) -> Json | None:
    """Commit new tokens, and return the answer. None: the log did not accept `spent`, or the session has ended."""
    access, refresh = _secret(services), _secret(services)
    tokens = Tokens(_digest(access), _digest(refresh, client_id), _digest(family, client_id))
    network = _network_of(address)
    await _commit(services, IssueTokens(spent, tokens, network, session=(session.account.id, session.id)).command())
    ids = f"{session.account.id}.{session.id}"
    issued = _find(services, f"rca.{ids}.{access}")
    if issued is None or not issued.is_access_token:
        return None
    return {
        "token_type": "Bearer",
        "access_token": f"rca.{ids}.{access}",
        "expires_in": min(ACCESS_AGE_MS, end_of(issued.session) - issued.consent.issued_ms) // 1000,
        "refresh_token": f"rcr.{ids}.{family}.{refresh}",
    }


def _network_of(address: str) -> str:
    """Return the address's /24 or /48, or "" if it is no IP address. The log should not hold people's exact places."""
    try:
        network = ip_network(address_key(address))
    except ValueError:
        return ""
    return str(network.supernet(new_prefix=24 if network.version == 4 else 48))


async def revoke_token(services: Services, form: Parameters) -> None:
    """End the consent of an access or refresh token, if it has one (RFC 7009). Raises OAuthError, Problem."""
    await services.wait_current()
    presented = _find(services, form["token"])
    if presented and (presented.is_access_token or presented.is_of_family(form["client_id"])):
        await _commit(services, revoke(presented.session.account.id, [presented.session.id]))


async def session_by_access_token(services: Services, text: str) -> Session | None:
    """Return None unless the text is an access token that still works. Raises Problem."""
    presented = _find(services, text)
    if not (presented and presented.is_access_token) and _TOKEN.fullmatch(text):
        await services.wait_current()  # Another node may just have issued it.
        presented = _find(services, text)
    if presented is None or services.replica.log_time_ms >= (presented.access_expires_ms or 0):
        return None
    return presented.session


def _find(services: Services, text: str) -> _Presented | None:
    state = services.replica.state
    if (found := _TOKEN.fullmatch(text)) is None or (account := state.accounts.by_id.get(int(found[1]))) is None:
        return None
    session = account.sessions.get(int(found[2]))
    if session is None or not is_alive(services.replica, session) or (consent := state.assistants.of(session)) is None:
        return None
    return _Presented(session, consent, found[3] or "", found[4])


async def _commit(services: Services, command: Command) -> None:
    await _through_election(services, lambda: commit_change(services, command))


async def _through_election(services: Services, step: Callable[[], Awaitable[object]]) -> None:
    """Repeat a step while it fails with 503, for up to two request timeouts.

    A client cannot do that itself: its code may be spent, and many discard their tokens after any error.
    """
    until_s = services.clock_s() + 2 * services.config.request_timeout_ms / 1000
    while True:
        try:
            await step()
            return
        except Problem as problem:
            if problem.status != 503 or problem.code == "shutting_down" or services.clock_s() >= until_s:
                raise
        await asyncio.sleep(_RETRY_S)


def _invalid_grant() -> OAuthError:
    return OAuthError("invalid_grant", "The code or refresh token is spent, expired, revoked, or for another request.")


def _secret(services: Services) -> str:
    return base64url(services.random_bytes(TOKEN_SIZE_BYTES))


def _digest(*parts: str) -> str:
    return sha256(orjson.dumps(parts)).hexdigest()
