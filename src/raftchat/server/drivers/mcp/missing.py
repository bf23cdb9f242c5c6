"""The tool that lists who has not confirmed a message or voted in a poll."""

from __future__ import annotations

from typing import Annotated

from msgspec import field

from raftchat.server.core.actions.missing import list_missing
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.drivers.mcp.bounds import NUMBER, TEXT, array, described
from raftchat.server.drivers.mcp.room_names import room_named
from raftchat.server.drivers.mcp.tool import Context, Id, RoomKey, Tool

NAMES_MAX = 300


class _ListMissing(Shape):
    room: RoomKey = field(name="RoomName")
    id: Annotated[Id, Rule("Of a message with Confirm or Poll.")]


async def _list_missing(context: Context, wish: _ListMissing) -> Json:
    asked, missing = await list_missing(context.services, context.caller, await room_named(context, wish.room), wish.id)
    return {"Asked": asked, "Count": len(missing), "Missing": missing[:NAMES_MAX]}


TOOLS = (
    Tool(
        name="list_missing",
        title="List who has not answered",
        description=(
            "List the people in a room who have not confirmed a message, or not voted in a poll. It is for the"
            " message's author, the room's owners and administrators. It reminds nobody."
        ),
        arguments=_ListMissing,
        result=api.shape(
            {
                "Asked": described(NUMBER, "How many people are asked."),
                "Count": described(NUMBER, "How many of them have not answered."),
                "Missing": described(array(TEXT), f"The first {NAMES_MAX} of these, in order of name."),
            }
        ),
        run=_list_missing,
    ),
)
