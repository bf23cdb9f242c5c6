"""`conversations.history` and `conversations.replies`. `views/pages.py` selects the messages, as for REST."""

from __future__ import annotations

from typing import NamedTuple

import orjson

from raftchat.server.core.http.query import whole_number
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.core.views.pages import PageRequest, Pages
from raftchat.server.core.views.slack_ts import first_from, message_of, message_ts, microseconds
from raftchat.server.drivers.slack.cursors import cursor_of, limit_of, next_cursor
from raftchat.server.drivers.slack.errors import SlackError
from raftchat.server.drivers.slack.methods.chat import served_message
from raftchat.server.drivers.slack.shapes import Json
from raftchat.server.drivers.slack.web_api import Call, method

_STEP = 20
"""Messages that are read from the log at once."""
_EXAMINED_MAX = 10_000
"""For one page. Where nearly all are replies in threads, the page is short and has a cursor."""


class _Span(NamedTuple):
    """The IDs between these two."""

    after: int
    before: int


@method("conversations.history")
async def _history(call: Call) -> Json:
    call.require_invited(room := await call.room())
    # As at Slack, a program that polls with `oldest` alone gets the messages next to it first.
    forward = bool(microseconds(call.text("oldest"))) and not microseconds(call.text("latest"))
    messages, last = await _page(call, room, _span(call, room, forward=forward), None, forward=forward)
    pins = len(call.services.replica.state.conversation.pins(room))
    newest_first = messages[::-1] if forward else messages
    return {"messages": newest_first, "has_more": last is not None, "pin_count": pins, **next_cursor(last)}


@method("conversations.replies")
async def _replies(call: Call) -> Json:
    """As at Slack, every page begins with the thread's first message, and the `ts` of a reply gives only that reply."""
    ts, room, replica = call.text("ts", required=True), await call.room(), call.services.replica
    call.require_invited(room)
    root = message_of(replica, room, ts) or 0
    served, ids = served_message(call, room, root), replica.replies(room, root) if root else ()
    if served is not None:
        first = call.shapes.message(room, served)
    elif ids:
        first = _tombstone(call, room, {"ID": root, "Replies": len(ids), "LastReplyID": ids[-1]})
    else:
        raise SlackError("thread_not_found")
    span = _span(call, room, forward=True)
    replies, last = list[Json](), None
    if ids:
        replies, last = await _page(call, room, span._replace(after=max(span.after, root)), root, forward=True)
    return {"messages": [first, *replies], "has_more": last is not None, **next_cursor(last)}


def _tombstone(call: Call, room: bytes, placeholder: Json) -> Json:
    """Return Slack's `tombstone` message, which replaces a thread's deleted or expired first message."""
    ts, text = message_ts(call.services.replica, room, placeholder["ID"]), "This message was deleted."
    thread = {"thread_ts": ts, **call.shapes.replies(room, placeholder)}
    return {"type": "message", "subtype": "tombstone", "user": "USLACKBOT", "text": text, "ts": ts, **thread}


def _span(call: Call, room: bytes, *, forward: bool) -> _Span:
    inclusive = call.flag("inclusive")
    since = _first_from(call, room, "oldest", with_itself=inclusive)
    until = _first_from(call, room, "latest", with_itself=not inclusive)
    span = _Span(0 if since is None else since - 1, call.services.replica.applied_index + 1 if until is None else until)
    if (cursor := cursor_of(call)) is None:
        return span
    if (last := whole_number(cursor)) is None:
        raise SlackError("invalid_cursor")
    return span._replace(after=max(span.after, last)) if forward else span._replace(before=min(span.before, last))


def _first_from(call: Call, room: bytes, name: str, *, with_itself: bool) -> int | None:
    """None if the argument sets no bound."""
    text = call.text(name)
    if (us := microseconds(text or "0")) is None:
        raise SlackError(f"invalid_ts_{name}")
    return first_from(call.services.replica, room, text, with_itself=with_itself) if us else None


async def _page(
    call: Call, room: bytes, span: _Span, thread: int | None, *, forward: bool
) -> tuple[list[Json], int | None]:
    """The messages in the order of the walk, and the last ID that it passed, if more follow."""
    services, limit, pages = call.services, limit_of(call), Pages.of(call.services)
    how, messages = "after" if forward else "before", list[Json]()
    has_tombstones = thread is None

    def shaped(served: Json) -> Json:
        return _tombstone(call, room, served) if "Gone" in served else call.shapes.message(room, served)

    async def walk(slices: TimeSlices) -> int | None:
        last, size_bytes, examined = span.after if forward else span.before, 0, 0
        while True:
            request = PageRequest(room, _STEP, how, last, False, 0, thread, has_tombstones)
            found = pages.select(request, call.session).ids
            if not (inside := [id for id in found if span.after < id < span.before]):
                return None
            rendered = pages.messages(request, inside)
            for served in orjson.loads(rendered)[:: 1 if forward else -1]:
                if thread is not None or "ThreadOnly" not in served:
                    if len(messages) == limit:
                        return last
                    messages.append(shaped(served))
                last = served["ID"]
                await slices.pause_if_due()
            size_bytes, examined = size_bytes + len(rendered), examined + len(inside)
            if size_bytes >= services.config.page_size_max_bytes or examined >= _EXAMINED_MAX:
                return last

    last = await call.queued(services.searches, walk)
    await call.reach(room)  # The right may have ended during a pause.
    return messages, last
