"""Usage statistics: each person's last active day, and the active people and messages of each month (UTC).

A person is *active* when they log in, or read, join or leave a room, since that writes an entry anyway. Posts cost
nothing here: the rooms count them, and the first activity of a month notes where that count stands. So what programs
post before then counts for the month before. An import sets everything by kind 181.
"""

from __future__ import annotations

from datetime import date, timedelta
from typing import TYPE_CHECKING, Annotated, Any, NamedTuple

import msgspec

from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    OF_EVERY_PART,
    AccountDeleted,
    AccountExported,
    Exported,
    MessageMoved,
    TeamExported,
    TimeSetBack,
)
from raftchat.chat.journal import Journal
from raftchat.chat.long_json import in_order
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Natural, Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_IMPORT_USAGE = 181
_DAY_MS = 86_400_000
_EPOCH = date(1970, 1, 1)
_LAST_DAY = (date.max - _EPOCH).days

Day = Annotated[int, msgspec.Meta(ge=0, le=_LAST_DAY)]
"""Days since 1970."""
MonthName = Annotated[str, msgspec.Meta(pattern=r"\A[0-9]{4}-(0[1-9]|1[0-2])\Z")]
Count = Annotated[int, msgspec.Meta(ge=0, le=2**53)]


def day_of(time_ms: int) -> int:
    return min(time_ms // _DAY_MS, _LAST_DAY)


def day_text(day: int) -> str:
    """Format a day since 1970 like `2027-01-31`."""
    return (_EPOCH + timedelta(day)).isoformat()


def parse_day(text: str) -> int:
    """The inverse of `day_text`. Raises ValueError."""
    return msgspec.convert((date.fromisoformat(text) - _EPOCH).days, Day)


def month_of(day: int) -> str:
    """Return the month of a day since 1970, such as `2027-01`."""
    return day_text(day)[:7]


class Figures(NamedTuple):
    people: Count = 0
    """Those who were active."""
    messages: Count = 0


class ImportUsage(Value):
    """Sets the imported usage statistics, in place of what the import's own entries have counted."""

    kind = KIND_IMPORT_USAGE
    months: dict[MonthName, Figures]
    days: list[tuple[Natural, Day]]
    """Each account with its last active day."""


class _Stored(msgspec.Struct, rename="pascal", forbid_unknown_fields=True):
    months: dict[MonthName, Figures]
    days: list[tuple[Natural, Day]]
    counted: int


class Usage(Part):
    member = "Usage"
    unaffected_by = tuple(event for event in OF_EVERY_PART if event not in (AccountDeleted, Exported))

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.last_days: dict[int, int] = {}
        """By account. Not the time of day, which would tell an administrator when somebody reads."""
        self._months: dict[str, Figures] = {}
        """Oldest first. The last one lacks the messages beyond `_counted`."""
        self._counted = 0
        """How much of `Rooms.message_count` is in `_months`, or is older than they are."""

    def __bool__(self) -> bool:
        return bool(self._months or self.last_days)

    def months(self, state: ChatState) -> dict[str, Figures]:
        """Return the figures of each month in which somebody was active, oldest first."""
        if not self._months:
            return {}
        name, (people, messages) = next(reversed(self._months.items()))
        return self._months | {name: Figures(people, max(0, messages + state.rooms.message_count - self._counted))}

    def note_active(self, state: ChatState, account: int, time_ms: int) -> None:
        day, former = day_of(time_ms), self.last_days.get(account, -1)
        if day <= former or not rules.USAGE.holds(state) or state.accounts.by_id[account].is_bot:
            return
        self.last_days[account], month = day, month_of(day)
        if month > next(reversed(self._months), ""):
            self._replace_months(state, self.months(state) | {month: Figures()})
        if month in self._months and (former < 0 or month_of(former) < month):
            self._months[month] = self._months[month]._replace(people=self._months[month].people + 1)

    def note_removed(self, messages: int) -> None:
        """Keep removed messages counted in the month of their posting. Call it when `Rooms.message_count` falls."""
        if self._months:
            self._counted -= messages

    def _replace_months(self, state: ChatState, months: dict[str, Figures]) -> None:
        self._months = dict(sorted(months.items()))
        self._counted = state.rooms.message_count if months else 0

    @command(KIND_IMPORT_USAGE, since_level=rules.USAGE.since_level, may_change_rights=False)
    def _import(self, state: ChatState, entry: Entry) -> None:
        given = ImportUsage.parse(entry)
        self.last_days = {account: day for account, day in given.days if account in state.accounts.by_id}
        self._replace_months(state, given.months)

    @on(MessageMoved)
    def _skip_copy(self, state: ChatState, moved: MessageMoved) -> None:
        if self._months:
            self._counted += 1

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self.last_days.pop(deleted.account, None)

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        """After the clock was set back, move the activity that it had dated in the future to today and this month."""
        today, months = day_of(back.to_ms), self.months(state)
        self.last_days = {account: min(day, today) for account, day in self.last_days.items()}
        if next(reversed(months), "") > (present := month_of(today)):
            messages = sum(months.pop(name).messages for name in list(months) if name >= present)
            first_day = parse_day(f"{present}-01")
            people = sum(day >= first_day for day in self.last_days.values())
            self._replace_months(state, months | {present: Figures(people, messages)})

    @on(TeamExported)
    def _export_team(self, state: ChatState, exported: TeamExported) -> None:
        if exported.is_whole and self._months:
            exported.line["Usage"] = {name: list(figures) for name, figures in self.months(state).items()}

    @on(AccountExported)
    def _export_account(self, state: ChatState, exported: AccountExported) -> None:
        if exported.is_whole and exported.account in self.last_days:
            exported.line["LastActiveOn"] = day_text(self.last_days[exported.account])

    def to_json(self) -> dict[str, Any]:
        return {
            "Months": {name: list(figures) for name, figures in self._months.items()},
            "Days": ((account, self.last_days[account]) for account in in_order(self.last_days)),
            "Counted": self._counted,
        }

    def load(self, value: Any, state: ChatState) -> None:
        stored = msgspec.convert(value, _Stored)
        self._months, self.last_days, self._counted = stored.months, dict(stored.days), stored.counted
        if not self.last_days.keys() <= state.accounts.by_id.keys():
            raise ValueError("corrupt snapshot: activity of an unknown account")
