"""One existing message: GET, PATCH and DELETE of `/rooms/{room}/messages/{id}`.

A post records only its author's name. The name proves authorship only if nobody else could have used it: `--auth` is
optional or required, and the post is newer than the account. Does not know how an edited message is rendered
(`chat/rendering.py`).
"""

from __future__ import annotations

from typing import Any, NamedTuple

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.account_commands import LOOPBACK
from raftchat.chat.accounts import Session
from raftchat.chat.commands import Command, delete_message, edit_message, parse_change
from raftchat.chat.errors import Refused
from raftchat.chat.message import members_of
from raftchat.chat.message_edits import EDITS_MAX, QUOTAS, Right
from raftchat.config import Config
from raftchat.ipc.outcome import Failure, Posted
from raftchat.server.access.administration import room_manager
from raftchat.server.access.commits import outcome_of
from raftchat.server.access.identity import require_current, session_of
from raftchat.server.access.respond import json_response, no_content
from raftchat.server.access.rights import auth_open, login_required, require_room
from raftchat.server.http import api
from raftchat.server.http.api import Json
from raftchat.server.http.body import read_object
from raftchat.server.http.problems import Problem, refused_body, refused_command
from raftchat.server.http.query import INDEX_MAX, whole_number
from raftchat.server.routes.idempotency import key_parameter, keyed_record
from raftchat.server.routes.message_fields import conversation_members, find_message
from raftchat.server.routes.new_message import failed, idempotency_key, text_shape
from raftchat.server.routes.request import query_of, room_of
from raftchat.server.services.services import Services

MESSAGE_ID = api.path("id", api.INDEX | {"minimum": 1}, "The message's ID.")


_QUOTA_RULES = {
    right: (
        f"An account can have {QUOTAS[right].own:,} {what}, and all accounts {QUOTAS[right].all:,}, until retention"
        " removes the messages; beyond that: 409 `too_many_own_changes` or `too_many_changes`."
    )
    for right, what in ((Right.EDIT, "edits"), (Right.DELETE, "deletions of its own messages"))
}


class _Found(NamedTuple):
    key: bytes
    id: int
    user: str
    members: dict[str, Any]


@api.Route(
    "GET /rooms/{room}/messages/{id}",
    "getMessage",
    "One message",
    answers=api.answer(api.ref("Message"), "The message"),
    errors=(400, 401, 403, 404, 422, 503),
    parameters=[MESSAGE_ID, *api.CONSISTENCY],
    extra_slashes=True,
)
async def _get_message(services: Services, request: Request) -> Response:
    query = query_of(services, request)
    key, message_id = message_in_path(services, request)
    await services.wait_readable(query.local(), query.min_index())
    found = _find_visible(services, session_of(request.scope), key, message_id)
    if found is None:
        raise _not_found(key, message_id)
    return json_response(services, services.replica.messages(key, [found.id])[1:-1])


@api.Route(
    "PATCH /rooms/{room}/messages/{id}",
    "editMessage",
    "Change the text of a message",
    answers=api.answer(api.ref("Edited"), "The message"),
    errors=(400, 401, 403, 404, 408, 409, 413, 415, 422, 429, 503, 507),
    description=(
        "The message keeps ID, time and place, and gets `EditedAt`. For the account that posted it: the name must"
        " be the account's, and the message newer than the account; else 403 `not_author`, for guests 401"
        f" `login_required`. With `--auth open`: 403 `auth_open`. A message is edited at most {EDITS_MAX} times"
        f" (409 `too_many_edits`) and can be deleted after that. {_QUOTA_RULES[Right.EDIT]}"
    ),
    parameters=lambda config: [MESSAGE_ID, key_parameter(config)],
    body=api.json_body("MessageEdit"),
    extra_slashes=True,
)
async def _edit_message(services: Services, request: Request) -> Response:
    idempotency = _limit_and_key(services, request)
    key, message_id = message_in_path(services, request)
    session = session_of(request.scope)
    if services.auth == "open":
        raise auth_open()
    if session is None:
        raise login_required()
    body = await read_object(request, services.config)
    await services.wait_current()
    found = _find_visible(services, session, key, message_id)
    if found is None:
        raise _not_found(key, message_id)
    if not _is_author(services, session, found):
        raise Problem("not_author", "Only the account that posted a message may edit it.")
    text = body.get("Message")
    members = found.members | {"Mentions": [], "EditedAt": ""} | conversation_members(services, key, {"Message": text})
    try:
        command = edit_message(key, message_id, session.account.id, found.user, text, services.config, members)
    except Refused as refused:
        raise refused_body(refused) from None
    posted = await _commit(services, session, command, idempotency)
    if posted is None:
        raise _not_found(key, message_id)
    return json_response(services, {"ID": message_id, "EditedAt": posted.posted_at.decode()})


@api.Route(
    "DELETE /rooms/{room}/messages/{id}",
    "deleteMessage",
    "Delete a message",
    answers=api.COMMITTED,
    errors=(400, 401, 403, 409, 422, 429, 503, 507),
    description=(
        "For its author, for owners of a private room, and for administrators. 204 also if there is no such"
        " message. The message still counts for `MaxMessages` and `MaxBytes` until retention passes it. The old"
        " text usually leaves each disk after three times `--delete-grace`, and like all that is removed after 24"
        f" times at the latest. Backups keep it. {_QUOTA_RULES[Right.DELETE]} For owners:"
        f" {QUOTAS[Right.OWNER].own:,} and {QUOTAS[Right.OWNER].all:,}. Administrators have"
        f" {QUOTAS[Right.ADMIN].own:,} together, which nobody else can use up."
    ),
    parameters=lambda config: [MESSAGE_ID, key_parameter(config)],
    extra_slashes=True,
)
async def _delete_message(services: Services, request: Request) -> Response:
    """Answers 204 even if there is no such message: it is gone either way."""
    idempotency = _limit_and_key(services, request)
    key, message_id = message_in_path(services, request)
    session = session_of(request.scope)
    # The message may just have been posted or changed through another node.
    await services.wait_current()
    found = _find_visible(services, session, key, message_id)
    if session is not None and found is not None and _is_author(services, session, found):
        by = session.account.id
    else:
        try:
            manager = await room_manager(services, request.scope, key)
        except Problem as problem:
            if problem.code in ("admin_only", "owner_only") and found is None:
                return no_content(services)
            if problem.code in ("admin_only", "owner_only", "login_required"):
                raise _not_author(services, session) from None
            raise
        by = max(manager.by.account, LOOPBACK)  # All loopback clients count as one account.
        # Administrators may delete messages in rooms that they cannot read.
        found = _find(services, key, message_id)
        if found is not None:
            await manager.audit(services, "delete message", f"{key.decode()} {message_id}")
    if found is not None:
        await _commit(services, session, delete_message(key, message_id, by), idempotency)
    return no_content(services)


def _not_author(services: Services, session: Session | None) -> Problem:
    is_open = services.auth == "open"
    if session is None:
        return login_required("of an administrator: with --auth open nobody else may delete" if is_open else "")
    if is_open:
        return Problem("not_author", "With --auth open, only an administrator may delete a message.")
    return Problem("not_author", "Only its author, an owner of its room, or an administrator may delete a message.")


def _find_visible(services: Services, session: Session | None, key: bytes, message_id: int) -> _Found | None:
    """Like `_find`, but None if the room is hidden from the session."""
    return None if services.visibility.is_hidden(session, key) else _find(services, key, message_id)


def _find(services: Services, key: bytes, message_id: int) -> _Found | None:
    fields = find_message(services, key, message_id)
    return None if fields is None else _Found(key, message_id, fields["User"], members_of(fields))


def _is_author(services: Services, session: Session, found: _Found) -> bool:
    account = session.account
    if "Guest" in found.members:
        return False
    # Before there was the account, others may have posted under its name.
    return services.auth != "open" and account.name == found.user and found.id > account.id


def _limit_and_key(services: Services, request: Request) -> bytes | None:
    """Apply the rate limit to a change, and return its idempotency key. Raises Problem."""
    services.post_limit.check(request.scope.get("client"), session_of(request.scope))
    return idempotency_key(request.scope["headers"], services.config.key_size_max_bytes)


async def _commit(
    services: Services, session: Session | None, command: Command, idempotency: bytes | None
) -> Posted | None:
    """Commit an edit or deletion; None if the message is gone. Raises Problem as a post does, and `token_invalid`,
    `too_many_edits`, `too_many_own_changes`, `too_many_changes`."""
    change = parse_change(*command)
    require_current(services, session)
    took_effect = False

    def check_effect(posted: Posted) -> None:
        # Called as the entry is applied: a moment later the message may be gone.
        nonlocal took_effect
        took_effect = services.replica.state.changes.entries.get(posted.id) == change.id

    if idempotency is None:
        outcome = await outcome_of(services.link.propose, services.pack(*command), check_effect)
    else:
        record = keyed_record(services, command, idempotency)
        outcome = await outcome_of(services.link.propose_keyed, record, check_effect)
    if isinstance(outcome, Failure):
        raise failed(services, outcome, keyed=idempotency is not None)
    if idempotency is not None and not took_effect:
        # This may repeat an earlier request, whose entry this worker has not applied yet.
        await services.wait_applied(outcome.id)
        check_effect(outcome)
    if took_effect:
        return outcome
    if _find(services, command.key, change.id) is not None:
        raise refused_command(
            services.replica.state.changes.change_refusal(services.replica.state, command.key, change)
            or "too_many_changes"
        )
    return None


def message_in_path(services: Services, request: Request) -> tuple[bytes, int]:
    """The room key and the message ID in the path. Raises Problem."""
    key = room_of(services, request)
    message_id = whole_number(request.path_params["id"])
    if message_id is None or not 1 <= message_id <= INDEX_MAX:
        raise Problem("invalid_path", f"The ID of a message is a number from 1 to {INDEX_MAX}.")
    require_room(session_of(request.scope), key)
    return key, message_id


def _not_found(key: bytes, message_id: int) -> Problem:
    return Problem("message_not_found", f"There is no message {message_id} in room {key.decode()!r}.")


@api.schemas
def _schemas(config: Config) -> Json:
    return {
        "MessageEdit": api.shape({"Message": text_shape(config)}),
        "Edited": api.shape({"ID": api.ID, "EditedAt": api.TIME}),
    }
