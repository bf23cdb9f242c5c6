"""The team's name, whether it is closed, and its invites (kind 36).

Races, such as for an invite's last use, end the same way on every node. The limits are not settings: nodes with
different values would diverge.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Any, NamedTuple

from msgspec import convert

from raftchat.chat.accounts.account_commands import Register, Role
from raftchat.chat.accounts.accounts import (
    Account,
    AccountDisabled,
    AccountReset,
    AdminLost,
    Granted,
    Means,
    Requesting,
    RoleSet,
)
from raftchat.chat.accounts.profiles import EmailProved
from raftchat.chat.audit.record import AuditRecord, Values, list_value, time_value
from raftchat.chat.cluster.feature_level import LevelRaised
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    EntriesLost,
    Joined,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    SettingTimeBack,
    TeamExported,
    TimeSetBack,
)
from raftchat.chat.journal import Journal
from raftchat.chat.messages.orphans import Forgetting
from raftchat.chat.migrations import old_limits, rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.rooms.my_rooms import Mark
from raftchat.chat.team.commands import (
    KIND_TEAM,
    AcceptInvite,
    ByAdmin,
    CreateInvite,
    RevokeInvite,
    SetClosed,
    SetName,
    SetProfile,
    SetUp,
    TeamAct,
)
from raftchat.chat.team.invite import (
    INVITES_KEPT,
    INVITES_MAX,
    MEMBER_INVITES_MAX,
    MEMBER_LIFETIME_MS,
    MEMBER_USES_MAX,
    Invite,
)
from raftchat.chat.team.invites import Invites
from raftchat.chat.team.member_rights import SwitchesSet
from raftchat.chat.team.openness import OpennessChosen

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState


class TeamChanged(NamedTuple):
    """An event: the team's name or whether it is closed was set, to these values."""

    name: str
    closed: bool


class Team(Part):
    member = "Team"
    unaffected_by = (ReadersChanged, MessageDeleted, MessagesRemoved)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.name = ""
        self.closed = False
        """Only accounts get in, as with `--auth required` on every node."""
        self.setup_code = ""
        """Creates the first administrator, and is worthless afterwards. It is not hashed, as every node prints it."""
        self.invites = Invites()
        self.came_by: dict[int, int] = {}
        """By enabled account: the ID of the invite by which it came."""

    def __bool__(self) -> bool:
        """Whether there is anything to put into a snapshot."""
        return any(self.to_json().values())

    @command(KIND_TEAM)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given = TeamAct.parse(entry)
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        return self._act(state, entry, given)

    def set_closed(self, *, closed: bool) -> None:
        self.closed = closed
        self._journal.note(TeamChanged(self.name, closed))

    def create_mailed(self, state: ChatState, entry: Entry, given: CreateInvite, to: str) -> str | None:
        """Create an invite whose link goes only to this address."""
        if (refusal := self._act(state, entry, given)) is None:
            self.invites[given.digest] = self.invites[given.digest]._replace(uses=1, mailed_to=to)
        return refusal

    def spend(self, state: ChatState, digest: str, account: int) -> Invite:
        """Count a new account's use of the invite. Returns the invite as it was."""
        invite = self.invites[digest]
        self.invites[digest] = invite._replace(used=invite.used + 1, mailed_to="")
        if rules.INVITES_KNOW_THEIR_PEOPLE.holds(state):
            self.came_by[account] = invite.id
        return invite

    def admit(self, state: ChatState, entry: Entry, invite: Invite, address: str) -> None:
        """Give the account that this entry has created the invite's rooms, and record who let it in."""
        account = state.accounts.by_id[entry.index]
        _join_rooms(state, entry, invite, account)
        what, values = f"register by invite {invite.id}", _role_values(invite)
        # No allowance may drop the record of who let somebody in.
        _audit(state, entry, invite.by, address, what, account.name, values, by_member=invite.by_member, is_kept=True)
        state.tell(Granted(account.id, Means.INVITED, invite.by, entry))

    def use_up(self, id: int | None) -> None:
        """Allow the invite no further use. If it has had none, allow one."""
        if (digest := self.invites.digest_of(id)) is not None:
            invite = self.invites[digest]
            self.invites[digest] = invite._replace(uses=max(1, invite.used))

    def _act(self, state: ChatState, entry: Entry, given: TeamAct) -> str | None:
        if isinstance(given, ByAdmin) and not (state.accounts.may_administer(given.by) or _member_may(state, given)):
            return "forbidden"
        if isinstance(given, SetClosed | SetProfile | SetUp) and not given.closed and self._has_externals(state, entry):
            return "externals_exist"
        return _HANDLERS[type(given)](state, entry, given)

    def _has_externals(self, state: ChatState, entry: Entry) -> bool:
        refusals = (each.refusal(state.accounts, entry.time_ms) for each in self.invites.values() if each.external)
        return any(state.externals.enabled(state)) or not all(refusals)

    @on(LevelRaised)
    def _keep_setup_code(self, state: ChatState, raised: LevelRaised) -> None:
        self.setup_code = self.setup_code or raised.setup_code

    @on(Requesting)
    def _refuse_if_closed(self, state: ChatState, requesting: Requesting) -> None:
        """The node that proposed it may not have known yet that the team is closed."""
        if self.closed and isinstance(requesting.given, Register) and requesting.given.by is None:
            requesting.refusals.append("registration_closed")

    @on(RoomRemoved)
    def _forget_room(self, state: ChatState, removed: RoomRemoved) -> None:
        """A later room of this name is not the one that an invite was made for."""
        name = removed.key.decode(errors="replace")
        for digest, invite in self.invites.to_room(name):
            if invite.external or not removed.by_retention:
                self.invites[digest] = invite._replace(rooms=[room for room in invite.rooms if room != name])

    @on(AdminLost)
    def _forget_former_admins(self, state: ChatState, lost: AdminLost) -> None:
        """Their invites must not come back with their role."""
        self.invites.remove_by_creator(lambda each: each.is_void(state.accounts))

    @on(SwitchesSet)
    def _follow_switch(self, state: ChatState, event: SwitchesSet) -> None:
        self._revoke_unallowed(state)

    @on(AccountDisabled)
    def _forget_disabled(self, state: ChatState, event: AccountDisabled) -> None:
        """The person still has the link by which they came, and must not return by it."""
        self.use_up(self.came_by.pop(event.account, None))
        self._revoke_unallowed(state)

    @on(AccountDeleted)
    def _forget_deleted(self, state: ChatState, event: AccountDeleted) -> None:
        self.use_up(self.came_by.pop(event.account, None))
        self._revoke_unallowed(state)

    @on(RoleSet)
    def _forget_external(self, state: ChatState, event: RoleSet) -> None:
        if state.accounts.by_id[event.account].is_external:
            self._revoke_unallowed(state)

    def _revoke_unallowed(self, state: ChatState) -> None:
        """Remove the invites of members who may no longer invite, so that they do not come back with the right."""
        allows = state.member_rights.allows
        self.invites.remove_by_creator(lambda each: each.by_member and not allows(state, each.by, "invites"))

    @on(AccountReset)
    def _forget_reset(self, state: ChatState, reset: AccountReset) -> None:
        self.invites.remove_by_creator(lambda each: each.by == reset.account)

    def has_expired_recipient(self, now_ms: int) -> bool:
        """Whether an invite that has expired still has the address that it was mailed to."""
        return any(each.mailed_to and each.expires_ms <= now_ms for each in self.invites.values())

    @on(Forgetting)
    def _forget_recipients(self, state: ChatState, forgetting: Forgetting) -> None:
        """An expired invite stays, so that its link can say so. The address of a stranger need not."""
        for digest, each in self.invites.items():
            if each.mailed_to and each.expires_ms <= forgetting.time_ms:
                self.invites[digest] = each._replace(mailed_to="")

    @on(SettingTimeBack)
    def _forget_newer_rooms(self, state: ChatState, setting: SettingTimeBack) -> None:
        """Drop from each invite the rooms that were made private after the invite was created.

        After a set-back, `_join_rooms` could no longer tell these rooms by their dates.
        """
        for digest, invite in self.invites.items():
            private = ((room, state.access.rooms.get(room.encode())) for room in invite.rooms)
            rooms = [room for room, each in private if each is None or each.made_ms <= invite.created_ms]
            self.invites[digest] = invite._replace(rooms=rooms)

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        for digest, each in self.invites.items():
            expires_ms = back.end(each.expires_ms, each.created_ms)
            if each.until_ms:
                expires_ms = min(expires_ms, each.until_ms)
            self.invites[digest] = each._replace(created_ms=back.past(each.created_ms), expires_ms=expires_ms)

    @on(Restored)
    def _end_invites(self, state: ChatState, restored: Restored) -> None:
        self.invites.clear()

    @on(EntriesLost)
    def _end_possibly_used(self, state: ChatState, lost: EntriesLost) -> None:
        self.invites.clear()

    @on(TeamExported)
    def _export(self, state: ChatState, exported: TeamExported) -> None:
        exported.line.update(Team=self.name, Closed=self.closed)

    def to_json(self) -> dict[str, Any]:
        return {
            "Name": self.name,
            "Setup": self.setup_code,
            "Invites": [(digest, *each.stored()) for digest, each in self.invites.items()],
            # An open team must give the same bytes as on nodes of feature level 2.
            **({"Closed": True} if self.closed else {}),
            **({"CameBy": sorted(self.came_by.items())} if self.came_by else {}),
        }

    def load(self, value: Any, state: ChatState) -> None:
        self.name, self.setup_code = convert(value["Name"], str), convert(value["Setup"], str)
        self.closed = convert(value.get("Closed", False), bool)
        self.came_by = dict(convert(value.get("CameBy", []), list[tuple[int, int]]))
        self.invites.update((convert(digest, str), convert(members, Invite)) for digest, *members in value["Invites"])


def _member_may(state: ChatState, given: ByAdmin) -> bool:
    """Whether the team's switch lets a member do this: create an invite within the bounds, or revoke their own."""
    if not state.member_rights.allows(state, given.by, "invites"):
        return False
    if isinstance(given, CreateInvite):
        owns_rooms = bool(given.rooms) and all(state.owns(given.by, room.encode()) for room in given.rooms)
        if given.external and not (owns_rooms and rules.OWNERS_OF_PUBLIC_ROOMS.holds(state)):
            return False
        return 0 < given.uses <= MEMBER_USES_MAX and given.lifetime_ms <= MEMBER_LIFETIME_MS
    if not isinstance(given, RevokeInvite):
        return False
    digest = state.team.invites.digest_of(given.invite)
    return digest is None or state.team.invites[digest].by == given.by


def _audit(
    state: ChatState,
    entry: Entry,
    by: int,
    address: str,
    what: str,
    of: object,
    values: Values,
    *,
    by_member: bool = False,
    is_kept: bool = False,
) -> None:
    """Add an audit record. A member's counts against their daily allowance of records, unless `is_kept`."""
    name = state.accounts.by_id[by].name if by in state.accounts.by_id else ""
    actor = by if by_member and not is_kept else 0
    record = AuditRecord(entry.index, entry.time_ms, name, address, what, str(of), values, actor=actor)
    state.audit.append(record, is_of_admin=not by_member)


# One handler per act. Each returns None, or a refusal code without having changed anything.


def _profile(state: ChatState, entry: Entry, given: SetName | SetClosed | SetProfile) -> str | None:
    what, values = _set_profile(state, entry, given)
    _audit(state, entry, given.by, given.address, what, state.team.name, values)
    return None


def _set_profile(state: ChatState, entry: Entry, given: SetName | SetClosed | SetProfile | SetUp) -> tuple[str, Values]:
    """Returns what was done and what was set, for the audit log."""
    team, done, values = state.team, [], Values()
    if isinstance(given, SetName | SetProfile):
        team.name = values["Name"] = given.name
        done.append("name")
    if not isinstance(given, SetName):
        team.closed = values["Closed"] = given.closed
        done.append("close" if team.closed else "open")
        state.tell(OpennessChosen(given.closed, entry))
    state.journal.note(TeamChanged(team.name, team.closed))
    return f"{' and '.join(done)} team", values


def _setup(state: ChatState, entry: Entry, given: SetUp) -> str | None:
    if refusal := state.accounts.apply(entry, given.register):
        return refusal
    # An entry has one audit record.
    record, (what, values) = state.audit.pop(), _set_profile(state, entry, given)
    state.audit.append(record._replace(what=f"{what} and {record.what}", values={**record.values, **values}))
    return None


def _invite(state: ChatState, entry: Entry, given: CreateInvite) -> str | None:
    invites, now_ms = state.team.invites, entry.time_ms
    if given.digest in invites:
        return "token_in_use"
    if given.external and not state.team.closed:
        return "team_not_closed"
    most = state.team.limit(INVITES_MAX, old=old_limits.INVITES_MAX)
    if by_member := not state.accounts.may_administer(given.by):
        if sum(not each.refusal(state.accounts, now_ms) for each in invites.created_by(given.by)) >= MEMBER_INVITES_MAX:
            return "too_many_own_invites"
        most //= 2  # Members must leave space for the invites of administrators.
    if len(invites) >= min(most, INVITES_KEPT):
        if (ended := invites.oldest_ended(state.accounts, now_ms)) is not None:
            del invites[ended]
        elif len(invites) >= most:
            return "too_many_invites"
    invite = Invite(
        entry.index, given.by, now_ms, now_ms + given.lifetime_ms, given.uses, 0, given.rooms, by_member=by_member
    )
    if given.external:
        expires_ms = min(invite.expires_ms, given.until_ms or invite.expires_ms)
        invite = invite._replace(expires_ms=expires_ms, external=True, until_ms=given.until_ms)
    invites[given.digest] = invite
    # An administrator must not get into a private room without a trace.
    private = ", ".join(room for room in given.rooms if given.external or room.encode() in state.access.rooms)
    _audit(
        state,
        entry,
        given.by,
        given.address,
        "create external invite" if given.external else "create invite",
        f"{entry.index} for {private}" if private else entry.index,
        {"Rooms": list_value(given.rooms), "Uses": given.uses or None, "ExpiresAt": time_value(invite.expires_ms)}
        | _role_values(invite),
        by_member=by_member,
    )
    return None


def _role_values(invite: Invite) -> Values:
    """The role that an invite gives, for the audit log."""
    if invite.external:
        return {"Role": Role.EXTERNAL.value, "Until": time_value(invite.until_ms)}
    return {"Role": Role.MEMBER.value}


def _revoke(state: ChatState, entry: Entry, given: RevokeInvite) -> str | None:
    if (digest := state.team.invites.digest_of(given.invite)) is None:
        return "invite_not_found"
    del state.team.invites[digest]
    by_member = not state.accounts.may_administer(given.by)
    _audit(state, entry, given.by, given.address, "revoke invite", given.invite, {}, by_member=by_member)
    return None


def _accept(state: ChatState, entry: Entry, given: AcceptInvite) -> str | None:
    accounts, invite = state.accounts, state.team.invites.get(given.digest)
    if invite is None:
        return "invite_invalid"
    if refusal := invite.refusal(accounts, entry.time_ms) or accounts.apply(entry, given.register):
        return refusal
    account = accounts.by_id[entry.index]
    state.team.spend(state, given.digest, account.id)
    if invite.mailed_to:
        state.team.invites.remove_mailed_to(invite.mailed_to)
        state.profiles.set_email(state, entry, account.id, invite.mailed_to)
        state.tell(EmailProved(account.id, invite.mailed_to, entry))
    if invite.external:
        account.role = Role.EXTERNAL
        state.tell(RoleSet(account.id, invite.until_ms))
    state.team.admit(state, entry, invite, given.address)
    return None


def _join_rooms(state: ChatState, entry: Entry, invite: Invite, account: Account) -> None:
    for room in invite.open_rooms(state):
        key = room.encode()
        private = state.access.rooms.get(key)
        is_public = (private is None and state.is_listed(key)) or state.trash.is_changeable_public(state, key)
        if is_public and account.is_external:
            state.externals.add_to_room(state, entry, account.id, key)
        elif is_public:
            state.my_rooms.apply(entry.index, Mark(account.id, 0, room, joined=True), 0)
        # A room that became private after the invite is not the one that the administrator chose.
        elif private is not None and (private.made_ms <= invite.created_ms or room not in invite.rooms):
            state.access.admit(state, key, entry, account, invite.by)
        if state.is_listed(key) and state.may_read(account.id, key):
            state.tell(Joined(key, account.id, entry))


_HANDLERS: dict[type[TeamAct], Callable[[ChatState, Entry, Any], str | None]] = {
    SetName: _profile,
    SetClosed: _profile,
    SetProfile: _profile,
    SetUp: _setup,
    CreateInvite: _invite,
    RevokeInvite: _revoke,
    AcceptInvite: _accept,
}
