"""The accounts whose messages are being deleted (kind 42): an administrator's one act against a spammer.

Only the order is kept here. The leader finds the messages and deletes each with an ordinary entry, whose `By` is the
purge's ID (`server/jobs/purging.py`). So they vanish and are erased as any other, and a new leader continues.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftchat.chat.accounts.account_commands import By, Disable, Requester
from raftchat.chat.accounts.accounts import WITHOUT_ACCOUNT, AccountDisabled, AdminLost
from raftchat.chat.commands import Command
from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART
from raftchat.chat.journal import Journal
from raftchat.chat.part import Part, command
from raftchat.chat.values import Positive, Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_PURGE = 42


class PurgeAct(Requested, tag_field="Act"):
    kind = KIND_PURGE


class BeginPurge(PurgeAct, tag="begin"):
    account: Positive
    by: Requester
    address: str = msgspec.field(name="From")


class EndPurge(PurgeAct, tag="end"):
    id: Positive


def begin_purge(account: int, by: By) -> Command:
    """Disable the account, and order the deletion of its messages."""
    return BeginPurge(account, by.account, by.address).command()


def end_purge(purge: int) -> Command:
    return EndPurge(purge).command()


class Purge(NamedTuple):
    id: int
    """Index of the entry that began it."""
    account: int
    """Also the ID below which messages under the name are somebody else's."""
    user: str
    hooks: tuple[tuple[int, str], ...]
    """ID and room of the account's incoming hooks. What they posted is deleted too."""

    def covers(self, message_id: int, fields: Mapping[str, Any]) -> bool:
        """Whether this purge deletes the message: the account or its hook posted it before the purge began."""
        return self.account < message_id < self.id and (self.is_by_account(fields) or self.is_by_hook(fields))

    def is_by_account(self, fields: Mapping[str, Any]) -> bool:
        """Whether a message has the account's name, and comes from no guest, hook or namesake."""
        return fields["User"] == self.user and WITHOUT_ACCOUNT.isdisjoint(fields)

    def is_by_hook(self, fields: Mapping[str, Any]) -> bool:
        """Whether one of the account's hooks has posted a message."""
        return isinstance(hook := fields.get("Hook"), dict) and any(hook.get("ID") == id for id, _ in self.hooks)


class Purges(Part):
    member = "Purges"
    # A purge has all that it needs, so it goes on after its account is deleted, and after a restore.
    unaffected_by = OF_EVERY_PART

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.by_id: dict[int, Purge] = {}
        """Oldest first."""

    def __len__(self) -> int:
        return len(self.by_id)

    def is_purging(self, account: int) -> bool:
        return any(purge.account == account for purge in self.by_id.values())

    @command(KIND_PURGE)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given = PurgeAct.parse(entry)
        if isinstance(given, EndPurge):
            self.by_id.pop(given.id, None)
            return None
        assert isinstance(given, BeginPurge)
        accounts, admins = state.accounts, state.accounts.admins
        disable = Disable(given.account, by=given.by, address=given.address, session=given.session)
        if (refusal := accounts.lock(state, entry, disable)) is not None:
            return refusal
        if accounts.admins < admins:
            state.tell(AdminLost(entry))
        state.tell(AccountDisabled(given.account))
        incoming = (hook for hook in state.hooks.of_account(given.account) if not hook.url)
        hooks = tuple((hook.id, room) for hook in incoming for room in (hook.room, *hook.former_rooms))
        self.by_id[entry.index] = Purge(entry.index, given.account, accounts.by_id[given.account].name, hooks)
        return None

    def to_json(self) -> Iterable[Any]:
        return (tuple(purge) for purge in self.by_id.values())

    def load(self, value: Any, state: ChatState) -> None:
        self.by_id = {purge.id: purge for purge in msgspec.convert(value, list[Purge])}
