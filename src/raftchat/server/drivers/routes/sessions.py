"""Sessions and tokens: lists, creates and revokes them under `/me`, and for administrators under `/users/{user}`.

A token is shown once, to its creator; nobody can look it up later. Does not know passwords.
"""

from __future__ import annotations

import hmac
from typing import Annotated

from msgspec import Meta, field
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts import account_commands as commands
from raftchat.chat.accounts import renewals
from raftchat.chat.accounts.account_commands import By, SessionKind
from raftchat.chat.accounts.accounts import SESSIONS_MAX, Account, Session
from raftchat.chat.accounts.logins import label_of, login_of
from raftchat.chat.errors import Refused
from raftchat.chat.text import check_label, room_key
from raftchat.common.units import parse_duration_ms
from raftchat.config import Config
from raftchat.server.core.access.administration import require_password_login
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import (
    TOKEN_SIZE_BYTES,
    caller_of,
    cookies_in,
    digest_of,
    login_cookies,
    new_token,
    session_of,
    token_invalid,
)
from raftchat.server.core.access.login_methods import may_use_password
from raftchat.server.core.access.origins import header_of, is_of_domain, is_own_page
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.access.rights import require_all_rooms
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Problem, refused_name
from raftchat.server.core.http.query import whole_number
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.link.pending import rfc3339
from raftchat.server.core.services.room_addresses import rooms_called
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.web_sessions import together
from raftchat.server.core.views.accounts import ListedSession, SessionShape, Token, sessions_of
from raftchat.server.drivers.oidc.login import cookie_age_ms
from raftchat.server.drivers.routes.request import own_session, query_of
from raftchat.server.drivers.routes.user_admin import admin_and_account

_DAY_MS = 86_400_000
_USES_PER_AGE = 30
"""So the log hears of the use of a login once a day."""


_LISTING = "The tokens themselves are not shown. Not for a token that is limited to rooms."
_ENDING_OWN = "An API token may not do this."
_ENDING_OTHERS = f"{api.ADMINISTRATORS} An API token cannot do this to its own account."
_TOKEN_LIMIT = f"An account has at most {SESSIONS_MAX} API tokens (409 `too_many_tokens`)."
_SESSION_ID = api.path("id", {"type": "integer", "minimum": 1}, "The session's ID.")


def _checked_lifetime_ms(given: int | str, config: Config) -> int:
    try:
        lifetime_ms = parse_duration_ms(str(given), "s")
    except ValueError as error:
        raise Refused("expires_in_invalid", f"ExpiresIn: {error}.") from None
    if not 0 < lifetime_ms <= config.token_age_max_ms:
        raise Refused(
            "expires_in_invalid",
            "ExpiresIn: it lasts at most {max_days} days.",
            max_days=config.token_age_max_ms // _DAY_MS,
        )
    return lifetime_ms


def _checked_rooms(rooms: list[str], config: Config) -> list[str]:
    if len(rooms) > config.socket_rooms_max:
        raise Refused("rooms_too_many", "Rooms has at most {max} names.", max=config.socket_rooms_max)
    try:
        for room in rooms:
            room_key(room, config)
    except Refused as refused:
        raise refused_name(refused) from None
    return sorted(set(rooms))


LifetimeMs = Annotated[
    int | None, Rule(sent_as=str | int | None, check=_checked_lifetime_ms, code="expires_in_invalid")
]
ROOMS = Rule(
    check=_checked_rooms,
    schema=lambda config: {"items": api.room_shape(config), "maxItems": config.socket_rooms_max},
    code="rooms_wrong_type",
)
_READ_ONLY = Rule(
    "The token changes nothing: every write is refused with 403 `token_read_only`.",
)


def _lifetimes(config: Config) -> str:
    return (
        f"Seconds, or a text with its unit (m, h, d). Missing: {config.token_age_ms // _DAY_MS}d. At most"
        f" {config.token_age_max_ms // _DAY_MS}d."
    )


TokenLifetime = Annotated[LifetimeMs, Rule(_lifetimes)]
TokenRooms = Annotated[
    Annotated[list[str], Meta(min_length=1)] | None, ROOMS, Rule("The rooms to which the token is limited. null: all.")
]


class TokenWish(Shape):
    label: Annotated[api.Label, Rule(check=check_label)] = ""
    lifetime_ms: TokenLifetime = field(default=None, name="ExpiresIn")
    rooms: TokenRooms = None
    read_only: Annotated[bool, _READ_ONLY] = False


class NewToken(SessionShape):
    token: Token


class PageToken(Shape):
    token: Token
    expires_at: api.Time


async def _account(
    services: Services, request: Request, *, login: bool, always: bool = False
) -> tuple[Account, By | None]:
    """The account that the path names, and the acting administrator if there is one. `login`: refuse an API token
    for its own account. `always`: refuse it for every account."""
    if "user" not in request.path_params:
        session = own_session(request, login=login)
        # The list reveals all sessions of the account.
        require_all_rooms(session)
        query = query_of(services, request)
        await services.wait_readable(query.local(), query.min_index())
        return session.account, None
    by, account = await admin_and_account(services, request)
    if always or (login and account.id == by.account):
        require_password_login(by, caller_of(request.scope))
    return account, by


@api.Route(
    "GET /me/sessions",
    "getMySessions",
    "The logins and API tokens of one's own account",
    call=None,
    answers=api.answer(api.array(ListedSession)),
    errors=(400, 401, 403, 503),
    description=_LISTING,
)
@api.Route(
    "GET /users/{user}/sessions",
    "getUsersSessions",
    "The logins and API tokens of an account",
    call=None,
    answers=api.answer(api.array(ListedSession)),
    errors=(400, 401, 403, 404, 503),
    description=f"{_LISTING} {api.ADMINISTRATORS}",
)
async def _get_sessions(services: Services, request: Request) -> Response:
    account, _ = await _account(services, request, login=False)
    own, now_ms = _own_login(request), services.replica.log_time_ms
    return json_response(services, sessions_of(services.replica.state, account, own, now_ms))


@api.Route(
    "DELETE /me/sessions",
    "endMySessions",
    "End all sessions of one's own account except this one",
    call=None,
    answers=api.COMMITTED,
    errors=(400, 401, 403, 503, 507),
    description=_ENDING_OWN,
)
@api.Route(
    "DELETE /users/{user}/sessions",
    "endUsersSessions",
    "End all sessions of an account",
    call=None,
    answers=api.COMMITTED,
    errors=(400, 401, 403, 404, 503, 507),
    description=_ENDING_OTHERS,
)
async def _end_sessions(services: Services, request: Request) -> Response:
    account, by = await _account(services, request, login=True)
    own = _own_login(request)
    others = [id for id, session in account.sessions.items() if own is None or login_of(session) is not own]
    ids = None if by is not None else others
    await commit_account_change(services, session_of(request.scope), commands.revoke(account.id, ids, by))
    return no_content(services)


def _own_login(request: Request) -> Session | None:
    session = session_of(request.scope)
    return None if session is None else login_of(session)


@api.Route(
    "DELETE /me/sessions/{id}",
    "endMySession",
    "End one session of one's own account",
    call=None,
    answers=api.COMMITTED,
    errors=(400, 401, 403, 404, 503, 507),
    description=_ENDING_OWN,
    parameters=[_SESSION_ID],
)
@api.Route(
    "DELETE /users/{user}/sessions/{id}",
    "endUsersSession",
    "End one session of an account",
    call=None,
    answers=api.COMMITTED,
    errors=(400, 401, 403, 404, 503, 507),
    description=_ENDING_OTHERS,
    parameters=[_SESSION_ID],
)
async def _end_session(services: Services, request: Request) -> Response:
    session = whole_number(request.path_params["id"])
    account, by = await _account(services, request, login=True)
    if session is None or session not in account.sessions:
        raise Problem("session_not_found")
    own = session_of(request.scope)
    await commit_account_change(services, own, commands.revoke(account.id, together(account.sessions[session]), by))
    return no_content(services)


@api.Route(
    "POST /me/tokens",
    "makeMyToken",
    "Create an API token of one's own account",
    call=None,
    answers=api.answer(NewToken, status=201),
    errors=(400, 401, 403, 404, 409, 413, 415, 422, 503, 507),
    description=f"It needs a login, not an API token. {_TOKEN_LIMIT}",
    body=api.json_body(TokenWish),
)
@api.Route(
    "POST /users/{user}/tokens",
    "makeUsersToken",
    "Create an API token of an account",
    call=None,
    answers=api.answer(NewToken, status=201),
    errors=(400, 401, 403, 404, 409, 413, 415, 422, 503, 507),
    description=f"{api.ADMINISTRATORS} An API token may not do this. {_TOKEN_LIMIT}",
    body=api.json_body(TokenWish),
)
async def _make_token(services: Services, request: Request) -> Response:
    account, by = await _account(services, request, login=True, always=True)
    wish = await read_shape(request, services.config, TokenWish)
    rooms = await rooms_called(services, session_of(request.scope), wish.rooms)
    token = new_token(services.random_bytes(TOKEN_SIZE_BYTES))
    command = commands.begin_session(
        account.id,
        digest_of(token.encode()),
        SessionKind.API,
        lifetime_ms=wish.lifetime_ms or services.config.token_age_ms,
        label=wish.label,
        rooms=rooms and sorted(rooms),
        read_only=wish.read_only,
        by=by,
        address=caller_of(request.scope).host if account.is_admin else "",
    )
    index = await commit_account_change(services, session_of(request.scope), command)
    session = account.sessions.get(index)
    if session is None:
        raise Problem("session_not_found", "The token was created, but somebody else revoked it at once.")
    return json_response(services, NewToken.of(session, token=token), 201)


def page_login(services: Services, request: Request) -> tuple[Session, bytes]:
    """The login of this node's web client, and the token in its cookie. Raises Problem."""
    login = own_session(request, login=True)
    token = next((token for token in cookies_in(services, request.scope) if digest_of(token) == login.digest), None)
    origin = header_of(request.scope, b"origin") or b""
    if token is None or not (is_own_page(request.scope) or is_of_domain(services, origin)):
        raise Problem("origin_forbidden", "Only this node's web client may do this, with its cookie.")
    return login, token


@api.Route(
    "POST /me/renew",
    "renewMyLogin",
    "Keep the web client's login and its cookie from expiring",
    call=None,
    answers=api.COMMITTED,
    errors=(400, 401, 403, 409, 503, 507),
    description=lambda config: (
        f"The login then lasts for about {config.session_age_ms // _DAY_MS} more days; one from single sign-on only"
        " while its provider confirms it. Only a page of this node, with the cookie, may ask."
    ),
)
async def _renew(services: Services, request: Request) -> Response:
    login, token = page_login(services, request)
    state, idle_ms = services.replica.state, services.config.session_age_ms
    if state.sign_on.has_login(login):
        idle_ms = cookie_age_ms(services)
    elif not may_use_password(services, login.account):
        # A login from before --oidc-only would otherwise never meet the provider.
        raise Problem("passwords_off")
    ends_ms = state.renewals.abandoned_ms(state, login)
    if ends_ms is not None and services.replica.log_time_ms + idle_ms - ends_ms > idle_ms // _USES_PER_AGE:
        await commit_account_change(services, login, renewals.Use(idle_ms).command())
    return no_content(services, login_cookies(services, request.scope, token.decode(), idle_ms // 1000))


@api.Route(
    "POST /me/page-token",
    "makePageToken",
    "Create a token that the web client sends to other nodes",
    call=None,
    answers=api.answer(PageToken),
    errors=(400, 401, 403, 409, 503, 507),
    description=lambda config: (
        "A browser does not send the cookie to other nodes, so the web client gets this token for them. Only a page of"
        " this node or of `--domain`, with the cookie, may ask; others get 403 `origin_forbidden`. It is valid for"
        f" {config.page_token_age_ms // 3_600_000} hours at most, and ends with the login. Like an API token, it"
        " neither creates nor ends tokens nor sets passwords. Lists of logins do not show it."
    ),
)
async def _make_page_token(services: Services, request: Request) -> Response:
    """The token with which this node's web client fails over to other nodes. All tabs get the same one, and a new
    one after half its lifetime. So a login has only a few, however often its pages are loaded."""
    login, secret = page_login(services, request)
    account, accounts = login.account, services.replica.state.accounts
    now_ms, half_ms = int(services.replica.log_time_ms), services.config.page_token_age_ms // 2
    turn = now_ms // half_ms
    ends_ms = (turn + 2) * half_ms
    if login.expires_ms < ends_ms:
        # The token cannot outlast the login's present end, so each renewal of that needs a new one.
        turn = ends_ms = login.expires_ms
    # The password's ID is included, so that a token leaked before a password change is not issued again.
    token = new_token(hmac.digest(secret, b"page %d %d" % (turn, account.password_id), "sha256"))
    digest = digest_of(token.encode())
    if digest not in accounts.sessions:
        if sum(session.kind is SessionKind.LOGIN for session in account.sessions.values()) >= SESSIONS_MAX:
            raise Problem("too_many_tokens", "The account has too many logins: a page token would end one of them.")
        command = commands.begin_session(
            account.id,
            digest,
            SessionKind.LOGIN,
            lifetime_ms=ends_ms - now_ms,
            if_password=account.password_id,
            label=label_of(login),
        )
        try:
            await commit_account_change(services, login, command)
        except Problem as problem:
            if problem.code != "token_in_use":  # Another tab was quicker.
                raise
    session = accounts.sessions.get(digest)
    if session is None:
        raise token_invalid()
    return json_response(services, PageToken(token, rfc3339(session.expires_ms).decode()))
