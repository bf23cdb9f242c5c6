"""`/rooms/{room}/aliases/{title}`: frees a room's former title, so that another room can have it."""

from __future__ import annotations

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.migrations import rules
from raftchat.chat.rooms.aliases import FreeAlias, address
from raftchat.server.core.access.administration import room_manager
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of, require_current
from raftchat.server.core.access.respond import no_content
from raftchat.server.core.access.rights import require_room
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.http import api
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.http.query import title_of_segment
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import room_of

declare("title_in_use", Kind(409, False, "This is the room's present title. Give the room another one first."))


@api.Route(
    "DELETE /rooms/{room}/aliases/{title}",
    "freeRoomTitle",
    "Free a former title of a room",
    call=api.Call("free_title(room, title)"),
    answers=api.COMMITTED,
    errors=(400, 401, 403, 404, 409, 422, 429, 503, 507),
    description=(
        "For the room's owners, and administrators who can read it. Links and programs that use this title no longer"
        " reach the room, and any room can take it. 204 also if it is none of the room's `Aliases`."
    ),
    parameters=[api.path("title", {"type": "string"}, "In any letter case. Write `-` for a `/`.")],
)
async def _free_title(services: Services, request: Request) -> Response:
    key, writer = room_of(services, request), admit(services, caller_of(request.scope))
    require_room(writer.session, key)
    wanted = address(title_of_segment(request.path_params["title"]))
    manager = await room_manager(services, writer, key)
    await services.wait_current()
    await services.require_level(rules.TITLES_ARE_ADDRESSES.since_level)
    require_current(services, writer.session)
    state = services.replica.state
    # Any other answer would let an outsider confirm a guessed title of a private room.
    if services.visibility.is_hidden(writer.session, key) or not (state.is_listed(key) or state.aliases.of(key)):
        raise Problem("room_not_found")
    if title := next((each for each in state.aliases.of(key) if address(each) == wanted), None):
        if wanted == address(state.room_settings.get(key).title):
            raise Problem("title_in_use")
        await manager.audit(services, "free title", key.decode(), {} if key in state.access.rooms else {"Title": title})
        command = FreeAlias(title).command(key)
        await commit_account_change(services, writer.session, command, principal=manager.principal())
    return no_content(services)
