"""When the provider of single sign-on last vouched for each person, and whose access has *lapsed* since (kind 125).

A lapsed account's API tokens, assistants and outgoing hooks are suspended until the provider vouches again. Nothing
ends, because somebody who is on leave looks like somebody who has left.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from msgspec import convert

from raftchat.chat.accounts.account_commands import Revoke, SessionKind, requester
from raftchat.chat.accounts.grant_kinds import GrantKind
from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART, AccountDeleted, TimeSetBack
from raftchat.chat.journal import Journal
from raftchat.chat.long_json import in_order
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Natural, Positive, Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_LAPSE = 125


class Lapse(Value):
    kind = KIND_LAPSE
    account: Positive
    vouched_ms: Natural
    """The command has no effect if the provider has vouched for the person after this log time."""


class Lapses(Part):
    member = "Lapses"
    # An export has no tokens and no hooks.
    unaffected_by = tuple(event for event in OF_EVERY_PART if event is not AccountDeleted)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.vouched_ms: dict[int, int] = {}
        """By account, unless it has lapsed."""
        self.lapsed: set[int] = set()

    def __bool__(self) -> bool:
        return bool(self.vouched_ms or self.lapsed)

    def note_vouched(self, state: ChatState, account: int, time_ms: int) -> None:
        if rules.SIGN_ON_LAPSES.holds(state):
            self.vouched_ms[account] = time_ms
            self.lapsed.discard(account)

    def note_unlinked(self, state: ChatState, entry: Entry, account: int) -> None:
        """No provider can end the lapse any more. So the tokens end, and the hooks need a confirmation."""
        if account in self.lapsed:
            tokens = [id for id, each in state.accounts.by_id[account].sessions.items() if each.kind is SessionKind.API]
            state.accounts.apply(entry, Revoke(account, tokens, **requester(None)))
            hooks = [(GrantKind.HOOK, hook.id) for hook in state.hooks.of_account(account) if hook.url]
            state.suspensions.owners.update(dict.fromkeys(hooks, account))
        self._drop(account)

    @command(KIND_LAPSE, since_level=rules.SIGN_ON_LAPSES.since_level)
    def _apply(self, state: ChatState, entry: Entry) -> None:
        given = Lapse.parse(entry)
        if given.account in self.vouched_ms and self.vouched_ms[given.account] <= given.vouched_ms:
            del self.vouched_ms[given.account]
            self.lapsed.add(given.account)
            state.accounts.revision += 1

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self._drop(deleted.account)

    def _drop(self, account: int) -> None:
        self.vouched_ms.pop(account, None)
        self.lapsed.discard(account)

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        self.vouched_ms = {account: back.past(time_ms) for account, time_ms in self.vouched_ms.items()}

    def to_json(self) -> Any:
        return {
            "Vouched": ((id, self.vouched_ms[id]) for id in in_order(self.vouched_ms)),
            "Lapsed": sorted(self.lapsed),
        }

    def load(self, value: Any, state: ChatState) -> None:
        self.vouched_ms = dict(convert(row, tuple[int, int]) for row in value["Vouched"])
        self.lapsed = set(convert(value["Lapsed"], list[int]))
        if not self.vouched_ms.keys() | self.lapsed <= state.accounts.by_id.keys():
            raise ValueError("corrupt snapshot: sign-on of an unknown account")
