"""Decides for whom a copy is unread: for those whom it concerns, and who had not read its original."""

from __future__ import annotations

from typing import TYPE_CHECKING

from raftchat.chat.attention import rule
from raftchat.chat.attention.threads import accounts_in
from raftchat.chat.conversation.mentions import EVERYBODY
from raftchat.chat.events import MessageMoved
from raftchat.chat.rooms.visibility import is_in_room

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState


def unread_by(state: ChatState, moved: MessageMoved) -> dict[int, bool]:
    """Return the accounts for which the copy is unread, each with whether it mentions that account.

    A first message concerns everybody in its new room. A reply concerns only the people of its threads and those whom
    it names, or a long thread would cost a row for each reply and person.
    """
    author, named = accounts_in(state, moved.copy, moved.fields)
    concerned = {
        *named,
        *state.directs.people.get(moved.target, ()),
        *state.threads.places(moved.target, moved.target_thread),
        *(state.threads.places(moved.key, moved.thread) if moved.is_with_thread else ()),
    }
    if not moved.is_reply:
        concerned.update(account for account in state.accounts.by_id if is_in_room(state, account, moved.target))
    is_for_all = any(name in EVERYBODY for name in moved.fields.get("Mentions", ()))
    forms = _forms_of_original(state, moved)
    return {
        account: account in named or (is_for_all and rule.has_joined(state, account, moved.target))
        for account in sorted(concerned)
        if account != author and state.may_read(account, moved.target) and not _has_read(state, account, moved, forms)
    }


def _forms_of_original(state: ChatState, moved: MessageMoved) -> list[rule.Fields]:
    """Return the forms that the original's fields may have had, for `rule.is_read`. They are inferred from the copy."""
    shown: dict[str, object] = {"Moved": True} if state.moves.rows.originals(moved.key, moved.id) else {}
    if moved.thread == moved.id:
        return [shown]
    shown["Thread"] = moved.thread
    quiet = shown | {"ThreadOnly": True}
    if not moved.is_reply or moved.target in state.room_settings.restricted:
        return [shown, quiet]  # The move has set `ThreadOnly` anew, so the original's value is unknown.
    return [quiet if "ThreadOnly" in moved.fields else shown]


def _has_read(state: ChatState, account: int, moved: MessageMoved, forms: list[rule.Fields]) -> bool:
    if moved.thread != moved.id:
        place = state.threads.place(account, moved.key, moved.thread)
        if place.following and moved.id <= place.since:
            return True
    return any(rule.is_read(state, account, moved.key, moved.id, fields) for fields in forms)
