"""`/invites`: administrators create, list and revoke invite links. A link is shown once. `links.py` accepts it."""

from __future__ import annotations

import asyncio
import re
from typing import Any

from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from raftchat.chat.accounts import ACCOUNTS_MAX
from raftchat.chat.team import commands
from raftchat.chat.team.team import INVITES_MAX, Invite
from raftchat.config import Config
from raftchat.server.access.administration import administrator, require_password_login
from raftchat.server.access.commits import commit_account_change
from raftchat.server.access.identity import session_of
from raftchat.server.access.respond import json_response, no_content
from raftchat.server.http.arrival import comes_by_tls
from raftchat.server.http.body import read_object, text_of
from raftchat.server.http.description import (
    ADMINISTRATORS,
    ID,
    INDEX,
    TIME,
    Described,
    Json,
    answer,
    committed,
    consistency,
    json_body,
    operation,
    query,
    ref,
    room_shape,
    shape,
)
from raftchat.server.http.problems import Problem, void_change
from raftchat.server.http.query import Query, whole_number
from raftchat.server.routes.sessions import lifetime_of, rooms_of
from raftchat.server.routes.team.links import inviter
from raftchat.server.services.pending import rfc3339
from raftchat.server.services.services import Services

_LIFETIME_DAYS = 7
_ADDRESS_MAX = 300
_ADDRESS = rf"^https?://[!$-.0-;=@-~][!$-;=@-~]{{0,{_ADDRESS_MAX}}}$"
"""Visible ASCII, without a query or a fragment."""
_STATES = {None: "valid", "invite_expired": "expired", "invite_used_up": "used up", "invite_invalid": "void"}


def routes(services: Services) -> list[Route]:
    invites = _Invites(services)
    return [
        Route("/invites", invites.all),
        Route("/invites", invites.create, methods=["POST"]),
        Route("/invites/{id}", invites.revoke, methods=["DELETE"]),
    ]


def described(config: Config) -> Described:
    texts = {"type": "array", "items": {"type": "string"}}
    uses = {"type": ["integer", "null"], "minimum": 1, "maximum": ACCOUNTS_MAX, "description": "null: no limit."}
    invite = {
        "ID": ID,
        "By": {"type": "string"},
        "CreatedAt": TIME,
        "ExpiresAt": TIME,
        "Uses": uses,
        "Used": {"type": "integer"},
        "Rooms": texts,
        "State": {"enum": list(_STATES.values()), "description": "`void`: its creator no longer administers."},
    }
    wish = {
        "ExpiresIn": {"type": ["string", "integer", "null"], "description": f"Missing: {_LIFETIME_DAYS}d."},
        "Uses": uses,
        "Rooms": {
            "type": ["array", "null"],
            "items": room_shape(config),
            "description": "New accounts join these, even private ones.",
        },
        "Address": {"type": "string", "pattern": _ADDRESS, "description": "Of the web client, for the link."},
    }
    qr = texts | {"description": "With `qr`: the rows of the link's QR code, `1` for dark, with its margin."}
    return Described(
        _paths(),
        {
            "Invite": shape(invite),
            "NewInvite": shape({**invite, "URL": {"type": "string", "description": "It ends with the code."}}, QR=qr),
            "InviteWish": {"type": "object", "properties": wish},
        },
    )


def _paths() -> Json:
    flag = {"type": "boolean", "default": False}
    listing = operation(
        "getInvites",
        "The invites, newest first, without their links",
        answer({"type": "array", "items": ref("Invite")}) | {"307": {"description": "To the room `invites`"}},
        (400, 401, 403, 503),
        description=ADMINISTRATORS,
        parameters=[query("list", flag, "`true`: the list, even if a room is called `invites`."), *consistency()],
    )
    create = operation(
        "createInvite",
        "Create an invite link",
        answer(ref("NewInvite"), status=201),
        (400, 401, 403, 404, 409, 413, 415, 422, 503, 507),
        description=(
            f"{ADMINISTRATORS} Not by an API token. The link is shown only once. It begins with `Address`, else with"
            " the request's `Host`, unless `--public-urls` names only others. A restore revokes it. At most"
            f" {INVITES_MAX:,} are valid at a time (409 `too_many_invites`)."
        ),
        parameters=[query("qr", flag, "`true`: also the link's QR code.")],
        body=json_body("InviteWish"),
    )
    problems = (400, 401, 403, 404, 503, 507)
    revoke = operation("revokeInvite", "Revoke an invite", committed(), problems, description=ADMINISTRATORS)
    which = {"name": "id", "in": "path", "required": True, "schema": INDEX | ID, "description": "The invite's ID."}
    return {"/invites": {"get": listing, "post": create}, "/invites/{id}": {"parameters": [which], "delete": revoke}}


class _Invites:
    def __init__(self, services: Services) -> None:
        self._services = services

    async def all(self, request: Request) -> Response:
        services, asked = self._services, request.scope["query_string"]
        query = Query(asked, services.config)
        wants_list = query.flag("list", strict=True)
        await services.settle(query.local(), query.min_index())
        if not wants_list and services.visibility.sees(session_of(request.scope), b"invites"):
            location = b"rooms/invites" + (b"?" + asked if asked else b"")
            return no_content(services, [(b"location", location), (b"content-length", b"0")], 307)
        administrator(services, request.scope)
        invites = services.replica.state.team.invites.values()
        return json_response(services, [self._shown(invite) for invite in reversed(invites)])

    async def create(self, request: Request) -> Response:
        services, config = self._services, self._services.config
        by = administrator(services, request.scope)
        require_password_login(by, request.scope)
        wants_qr = Query(request.scope["query_string"], config).flag("qr", strict=True)
        body = await read_object(request, config, "ExpiresIn", "Uses", "Rooms")
        code = commands.new_code(services.random_bytes)
        url = f"{_address(request, body, config)}/#//invite/{code}"
        lifetime_ms = lifetime_of(body, config, _LIFETIME_DAYS * 86_400_000)
        command = commands.invite(code, lifetime_ms, _uses(body), await self._rooms(body), by)
        await services.require_level(commands.LEVEL)
        await commit_account_change(services, session_of(request.scope), command)
        invite = services.replica.state.team.invites.get(commands.code_digest(code))
        if invite is None:
            raise Problem("invite_not_found", "The invite was created, but somebody else revoked it at once.")
        qr = {"QR": await asyncio.to_thread(_qr_rows, url)} if wants_qr else {}
        return json_response(services, {**self._shown(invite), "URL": url, **qr}, 201)

    async def revoke(self, request: Request) -> Response:
        services = self._services
        by, wanted = administrator(services, request.scope), whole_number(request.path_params["id"])
        await services.settle(local=False, min_index=0)
        if wanted is None or all(invite.id != wanted for invite in services.replica.state.team.invites.values()):
            raise void_change("invite_not_found")
        await commit_account_change(services, session_of(request.scope), commands.revoke(wanted, by))
        return no_content(services)

    async def _rooms(self, body: dict[str, Any]) -> list[str]:
        services = self._services
        rooms = [] if body.get("Rooms") == [] else rooms_of(body, services.config) or []
        await services.settle(local=False, min_index=0)
        state = services.replica.state
        for room in rooms:
            if state.access.is_vacant(room.encode()) or room.encode() in state.directs.people:
                raise Problem("room_not_found", f"There is no room {room!r} that people can join.")
        return rooms

    def _shown(self, invite: Invite) -> dict[str, Any]:
        replica = self._services.replica
        return {
            "ID": invite.id,
            "By": inviter(self._services, invite),
            "CreatedAt": rfc3339(invite.created_ms).decode(),
            "ExpiresAt": rfc3339(invite.expires_ms).decode(),
            "Uses": invite.uses or None,
            "Used": invite.used,
            "Rooms": invite.rooms,
            "State": _STATES[invite.refusal(replica.state.accounts, replica.log_time_ms)],
        }


def _uses(body: dict[str, Any]) -> int:
    uses = body.get("Uses")
    if uses is not None and (type(uses) not in (int, float) or uses % 1 or not 1 <= uses <= ACCOUNTS_MAX):
        raise Problem("uses_invalid", f"Uses is from 1 to {ACCOUNTS_MAX}, or null for no limit.", kind="invalid_body")
    return int(uses or 0)


def _address(request: Request, body: dict[str, Any], config: Config) -> str:
    own = f"{'https' if comes_by_tls(config, request.scope) else 'http'}://{request.headers.get('host', '')}"
    if config.public_urls and own not in config.public_urls:
        own = config.public_urls[0]
    address = text_of(body, "Address", own)
    if not re.fullmatch(_ADDRESS, address):
        detail = f"Address must be like https://chat.example.org, in at most {_ADDRESS_MAX} characters of ASCII."
        raise Problem("address_invalid", detail, kind="invalid_body")
    return address.rstrip("/")


def _qr_rows(url: str) -> list[str]:
    # Imported late: it is rarely needed, and would delay every start.
    import segno

    return ["".join(map(str, row)) for row in segno.make_qr(url, error="m").matrix_iter()]
