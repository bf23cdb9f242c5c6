"""Checks in Python what many posts have in common, for the C fast path, and decides how long the results hold."""

from __future__ import annotations

import re
from math import inf

import orjson

from raftchat.chat.accounts.present_names import with_present_mentions
from raftchat.chat.messages.keys import content_of
from raftchat.chat.messages.message import repeatable
from raftchat.chat.rooms.my_rooms import RecordChanged
from raftchat.chat.state import ChatState
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.access.identity import Credential, live_session
from raftchat.server.core.actions.auto_join import Joining
from raftchat.server.core.actions.message_fields import mentions_of
from raftchat.server.core.actions.new_post import parse_post
from raftchat.server.core.actions.posting import check, must_wait
from raftchat.server.core.actions.read_access import thread_of
from raftchat.server.core.actions.writers import admit, key_owner, principal_of
from raftchat.server.core.http.json_body import json_of
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.applying.applied import Slice, Stage
from raftchat.server.core.services.room_addresses import is_unknown_address, room_called
from raftchat.server.core.services.search import reading
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.visibility import is_external
from raftchat.server.core.services.web_sessions import end_of
from raftchat.server.drivers.fast_path._fast_posts import FastPosts, Permit

_TEXT_END = b'x"'
"""Ends the value of a skeleton's record."""
_AFTER_MENTIONS = (b'"Bot"', b'"Guest"', b'"User"')
"""Members that follow `Mentions` in a record."""
_RECORD = re.compile(rb'(?:"ReplyTo":\d+,"Thread":\d+,((?:"ThreadOnly":true,|"KeepUnread":true,)*))?(.*"Message":")x"')
"""The value of a skeleton's record. The groups are a permit's `reply_flags` and `value_start`."""


def permit(
    services: Services, credential: Credential | None, segment: bytes, skeleton: bytes, parent: int
) -> Permit | None:
    """Check a post with the placeholder text `x`, and return a permit for the same post with any valid text.

    This function refuses no request and changes no state: None leaves such posts to a `PostCycle`. A new rule in
    `check`, or a new field, needs no change in C. `parent`: 0, or an ID that `thread_members` accepts. A reply's permit
    holds for all such IDs.
    """
    session = None if credential is None else live_session(services, credential)
    if services.config.post_rate_per_s or (credential is not None and session is None):
        return None
    try:
        writer = admit(services, Caller(session, None))
        # Only a command changes where a title leads, and each such command ends all permits.
        room, body = room_called(services, session, services.room_of_segment(segment)), json_of(skeleton)
        must_join = session and Joining.of(services).must_join(session, room)
        if must_join or is_unknown_address(services.replica.state, room):
            return None
        new = parse_post(services, session, room, body | {"ReplyTo": parent} if parent else body)
        # C catches up before a reply, and for nothing else.
        if new.has_attachments or new.is_urgent or (not parent and must_wait(services, writer, room, new)):
            return None
        value = check(services, writer, room, new)
    except Problem:
        return None
    parts = _RECORD.fullmatch(value)
    assert parts is not None
    reply_flags, value_start = parts.groups(b"")
    return Permit(
        session,
        room,
        value_start,
        content_of(room, repeatable(value)).removesuffix(_TEXT_END),
        principal=principal_of(services, session),
        key_owner=key_owner(services, session, value),
        reply_flags=reply_flags,
        until_ms=inf if session is None else end_of(session),
        must_catch_up=parent > 0 or (session is None and services.watches_guests),
        # `mentions` does not know the author, so it cannot tell which accounts an external author may see.
        takes_mentions=value_start.startswith(_AFTER_MENTIONS) and not is_external(session),
    )


def thread_members(services: Services, segment: bytes, parent: int) -> bytes | None:
    """Return the encoded fields `ReplyTo` and `Thread` for a reply to the message `parent`. Checks no rights.

    None leaves the reply to a `PostCycle`: there is no such message, or its thread is expired, moved or not begun.
    So it is for a title, since only the session tells whether that leads to a room.
    """
    state = services.replica.state
    try:
        root = thread_of(services, room := services.room_of_segment(segment), parent)
        with reading():
            thread = state.threads.get(room, root) if root and root >= state.rooms[room].floor else None
        if state.moves.redirect(room, root) is not None:
            return None
    except Problem:
        return None
    return b'"ReplyTo":%d,"Thread":%d,' % (parent, root) if thread is not None and thread.is_begun else None


def mentions(services: Services, room: bytes, encoded_text: bytes) -> bytes:
    """Return a text's encoded `Mentions` field with a trailing comma, or empty bytes if the text mentions nobody.

    Raises ValueError if the text must be changed, which leaves the post to Python.
    """
    state, text = services.replica.state, orjson.loads(b'"%b"' % encoded_text)
    if with_present_mentions(state, text, 0) != text:
        raise ValueError("the text mentions a former name")
    names = mentions_of(state, room, text)
    return b'"Mentions":%b,' % orjson.dumps(names) if names else b""


def expire_permits(services: Services, posts: FastPosts) -> None:
    """From now on, make `posts` forget its permits when they may be outdated.

    Posts, replies, reactions and most read marks leave permits valid. Otherwise a busy team would never reuse one.
    """
    replica, seen = services.replica, 0

    def follow(applied: Slice) -> None:
        nonlocal seen
        state = replica.state
        posts.forget_declined()
        if state.rare_commands != seen or (posts.has_permits and _has_left_or_begun_marking(state, applied)):
            posts.forget_permits()
            seen = state.rare_commands

    replica.subscribe(follow, Stage.FIRST, recover=posts.forget_permits)


def _has_left_or_begun_marking(state: ChatState, applied: Slice) -> bool:
    """Whether, in this slice, an account has left a room or got its first record in `my_rooms`.

    Then its next post may have to join a room. An external person who leaves also loses the right to post there.
    """
    mine, entries = state.my_rooms, range(applied.first_index, applied.last_index + 1)
    for key, account in applied.events(RecordChanged):
        if account and (
            mine.first_record.get(account, 0) in entries or mine.record(account, key).left_at >= entries.start
        ):
            return True
    return False
