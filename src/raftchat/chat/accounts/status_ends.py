"""When each account's status ends. The first `TimePassed` from then on removes the status from the profile."""

from __future__ import annotations

from math import inf
from typing import TYPE_CHECKING, Any

import msgspec

from raftchat.chat.accounts.profiles import ProfileChanged, SetProfile, StatusSet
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
from raftchat.chat.part import Part, on
from raftchat.chat.schedule.clock import TimePassed
from raftchat.chat.values import Positive
from raftchat.common.units import rfc3339

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState


class StatusEnds(Part):
    member = "StatusEnds"
    unaffected_by = (ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved, Restored)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self._ms: dict[int, int] = {}
        """Log time, by account."""

    def __bool__(self) -> bool:
        return bool(self._ms)

    @property
    def next_ms(self) -> float:
        return min(self._ms.values(), default=inf)

    def text_of(self, account: int) -> str:
        """In RFC 3339. Empty if the status has no end."""
        return rfc3339(self._ms[account]).decode() if account in self._ms else ""

    @on(StatusSet)
    def _set(self, state: ChatState, given: StatusSet) -> None:
        before = self._ms.pop(given.account, None)
        if given.until_ms and state.profiles.of(given.account).status:
            self._ms[given.account] = given.until_ms
        if self._ms.get(given.account) != before:
            self._journal.note(ProfileChanged(given.account))

    @on(TimePassed)
    def _end(self, state: ChatState, passed: TimePassed) -> None:
        for account in [account for account, until_ms in self._ms.items() if until_ms <= passed.time_ms]:
            del self._ms[account]
            state.profiles.change(SetProfile(account, status=""))

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self._ms.pop(deleted.account, None)

    @on(AccountExported)
    def _export(self, state: ChatState, exported: AccountExported) -> None:
        exported.line["StatusUntil"] = self.text_of(exported.account)

    def to_json(self) -> Any:
        return sorted(self._ms.items())

    def load(self, value: Any, state: ChatState) -> None:
        self._ms = dict(msgspec.convert(value, list[tuple[Positive, Positive]]))
