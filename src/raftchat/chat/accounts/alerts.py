"""*Security alerts*: what an account's owner has yet to be told about the ways into the account (kind 69).

An alert is stored by the entry that causes it, so it outlasts the node that was asked. The leader posts it as a direct
message (`server/jobs/timer/accounts.py`).
"""

from __future__ import annotations

from enum import StrEnum
from typing import TYPE_CHECKING, Any, NamedTuple

from msgspec import convert

from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART, AccountDeleted, EntriesLost
from raftchat.chat.journal import Journal
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Positive, Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_ALERT = 69


class Alert(StrEnum):
    """The values are stored, and the audit log shows them."""

    TOTP_ADDED = "add TOTP"
    TOTP_REMOVED = "remove TOTP"
    PASSKEY_ADDED = "add passkey"
    PASSKEY_REMOVED = "remove passkey"
    RECOVERY_REPLACED = "replace recovery codes"
    RECOVERY_USED = "use recovery code"
    ALL_REMOVED = "remove second factors"
    WRONG_CODES = "guess codes"
    SIGN_ON_LINKED = "link sign-on"
    ASSISTANT_REPLAYED = "replay assistant's token"
    """From feature level 5 on."""
    SIGNED_UP = "sign up"
    """Single sign-on created the account. Only administrators get this alert. From feature level 5 on."""
    ENTRIES_LOST = "lose entries"
    """`raft-chat recover` was run. Sent to all people but administrators. From feature level 6 on."""
    MAIL_CONFIRMED = "confirm mail address"
    """From feature level 6 on."""
    MAIL_SERVER_SET = "set mail server"
    """Only administrators get this alert. From feature level 6 on."""
    SUSPENDED = "disable by sign-on"
    """The provider kept refusing the person. Only administrators get this alert. From feature level 6 on."""
    GRANTS_SUSPENDED = "suspend grants"
    """By a reset. From feature level 7 on, as are those below."""
    RENAMED = "rename account"
    TOKEN_MADE = "get token"
    """The detail is the administrator's ID, as it is for the next two."""
    PASSWORD_SET = "get password"
    RESET_LINK_MADE = "get reset link"
    ROOM_ENTERED = "enter room"
    """The detail has the IDs of the administrator and of the readers with commas between, a space, and the room."""


class Alerting(NamedTuple):
    """An event. An entry causes at most one."""

    account: int
    alert: Alert
    entry: Entry
    address: str
    detail: str = ""


class Pending(NamedTuple):
    account: int
    alert: Alert
    address: str
    detail: str


class AlertPosted(Value):
    kind = KIND_ALERT
    id: Positive


class Alerts(Part):
    member = "Alerts"
    unaffected_by = tuple(event for event in OF_EVERY_PART if event is not AccountDeleted)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.pending: dict[int, Pending] = {}
        """By the index of the entry that caused it, oldest first."""

    def __len__(self) -> int:
        return len(self.pending)

    @command(KIND_ALERT, may_change_rights=False)
    def _apply(self, state: ChatState, entry: Entry) -> None:
        self.pending.pop(AlertPosted.parse(entry).id, None)

    @on(Alerting)
    def _add(self, state: ChatState, given: Alerting) -> None:
        if rules.SECURITY_ALERTS.holds(state):
            self.pending[given.entry.index] = Pending(given.account, given.alert, given.address, given.detail)

    @on(EntriesLost)
    def _add_for_everybody(self, state: ChatState, lost: EntriesLost) -> None:
        if state.accounts.by_id:
            self.pending[lost.entry.index] = Pending(0, Alert.ENTRIES_LOST, "", str(lost.complete_time_ms))

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self.pending = {id: each for id, each in self.pending.items() if each.account != deleted.account}

    def to_json(self) -> Any:
        return [(id, tuple(each)) for id, each in self.pending.items()]

    def load(self, value: Any, state: ChatState) -> None:
        self.pending = dict(convert(value, list[tuple[Positive, Pending]]))
