"""`/team/settings`: administrators read and change the team's declared settings."""

from __future__ import annotations

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.settings.declared import TeamSettings
from raftchat.chat.team.settings import ChangeTeamSettings
from raftchat.server.core.access.administration import administrator, settled_administrator
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of, require_current
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.actions.settings import storable
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.setting_shapes import settings_in, with_settings
from raftchat.server.core.http.shape import Shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import query_of
from raftchat.server.drivers.routes.team.profile import Team, team_of


@with_settings(TeamSettings.fields().values())
class TeamSettingsShape(Shape):
    pass


@with_settings(TeamSettings.fields().values(), is_partial=True)
class TeamSettingsChange(Shape):
    pass


@with_settings([TeamSettings.fields()["KeepOnDevices"]])
class KeepOnDevices(Shape):
    pass


@api.Route(
    "GET /team/settings",
    "getTeamSettings",
    "The team's settings",
    answers=api.answer(TeamSettingsShape),
    errors=(400, 401, 403, 503),
    description=f"{api.ADMINISTRATORS} `GET /team/profile` shows some of them to everybody.",
    parameters=api.CONSISTENCY,
)
async def _get_settings(services: Services, request: Request) -> Response:
    await settled_administrator(services, caller_of(request.scope), query_of(services, request))
    return json_response(services, services.replica.state.team_settings.current)


@api.Route(
    "PUT /team/settings",
    "putTeamSettings",
    "Change the team's settings",
    answers=api.answer(TeamSettingsShape, "Committed"),
    errors=(400, 401, 403, 408, 409, 413, 415, 422, 503, 507),
    description=f"{api.ADMINISTRATORS} Fields that are left out keep their values.",
    body=api.json_body(TeamSettingsChange),
)
async def _put_settings(services: Services, request: Request) -> Response:
    await _change(services, request, TeamSettingsChange)
    return json_response(services, services.replica.state.team_settings.current)


@api.Route(
    "PUT /team/devices",
    "putKeepOnDevices",
    "Allow or forbid that the web client keeps recent messages on people's devices",
    call=api.Call("set_keep_on_devices(keep: KeepOnDevices)"),
    answers=api.answer(Team, "Committed"),
    errors=(400, 401, 403, 408, 409, 413, 415, 422, 503, 507),
    description=f"{api.ADMINISTRATORS} It sets one field of `PUT /team/settings`, and answers with the team's profile.",
    body=api.json_body(KeepOnDevices),
)
async def _put_keep_on_devices(services: Services, request: Request) -> Response:
    await _change(services, request, KeepOnDevices)
    return json_response(services, team_of(services))


async def _change(services: Services, request: Request, shape: type[Shape]) -> None:
    by = administrator(services, caller := caller_of(request.scope))
    given = settings_in(await read_shape(request, services.config, shape), TeamSettings)
    if values := await storable(services, TeamSettings, given):
        change = ChangeTeamSettings.of(values, by=by.account, address=by.address)
        await commit_account_change(services, caller.session, change.command())
    else:
        # No entry checks the right again, and the answer shows the settings.
        await services.wait_current()
        require_current(services, caller.session)
        administrator(services, caller)
