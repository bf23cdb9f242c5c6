"""Sessions and tokens: lists, creates and revokes them under `/me`, and for administrators under `/users/{user}`.

A token is shown once, to its creator; nobody can look it up later. Does not know passwords.
"""

from __future__ import annotations

import hmac
from typing import Any

from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from raftchat.chat import account_commands as commands
from raftchat.chat.account_commands import By, SessionKind
from raftchat.chat.accounts import SESSIONS_MAX, Account
from raftchat.chat.errors import Refused
from raftchat.chat.text import check_label, room_key
from raftchat.config import Config
from raftchat.server.access.administration import require_password_login
from raftchat.server.access.commits import commit_account_change
from raftchat.server.access.identity import (
    TOKEN_SIZE_BYTES,
    cookies_in,
    digest_of,
    new_token,
    session_of,
    token_invalid,
)
from raftchat.server.access.origins import is_own_page
from raftchat.server.access.respond import json_response, no_content
from raftchat.server.access.rights import require_all_rooms
from raftchat.server.http.body import read_object, text_of
from raftchat.server.http.description import (
    ADMINISTRATORS,
    LABEL_PATTERN,
    TIME,
    USER,
    Described,
    Json,
    answer,
    committed,
    json_body,
    operation,
    ref,
    shape,
)
from raftchat.server.http.problems import Problem, refused_body, refused_name
from raftchat.server.http.query import Query, whole_number
from raftchat.server.routes.own_account import TOKEN, own_session, shown_session
from raftchat.server.routes.user_admin import admin_and_account
from raftchat.server.services.page_logins import label_of, listed, login_of, together
from raftchat.server.services.pending import rfc3339
from raftchat.server.services.services import Services
from raftchat.units import parse_duration_ms


def routes(services: Services) -> list[Route]:
    sessions = _Sessions(services)
    return [
        Route("/me/page-token", sessions.page_token, methods=["POST"]),
        *(
            route
            for whose in ("/me", "/users/{user}")
            for route in (
                Route(f"{whose}/tokens", sessions.make_token, methods=["POST"]),
                Route(f"{whose}/sessions", sessions.all, methods=["GET", "DELETE"]),
                Route(f"{whose}/sessions/{{id}}", sessions.one, methods=["DELETE"]),
            )
        ),
    ]


def described(config: Config) -> Described:
    rooms = {"type": ["array", "null"], "items": {"type": "string"}, "description": "Only these rooms. null: all."}
    session = {
        "ID": {"type": "integer"},
        "Kind": {"enum": ["login", "api"]},
        "Label": {"type": "string"},
        "Rooms": rooms,
        "CreatedAt": TIME,
        "ExpiresAt": TIME,
        "Current": {"type": "boolean", "description": "The session of this request."},
    }
    label = {
        "type": "string",
        "default": "",
        "maxLength": config.name_size_max_bytes,
        "pattern": LABEL_PATTERN,
        "description": f"At most {config.name_size_max_bytes} bytes of UTF-8, without control or invisible characters.",
    }
    age = {
        "type": ["string", "integer", "null"],
        "description": (
            f"Seconds, or a text with its unit (m, h, d). Missing: {config.token_age_ms // _DAY_MS}d. At most"
            f" {config.token_age_max_ms // _DAY_MS}d."
        ),
    }
    return Described(
        {
            "/me/page-token": {"post": _page_token(config)},
            **_described_below("/me", "My"),
            **_described_below("/users/{user}", "Users"),
        },
        {
            "PageToken": shape({"Token": TOKEN, "ExpiresAt": TIME}),
            "Session": shape(session),
            "NewToken": shape({**session, "Token": TOKEN}),
            "TokenWish": {"type": "object", "properties": {"Label": label, "Rooms": rooms, "ExpiresIn": age}},
        },
    )


_DAY_MS = 86_400_000


def _page_token(config: Config) -> Json:
    return operation(
        "makePageToken",
        "A token that the web client shows to other nodes",
        answer(ref("PageToken")),
        (400, 401, 403, 409, 503, 507),
        description=(
            "For the web client of this node, with the cookie, which other nodes do not get; 403 `origin_forbidden`"
            f" for others. It is valid for {config.page_token_age_ms // 3_600_000} hours at most, and ends with the"
            " login. Like an API token, it neither creates nor ends tokens nor sets passwords. It is in no list of"
            " logins."
        ),
    )


def _described_below(path: str, whose: str) -> Json:
    """`path`: the account's path. `whose`: its part of the operation IDs."""
    own = path == "/me"
    given = [] if own else [USER]
    missing = () if own else (404,)
    who = "Not by an API token." if own else f"{ADMINISTRATORS} Of one's own account not by an API token."
    of = "one's own account" if own else "an account"
    made = "By a login: not by an API token." if own else f"{ADMINISTRATORS} Not by an API token."
    return {
        f"{path}/sessions": {
            "parameters": given,
            "get": operation(
                f"get{whose}Sessions",
                f"The logins and API tokens of {of}",
                answer({"type": "array", "items": ref("Session")}),
                (400, 401, 403, 503, *missing),
                description="The tokens themselves are not shown. Not for a token that is limited to rooms."
                + ("" if own else f" {ADMINISTRATORS}"),
            ),
            "delete": operation(
                f"end{whose}Sessions",
                f"End all sessions of {of}" + (" except this one" if own else ""),
                committed(),
                (400, 401, 403, 503, 507, *missing),
                description=who,
            ),
        },
        f"{path}/sessions/{{id}}": {
            "parameters": [
                *given,
                {
                    "name": "id",
                    "in": "path",
                    "required": True,
                    "schema": {"type": "integer", "minimum": 1},
                    "description": "The session's ID.",
                },
            ],
            "delete": operation(
                f"end{whose}Session",
                f"End one session of {of}",
                committed(),
                (400, 401, 403, 404, 503, 507),
                description=who,
            ),
        },
        f"{path}/tokens": {
            "parameters": given,
            "post": operation(
                f"make{whose}Token",
                f"Create an API token of {of}",
                answer(ref("NewToken"), status=201),
                (400, 401, 403, 404, 409, 413, 415, 422, 503, 507),
                description=f"{made} An account has at most {SESSIONS_MAX} API tokens (409 `too_many_tokens`).",
                body=json_body("TokenWish"),
            ),
        },
    }


class _Sessions:
    def __init__(self, services: Services) -> None:
        self._services = services

    async def _account(self, request: Request, *, login: bool, always: bool = False) -> tuple[Account, By | None]:
        """The account that the path names, and the acting administrator if there is one. `login`: refuse an API token
        for its own account. `always`: refuse it for every account."""
        if "user" not in request.path_params:
            session = own_session(request, login=login)
            # The list reveals all sessions of the account.
            require_all_rooms(session)
            query = Query(request.scope["query_string"], self._services.config)
            await self._services.settle(query.local(), query.min_index())
            return session.account, None
        by, account = await admin_and_account(self._services, request)
        if always or (login and account.id == by.account):
            require_password_login(by, request.scope)
        return account, by

    async def all(self, request: Request) -> Response:
        """GET lists the sessions. DELETE ends them all; under `/me` it keeps the requesting one."""
        services = self._services
        account, by = await self._account(request, login=request.method == "DELETE")
        requester = session_of(request.scope)
        own = None if requester is None else login_of(requester)
        if request.method == "DELETE":
            others = [id for id, session in account.sessions.items() if own is None or login_of(session) is not own]
            ids = None if by is not None else others
            await commit_account_change(services, requester, commands.revoke(account.id, ids, by))
            return no_content(services)
        now_ms = services.replica.log_time_ms
        return json_response(services, [shown_session(s, own) for s in listed(account) if s.expires_ms > now_ms])

    async def one(self, request: Request) -> Response:
        session = whole_number(request.path_params["id"])
        account, by = await self._account(request, login=True)
        if session is None or session not in account.sessions:
            raise Problem("session_not_found", "There is no such session, or it has ended.")
        own = session_of(request.scope)
        await commit_account_change(
            self._services, own, commands.revoke(account.id, together(account.sessions[session]), by)
        )
        return no_content(self._services)

    async def make_token(self, request: Request) -> Response:
        services = self._services
        account, by = await self._account(request, login=True, always=True)
        body = await read_object(request, services.config, "Rooms", "ExpiresIn")
        label = text_of(body, "Label", "")
        try:
            check_label(label, services.config)
        except Refused as refused:
            raise refused_body(refused) from None
        token = new_token(services.random_bytes(TOKEN_SIZE_BYTES))
        command = commands.begin_session(
            account.id,
            digest_of(token.encode()),
            SessionKind.API,
            lifetime_ms=lifetime_of(body, services.config, services.config.token_age_ms),
            label=label,
            rooms=rooms_of(body, services.config),
            by=by,
        )
        index = await commit_account_change(services, session_of(request.scope), command)
        session = account.sessions.get(index)
        if session is None:
            raise Problem("session_not_found", "The token was created, but somebody else revoked it at once.")
        return json_response(services, {"Token": token, **shown_session(session)}, 201)

    async def page_token(self, request: Request) -> Response:
        """The token with which this node's web client fails over to other nodes. All tabs get the same one, and a new
        one after half its lifetime. So a login has at most three, however often its pages are loaded."""
        services = self._services
        login = own_session(request, login=True)
        account, accounts = login.account, services.replica.state.accounts
        tokens = cookies_in(services, request.scope)
        secret = next((token for token in tokens if digest_of(token) == login.digest), None)
        if secret is None or not is_own_page(request.scope):
            raise Problem("origin_forbidden", "Only this node's web client may do this, with its cookie.")
        now_ms, half_ms = int(services.replica.log_time_ms), services.config.page_token_age_ms // 2
        turn = now_ms // half_ms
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
                lifetime_ms=min((turn + 2) * half_ms, login.expires_ms) - now_ms,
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
        return json_response(services, {"Token": token, "ExpiresAt": rfc3339(session.expires_ms).decode()})


def lifetime_of(body: dict[str, Any], config: Config, default_ms: int) -> int:
    """`ExpiresIn` in milliseconds. Raises Problem `expires_in_invalid`."""
    given = body.get("ExpiresIn")
    if type(given) is float and given.is_integer():
        given = int(given)  # JSON does not tell 2.0 from 2.
    try:
        if given is None:
            lifetime_ms = default_ms
        elif type(given) in (int, str):
            lifetime_ms = parse_duration_ms(str(given), "s")
        else:
            raise ValueError("ExpiresIn is a duration, as 90d, or seconds")
        if not 0 < lifetime_ms <= config.token_age_max_ms:
            raise ValueError(f"it lasts at most {config.token_age_max_ms // _DAY_MS} days")
    except ValueError as error:
        raise Problem("expires_in_invalid", f"ExpiresIn: {error}.", kind="invalid_body") from None
    return lifetime_ms


def rooms_of(body: dict[str, Any], config: Config) -> list[str] | None:
    rooms = body.get("Rooms")
    if rooms is None:
        return None
    if type(rooms) is not list or not rooms or not all(type(room) is str for room in rooms):
        raise Problem("rooms_wrong_type", "Rooms is an array of names of rooms, or null for all.", kind="invalid_body")
    if len(rooms) > config.socket_rooms_max:
        raise Problem("rooms_too_many", f"At most {config.socket_rooms_max} rooms.", kind="invalid_body")
    try:
        for room in rooms:
            room_key(room, config)
    except Refused as refused:
        raise refused_name(refused) from None
    return sorted(set(rooms))
