"""Writes the direct message for a reminder, or for a scheduled message that has failed."""

from __future__ import annotations

from typing import Any, NamedTuple

from raftchat.chat.conversation.escaping import as_room, as_text
from raftchat.chat.schedule.rows import Item
from raftchat.chat.state import ChatState
from raftchat.server.actions.reach import stored_message
from raftchat.server.services.services import Services
from raftchat.server.views.scheduled import reason_of


class Notice(NamedTuple):
    text: str
    members: dict[str, Any]


def notice_of(services: Services, item: Item) -> Notice:
    """A reminder, or the notice of a failure. Neither copies a message, which may be deleted later. Raises Problem."""
    state, members = services.replica.state, {"Scheduled": item.id}
    if item.failure:
        advice = "It waits under Later › Scheduled, where you can change or delete it."
        what = "**Stopped:** your reminder" if item.for_room else "**Not sent:** your message"
        return Notice(f"{what} for {_place(state, item)}. {reason_of(state, item, as_text)} {advice}", members)
    note = state.schedule.rows.content(item.id).message
    if item.repeats:
        return Notice(f"⏰ **Reminder** (repeats until you delete it under Later › Scheduled)\n{note}", members)
    if not item.saved_id:
        return Notice(f"⏰ **Reminder**\n{note}", members)
    is_saved = state.saved.has(item.account, item.key, item.saved_id) and state.may_read(item.account, item.key)
    if not is_saved or (message := stored_message(services, item.key, item.saved_id)) is None:
        gone = "It was deleted, or you can no longer read it."
        return Notice(f"⏰ **Reminder** of a message in {_place(state, item)}. {gone}\n{note}".rstrip(), members)
    text = f"⏰ **Reminder** of a message by {as_text(message.user)} in {_place(state, item)}\n{note}".rstrip()
    return Notice(text, members | {"Reminder": {"RoomName": item.key.decode(), "ID": item.saved_id}})


def _place(state: ChatState, item: Item) -> str:
    if (names := state.directs.names(item.key, state.accounts)) is None:
        return as_room(item.key.decode())
    others = [name for name in names if name != state.accounts.by_id[item.account].name]
    return f"your conversation with {', '.join(map(as_text, others))}" if others else "your notes"
