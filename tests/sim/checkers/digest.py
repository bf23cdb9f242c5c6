"""Converts a chat state to plain values that are equal if the states are equal.

The values come from the objects' attributes. So they include fields that the encoding leaves out, even new ones.
"""

from __future__ import annotations

from array import array
from collections import deque
from typing import Any, NamedTuple

from raftchat.chat.accounts.accounts import Account, Session
from raftchat.chat.accounts.externals import ExternalChanged
from raftchat.chat.attention._thread_writer import ThreadWriter
from raftchat.chat.commands import KIND_DELETE, KIND_EDIT, KIND_POST, KIND_REMOVE_ROOM, KIND_RETENTION, KIND_TRIM
from raftchat.chat.conversation._rows import Rows
from raftchat.chat.conversation.commands import KIND_PIN, KIND_REACTION
from raftchat.chat.events import Joined, MessageDeleted, MessagesRemoved, ReactionChanged, RoomRemoved, VacuumMessages
from raftchat.chat.long_json import dumps
from raftchat.chat.retention.policies import PolicyChanged
from raftchat.chat.rooms.my_rooms import KIND_CREATE_ROOM, KIND_MARKS, MarkedBack, RoomCreated
from raftchat.chat.rooms.rooms import Discarding, Replied, RichPost, RoomAppeared
from raftchat.chat.rooms.settings import PostAdmitted
from raftchat.chat.state import OWNERS, PARTS, ChatState
from raftchat.table.keyspace import Keyspace
from raftchat.table.table import Table

Rest = tuple[object, ...]

_OWN = frozenset(
    {"_audit", "revision", "_cached", "_expiries", "_journal", "has_old_limits", "_order", "sessions_by_id"}
)
"""What parts of the state keep for the process that they are in: it does not follow from the entries alone,
or says again, with what has gone, what the sessions, or the changes, say."""


_PLAIN = (int, str, bytes, type(None))
_LISTS = (deque, array, list)
_MUTABLE = frozenset({dict, list})
_IN_TABLE = (Keyspace, Rows, Table, ThreadWriter)
"""`Digest.rows` covers what these hold."""


class Digest(NamedTuple):
    """One digest for each attribute of a state; `rest` covers those that only commands and new rooms change."""

    applied: tuple[int, int]
    totals: tuple[int, int]
    removed: tuple[int, int]
    rooms: frozenset[tuple[object, ...]]
    order: tuple[tuple[bytes, ...], frozenset[bytes]]
    rows: bytes
    """Of the table, in memory or in files."""
    rest: Rest
    """Policies, accounts, changes of messages, access, removed rooms."""


REST = tuple(name for name in PARTS if name not in ("gaps", "rooms", "orphans"))


def _handling(*events: type) -> set[str]:
    return {name for name, part in PARTS.items() if part.handlers.keys() & set(events)}


_CHANGED_BY = {
    KIND_TRIM: {"usage", *_handling(MessagesRemoved, VacuumMessages)},
    KIND_REMOVE_ROOM: {
        *("aliases", "audit", "usage"),
        *_handling(Discarding, MessagesRemoved, RoomRemoved, VacuumMessages),
    },
    KIND_RETENTION: {"policies", "vacuum", *_handling(PolicyChanged)},
    KIND_DELETE: {"changes", *_handling(MessageDeleted)},
    KIND_POST: {"vacuum", *_handling(RoomAppeared, RichPost, Replied, PostAdmitted)},
    KIND_EDIT: {"changes", "files", "preview_requests", "renames"},
    KIND_PIN: {OWNERS[KIND_PIN]},
    KIND_CREATE_ROOM: {OWNERS[KIND_CREATE_ROOM], *_handling(RoomCreated, Joined)},
    KIND_REACTION: {OWNERS[KIND_REACTION], *_handling(ReactionChanged)},
    KIND_MARKS: {OWNERS[KIND_MARKS], "usage", *_handling(MarkedBack, Joined, ExternalChanged)},
}
"""For the frequent kinds, so that the other parts need not be read again. Any other kind may change every part."""


def digest(state: ChatState, rest: Rest | None = None) -> Digest:
    """`rest`: as it is, if that is known; also where it is only not known to be another one (`rest_after`)."""
    return Digest(
        (state.applied_index, state.applied_time_ms),
        (state.rooms.message_count, state.rooms.size_bytes),
        (state.gaps.removed_below, state.gaps.rooms_removed_below),
        frozenset(
            (r.name, r.floor, r.first_id, r.last_id, r.count, r.bytes, r.last_time_ms, r.trimmed_time_ms)
            for r in state.rooms.values()
        ),
        (tuple(state.rooms._keys), frozenset(state.rooms.empty)),
        rows_of(state),
        rest if rest is not None else tuple([_part(state, name) for name in REST]),
    )


def rows_of(state: ChatState) -> bytes:
    return b"".join(state.table.packed(whole=True))


def rest_after(state: ChatState, kind: int, rest: Rest) -> Rest:
    """`rest`: before an entry of that kind. What it does not change stays the same object."""
    changed = _CHANGED_BY.get(kind, REST)
    return tuple([_part(state, name) if name in changed else was for name, was in zip(REST, rest, strict=True)])


def rest_since(state: ChatState, before: Rest, now: Rest) -> Rest:
    """As it is to be `now`, and was `before`: of what no entry has changed meanwhile, that is believed."""
    return tuple(
        [to_be if to_be is was else _part(state, name) for name, was, to_be in zip(REST, before, now, strict=True)]
    )


def _part(state: ChatState, name: str) -> object:
    part = getattr(state, name)
    if name == "files":  # It also holds what its process follows.
        return dumps(part.summary()) if part else None
    if name == "policies":
        return part.cluster, part.cluster_was_set, dict(part.rooms)
    # Mostly there is nothing.
    held = (each for name, each in vars(part).items() if name not in _OWN and not isinstance(each, _IN_TABLE))
    return plain(part) if any(held) else None


def differences(found: Digest, expected: Digest) -> list[str]:
    """Names of what differs."""
    names = [name for name in Digest._fields[:-1] if getattr(found, name) != getattr(expected, name)]
    return names + [name for name, one, other in zip(REST, found.rest, expected.rest, strict=True) if one != other]


def plain(value: Any) -> Any:
    """An object with all that it holds, as dicts and lists."""
    if isinstance(value, _PLAIN):
        return value
    if isinstance(value, tuple):
        # A dictionary or list in it, such as an invite's rooms, may be changed in place later.
        return value if _MUTABLE.isdisjoint(map(type, value)) else tuple([plain(each) for each in value])
    if isinstance(value, dict):
        # How many messages of a room are deleted: none is the same as nothing.
        return {key: plain(each) for key, each in value.items() if each != 0}
    if isinstance(value, _LISTS):
        return [plain(each) for each in value]  # An element may be changed in place later.
    if isinstance(value, _IN_TABLE):
        return None
    if isinstance(value, Session):
        return {name: getattr(value, name) for name in Session.__slots__ if name != "account"} | {
            "account": value.account.id
        }
    if isinstance(value, Account):
        return {name: plain(getattr(value, name)) for name in Account.__slots__}
    if isinstance(value, set | frozenset):
        return frozenset(value)
    members = getattr(value, "__slots__", None) or vars(value)
    return {name: plain(getattr(value, name)) for name in members if name not in _OWN}
