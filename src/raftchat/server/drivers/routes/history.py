"""A room's message history: `GET /rooms/{room}`. `server/core/views/pages.py` selects and renders the page."""

from __future__ import annotations

from starlette.types import Receive, Scope, Send

from raftchat.chat.conversation.placeholders import DELETED, EXPIRED
from raftchat.config import MIB, Config
from raftchat.server.core.access.identity import session_of
from raftchat.server.core.access.respond import respond
from raftchat.server.core.access.rights import require_room
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.services.room_addresses import room_called
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.pages import PAGE, Pages
from raftchat.server.drivers.routes.message_schemas import served_schemas

_CURSORS = {
    "before": "The newest messages with a lower ID. There need not be a message with this ID.",
    "after": "The oldest messages with a higher ID. There need not be a message with this ID. If a restore or `recover`"
    " has lost it, `Link` also has `reset`, which leads to the last messages that were kept.",
    "around": "The page is centred on this ID, and includes that message if it exists.",
}


class History:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._pages = Pages.of(services)

    @api.Route(
        "GET /rooms/{room}",
        "getMessages",
        "A page of messages, oldest first",
        answers=api.answer(
            {"type": "array", "items": api.ref("Message")}, "Messages", headers=api.INDEX_HEADER | api.LINK_HEADER
        ),
        errors=(400, 401, 403, 422, 503),
        description=lambda config: (
            "Without `before`, `after` and `around`, the page has the newest messages; at most one of them can be"
            f" given. An unknown room has no messages: `[]`. A page above {config.page_size_max_bytes // MIB} MiB ends"
            " early, with a `Link` to the rest."
        ),
        parameters=lambda config: [
            api.limit(config.page_limit_default, config.page_limit_max),
            *(api.query(name, api.INDEX, text) for name, text in _CURSORS.items()),
            api.query(
                "thread",
                api.INDEX,
                "Only the thread of this message: its first message, unless deleted or expired, and all replies.",
            ),
            api.flag(
                "placeholders",
                "`true`: a thread whose first message is gone has a placeholder with `Gone` in its place, as long as it"
                " has replies.",
            ),
            *api.CONSISTENCY,
        ],
        extra_slashes=True,
    )
    async def get(self, scope: Scope, receive: Receive, send: Send, segment: bytes) -> None:
        """Raises Problem."""
        request = self._pages.request(segment, scope["query_string"])
        session = session_of(scope)
        require_room(session, room_called(self._services, session, request.key))
        await self._services.wait_readable(request.local, request.min_index)
        try:
            body, link = self._pages.render(request, session)
        except Exception as error:
            raise self._pages.unreadable(error) from None
        headers = [*PAGE, (b"x-raft-index", b"%d" % self._services.replica.applied_index)]
        if link:
            headers.append((b"link", link))
        await respond(send, 200, headers, body)


@api.schemas
def _schemas(config: Config) -> Json:
    text = {
        "type": "string",
        "maxLength": config.message_size_max_bytes,
        "description": "The text, in Markdown. Empty only with `Files` or `Gone`.",
    }
    user = api.name_shape(config)
    user |= {
        "pattern": f"^$|{user['pattern']}",
        "description": f"The author's name: {user['description']} Empty only with `Gone`.",
    }
    message = api.shape(
        {"ID": api.ID, "PostedAt": api.TIME, "User": user, "Message": text},
        **served_schemas(),
        **_conversation_shapes(),
    )
    return {"Message": message}


def _conversation_shapes() -> dict[str, Json]:
    count = {"type": "integer", "minimum": 1}
    users = {"type": "array", "items": {"type": "string"}}
    reaction = api.shape({"Emoji": {"type": "string"}, "Count": count, "Users": users})
    replies = "The number of replies in its thread. Only a thread's first message has it."
    return {
        "Task": {"type": "object", **api.ref("Task")},
        "Pinned": {"type": "boolean", "description": "`true` if the message is pinned, and otherwise left out."},
        "Replies": count | {"description": replies},
        "LastReplyID": api.ID | {"description": "The ID of its thread's newest reply. Only with `Replies`."},
        "Gone": {
            "type": "string",
            "enum": [DELETED, EXPIRED],
            "description": "Only with `placeholders=true`: why this first message of a thread is gone. If retention"
            " removed it, `PostedAt` is that of the room's oldest message.",
        },
        "Reactions": {
            "type": "array",
            "items": reaction,
            "description": "Who has reacted with which emoji, in order of each emoji's oldest reaction.",
        },
    }
