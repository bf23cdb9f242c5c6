"""`/team/profile`: the team's name, whether it is closed, and its public settings. Everybody may read them."""

from __future__ import annotations

from typing import Annotated, ClassVar

from msgspec import UNSET, UnsetType
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.team.commands import set_closed, set_name
from raftchat.chat.text import check_team_name
from raftchat.config import Config
from raftchat.server.core.access.administration import administrator
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of, session_of
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.feeds.team import PUBLIC, public_settings
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.body import read_object
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.setting_shapes import with_settings
from raftchat.server.core.http.shape import Rule, Shape, given, missing, parse
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.visibility import is_closed
from raftchat.server.drivers.routes.request import settle_read
from raftchat.server.drivers.routes.team.closing import Closed, Closing, closed_of, commit_closing


def _checked_name(name: str, config: Config) -> str:
    check_team_name(name, config)
    return name.strip()


_Name = Annotated[
    str,
    Rule(
        check=_checked_name,
        schema=lambda config: {"maxLength": config.name_size_max_bytes, "pattern": api.LABEL_PATTERN},
    ),
]


class TeamName(Shape):
    name: _Name | UnsetType = UNSET

    extra_schema: ClassVar[Json] = {"if": {"required": ["Closed"]}, "else": {"required": ["Name"]}}


@with_settings(PUBLIC)
class Team(Shape):
    name: _Name
    logo: Annotated[str | None, Rule("The hash of `/team/logo`.")]
    closed: Closed
    mail: Annotated[bool | UnsetType, Rule("`true` while the chat sends mail, and otherwise left out.")] = UNSET


def team_of(services: Services) -> Team:
    state = services.replica.state
    mail, public = state.mail_settings.is_on or UNSET, public_settings(state)
    return Team(state.team.name, state.files.logo, is_closed(state, services.config), mail, **public)


@api.Route(
    "GET /team/profile",
    "getTeam",
    "The team's name and logo, and whether it is closed",
    call=api.Call("team_profile()"),
    answers=api.answer(Team),
    errors=(400, 401, 503),
    description="Also for guests with `--auth required`: the login page shows them.",
    parameters=api.CONSISTENCY,
    access=api.Access.GUESTS,
)
async def _get_team(services: Services, request: Request) -> Response:
    await settle_read(services, request)
    return json_response(services, team_of(services))


@api.Route(
    "PUT /team/profile",
    "nameTeam",
    "Name, close or open the team",
    call=None,
    answers=api.answer(Team, "Committed"),
    errors=(400, 401, 403, 409, 413, 415, 422, 503, 507),
    description=(
        f"{api.ADMINISTRATORS} Fields that are left out keep their values. A team is closed from its first"
        " administrator on, until `Closed` is set to false. A node with `--auth required` refuses that."
    ),
    body=api.json_body(TeamName, Closing),
    access=api.Access.GUESTS,
)
async def _name_team(services: Services, request: Request) -> Response:
    by = administrator(services, caller_of(request.scope))
    body, session = await read_object(request, services.config), session_of(request.scope)
    name = given(parse(TeamName, body, services.config).name)
    if name is None and "Closed" not in body:
        raise missing("Name", body)
    if body.get("Closed") is False and services.config.auth == "required":
        raise Problem("auth_required")
    closed = closed_of(services, body)
    if closed is not None:
        await commit_closing(services, session, set_closed(by, closed=closed, name=name))
    elif name is not None:
        await commit_account_change(services, session, set_name(name, by))
    return json_response(services, team_of(services))
