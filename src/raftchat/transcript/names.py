"""Formats the names of people and rooms, and times, for a transcript's reader."""

from __future__ import annotations

import re
from collections.abc import Callable, Container, Iterable
from datetime import datetime, tzinfo
from typing import NamedTuple

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.state import ChatState
from raftchat.common.units import TIME_MAX_MS, rfc3339
from raftchat.languages.catalog import Catalog
from raftchat.languages.po_file import PLACEHOLDER
from raftchat.transcript.markdown import as_html

_DAY_MS = 86_400_000


class Audience(NamedTuple):
    """The language, time zone and rights of a transcript's reader."""

    words: Catalog
    zone: tzinfo
    sees_room: Callable[[bytes], bool]
    """Whether it may name a room that it does not show, such as the target of a move."""
    people: Container[int] | None = None
    """The accounts whose profiles they may see. None: all."""


class Names:
    """Formats people, rooms and times. Methods return plain text, unless their names end with `html`."""

    def __init__(self, state: ChatState, audience: Audience) -> None:
        self._state, self._audience, self._words = state, audience, audience.words

    def sees(self, account: Account) -> bool:
        return self._audience.people is None or account.id in self._audience.people

    def display_name(self, account: Account | None) -> str:
        """Return the account's display name, or "" if it has none, is hidden from the reader, or equals its name."""
        if account is None or not self.sees(account):
            return ""
        name = self._state.profiles.of(account.id).display_name
        return "" if name == account.name else name

    def person(self, id: int) -> str:
        if self._audience.people is not None and id not in self._audience.people:
            return self._words.t("Somebody")
        if (account := self._state.accounts.by_id.get(id)) is None:
            return self._words.t("Deleted account")
        return f"{shown} ({account.name})" if (shown := self.display_name(account)) else account.name

    def people(self, ids: Iterable[int]) -> str:
        return ", ".join(sorted(map(self.person, ids), key=str.casefold))

    def room(self, key: bytes) -> str:
        if (people := self._state.directs.people.get(key)) is not None:
            return self.people(people)
        return self._state.room_settings.get(key).title or f"#{key.decode()}"

    def kind_of_room(self, key: bytes) -> str:
        if key in self._state.directs.people:
            return self._words.t("Direct messages")
        return self._words.t("Private room") if key in self._state.access.rooms else self._words.t("Public room")

    def local(self, time_ms: int) -> datetime:
        # Stay a day below the latest time, or a zone's offset could reach the year 10000.
        return datetime.fromtimestamp(min(time_ms, TIME_MAX_MS - _DAY_MS) // 1000, self._audience.zone)

    def day(self, time_ms: int) -> str:
        return self.local(time_ms).date().isoformat()

    def time(self, time_ms: int, *, on_day: str = "") -> str:
        """Format a time like `2027-01-31 09:30`, without the date if that is `on_day`."""
        local = self.local(time_ms)
        return f"{local.date()} {local.hour:02}:{local.minute:02}".removeprefix(f"{on_day} ")

    def time_html(self, time_ms: int, *, on_day: str = "") -> str:
        exact, shown = rfc3339(time_ms).decode(), self.time(time_ms, on_day=on_day)
        return f'<time dir="ltr" datetime="{exact}" title="{self.local(time_ms).isoformat(" ")}">{shown}</time>'


def isolated_html(text: str) -> str:
    return f"<bdi>{as_html(text)}</bdi>"


class Slot(NamedTuple):
    """A value that leaves its placeholder in a translated sentence, for `sentence_html` to fill."""

    name: str

    def __str__(self) -> str:
        return f"{{{self.name}}}"


def sentence_html(sentence: str, **values: str) -> str:
    """Return a translated sentence whose placeholders are still in it, with these pieces of HTML in their places."""
    return re.sub(PLACEHOLDER, lambda found: values.get(found[1], found[0]), as_html(sentence))
