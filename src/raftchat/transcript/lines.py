"""Turns a room's lines into sentences for a transcript: who entered or left, and what was moved or merged."""

from __future__ import annotations

from raftchat.chat.rooms.lines import Line, LineKind
from raftchat.chat.state import ChatState
from raftchat.languages.catalog import Catalog
from raftchat.transcript.names import Audience, Names, Slot, isolated_html, sentence_html


def line_html(state: ChatState, audience: Audience, names: Names, key: bytes, line: Line) -> str:
    words = audience.words
    by = names.person(line.by) if line.by else words.t("An administrator") if line.as_admin else words.t("Somebody")
    target = line.target if line.target and audience.sees_room(line.target) else b""
    sentence = sentence_html(
        _sentence(words, line, has_target=bool(target)),
        name=isolated_html(by),
        names=isolated_html(names.people(state.lines.people(key, line))),
        room=isolated_html(names.room(target)) if target else "",
    )
    return f'<p class="line">{names.time_html(line.time_ms, on_day=names.day(line.time_ms))} {sentence}</p>\n'


def _sentence(words: Catalog, line: Line, *, has_target: bool) -> str:
    """Return the sentence with its placeholders `name`, `names` and `room`. Its twin is in web/lines/words.js."""
    name, names, room = Slot("name"), Slot("names"), Slot("room")
    match line.kind:
        case LineKind.ENTERED:
            return words.t("{name} entered this room as an administrator.", name=name)
        case LineKind.ADDED if line.as_admin and line.by:
            return words.t("{name} added {names}, as an administrator.", name=name, names=names)
        case LineKind.ADDED:
            return words.t("{name} added {names}.", name=name, names=names)
        case LineKind.LEFT:
            return words.t("{name} left.", name=name)
        case LineKind.REMOVED:
            return words.t("{name} removed {names}.", name=name, names=names)
        case LineKind.INVITED:
            return words.t("{name} brought in {names} with an invite.", name=name, names=names)
        case LineKind.MADE_PRIVATE:
            return words.t("{name} made this room private.", name=name)
        case LineKind.MADE_PUBLIC:
            return words.t("{name} made this room public.", name=name)
        case LineKind.RESTORED:
            return words.t("{name} restored this room from the trash.", name=name)
        case LineKind.MOVED if has_target:
            return words.tn(
                "{name} moved {count} message to {room}.",
                "{name} moved {count} messages to {room}.",
                line.moved,
                name=name,
                room=room,
            )
        case LineKind.MOVED:
            return words.tn(
                "{name} moved {count} message to another room.",
                "{name} moved {count} messages to another room.",
                line.moved,
                name=name,
            )
        case LineKind.MERGED if has_target:
            return words.t("This room was merged into {room}.", room=room)
        case LineKind.MERGED:
            return words.t("This room was merged into another one.")
        case LineKind.HOOK:
            return words.t("{name} added a webhook that sends messages from here to another server.", name=name)
        case LineKind.TOKEN:
            return words.t("{name} made a token that can read here as {names}.", name=name, names=names)
        case LineKind.PASSWORD:
            return words.t("{name} set the password of {names}.", name=name, names=names)
        case LineKind.RESET if line.as_admin:
            return words.t("{name} made a reset link for {names}, which was used.", name=name, names=names)
        case LineKind.RESET:
            return words.t("The password of {names} was reset by mail.", names=names)
        case LineKind.BOT:
            return words.t("{name} set the tokens or addresses of the bot {names}.", name=name, names=names)
        case LineKind.KNOWN_PASSWORD:
            return words.t("{name} chose a password for {names}, and may still have a way in.", name=name, names=names)
        case LineKind.RESET_LINK | LineKind.MAIL_SERVER | LineKind.ROOM_LOST:
            return ""  # Only accounts have these, unless an import says otherwise.
