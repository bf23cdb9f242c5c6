"""*Nudges*: reminders to those who have not yet confirmed a message or voted in a poll (kind 140).

One entry asks for a nudge, so it outlasts the node that was asked, and the log's order decides between two clicks. The
leader then writes to the people in the order of their IDs, and notes its progress (`server/jobs/timer/nudges.py`).

The limits below are not settings: nodes with different values would diverge.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    Exported,
    MessageDeleted,
    MessageMoved,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    TimeSetBack,
)
from raftchat.chat.journal import Journal
from raftchat.chat.part import Part, command, on
from raftchat.chat.rooms.settings import may_announce
from raftchat.chat.values import Natural, Positive, Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_NUDGE = 140
PAUSE_MIN_MS = 3_600_000
"""The least time between two nudges about one message."""
PER_DAY_MAX = 10
"""The most nudges that one account can ask for in 24 hours. Each may be a direct message to the whole team."""
_DAY_MS = 86_400_000


class NudgeAct(Requested, tag_field="Act"):
    kind, in_room = KIND_NUDGE, True


class Begin(NudgeAct, tag="begin"):
    """The proposer checks that the message was posted to the entry's room, and that it asks for an answer."""

    id: Positive
    """Of the message."""
    by: Positive
    is_author: bool = False
    """Whether `by` wrote the message. If not, it must own the room or be an administrator."""


class Sent(NudgeAct, tag="sent"):
    """The leader has written to some more people."""

    id: Positive
    entry: Positive
    """The entry that began the nudge."""
    up_to: Natural = 0
    """The ID of the last account that it has dealt with. 0: it has finished."""


class Nudge(NamedTuple):
    key: bytes
    entry: int
    by: int
    time_ms: int
    up_to: int = 0
    is_finished: bool = False

    def bars_another(self, now_ms: float) -> bool:
        """Whether it is too early for the next nudge about this message."""
        return not self.is_finished or now_ms < self.time_ms + PAUSE_MIN_MS


_STORED = tuple[
    list[tuple[Positive, str, Positive, Positive, Natural, Natural, bool]], list[tuple[Positive, list[Natural]]]
]


class Nudges(Part):
    member = "Nudges"
    # An export has the reminders that were sent. The leader checks who may read a room when it writes to them.
    unaffected_by = (ReadersChanged, RoomRemoved, Exported)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.latest: dict[int, Nudge] = {}
        """By the ID of the message, oldest first. After a day, the next nudge removes one that has finished."""
        self._times_ms: dict[int, list[int]] = {}
        """When each account asked for nudges. Apart from `latest`, so that deleting a message gives back none."""

    def __bool__(self) -> bool:
        return bool(self.latest or self._times_ms)

    def messages(self) -> Iterable[tuple[int, bytes]]:
        return ((id, nudge.key) for id, nudge in self.latest.items())

    @command(KIND_NUDGE, since_level=7, may_change_rights=False, needs_space=True)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given = NudgeAct.parse(entry)
        if isinstance(given, Begin):
            return self._begin(state, entry, given)
        assert isinstance(given, Sent)
        if (nudge := self.latest.get(given.id)) and nudge.entry == given.entry and not nudge.is_finished:
            self.latest[given.id] = nudge._replace(up_to=max(nudge.up_to, given.up_to), is_finished=not given.up_to)
        return None

    def _begin(self, state: ChatState, entry: Entry, given: Begin) -> str | None:
        key, now_ms, account = entry.key, entry.time_ms, state.accounts.by_id.get(given.by)
        if account is None or state.accounts.session_ended(given.session, now_ms):
            return "token_invalid"
        if not state.may_be_live(key, given.id) or not state.may_read(given.by, key):
            return "message_not_found"
        if not (given.is_author or may_announce(state, key, account)):
            return "not_asker"
        if state.room_settings.is_archived(key):
            return "room_archived"
        if (last := self.latest.get(given.id)) and last.bars_another(now_ms):
            return "reminded_recently"
        if sum(now_ms < time_ms + _DAY_MS for time_ms in self._times_ms.get(given.by, ())) >= PER_DAY_MAX:
            return "reminded_too_often"
        self._forget_before(now_ms - _DAY_MS)
        self.latest.pop(given.id, None)
        self.latest[given.id] = Nudge(key, entry.index, given.by, now_ms)
        self._times_ms.setdefault(given.by, []).append(now_ms)
        return None

    def _forget_before(self, time_ms: int) -> None:
        self._forget(lambda id, nudge: nudge.is_finished and nudge.time_ms <= time_ms)
        recent = ((account, [each for each in times if each > time_ms]) for account, times in self._times_ms.items())
        self._times_ms = {account: times for account, times in recent if times}

    def _forget(self, is_gone: Callable[[int, Nudge], bool]) -> None:
        self.latest = {id: nudge for id, nudge in self.latest.items() if not is_gone(id, nudge)}

    @on(MessageMoved)
    def _carry(self, state: ChatState, moved: MessageMoved) -> None:
        if moved.id in self.latest:
            self.latest[moved.id] = self.latest[moved.id]._replace(key=moved.target)
            self.latest = {moved.copy if id == moved.id else id: nudge for id, nudge in self.latest.items()}

    @on(MessageDeleted)
    def _forget_message(self, state: ChatState, deleted: MessageDeleted) -> None:
        self.latest.pop(deleted.id, None)

    @on(MessagesRemoved)
    def _forget_removed(self, state: ChatState, removed: MessagesRemoved) -> None:
        self._forget(lambda id, nudge: removed.includes(nudge.key, id))

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self._forget(lambda id, nudge: nudge.by == deleted.account)
        self._times_ms.pop(deleted.account, None)

    @on(Restored)
    def _stop_sending(self, state: ChatState, restored: Restored) -> None:
        """The people may have confirmed since the copy, and a trial of a backup must write to nobody."""
        self._forget(lambda id, nudge: not nudge.is_finished)

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        self.latest = {id: nudge._replace(time_ms=back.past(nudge.time_ms)) for id, nudge in self.latest.items()}
        self._times_ms = {account: list(map(back.past, times)) for account, times in self._times_ms.items()}

    def to_json(self) -> Any:
        latest = [(id, nudge.key.decode(), *nudge[1:]) for id, nudge in self.latest.items()]
        return latest, sorted(self._times_ms.items())

    def load(self, value: Any, state: ChatState) -> None:
        latest, times_ms = msgspec.convert(value, _STORED)
        self.latest = {row[0]: Nudge(row[1].encode(), *row[2:]) for row in latest}
        self._times_ms = dict(times_ms)
