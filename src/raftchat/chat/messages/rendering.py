"""Renders messages as clients get them. The log renders the unedited ones, in C."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import Protocol

import orjson

from raftchat.chat.accounts.present_names import page_with_present_names
from raftchat.chat.compact_json import compact_json
from raftchat.chat.entries import Entry
from raftchat.chat.messages.change_rows import Change
from raftchat.chat.messages.message import fields_of
from raftchat.chat.state import ChatState
from raftchat.chat.tasks.rendering import with_tasks
from raftchat.common.units import rfc3339


class Reader(Protocol):
    """The part of `_log.LogReader` that is needed."""

    def entries(self, first_index: int, last_index: int) -> Sequence[Entry]: ...
    def page(self, indexes: Sequence[int]) -> bytes: ...


def render_messages(
    state: ChatState, reader: Reader, key: bytes, ids: Sequence[int], name_of: Callable[[int], bytes] | None = None
) -> bytes:
    """A JSON array of these live messages of a room, with their edits, reactions, pins, replies and tasks.

    `name_of`: a cached `name_json`. Raises the log's read errors.
    """
    changes = state.changes.among(key, sorted(ids)) if state.changes.in_room(key) else None
    stored = render_with_edits(changes, reader, ids) if changes else reader.page(ids)
    if state.renames.pending:
        stored = page_with_present_names(state, stored)
    page = state.conversation.decorated(key, stored, name_of or partial(name_json, state))
    return with_tasks(state, key, ids, page) if key in state.tasks.rooms else page


def name_json(state: ChatState, account: int) -> bytes:
    return compact_json(state.accounts.by_id[account].name)


def render_edited(reader: Reader, message_id: int, change: Change) -> bytes:
    """A message that was edited, as JSON. Raises what reading the log may raise."""
    (post,) = reader.entries(message_id, message_id)
    (edit,) = reader.entries(change.entry, change.entry)
    decoded = orjson.loads(edit.value)
    served = {"ID": message_id, "PostedAt": rfc3339(post.time_ms).decode(), **fields_of(decoded)}
    # A streamed answer's or a call's end, an assistant's title and a late card correct nothing that was read.
    if decoded.keys().isdisjoint(("Streaming", "BuiltInCall", "Assistant", "Amends")):
        served["EditedAt"] = rfc3339(edit.time_ms).decode()
    return compact_json(served)


def render_with_edits(changes: Mapping[int, Change], reader: Reader, ids: Sequence[int]) -> bytes:
    """A JSON array of these messages, of which none is deleted. Raises what reading the log may raise."""
    parts: list[bytes] = []
    start = 0
    for at, number in enumerate(ids):
        change = changes.get(number)
        if change is not None:
            if at > start:
                parts.append(reader.page(ids[start:at])[1:-1])
            parts.append(render_edited(reader, number, change))
            start = at + 1
    if start < len(ids):
        parts.append(reader.page(ids[start:])[1:-1])
    return b"[" + b",".join(parts) + b"]"
