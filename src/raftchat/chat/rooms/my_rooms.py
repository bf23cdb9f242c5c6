"""Each account's settings per room: joined, starred, notifications, read mark. Also the created public rooms.

Encodes, parses and applies the commands of kinds 25 and 26. Holds no counts: workers derive them from the read mark and
the log.

The limits below are not settings: nodes with different values would diverge.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right, insort
from collections.abc import Container, Iterable, Mapping
from itertools import filterfalse, islice, takewhile
from typing import TYPE_CHECKING, Any, NamedTuple, Self

from msgspec.structs import replace

from raftchat.chat.bots.options import OptionsSet
from raftchat.chat.commands import Command
from raftchat.chat.dead_rows import DeadRows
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
from raftchat.chat.keyspaces import Space
from raftchat.chat.long_json import elements, in_order
from raftchat.chat.migrations import old_limits
from raftchat.chat.part import TablePart, command, on
from raftchat.chat.rooms.record_rows import STORED_NOTIFY, Record, RecordRows
from raftchat.chat.rooms.rooms import RoomAppeared
from raftchat.chat.salvage import SalvageSource
from raftchat.chat.values import Filled, Natural, Omittable, Requested, Value, decode, encode
from raftchat.table.table import Table

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_MARKS = 25
KIND_CREATE_ROOM = 26

CREATED_MAX = 100_000
"""At one time: 27 new rooms on each day of ten years, if none is ever removed. Rooms are kept in memory."""


class Mark(Value):
    """A change of one record. None leaves a value as it is."""

    account: int
    session: int
    """The mark has no effect if this session ends before it is applied."""
    room: Filled
    joined: Omittable[bool] = None
    starred: Omittable[bool] = None
    notify: Omittable[str] = None
    read_id: Omittable[Natural] = None
    back: bool = False
    """`read_id` may be lower than before."""
    invited_by: int = 0
    """ID of a message by or for the account. It joins the room, unless it left after that message."""
    posting: bool = False
    """A post follows, so the room need not exist yet."""
    added_by: int = 0
    """The colleague who adds the account to the room, and whose session `session` is."""

    @property
    def only_reads(self) -> bool:
        """Whether it just moves the read mark forward. Nobody waits for that, so it may wait for other marks."""
        return (self.joined, self.starred, self.notify, self.back) == (None, None, None, False)

    def _replace(self, **changes: Any) -> Self:
        return replace(self, **changes)


class CreateRoom(Requested):
    kind, in_room = KIND_CREATE_ROOM, True


def set_marks(marks: Iterable[Mark]) -> Command:
    """The marks are applied in this order."""
    return Command(KIND_MARKS, b"", encode(list(marks)))


def parse_marks(key: bytes, value: bytes) -> list[Mark]:
    """Raises ValueError unless it is what `set_marks` makes."""
    marks = decode(list[Mark], value)
    if key or any(mark.notify is not None and mark.notify not in STORED_NOTIFY for mark in marks):
        raise ValueError(f"marks have no key, and Notify is one of {', '.join(STORED_NOTIFY)}")
    return marks


def create_room(key: bytes) -> Command:
    """Keep a public room listed, with or without messages. With `bind_to_session`, the session's account joins it."""
    return CreateRoom().command(key)


def _looks_like_marks(key_size: int, body: bytes) -> bool:
    return not key_size and (body.startswith(b'[{"') or body.endswith(b"}]"))


_BEFORE_ALL_ROOMS, _AFTER_ALL_ROOMS = 0, 2**63 - 1
_JOINED, _NOT_JOINED = Record(joined=True), Record()


class RecordChanged(NamedTuple):
    """An event: an account's record of a room changed."""

    key: bytes
    account: int | None
    """None for a new room, which changes everybody's list."""


class MarkedBack(NamedTuple):
    """An event: an account marked the messages of a room above this ID as unread."""

    key: bytes
    account: int
    read_id: int


class RoomCreated(NamedTuple):
    """An event: the entry created a public room, without a post."""

    account: int
    """0: a guest."""
    entry: Entry


class Left(NamedTuple):
    """An event: an account left a public room."""

    key: bytes
    account: int


class MyRooms(TablePart, RecordRows):
    """An account has joined every room that is older than its first record, until it leaves it.

    A bot has joined the later ones too: its program does not browse rooms. One that must be invited has joined none,
    and neither has a person who started in the team's default rooms.
    """

    member = "MyRooms"
    spaces = range(32, 36)
    unaffected_by = (MessageDeleted, MessagesRemoved, Restored)

    def __init__(self, journal: Journal, table: Table, dead: DeadRows) -> None:
        TablePart.__init__(self, journal, table, dead)
        RecordRows.__init__(self, table)
        self.first_record: dict[int, int] = {}
        """By account ID: the index of the entry that made its first record, or one of two extremes."""
        self.appeared: dict[bytes, int] = {}
        """By room key: the index at which the room appeared. Rooms that are older than all records are left out."""
        self.created: dict[bytes, int] = {}
        """By key: the log time at which a room was created. Retention never takes it off the list."""
        self._created_keys: list[bytes] = []
        """Sorted."""
        self.quota: old_limits.RecordQuota | None = old_limits.RecordQuota()
        """The quota on records of feature levels 1 and 2. None from level 3 on."""

    def __bool__(self) -> bool:
        """Whether there is anything to put into a snapshot."""
        return bool(self.first_record or self.appeared or self.created)

    def record(self, account: int, key: bytes) -> Record:
        """The stored record, or the default for an existing room."""
        first = self.first_record.get(account)
        if first is None:
            return _JOINED
        return self.stored(account, key) or (_JOINED if self.appeared.get(key, 0) < first else _NOT_JOINED)

    def start_in_no_room(self, account: int) -> None:
        """From now on, the account has joined only the rooms for which a stored record says so."""
        self.first_record[account] = _BEFORE_ALL_ROOMS

    def has_space(self, account: int, key: bytes) -> bool:
        """Whether this record is stored or can be."""
        return self.quota is None or not self.quota.is_used_up(account) or self.stored(account, key) is not None

    def salvage(self, state: ChatState, source: SalvageSource) -> str:
        self._refill(source.rows(Space.ROOM_RECORD))
        has_lost = source.has_lost(Space.ROOM_RECORD, Space.ROOM_RECORD)
        return "perhaps some joined rooms, stars and read marks" if has_lost else ""

    @command(KIND_MARKS, may_change_rights=False, needs_space=True, dispensable_if=_looks_like_marks)
    def _apply_marks(self, state: ChatState, entry: Entry) -> None:
        for mark in parse_marks(entry.key, entry.value):
            key = mark.room.encode()
            sees = state.may_read(mark.account, key) and (mark.posting or state.is_listed(key))
            if mark.added_by and mark.joined is False:  # An administrator removes a bot.
                sees |= state.trash.is_changeable_public(state, key)
            has_ended = state.accounts.session_ended((mark.added_by or mark.account, mark.session), entry.time_ms)
            if sees and not has_ended and mark.account in state.accounts.by_id:
                if not mark.added_by:
                    state.usage.note_active(state, mark.account, entry.time_ms)
                room = state.room(key)
                has_joined = self.apply(entry.index, mark, 0 if room is None else room.last_id)
                if (bot := state.bots.by_id.get(mark.account)) is not None:
                    self._set_default(state, OptionsSet(bot.id, bot.options))
                if has_joined and key not in state.access.rooms:
                    state.tell(Joined(key, mark.account, entry))
                if mark.joined is False and key not in state.access.rooms:
                    state.tell(Left(key, mark.account))
                if mark.back and mark.read_id is not None and room is not None:
                    state.tell(MarkedBack(key, mark.account, mark.read_id))

    @command(KIND_CREATE_ROOM, needs_space=True)
    def _apply_creation(self, state: ChatState, entry: Entry) -> str | None:
        session, key = CreateRoom.parse(entry).session, entry.key
        if state.accounts.session_ended(session, entry.time_ms):
            return "token_invalid"
        if key in state.access.rooms:
            return "room_private"
        if state.aliases.room_behind(state, key):
            return "name_is_title"
        if key not in self.created and not self._may_create(state, key):
            return "too_many_rooms"
        if not state.is_listed(key):
            self._appear(key, entry.index)
            self._journal.note(RecordChanged(key, None))
            state.tell(RoomCreated(session[0] if session else 0, entry))
        self.keep_listed(key, entry.time_ms)
        if session is not None and not self.record(session[0], key).joined:
            self.apply(entry.index, Mark(*session, key.decode(), joined=True), 0)
            state.tell(Joined(key, session[0], entry))
        return None

    def list_opened(self, state: ChatState, entry: Entry, people: Iterable[int]) -> str | None:
        """Keep an empty private room listed as it becomes public, and join its members. Return the refusal, or None."""
        if not self._may_create(state, entry.key):
            return "too_many_rooms"
        self._appear(entry.key, entry.index)
        self.keep_listed(entry.key, entry.time_ms)
        self._journal.note(RecordChanged(entry.key, None))
        for account in people:
            if account not in state.externals.rooms and not self.record(account, entry.key).joined:
                self.apply(entry.index, Mark(account, 0, entry.key.decode(), joined=True), 0)
        return None

    def _may_create(self, state: ChatState, key: bytes) -> bool:
        """Retention never takes a created room off the list, so `MaxRooms` has to hold when it is created."""
        created, rooms, policy = self.created, state.rooms, state.policies.cluster
        if policy is not None and policy.max_rooms is not None:
            others = len(created) if key in rooms else len(rooms) + sum(each not in rooms for each in created)
            if others >= policy.max_rooms:
                return False
        return len(created) < CREATED_MAX

    def apply(self, index: int, mark: Mark, last_id: int) -> bool:
        """Returns whether the account joined by this. Has no effect without space.

        `last_id`: of the room. A read mark beyond it would hide future messages.
        """
        key = mark.room.encode()
        if not self.has_space(mark.account, key):
            return False
        old = self.record(mark.account, key)
        read_id = old.read_id if mark.read_id is None else min(mark.read_id, last_id)
        new = (
            (old.joined or mark.invited_by > old.left_at) if mark.joined is None else mark.joined,
            index if mark.joined is False else old.left_at,
            old.starred if mark.starred is None else mark.starred,
            mark.notify or old.notify,
            read_id if mark.back else max(read_id, old.read_id),
        )
        if new != old[:-1] or not old.changed_at:
            self.first_record.setdefault(mark.account, index)
            self.store(mark.account, key, Record(*new, index), old if old.changed_at else None)
            self._journal.note(RecordChanged(key, mark.account))
        return new[0] and not old.joined

    def store(self, account: int, key: bytes, record: Record, old: Record | None) -> None:
        self._put(account, key, record, old)
        if old is None and self.quota is not None:
            self.quota.add(account, 1)

    def _appear(self, key: bytes, index: int) -> None:
        """Note a room's first message, or its creation."""
        if self.first_record and key not in self.created:
            self.appeared[key] = index

    def keep_listed(self, key: bytes, time_ms: int) -> None:
        """Let a public room count as created at that time, so that it stays listed without messages."""
        if key not in self.created:
            self.created[key] = time_ms
            insort(self._created_keys, key)

    def created_after(self, limit: int, after: str | None, prefix: str, left_out: Container[bytes]) -> list[bytes]:
        """The keys of at most `limit` created rooms, chosen as by `Rooms.after`."""
        keys, begin = self._created_keys, prefix.encode()
        start = max(bisect_left(keys, begin), 0 if after is None else bisect_right(keys, after.encode()))
        following = takewhile(lambda key: key.startswith(begin), map(keys.__getitem__, range(start, len(keys))))
        return list(islice(filterfalse(left_out.__contains__, following), limit))

    @on(OptionsSet)
    def _set_default(self, state: ChatState, bot: OptionsSet) -> None:
        self.first_record[bot.account] = _BEFORE_ALL_ROOMS if bot.options.invited_only else _AFTER_ALL_ROOMS

    @on(RoomAppeared)
    def _note_room(self, state: ChatState, appeared: RoomAppeared) -> None:
        self._appear(*appeared)

    @on(ReadersChanged)
    def _follow_readers(self, state: ChatState, changed: ReadersChanged) -> None:
        if changed.members is not None:
            self._forget_room(changed.key, changed.members)
        elif changed.was_private and state.is_listed(changed.key):
            self._appear(changed.key, changed.entry_index)
        elif changed.was_private:
            self._forget_room(changed.key)

    @on(RoomRemoved)
    def _forget_removed(self, state: ChatState, removed: RoomRemoved) -> None:
        self._forget_room(removed.key)

    def _forget_room(self, key: bytes, members: Container[int] = ()) -> None:
        """Forget a room that was removed, or that only its `members` can see from now on."""
        self.appeared.pop(key, None)
        if self.created.pop(key, None) is not None:
            del self._created_keys[bisect_left(self._created_keys, key)]
        for account in self.accounts_in(key):
            if account not in members:
                self._drop(account, key)

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        account = deleted.account
        for key, _ in self.of(account):
            self._drop(account, key)
        self.first_record.pop(account, None)

    def _drop(self, account: int, key: bytes) -> None:
        self._remove(account, key)
        if self.quota is not None:
            self.quota.add(account, -1)

    @on(RoomExported)
    def _export(self, state: ChatState, exported: RoomExported) -> None:
        if not exported.is_whole:
            return
        members = {member["User"]: member for member in exported.line["Members"]}
        private = state.access.rooms.get(exported.key)
        for account in private.members if private else self._maybe_in(state, exported.key):
            if not state.may_read(account, exported.key):
                continue
            name, own = state.accounts.by_id[account].name, self.record(account, exported.key)
            # Whoever is not listed gets the defaults, by which only a bot has joined.
            if private or own.joined or own.starred or own.notify != _NOT_JOINED.notify or account in state.bots.by_id:
                members.setdefault(name, {"User": name}).update(
                    Joined=own.joined, Starred=own.starred, Notify=own.notify, ByDefault=not (private or own.changed_at)
                )
        exported.line["Members"] = [members[name] for name in sorted(members)]

    def _maybe_in(self, state: ChatState, key: bytes) -> set[int]:
        """Return the IDs of the accounts that an export has to check for this public room.

        They are the bots, those who are in the room by default, and those who have a setting or a read mark for it.
        """
        appeared, first = self.appeared.get(key, 0), self.first_record
        by_default = [account for account in state.accounts.by_id if account not in first or appeared < first[account]]
        return state.accounts.by_id.keys() & {*by_default, *self.accounts_in(key), *state.bots.by_id}

    # Snapshots

    def summary(self) -> dict[str, Any]:
        return {
            "Accounts": ((account, self.first_record[account]) for account in in_order(self.first_record)),
            "Appeared": ((key.decode(), self.appeared[key]) for key in in_order(self.appeared)),
            "Created": ((key.decode(), self.created[key]) for key in self._created_keys),
        }

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        for key, created_ms in self.created.items():
            self.created[key] = back.past(created_ms)

    def load_members(self, document: Mapping[str, Any], state: ChatState) -> None:
        """Load this part from a snapshot row by row. Parsed at once, the rows of all rooms would bloat the process."""
        if self.member in document:
            rows = {name: elements(document, self.member, name) for name in ("Accounts", "Appeared", "Created")}
            self.load_summary(rows, state)

    def load_summary(self, value: Any, state: ChatState) -> None:
        for account, first_record in value["Accounts"]:
            if account not in state.accounts.by_id or account in self.first_record:
                raise ValueError("not a chat state: records of an unknown or duplicate account")
            self.first_record[account] = first_record
        self.appeared = {state.rooms.shared_key(name): index for name, index in value["Appeared"]}
        for name, time_ms in value["Created"]:
            self.keep_listed(state.rooms.shared_key(name), time_ms)
        numbers = (*self.first_record.values(), *self.appeared.values(), *self.created.values())
        if any(type(number) is not int or number < 0 for number in numbers):
            raise ValueError("not a chat state: an index or a time is no number")
