"""`GET /team/rooms`: all rooms for administrators, with their owners and figures. It has nothing that was said in a
private room, not even its topic."""

from __future__ import annotations

from collections.abc import AsyncIterator
from typing import Annotated

import msgspec
from msgspec import UNSET, UnsetType
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.rooms.roster import Roster
from raftchat.chat.rooms.trash import message_count
from raftchat.chat.state import ChatState
from raftchat.chat.team.usage import day_of, day_text
from raftchat.server.core.access.administration import administrator, settled_administrator
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import csv_response, json_response
from raftchat.server.core.http import api
from raftchat.server.core.http.csv_file import Rows, format_parameter, json_or_csv, wants_csv
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.core.views.accounts import Day
from raftchat.server.drivers.routes.request import query_of

_COLUMNS = ("Name", "Title", "Private", "Archived", "Announcements", "Owners", "People", "Messages", "LastActiveOn")


class TeamRoom(Shape):
    name: str
    private: bool
    archived: bool
    announcements: bool
    owners: Annotated[list[str], Rule("The room's owners, except disabled ones.")]
    people: Annotated[int, Rule("How many are in the room, without bots and disabled accounts.")]
    messages: int
    title: str | UnsetType = UNSET
    last_active_on: Annotated[Day | UnsetType, Rule("The day of its last post, in UTC.")] = UNSET


@api.Route(
    "GET /team/rooms",
    "getTeamRooms",
    "All rooms, with their owners and figures",
    call=api.Call("team_rooms()"),
    answers=json_or_csv(api.array(TeamRoom), "In order of name"),
    errors=(400, 401, 403, 503),
    description=f"{api.ADMINISTRATORS} Private rooms are included. Direct rooms and the trash are not.",
    parameters=[format_parameter("a file for a spreadsheet."), *api.CONSISTENCY],
)
async def _get_team_rooms(services: Services, request: Request) -> Response:
    query = query_of(services, request)
    is_csv = wants_csv(query)
    await settled_administrator(services, caller_of(request.scope), query)
    if is_csv:
        return csv_response(services, "rooms", _COLUMNS, _cells(_rooms(services, request)))
    rows = [msgspec.json.encode(room) async for room in _rooms(services, request)]
    return json_response(services, b"[%b]" % b",".join(rows))


async def _rooms(services: Services, request: Request) -> AsyncIterator[TeamRoom]:
    """Yield all rooms but direct ones and the trash. Raises Problem if the caller stops being an administrator."""
    slices, state = TimeSlices(services.clock_s), services.replica.state
    people = Roster(state, (id for id, each in state.accounts.by_id.items() if not each.disabled and not each.is_bot))
    await slices.complete(people.prepare_counts())
    for key in sorted(
        (state.rooms.keys() | state.my_rooms.created.keys() | state.access.rooms.keys()) - state.directs.people.keys()
    ):
        await slices.pause_if_due()
        administrator(services, caller_of(request.scope))
        if state.is_listed(key) and key not in state.trash.rooms and not state.access.is_vacant(key):
            yield _shown(state, key, people)


def _shown(state: ChatState, key: bytes, people: Roster) -> TeamRoom:
    private, settings, room = state.access.rooms.get(key), state.room_settings.get(key), state.room(key)
    owners = map(state.accounts.by_id.__getitem__, state.owners_of(key))
    return TeamRoom(
        key.decode(),
        private is not None,
        settings.archived,
        settings.announcements,
        sorted(owner.name for owner in owners if not owner.disabled),
        people.count(key),
        message_count(state, key),
        settings.title or UNSET,
        UNSET if room is None else day_text(day_of(room.last_time_ms)),
    )


async def _cells(rooms: AsyncIterator[TeamRoom]) -> AsyncIterator[Rows]:
    async for room in rooms:
        kinds = room.private, room.archived, room.announcements
        figures = room.people, room.messages, room.last_active_on or ""
        yield [(room.name, room.title or "", *kinds, ", ".join(room.owners), *figures)]
