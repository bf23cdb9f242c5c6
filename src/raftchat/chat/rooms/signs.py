"""Decides which changes of rights leave a line (`lines.py`), so that nobody comes to read a private room unnoticed.

Whoever gets into an account reads its rooms. That leaves a line in each of them, because the owner may be a bot or
gone, and one among the account's own. Its owner also gets a security alert, but an intruder could remove that.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING

from raftchat.chat.accounts.account_commands import IMPORT_ADDRESS, LOCAL_ADMIN
from raftchat.chat.accounts.accounts import Granted, Means
from raftchat.chat.accounts.alerts import Alert, Alerting
from raftchat.chat.accounts.grantors import token_of
from raftchat.chat.accounts.reset_links import ResetLinkMade
from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART
from raftchat.chat.hooks.registry import Hook
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, on
from raftchat.chat.rooms.access_commands import RoomRole
from raftchat.chat.rooms.lines import NEWS_MS, LineKind, account_key

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

_OF_MEANS = {
    Means.TOKEN: LineKind.TOKEN,
    Means.BOT_TOKENS: LineKind.BOT,
    Means.REQUEST_URLS: LineKind.BOT,
    Means.CREATED: LineKind.PASSWORD,
    Means.PASSWORD: LineKind.PASSWORD,
    Means.RESET_LINK: LineKind.RESET,
}
_LETTING_IN = {LineKind.ENTERED, LineKind.ADDED, LineKind.INVITED, LineKind.KNOWN_PASSWORD, *_OF_MEANS.values()}
_ALERTS = {Means.TOKEN: Alert.TOKEN_MADE, Means.PASSWORD: Alert.PASSWORD_SET}


class Signs(Part):
    unaffected_by = OF_EVERY_PART

    @on(Granted)
    def _note_way_in(self, state: ChatState, granted: Granted) -> None:
        id, means, by, entry, _ = granted
        if (kind := _OF_MEANS.get(means)) is None or not rules.LINES.holds(state):
            return
        account = state.accounts.by_id[id]
        if kind is LineKind.RESET and by == LOCAL_ADMIN:
            return  # Such as an import's link. It was made on a server, where everything can be read.
        if kind is not LineKind.RESET and by == id:
            return
        if means is Means.CREATED and not (by > 0 and account.password_hash):
            return
        only = account.sessions[entry.index].rooms if kind is LineKind.TOKEN else None
        for key in _rooms_of(state, id):
            if only is None or key in only:
                state.lines.add(state, key, entry, kind, by, (id,), as_admin=by != id)
        if not account.is_bot:
            state.lines.add(state, account_key(id), entry, kind, by, as_admin=by != id)
            if means in _ALERTS:
                _alert(state, entry, id, _ALERTS[means], by)

    @on(ResetLinkMade)
    def _note_reset_link(self, state: ChatState, made: ResetLinkMade) -> None:
        id, by, entry, address = made
        if by != id and address != IMPORT_ADDRESS and rules.LINES.holds(state):
            state.lines.add(state, account_key(id), entry, LineKind.RESET_LINK, by, as_admin=True)
            # Somebody who has never logged in expects the link.
            if state.accounts.by_id[id].password_hash or id in state.sign_on.identities:
                _alert(state, entry, id, Alert.RESET_LINK_MADE, by)

    def note_members(
        self, state: ChatState, key: bytes, entry: Entry, by: int, people: Sequence[int], *, is_in: bool, as_admin: bool
    ) -> None:
        """Note that `by` has added these accounts to a private room, or has removed them."""
        if by in people and is_in:
            state.lines.add(state, key, entry, LineKind.ENTERED, by, as_admin=as_admin)
            _tell_owners(state, key, entry, by)
        elif by in people:
            state.lines.add(state, key, entry, LineKind.LEFT, by)
        if others := [id for id in people if id != by]:
            kind = LineKind.ADDED if is_in else LineKind.REMOVED
            state.lines.add(state, key, entry, kind, by, others, as_admin=as_admin)
        if is_in:
            self.note_ways_in(state, key, entry, people)
        else:
            self.note_loss(state, key, entry, by, people)

    def note_hook(self, state: ChatState, entry: Entry, hook: Hook) -> None:
        """Note a hook that has come to its room, if it sends a private room's messages away."""
        if hook.url and hook.key in state.access.rooms:
            state.lines.add(state, hook.key, entry, LineKind.HOOK, hook.by, is_per_actor=True)

    def note_ways_in(self, state: ChatState, key: bytes, entry: Entry, accounts: Iterable[int]) -> None:
        """Note the ways that others already have into these accounts, which have just come into a private room."""
        for account in accounts:
            for kind, by in _ways_in(state, account, key, entry.time_ms):
                state.lines.add(state, key, entry, kind, by, (account,), as_admin=True, is_per_actor=True)

    def note_all(self, state: ChatState, entry: Entry) -> None:
        """At the upgrade, write lines for the passwords, tokens and hooks that already lead into private rooms."""
        for account in sorted(state.accounts.by_id):
            for key in _rooms_of(state, account):
                self.note_ways_in(state, key, entry, (account,))
        for hook in state.hooks.outgoing.values():
            if not state.trash.holds_public(hook.key):
                self.note_hook(state, entry, hook)

    def note_loss(self, state: ChatState, key: bytes, entry: Entry, by: int, people: Iterable[int] = ()) -> None:
        """Note that `by` takes a private room's lines from these accounts, or else from all its members.

        They may not have seen the recent ones. So each gets an own line for every administrator who let somebody in.
        """
        let_in: dict[int, set[int]] = {}
        for line in state.lines.within(key, range(entry.index), reverse=True):
            if line.time_ms < entry.time_ms - NEWS_MS:
                break
            if line.as_admin and line.kind in _LETTING_IN:
                let_in.setdefault(line.by, set()).update(state.lines.people(key, line) or (line.by,))
        private = state.access.rooms.get(key)
        for id in sorted(people or (private.members if private else ())):
            for admin, accounts in let_in.items():
                if id not in (by, admin) and accounts != {id} and not state.accounts.by_id[id].is_bot:
                    lost = LineKind.ROOM_LOST
                    state.lines.add(state, account_key(id), entry, lost, admin, as_admin=True, is_per_actor=True)


def _ways_in(state: ChatState, account: int, key: bytes, time_ms: int) -> Iterator[tuple[LineKind, int]]:
    """Yield the kind of line and the administrator for each way to read the room as this account."""
    for made in state.grantors.of_account(account):
        if made.means is Means.TOKEN:
            token = token_of(state, made)
            if token and token.expires_ms > time_ms and (token.rooms is None or key in token.rooms):
                yield LineKind.TOKEN, made.by
        elif _OF_MEANS.get(made.means) is LineKind.BOT:
            yield LineKind.BOT, made.by
    for by in state.known_passwords.knowers(state, account, time_ms):
        yield LineKind.KNOWN_PASSWORD, by


def _rooms_of(state: ChatState, account: int) -> list[bytes]:
    """The account's private and direct rooms, also those in the trash."""
    in_trash = (key for key, trashed in state.trash.rooms.items() if account in (trashed.members or ()))
    return [*state.access.of(account), *in_trash]


def _alert(state: ChatState, entry: Entry, account: int, alert: Alert, by: int) -> None:
    """Send the account a security alert, unless the change came from a command on a server.

    Such a command usually sets up a program, and its operator can read everything anyway.
    """
    if by > 0:
        state.tell(Alerting(account, alert, entry, "", str(by)))


def _tell_owners(state: ChatState, key: bytes, entry: Entry, by: int) -> None:
    """Tell the room's owners that an administrator has entered it. If none can read that, tell all its members."""
    if not rules.LINES.holds(state):
        return
    members = (state.trash.rooms.get(key) or state.access.rooms[key]).members or {}
    people = (state.accounts.by_id[id] for id in sorted(members) if id != by)
    others = [account.id for account in people if not (account.disabled or account.is_bot)]
    told = [id for id in others if members[id].role is RoomRole.OWNER] or others
    for id in told:
        state.lines.add(state, account_key(id), entry, LineKind.ENTERED, by, as_admin=True, target=key)
    state.tell(Alerting(0, Alert.ROOM_ENTERED, entry, "", f"{','.join(map(str, (by, *told)))} {key.decode()}"))
