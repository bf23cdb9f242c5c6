"""`/me/inbox`: what is meant for the client's account, and marking everything as read."""

from __future__ import annotations

from functools import partial
from typing import Annotated
from urllib.parse import urlencode

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.attention.read_before import LEVEL, ReadAll
from raftchat.chat.attention.rule import Reason
from raftchat.config import Config
from raftchat.server.access.commits import commit_account_change
from raftchat.server.access.identity import caller_of, require_current
from raftchat.server.access.respond import json_response, no_content
from raftchat.server.access.rights import require_all_rooms
from raftchat.server.actions.marking import keep_invitations
from raftchat.server.actions.writing import admit
from raftchat.server.http import api
from raftchat.server.http.api import Json
from raftchat.server.http.query import INDEX_MAX
from raftchat.server.http.shape import Rule, Shape
from raftchat.server.routes.request import client_of, own_session, query_of, settle_read
from raftchat.server.services.services import Services
from raftchat.server.views.inbox import COUNT_MAX, inbox_page, unread_count
from raftchat.server.views.unread import UNREAD_MAX


class InboxCount(Shape):
    unread: Annotated[int, Rule(f"At most {COUNT_MAX}.")]


@api.Route(
    "GET /me/inbox",
    "getInbox",
    "The account's inbox",
    answers=api.answer(
        {"type": "array", "items": api.ref("InboxItem")}, "Newest first", headers=api.INDEX_HEADER | api.LINK_HEADER
    ),
    errors=(400, 401, 503),
    description=(
        "Direct messages, mentions, and replies in threads that the account follows; not its own messages, and nothing"
        " of a muted room. A page may end early, with a `Link` to the rest."
    ),
    parameters=lambda config: [
        api.flag("unread", f"`true`: only unread ones. Mentions count among a room's newest {UNREAD_MAX:,} unread."),
        api.limit(config.search_limit_default, config.search_limit_max),
        api.query("before", api.INDEX, "Only messages with a lower ID."),
        *api.CONSISTENCY,
    ],
)
async def _get_inbox(services: Services, request: Request) -> Response:
    session, query = own_session(request), query_of(services, request)
    limit = query.limit(services.config.search_limit_default, services.config.search_limit_max)
    before, only_unread = query.position("before"), query.flag("unread", strict=True)
    await services.wait_readable(query.local(), query.min_index())
    rows, following, index = await inbox_page(
        services, session, client_of(request), before, limit, only_unread=only_unread
    )
    require_current(services, session)
    headers = []
    if following is not None:
        kept = {name: value for name in ("unread", "consistency") if (value := query.text(name))}
        link = urlencode({**kept, "before": following, "limit": limit})
        headers.append((b"link", f'</me/inbox?{link}>; rel="next"'.encode()))
    response = json_response(services, rows, headers=headers)
    response.headers["x-raft-index"] = str(index)
    return response


@api.Route(
    "GET /me/inbox/count",
    "getInboxCount",
    "How many messages of the inbox are unread",
    answers=api.answer(InboxCount),
    errors=(400, 401, 503),
    description="This is the badge on the web client's icon. It covers the messages up to `X-Raft-Index`.",
    parameters=api.CONSISTENCY,
)
async def _get_count(services: Services, request: Request) -> Response:
    session = own_session(request)
    await settle_read(services, request)
    index = services.replica.applied_index
    count = await services.lists.run(client_of(request), partial(unread_count, services, session))
    response = json_response(services, InboxCount(count))
    response.headers["x-raft-index"] = str(index)
    return response


@api.Route(
    "POST /me/read",
    "markAllRead",
    "Mark everything as read, in all rooms and threads",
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
    await services.require_level(LEVEL)
    # Messages that arrive while this waits are not read.
    up_to = min(services.replica.applied_index, INDEX_MAX if up_to is None else up_to)
    await keep_invitations(services, session)
    await commit_account_change(services, session, ReadAll(session.account.id, up_to).command())
    return no_content(services)


@api.schemas
def _schemas(config: Config) -> Json:
    reasons = [reason.value for reason in Reason if reason is not Reason.ROOM]
    members = {"RoomName": api.room_shape(config), "Post": api.ref("Message")}
    return {"InboxItem": api.shape(members | {"Reason": {"enum": reasons}, "Read": {"type": "boolean"}})}
