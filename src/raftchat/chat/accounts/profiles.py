"""What an account tells about its person (kind 35): display name, title, status, e-mail address and time zone.

The account's name stays the one that logs in, is mentioned and signs a message. Display names need not be unique.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, Annotated, Any, NamedTuple

import msgspec

from raftchat.chat.accounts import profile_texts as texts
from raftchat.chat.commands import Command
from raftchat.chat.entries import Entry
from raftchat.chat.errors import Refused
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
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Omittable, Positive, Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_PROFILE = 35


class Profile(NamedTuple):
    """An empty text is one that is not set."""

    display_name: str = ""
    title: str = ""
    status: str = ""
    email: str = ""
    """Only its owner and administrators may see it."""
    time_zone: str = ""


NO_PROFILE = Profile()
MEMBERS = ("DisplayName", "Title", "Status", "Email", "TimeZone")
"""The names of a profile's fields in JSON."""


class SetProfile(Requested):
    kind = KIND_PROFILE
    account: Positive
    display_name: Omittable[str] = None
    title: Omittable[str] = None
    status: Omittable[str] = None
    email: Omittable[str] = None
    time_zone: Omittable[str] = None
    status_until_ms: Omittable[Annotated[int, msgspec.Meta(ge=0, lt=1 << 48)]] = None
    """When the status ends. 0: never. A new status without this field has no end either."""


def set_profile(
    account: int,
    *,
    display_name: str | None = None,
    title: str | None = None,
    status: str | None = None,
    email: str | None = None,
    time_zone: str | None = None,
    status_until_ms: int | None = None,
) -> Command:
    """None leaves a text as it is, and an empty one removes it. The caller checks who may change this profile.

    Raises Refused `profile_too_long`, `profile_character`, `email_invalid`, `time_zone_unknown`; but never for what the
    `fitted_…` functions of `profile_texts.py` return.
    """
    if email and texts.fitted_email(email) != email:
        raise Refused("email_invalid", "Email must be an address such as name@example.org.")
    if time_zone and not texts.fitted_time_zone(time_zone):
        raise Refused("time_zone_unknown", "TimeZone must be the name of an IANA time zone, such as Europe/Berlin.")
    return SetProfile(
        account,
        display_name and texts.checked(display_name, "DisplayName", texts.DISPLAY_NAME_MAX),
        title and texts.checked(title, "Title", texts.TITLE_MAX),
        status and texts.checked(status, "Status", texts.STATUS_MAX),
        email,
        time_zone,
        status_until_ms,
    ).command()


def fitted(foreign: Profile) -> Profile:
    """Any texts, from an import or a provider of logins, as ones that `set_profile` takes."""
    return Profile(
        texts.fitted_name(foreign.display_name),
        texts.fitted_title(foreign.title),
        texts.fitted_title(foreign.status),
        texts.fitted_email(foreign.email),
        texts.fitted_time_zone(foreign.time_zone),
    )


def _looks_like_profile(key_size: int, body: bytes) -> bool:
    return key_size == 0 and b'"Account":' in body and b'"Act":' not in body


class ProfileChanged(NamedTuple):
    """An event: a text of an account's profile changed."""

    account: int


class EmailChanged(NamedTuple):
    """An event: the address in an account's profile was replaced or removed."""

    account: int
    former: str
    entry: Entry


class EmailProved(NamedTuple):
    """An event: an account has used a link that was mailed to this address."""

    account: int
    email: str
    entry: Entry


class StatusSet(NamedTuple):
    """An event: an account set its status, or the end of it."""

    account: int
    until_ms: int


class Profiles(Part):
    member = "Profiles"
    unaffected_by = (ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved, Restored)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self._of: dict[int, Profile] = {}

    def __len__(self) -> int:
        return len(self._of)

    def of(self, account: int) -> Profile:
        return self._of.get(account, NO_PROFILE)

    def items(self) -> Iterable[tuple[int, Profile]]:
        return self._of.items()

    @command(KIND_PROFILE, may_change_rights=False, needs_space=True, dispensable_if=_looks_like_profile)
    def _set(self, state: ChatState, entry: Entry) -> str | None:
        given = SetProfile.parse(entry)
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if given.account not in state.accounts.by_id:
            return "account_not_found"
        self.set_email(state, entry, given.account, given.email)
        is_repeated = rules.REPEATED_STATUS_KEEPS_END.holds(state) and given.status == self.of(given.account).status
        self.change(given)
        if (given.status is not None and not is_repeated) or given.status_until_ms is not None:
            state.tell(StatusSet(given.account, given.status_until_ms or 0))
        return None

    def change(self, given: SetProfile) -> None:
        """For an account that exists. Other parts change the address by `set_email`."""
        before = self.of(given.account)
        after = before._replace(
            **{name: text for name in Profile._fields if (text := getattr(given, name)) is not None}
        )
        if after != before:
            self._of[given.account] = after
            if after == NO_PROFILE:
                del self._of[given.account]
            self._journal.note(ProfileChanged(given.account))

    def set_email(self, state: ChatState, entry: Entry, account: int, email: str | None) -> None:
        """Set the address, unless it is None, and tell the parts that rely on the former one."""
        former = self.of(account).email
        self.change(SetProfile(account, email=email))
        if former.casefold() not in ("", self.of(account).email.casefold()):
            state.tell(EmailChanged(account, former, entry))

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self._of.pop(deleted.account, None)

    @on(AccountExported)
    def _export(self, state: ChatState, exported: AccountExported) -> None:
        profile = self.of(exported.account)
        shown = profile if exported.is_whole else profile._replace(email="")
        exported.line.update((member, text) for member, text in zip(MEMBERS, shown, strict=True) if text)

    def to_json(self) -> Iterable[Any]:
        return ((account, *self._of[account]) for account in in_order(self._of))

    def load(self, value: Any, state: ChatState) -> None:
        for account, *profile in msgspec.convert(value, list[tuple[int, str, str, str, str, str]]):
            if account not in state.accounts.by_id:
                raise ValueError(f"not a chat state: a profile belongs to the unknown account {account}")
            self._of[account] = Profile(*profile)
