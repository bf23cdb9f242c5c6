"""The team's own emoji (kind 64): pictures that retention leaves alone. Texts and reactions have only `:name:`.

The limit below is not a setting: nodes with different values would diverge.
"""

from __future__ import annotations

import re
import unicodedata
from typing import TYPE_CHECKING, Annotated, Any, NamedTuple

import msgspec

from raftchat.chat import invisible
from raftchat.chat.accounts.names import mixed_scripts
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    TeamExported,
)
from raftchat.chat.journal import Journal
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Digest, Natural, Omittable, Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_EMOJI = 64
EMOJI_MAX = 10_000
NAME_MAX_BYTES = 60
"""With its colons, a name must fit into a reaction."""
NAME_PATTERN = r"(?:[a-z0-9]|[^\x00-\x7f])(?:[a-z0-9_+-]|[^\x00-\x7f]){0,59}"
"""What the log takes. It uses no table of Unicode, because those differ between the nodes' versions of Python."""

EmojiName = Annotated[str, msgspec.Meta(pattern=rf"\A{NAME_PATTERN}\Z")]
EmojiPicture = tuple[Digest, Natural]


def is_name(text: str) -> bool:
    """Return whether an emoji can have this name. A new one must also pass `is_new_name`."""
    return re.fullmatch(NAME_PATTERN, text) is not None and len(text.encode(errors="replace")) <= NAME_MAX_BYTES


def normal_name(typed: str) -> str:
    """Return a name as it is stored. File names of macOS have split accents, and Japanese has two widths."""
    return unicodedata.normalize("NFKC", typed)


def is_new_name(name: str) -> bool:
    """Return whether a normalised name has only visible letters and digits, no capitals, and one script in each word.

    The answer depends on this Python's version of Unicode, so applying the log must never ask.
    """
    if not is_name(name) or not name[0].isalnum() or name != name.lower() or invisible.find(name):
        return False
    signs = {char for char in name if unicodedata.category(char)[0] not in "LMN"}
    return signs <= {*"_+-・", invisible.ZWNJ, invisible.ZWJ} and not any(map(mixed_scripts, re.split("[_+-]", name)))


def name_in(code: str) -> str | None:
    """Return the normalised name in `:name:`, or None for any other text."""
    name = normal_name(code[1:-1]) if code[:1] == code[-1:] == ":" and len(code) <= 2 * NAME_MAX_BYTES else ""
    return name if is_name(name) else None


class SetEmoji(Requested):
    """Without a picture, it removes the emoji."""

    kind = KIND_EMOJI
    name: EmojiName
    picture: Omittable[EmojiPicture] = None
    """Digest and size."""


class EmojiChanged(NamedTuple):
    """An event."""


class EmojiOverruled(NamedTuple):
    """An event: an administrator has set or removed this emoji, so it is no member's any more."""

    name: str


class TeamEmoji(Part):
    member = "TeamEmoji"
    unaffected_by = (AccountDeleted, ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved, Restored)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.by_name: dict[str, tuple[str, int]] = {}

    def __bool__(self) -> bool:
        return bool(self.by_name)

    @command(KIND_EMOJI, may_change_rights=False, needs_space=True)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given = SetEmoji.parse(entry)
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if given.picture and given.name not in self.by_name and len(self.by_name) >= EMOJI_MAX:
            return "too_many_emoji"
        self.put(state, given.name, given.picture)
        state.tell(EmojiOverruled(given.name))
        return None

    def put(self, state: ChatState, name: str, picture: tuple[str, int] | None) -> None:
        if (old := self.by_name.pop(name, None)) is not None:
            state.files.release_picture(old[0])
        if picture is not None:
            self.by_name[name] = picture
            state.files.keep_picture(*picture)
        self._journal.note(EmojiChanged())

    @on(TeamExported)
    def _export(self, state: ChatState, exported: TeamExported) -> None:
        exported.line["Emoji"] = {
            name: {"Path": exported.copy_file(digest, f"the emoji {name}")}
            for name, (digest, _) in sorted(self.by_name.items())
        }

    def to_json(self) -> Any:
        return sorted(self.by_name.items())

    def load(self, value: Any, state: ChatState) -> None:
        for name, picture in msgspec.convert(value, list[tuple[EmojiName, EmojiPicture]]):
            self.put(state, name, picture)
