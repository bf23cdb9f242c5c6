"""Applies the commands about the team. Races, such as for an invite's last use, end the same way on every node."""

from __future__ import annotations

from typing import Any, Protocol

from raftchat.chat import account_commands
from raftchat.chat.accounts import Account, Accounts, AuditRecord
from raftchat.chat.entries import Entry
from raftchat.chat.journal import Journal
from raftchat.chat.rooms.access import Access
from raftchat.chat.rooms.my_rooms import Mark, MyRooms
from raftchat.chat.team.commands import TeamAct, parse
from raftchat.chat.team.team import INVITES_MAX, Invite, Team, TeamChanged


class State(Protocol):
    """The parts of `ChatState` that these commands use."""

    team: Team
    accounts: Accounts
    access: Access
    my_rooms: MyRooms
    journal: Journal

    def is_listed(self, key: bytes) -> bool: ...


def apply_team(state: State, entry: Entry) -> str | None:
    """Returns why the command has no effect, or None. A malformed command raises ValueError and changes nothing."""
    act, given = parse(entry.key, entry.value)
    if state.accounts.session_ended(given["Session"], entry.time_ms):
        return "token_invalid"
    if "By" in given and not state.accounts.may_administer(given["By"]):
        return "forbidden"
    return _HANDLERS[act](state, entry, given)


def registers_uninvited(state: State, entry: Entry) -> bool:
    """Whether this command about accounts is somebody's own registration in a closed team.

    The node that proposed it may not have known yet that the team is closed.
    """
    if not state.team.closed:
        return False
    act, given = account_commands.parse(entry.key, entry.value)
    return act is account_commands.Act.REGISTER and given["By"] is None


def _audit(state: State, entry: Entry, given: dict[str, Any], what: str, of: object) -> None:
    by = state.accounts.by_id.get(given["By"])
    record = AuditRecord(entry.index, entry.time_ms, "" if by is None else by.name, given["From"], what, str(of))
    state.accounts.audit.append(record)


# One handler per act. Each returns None, or a refusal code without having changed anything.


def _profile(state: State, entry: Entry, given: dict[str, Any]) -> str | None:
    _audit(state, entry, given, _set_profile(state, given), state.team.name)
    return None


def _set_profile(state: State, given: dict[str, Any]) -> str:
    """Returns what was done, for the audit log."""
    team, done = state.team, []
    if "Name" in given:
        team.name = given["Name"]
        done.append("name")
    if "Closed" in given:
        team.closed = given["Closed"]
        done.append("close" if team.closed else "open")
    state.journal.note(TeamChanged(team.name, team.closed))
    return f"{' and '.join(done)} team"


def _setup(state: State, entry: Entry, given: dict[str, Any]) -> str | None:
    state.accounts.apply(entry.index, entry.time_ms, b"", given["Register"])
    if entry.index not in state.accounts.by_id:
        return state.accounts.refusal(entry.index)
    # An entry has one audit record.
    record = state.accounts.audit.pop()
    state.accounts.audit.append(record._replace(what=f"{_set_profile(state, given)} and {record.what}"))
    return None


def _invite(state: State, entry: Entry, given: dict[str, Any]) -> str | None:
    invites, now_ms = state.team.invites, entry.time_ms
    if given["Digest"] in invites:
        return "token_in_use"
    if len(invites) >= INVITES_MAX:
        ended = next((digest for digest, each in invites.items() if each.refusal(state.accounts, now_ms)), None)
        if ended is None:
            return "too_many_invites"
        del invites[ended]
    expires_ms = now_ms + given["Lifetime"]
    invites[given["Digest"]] = Invite(entry.index, given["By"], now_ms, expires_ms, given["Uses"], 0, given["Rooms"])
    # An administrator must not get into a private room without a trace.
    private = ", ".join(room for room in given["Rooms"] if room.encode() in state.access.rooms)
    _audit(state, entry, given, "create invite", f"{entry.index} for {private}" if private else entry.index)
    return None


def _revoke(state: State, entry: Entry, given: dict[str, Any]) -> str | None:
    invites = state.team.invites
    digest = next((digest for digest, each in invites.items() if each.id == given["Invite"]), None)
    if digest is None:
        return "invite_not_found"
    del invites[digest]
    _audit(state, entry, given, "revoke invite", given["Invite"])
    return None


def _accept(state: State, entry: Entry, given: dict[str, Any]) -> str | None:
    accounts, invite = state.accounts, state.team.invites.get(given["Digest"])
    if invite is None:
        return "invite_invalid"
    if refusal := invite.refusal(accounts, entry.time_ms):
        return refusal
    accounts.apply(entry.index, entry.time_ms, b"", given["Register"])
    account = accounts.by_id.get(entry.index)
    if account is None:
        return accounts.refusal(entry.index)
    state.team.invites[given["Digest"]] = invite._replace(used=invite.used + 1)
    _join_rooms(state, entry, invite, account)
    _audit(state, entry, given | {"By": invite.by}, f"register by invite {invite.id}", account.name)
    return None


def _join_rooms(state: State, entry: Entry, invite: Invite, account: Account) -> None:
    for room in invite.rooms:
        key = room.encode()
        private = state.access.rooms.get(key)
        if private is None and state.is_listed(key):
            state.my_rooms.apply(entry.index, Mark(account.id, 0, room, joined=True), 0)
        # A room that became private after the invite is not the one that the administrator chose.
        elif private is not None and private.made_ms <= invite.created_ms:
            state.access.admit(key, entry.time_ms, account, state.accounts)


_HANDLERS = {
    TeamAct.NAME: _profile,
    TeamAct.CLOSE: _profile,
    TeamAct.PROFILE: _profile,
    TeamAct.SETUP: _setup,
    TeamAct.INVITE: _invite,
    TeamAct.REVOKE: _revoke,
    TeamAct.ACCEPT: _accept,
}
