"""Each person's settings (kind 71). `chat/settings/` declares them.

Does not know how keywords are found in a text (`search/keywords.py`). That depends on Python's version of Unicode, so
no state may follow from it.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    AccountExported,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
)
from raftchat.chat.journal import Journal
from raftchat.chat.long_json import in_order
from raftchat.chat.part import Part, command, on
from raftchat.chat.settings.declared import PersonSettings
from raftchat.chat.settings.setting import Change, with_settings
from raftchat.chat.values import Positive

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_PERSON_SETTINGS = 71
_COLUMNS = ("Keywords", "Notify", "NameInMuted", "Sound", "Language", "BrowserLanguage")
"""The settings that have places of their own in a snapshot's row."""
DEFAULT = PersonSettings()

_Keywords = tuple[tuple[str, int], ...]


@with_settings(PersonSettings.fields().values())
class ChangePersonSettings(Change):
    kind = KIND_PERSON_SETTINGS
    by: Positive


def _looks_like_settings(key_size: int, body: bytes) -> bool:
    return key_size == 0 and any(b',"%b":' % name.encode() in body for name in PersonSettings.fields())


class PersonSettingsChanged(NamedTuple):
    """An event."""

    account: int


class SettingsOfPeople(Part):
    member = "Preferences"
    unaffected_by = (ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved, Restored)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.by_account: dict[int, PersonSettings] = {}
        self._keywords: dict[int, _Keywords] = {}
        self.hear_all: set[int] = set()
        """The accounts whose default for rooms is `all`."""
        self.revision = 0
        """How often anybody's settings have changed in this process. Caches compare it to see that they are stale."""

    def __len__(self) -> int:
        return len(self.by_account)

    def of(self, account: int) -> PersonSettings:
        return self.by_account.get(account, DEFAULT)

    def keywords_of(self, account: int) -> _Keywords:
        """Return each keyword with the index of the entry that added it. It counts only in later messages."""
        return self._keywords.get(account, ())

    @command(
        KIND_PERSON_SETTINGS,
        may_change_rights=False,
        needs_space=True,
        dispensable_if=_looks_like_settings,
    )
    def _change(self, state: ChatState, entry: Entry) -> str | None:
        given = ChangePersonSettings.parse(entry)
        if given.by not in state.accounts.by_id or state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        new, added = self.of(given.by).changed_by(given.values()), dict(self.keywords_of(given.by))
        self._store(given.by, new, tuple({text: added.get(text, entry.index) for text in new.keywords}.items()))
        self._journal.note(PersonSettingsChanged(given.by))
        return None

    def _store(self, account: int, settings: PersonSettings, keywords: _Keywords) -> None:
        self.revision += 1
        self.by_account[account] = msgspec.structs.replace(settings, keywords=tuple(text for text, _ in keywords))
        self._keywords[account] = keywords
        if self.by_account[account] == DEFAULT:
            del self.by_account[account], self._keywords[account]
        (self.hear_all.add if settings.notify == "all" else self.hear_all.discard)(account)

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self._store(deleted.account, DEFAULT, ())

    @on(AccountExported)
    def _export(self, state: ChatState, exported: AccountExported) -> None:
        if exported.is_whole:
            exported.line.update(self.of(exported.account).chosen())

    def to_json(self) -> Iterable[Any]:
        for account in in_order(self.by_account):
            _, *others = self.by_account[account].to_row(_COLUMNS)
            yield account, self._keywords[account], *others

    def load(self, value: Any, state: ChatState) -> None:
        for account, keywords, *others in value:
            settings = PersonSettings.from_row(_COLUMNS, ((), *others))
            self._store(msgspec.convert(account, int), settings, msgspec.convert(keywords, _Keywords))
