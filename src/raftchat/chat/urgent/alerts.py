"""The alerts that have rung through each incoming hook (kind 135).

A monitor sends an alert again with each change of its group, and whenever it flaps. That must not ring again.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, Annotated, Any

from msgspec import Meta, convert

from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    Exported,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    TimeSetBack,
)
from raftchat.chat.journal import Journal
from raftchat.chat.part import Part, command, on
from raftchat.chat.urgent.limits import HOUR_MS, PEOPLE_MAX
from raftchat.chat.values import Natural, Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_ALERTS_RANG = 135
SILENT_MS = 4 * HOUR_MS
"""How long an alert that has rung does not ring again. It is Alertmanager's default `repeat_interval`."""
ALERTS_MAX = 1_000
"""Of one request. Further ones count as known."""
_KEPT_MAX = 20_000
NOT_URGENT = {
    "repeated": f"it has rung in the last {SILENT_MS // HOUR_MS} hours",
    "no_group": "its group is gone, or has nobody who reads this room",
    "large_group": f"its group has more than {PEOPLE_MAX} people",
    "limit": "too many urgent messages were sent",
}
"""The values of a message's `NotUrgent`, and their meanings."""


class AlertsRang(Value):
    kind = KIND_ALERTS_RANG
    alerts: Annotated[list[Natural], Meta(max_length=ALERTS_MAX)]
    """For each alert, a hash of its labels, its people and its hook's secret, which reveals none of them."""


def _looks_like_alerts(key_size: int, body: bytes) -> bool:
    return key_size == 0 and body.startswith(b'{"Alerts":[')


class RungAlerts(Part):
    member = "RungAlerts"
    # The hashes name no room and no account.
    unaffected_by = (AccountDeleted, ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved, Exported)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self._rang_ms: dict[int, int] = {}
        """By hash, the oldest first."""

    def __bool__(self) -> bool:
        return bool(self._rang_ms)

    def new_among(self, alerts: Iterable[int], time_ms: float) -> list[int]:
        return [each for each in alerts if each not in self._rang_ms or time_ms >= self._rang_ms[each] + SILENT_MS]

    @command(KIND_ALERTS_RANG, since_level=7, may_change_rights=False, dispensable_if=_looks_like_alerts)
    def _note(self, state: ChatState, entry: Entry) -> None:
        new = self.new_among(AlertsRang.parse(entry).alerts, entry.time_ms)
        kept = [pair for pair in self._rang_ms.items() if entry.time_ms < pair[1] + SILENT_MS]
        self._rang_ms = dict([*kept, *((each, entry.time_ms) for each in new)][-_KEPT_MAX:])

    @on(Restored)
    def _forget_all(self, state: ChatState, restored: Restored) -> None:
        """The restored cluster has rung nobody, so an alert that still fires may ring."""
        self._rang_ms = {}

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        self._rang_ms = {alert: back.shifted(time_ms) for alert, time_ms in self._rang_ms.items()}

    def to_json(self) -> Iterable[Any]:
        return [*self._rang_ms.items()]

    def load(self, value: Any, state: ChatState) -> None:
        self._rang_ms = dict(convert(value, list[tuple[Natural, Natural]]))
