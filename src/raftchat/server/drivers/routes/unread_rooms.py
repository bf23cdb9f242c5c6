"""`/me/inbox/rooms`: what has happened in the rooms that the client's account has not read."""

from __future__ import annotations

from urllib.parse import urlencode

from starlette.requests import Request
from starlette.responses import Response

from raftchat.config import Config
from raftchat.server.core.access.identity import require_current
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.unread_rooms import (
    LATEST_MAX,
    PERSONAL_MAX,
    SEARCHED_MAX,
    THREADS_MAX,
    unread_rooms_page,
)
from raftchat.server.drivers.routes.request import client_of, own_session, query_of


@api.Route(
    "GET /me/inbox/rooms",
    "getUnreadRooms",
    "The account's unread rooms, with their busiest threads",
    answers=api.answer(
        api.array("UnreadRoom"),
        "Starred rooms first, then the one with the newest post",
        headers=api.INDEX_HEADER | api.LINK_HEADER,
    ),
    errors=(400, 401, 503),
    description=(
        "The joined rooms with unread messages or with new replies, also in threads that the account does not follow."
        " Muted and direct rooms are left out. To clear a room, send its `UpTo` as `ReadID` to `PUT /me/rooms/{room}`:"
        " later posts then stay unread, and so do the replies that are only in the inbox. Threads are found by a"
        f" room's newest {SEARCHED_MAX:,} posts. A room that gets a post between two pages moves to the first."
    ),
    parameters=lambda config: [
        api.limit(config.search_limit_default, config.search_limit_max),
        api.query("before", api.INDEX, "Where the page begins. Take it from the `Link` of the page before."),
        *api.CONSISTENCY,
    ],
)
async def _get_unread_rooms(services: Services, request: Request) -> Response:
    session, query = own_session(request), query_of(services, request)
    limit = query.limit(services.config.search_limit_default, services.config.search_limit_max)
    before = query.position("before")
    await services.wait_readable(query.local(), query.min_index())
    rows, following, index = await unread_rooms_page(services, session, client_of(request), before, limit)
    require_current(services, session)
    headers = []
    if following is not None:
        link = urlencode({"before": following, "limit": limit} | ({"consistency": "local"} if query.local() else {}))
        headers.append((b"link", f'</me/inbox/rooms?{link}>; rel="next"'.encode()))
    response = json_response(services, b"[%b]" % b",".join(row for _, row in rows), headers=headers)
    response.headers["x-raft-index"] = str(index)
    return response


def _number(description: str) -> Json:
    return {"type": "integer", "minimum": 0, "description": description}


def _list(schema: str, description: str) -> Json:
    return api.array(schema) | {"description": description}


@api.schemas
def _schemas(config: Config) -> Json:
    thread = {
        "ID": _number("The ID of the thread's first message. `Question` is that message, unless it is gone."),
        "ReadID": _number("The replies above this ID are new."),
        "NewReplies": _number("How many replies came since the account last read the room or the thread."),
        "LastReply": api.ref("Message"),
    }
    room = {
        "RoomName": api.room_shape(config),
        "Unread": _number("The room's unread messages, as in `/me/rooms`. 0 if only its threads have news."),
        "Mentions": _number("How many of them are in the unread inbox, as in `/me/rooms`."),
        "ReadID": _number("The room's read mark."),
        "DoneID": _number("Its items in the inbox are done up to this ID."),
        "UpTo": _number("The last ID that this summary covers. It stops before a `Personal` message that did not fit."),
        "Personal": _list(
            "Message",
            "The oldest unread ones that mention the account or its groups, or that it has yet to confirm;"
            f" at most {PERSONAL_MAX}.",
        ),
        "ByName": {"type": "array", "items": _number("The ID of one of them that is `Personal` in the inbox.")},
        "Threads": _list("ActiveThread", f"The one with the most new replies first; at most {THREADS_MAX}."),
        "MoreThreads": _number("How many more threads have new replies."),
        "Latest": _list("Message", f"The newest other unread messages, oldest first; at most {LATEST_MAX}."),
    }
    return {"ActiveThread": api.shape(thread, Question=api.ref("Message")), "UnreadRoom": api.shape(room)}
