"""What the parts of a chat state hold in memory, as plain values.

The hash covers only what a snapshot has. A field that a snapshot loses shows in it much later, or never.
"""

from __future__ import annotations

from collections import Counter, deque

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.attention._thread_writer import ThreadWriter
from raftchat.chat.conversation._rows import Rows
from raftchat.chat.files.text_rows import TextRows
from raftchat.chat.journal import Journal
from raftchat.chat.rooms.room import Room
from raftchat.chat.state import PARTS
from raftchat.chat.team.invites import Invites
from raftchat.table.keyspace import Keyspace

NOT_COMPARED = {
    *("accounts.revision", "files.pictures_revision"),  # They tell a process that its caches are stale.
    *("accounts._audit", "access._audit"),  # Another part.
    *("accounts._alike", "openness._opened_earlier"),  # Caches.
    "person_settings.revision",  # It tells the index of keywords that it is stale.
    "accounts._expiries",  # A heap that may keep ended sessions.
}
"""In no snapshot, on purpose. The effect of an entry must not depend on them."""


def memory_of(state):
    """By `part.attribute`. The table's rows are left to the hash."""
    found = {"rooms": _plain(state.rooms)}  # That part is a dict itself.
    for name, part in zip(PARTS, state.parts(), strict=True):
        for attribute in {*vars(part), "has_old_limits"}:  # It has a default in the class.
            if (path := f"{name}.{attribute}") not in NOT_COMPARED:
                found[path] = _plain(getattr(part, attribute))
    return found


def _plain(value):
    if value is None or isinstance(value, (int, str, bytes, set, frozenset)):
        return value
    if isinstance(value, Counter):
        return +value
    if isinstance(value, dict):
        return {key: _plain(each) for key, each in value.items()}
    if isinstance(value, (list, tuple, deque)):
        return [_plain(each) for each in value]
    if callable(value) or isinstance(value, (Journal, Keyspace, ThreadWriter, Rows)):
        return None
    if isinstance(value, Room):
        return value.__reduce__()[1]
    names = getattr(value, "__slots__", None) or vars(value)
    # A session and its account refer to each other, and `removals` only tells a process what to erase.
    # Which of `_ends` and `_ended` holds an invite depends on when `oldest_ended` was last called.
    left_out = (Session, "account"), (TextRows, "removals"), (Invites, "_ends"), (Invites, "_ended")
    return {name: _plain(getattr(value, name)) for name in names if (type(value), name) not in left_out}
