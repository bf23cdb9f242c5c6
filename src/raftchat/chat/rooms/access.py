"""Private rooms and their members, as a deterministic function of the commands of kind 23.

A room name stays private until somebody opens it, so an uninformed client never posts in public by accident. This also
holds after retention removed the room, or after a removal of the whole room, which leaves it without members. Races are
resolved here, identically on every node. Knows accounts by ID; does not know requests or `--auth`.

The limits below are not settings: nodes with different values would diverge.
"""

from __future__ import annotations

from bisect import bisect_left, insort
from collections.abc import Iterable, Mapping
from functools import lru_cache
from operator import itemgetter
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftchat.chat.accounts.account_commands import IMPORT_ADDRESS
from raftchat.chat.accounts.accounts import Account, Accounts
from raftchat.chat.audit.audit import Audit
from raftchat.chat.audit.record import AuditRecord, Values
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    Joined,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomExported,
    RoomRemoved,
    TimeSetBack,
)
from raftchat.chat.journal import Journal
from raftchat.chat.long_json import element, elements, in_order
from raftchat.chat.migrations import old_limits, rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.rooms.access_commands import (
    KIND_ACCESS,
    MakePrivate,
    Note,
    OpenToAll,
    RemoveMember,
    RoomAct,
    RoomRole,
    SetMember,
)
from raftchat.chat.rooms.lines import LineKind
from raftchat.chat.rooms.room import Room
from raftchat.chat.rooms.visibility import people_of_public
from raftchat.chat.values import Natural

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

MADE_MAX = 50_000
"""Private rooms created by one account. They take memory, so a program that runs wild has to be stopped."""


class _StoredRoom(msgspec.Struct, array_like=True, forbid_unknown_fields=True):
    name: str
    maker: Natural
    made_ms: Natural
    members: list[tuple[Natural, RoomRole, Natural]]


class Member(NamedTuple):
    role: RoomRole
    since_ms: int
    """Log time."""


class PrivateRoom:
    __slots__ = ("_members", "made_ms", "maker")

    def __init__(self, maker: int, made_ms: int, members: Mapping[int, Member]) -> None:
        self.maker = maker
        """ID of the account that created it, which need not be a member. 0: a direct room, or one that was public."""
        self.made_ms = made_ms
        """Log time."""
        is_direct = not maker and all(each == (RoomRole.MEMBER, made_ms) for each in members.values())
        self._members = tuple(sorted(members)) if is_direct else dict(members)
        """A large team has many direct rooms, and a dict would be a third of their memory."""

    @property
    def members(self) -> Mapping[int, Member]:
        """By account ID. Empty: the room was removed, and its name is closed."""
        if isinstance(self._members, dict):
            return self._members
        return dict.fromkeys(self._members, Member(RoomRole.MEMBER, self.made_ms))

    def people(self, accounts: tuple[int, ...]) -> tuple[int, ...]:
        """These, as the tuple that is kept here if it is equal."""
        return self._members if isinstance(self._members, tuple) and self._members == accounts else accounts

    def role(self, account: int) -> RoomRole | None:
        members = self._members
        if account not in members:
            return None
        return members[account].role if isinstance(members, dict) else RoomRole.MEMBER

    def put(self, account: int, member: Member) -> None:
        if not isinstance(self._members, dict):
            self._members = dict(self.members)
        self._members[account] = member

    def remove(self, account: int) -> None:
        if isinstance(self._members, dict):
            del self._members[account]
        else:
            self._members = tuple(each for each in self._members if each != account)


class AccessChanged(NamedTuple):
    """An event: a room's members or privacy changed."""

    key: bytes
    accounts: tuple[int, ...]
    """Those whose role changed."""
    was_public: bool = False
    """The room existed as a public room before."""


class Access(Part):
    member = "Private"
    unaffected_by = (ReadersChanged, MessageDeleted, MessagesRemoved, Restored)

    def __init__(self, journal: Journal, audit: Audit) -> None:
        super().__init__(journal)
        self.rooms: dict[bytes, PrivateRoom] = {}
        """By room key. All other rooms are public."""
        self._audit = audit
        self._of: dict[int, list[bytes]] = {}
        """By account ID, sorted. A set takes four times the memory."""
        self._made: dict[int, int] = {}
        self._members = 0

    def __bool__(self) -> bool:
        """Whether there is anything to put into a snapshot."""
        return bool(self.rooms) or bool(self._audit.of_members)

    def of(self, account: int) -> Iterable[bytes]:
        """The private rooms (keys) that an account is in."""
        return self._of.get(account, ())

    def role(self, key: bytes, account: int) -> RoomRole | None:
        """None if the account is not a member or the room is not private."""
        private = self.rooms.get(key)
        return None if private is None else private.role(account)

    def is_vacant(self, key: bytes) -> bool:
        """Whether the room is private and has no members."""
        private = self.rooms.get(key)
        return private is not None and not private.members

    @command(KIND_ACCESS, posts_matter=True)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        key = entry.key
        if key in state.trash.rooms:
            members_after = state.trash.changeable_members(state, key)
            return "room_in_trash" if members_after is None else _change_in_trash(state, entry, members_after)
        was_private, was_vacant = key in self.rooms, self.is_vacant(key)
        members_before = len(self.rooms[key].members) if was_private else 0
        given, was_public = RoomAct.parse(entry), not was_private and state.is_listed(key)
        as_admin = not state.owns(given.by, key)
        refusal = self._change(state, entry, given)
        if refusal is None and given.address != IMPORT_ADDRESS:
            self._leave_line(state, entry, given, members_before, was_public=was_public, as_admin=as_admin)
        if self.is_vacant(key) and not was_vacant:
            state.rooms.remove(state, key)
        elif was_vacant and key in self.rooms and not self.is_vacant(key):
            # New members must not see posts that were still in flight to the former members.
            state.rooms.discard_messages(state, key)
        members = self.rooms[key].members if key in self.rooms else None
        state.tell(ReadersChanged(key, members, was_private, entry.index))
        if len(members or ()) > members_before and isinstance(given, SetMember):
            state.tell(Joined(key, given.account, entry))
        return refusal

    def _leave_line(
        self, state: ChatState, entry: Entry, given: RoomAct, members_before: int, *, was_public: bool, as_admin: bool
    ) -> None:
        key, by = entry.key, given.by
        members = self.rooms[key].members if key in self.rooms else {}
        if len(members) == members_before:
            return
        if isinstance(given, SetMember | RemoveMember):
            is_in = given.account in members
            state.signs.note_members(state, key, entry, by, (given.account,), is_in=is_in, as_admin=as_admin)
        elif isinstance(given, OpenToAll):
            state.lines.add(state, key, entry, LineKind.MADE_PUBLIC, by, as_admin=as_admin)
        else:
            if was_public:
                state.lines.add(state, key, entry, LineKind.MADE_PRIVATE, by, as_admin=as_admin)
            state.signs.note_ways_in(state, key, entry, members)
            for hook in state.hooks.of_room(key):
                if hook.by in members:  # The hooks of those who are no members are about to be removed.
                    state.signs.note_hook(state, entry, hook)

    def _change(self, state: ChatState, entry: Entry, given: RoomAct) -> str | None:
        key, time_ms, accounts = entry.key, entry.time_ms, state.accounts
        by, room = given.by, state.listed_room(key)
        requester = accounts.by_id.get(by)
        if requester is not None and requester.disabled:
            requester = None
        is_admin = accounts.may_administer(by)
        is_owner = requester is not None and state.owns(by, key)
        target = accounts.by_id.get(given.account) if isinstance(given, SetMember | RemoveMember) else None
        if accounts.session_ended(given.session, time_ms):
            refusal: str | None = "token_invalid"
        elif key in self.rooms and not self.rooms[key].maker:
            refusal = "room_direct"
        elif isinstance(given, MakePrivate) and state.aliases.room_behind(state, key):
            refusal = "name_is_title"
        elif isinstance(given, MakePrivate):
            kept = _kept(state, key, given) if room is not None and key not in self.rooms else []
            refusal = self._make(key, time_ms, room, requester, kept, is_admin=is_admin)
            if refusal is None:
                self._keep_owners(state, key)
        elif key not in self.rooms and not (is_owner and isinstance(given, Note)):
            refusal = "room_not_found"
        elif (
            not is_admin
            and not is_owner
            and not (isinstance(given, RemoveMember) and requester is not None and requester is target)
        ):
            refusal = "owner_only" if self.role(key, by) is not None else "room_not_found"
        elif isinstance(given, OpenToAll):
            refusal = "room_not_empty" if state.notes.get(key) else self._open(state, entry, room, by)
        elif isinstance(given, SetMember):
            refusal = self._set_member(key, time_ms, target, given.role, accounts)
        elif isinstance(given, RemoveMember):
            refusal = self._remove_member(key, target, accounts)
        else:
            refusal = None
        if refusal is not None:
            return refusal
        name = "" if requester is None else requester.name
        what, of, values = _audit_text(given, key, target)
        record = AuditRecord(entry.index, time_ms, name, given.address, what, of, values, actor=by)
        self._audit.append(record, is_of_admin=is_admin and not is_owner)
        return None

    def _make(
        self, key: bytes, time_ms: int, room: Room | None, requester: Account | None, kept: list[int], *, is_admin: bool
    ) -> str | None:
        if requester is None:
            return "forbidden"
        private = self.rooms.get(key)
        if private is not None and private.members:
            return None if requester.id in private.members else "room_private"
        if private is None and room is not None and not is_admin:
            return "room_in_use"
        if self._made.get(requester.id, 0) >= self.limit(MADE_MAX, old=old_limits.PRIVATE_ROOMS_MADE_MAX):
            return "too_many_private_rooms"
        if (refusal := self._why_no_space(key, 1)) is not None:
            return refusal
        if private is not None:
            self._forget(key)
        members = dict.fromkeys(sorted(kept), Member(RoomRole.MEMBER, time_ms))
        members[requester.id] = Member(RoomRole.OWNER, time_ms)
        self._add(key, PrivateRoom(requester.id, time_ms, members))
        self._journal.note(AccessChanged(key, tuple(members), private is None and room is not None))
        return None

    def _keep_owners(self, state: ChatState, key: bytes) -> None:
        """When a public room becomes private, keep those of its owners who become members as owners."""
        for account in state.owners.of(key):
            if self.role(key, account) is not None:
                self.set_role(key, account, RoomRole.OWNER)

    def set_role(self, key: bytes, member: int, role: RoomRole) -> None:
        """Change the role of somebody who is in the room. The caller sees to it that an owner remains."""
        self.rooms[key].put(member, self.rooms[key].members[member]._replace(role=role))
        self._journal.note(AccessChanged(key, (member,)))

    def _why_no_space(self, key: bytes, new_members: int) -> str | None:
        if not self.has_old_limits:
            return None
        members = self._members + new_members
        return old_limits.why_no_space_for_members(len(self.rooms), members, is_new_room=key not in self.rooms)

    def _open(self, state: ChatState, entry: Entry, room: Room | None, by: int) -> str | None:
        if room is not None and room.count:
            return "room_not_empty"
        key, people = entry.key, sorted(self.rooms[entry.key].members)
        # Opening the name of a removed room only frees it.
        stays = people and rules.OPENED_ROOMS_STAY.holds(state)
        if stays and (refusal := state.my_rooms.list_opened(state, entry, people)):
            return refusal
        state.signs.note_loss(state, key, entry, by)  # A public room can be removed without a word to anybody.
        state.owners.keep(state, key, state.owners_of(key), entry.time_ms)
        members = self._forget(key)
        self._journal.note(AccessChanged(key, members))
        return None

    def admit(self, state: ChatState, key: bytes, entry: Entry, account: Account, by: int) -> None:
        """Add an account that `by` has invited to a private room, also in the trash, if the room has an owner and there
        is space."""
        if (in_trash := state.trash.changeable_members(state, key)) is None:
            self._set_member(key, entry.time_ms, account, RoomRole.MEMBER, state.accounts)
        elif _has_owner_without(in_trash, account, state.accounts):
            in_trash[account.id] = Member(RoomRole.MEMBER, entry.time_ms)
        if account.id in (members := in_trash or self.rooms[key].members):
            state.lines.add(state, key, entry, LineKind.INVITED, by, (account.id,), as_admin=not _is_owner(members, by))

    def _set_member(
        self, key: bytes, time_ms: int, target: Account | None, role: RoomRole, accounts: Accounts
    ) -> str | None:
        if target is None:
            return "account_not_found"
        if target.disabled:
            return "account_disabled"
        members = self.rooms[key].members
        before = members.get(target.id)
        if before is None and (refusal := self._why_no_space(key, 1)) is not None:
            return refusal
        if role is not RoomRole.OWNER and not _has_owner_without(members, target, accounts):
            return "last_owner"
        if before is None:
            self._members += 1
            insort(self._of.setdefault(target.id, []), key)
        self.rooms[key].put(target.id, Member(role, time_ms if before is None else before.since_ms))
        self._journal.note(AccessChanged(key, (target.id,)))
        return None

    def add_members(self, state: ChatState, key: bytes, entry: Entry, accounts: Iterable[int], by: int) -> str | None:
        """Add enabled accounts to a private room that they are not in. Returns `last_owner` if it has no owner."""
        if not (added := tuple(accounts)):
            return None
        if not state.owners_of(key):
            return "last_owner"
        member = Member(RoomRole.MEMBER, entry.time_ms)
        for account in added:
            self.rooms[key].put(account, member)
            insort(self._of.setdefault(account, []), key)
        self._members += len(added)
        self._journal.note(AccessChanged(key, added))
        state.signs.note_members(state, key, entry, by, added, is_in=True, as_admin=not state.owns(by, key))
        return None

    def _remove_member(self, key: bytes, target: Account | None, accounts: Accounts) -> str | None:
        if target is None:
            return "account_not_found"
        members = self.rooms[key].members
        if target.id not in members:
            return None
        # Other members may always leave, even if the last owner's account was deleted.
        if members[target.id].role is RoomRole.OWNER and not _has_owner_without(members, target, accounts):
            return "last_owner"
        self.rooms[key].remove(target.id)
        self._leave(key, target.id)
        self._journal.note(AccessChanged(key, (target.id,)))
        return None

    def add_ownerless(self, key: bytes, accounts: tuple[int, ...], time_ms: int) -> str | None:
        """Make an unused or vacant room private for these members, without an owner. Returns why not, or None."""
        if (refusal := self._why_no_space(key, len(accounts))) is not None:
            return refusal
        if key in self.rooms:
            self._forget(key)
        self._add(key, PrivateRoom(0, time_ms, dict.fromkeys(accounts, Member(RoomRole.MEMBER, time_ms))))
        self._journal.note(AccessChanged(key, accounts))
        return None

    @on(RoomRemoved)
    def _vacate(self, state: ChatState, removed: RoomRemoved) -> None:
        """Drop all members. The name stays closed."""
        if removed.key in self.rooms and not self.is_vacant(removed.key):
            self.close(removed.key, state.applied_time_ms)

    def close(self, key: bytes, time_ms: int) -> dict[int, Member] | None:
        """Make a room private and vacant. Returns its former members; None if it was public."""
        private = self.rooms.get(key)
        if private is None:
            self._add(key, PrivateRoom(0, time_ms, {}))
            self._journal.note(AccessChanged(key, (), was_public=True))
            return None
        members = self._forget(key)
        self._add(key, PrivateRoom(private.maker, private.made_ms, {}))
        self._journal.note(AccessChanged(key, members))
        return dict(private.members)

    def reopen(self, key: bytes, members: Mapping[int, Member] | None) -> None:
        """The inverse of `close`."""
        vacant = self.rooms[key]
        self._forget(key)
        if members is not None:
            self._add(key, PrivateRoom(vacant.maker, vacant.made_ms, members))
        self._journal.note(AccessChanged(key, tuple(sorted(members or ()))))

    @on(AccountDeleted)
    def _leave_all(self, state: ChatState, deleted: AccountDeleted) -> None:
        """Even the last owner leaves."""
        left = sorted(self.of(deleted.account))
        for key in left:
            self.rooms[key].remove(deleted.account)
            self._leave(key, deleted.account)
            self._journal.note(AccessChanged(key, (deleted.account,)))
        # Nobody could read a private room without members, so it is removed, as when the last member leaves.
        for key in filter(self.is_vacant, left):
            state.rooms.remove(state, key)

    @on(RoomExported)
    def _export(self, state: ChatState, exported: RoomExported) -> None:
        private = self.rooms.get(exported.key)
        exported.line["Kind"] = "public" if private is None else "private"
        members = [
            {"User": state.accounts.by_id[account].name, **({"Owner": True} if role is RoomRole.OWNER else {})}
            for account, (role, _) in (private.members.items() if private else ())
        ]
        exported.line["Members"] = sorted(members, key=itemgetter("User"))

    def _add(self, key: bytes, private: PrivateRoom) -> None:
        self.rooms[key], members = private, private.members
        self._made[private.maker] = self._made.get(private.maker, 0) + 1
        self._members += len(members)
        for account in members:
            insort(self._of.setdefault(account, []), key)

    def _forget(self, key: bytes) -> tuple[int, ...]:
        """Drop a private room and return its former members."""
        private = self.rooms.pop(key)
        self._made[private.maker] -= 1
        if not self._made[private.maker]:
            del self._made[private.maker]
        for account in private.members:
            self._leave(key, account)
        return tuple(private.members)

    def _leave(self, key: bytes, account: int) -> None:
        self._members -= 1
        keys = self._of[account]
        del keys[bisect_left(keys, key)]
        if not keys:
            del self._of[account]

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        for key, private in self.rooms.items():
            members = {id: each._replace(since_ms=back.past(each.since_ms)) for id, each in private.members.items()}
            if private.made_ms > back.to_ms or members != private.members:
                self.rooms[key] = PrivateRoom(private.maker, back.past(private.made_ms), members)

    def to_json(self) -> dict[str, Any]:
        """For each room, in order of key: name, maker, time, and `[account, role, since]` of its members."""
        return {
            "Rooms": (_room_json(key, self.rooms[key]) for key in in_order(self.rooms)),
            "Acts": [record.old_fields() for record in self._audit.of_members],
        }

    def load_members(self, document: Mapping[str, Any], state: ChatState) -> None:
        if self.member not in document:
            return
        shared = {id: id for id in state.accounts.by_id}  # A number from JSON is an object of its own.
        member_of = lru_cache(maxsize=16)(Member)  # Those who joined together share one.
        for row in elements(document, self.member, "Rooms"):
            name, maker, made_ms, members = msgspec.structs.astuple(msgspec.convert(row, _StoredRoom))
            given = {shared[id]: member_of(role, since_ms) for id, role, since_ms in members if id in shared}
            if not (key := state.rooms.shared_key(name)) or key in self.rooms:
                raise ValueError(f"not a chat state: private room {name!r} is invalid")
            if len(given) != len(members):
                raise ValueError(f"not a chat state: private room {name!r} has unknown or duplicate members")
            self._add(key, PrivateRoom(maker, made_ms, given))
        self._audit.of_members.extend(AuditRecord(*record) for record in elements(document, self.member, "Acts"))


def _kept(state: ChatState, key: bytes, given: MakePrivate) -> list[int]:
    """The accounts that stay in a public room which becomes private."""
    if isinstance(given.keep, list):
        return [id for id in given.keep if id in state.accounts.by_id and state.may_read(id, key)]
    return people_of_public(state, key) if given.keep else []


def _is_owner(members: Mapping[int, Member], account: int) -> bool:
    return account in members and members[account].role is RoomRole.OWNER


def _has_owner_without(members: Mapping[int, Member], target: Account, accounts: Accounts) -> bool:
    """Whether a room has an owner besides `target`. If `target` is an enabled owner, the other must be too."""
    owners = [id for id, member in members.items() if member.role is RoomRole.OWNER]
    others = [accounts.by_id[id] for id in owners if id != target.id]
    is_able_owner = target.id in owners and not target.disabled
    return any(not other.disabled for other in others) if is_able_owner else bool(others)


def _change_in_trash(state: ChatState, entry: Entry, members: dict[int, Member]) -> str | None:
    """Lets an administrator change the `members` that a private room in the trash will have when it is restored."""
    key, given, accounts = entry.key, RoomAct.parse(entry), state.accounts
    if not isinstance(given, SetMember | RemoveMember) or not accounts.may_administer(given.by):
        return "room_in_trash"
    if accounts.session_ended(given.session, entry.time_ms):
        return "token_invalid"
    if (target := accounts.by_id.get(given.account)) is None:
        return "account_not_found"
    before, has_other_owner = members.get(target.id), _has_owner_without(members, target, accounts)
    as_admin = not _is_owner(members, given.by)
    if isinstance(given, SetMember):
        if target.disabled:
            return "account_disabled"
        if given.role is not RoomRole.OWNER and not has_other_owner:
            return "last_owner"
        members[target.id] = Member(given.role, entry.time_ms if before is None else before.since_ms)
    # Without its last member the room would be removed for good.
    elif before is not None and (len(members) == 1 or (before.role is RoomRole.OWNER and not has_other_owner)):
        return "last_owner"
    else:
        members.pop(target.id, None)
    if (is_in := target.id in members) != (before is not None):
        state.signs.note_members(state, key, entry, given.by, (target.id,), is_in=is_in, as_admin=as_admin)
    name = accounts.by_id[given.by].name if given.by in accounts.by_id else ""
    state.audit.append(AuditRecord(entry.index, entry.time_ms, name, given.address, *_audit_text(given, key, target)))
    state.tell(ReadersChanged(key, members, was_private=True, entry_index=entry.index))
    return None


def _room_json(key: bytes, private: PrivateRoom) -> Any:
    members = private.members
    rows = ((account, *members[account]) for account in in_order(members))
    return element(key.decode(), private.maker, private.made_ms, rows, rows=len(members))


def _audit_text(given: RoomAct, key: bytes, target: Account | None) -> tuple[str, str, Values]:
    """The action, its target and what it sets, for the audit log."""
    room = key.decode()
    if isinstance(given, Note):
        return given.what, given.of, given.values
    if isinstance(given, MakePrivate):
        return "make private", room, {}
    if isinstance(given, OpenToAll):
        return "open to all", room, {}
    assert target is not None
    # Names may have spaces, so the target alone does not tell where the room's ends.
    of, values = f"{room} {target.name}", Values(RoomName=room, User=target.name)
    if isinstance(given, SetMember):
        return f"room {given.role}", of, values | {"Role": given.role.value}
    return "remove from room", of, values
