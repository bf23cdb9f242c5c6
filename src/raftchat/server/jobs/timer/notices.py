"""Writes the direct message for a reminder, or for a scheduled message that has failed."""

from __future__ import annotations

from typing import Any, NamedTuple

from raftchat.chat.accounts.present_names import present_content
from raftchat.chat.conversation.escaping import as_mention, as_room, as_text
from raftchat.chat.schedule.commands import REMINDER_SIGN
from raftchat.chat.schedule.rows import Item
from raftchat.chat.state import ChatState
from raftchat.languages.catalog import sentences
from raftchat.server.core.actions.read_access import stored_message
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.translation import Markdown, catalog_for
from raftchat.server.core.views.scheduled import reason_of


class Notice(NamedTuple):
    text: str
    members: dict[str, Any]


class _Place(NamedTuple):
    """A room, or the other people of a direct room, as Markdown. One's own notes have neither."""

    room: str = ""
    names: str = ""


def notice_of(services: Services, item: Item) -> Notice:
    """A reminder, or the notice of a failure. Neither copies a message, which may be deleted later. Raises Problem."""
    state, members = services.replica.state, {"Scheduled": item.id}
    words = Markdown(catalog_for(state, item.account))
    if item.failure:
        what = (_stopped if item.for_room else _not_sent)(words, _place(state, item, words))
        # Translators: "It" is a scheduled message or a reminder.
        advice = words.t("It waits under Later › Scheduled, where you can change or delete it.")
        return Notice(sentences(what, reason_of(state, item, words, as_text), advice), members)
    note = present_content(state, item).message
    if item.repeats:
        heading = words.t("<b>Reminder</b> (repeats until you delete it under Later › Scheduled)")
        return Notice(f"{REMINDER_SIGN} {heading}\n{note}", members)
    if not item.saved_id:
        heading = words.t("<b>Reminder</b>")
        return Notice(f"{REMINDER_SIGN} {heading}\n{note}", members)
    place = _place(state, item, words)
    is_saved = state.saved.has(item.account, item.key, item.saved_id) and state.may_read(item.account, item.key)
    if not is_saved or (message := stored_message(services, item.key, item.saved_id)) is None:
        # Translators: "It" is a message.
        gone = words.t("It was deleted, or you can no longer read it.")
        return Notice(f"{REMINDER_SIGN} {sentences(_of_lost_message(words, place), gone)}\n{note}".rstrip(), members)
    text = f"{REMINDER_SIGN} {_of_message(words, place, as_text(message.user))}\n{note}".rstrip()
    return Notice(text, members | {"Reminder": {"RoomName": item.key.decode(), "ID": item.saved_id}})


def _place(state: ChatState, item: Item, words: Markdown) -> _Place:
    if (names := state.directs.names(item.key, state.accounts)) is None:
        return _Place(room=as_room(item.key.decode()))
    others = [name for name in names if name != state.accounts.by_id[item.account].name]
    return _Place(names=", ".join(words.isolated(as_mention(name)) for name in others))


def _stopped(words: Markdown, place: _Place) -> str:
    if place.room:
        return words.t("<b>Stopped:</b> your reminder for {room}.", room=place.room)
    if place.names:
        return words.t("<b>Stopped:</b> your reminder for your conversation with {names}.", names=place.names)
    return words.t("<b>Stopped:</b> your reminder for your notes.")


def _not_sent(words: Markdown, place: _Place) -> str:
    if place.room:
        return words.t("<b>Not sent:</b> your message for {room}.", room=place.room)
    if place.names:
        return words.t("<b>Not sent:</b> your message for your conversation with {names}.", names=place.names)
    return words.t("<b>Not sent:</b> your message for your notes.")


def _of_lost_message(words: Markdown, place: _Place) -> str:
    if place.room:
        return words.t("<b>Reminder</b> of a message in {room}.", room=place.room)
    if place.names:
        return words.t("<b>Reminder</b> of a message in your conversation with {names}.", names=place.names)
    return words.t("<b>Reminder</b> of a message in your notes.")


def _of_message(words: Markdown, place: _Place, author: str) -> str:
    if place.room:
        return words.t("<b>Reminder</b> of a message by {author} in {room}", author=author, room=place.room)
    if place.names:
        return words.t(
            "<b>Reminder</b> of a message by {author} in your conversation with {names}",
            author=author,
            names=place.names,
        )
    return words.t("<b>Reminder</b> of a message by {author} in your notes", author=author)
