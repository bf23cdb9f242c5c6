"""An account's language and choices of notifications (kind 71): keywords, the default for rooms, muted rooms, sound.

Does not know how keywords are found in a text (`search/keywords.py`). That depends on Python's version of Unicode, so
no state may follow from it.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, Annotated, Any, Literal, NamedTuple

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
from raftchat.chat.values import Omittable, Positive, Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_PREFERENCES = 71
KEYWORDS_MAX = 50
KEYWORD_MAX_CHARACTERS = 50
MEMBERS = ("Keywords", "Notify", "NameInMuted", "Sound", "Language", "BrowserLanguage")
"""The JSON names of these choices, in `/me/settings` and in an export."""
LANGUAGE_TAG = "([a-z]{2,3}(-[A-Za-z0-9]{1,8}){0,4})?"
"""A BCP 47 tag, or nothing. Only its form is checked, because nodes may have different catalogs."""

Notify = Literal["all", "mentions", "nothing"]
Sound = Literal["system", "chime", "none"]
_Language = Annotated[str, msgspec.Meta(pattern=rf"\A{LANGUAGE_TAG}\Z")]
_Text = Annotated[str, msgspec.Meta(min_length=1, max_length=KEYWORD_MAX_CHARACTERS)]


class Choices(NamedTuple):
    """What one account wants to be notified of, and how."""

    keywords: tuple[tuple[str, int], ...] = ()
    """The keywords, each with the index of the entry that added it. A keyword counts only in later messages."""
    notify: Notify = "mentions"
    """Which messages notify in a room that has no choice of its own. It does not apply to direct rooms."""
    name_in_muted: bool = False
    sound: Sound = "system"
    language: str = ""
    browser_language: str = ""
    """The language that the web client has reported. It applies while none is chosen."""

    def to_json(self) -> dict[str, Any]:
        """Return those of `MEMBERS` that differ from the defaults."""
        shown = zip(MEMBERS, ([text for text, _ in self.keywords], *self[1:]), strict=True)
        return {name: value for at, (name, value) in enumerate(shown) if self[at] != DEFAULTS[at]}


DEFAULTS = Choices()


class SetPreferences(Requested):
    """Change an account's choices of notifications. None leaves a value as it is."""

    kind = KIND_PREFERENCES
    by: Positive
    keywords: Omittable[Annotated[list[_Text], msgspec.Meta(max_length=KEYWORDS_MAX)]] = None
    notify: Omittable[Notify] = None
    name_in_muted: Omittable[bool] = None
    sound: Omittable[Sound] = None
    language: Omittable[_Language] = None
    browser_language: Omittable[_Language] = None


def _looks_like_preferences(key_size: int, body: bytes) -> bool:
    return key_size == 0 and any(b',"%b":' % name.encode() in body for name in MEMBERS)


class PreferencesChanged(NamedTuple):
    """An event: an account has set its choices of notifications."""

    account: int


class Preferences(Part):
    member = "Preferences"
    unaffected_by = (ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved, Restored)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.by_account: dict[int, Choices] = {}
        self.hear_all: set[int] = set()
        """The accounts whose default for rooms is `all`."""
        self.revision = 0
        """How often anybody's choices have changed in this process. Caches compare it to see that they are stale."""

    def __len__(self) -> int:
        return len(self.by_account)

    def of(self, account: int) -> Choices:
        return self.by_account.get(account, DEFAULTS)

    @command(
        KIND_PREFERENCES,
        may_change_rights=False,
        needs_space=True,
        dispensable_if=_looks_like_preferences,
    )
    def _set(self, state: ChatState, entry: Entry) -> str | None:
        given = SetPreferences.parse(entry)
        if given.by not in state.accounts.by_id or state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        old = self.of(given.by)
        changes = {name: value for name in Choices._fields if (value := getattr(given, name)) is not None}
        if given.keywords is not None:
            added = dict(old.keywords)
            changes["keywords"] = tuple({text: added.get(text, entry.index) for text in given.keywords}.items())
        self._store(given.by, old._replace(**changes))
        self._journal.note(PreferencesChanged(given.by))
        return None

    def _store(self, account: int, choices: Choices) -> None:
        self.revision += 1
        self.by_account[account] = choices
        if choices == DEFAULTS:
            del self.by_account[account]
        if choices.notify == "all":
            self.hear_all.add(account)
        else:
            self.hear_all.discard(account)

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self._store(deleted.account, DEFAULTS)

    @on(AccountExported)
    def _export(self, state: ChatState, exported: AccountExported) -> None:
        if exported.is_whole:
            exported.line.update(self.of(exported.account).to_json())

    def to_json(self) -> Iterable[Any]:
        return ((account, *self.by_account[account]) for account in in_order(self.by_account))

    def load(self, value: Any, state: ChatState) -> None:
        for account, *choices in value:
            self._store(msgspec.convert(account, int), msgspec.convert(choices, Choices))
