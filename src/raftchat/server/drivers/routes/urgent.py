"""Whether somebody's notifications are paused, and who has seen an urgent message."""

from __future__ import annotations

from typing import Annotated

from msgspec import UNSET, UnsetType
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.attention.rule import is_quiet
from raftchat.chat.urgent.messages import KEPT_MAX, Origin
from raftchat.server.core.access.identity import caller_of, require_current
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.actions.read_access import reach_message
from raftchat.server.core.actions.urgent_reach import MEANINGS, Obstacle, Reach, obstacle, reach_of
from raftchat.server.core.http import api
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.http.query import user_of_segment
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.message_by_id import MESSAGE_ID, message_in_path
from raftchat.server.drivers.routes.request import account_session, own_session, query_of, settle_read

declare("urgent_not_yours", Kind(403, False, "Only its writer sees who has seen an urgent message."))


class UrgentAddressee(Shape):
    user: str
    state: Annotated[Reach, Rule("; ".join(f"`{name}`: {meaning}" for name, meaning in MEANINGS.items()) + ".")]


class Availability(Shape):
    paused: Annotated[bool, Rule("The person has paused notifications, or is in a quiet time.")]
    not_rung: Annotated[
        Obstacle | UnsetType,
        Rule("Why your urgent message would not ring them, as `State` of `UrgentAddressee`. Not for external people."),
    ] = UNSET


@api.Route(
    "GET /rooms/{room}/messages/{id}/urgent",
    "getUrgentAddressees",
    "Who has seen an urgent message",
    call=api.Call("urgent_addressees(room, message_id: id)", takes_address=True),
    answers=api.answer(api.array(UrgentAddressee), "In order of name"),
    errors=(400, 401, 403, 404, 422, 503),
    description=(
        "For its writer. A hook's message: for all who read the room, except external people. The list is empty if the"
        f" message is not urgent, is from before an import or a restore, or is not among the newest {KEPT_MAX:,}."
    ),
    parameters=[MESSAGE_ID, *api.CONSISTENCY],
)
async def _get_addressees(services: Services, request: Request) -> Response:
    session, (room, message_id) = own_session(request), message_in_path(services, request)
    await reach_message(services, caller_of(request.scope), room, message_id, query_of(services, request))
    state = services.replica.state
    if (message := state.urgent.by_id.get(message_id)) is None:
        return json_response(services, [])
    if session.account.is_external or message.writer not in (0, session.account.id):
        raise Problem("urgent_not_yours")
    rows = [
        UrgentAddressee(account.name, reach_of(services, message, each))
        for each in message.people
        if not (account := state.accounts.by_id[each.account]).disabled and state.may_read(account.id, room)
    ]
    return json_response(services, sorted(rows, key=lambda row: row.user))


@api.Route(
    "GET /users/{user}/availability",
    "getAvailability",
    "Whether a person's notifications are paused",
    call=api.Call("availability(user)"),
    answers=api.answer(Availability),
    errors=(400, 401, 403, 404, 503),
    description="For every account that sees this person. It does not tell when the pause ends.",
    parameters=api.CONSISTENCY,
)
async def _get_availability(services: Services, request: Request) -> Response:
    session = account_session(request)
    await settle_read(services, request)
    require_current(services, session)
    state = services.replica.state
    named = state.accounts.named(user_of_segment(request.path_params["user"]))
    if (account := services.visibility.person(session, named)) is None:
        raise Problem("account_not_found")
    shown = Availability(not account.disabled and is_quiet(state, account.id, services.time_ms()))
    if not session.account.is_external:
        origin = Origin.of_session(session, {})
        shown.not_rung = obstacle(services, account.id, origin.account, is_program=origin.is_program) or UNSET
    return json_response(services, shown)
