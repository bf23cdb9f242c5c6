"""Whether the web client may keep recent messages on people's devices (kind 98). Only the web client acts on it."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftchat.chat.audit.record import AuditRecord
from raftchat.chat.cluster.feature_level import LevelRaised
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    TeamExported,
)
from raftchat.chat.journal import Journal
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_DEVICES = 98
LEVEL = 6


class SetKeepOnDevices(Requested):
    kind = KIND_DEVICES
    by: int
    """As `By.account`."""
    is_on: bool
    address: str = msgspec.field(name="From", default="")
    """The requester's, for the audit log."""


class KeepOnDevicesChanged(NamedTuple):
    """An event: `Devices.may_keep` has changed."""


class Devices(Part):
    member = "NotOnDevices"
    unaffected_by = (AccountDeleted, ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved, Restored)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self._is_off = False

    def __bool__(self) -> bool:
        """Whether there is anything to put into a snapshot."""
        return self._is_off

    def may_keep(self, state: ChatState) -> bool:
        """Whether devices may keep messages. Below `LEVEL` they may not, because nobody could turn it off."""
        return not self._is_off and state.level >= LEVEL

    @command(KIND_DEVICES, may_change_rights=False)
    def _set(self, state: ChatState, entry: Entry) -> str | None:
        given = SetKeepOnDevices.parse(entry)
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if not state.accounts.may_administer(given.by):
            return "forbidden"
        if self._is_off == given.is_on:
            self._is_off = not given.is_on
            self._journal.note(KeepOnDevicesChanged())
        name = state.accounts.by_id[given.by].name if given.by in state.accounts.by_id else ""
        what, values = f"keep on devices {'on' if given.is_on else 'off'}", {"KeepOnDevices": given.is_on}
        state.audit.append(
            AuditRecord(entry.index, entry.time_ms, name, given.address, what, "", values), is_of_admin=True
        )
        return None

    @on(LevelRaised)
    def _follow_level(self, state: ChatState, raised: LevelRaised) -> None:
        if raised.before < LEVEL <= state.level:
            self._journal.note(KeepOnDevicesChanged())

    @on(TeamExported)
    def _export(self, state: ChatState, exported: TeamExported) -> None:
        exported.line["NotOnDevices"] = self._is_off

    def to_json(self) -> bool:
        return self._is_off

    def load(self, value: Any, state: ChatState) -> None:
        self._is_off = msgspec.convert(value, bool)
