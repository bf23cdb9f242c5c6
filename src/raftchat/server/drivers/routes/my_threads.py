"""`/me/threads`: threads as the client's account has them: whether it follows one, and how far it has read."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Sequence
from functools import cache
from typing import Annotated

from msgspec import UNSET, Meta, UnsetType, to_builtins
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.attention import rule
from raftchat.chat.attention.threads import MarkThreadUnread, mark_thread
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of, require_current
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.actions.read_access import find_room, message_not_found, reach_room, stored_message
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.query import INDEX_MAX, whole_number
from raftchat.server.core.http.shape import Rule, Shape, given
from raftchat.server.core.services.link.pending import rfc3339
from raftchat.server.core.services.search import reading
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.drivers.routes.message_by_id import MESSAGE_ID, message_in_path
from raftchat.server.drivers.routes.request import addressed_room_of, own_session, query_of

IDS_MAX = 100
UNREAD_MAX = 100
_PEOPLE_MAX, _LOOKED_AT = 3, 10


class ThreadChange(Shape):
    following: Annotated[bool | UnsetType, Rule("Following begins with the next reply.")] = UNSET
    read_id: Annotated[
        Annotated[int, Meta(ge=0, le=INDEX_MAX)] | UnsetType,
        Rule("Replies up to this ID are read. A lower one needs `back`.", code="read_id_invalid"),
    ] = UNSET


class MyThread(Shape):
    room_name: str
    id: Annotated[api.Id, Rule("The ID of the thread's first message.")]
    following: bool
    read_id: int
    unread: Annotated[int, Rule(f"Replies of others that were not seen, here or in the room. At most {UNREAD_MAX}.")]
    replies: int
    last_reply_at: Annotated[str | None, Rule("When the newest reply was posted. null without replies.")]
    people: Annotated[
        Sequence[str], Rule(f"The `User` of the newest replies, the latest first; at most {_PEOPLE_MAX}.")
    ]


def _my_thread(services: Services, account: Account, key: bytes, root: int) -> MyThread:
    """Raises the log's read errors."""
    replica, state = services.replica, services.replica.state
    ids, place = replica.replies(key, root), state.threads.place(account.id, key, root)
    fields_of = cache(lambda reply: replica.stored_fields(key, reply))
    people = dict.fromkeys(fields["User"] for reply in ids[: -_LOOKED_AT - 1 : -1] if (fields := fields_of(reply)))
    read_id = rule.thread_read_id(state, account.id, key, root)
    unread = sum(
        fields["User"] != account.name and not rule.is_read(state, account.id, key, reply, fields)
        for reply in ids[bisect_right(ids, read_id) :][-UNREAD_MAX:]
        if (fields := fields_of(reply))
    )
    last_at = rfc3339(replica.reader.entries(ids[-1], ids[-1])[0].time_ms).decode() if ids else None
    if ids and (moved := (fields_of(ids[-1]) or {}).get("Moved")):
        last_at = moved["PostedAt"]
    return MyThread(key.decode(), root, place.following, read_id, unread, len(ids), last_at, [*people][:_PEOPLE_MAX])


@api.Route(
    "GET /me/threads/{room}",
    "getMyThreads",
    "The account's follow and read state of some threads in a room",
    call=None,
    answers=api.answer(api.array(MyThread), "In the order of `ids`. Empty if the account sees no such room."),
    errors=(400, 401, 403, 422, 503),
    parameters=[
        api.query(
            "ids",
            {"type": "string", "pattern": f"^[1-9][0-9]{{0,13}}(,[1-9][0-9]{{0,13}}){{0,{IDS_MAX - 1}}}$"},
            f"The IDs of their first messages, with commas between them; at most {IDS_MAX}.",
        )
        | {"required": True},
        *api.CONSISTENCY,
    ],
)
async def _get_my_threads(services: Services, request: Request) -> Response:
    session, key, query = own_session(request), addressed_room_of(services, request), query_of(services, request)
    texts = (query.text("ids") or "").split(",", IDS_MAX)
    roots = [root for text in texts if (root := whole_number(text)) and root < 1 << 47]
    if len(roots) != len(texts) or len(roots) > IDS_MAX:
        raise Problem("invalid_query", f"ids must be 1 to {IDS_MAX} IDs of messages, with commas between them.")
    if await find_room(services, caller_of(request.scope), key, query) is None:
        return json_response(services, [])
    threads, slices = [], TimeSlices(services.clock_s)
    for root in roots:
        with reading():
            threads.append(_my_thread(services, session.account, key, root))
        await slices.pause_if_due()
    return json_response(services, to_builtins(threads) if services.visibility.sees(session, key) else [])


@api.Route(
    "PUT /me/threads/{room}/{id}",
    "putMyThread",
    "Follow a thread, leave it, or mark its replies as read or unread",
    call=api.Call("set_thread(room, message_id: id)", takes_address=True, only="python"),
    answers=api.answer(MyThread, "Committed"),
    errors=(400, 401, 403, 404, 408, 409, 413, 415, 422, 429, 503, 507),
    description=(
        "`id` is any message of the thread. Fields that are left out keep their values. An account follows a thread"
        " by itself when it has written or is mentioned in the first message or in a reply. `Following` and `back`"
        " count for `--post-rate`."
    ),
    parameters=[MESSAGE_ID, api.flag("back", "`true`: follow the replies above `ReadID`, and mark them as unread.")],
    body=api.json_body(ThreadChange),
)
async def _put_my_thread(services: Services, request: Request) -> Response:
    session, caller = own_session(request), caller_of(request.scope)
    key, message_id = message_in_path(services, request)
    change = await read_shape(request, services.config, ThreadChange)
    following, read_id = given(change.following), given(change.read_id)
    back = query_of(services, request).flag("back", strict=True)
    if back and (read_id is None or following is False):
        raise Problem("read_id_invalid", "back=true needs ReadID, and follows the thread.", kind="invalid_body")
    if following is not None or back:
        admit(services, caller)
    await reach_room(services, caller, key)
    found, state = stored_message(services, key, message_id), services.replica.state
    # A thread outlives its first message.
    replies = services.replica.replies(
        key, root := message_id if found is None else found.members.get("Thread", found.id)
    )
    if found is None and not replies:
        raise message_not_found(key, message_id)
    # Replies that arrive while this waits are not read.
    read_id = min(read_id or 0, replies[-1] if replies else 0)
    if back:
        await commit_account_change(services, session, MarkThreadUnread(root, session.account.id, read_id).command(key))
    elif following is not None or read_id > state.threads.place(session.account.id, key, root).read_id:
        await commit_account_change(services, session, mark_thread(key, root, session.account.id, following, read_id))
    require_current(services, session)
    if not services.visibility.sees(session, key):
        raise message_not_found(key, message_id)
    with reading():
        return json_response(services, _my_thread(services, session.account, key, root))
