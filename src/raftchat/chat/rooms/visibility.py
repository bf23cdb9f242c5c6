"""Who is in a room, and whom an external person may see."""

from __future__ import annotations

from collections.abc import Callable, Collection
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState


def is_in_room(state: ChatState, account: int, key: bytes) -> bool:
    """Whether the account is a member of a private room, or has joined a public one."""
    return state.may_read(account, key) and (key in state.access.rooms or state.my_rooms.record(account, key).joined)


def people_of_public(state: ChatState, key: bytes) -> list[int]:
    """The enabled accounts that stay in a public room which becomes private.

    Being in it only by default is not enough for a bot, nor in a room without messages, where nobody loses anything.
    """
    has_messages = (room := state.listed_room(key)) is not None and room.count > 0
    return [
        id
        for id, account in state.accounts.by_id.items()
        if not account.disabled and (is_in_room if has_messages and not account.is_bot else takes_part)(state, id, key)
    ]


def takes_part(state: ChatState, account: int, key: bytes) -> bool:
    """Whether it has used a public room, or was added to it. A new account or bot is in every one by default."""
    record, found = state.my_rooms.stored(account, key), state.accounts.by_id.get(account)
    return bool(record and record.joined and found and not found.disabled and state.may_read(account, key))


def participants(state: ChatState, key: bytes) -> Collection[int]:
    if (private := state.access.rooms.get(key)) is not None:
        return private.members
    return [id for id in state.my_rooms.accounts_in(key) if takes_part(state, id, key)]


def people_seen_by(
    state: ChatState, account: int, in_room: Callable[[ChatState, bytes], Collection[int]] = participants
) -> frozenset[int] | None:
    """The one rule for who may see a person. None: the account sees everybody. `in_room` may answer from a cache."""
    if account not in state.externals.rooms:
        return None
    return frozenset((account,)).union(*(in_room(state, key) for key in state.externals.rooms_of(state, account)))
