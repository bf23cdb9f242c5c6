"""Account administration: `/users` lists, disables, enables, resets and deletes accounts and sets roles; `/audit`.

Does not know registration (`own_account.py`) or sessions (`sessions.py`).
"""

from __future__ import annotations

from typing import Any
from urllib.parse import urlencode

from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from raftchat.chat import account_commands as commands
from raftchat.chat.account_commands import By, Role
from raftchat.chat.accounts import AUDIT_MAX, Account, Record
from raftchat.chat.commands import Command
from raftchat.chat.rooms.access import ACTS_MAX
from raftchat.config import Config
from raftchat.server.access.administration import administrator, require_password_login, settled_administrator
from raftchat.server.access.commits import commit_account_change
from raftchat.server.access.identity import session_of
from raftchat.server.access.respond import Headers, json_response, no_content
from raftchat.server.http.body import read_object
from raftchat.server.http.description import (
    ADMINISTRATORS,
    LIMIT,
    TIME,
    USER,
    Described,
    Json,
    answer,
    committed,
    json_body,
    limit,
    operation,
    query,
    ref,
    shape,
)
from raftchat.server.http.passwords import password_of
from raftchat.server.http.problems import void_change
from raftchat.server.http.query import Query, user_of_segment
from raftchat.server.routes.own_account import ROLE, account_members, password_shape, role_of, shown_account
from raftchat.server.routes.people import CONTAINS, find_accounts
from raftchat.server.services.page_logins import listed
from raftchat.server.services.pending import rfc3339
from raftchat.server.services.services import Services


def routes(services: Services) -> list[Route]:
    users = _Users(services)
    return [
        Route("/users", users.all),
        Route("/audit", users.audit),
        Route("/users/{user}", users.one, methods=["DELETE", "GET"]),
        Route("/users/{user}/disable", users.disable, methods=["POST"]),
        Route("/users/{user}/enable", users.enable, methods=["POST"]),
        Route("/users/{user}/password", users.reset, methods=["PUT"]),
        Route("/users/{user}/role", users.set_role, methods=["PUT"]),
    ]


def described(config: Config) -> Described:
    newest = query(
        "limit",
        LIMIT | {"default": config.users_limit_default},
        f"The newest acts. More than {config.users_limit_max} means {config.users_limit_max}.",
    )
    acts = answer({"type": "array", "items": ref("Act")})
    return Described(
        {
            "/users": {"get": _list(config)},
            "/audit": {
                "get": operation(
                    "getAudit",
                    "The audit log, the newest record last",
                    acts,
                    (400, 401, 403, 503),
                    description=(
                        f"{ADMINISTRATORS} The newest {AUDIT_MAX} acts of administrators, and {ACTS_MAX} of owners of"
                        " private rooms: who, from where, what. An act is committed here before it is done, so it may"
                        " have been refused afterwards. Each node also logs it."
                    ),
                    parameters=[newest],
                )
            },
            "/users/{user}": {"parameters": [USER], **_one()},
            "/users/{user}/disable": _act(
                "post", "disableUser", "Disable an account", "All its sessions end, and it cannot log in."
            ),
            "/users/{user}/enable": _act(
                "post", "enableUser", "Enable an account", f"It can log in again. {_NEEDS_LOGIN}"
            ),
            "/users/{user}/role": _act(
                "put",
                "setRole",
                "Change the role of an account",
                "An API token cannot give `admin`. The last administrator stays one (409 `last_admin`).",
                "NewRole",
            ),
            "/users/{user}/password": _act(
                "put",
                "resetPassword",
                "Set the password of an account",
                f"All its sessions end. {_NEEDS_LOGIN}",
                "Password",
            ),
        },
        {
            "AccountWithSessions": shape({**account_members(config), "Sessions": {"type": "integer"}}),
            "Password": shape({"Password": password_shape(config)}),
            "Act": shape(
                {
                    "ID": {"type": "integer"},
                    "At": TIME,
                    "By": {"type": "string", "description": "Empty: a client on a node's own machine."},
                    "From": {"type": "string", "description": "The client's address."},
                    "What": {"type": "string"},
                    "Of": {"type": "string", "description": "The account, room or member that it is about."},
                }
            ),
            "NewRole": shape({"Role": ROLE}),
        },
    )


_NEEDS_LOGIN = "An API token cannot do this to an administrator."


def _list(config: Config) -> Json:
    return operation(
        "getUsers",
        "The accounts in order of name",
        answer({"type": "array", "items": ref("AccountWithSessions")}),
        (400, 401, 403, 503),
        description=ADMINISTRATORS,
        parameters=[
            limit(config.users_limit_default, config.users_limit_max),
            query("after", {"type": "string"}, "Only names greater than this."),
            CONTAINS,
        ],
    )


def _one() -> Json:
    return {
        "get": operation(
            "getUser",
            "One account",
            answer(ref("AccountWithSessions")),
            (400, 401, 403, 404, 503),
            description=ADMINISTRATORS,
        ),
        "delete": operation(
            "deleteUser",
            "Delete an account",
            committed(),
            (400, 401, 403, 404, 409, 503, 507),
            description=(
                f"{ADMINISTRATORS} {_NEEDS_LOGIN} The name is free again. Messages stay under the name but belong to"
                " nobody: later owners of the name cannot edit them. The account leaves its private rooms. Rooms"
                " without another member are removed."
            ),
        ),
    }


def _act(method: str, name: str, summary: str, description: str, body: str = "") -> Json:
    problems = (400, 401, 403, 404, 409, 503, 507, *((413, 415, 422) if body else ()))
    act = operation(
        name,
        summary,
        committed(),
        problems,
        description=f"{ADMINISTRATORS} {description}",
        body=json_body(body) if body else None,
    )
    return {"parameters": [USER], method: act}


def shown_record(record: Record) -> dict[str, Any]:
    return {
        "ID": record.id,
        "At": rfc3339(record.time_ms).decode(),
        "By": record.by,
        "From": record.address,
        "What": record.what,
        "Of": record.of,
    }


async def admin_and_account(services: Services, request: Request) -> tuple[By, Account]:
    """The acting administrator, and the account that the path names. Raises Problem `account_not_found`, and as
    `settled_administrator` does."""
    by = await settled_administrator(services, request.scope, Query(request.scope["query_string"], services.config))
    account = services.replica.state.accounts.named(user_of_segment(request.path_params["user"]))
    if account is None:
        raise void_change("account_not_found")
    return by, account


class _Users:
    def __init__(self, services: Services) -> None:
        self._services = services

    async def all(self, request: Request) -> Response:
        services = self._services
        query = Query(request.scope["query_string"], services.config)
        limit = query.limit(services.config.users_limit_default, services.config.users_limit_max)
        after, part = query.text("after", strict=True), query.text("contains") or ""
        await settled_administrator(services, request.scope, query)
        found, more = await find_accounts(services, part, after, limit, disabled=True)
        headers: Headers = []
        if more:
            following = urlencode({"after": found[-1].name, "limit": limit} | ({"contains": part} if part else {}))
            headers.append((b"link", f'</users?{following}>; rel="next"'.encode()))
        return json_response(services, [self._shown(account) for account in found], headers=headers)

    async def one(self, request: Request) -> Response:
        by, account = await admin_and_account(self._services, request)
        if request.method == "DELETE":
            if account.role is Role.ADMIN:
                require_password_login(by, request.scope)
            return await self._commit(request, commands.delete(account.id, by))
        return json_response(self._services, self._shown(account))

    async def audit(self, request: Request) -> Response:
        """The audit records of administrators and of room owners, the newest last."""
        services = self._services
        query = Query(request.scope["query_string"], services.config)
        limit = query.limit(services.config.users_limit_default, services.config.users_limit_max)
        await settled_administrator(services, request.scope, query)
        state = services.replica.state
        # Owners' records are stored separately, so that they cannot push out those of administrators.
        records = sorted((*state.accounts.audit, *state.access.acts))
        return json_response(services, [shown_record(record) for record in records[-limit:]])

    @staticmethod
    def _shown(account: Account) -> dict[str, Any]:
        return {**shown_account(account), "Sessions": len(listed(account))}

    async def disable(self, request: Request) -> Response:
        by, account = await admin_and_account(self._services, request)
        return await self._commit(request, commands.disable(account.id, by))

    async def enable(self, request: Request) -> Response:
        by, account = await admin_and_account(self._services, request)
        if account.role is Role.ADMIN:
            require_password_login(by, request.scope)
        return await self._commit(request, commands.enable(account.id, by))

    async def set_role(self, request: Request) -> Response:
        administrator(self._services, request.scope)
        role = role_of(await read_object(request, self._services.config))
        by, account = await admin_and_account(self._services, request)
        if role is Role.ADMIN:
            require_password_login(by, request.scope)
        return await self._commit(request, commands.set_role(account.id, role, by))

    async def reset(self, request: Request) -> Response:
        """Set a new password, which ends all sessions of the account."""
        services = self._services
        administrator(services, request.scope)
        password = password_of(await read_object(request, services.config), "Password", services.config, new=True)
        by, account = await admin_and_account(services, request)
        if account.role is Role.ADMIN:
            require_password_login(by, request.scope)
        password_hash = await services.passwords.hash(password)
        return await self._commit(request, commands.set_password(account.id, password_hash, if_password=None, by=by))

    async def _commit(self, request: Request, command: Command) -> Response:
        await commit_account_change(self._services, session_of(request.scope), command)
        return no_content(self._services)
