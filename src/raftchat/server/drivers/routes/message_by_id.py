"""One existing message: GET, PATCH and DELETE of `/rooms/{room}/messages/{id}`."""

from __future__ import annotations

from starlette.requests import Request
from starlette.responses import Response

from raftchat.config import Config
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.actions.editing import delete, edit
from raftchat.server.core.actions.message_fields import layout_members
from raftchat.server.core.actions.new_post import Draft, Layout, layout_in
from raftchat.server.core.actions.read_access import reach_message
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.body import read_object
from raftchat.server.core.http.idempotency import idempotency_key, key_parameter
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.query import INDEX_MAX, whole_number
from raftchat.server.core.http.shape import Shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.post_warnings import layout_warning
from raftchat.server.drivers.routes.message_schemas import layout_schemas
from raftchat.server.drivers.routes.new_message import text_shape
from raftchat.server.drivers.routes.request import addressed_room_of, query_of

MESSAGE_ID = api.path("id", api.INDEX | {"minimum": 1}, "The message's ID.")


class Edited(Shape):
    id: api.Id
    edited_at: api.Time


@api.Route(
    "GET /rooms/{room}/messages/{id}",
    "getMessage",
    "One message",
    call=api.Call("message(room, message_id: id)", takes_address=True),
    answers=api.answer(api.ref("Message"), "The message"),
    errors=(400, 401, 403, 404, 422, 503),
    parameters=[MESSAGE_ID, *api.CONSISTENCY],
    extra_slashes=True,
)
async def _get_message(services: Services, request: Request) -> Response:
    query = query_of(services, request)
    room, message_id = message_in_path(services, request)
    await reach_message(services, caller_of(request.scope), room, message_id, query)
    return json_response(services, services.replica.messages(room, [message_id])[1:-1])


@api.Route(
    "PATCH /rooms/{room}/messages/{id}",
    "editMessage",
    "Change the text of a message",
    call=None,
    answers=api.answer(Edited, "The message"),
    errors=(400, 401, 403, 404, 408, 409, 413, 415, 422, 429, 503, 507),
    description=(
        "The message keeps its ID and time, and gets `EditedAt`. Only the account that posted the message may edit"
        " it: the message must have the account's name, and be newer than the account. Other accounts get 403"
        " `not_author`, and guests 401 `login_required`. With `--auth open`, everybody gets 403 `auth_open`.\n\n"
        "Edits count towards `--post-rate`. Their number has no limit."
    ),
    parameters=lambda config: [MESSAGE_ID, key_parameter(config)],
    body=api.json_body("MessageEdit"),
    is_frequent=True,
    extra_slashes=True,
)
async def _edit_message(services: Services, request: Request) -> Response:
    layout: Layout | None = None

    async def read_draft() -> Draft:
        nonlocal layout
        body = await read_object(request, services.config)
        if type(text := body.get("Message")) is not str:
            raise Problem("message_wrong_type", "Message must be a string.", kind="invalid_body")
        return Draft(text, members=layout_members(writer.session, layout := layout_in(body)))

    writer = admit(services, caller_of(request.scope))
    key = idempotency_key(request.scope["headers"], services.config.key_size_max_bytes)
    room, message_id = message_in_path(services, request)
    posted = await edit(services, writer, room, message_id, read_draft, key)
    return json_response(
        services, Edited(message_id, posted.posted_at.decode()), headers=layout_warning(writer.session, layout)
    )


@api.Route(
    "DELETE /rooms/{room}/messages/{id}",
    "deleteMessage",
    "Delete a message",
    call=api.Call("delete(room, message_id: id)", takes_address=True),
    answers=api.COMMITTED,
    errors=(400, 401, 403, 409, 422, 429, 503, 507),
    description=(
        "For its author, for owners of a private room, and for administrators. 204 also if there is no such message."
        " The message still counts for `MaxMessages` and `MaxBytes` until retention would have removed it. The old"
        " text usually leaves each disk after three times `--delete-grace`. Like all removed text, it leaves after 24"
        " times that period at the latest. Backups keep it.\n\nDeletions count towards `--post-rate`. Their number has"
        " no limit."
    ),
    parameters=lambda config: [MESSAGE_ID, key_parameter(config)],
    extra_slashes=True,
)
async def _delete_message(services: Services, request: Request) -> Response:
    writer = admit(services, caller_of(request.scope))
    key = idempotency_key(request.scope["headers"], services.config.key_size_max_bytes)
    room, message_id = message_in_path(services, request)
    await delete(services, writer, room, message_id, key)
    return no_content(services)


def message_in_path(services: Services, request: Request) -> tuple[bytes, int]:
    """The room key and the message ID in the path. Raises Problem."""
    room = addressed_room_of(services, request)
    message_id = whole_number(request.path_params["id"])
    if message_id is None or not 1 <= message_id <= INDEX_MAX:
        raise Problem("invalid_path", f"The ID of a message is a number from 1 to {INDEX_MAX}.")
    return room, message_id


@api.schemas
def _schemas(config: Config) -> Json:
    return {"MessageEdit": api.shape({"Message": text_shape(config)}, **layout_schemas())}
