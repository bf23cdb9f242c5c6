"""The entries of a handover (kind 161), and the notices about it that are still to be sent. From feature level 7 on.

An entry covers one room or the groups, and names what it passes on, so its work is bounded. It skips what is no longer
the account's. So a handover that was cut off is finished by repeating it. The leader posts the notices
(`server/jobs/timer/handovers.py`).
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Annotated, Any, NamedTuple

import msgspec

from raftchat.chat.accounts.account_commands import Requester
from raftchat.chat.accounts.accounts import AccountDisabled
from raftchat.chat.audit.record import AuditRecord, Values, list_value
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    Exported,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
)
from raftchat.chat.handover.holdings import (
    groups_held,
    is_live_reminder,
    may_inherit,
    may_read,
    members_of,
    owners_of,
    owns_alone,
)
from raftchat.chat.journal import Journal
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.rooms.access_commands import RoomRole
from raftchat.chat.rooms.my_rooms import Mark
from raftchat.chat.values import Natural, Positive, Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_HANDOVER = 161
ITEMS_MAX = 100
"""The most hooks, reminders or tasks that one entry hands over, of each kind."""
ADMINISTRATORS = 0
"""The heir ID of a notice to all administrators, about what a disabled or deleted account has left."""

_Ids = Annotated[list[Positive], msgspec.Meta(max_length=ITEMS_MAX)]


class HandoverAct(Requested, tag_field="Act"):
    kind = KIND_HANDOVER
    account: Positive


class HandOver(HandoverAct):
    heir: Positive
    by: Requester
    address: str = msgspec.field(name="From")


class HandOverRoom(HandOver, tag="room"):
    """Hands over the listed hooks, reminders and tasks, and the entry's room if the account is its only owner."""

    in_room = True
    hooks: _Ids = msgspec.field(default_factory=list)
    reminders: _Ids = msgspec.field(default_factory=list)
    tasks: _Ids = msgspec.field(default_factory=list)


class HandOverGroups(HandOver, tag="groups"):
    """Passes on all groups that the account alone owns."""


class HandoverTold(HandoverAct, tag="told"):
    heir: Natural
    changed_at: Positive


class News(NamedTuple):
    """A pending notice: what an heir has received from one account."""

    changed_at: Positive
    rooms: tuple[str, ...] = ()
    """Those that the heir owns now."""
    groups: tuple[str, ...] = ()
    hooks: tuple[str, ...] = ()
    """The room of each hook."""
    reminders: tuple[str, ...] = ()
    """The room of each reminder."""
    tasks: Natural = 0


class Handovers(Part):
    member = "Handovers"
    unaffected_by = (ReadersChanged, MessageDeleted, MessagesRemoved, Exported)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.news: dict[tuple[int, int], News] = {}
        """By the former holder, whose account may be deleted by now, and the heir or `ADMINISTRATORS`."""

    def __bool__(self) -> bool:
        return bool(self.news)

    @command(KIND_HANDOVER, since_level=7)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given, accounts = HandoverAct.parse(entry), state.accounts
        if isinstance(given, HandoverTold):
            if (news := self.news.get((given.account, given.heir))) and news.changed_at == given.changed_at:
                del self.news[given.account, given.heir]
            return None
        assert isinstance(given, HandOver)
        if accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if not accounts.may_administer(given.by):
            return "forbidden"
        if given.account not in accounts.by_id:
            return "account_not_found"
        is_outsider = isinstance(given, HandOverRoom) and not may_read(state, given.heir, entry.key)
        if given.heir == given.account or not may_inherit(state, given.heir) or is_outsider:
            return "successor_unfit"
        got = _pass_room(state, entry, given) if isinstance(given, HandOverRoom) else _pass_groups(state, entry, given)
        if got != News(entry.index):
            old = self.news.get((given.account, given.heir), News(entry.index))
            self.news[given.account, given.heir] = News(
                entry.index,
                old.rooms + got.rooms,
                old.groups + got.groups,
                old.hooks + got.hooks,
                old.reminders + got.reminders,
                old.tasks + got.tasks,
            )
            _audit(state, entry, given, got)
        return None

    @on(AccountDisabled)
    def _note_disabled(self, state: ChatState, disabled: AccountDisabled) -> None:
        if rules.OWNERS_OF_PUBLIC_ROOMS.holds(state):
            self.news[disabled.account, ADMINISTRATORS] = News(state.table.index)

    @on(Restored)
    def _forget_imported(self, state: ChatState, restored: Restored) -> None:
        """Drop the pending notices after an import, which disables everybody who had already left the former chat."""
        if restored.is_import:
            self.news.clear()

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self.news.pop((deleted.account, ADMINISTRATORS), None)
        self.news = {people: news for people, news in self.news.items() if people[1] != deleted.account}
        if state.suspensions.has_for_team(state, deleted.account):
            self.news[deleted.account, ADMINISTRATORS] = News(deleted.entry_index)

    @on(RoomRemoved)
    def _forget_room(self, state: ChatState, removed: RoomRemoved) -> None:
        for people, news in self.news.items():
            if any(lists := (news.rooms, news.hooks, news.reminders)):  # Skip the notices that name no room.
                rooms, hooks, reminders = (
                    tuple(name for name in each if name.encode() != removed.key) for each in lists
                )
                self.news[people] = news._replace(rooms=rooms, hooks=hooks, reminders=reminders)

    def to_json(self) -> Any:
        return [(*people, tuple(news)) for people, news in self.news.items()]

    def load(self, value: Any, state: ChatState) -> None:
        rows = msgspec.convert(value, list[tuple[Positive, Natural, News]])
        self.news = {(account, heir): news for account, heir, news in rows}


def _pass_groups(state: ChatState, entry: Entry, given: HandOver) -> News:
    groups = groups_held(state, given.account)
    state.groups.replace_owner(state, groups, given.account, given.heir)
    return News(entry.index, groups=tuple(group.name for group in groups))


def _pass_room(state: ChatState, entry: Entry, given: HandOverRoom) -> News:
    key, old, heir = entry.key, given.account, given.heir
    if is_passed_on := owns_alone(state, old, owners_of(state, key)):
        if in_trash := state.trash.changeable_members(state, key):
            in_trash[heir] = in_trash[heir]._replace(role=RoomRole.OWNER)
            in_trash[old] = in_trash[old]._replace(role=RoomRole.MEMBER)
        elif members_of(state, key) is not None:
            state.access.set_role(key, heir, RoomRole.OWNER)
            state.access.set_role(key, old, RoomRole.MEMBER)
        else:
            state.owners.add(key, heir, entry.time_ms)
            state.owners.remove(key, old)
    hooks = state.hooks.hand_over(state, key, given.hooks, old, heir)
    reminders = 0
    for id in given.reminders:
        item = state.schedule.rows.get(id)
        if item and (item.account, item.key) == (old, key) and is_live_reminder(item):
            reminders += state.schedule.hand_over(state, entry, item, heir)
    tasks = sum(state.tasks.hand_over(state, entry, id, old, heir) for id in given.tasks)
    got = News(
        entry.index, (key.decode(),) * is_passed_on, (), (key.decode(),) * hooks, (key.decode(),) * reminders, tasks
    )
    if got != News(entry.index) and members_of(state, key) is None and state.is_listed(key):
        state.my_rooms.apply(entry.index, Mark(heir, 0, key.decode(), joined=True), 0)
    return got


def _audit(state: ChatState, entry: Entry, given: HandOver, got: News) -> None:
    by_id = state.accounts.by_id
    values: Values = {"Successor": by_id[given.heir].name}
    if got.groups:
        values["Groups"] = list_value(list(got.groups))
    else:
        counts = {"Hooks": len(got.hooks), "Reminders": len(got.reminders), "Tasks": got.tasks}
        values["RoomName"] = entry.key.decode()
        values.update({name: count for name, count in counts.items() if count})
        values.update({"Role": RoomRole.OWNER.value} if got.rooms else {})
    by = by_id[given.by].name if given.by in by_id else ""
    state.audit.append(
        AuditRecord(entry.index, entry.time_ms, by, given.address, "hand over", by_id[given.account].name, values)
    )
