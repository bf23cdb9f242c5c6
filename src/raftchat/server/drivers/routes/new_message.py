"""Posting a new message: `POST /rooms/{room}`, as JSON or as a form. `server/core/actions/posting.py` has the rules.

This is the busiest route, so it bypasses Starlette: one `loads`, one `dumps`, one record, one future.
"""

from __future__ import annotations

from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from typing import Any
from urllib.parse import quote

from starlette.types import Receive, Scope, Send

from raftchat.chat.files.attachments import ATTACHMENTS_MAX
from raftchat.config import Config
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.access.identity import session_of
from raftchat.server.core.actions import posting
from raftchat.server.core.actions.new_post import RESTRICTING, NewPost, parse_post
from raftchat.server.core.actions.posting import RefusedUnlessRepeated
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.files.forms import form_boundary, read_form
from raftchat.server.core.files.receiving import IncomingFile, receiving
from raftchat.server.core.files.shapes import FORM
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.body import read_body
from raftchat.server.core.http.idempotency import idempotency_key, key_parameter
from raftchat.server.core.http.json_body import json_of
from raftchat.server.core.http.query import whole_number
from raftchat.server.core.services.room_addresses import find_room_meant
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.posted import CREATED, REPLAYED, created
from raftchat.server.drivers.post_warnings import REQUIRE_THREAD, has_preview, post_warnings, urgent_warning
from raftchat.server.drivers.routes.message_schemas import (
    posted_schemas,
)

_NAMELESS = "guest"
"""The author of a guest's form without `User`."""
_BODY: Json = {
    "required": True,
    "content": {"application/json": {"schema": api.ref("NewMessage")}, "multipart/form-data": {"schema": FORM}},
}


def text_shape(config: Config) -> Json:
    """The schema of a message's text."""
    return {
        "type": "string",
        "maxLength": config.message_size_max_bytes,
        "pattern": r"^[^\u0000]*[^\s\u0000][^\u0000]*$",
        "description": f"1 byte to {config.message_size_max_bytes // 1024} KiB of UTF-8, not only white space, no NUL.",
    }


@asynccontextmanager
async def _form(
    services: Services, scope: Scope, receive: Receive, room: bytes, boundary: bytes
) -> AsyncIterator[tuple[NewPost, Sequence[IncomingFile]]]:
    """A form as a `posting.Upload`. Raises Problem, ClientGone."""
    async with receiving(services, scope, receive, services.config.upload_max_bytes) as upload:
        fields = await read_form(upload, boundary, ATTACHMENTS_MAX, services.config.body_size_max_bytes)
        parent = fields.get("ReplyTo", "")
        # Text that is no ID stays, so that it is refused. A form spells null as text.
        body: dict[str, Any] = {**fields, "ReplyTo": None if parent in ("", "null") else whole_number(parent) or parent}
        if upload.files:
            body.setdefault("Message", "")
        if (session := session_of(scope)) is None:
            body.setdefault("User", _NAMELESS)
        yield parse_post(services, session, room, body), upload.files


@api.Route(
    "POST /rooms/{room}",
    "postMessage",
    "Post a message",
    answers=api.answer(
        api.ref("Posted"),
        "Committed",
        status=201,
        headers={
            **api.INDEX_HEADER,
            "Location": {"schema": {"type": "string"}, "description": "Leads to the message."},
            "X-Link-Preview": {
                "schema": {"const": "dropped"},
                "description": "Only if this request posted the message without its `LinkPreview`.",
            },
            "X-Layout": {
                "schema": {"const": "dropped"},
                "description": "Only if this request posted the message without its `Layout`, which is for bots.",
            },
            "X-Not-Rung": {
                "schema": {"type": "string"},
                "description": "Only if this request posted an urgent message that will not ring all its people. As in"
                " a query, each name with its `State` of `UrgentAddressee`: `bob=refuses&eve=no_device`.",
            },
            "Idempotent-Replayed": {
                "schema": {"const": "true"},
                "description": "Only if it was posted before, under its Idempotency-Key.",
            },
        },
    ),
    errors=(400, 401, 403, 404, 408, 409, 413, 415, 422, 429, 503, 507),
    description=(
        "201: the message is on disk on a majority of the members. Any node takes it. In a closed team the room must"
        " exist, except `general` (404 `room_not_found`). In an open team it begins with its first message, unless its"
        " name is an account's (422 `room_is_person`) or a room's title. Unless a room has exactly that name,"
        " `#general` means an existing room `general`, and `@ada` gets 422 `room_is_person`."
        " After 503 `outcome_unknown`, the message may be posted, now or later; this answer is `retryable`"
        " only with an `Idempotency-Key`. After every other answer of 4xx, 503 and 507, the message is not posted."
        " The same holds for retention changes and removals."
    ),
    parameters=lambda config: [key_parameter(config)],
    body=_BODY,
    extra_slashes=True,
    is_lenient=True,
    restrictions=(*RESTRICTING, "channel", "to", "thread_ts"),
)
async def _post_message(services: Services, scope: Scope, receive: Receive, send: Send, segment: bytes) -> None:
    """`segment`: the raw path segment that names the room. Raises Problem, ClientGone."""
    began_s = services.clock_s()
    # Not `caller_of`: a post has no use for the caller's place, which takes time to find.
    writer = admit(services, Caller(session_of(scope), scope.get("client")))
    key = idempotency_key(scope["headers"], services.config.key_size_max_bytes)
    session, boundary = writer.session, form_boundary(scope)
    warnings = []
    try:
        if boundary is not None:
            room = await find_room_meant(services, session, services.room_of_segment(segment))
            new = await posting.receive(services, writer, room, _form(services, scope, receive, room, boundary))
            began_s = services.clock_s()  # The time of an upload says nothing about the node.
        else:
            body = await read_body(scope, receive, services.config.body_size_max_bytes)
            room = services.room_of_segment(segment)
            new = parse_post(services, session, room, json_of(body))
            room = await find_room_meant(services, session, room)
            await posting.settle(services, writer, room, new)
        value = await posting.prepare(services, writer, room, new)
        warnings = post_warnings(session, new, has_preview=has_preview(value))
        warnings += urgent_warning(services, session, room, new, value)
        outcome = await posting.commit(services, session, room, value, key)
    except RefusedUnlessRepeated as refused:
        outcome = await posting.first_answer(services, session, refused, key)
        if isinstance(refused, posting.ThreadMoved):
            segment = quote(posting.room_of_posted(services, room, outcome), safe="").encode()
    services.counters.observe_post(services.clock_s() - began_s)
    answer, location = created(segment, outcome)
    headers = [
        *CREATED,
        (b"content-length", b"%d" % len(answer)),
        (b"location", location),
        (b"x-raft-index", b"%d" % services.replica.applied_index),
        *(REPLAYED if outcome.before else warnings),
    ]
    await send({"type": "http.response.start", "status": 201, "headers": headers})
    await send({"type": "http.response.body", "body": answer})


@api.schemas
def _schemas(config: Config) -> Json:
    user = {"description": "Missing: the account's name. A guest has to give one."}
    return {
        "NewMessage": api.shape(
            {"Message": text_shape(config)},
            User=api.name_shape(config) | user,
            **posted_schemas(),
            RequireThread={"description": REQUIRE_THREAD},
        ),
        "Posted": api.shape(
            {
                "ID": api.ID,
                "PostedAt": api.TIME | {"description": "It goes back only after a clock was ahead."},
            }
        ),
    }
