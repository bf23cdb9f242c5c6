"""`/team/profile`: the team's name, which everybody may read and administrators set."""

from __future__ import annotations

from functools import partial
from typing import Any

from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from raftchat.chat.errors import Refused
from raftchat.chat.team.commands import LEVEL, set_name
from raftchat.chat.text import check_team_name
from raftchat.config import Config
from raftchat.server.access.administration import administrator
from raftchat.server.access.commits import commit_account_change
from raftchat.server.access.identity import session_of
from raftchat.server.access.respond import json_response
from raftchat.server.http.body import read_object, text_of
from raftchat.server.http.description import (
    ADMINISTRATORS,
    LABEL_PATTERN,
    Described,
    answer,
    consistency,
    json_body,
    operation,
    ref,
    shape,
)
from raftchat.server.http.problems import refused_body
from raftchat.server.http.query import Query
from raftchat.server.services.services import Services


def routes(services: Services) -> list[Route]:
    return [
        Route("/team/profile", partial(_get, services)),
        Route("/team/profile", partial(_put, services), methods=["PUT"]),
    ]


def described(config: Config) -> Described:
    get = operation(
        "getTeam",
        "The team's name and logo",
        answer(ref("Team")),
        (400, 401, 503),
        description="Also for guests with `--auth required`: the login page shows them.",
        parameters=consistency(),
    )
    put = operation(
        "nameTeam",
        "Name the team",
        answer(ref("Team"), "Committed"),
        (400, 401, 403, 409, 413, 415, 422, 503, 507),
        description=ADMINISTRATORS,
        body=json_body("TeamName"),
    )
    name = {"Name": {"type": "string", "maxLength": config.name_size_max_bytes, "pattern": LABEL_PATTERN}}
    logo = {"Logo": {"type": ["string", "null"], "description": "The hash of `/team/logo`."}}
    return Described({"/team/profile": {"get": get, "put": put}}, {"Team": shape(name | logo), "TeamName": shape(name)})


def shown_team(services: Services) -> dict[str, Any]:
    state = services.replica.state
    return {"Name": state.team.name, "Logo": state.files.logo}


async def _get(services: Services, request: Request) -> Response:
    query = Query(request.scope["query_string"], services.config)
    await services.settle(query.local(), query.min_index())
    return json_response(services, shown_team(services))


async def _put(services: Services, request: Request) -> Response:
    by = administrator(services, request.scope)
    name = text_of(await read_object(request, services.config), "Name")
    try:
        check_team_name(name, services.config)
    except Refused as refused:
        raise refused_body(refused) from None
    await services.require_level(LEVEL)
    await commit_account_change(services, session_of(request.scope), set_name(name.strip(), by))
    return json_response(services, shown_team(services))
