"""A message's `ts`, which for Slack is both its time and its ID, such as `1798326181.400042`.

Up to the tenths of a second it is the time of the post. The other five digits are the last ones of the message's ID.
So it needs no table, never changes, and old and imported messages have one too. Within one tenth of a second, the order
of two can be wrong where these digits overflow.

From feature level 4 on, they are those of three times the ID. Pollers add a microsecond to get past a message, and the
sum must not be the `ts` of the next one, which they would then never get.

The log forgets the time of a message that retention has removed, but replies still name it. Its `ts` is then its ID in
microseconds, a time in 1970.
"""

from __future__ import annotations

import re
from bisect import bisect_left
from collections.abc import Callable

from raftchat.chat.state import ChatState
from raftchat.server.core.services.applying.replica import Replica

_TS = re.compile(r"([0-9]{1,12})(?:\.([0-9]{0,20}))?")
_STEP_MS = 100
_STEP_US = 100_000
_SPACING = 3
_NUDGES_US = (0, *(sign * us for us in (1, 2, 10, 100, 1000, 10_000) for sign in (1, -1)))
"""Programs add these to a `ts` to get past its message. As a time, the sum could still lie before the post."""
_TIMES_FROM_US = 10**14
"""In 1973. A lower `ts` is an ID."""


def _spacing(step: int, state: ChatState) -> int:
    since_ms = state.feature_level.fourth_ms
    return 1 if since_ms is None or step <= since_ms // _STEP_MS else _SPACING


def ts_of(message_id: int, time_ms: int, state: ChatState) -> str:
    """Also for entries that are no posts, such as an edit."""
    step = time_ms // _STEP_MS
    us = step * _STEP_US + message_id * _spacing(step, state) % _STEP_US
    seconds, fraction = divmod(us if us >= _TIMES_FROM_US else message_id, 1_000_000)
    return f"{seconds:010}.{fraction:06}"


def message_ts(replica: Replica, room: bytes, message_id: int) -> str:
    """Of a message that may have been deleted or removed. Raises the log's read errors."""
    return ts_of(message_id, _posted_ms(replica, room, message_id) or 0, replica.state)


def microseconds(ts: str) -> int | None:
    """None if the text is no time."""
    found = _TS.fullmatch(ts)
    # Rounded, because a program may have held it as a float.
    return None if found is None else (int(found[1] + (found[2] or "").ljust(7, "0")[:7]) + 5) // 10


def message_of(replica: Replica, room: bytes, ts: str) -> int | None:
    """The ID that `ts` stands for in this room. The message may be gone. Raises the log's read errors."""
    return _message_at(replica, room, microseconds(ts) or 0)


def _message_at(replica: Replica, room: bytes, us: int) -> int | None:
    if us <= 0:
        return None
    if us < _TIMES_FROM_US:
        return us if microseconds(message_ts(replica, room, us)) == us else None
    step, digits = divmod(us, _STEP_US)
    for span in reversed(replica.state.time_corrections.spans(1, replica.applied_index)):
        first = _first_in(replica, room, span, lambda _, posted_ms: posted_ms >= step * _STEP_MS)
        message_id = first + (digits * pow(_spacing(step, replica.state), -1, _STEP_US) - first) % _STEP_US
        if (_posted_ms(replica, room, message_id) or 0) // _STEP_MS == step:
            return message_id
    return None


def parent_of(replica: Replica, room: bytes, thread_ts: str) -> int | None:
    """Return a live or moved message of the thread to reply to, even if its first message is gone.

    Raises the log's read errors.
    """
    first = message_of(replica, room, thread_ts)
    if first is None or replica.stored_fields(room, first) is not None or replica.state.moves.redirect(room, first):
        return first
    return next(iter(replica.replies(room, first)), None)


def first_from(replica: Replica, room: bytes, ts: str, *, with_itself: bool) -> int:
    """The first ID of the room from `ts` on, which may be a message's or any other time."""
    us = microseconds(ts) or 0
    for nudge_us in _NUDGES_US:
        message_id = _message_at(replica, room, us - nudge_us)
        if message_id is not None and _posted_ms(replica, room, message_id) is not None:
            return message_id + (nudge_us > 0 if nudge_us else not with_itself)
    return first_since(replica, room, us // 1000)


def first_since(replica: Replica, room: bytes, time_ms: int) -> int:
    """The ID of the room's first message from this time on; without one, an ID above all."""
    corrections, now_ms = replica.state.time_corrections, replica.state.applied_time_ms
    found, first = replica.state.room(room), replica.applied_index + 1
    for span in corrections.spans(1, replica.applied_index):
        first = _first_in(replica, room, span, lambda id, ms: corrections.dated_ms(id, ms, now_ms) >= time_ms)
        if found is None or first <= min(found.last_id, span.stop - 1):
            break
    return first


def _first_in(replica: Replica, room: bytes, span: range, is_reached: Callable[[int, int], bool]) -> int:
    """The room's first message in `span` for whose ID and date `is_reached` holds; without one, an ID above `span`."""
    found = replica.state.room(room)
    if found is None:
        return replica.applied_index + 1
    last_id = min(found.last_id, span.stop - 1)

    def next_id(index: int) -> int:
        return next(iter(replica.reader.above(room, index - 1, 1, last_id)), last_id + 1)

    def is_late(index: int) -> bool:
        return (id := next_id(index)) > last_id or is_reached(id, _posted_ms(replica, room, id) or 0)

    indexes = range(max(span.start, found.floor), last_id + 1)
    return next_id(indexes.start + bisect_left(indexes, True, key=is_late))


def _posted_ms(replica: Replica, room: bytes, message_id: int) -> int | None:
    # Below the floor the answer would depend on whether this node has compacted its log.
    found = replica.state.room(room)
    if found is None or not max(1, found.floor) <= message_id <= found.last_id:
        return None
    post = replica.post(message_id)
    return post.time_ms if post is not None and post.key == room else None
