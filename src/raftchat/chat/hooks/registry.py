"""The hooks of all rooms, as part of the chat state.

An outgoing hook has no queue. It has a position in the log, so a dead receiver costs no memory, and a new leader
continues where the old one was. A hook acts with its creator's rights, and ends when they end.

The limits below are not settings: nodes with different values would diverge.
"""

from __future__ import annotations

from bisect import insort
from collections.abc import Container, Iterable
from dataclasses import dataclass, field, fields
from operator import attrgetter
from typing import TYPE_CHECKING, Any

from msgspec import convert

from raftchat.chat.accounts.account_commands import LOOPBACK
from raftchat.chat.accounts.grant_kinds import GrantKind
from raftchat.chat.addresses import edited, target_of
from raftchat.chat.audit.record import AuditRecord, Values, time_value
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    Exported,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    TakenOver,
    TurnedOn,
)
from raftchat.chat.hooks.commands import (
    KIND_DELIVERIES,
    KIND_HOOK,
    OFF,
    AllowTargets,
    CreateHook,
    Delivery,
    HookAct,
    RemoveHook,
    RetryHook,
    SetUrgentGroup,
    SwitchOutgoing,
    TakeHook,
    audited_values,
    parse_progress,
)
from raftchat.chat.journal import Journal
from raftchat.chat.migrations import old_limits, rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.rooms.access import Access

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

HOOKS_MAX = 50_000
OWN_HOOKS_MAX = 5_000
ROOM_HOOKS_MAX = 500
OUTGOING_MAX = 200
"""In the cluster. Each has at most one connection open."""
DELIVERIES_MAX = 20
"""Length of an outgoing hook's delivery log."""


@dataclass(slots=True)
class Hook:
    id: int
    """Index of the entry that created it."""
    room: str
    by: int
    """Its creator's account. LOOPBACK: an administrating client on a node's own machine."""
    created_ms: int
    label: str
    secret: str
    """Incoming: the SHA-256 of the secret in its URL. Outgoing: the signing key itself, which every leader needs."""
    url: str
    """Of the receiver. Empty for an incoming hook, which uses only `stopped` and `urgent_for` of those below."""
    word: str
    """Only messages that begin with it are sent. Empty: all."""
    cursor: int
    """Messages up to this ID were taken or skipped."""
    started_at: int
    """Index of the entry that last started it."""
    stopped: bool = False
    """The leader gave up on the receiver, or it was handed over. Incoming: hooks are off since a restore."""
    deliveries: list[Delivery] = field(default_factory=list)
    """Oldest first."""
    urgent_for: str = ""
    """The name of the group for which an incoming hook's critical alerts are urgent. It may be gone."""
    former_rooms: list[str] = field(default_factory=list)
    """The rooms that were merged into its room while it posted there. A purge of its creator looks there too."""

    def audited(self, state: ChatState) -> Values:
        """Return what tells this hook from others in the audit log, which must not keep its label."""
        creator = state.accounts.by_id.get(self.by)
        created: Values = {"CreatedBy": creator.name} if creator else {}
        return audited_values(self.url) | created | {"CreatedAt": time_value(self.created_ms)}

    @property
    def key(self) -> bytes:
        return self.room.encode()


def with_deliveries(old: Iterable[Delivery], new: Iterable[Delivery]) -> list[Delivery]:
    """A delivery log has one row for each message."""
    return sorted({delivery.message: delivery for delivery in (*old, *new)}.values())[-DELIVERIES_MAX:]


def _looks_like_progress(key_size: int, body: bytes) -> bool:
    return not key_size and body.endswith(b"]]]")


class Hooks(Part):
    member = "Hooks"
    # An export has no hooks: their secrets belong to this cluster.
    unaffected_by = (MessageDeleted, MessagesRemoved, Exported)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.by_id: dict[int, Hook] = {}
        self.outgoing: dict[int, Hook] = {}
        self.allowed: list[str] = []
        """See `chat/addresses.py`."""
        self.epoch: int | None = None
        """Outgoing hooks send only in this epoch, so a restored copy is silent. None: never turned on or off."""
        self.last_legacy_id = 0
        """Has no effect. At feature level 6 it is kept only so that snapshots equal those of version 0.6.0."""
        self._by_room: dict[bytes, list[Hook]] = {}

    def __bool__(self) -> bool:
        """Whether there is anything to put into a snapshot."""
        return bool(self.by_id or self.allowed or self.last_legacy_id) or self.epoch is not None

    def of_room(self, key: bytes) -> list[Hook]:
        return list(self._by_room.get(key, ()))

    def of_account(self, account: int) -> list[Hook]:
        return [hook for hook in self.by_id.values() if hook.by == account]

    @command(KIND_HOOK, may_change_rights=False)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        accounts, given = state.accounts, HookAct.parse(entry)
        if accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        record = self._own_record(state, entry, given)
        if (refusal := self._act(state, entry, given)) is None and record is not None:
            state.audit.append(record, is_of_admin=False)
        return refusal

    def _own_record(self, state: ChatState, entry: Entry, given: HookAct) -> AuditRecord | None:
        """Return the record of an account's act on its own hook. A manager's act is recorded by an entry before it."""
        if not rules.OWN_HOOKS_AUDITED.holds(state) or given.session is None:
            return None
        by, room = state.accounts.by_id[given.session[0]], entry.key.decode()
        record = AuditRecord(entry.index, entry.time_ms, by.name, given.address, "create hook", room, actor=by.id)
        match given:
            case CreateHook():
                return record._replace(values=audited_values(given.url))
            case RemoveHook() | RetryHook() | SetUrgentGroup() if (
                given.id in self.by_id and self.by_id[given.id].by == by.id
            ):
                what = "change hook" if isinstance(given, SetUrgentGroup) else f"{given.act} hook"
                return record._replace(what=what, of=f"{room} {given.id}", values=self.by_id[given.id].audited(state))
        return None

    def _act(self, state: ChatState, entry: Entry, given: HookAct) -> str | None:
        accounts = state.accounts
        match given:
            case RemoveHook() | RetryHook() | SetUrgentGroup():
                return self._change(entry, given)
            case CreateHook() if given.by in accounts.by_id or accounts.may_administer(given.by):
                if refusal := self._create(entry, given, state.access):
                    return refusal
                state.signs.note_hook(state, entry, self.by_id[entry.index])
            case TakeHook() if accounts.may_administer(given.by):
                if refusal := self._take(entry.key, given, state.access):
                    return refusal
                state.suspensions.lift(GrantKind.HOOK, given.id)
            case AllowTargets() if accounts.may_administer(given.by):
                self.allowed = edited(self.allowed if given.allowed is None else given.allowed, given.allow, given.deny)
            case SwitchOutgoing() if accounts.may_administer(given.by):
                if given.epoch != self.epoch:
                    self._switch(given.epoch, entry.index)
                if given.epoch != OFF:
                    state.tell(TurnedOn("hooks"))
            case _:
                return "forbidden"
        return None

    def _switch(self, epoch: int, index: int) -> None:
        self.epoch = epoch
        # The cluster that was copied may have sent the backlog, under other IDs.
        for hook in self.outgoing.values():
            hook.cursor = hook.started_at = index
        if epoch != OFF:
            for hook in self._incoming():
                hook.stopped = False

    def _create(self, entry: Entry, given: CreateHook, access: Access) -> str | None:
        key, index, by, url = entry.key, entry.index, max(given.by, LOOPBACK), given.url
        if key in access.rooms and access.role(key, by) is None:
            return "room_private"
        if url and target_of(url).origin not in self.allowed:
            return "address_not_allowed"
        if (
            len(self.by_id) >= self.limit(HOOKS_MAX, old=old_limits.HOOKS_MAX)
            or len(self.of_room(key)) >= self.limit(ROOM_HOOKS_MAX, old=old_limits.ROOM_HOOKS_MAX)
            or (url and len(self.outgoing) >= OUTGOING_MAX)
            or sum(hook.by == by for hook in self.by_id.values())
            >= self.limit(OWN_HOOKS_MAX, old=old_limits.OWN_HOOKS_MAX)
        ):
            return "too_many_hooks"
        hook = Hook(index, key.decode(), by, entry.time_ms, given.label, given.secret, url, given.word, index, index)
        hook.urgent_for = given.urgent_for
        self._add(hook)
        return None

    def _take(self, key: bytes, given: TakeHook, access: Access) -> str | None:
        hook, by = self.by_id.get(given.id), max(given.by, LOOPBACK)
        if hook is None or hook.key != key:
            return "hook_not_found"
        if key in access.rooms and access.role(key, by) is None:
            return "room_private"
        if hook.by != by and len(self.of_account(by)) >= self.limit(OWN_HOOKS_MAX, old=old_limits.OWN_HOOKS_MAX):
            return "too_many_hooks"
        hook.by = by
        return None

    def hand_over(self, state: ChatState, key: bytes, ids: Container[int], old: int, new: int) -> int:
        """Transfer the room's hooks with these IDs from the account `old` to `new`, and return how many changed.

        This may exceed the limit for one account, which only exists to stop a runaway program.
        """
        hooks = [hook for hook in self.of_room(key) if hook.id in ids and hook.by == old]
        hooks = [hook for hook in hooks if not state.suspensions.has(GrantKind.HOOK, hook.id)]
        for hook in hooks:
            hook.by = new
            if hook.url:  # `old` chose the receiver, and would go on reading the room through it.
                hook.stopped = True
        return len(hooks)

    def _change(self, entry: Entry, given: RemoveHook | RetryHook | SetUrgentGroup) -> str | None:
        hook = self.by_id.get(given.id)
        if hook is None or hook.key != entry.key:
            return "hook_not_found"
        if isinstance(given, RemoveHook):
            self._drop(hook)
        elif isinstance(given, SetUrgentGroup):
            hook.urgent_for = given.group
        elif hook.url:
            hook.stopped, hook.started_at = False, entry.index
        return None

    @command(KIND_DELIVERIES, may_change_rights=False, dispensable_if=_looks_like_progress)
    def _apply_progress(self, state: ChatState, entry: Entry) -> None:
        for report in parse_progress(entry.key, entry.value):
            hook = self.outgoing.get(report.hook)
            # A former leader's report may arrive after its successor's.
            if hook is not None and report.cursor >= hook.cursor:
                hook.cursor = report.cursor
                hook.stopped |= report.stopped and report.started_at == hook.started_at
                hook.deliveries = with_deliveries(hook.deliveries, report.deliveries)

    @on(TakenOver)
    def _keep_sending(self, state: ChatState, taken: TakenOver) -> None:
        if self.epoch == taken.ended_epoch:
            self.epoch = taken.epoch

    @on(Restored)
    def _stop_incoming(self, state: ChatState, restored: Restored) -> None:
        """They refuse posts until an administrator turns hooks on."""
        for hook in self._incoming():
            hook.stopped, self.epoch = True, OFF

    def _incoming(self) -> list[Hook]:
        return [hook for hook in self.by_id.values() if not hook.url]

    @on(RoomRemoved)
    def _forget_removed(self, state: ChatState, removed: RoomRemoved) -> None:
        if not removed.by_retention:
            self._forget_room(removed.key)

    @on(ReadersChanged)
    def _follow_readers(self, state: ChatState, changed: ReadersChanged) -> None:
        if changed.members is not None:
            self._forget_room(changed.key, changed.members)

    def _forget_room(self, key: bytes, members: Container[int] = ()) -> None:
        """Remove the hooks of a room that was removed, or that only its `members` can see from now on."""
        for hook in self.of_room(key):
            if hook.by not in members:
                self._drop(hook)

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        for hook in self.of_account(deleted.account):
            self._drop(hook)

    def move(self, hook: Hook, key: bytes, index: int) -> None:
        """Move the hook to the room `key`. An outgoing hook sends only the messages after the entry `index`."""
        self._by_room[hook.key].remove(hook)
        if not self._by_room[hook.key]:
            del self._by_room[hook.key]
        hook.room, hook.former_rooms = key.decode(), sorted({*hook.former_rooms, hook.room})
        if hook.url:
            hook.cursor = hook.started_at = index
            hook.deliveries = []
        # A snapshot has the hooks in the order of their IDs.
        insort(self._by_room.setdefault(key, []), hook, key=attrgetter("id"))

    def _add(self, hook: Hook) -> None:
        self.by_id[hook.id] = hook
        self._by_room.setdefault(hook.key, []).append(hook)
        if hook.url:
            self.outgoing[hook.id] = hook

    def _drop(self, hook: Hook) -> None:
        del self.by_id[hook.id]
        self.outgoing.pop(hook.id, None)
        self._by_room[hook.key].remove(hook)
        if not self._by_room[hook.key]:
            del self._by_room[hook.key]

    def to_json(self) -> dict[str, Any]:
        names = [each.name for each in fields(Hook) if each.name not in ("deliveries", "urgent_for", "former_rooms")]
        rows = (
            ([getattr(hook, name) for name in names], [list(row) for row in hook.deliveries])
            for hook in self.by_id.values()
        )
        legacy = {"LastLegacyID": self.last_legacy_id} if self.last_legacy_id else {}
        groups = [(hook.id, hook.urgent_for) for hook in self.by_id.values() if hook.urgent_for]
        urgent = {"UrgentFor": groups} if groups else {}
        rooms = [(hook.id, hook.former_rooms) for hook in self.by_id.values() if hook.former_rooms]
        moved = {"FormerRooms": rooms} if rooms else {}
        return {"Allowed": self.allowed, "Epoch": self.epoch, "Hooks": rows} | legacy | urgent | moved

    def load(self, value: Any, state: ChatState) -> None:
        self.allowed, self.epoch = convert([value["Allowed"], value["Epoch"]], tuple[list[str], int | None])
        self.last_legacy_id = convert(value.get("LastLegacyID", 0), int)
        for row, deliveries in value["Hooks"]:
            hook = Hook(*convert(row, tuple[int, str, int, int, str, str, str, str, int, int, bool]))
            if hook.id in self.by_id or (hook.by != LOOPBACK and hook.by not in state.accounts.by_id):
                raise ValueError("not a chat state: a duplicate hook, or one of an unknown account")
            hook.deliveries = convert(deliveries, list[Delivery])
            self._add(hook)
        for id, group in convert(value.get("UrgentFor", []), list[tuple[int, str]]):
            self.by_id[id].urgent_for = group
        for id, rooms in convert(value.get("FormerRooms", []), list[tuple[int, list[str]]]):
            self.by_id[id].former_rooms = rooms
