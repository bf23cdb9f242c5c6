"""`/me/inbox`: what is meant for the client's account, and marking it as done or read."""

from __future__ import annotations

from functools import partial
from typing import Annotated
from urllib.parse import urlencode

from msgspec import Meta
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.attention.done_marks import MarkDone
from raftchat.chat.attention.read_before import ReadAll
from raftchat.chat.attention.rule import Reason
from raftchat.config import Config
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of, require_current
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.access.rights import require_all_rooms, require_room
from raftchat.server.core.actions.read_marks import keep_invitations, room_not_found
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.query import INDEX_MAX
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.inbox import COUNT_MAX, inbox_page, unread_count
from raftchat.server.core.views.unread import UNREAD_MAX
from raftchat.server.drivers.routes.request import addressed_room_of, client_of, own_session, query_of, settle_read

_CHOICES = ("collapse", "personal", "questions")


class InboxCount(Shape):
    unread: Annotated[int, Rule(f"At most {COUNT_MAX}.")]


class DoneMark(Shape):
    done_id: Annotated[
        Annotated[int, Meta(ge=0, le=INDEX_MAX)],
        Rule("The ID of the last message that is done. A lower one undoes the mark."),
    ]


@api.Route(
    "GET /me/inbox",
    "getInbox",
    "The account's inbox",
    answers=api.answer(
        {"type": "array", "items": api.ref("InboxItem")}, "Newest first", headers=api.INDEX_HEADER | api.LINK_HEADER
    ),
    errors=(400, 401, 503),
    description=(
        "Direct messages, mentions, keywords, and replies in threads that the account follows; not its own messages."
        " A muted room adds nothing, except urgent messages and by `NameInMuted`."
        " A page may end early, with a `Link` to the rest."
    ),
    parameters=lambda config: [
        api.flag(
            "unread", f"`true`: only unread ones. `@all` and keywords only among a room's newest {UNREAD_MAX:,} unread."
        ),
        api.flag(
            "collapse", "`true`: leave out a `reply` if the page has a newer item of its thread, equal in `ThreadOnly`."
        ),
        api.flag(
            "personal",
            "`true`: only `Personal` ones. `collapse` then leaves out a direct room's older ones too, unless they"
            " are urgent, name the account, or bring it a task or a request to confirm.",
        ),
        api.flag("questions", "`true`: a thread's newest item on the page has the first message as `Question`."),
        api.limit(config.search_limit_default, config.search_limit_max),
        api.query("before", api.INDEX, "Only messages with a lower ID."),
        *api.CONSISTENCY,
    ],
)
async def _get_inbox(services: Services, request: Request) -> Response:
    session, query = own_session(request), query_of(services, request)
    limit = query.limit(services.config.search_limit_default, services.config.search_limit_max)
    before, only_unread = query.position("before"), query.flag("unread", strict=True)
    collapse, only_personal, questions = (query.flag(name, strict=True) for name in _CHOICES)
    await services.wait_readable(query.local(), query.min_index())
    rows, following, index = await inbox_page(
        services,
        session,
        client_of(request),
        before,
        limit,
        only_unread=only_unread,
        collapse=collapse,
        only_personal=only_personal,
        questions=questions,
    )
    require_current(services, session)
    headers = []
    if following is not None:
        kept = {name: value for name in ("unread", *_CHOICES, "consistency") if (value := query.text(name))}
        link = urlencode({**kept, "before": following, "limit": limit})
        headers.append((b"link", f'</me/inbox?{link}>; rel="next"'.encode()))
    response = json_response(services, rows, headers=headers)
    response.headers["x-raft-index"] = str(index)
    return response


@api.Route(
    "GET /me/inbox/count",
    "getInboxCount",
    "How many messages of the inbox are unread",
    call=api.Call("inbox_count() -> Unread", only="python"),
    answers=api.answer(InboxCount),
    errors=(400, 401, 503),
    description="It covers the messages up to `X-Raft-Index`.",
    parameters=[api.flag("collapse", "`true`: a thread counts once, as in the web client's badge."), *api.CONSISTENCY],
)
async def _get_count(services: Services, request: Request) -> Response:
    session, collapse = own_session(request), query_of(services, request).flag("collapse", strict=True)
    await settle_read(services, request)
    index = services.replica.applied_index
    count = await services.lists.run(client_of(request), partial(unread_count, services, session, collapse=collapse))
    response = json_response(services, InboxCount(count))
    response.headers["x-raft-index"] = str(index)
    return response


@api.Route(
    "PUT /me/rooms/{room}/done",
    "markDone",
    "Mark a room's items in the inbox as done, and leave the room unread",
    call=api.Call(takes_address=True),
    answers=api.COMMITTED,
    errors=(400, 401, 403, 404, 408, 409, 413, 415, 422, 429, 503, 507),
    description=(
        "They count as read in the inbox, and leave the room's `Mentions`. Replies with `ThreadOnly` are not affected."
        " It counts for `--post-rate`."
    ),
    body=api.json_body(DoneMark),
)
async def _mark_done(services: Services, request: Request) -> Response:
    session, key = own_session(request), addressed_room_of(services, request)
    require_room(session, key)
    admit(services, caller_of(request.scope))
    mark = await read_shape(request, services.config, DoneMark)
    await services.wait_current()
    if (room := services.replica.state.room(key)) is None or not services.visibility.sees(session, key):
        raise room_not_found(key)
    # Messages that arrive while this waits are not done.
    done = MarkDone(session.account.id, min(mark.done_id, room.last_id))
    await commit_account_change(services, session, done.command(key))
    return no_content(services)


@api.Route(
    "POST /me/read",
    "markAllRead",
    "Mark everything as read, in all rooms and threads",
    call=api.Call(is_repeatable=True),
    answers=api.COMMITTED,
    errors=(400, 401, 403, 409, 429, 503, 507),
    description="Not with a token that is limited to rooms. It counts for `--post-rate`.",
    parameters=[api.query("up_to", api.INDEX, "Only up to this ID, such as the `X-Raft-Index` of a list.")],
)
async def _read_all(services: Services, request: Request) -> Response:
    session, up_to = own_session(request), query_of(services, request).position("up_to")
    require_all_rooms(session)
    admit(services, caller_of(request.scope))
    await services.wait_current()
    # Messages that arrive while this waits are not read.
    up_to = min(services.replica.applied_index, INDEX_MAX if up_to is None else up_to)
    await keep_invitations(services, session)
    await commit_account_change(services, session, ReadAll(session.account.id, up_to).command())
    return no_content(services)


@api.schemas
def _schemas(config: Config) -> Json:
    reasons = [reason.value for reason in Reason if reason is not Reason.ROOM]
    members = {"RoomName": api.room_shape(config), "Post": api.ref("Message")}
    members |= {"Reason": {"enum": reasons}, "Read": {"type": "boolean"}}
    personal = "A direct message, or a mention of the account's own name. A group's mention only if it is urgent."
    own_task = "A notice whose `Reminder` points to a task that is open now, and assigned to the account."
    reopened = "The reply that has reopened a task of the account's, or a later one. Only until the task is done again."
    optional = {
        "Personal": {"type": "boolean", "description": personal},
        "AboutOwnTask": {"type": "boolean", "description": own_task},
        "TaskReopened": {"type": "boolean", "description": reopened},
        "Question": api.ref("Message"),
    }
    return {"InboxItem": api.shape(members, **optional)}
