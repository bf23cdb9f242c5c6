"""The aliases of rooms (kind 173): their present and former titles, each of which leads to one room.

A room is never renamed, because its name is the key of all its records. An alias is compared by its `address`, and an
exact name always comes first. No room can begin under an alias: workers refuse that, and so does the log, for a worker
that did not know of the title yet. `server/core/services/room_addresses.py` resolves aliases for clients.

The limit below is not a setting: nodes with different values would diverge.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from functools import lru_cache
from typing import TYPE_CHECKING, Annotated, Any
from unicodedata import ucd_3_2_0

import msgspec

from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomExported,
    RoomRemoved,
)
from raftchat.chat.journal import Journal
from raftchat.chat.long_json import in_order
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.settings.texts import TITLE_MAX_CHARACTERS
from raftchat.chat.values import Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_ALIAS = 173
ALIASES_MAX = 50
"""The most aliases of one room, including its present title."""
_SEPARATORS = re.compile("[ /-]+")

Title = Annotated[str, msgspec.Meta(min_length=1, max_length=TITLE_MAX_CHARACTERS)]


class AliasAct(Requested, tag_field="Act"):
    kind, in_room = KIND_ALIAS, True
    title: Title


class FreeAlias(AliasAct, tag="free"):
    """Removes a former title from the aliases of the entry's room. The principal is an owner or an administrator."""


class ImportAlias(AliasAct, tag="import"):
    """An import gives the entry's room a title that it has or had."""


@lru_cache(maxsize=8192)
def address(title: str) -> str:
    """Return the form in which titles are compared, such as `sales-emea` for `#Sales / EMEA`.

    It is empty for a title that can be no address, such as `@bob`. Only Unicode 3.2 is used, which every version of
    Python has, or nodes could differ. The page's twin is in `web/text/room-addresses.js`.
    """
    if title.isascii():
        folded = title.lower()
    else:
        plain = ucd_3_2_0.normalize("NFKC", title)
        folded = "".join(each if ucd_3_2_0.category(each) == "Cn" else each.casefold() for each in plain)
    words = _SEPARATORS.sub("-", folded).lstrip("#-").rstrip("-")
    return "" if words.startswith("@") or words in (".", "..") else words


def is_name_in_use(state: ChatState, key: bytes) -> bool:
    """Whether a room has this name, or had it until retention removed it and may come back."""
    return (
        state.is_listed(key)
        or key in state.room_settings.of
        or key in state.expired_rooms.keys
        or bool(state.hooks.of_room(key))
    )


def names_and_titles(state: ChatState) -> Iterator[tuple[str, bytes]]:
    """Yield the address of each room's name and present title, with the room. Too slow to call for every entry."""
    keys = {*state.rooms, *state.my_rooms.created, *state.access.rooms, *state.expired_rooms.keys}
    for key in keys.union(state.room_settings.of).difference(state.directs.people):
        yield address(key.decode()), key
        if title := state.room_settings.get(key).title:
            yield address(title), key


def undisputed_titles(state: ChatState) -> list[bytes]:
    """Return the sorted keys of the rooms whose titles, from a time without aliases, can become addresses.

    Any other room's name wins over a title. Of equal titles none wins, or a post could reach the wrong people. Only a
    room that is archived or in the trash yields its title to one that is in use.
    """
    rivals: dict[str, set[bytes]] = {}
    for each, key in names_and_titles(state):
        rivals.setdefault(each, set()).add(key)

    def yields(key: bytes, wanted: str) -> bool:
        is_retired = state.room_settings.is_archived(key) or key in state.trash.rooms
        return is_retired and address(key.decode()) != wanted

    def is_undisputed(key: bytes, wanted: str) -> bool:
        others = rivals[wanted] - {key}
        return not others or (not yields(key, wanted) and all(yields(other, wanted) for other in others))

    titles = ((key, address(each.title)) for key, each in state.room_settings.of.items())
    return sorted(key for key, wanted in titles if wanted and is_undisputed(key, wanted))


class Aliases(Part):
    """Maps present and former titles to their rooms. `SettingsOfRooms` drops a room's aliases with its settings."""

    member = "Aliases"
    unaffected_by = (AccountDeleted, ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved, Restored)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self._titles: dict[bytes, dict[str, str]] = {}
        """By room key and address, oldest first."""
        self._rooms: dict[str, bytes] = {}
        """By address."""

    def __bool__(self) -> bool:
        return bool(self._rooms)

    def of(self, key: bytes) -> list[str]:
        """Return the titles that lead to a room, oldest first."""
        return list(self._titles.get(key, {}).values())

    def room_titled(self, title: str) -> bytes | None:
        return self._rooms.get(address(title))

    def room_behind(self, state: ChatState, name: bytes) -> bytes | None:
        """Return the room of which this name is an alias. None also if a room has exactly this name."""
        if not self._rooms or is_name_in_use(state, name):
            return None
        return self.room_titled(name.decode(errors="replace"))

    def refusal(self, state: ChatState, key: bytes, title: str) -> str | None:
        """Return the error code that keeps a title from becoming the room's alias, or None.

        It is compared with other rooms' names only in its usual spellings.
        """
        if not (wanted := address(title)) or (holder := self._rooms.get(wanted)) == key:
            return None
        spellings = {title.encode(), wanted.encode(), wanted.replace("-", " ").encode()} - {key}
        if holder is not None or any(is_name_in_use(state, each) for each in spellings):
            return "title_taken"
        return "too_many_titles" if len(self._titles.get(key, ())) >= ALIASES_MAX else None

    def claim(self, state: ChatState, key: bytes, title: str, index: int) -> str | None:
        """Make the title the room's newest alias. Returns the `refusal`, if there is one."""
        if not rules.TITLES_ARE_ADDRESSES.holds(state) or not address(title):
            return None
        if (refusal := self.refusal(state, key, title)) is None and self.of(key)[-1:] != [title]:
            self._add(key, title)
            state.room_settings.touch(key, index)
        return refusal

    def forget(self, key: bytes) -> None:
        for each in self._titles.pop(key, ()):
            del self._rooms[each]

    def _add(self, key: bytes, title: str) -> None:
        own, wanted = self._titles.setdefault(key, {}), address(title)
        own.pop(wanted, None)
        own[wanted], self._rooms[wanted] = title, key

    @command(KIND_ALIAS, since_level=rules.TITLES_ARE_ADDRESSES.since_level)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        key, given = entry.key, AliasAct.parse(entry)
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if isinstance(given, ImportAlias):
            is_known = key in state.room_settings.of or (state.is_listed(key) and not state.access.is_vacant(key))
            if not is_known or key in state.directs.people:
                return "room_not_found"
            return self.claim(state, key, given.title, entry.index)
        if self._rooms.get(wanted := address(given.title)) != key:
            return None
        # Only an import, which has no session, may free a present title. It does so if several rooms share one.
        if given.session is not None and address(state.room_settings.get(key).title) == wanted:
            return "title_in_use"
        del self._rooms[wanted], self._titles[key][wanted]
        if not self._titles[key]:
            del self._titles[key]
        state.room_settings.touch(key, entry.index)
        return None

    @on(RoomExported)
    def _export(self, state: ChatState, exported: RoomExported) -> None:
        exported.line["Aliases"] = self.of(exported.key)

    def to_json(self) -> Iterable[Any]:
        return ((key.decode(), self.of(key)) for key in in_order(self._titles))

    def load(self, value: Any, state: ChatState) -> None:
        for name, titles in (msgspec.convert(row, tuple[str, list[Title]]) for row in value):
            for title in titles:
                if name.encode() not in state.room_settings.of or self.room_titled(title) is not None:
                    raise ValueError("not a chat state: an alias of an unknown room, or of two rooms")
                self._add(state.rooms.shared_key(name), title)
