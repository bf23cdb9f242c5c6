"""The team's settings (kind 98). `chat/settings/` declares them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftchat.chat.audit.record import AuditRecord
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
from raftchat.chat.settings.declared import TeamSettings
from raftchat.chat.settings.setting import Change, with_settings

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_TEAM_SETTINGS = 98
NOT_ON_DEVICES = "NotOnDevices"
"""Snapshots and exports have this member, set to true, in place of a `KeepOnDevices` that is false."""


@with_settings(TeamSettings.fields().values())
class ChangeTeamSettings(Change):
    kind = KIND_TEAM_SETTINGS
    by: int
    """As `By.account`."""
    address: str = msgspec.field(name="From", default="")
    """The requester's, for the audit log."""


class TeamSettingsChanged(NamedTuple):
    """An event."""

    is_public: bool
    """Whether a public setting is among those that changed."""
    old: TeamSettings


class SettingsOfTeam(Part):
    member = "TeamSettings"
    unaffected_by = (AccountDeleted, ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved, Restored)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.current = TeamSettings()

    def __bool__(self) -> bool:
        return bool(self.current.chosen())

    @command(KIND_TEAM_SETTINGS)
    def _change(self, state: ChatState, entry: Entry) -> str | None:
        given = ChangeTeamSettings.parse(entry)
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if not state.accounts.may_administer(given.by):
            return "forbidden"
        old, self.current = self.current, self.current.changed_by(given.values())
        if self.current != old:
            changed = TeamSettingsChanged(self.current.public() != old.public(), old)
            self._journal.note(changed)
            state.tell(changed)
        name = state.accounts.by_id[given.by].name if given.by in state.accounts.by_id else ""
        what, values = TeamSettings.audited(given.values())
        state.audit.append(AuditRecord(entry.index, entry.time_ms, name, given.address, what, "", values))
        return None

    @on(TeamExported)
    def _export(self, state: ChatState, exported: TeamExported) -> None:
        values = (self.current if exported.is_whole else self.current.public()).chosen()
        exported.line[NOT_ON_DEVICES] = not values.pop("KeepOnDevices", True)
        exported.line.update(values)

    def members(self) -> dict[str, Any]:
        values = dict(sorted(self.current.chosen().items()))
        members = {NOT_ON_DEVICES: not values.pop("KeepOnDevices", True), self.member: values}
        return {name: value for name, value in members.items() if value}

    def load_members(self, document: Mapping[str, Any], state: ChatState) -> None:
        keeps = not msgspec.convert(document.get(NOT_ON_DEVICES, False), bool)
        self.current = TeamSettings.from_json({**document.get(self.member, {}), "KeepOnDevices": keeps})
