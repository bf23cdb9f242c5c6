"""`/team/member-rights`: administrators set what members may do. `/me/rights`: what that lets one account do."""

from __future__ import annotations

from typing import Annotated

from msgspec import UNSET, UnsetType
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.team.member_rights import SetSwitches
from raftchat.server.core.access.administration import administrator, require_password_login, settled_administrator
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.feeds.member_rights import MemberRights, OwnRooms
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.shape import Rule, Shape, given
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import account_session, query_of, settle_read

_Switch = bool | UnsetType


class MemberRightsChange(Shape):
    invites: Annotated[_Switch, Rule("`false` also revokes all invites of members.")] = UNSET
    emoji: _Switch = UNSET


class OwnRights(MemberRights):
    own_rooms: OwnRooms
    own_emoji: Annotated[list[str], Rule("The emoji that it added as a member, and may replace or remove.")]


@api.Route(
    "GET /team/member-rights",
    "getMemberRights",
    "What members may do",
    answers=api.answer(MemberRights),
    errors=(400, 401, 403, 503),
    description=f"{api.ADMINISTRATORS} All switches are off at first.",
    parameters=api.CONSISTENCY,
)
async def _get_switches(services: Services, request: Request) -> Response:
    await settled_administrator(services, caller_of(request.scope), query_of(services, request))
    return json_response(services, MemberRights.of(services.replica.state.member_rights.switches))


@api.Route(
    "PUT /team/member-rights",
    "putMemberRights",
    "Let members invite people or add emoji",
    answers=api.answer(MemberRights, "Committed"),
    errors=(400, 401, 403, 408, 409, 413, 415, 422, 503, 507),
    description=(
        f"{api.ADMINISTRATORS} Fields that are left out keep their values. An API token may not turn on `Invites`,"
        " because it may not invite."
    ),
    body=api.json_body(MemberRightsChange),
)
async def _put_switches(services: Services, request: Request) -> Response:
    by = administrator(services, caller := caller_of(request.scope))
    body = await read_shape(request, services.config, MemberRightsChange)
    if body.invites is True:
        require_password_login(by, caller)
    change = SetSwitches(by.account, None, given(body.invites), given(body.emoji), by.address)
    await commit_account_change(services, caller.session, change.command())
    return json_response(services, MemberRights.of(services.replica.state.member_rights.switches))


@api.Route(
    "GET /me/rights",
    "getMyRights",
    "What the team's switches for members let the account do, and what it owns",
    answers=api.answer(OwnRights),
    errors=(400, 401, 403, 503),
    description="For external people and bots, all are off. Administrators may do all of it either way.",
    parameters=api.CONSISTENCY,
)
async def _get_own_rights(services: Services, request: Request) -> Response:
    session = account_session(request)
    await settle_read(services, request)
    state, account = services.replica.state, session.account.id
    rights = state.member_rights
    switches = rights.switches_for(session.account)
    rooms = [key.decode() for key in state.owners.rooms_of(state, account)]
    emoji = rights.emoji_of(account) if switches.emoji else []
    return json_response(services, OwnRights(switches.invites, switches.emoji, rooms, emoji))
