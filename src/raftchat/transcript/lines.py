"""Words a room's lines for a transcript: who entered or left, and what was moved or merged."""

from __future__ import annotations

from raftchat.chat.rooms.lines import Line, LineKind
from raftchat.chat.state import ChatState
from raftchat.languages.catalog import Catalog
from raftchat.transcript.names import Audience, Names, isolated_html, sentence_html


def line_html(state: ChatState, audience: Audience, names: Names, key: bytes, line: Line) -> str:
    words = audience.words
    by = names.person(line.by) if line.by else words.t("An administrator")
    is_named = line.target and audience.sees_room(line.target)
    sentence = sentence_html(
        _sentence(words, line),
        name=isolated_html(words.t("{name} (as administrator)", name=by) if line.as_admin and line.by else by),
        names=isolated_html(names.people(state.lines.people(key, line))),
        room=isolated_html(names.room(line.target) if is_named else words.t("another room")),
    )
    return f'<p class="line">{names.time_html(line.time_ms, on_day=names.day(line.time_ms))} {sentence}</p>\n'


def _sentence(words: Catalog, line: Line) -> str:
    """Return the sentence with its placeholders `name`, `names` and `room`."""
    match line.kind:
        case LineKind.ENTERED:
            return words.t("{name} entered the room.")
        case LineKind.ADDED:
            return words.t("{name} added {names}.")
        case LineKind.LEFT:
            return words.t("{name} left the room.")
        case LineKind.REMOVED:
            return words.t("{name} removed {names}.")
        case LineKind.INVITED:
            return words.t("{names} came by an invite of {name}.")
        case LineKind.MADE_PRIVATE:
            return words.t("{name} made the room private.")
        case LineKind.MADE_PUBLIC:
            return words.t("{name} made the room public.")
        case LineKind.RESTORED:
            return words.t("{name} restored the room.")
        case LineKind.MOVED:
            return words.tn(
                "{name} moved {count} message to {room}.", "{name} moved {count} messages to {room}.", line.count
            )
        case LineKind.MERGED:
            return words.t("{name} merged this room into {room}.")
        case LineKind.HOOK:
            return words.t("{name} added a webhook that sends messages from here to another server.")
        case LineKind.TOKEN:
            return words.t("{name} made a token that can read here as {names}.")
        case LineKind.PASSWORD:
            return words.t("{name} set the password of {names}.")
        case LineKind.RESET:
            return words.t("The password of {names} was reset with a link from {name}.")
        case LineKind.BOT:
            return words.t("{name} changed the tokens or addresses of the bot {names}.")
        case LineKind.RESET_LINK | LineKind.MAIL_SERVER:  # Only accounts have these, unless an import says otherwise.
            return ""
