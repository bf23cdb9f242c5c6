"""Tasks: changing a message's task, and the lists of an account and of a room."""

from __future__ import annotations

from typing import Annotated
from urllib.parse import quote, urlencode

import orjson
from msgspec import UNSET, UnsetType
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.tasks.commands import State
from raftchat.chat.tasks.rendering import task_json
from raftchat.chat.tasks.rows import Role
from raftchat.config import Config
from raftchat.server.core.access.identity import caller_of, require_current
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.actions.read_access import find_room
from raftchat.server.core.actions.tasks import remove_task, set_task
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.query import Query
from raftchat.server.core.http.security import Headers
from raftchat.server.core.http.shape import Rule, Shape, given
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.tasks import own_tasks, page_of, room_tasks
from raftchat.server.drivers.routes.message_by_id import MESSAGE_ID, message_in_path
from raftchat.server.drivers.routes.request import addressed_room_of, own_session, query_of

_ERRORS = (400, 401, 403, 404, 409, 422, 429, 503, 507)
_LIST_HEADERS = api.INDEX_HEADER | api.LINK_HEADER


class TaskChange(Shape):
    state: Annotated[State | UnsetType, Rule("A new task is `open`.")] = UNSET
    assignee: Annotated[str | UnsetType | None, Rule("An account that can read the room. null or empty: nobody.")] = (
        UNSET
    )
    replaces: Annotated[
        str | None,
        Rule("The present assignee. Without it, changing somebody else's assignment gets 409 `task_taken`."),
    ] = None


@api.Route(
    "PUT /rooms/{room}/messages/{id}/task",
    "putTask",
    "Make a message a task, or change its task",
    call=api.Call("set_task(room, message_id: id)", takes_address=True),
    answers=api.answer(api.ref("Task"), "Committed: the task as it is now"),
    errors=(*_ERRORS, 408, 413, 415),
    description=(
        "For a message that is no reply, and for every account that may post in the room. What is left out stays. A"
        " few seconds later, a direct message tells a new assignee, or those who wait that it is done. It counts for"
        " `--post-rate`."
    ),
    parameters=[MESSAGE_ID],
    body=api.json_body(TaskChange) | {"required": False},
)
async def _put_task(services: Services, request: Request) -> Response:
    own_session(request)
    writer, (room, id) = admit(services, caller_of(request.scope)), message_in_path(services, request)
    change = await read_shape(request, services.config, TaskChange, is_optional=True)
    task = await set_task(
        services, writer, room, id, state=given(change.state), assignee=change.assignee, replaces=change.replaces
    )
    return json_response(services, orjson.dumps(task_json(services.replica.state, task)))


@api.Route(
    "DELETE /rooms/{room}/messages/{id}/task",
    "deleteTask",
    "Make a task a plain message again",
    call=api.Call("remove_task(room, message_id: id)", takes_address=True),
    answers=api.COMMITTED,
    errors=_ERRORS,
    description="204 also if there is no such task. It counts for `--post-rate`.",
    parameters=[MESSAGE_ID],
)
async def _delete_task(services: Services, request: Request) -> Response:
    own_session(request)
    await remove_task(services, admit(services, caller_of(request.scope)), *message_in_path(services, request))
    return no_content(services)


def _list_parameters(config: Config) -> list[Json]:
    return [
        api.query("state", {"type": "string", "enum": ["open", "done"]}, "The default is `open`."),
        api.limit(config.search_limit_default, config.search_limit_max),
        api.query("before", api.INDEX, "Only messages with a lower ID."),
        *api.CONSISTENCY,
    ]


@api.Route(
    "GET /me/tasks",
    "getTasks",
    "The tasks that are assigned to the account, or that it waits for",
    answers=api.answer(api.array("TaskItem"), "Newest first", headers=_LIST_HEADERS),
    errors=(400, 401, 503),
    description="Archived rooms are left out.",
    parameters=lambda config: [
        api.query(
            "by",
            {"type": "string", "enum": ["me"]},
            "`me`: the tasks that the account made, or whose message it wrote, unless it is their assignee.",
        ),
        *_list_parameters(config),
    ],
)
async def _get_own_tasks(services: Services, request: Request) -> Response:
    session, query = own_session(request), query_of(services, request)
    role = Role.WAITING if _choice(query, "by", "me") else Role.ASSIGNEE
    is_done, limit, before = _page_wanted(services, query)
    await services.wait_readable(query.local(), query.min_index())
    require_current(services, session)
    rows, following = page_of(services, own_tasks(services, session, role, before, is_done=is_done), limit)
    return json_response(services, orjson.dumps(rows), headers=_link("/me/tasks", query, following, limit))


@api.Route(
    "GET /rooms/{room}/tasks",
    "getRoomTasks",
    "The messages of a room that are tasks",
    answers=api.answer(api.array("Message"), "Newest first", headers=_LIST_HEADERS),
    errors=(400, 401, 403, 422, 503),
    parameters=_list_parameters,
)
async def _get_room_tasks(services: Services, request: Request) -> Response:
    query, room = query_of(services, request), addressed_room_of(services, request)
    is_done, limit, before = _page_wanted(services, query)
    found = await find_room(services, caller_of(request.scope), room, query)
    rows, following = page_of(services, room_tasks(services, room, before, is_done=is_done) if found else (), limit)
    link = _link(f"/rooms/{quote(room, safe='')}/tasks", query, following, limit)
    return json_response(services, orjson.dumps([row["Post"] for row in rows]), headers=link)


def _page_wanted(services: Services, query: Query) -> tuple[bool, int, int | None]:
    """Whether the query asks for done tasks, its limit, and its `before`. Raises Problem `invalid_query`."""
    limit = query.limit(services.config.search_limit_default, services.config.search_limit_max)
    return _choice(query, "state", "open", "done") == "done", limit, query.position("before")


def _choice(query: Query, name: str, *choices: str) -> str | None:
    if (value := query.text(name)) and value not in choices:
        raise Problem("invalid_query", f"{name} must be {' or '.join(choices)}, or be left out.")
    return value


def _link(path: str, query: Query, before: int | None, limit: int) -> Headers:
    if before is None:
        return []
    kept = {name: value for name in ("by", "state", "consistency") if (value := query.text(name))}
    return [(b"link", f'<{path}?{urlencode({**kept, "before": before, "limit": limit})}>; rel="next"'.encode())]


@api.schemas
def _schemas(config: Config) -> Json:
    task = api.shape(
        {"State": {"type": "string", "enum": ["open", "done"]}},
        Assignee={"type": "string", "description": "Left out if nobody has the task."},
        By={"type": "string", "description": "Who made the message a task. Left out if its room did."},
    )
    return {"Task": task, "TaskItem": api.shape({"RoomName": api.room_shape(config), "Post": api.ref("Message")})}
