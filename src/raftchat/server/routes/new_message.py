"""Posting a new message: `POST /rooms/{room}`, and the rules that the fast path and WebSockets share with it.

This is the busiest route, so it bypasses Starlette: one `loads`, one `dumps`, one record, one future. Does not know how
a post is committed or delivered to readers (`server/services/`).
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from starlette.types import Receive, Scope, Send

from raftchat.chat.accounts import Session
from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.errors import Refused
from raftchat.chat.files.attachments import ATTACHMENTS_MAX
from raftchat.chat.message import Members, post_value
from raftchat.config import Config
from raftchat.ipc.outcome import Failure, Posted
from raftchat.server.access.commits import outcome_of
from raftchat.server.access.identity import require_current, session_of
from raftchat.server.access.rights import require_login, require_name, require_room, require_visible, settle_if_hidden
from raftchat.server.files.forms import form_boundary, read_form
from raftchat.server.files.receiving import receiving
from raftchat.server.files.shapes import FORM
from raftchat.server.files.storing import require_file_limits, store_on_majority
from raftchat.server.http import api
from raftchat.server.http.api import Json
from raftchat.server.http.body import read_body
from raftchat.server.http.json_body import json_of
from raftchat.server.http.problems import Problem, failed_post, refused_body
from raftchat.server.http.query import whole_number
from raftchat.server.http.security import API_HEADERS, Headers
from raftchat.server.routes.idempotency import check_key, final_outcome, key_parameter, keyed_record
from raftchat.server.routes.message_fields import (
    conversation_members,
    needs_preparing,
    posted_schemas,
    prepare_members,
)
from raftchat.server.services.services import Services

CREATED: Headers = [(b"content-type", b"application/json"), *API_HEADERS]
_KEY_HEADER = b"idempotency-key"
_NAMELESS = "guest"
"""The author of a guest's form without `User`."""
_BODY: Json = {
    "required": True,
    "content": {"application/json": {"schema": api.ref("NewMessage")}, "multipart/form-data": {"schema": FORM}},
}
REPLAYED: Headers = [(b"idempotent-replayed", b"true")]
"""Added to the 201 of a repeated post."""


def text_shape(config: Config) -> Json:
    """The schema of a message's text."""
    return {
        "type": "string",
        "maxLength": config.message_size_max_bytes,
        "pattern": r"^[^\u0000]*[^\s\u0000][^\u0000]*$",
        "description": f"1 byte to {config.message_size_max_bytes // 1024} KiB of UTF-8, not only white space, no NUL.",
    }


def idempotency_key(headers: Iterable[tuple[bytes, bytes]], size_max_bytes: int) -> bytes | None:
    """The request's Idempotency-Key as it is, None if there is none. Raises Problem `invalid_key`."""
    keys = [value for name, value in headers if name == _KEY_HEADER]
    if not keys:
        return None
    check_key(keys[0], size_max_bytes)
    if len(keys) > 1:
        raise Problem("invalid_key", f"Idempotency-Key is given {len(keys)} times.")
    return keys[0]


def value_of_post(
    services: Services, key: bytes, body: Any, session: Session | None, members: Members | None = None
) -> bytes:
    """Check a post's decoded body and the client's rights in room `key`. Returns the record's value. Raises Problem.

    The client's account joins the room. `members`: the result of `prepare_members`, if the body needs that.
    """
    if session is not None:
        require_room(session, key)
        if type(body) is dict and "User" not in body:
            body["User"] = session.account.name
    else:
        require_login(services, session)
    if services.replica.state.access.rooms:
        require_visible(services, session, key)
    if members is not None:
        members = {**conversation_members(services, key, body), **members}
    if session is None and services.watches_guests:
        members = {**(members or {}), "Guest": True}
    try:
        value = post_value(body, services.config, members)
    except Refused as refused:
        raise refused_body(refused) from None
    require_name(services, body["User"], session)
    if session is not None:
        services.own_rooms.join_to_post(session, key)
    return value


async def command_of_post(services: Services, key: bytes, body: Any, session: Session | None) -> Command:
    """Like `value_of_post`, but first waits for all that the post depends on. Raises Problem."""
    members = None
    if needs_preparing(body):
        await services.wait_current()
        members = await prepare_members(services, key, body, session)
    else:
        await settle_if_hidden(services, session, key)
    return Command(KIND_POST, key, value_of_post(services, key, body, session, members))


async def _command_of_form(services: Services, scope: Scope, receive: Receive, key: bytes, boundary: bytes) -> Command:
    """Receive a post together with its files, and wait until a majority stores them. Raises Problem, ClientGone."""
    session, config = session_of(scope), services.config
    require_room(session, key)
    await settle_if_hidden(services, session, key)
    require_visible(services, session, key)
    async with receiving(services, scope, receive, config.upload_max_bytes) as upload:
        fields = await read_form(upload, boundary, ATTACHMENTS_MAX, config.body_size_max_bytes)
        body = {**fields, "ReplyTo": whole_number(fields.get("ReplyTo", ""))}
        if session is None:
            body.setdefault("User", _NAMELESS)
        members = {"Files": [file.attachment() for file in upload.files]}
        await services.wait_current()
        require_file_limits(services, key, members["Files"])
        if upload.files:
            value_of_post(services, key, body, session, members)  # A post that is refused must store nothing.
            await store_on_majority(services, upload.files)
    require_current(services, session)
    return Command(KIND_POST, key, value_of_post(services, key, body, session, members))


async def commit_post(services: Services, session: Session | None, command: Command, key: bytes | None) -> Posted:
    """`key`: the idempotency key. Raises Problem."""
    if key is None:
        outcome = await outcome_of(services.link.propose, services.pack(*command))
    else:
        outcome = await outcome_of(services.link.propose_keyed, keyed_record(services, command, key))
        outcome = await final_outcome(services, session, command.key, command.value, key, outcome)
    if isinstance(outcome, Failure):
        raise failed(services, outcome, keyed=key is not None)
    return outcome


def created(segment: bytes, posted: Posted) -> tuple[bytes, bytes]:
    """The body of a 201, and its Location."""
    answer = b'{"ID":%d,"PostedAt":"%b"}' % (posted.id, posted.posted_at)
    return answer, b"/rooms/%b?around=%d&limit=1" % (segment, posted.id)


def failed(services: Services, failure: Failure, *, keyed: bool = False) -> Problem:
    """Count a failed post and return its answer. `keyed`: it has an idempotency key, so a retry is always safe."""
    if failure is Failure.UNKNOWN:
        services.counters.posts_unknown += 1
    else:
        services.counters.posts_failed += 1
    return failed_post(failure, keyed=keyed)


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
            "Idempotent-Replayed": {
                "schema": {"const": "true"},
                "description": "Only if it was posted before, under its Idempotency-Key.",
            },
        },
    ),
    errors=(400, 401, 403, 408, 409, 413, 415, 422, 429, 503, 507),
    description=(
        "201: the message is on disk on a majority of the members. Any node takes it. A room begins with its first"
        " message. After 503 `outcome_unknown`, the message may be posted, now or later; this answer is `retryable`"
        " only with an `Idempotency-Key`. After every other answer of 4xx, 503 and 507, the message is not posted."
        " The same holds for retention changes and removals."
    ),
    parameters=lambda config: [key_parameter(config)],
    body=_BODY,
    extra_slashes=True,
)
async def _post_message(services: Services, scope: Scope, receive: Receive, send: Send, segment: bytes) -> None:
    """`segment`: the raw path segment that names the room. Raises Problem, ClientGone."""
    began_s = services.clock_s()
    session = session_of(scope)
    services.post_limit.check(scope.get("client"), session)
    key = idempotency_key(scope["headers"], services.config.key_size_max_bytes)
    if (boundary := form_boundary(scope)) is not None:
        command = await _command_of_form(services, scope, receive, services.room_of_segment(segment), boundary)
        began_s = services.clock_s()  # The time of an upload says nothing about the node.
    else:
        body = await read_body(scope, receive, services.config.body_size_max_bytes)
        command = await command_of_post(services, services.room_of_segment(segment), json_of(body), session)
    outcome = await commit_post(services, session, command, key)
    services.counters.observe_post(services.clock_s() - began_s)
    answer, location = created(segment, outcome)
    headers = [
        *CREATED,
        (b"content-length", b"%d" % len(answer)),
        (b"location", location),
        (b"x-raft-index", b"%d" % services.replica.applied_index),
        *(REPLAYED if outcome.before else ()),
    ]
    await send({"type": "http.response.start", "status": 201, "headers": headers})
    await send({"type": "http.response.body", "body": answer})


@api.schemas
def _schemas(config: Config) -> Json:
    user = {"description": "Missing: the account's name. A guest has to give one."}
    return {
        "NewMessage": api.shape(
            {"Message": text_shape(config)}, User=api.name_shape(config) | user, **posted_schemas()
        ),
        "Posted": api.shape(
            {"ID": api.ID, "PostedAt": api.TIME | {"description": "By the leader's clock. It never goes back."}}
        ),
    }
