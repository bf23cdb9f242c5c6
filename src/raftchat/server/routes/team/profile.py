"""`/team/profile`: the team's name and whether it is closed. Everybody may read them; administrators set them."""

from __future__ import annotations

from typing import Any

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.errors import Refused
from raftchat.chat.team.commands import set_closed, set_name
from raftchat.chat.text import check_team_name
from raftchat.config import Config
from raftchat.server.access.administration import administrator
from raftchat.server.access.commits import commit_account_change
from raftchat.server.access.identity import session_of
from raftchat.server.access.respond import json_response
from raftchat.server.http import api
from raftchat.server.http.api import Json
from raftchat.server.http.body import read_object, text_of
from raftchat.server.http.problems import refused_body
from raftchat.server.routes.request import settle_read
from raftchat.server.routes.team.closing import CLOSED, closed_of, commit_closing
from raftchat.server.services.services import Services


def _team_json(services: Services) -> dict[str, Any]:
    state = services.replica.state
    return {"Name": state.team.name, "Logo": state.files.logo, "Closed": state.team.closed}


@api.Route(
    "GET /team/profile",
    "getTeam",
    "The team's name and logo, and whether it is closed",
    answers=api.answer(api.ref("Team")),
    errors=(400, 401, 503),
    description="Also for guests with `--auth required`: the login page shows them.",
    parameters=api.CONSISTENCY,
    access=api.Access.GUESTS,
)
async def _get_team(services: Services, request: Request) -> Response:
    await settle_read(services, request)
    return json_response(services, _team_json(services))


@api.Route(
    "PUT /team/profile",
    "nameTeam",
    "Name, close or open the team",
    answers=api.answer(api.ref("Team"), "Committed"),
    errors=(400, 401, 403, 409, 413, 415, 422, 503, 507),
    description=(
        f"{api.ADMINISTRATORS} A member that is missing stays as it is. Closing needs all nodes upgraded; until then"
        " the answer is `upgrade_pending`, and the name stays too."
    ),
    body=api.json_body("TeamName"),
    access=api.Access.GUESTS,
)
async def _name_team(services: Services, request: Request) -> Response:
    by = administrator(services, request.scope)
    body, session = await read_object(request, services.config), session_of(request.scope)
    name = None if "Closed" in body and "Name" not in body else _name_of(body, services.config)
    closed = await closed_of(services, body)
    if closed is not None:
        await commit_closing(services, session, set_closed(by, closed=closed, name=name))
    elif name is not None:
        await commit_account_change(services, session, set_name(name, by))
    return json_response(services, _team_json(services))


def _name_of(body: dict[str, Any], config: Config) -> str:
    name = text_of(body, "Name")
    try:
        check_team_name(name, config)
    except Refused as refused:
        raise refused_body(refused) from None
    return name.strip()


@api.schemas
def _schemas(config: Config) -> Json:
    name = {"Name": {"type": "string", "maxLength": config.name_size_max_bytes, "pattern": api.LABEL_PATTERN}}
    logo = {"Logo": {"type": ["string", "null"], "description": "The hash of `/team/logo`."}}
    change = api.shape({}, **name, Closed=CLOSED) | {"anyOf": [{"required": ["Name"]}, {"required": ["Closed"]}]}
    return {"Team": api.shape(name | logo | {"Closed": CLOSED}), "TeamName": change}
