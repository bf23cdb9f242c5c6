"""`/invites`: administrators create, list and revoke invite links. A link is shown once. `links.py` accepts it."""

from __future__ import annotations

import asyncio
import re
from typing import Any

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts import ACCOUNTS_MAX
from raftchat.chat.team import commands
from raftchat.chat.team.invite import INVITES_MAX, Invite
from raftchat.config import Config
from raftchat.server.access.administration import administrator, require_password_login
from raftchat.server.access.commits import commit_account_change
from raftchat.server.access.identity import caller_of, session_of
from raftchat.server.access.respond import json_response, no_content
from raftchat.server.http import api
from raftchat.server.http.api import Json
from raftchat.server.http.body import read_object, text_of
from raftchat.server.http.host_and_tls import request_origin
from raftchat.server.http.problems import Problem
from raftchat.server.http.query import whole_number
from raftchat.server.routes.request import query_of
from raftchat.server.routes.rooms import redirect_to_room
from raftchat.server.routes.sessions import lifetime_of, rooms_of
from raftchat.server.routes.team.links import inviter
from raftchat.server.services.link.pending import rfc3339
from raftchat.server.services.services import Services

_LIFETIME_DAYS = 7
_ADDRESS_MAX = 300
_ADDRESS = rf"^https?://[!$-.0-;=@-~][!$-;=@-~]{{0,{_ADDRESS_MAX}}}$"
"""Visible ASCII, without a query or a fragment."""
_STATES = {None: "valid", "invite_expired": "expired", "invite_used_up": "used up", "invite_invalid": "void"}


@api.Route(
    "GET /invites",
    "getInvites",
    "The invites, newest first, without their links",
    answers=api.answer({"type": "array", "items": api.ref("Invite")})
    | {"307": {"description": "To the room `invites`"}},
    errors=(400, 401, 403, 503),
    description=api.ADMINISTRATORS,
    parameters=[api.flag("list", "`true`: the list, even if a room is called `invites`."), *api.CONSISTENCY],
)
async def _get_invites(services: Services, request: Request) -> Response:
    query = query_of(services, request)
    wants_list = query.flag("list", strict=True)
    await services.wait_readable(query.local(), query.min_index())
    if not wants_list and services.visibility.sees(session_of(request.scope), b"invites"):
        return redirect_to_room(services, request, b"invites")
    administrator(services, caller_of(request.scope))
    invites = services.replica.state.team.invites.values()
    return json_response(services, [_invite_json(services, invite) for invite in reversed(invites)])


@api.Route(
    "POST /invites",
    "createInvite",
    "Create an invite link",
    answers=api.answer(api.ref("NewInvite"), status=201),
    errors=(400, 401, 403, 404, 409, 413, 415, 422, 503, 507),
    description=(
        f"{api.ADMINISTRATORS} Not by an API token. The link is shown only once. It begins with `Address`, else with"
        " the request's `Host`, unless `--public-urls` names only others. A restore revokes it. At most"
        f" {INVITES_MAX:,} are valid at a time (409 `too_many_invites`)."
    ),
    parameters=[api.flag("qr", "`true`: also the link's QR code.")],
    body=api.json_body("InviteWish"),
)
async def _create_invite(services: Services, request: Request) -> Response:
    config = services.config
    by = administrator(services, caller_of(request.scope))
    require_password_login(by, caller_of(request.scope))
    wants_qr = query_of(services, request).flag("qr", strict=True)
    body = await read_object(request, config, "ExpiresIn", "Uses", "Rooms")
    code = commands.new_code(services.random_bytes)
    url = f"{_address(request, body, config)}/#//invite/{code}"
    lifetime_ms = lifetime_of(body, config, _LIFETIME_DAYS * 86_400_000)
    command = commands.invite(code, lifetime_ms, _uses(body), await _rooms(services, body), by)
    await commit_account_change(services, session_of(request.scope), command)
    invite = services.replica.state.team.invites.get(commands.code_digest(code))
    if invite is None:
        raise Problem("invite_not_found", "The invite was created, but somebody else revoked it at once.")
    qr = {"QR": await asyncio.to_thread(_qr_rows, url)} if wants_qr else {}
    return json_response(services, {**_invite_json(services, invite), "URL": url, **qr}, 201)


@api.Route(
    "DELETE /invites/{id}",
    "revokeInvite",
    "Revoke an invite",
    answers=api.COMMITTED,
    errors=(400, 401, 403, 404, 503, 507),
    description=api.ADMINISTRATORS,
    parameters=[api.path("id", api.INDEX | api.ID, "The invite's ID.")],
)
async def _revoke_invite(services: Services, request: Request) -> Response:
    by, wanted = administrator(services, caller_of(request.scope)), whole_number(request.path_params["id"])
    await services.wait_current()
    if wanted is None or all(invite.id != wanted for invite in services.replica.state.team.invites.values()):
        raise Problem("invite_not_found")
    await commit_account_change(services, session_of(request.scope), commands.revoke(wanted, by))
    return no_content(services)


async def _rooms(services: Services, body: dict[str, Any]) -> list[str]:
    rooms = [] if body.get("Rooms") == [] else rooms_of(body, services.config) or []
    await services.wait_current()
    state = services.replica.state
    for room in rooms:
        if state.access.is_vacant(room.encode()) or room.encode() in state.directs.people:
            raise Problem("room_not_found", f"There is no room {room!r} that people can join.")
    return rooms


def _invite_json(services: Services, invite: Invite) -> dict[str, Any]:
    replica = services.replica
    return {
        "ID": invite.id,
        "By": inviter(services, invite),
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
    own = request_origin(config, request.scope)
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


@api.schemas
def _schemas(config: Config) -> Json:
    texts = {"type": "array", "items": {"type": "string"}}
    uses = {"type": ["integer", "null"], "minimum": 1, "maximum": ACCOUNTS_MAX, "description": "null: no limit."}
    invite = {
        "ID": api.ID,
        "By": {"type": "string"},
        "CreatedAt": api.TIME,
        "ExpiresAt": api.TIME,
        "Uses": uses,
        "Used": {"type": "integer"},
        "Rooms": texts,
        "State": {"enum": list(_STATES.values()), "description": "`void`: its creator no longer administers."},
    }
    request_members = {
        "ExpiresIn": {"type": ["string", "integer", "null"], "description": f"Missing: {_LIFETIME_DAYS}d."},
        "Uses": uses,
        "Rooms": {
            "type": ["array", "null"],
            "items": api.room_shape(config),
            "description": "New accounts join these, even private ones.",
        },
        "Address": {"type": "string", "pattern": _ADDRESS, "description": "Of the web client, for the link."},
    }
    qr = texts | {"description": "With `qr`: the rows of the link's QR code, `1` for dark, with its margin."}
    return {
        "Invite": api.shape(invite),
        "NewInvite": api.shape({**invite, "URL": {"type": "string", "description": "It ends with the code."}}, QR=qr),
        "InviteWish": {"type": "object", "properties": request_members},
    }
