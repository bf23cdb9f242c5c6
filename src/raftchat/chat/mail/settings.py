"""The team's mail server, and how it is used (kind 108). Its password is outside the log (`server/core/mail/`)."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftchat.chat.accounts.alerts import Alert, Alerting
from raftchat.chat.accounts.grant_kinds import MAIL_SERVER_ID, GrantKind
from raftchat.chat.audit.record import AuditRecord, Values
from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART, Exported, Restored, TeamExported, TurnedOn
from raftchat.chat.journal import Journal
from raftchat.chat.part import Part, command, on
from raftchat.chat.rooms.lines import EVERYBODY, LineKind, account_key
from raftchat.chat.values import Filled, Omittable, Positive, Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_MAIL_SETTINGS = 108
DEFAULT_PER_MINUTE = 60
PER_MINUTE_MAX = 6000


class Settings(NamedTuple):
    url: str = ""
    """Without the password. Empty: mail is not set up."""
    secret: str = ""
    """The digest of the secret that holds the password. Empty after a restore."""
    sender: str = ""
    chat_url: str = ""
    """The web client's address, with which links begin."""
    is_chat_url_chosen: bool = False
    """False: it is the address at which an administrator set mail up, and yields to the nodes' own options."""
    is_on: bool = False
    has_texts: bool = True
    per_minute: int = DEFAULT_PER_MINUTE


class SettingsAct(Requested, tag_field="Act", kw_only=True):
    kind = KIND_MAIL_SETTINGS
    by: int
    """As `By.account`."""
    address: str = msgspec.field(name="From")


class SetMail(SettingsAct, tag="set"):
    """Has the fields of `Settings`. None leaves a value as it is."""

    salt: str
    """Only the first has an effect. An import gives none, because all nodes must write the same entry."""
    url: Omittable[Filled] = None
    secret: Omittable[Filled] = None
    sender: Omittable[Filled] = None
    chat_url: Omittable[Filled] = None
    is_chat_url_chosen: Omittable[bool] = None
    is_on: Omittable[bool] = None
    has_texts: Omittable[bool] = None
    per_minute: Omittable[Positive] = None


class RemoveMail(SettingsAct, tag="remove"):
    pass


class MailSettingsChanged(NamedTuple):
    """An event."""

    before: Settings


class MailSwitched(NamedTuple):
    """An event for the workers: mail was turned on or off."""


class MailSettings(Part):
    member = "MailSettings"
    unaffected_by = tuple(event for event in OF_EVERY_PART if event not in (Restored, Exported))

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.current = Settings()
        self.salt = ""
        """Makes the links that unsubscribe unguessable. It never changes, so those of old mails keep working."""
        self.first_index = 0
        """The entry in which an administrator first set mail up."""
        self.on_index = 0
        """The entry that last turned it on, other than after a suspension. No earlier message is mailed."""
        self.url_by = self.chat_url_by = 0
        """Who last changed these two settings, as `By.account`."""

    def __bool__(self) -> bool:
        return bool(self.salt or self.current.url or self.on_index or self.url_by or self.chat_url_by)

    @property
    def is_on(self) -> bool:
        return self.current.is_on

    def is_suspended(self, state: ChatState) -> bool:
        """Whether mail is off only until somebody confirms the server after a reset. What falls due meanwhile waits."""
        return bool(self.current.secret) and state.suspensions.has(GrantKind.MAIL_SERVER, MAIL_SERVER_ID)

    @command(KIND_MAIL_SETTINGS, may_change_rights=False)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given = SettingsAct.parse(entry)
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if not state.accounts.may_administer(given.by):
            return "forbidden"
        after = Settings()
        if isinstance(given, SetMail):
            changes = {name: value for name in Settings._fields if (value := getattr(given, name)) is not None}
            after = self.current._replace(**changes)
            if not (after.url and after.sender and after.chat_url) or (after.is_on and not after.secret):
                return "mail_off"  # Somebody has just removed the server.
            self._note_who(state, entry, given, after)
            if given.salt and not self.salt:
                self.salt, self.first_index = given.salt, entry.index
        self._change(state, entry, after)
        name = state.accounts.by_id[given.by].name if given.by in state.accounts.by_id else ""
        what, values = ("set mail", _shown(after)) if after.url else ("remove mail server", {})
        state.audit.append(AuditRecord(entry.index, entry.time_ms, name, given.address, what, after.url, values))
        return None

    def switch(self, state: ChatState, entry: Entry, *, is_on: bool) -> None:
        """Turn mail on or off. It must be set up."""
        self._change(state, entry, self.current._replace(is_on=is_on))

    def _change(self, state: ChatState, entry: Entry, after: Settings) -> None:
        was_suspended = self.is_suspended(state)
        before, self.current = self.current, after
        if after.is_on and not (before.is_on or was_suspended):
            self.on_index = entry.index
        if after.is_on != before.is_on:
            self._journal.note(MailSwitched())
        if after.is_on or not after.url:
            state.suspensions.lift(GrantKind.MAIL_SERVER, MAIL_SERVER_ID)
            state.tell(TurnedOn("mail"))
        state.tell(MailSettingsChanged(before))

    def _note_who(self, state: ChatState, entry: Entry, given: SetMail, after: Settings) -> None:
        """The server and the links' address both see reset links, so all administrators hear of a new one."""
        before = self.current
        self.url_by = self.url_by if after.url == before.url else given.by
        self.chat_url_by = self.chat_url_by if after.chat_url == before.chat_url else given.by
        is_new = (after.url, after.chat_url, True) != (before.url, before.chat_url, before.is_on)
        if after.is_on and is_new and (self.salt or state.accounts.admins > 1):
            state.tell(Alerting(0, Alert.MAIL_SERVER_SET, entry, given.address, f"{after.url} {after.chat_url}"))
        if after.is_on and after.has_texts and (after.url, True, True) != (before.url, before.is_on, before.has_texts):
            state.lines.add(state, account_key(EVERYBODY), entry, LineKind.MAIL_SERVER, given.by, as_admin=True)

    @on(Restored)
    def _fall_silent(self, state: ChatState, restored: Restored) -> None:
        """The copy may run beside its original, and has no password."""
        self.current = self.current._replace(is_on=False, secret="")

    @on(TeamExported)
    def _export(self, state: ChatState, exported: TeamExported) -> None:
        if exported.is_whole and self.current.url:
            shown = _shown(self.current) | {"URL": self.current.url, "AddressChosen": self.current.is_chat_url_chosen}
            exported.line["Mail"] = shown

    def to_json(self) -> Any:
        return [list(self.current), self.salt, self.first_index, self.on_index, self.url_by, self.chat_url_by]

    def load(self, value: Any, state: ChatState) -> None:
        stored = msgspec.convert(value, tuple[Settings, str, int, int, int, int])
        self.current, self.salt, self.first_index, self.on_index, self.url_by, self.chat_url_by = stored


def _shown(settings: Settings) -> Values:
    return {
        "From": settings.sender,
        "Address": settings.chat_url,
        "On": settings.is_on,
        "Texts": settings.has_texts,
        "PerMinute": settings.per_minute,
    }
