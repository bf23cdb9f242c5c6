"""When an account wants nothing to ring (kind 45): the same hours of each day, whole days, and a pause."""

from __future__ import annotations

from collections.abc import Iterable
from datetime import datetime
from typing import TYPE_CHECKING, Annotated, Any, NamedTuple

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
from raftchat.chat.time_zones import zone_named
from raftchat.chat.values import Natural, Omittable, Positive, Requested
from raftchat.common.units import rfc3339

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_QUIET = 45
DAYS = ("monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday")
TIME_OF_DAY = "([01][0-9]|2[0-3]):[0-5][0-9]"
_TimeOfDay = Annotated[str, msgspec.Meta(pattern=rf"\A({TIME_OF_DAY})?\Z")]
_Days = Annotated[int, msgspec.Meta(ge=0, lt=1 << len(DAYS))]


def day_bits(days: Iterable[str]) -> int:
    """Raises ValueError for a name that is not in `DAYS`."""
    return sum({1 << DAYS.index(day) for day in days})


class Quiet(NamedTuple):
    quiet_from: _TimeOfDay = ""
    """Such as `19:00`, in the account's time zone. There are no quiet hours unless both ends are set."""
    quiet_to: _TimeOfDay = ""
    paused_until_ms: int = 0
    quiet_days: _Days = 0
    """As from `day_bits`."""

    @property
    def day_names(self) -> list[str]:
        return [day for number, day in enumerate(DAYS) if self.quiet_days >> number & 1]

    def covers(self, time_ms: int, time_zone: str) -> bool:
        if time_ms < self.paused_until_ms:
            return True
        has_hours = bool(self.quiet_from and self.quiet_to)
        if not (has_hours or self.quiet_days):
            return False
        local = datetime.fromtimestamp(time_ms / 1000, zone_named(time_zone))
        if (is_quiet_day := DAYS[local.weekday()] in self.day_names) or not has_hours:
            return is_quiet_day
        now = local.strftime("%H:%M")
        if self.quiet_from <= self.quiet_to:
            return self.quiet_from <= now < self.quiet_to
        return not self.quiet_to <= now < self.quiet_from


NEVER = Quiet()


class SetQuiet(Requested):
    """None leaves a value as it is."""

    kind = KIND_QUIET
    by: Positive
    quiet_from: Omittable[_TimeOfDay] = None
    quiet_to: Omittable[_TimeOfDay] = None
    paused_until_ms: Omittable[Natural] = None
    quiet_days: Omittable[_Days] = None


def _looks_like_quiet(key_size: int, body: bytes) -> bool:
    return key_size == 0 and (b'"Quiet' in body or b'"PausedUntilMs":' in body)


class QuietChanged(NamedTuple):
    """An event."""

    account: int


class QuietTimes(Part):
    member = "Quiet"
    unaffected_by = (ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved, Restored)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self._of: dict[int, Quiet] = {}

    def __len__(self) -> int:
        return len(self._of)

    def of(self, account: int) -> Quiet:
        return self._of.get(account, NEVER)

    @command(KIND_QUIET, may_change_rights=False, needs_space=True, dispensable_if=_looks_like_quiet)
    def _set(self, state: ChatState, entry: Entry) -> str | None:
        given = SetQuiet.parse(entry)
        if given.by not in state.accounts.by_id or state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        changes = {name: value for name in Quiet._fields if (value := getattr(given, name)) is not None}
        self._of[given.by] = self.of(given.by)._replace(**changes)
        if self._of[given.by] == NEVER:
            del self._of[given.by]
        self._journal.note(QuietChanged(given.by))
        return None

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self._of.pop(deleted.account, None)

    @on(AccountExported)
    def _export(self, state: ChatState, exported: AccountExported) -> None:
        quiet = self.of(exported.account)
        if exported.is_whole and quiet.quiet_from and quiet.quiet_to:
            exported.line.update(QuietFrom=quiet.quiet_from, QuietTo=quiet.quiet_to)
        if exported.is_whole:
            exported.line["QuietDays"] = quiet.day_names
        if exported.is_whole and quiet.paused_until_ms > state.applied_time_ms:
            exported.line["PausedUntil"] = rfc3339(quiet.paused_until_ms).decode()

    def to_json(self) -> Iterable[Any]:
        for account in in_order(self._of):
            quiet = self._of[account]
            yield account, *(quiet if quiet.quiet_days else quiet[:-1])  # Others keep the bytes that older nodes write.

    def load(self, value: Any, state: ChatState) -> None:
        for account, *quiet in value:
            self._of[msgspec.convert(account, int)] = msgspec.convert(quiet, Quiet)
