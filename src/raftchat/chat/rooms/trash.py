"""Rooms that were deleted, and that an administrator can restore for some days (kind 58).

A room in the trash is a private room without members, so everything that hides a private room hides it. No part is told
that its readers have changed. So stars, read marks, hooks and saved messages stay until the room is removed. Who gets
the room back can change meanwhile: by an administrator, or by an invite.

A restore gives each room its whole time again. The restored state must be the same on all nodes, so it only marks the
rooms as undated, and the leader dates them once it trusts its clock (`server/jobs/trash_expiry.py`).

The limit below is not a setting: nodes with different values would diverge.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftchat.chat import principals
from raftchat.chat.audit.record import AuditRecord, Values
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    Dismissed,
    EntriesLost,
    Exported,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    TimeSetBack,
)
from raftchat.chat.journal import Journal
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.rooms.access import Member
from raftchat.chat.rooms.lines import LineKind
from raftchat.chat.values import Natural, Positive, Value
from raftchat.common.units import TIME_MAX_MS

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_TRASH = 58
KEPT_MS = 7 * 86_400_000
"""A room stays in the trash this long, by log time."""
UNDATED = -1
"""As a room's end: its time in the trash has not begun yet."""
PAUSED = -2
"""The `until_ms` of a room that stays until an administrator decides, after a takeover or a restore."""
NO_END_MS = TIME_MAX_MS


class TrashAct(Value, tag_field="Act"):
    kind, in_room = KIND_TRASH, True


class TrashRoom(TrashAct, tag="trash"):
    by: int
    """As `By.account`."""


class RestoreRoom(TrashAct, tag="restore"):
    pass


class ExpireRoom(TrashAct, tag="expire"):
    """Removes the room if its time is up. The time of an undated room begins with this entry."""


class Trashed(NamedTuple):
    time_ms: Natural
    """Log time."""
    by: int
    members: dict[Positive, Member] | None
    """None: the room was public."""
    until_ms: int = 0
    """0: `KEPT_MS` after `time_ms`. After a restore or an upgrade: UNDATED, the new end, or NO_END_MS.
    After a takeover or a restore: PAUSED."""

    @property
    def expires_ms(self) -> int:
        return NO_END_MS if self.until_ms == PAUSED else self.until_ms or self.time_ms + KEPT_MS


def message_count(state: ChatState, key: bytes) -> int:
    """How many messages the room has, without deleted ones."""
    return 0 if (room := state.room(key)) is None else room.count - state.changes.deleted_in(key)


class Trash(Part):
    member = "Trash"
    # An export leaves out every private room without members.
    unaffected_by = (ReadersChanged, MessageDeleted, MessagesRemoved, Exported)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.rooms: dict[bytes, Trashed] = {}
        """By key, oldest first."""

    def __len__(self) -> int:
        return len(self.rooms)

    def refusal(self, state: ChatState, key: bytes) -> str | None:
        """Why that room cannot go into the trash. None also if it is there."""
        if key in state.directs.people:
            return "room_direct"
        is_set_up = key in state.policies.rooms or key in state.room_settings.of
        exists = (state.is_listed(key) or is_set_up) and not state.access.is_vacant(key)
        return None if exists or key in self.rooms else "room_not_found"

    def would_be_unlisted(self, state: ChatState, key: bytes) -> bool:
        """Whether it is a public room in the trash that only its entry there keeps listed."""
        return self.holds_public(key) and key not in state.rooms and key not in state.my_rooms.created

    def holds_public(self, key: bytes) -> bool:
        return key in self.rooms and self.rooms[key].members is None

    def gives_back(self, state: ChatState, account: int, key: bytes) -> bool:
        """Whether the room is in the trash, and the account could read it once it is restored."""
        if (trashed := self.rooms.get(key)) is None:
            return False
        readers = trashed.members
        return key in state.externals.rooms.get(account, (key,)) if readers is None else account in readers

    def changeable_members(self, state: ChatState, key: bytes) -> dict[int, Member] | None:
        """Return a trashed private room's members, to change in place. None for other rooms, or below level 5."""
        return self.rooms[key].members if key in self.rooms and rules.TRASH_CHANGES.holds(state) else None

    def is_changeable_public(self, state: ChatState, key: bytes) -> bool:
        """Whether it is a public room in the trash, and can gain and lose people there."""
        return rules.TRASH_CHANGES.holds(state) and self.holds_public(key)

    def only_of(self, account: int) -> list[bytes]:
        """The private rooms whose only member is this account."""
        return [key for key, trashed in self.rooms.items() if trashed.members and trashed.members.keys() == {account}]

    @command(KIND_TRASH)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        key, given, trashed = entry.key, TrashAct.parse(entry), self.rooms.get(entry.key)
        latest_ms = state.time_corrections.latest_ms(entry.time_ms)
        if isinstance(given, TrashRoom):
            if (refusal := self.refusal(state, key)) is None and trashed is None:
                state.signs.note_loss(state, key, entry, given.by)
                until_ms = 0 if latest_ms == entry.time_ms else latest_ms + KEPT_MS
                self.rooms[key] = Trashed(entry.time_ms, given.by, state.access.close(key, entry.time_ms), until_ms)
            return refusal
        if trashed is None:
            return "room_not_found"
        if isinstance(given, RestoreRoom):
            state.access.reopen(key, self.rooms.pop(key).members)
            if trashed.members:
                state.lines.add(
                    state, key, entry, LineKind.RESTORED, principals.manager_of(state, entry), as_admin=True
                )
        elif trashed.until_ms == UNDATED:
            self.rooms[key] = trashed._replace(until_ms=latest_ms + KEPT_MS)
        elif entry.time_ms >= trashed.expires_ms:
            lost: Values = {"Messages": message_count(state, key)}
            self.audit_removal(state, entry, "remove room at end of its time in trash", lost)
            state.rooms.remove(state, key)
        return None

    def audit_removal(self, state: ChatState, entry: Entry, what: str, values: Values) -> None:
        """Record that the entry, which nobody asked for, removes its room from the trash for good."""
        if rules.TRASH_CHANGES.holds(state):
            state.audit.append(AuditRecord(entry.index, entry.time_ms, "", "", what, entry.key.decode(), values))

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        for key, each in self.rooms.items():
            # Rooms that were deleted under the wrong clock get their full time in the trash again.
            if back.is_certain and back.to_ms + KEPT_MS < each.expires_ms <= back.from_ms + KEPT_MS:
                self.rooms[key] = each._replace(time_ms=back.past(each.time_ms), until_ms=back.to_ms + KEPT_MS)

    @on(Restored)
    def _keep_after_restore(self, state: ChatState, restored: Restored) -> None:
        if rules.TRASH_CHANGES.holds(state):
            self.keep_all(PAUSED if restored.keeps_retention else NO_END_MS)

    @on(EntriesLost)
    def _pause(self, state: ChatState, lost: EntriesLost) -> None:
        for key, trashed in self.rooms.items():
            if trashed.until_ms != NO_END_MS:
                self.rooms[key] = trashed._replace(until_ms=PAUSED)

    @on(Dismissed)
    def _resume(self, state: ChatState, dismissed: Dismissed) -> None:
        for key in self.paused() if dismissed.code == "paused_since_recover" else ():
            self.rooms[key] = self.rooms[key]._replace(until_ms=UNDATED)

    def paused(self) -> list[bytes]:
        return [key for key, trashed in self.rooms.items() if trashed.until_ms == PAUSED]

    def keep_all(self, until_ms: int) -> None:
        for key, trashed in self.rooms.items():
            self.rooms[key] = trashed._replace(until_ms=until_ms)

    @on(RoomRemoved)
    def _forget_room(self, state: ChatState, removed: RoomRemoved) -> None:
        """As after any removal, the name of a public room is free, and that of a private one stays closed."""
        if (trashed := self.rooms.pop(removed.key, None)) is not None and trashed.members is None:
            state.access.reopen(removed.key, None)

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        """A private room goes with its last member, as it would outside the trash."""
        for key, trashed in list(self.rooms.items()):
            if trashed.members and trashed.members.pop(deleted.account, None) and not trashed.members:
                state.rooms.remove(state, key)

    def to_json(self) -> Iterable[Any]:
        for key, (time_ms, by, members, until_ms) in self.rooms.items():
            row = key.decode(), time_ms, by, members and [(id, *members[id]) for id in sorted(members)]
            yield (*row, until_ms) if until_ms else row

    def load(self, value: Any, state: ChatState) -> None:
        for name, time_ms, by, rows, *until_ms in value:
            members = rows and {id: member for id, *member in rows}
            key, trashed = name.encode(), msgspec.convert((time_ms, by, members, *until_ms), Trashed)
            if not state.access.is_vacant(key) or any(id not in state.accounts.by_id for id in trashed.members or ()):
                raise ValueError(f"not a chat state: room {name!r} in the trash is open, or has unknown members")
            self.rooms[key] = trashed
