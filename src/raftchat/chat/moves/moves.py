"""The orders to move a message with its thread (kind 168), and the effect of each copy. From feature level 7 on.

The leader works an order off (`server/jobs/moving.py`): for each message it appends a *copy*, which is a post with the
field `Moved` and the principal `MOVE`. Applying that one entry also deletes the original, so a message is never in
both places or in neither. A copy is void unless it repeats the present version of an order's next message.

An order ends by itself when no message is left. A reply that reaches a moved thread after that makes a new order.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec
import orjson

from raftchat.chat.dead_rows import DeadRows
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    Exported,
    MessageDeleted,
    MessageMoved,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    VacuumAccounts,
    VacuumMessages,
)
from raftchat.chat.journal import Journal
from raftchat.chat.keyspaces import Space
from raftchat.chat.messages.change_rows import Change
from raftchat.chat.messages.message import fields_of
from raftchat.chat.moves.rows import MoveRows, Redirect, UnreadCopy
from raftchat.chat.moves.unread import unread_by
from raftchat.chat.part import TablePart, command, on
from raftchat.chat.rooms.lines import LineKind
from raftchat.chat.rooms.my_rooms import RecordChanged
from raftchat.chat.rooms.rooms import Replied
from raftchat.chat.salvage import SalvageSource
from raftchat.chat.values import Filled, Natural, Positive, Requested, Value
from raftchat.table.table import Table

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_MOVE = 168
MOVE_LEVEL = 7
ORDERS_MAX = 1_000
"""Moves that run at once."""


class BeginMove(Requested):
    """Orders a move. The proposer has checked that both IDs are posts to their rooms."""

    kind, in_room = KIND_MOVE, True
    id: Positive
    by: Positive
    room: Filled
    reply_to: Natural = 0
    """The message in `room` whose thread it joins. 0: it becomes a first message."""
    is_author: bool = False
    may_show_more: bool = False
    """The mover has agreed that more people can read it afterwards."""


class Order(NamedTuple):
    key: bytes
    id: int
    """The message to move. If it is a first message, its replies follow."""
    target: bytes
    thread: int
    """The thread in the target. 0: the first copy will begin it."""
    reply_to: int = 0
    by: int = 0
    """The mover. 0: the order only takes late replies to where their thread is."""
    done: int = 0
    """Messages moved so far."""
    last_id: int = 0
    """The ID of the last message that was moved."""
    first_copy: int = 0


class MoveChanged(NamedTuple):
    """An event: an order began, went on or ended."""


class _Summary(Value):
    orders: list[tuple[str, Positive, str, Natural, Natural, Natural, Natural, Natural, Natural]]
    targets: list[str]


class Moves(TablePart):
    member = "Moves"
    spaces = range(109, 115)
    # An order goes on after a restore. An export has the copies as messages, and its import gives them new IDs.
    unaffected_by = (MessageMoved, Restored, Exported)

    def __init__(self, journal: Journal, table: Table, dead: DeadRows) -> None:
        super().__init__(journal, table, dead)
        self.rows = MoveRows(table, dead)
        self.orders: dict[int, Order] = {}
        """By the ID of the message to move, oldest first."""
        self.targets: set[bytes] = set()
        """The keys of the rooms that have got a copy. Other rooms need no look at the rows."""

    def __bool__(self) -> bool:
        return bool(self.orders or self.targets)

    def messages(self) -> Iterable[tuple[int, bytes]]:
        return self.rows.copies()

    # Reading

    def redirect(self, key: bytes, id: int) -> Redirect | None:
        """Return where a message of this room was moved to, if it still exists there."""
        found = self.rows.redirect(id) if self.targets else None
        return found if found is not None and found.key == key else None

    def left_of(self, state: ChatState, order: Order) -> Iterator[int]:
        """Yield the IDs that the order has yet to move, in its order."""
        if not order.last_id and order.by:
            if not state.may_be_live(order.key, order.id):
                return
            yield order.id
        yield from state.conversation.replies_after(order.key, order.id, order.last_id)

    def must_wait(self, state: ChatState, id: int, fields: dict[str, Any]) -> bool:
        """Whether a message cannot be moved yet, because a purge, a streamed answer or a call is about to change it."""
        is_purged = any(purge.covers(id, fields) for purge in state.purges.by_id.values())
        return is_purged or id in state.answers.open or id in state.built_in_calls.lines

    # Orders

    @command(KIND_MOVE, since_level=MOVE_LEVEL, may_change_rights=False, needs_space=True)
    def _begin(self, state: ChatState, entry: Entry) -> str | None:
        given = BeginMove.parse(entry)
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if refusal := self.refusal(state, entry.key, given):
            return refusal
        target = given.room.encode()
        thread = given.reply_to and state.conversation.root_of(target, given.reply_to)
        self._put(Order(entry.key, given.id, target, thread, given.reply_to, given.by))
        return None

    def refusal(self, state: ChatState, key: bytes, given: BeginMove) -> str | None:
        """Return the error code for which the command would have no effect now, or None."""
        target, conversation = given.room.encode(), state.conversation
        if (account := state.accounts.by_id.get(given.by)) is None:
            return "token_invalid"
        if not state.may_be_live(key, given.id) or not state.may_read(given.by, key):
            return "message_not_found"
        if not (given.is_author or state.owns(given.by, key) or account.is_admin):
            return "move_forbidden"
        if not state.is_listed(target) or not state.may_read(given.by, target):
            return "room_not_found"
        if target != key and (key in state.directs.people or target in state.directs.people):
            return "move_direct"
        if given.reply_to and not state.may_be_live(target, given.reply_to):
            return "message_not_found"
        root, thread = conversation.root_of(key, given.id), conversation.root_of(target, given.reply_to)
        if (thread == root) if given.reply_to else (target == key and root == given.id):
            return "move_pointless"
        if given.reply_to and thread < state.rooms[target].floor:
            return "message_not_found"
        if state.room_settings.is_archived(key):
            return "room_archived"
        members = {"Thread": thread} if given.reply_to else {}
        if refusal := state.room_settings.post_refusal(state, target, account.name, members):
            return refusal
        if given.id in state.answers.open or given.id in state.built_in_calls.lines:
            return "move_unfinished"
        if len(self.orders) >= ORDERS_MAX or not self._busy_threads(state).isdisjoint((root, thread)):
            return "move_running"
        return "move_shows_more" if not given.may_show_more and shows_more(state, key, target) else None

    def _busy_threads(self, state: ChatState) -> set[int]:
        orders = self.orders.values()
        sources = {state.conversation.root_of(order.key, order.id) for order in orders}
        return sources | {order.thread for order in orders if order.thread}

    def _put(self, order: Order) -> None:
        self.orders[order.id] = order
        self._journal.note(MoveChanged())

    def _end(self, orders: Iterable[Order]) -> None:
        for order in list(orders):
            del self.orders[order.id]
            self._journal.note(MoveChanged())

    def _end_finished(self, state: ChatState) -> None:
        self._end(order for order in self.orders.values() if not any(self.left_of(state, order)))

    @on(Replied)
    def _follow_late_replies(self, state: ChatState, replied: Replied) -> None:
        for key, root, _, _ in replied.replies if self.targets else ():
            self._follow_late_reply(state, key, root)

    def _follow_late_reply(self, state: ChatState, key: bytes, root: int) -> None:
        """Order the move of a reply to a moved thread. Its worker had not seen the move, or the order's end."""
        if root not in self.orders and (moved := self.redirect(key, root)) is not None:
            order = Order(key, root, moved.target, state.conversation.root_of(moved.target, moved.copy))
            if _holds(state, order) and any(self.left_of(state, order)):
                self._put(order)

    # Copies

    def judge(self, state: ChatState, post: Entry, version: int) -> MessageMoved | None:
        """Return the effect of a copy that is not counted yet, or None if it is void. Ends an order that cannot go on.

        `version`: the entry whose text it repeats.
        """
        try:
            fields = fields_of(orjson.loads(b"{%b}" % post.value))
            id = fields["Moved"]["ID"]
        except ValueError, KeyError:
            return None  # A malformed post must not halt the node.
        order = next((each for each in self.orders.values() if next(self.left_of(state, each), None) == id), None)
        if order is None or order.target != post.key or is_paused(state, order):
            return None
        if not _holds(state, order):
            self._end([order])
            return None
        is_outdated = state.changes.version_of(id) != version or fields.get("Thread", 0) != order.thread
        # The author's account may just have been deleted, and its name taken.
        is_namesakes = state.accounts.author_of(post.index, fields) is not state.accounts.author_of(id, fields)
        if is_outdated or is_namesakes or self.must_wait(state, id, fields):
            return None
        root = state.conversation.root_of(order.key, id)
        return MessageMoved(order.key, id, root, root == order.id, order.thread or post.index, fields, post)

    def apply(self, state: ChatState, moved: MessageMoved) -> None:
        """Transfer the original's reactions, files and other data to its newly posted copy, and delete the original."""
        key, id, target, copy = moved.key, moved.id, moved.target, moved.copy
        order = self.orders[moved.thread if moved.is_with_thread else id]
        unread = unread_by(state, moved)
        self.targets.add(target)
        for old_id, earlier in self.rows.originals(key, id).items():
            self.rows.add_redirect(old_id, earlier._replace(target=target, copy=copy))
        self.rows.add_redirect(id, Redirect(key, moved.thread, target, copy))
        for account, is_mention in unread.items() if "ThreadOnly" not in moved.fields else ():
            self.rows.add_unread(account, UnreadCopy(target, copy, order.thread, is_mention))
            self._journal.note(RecordChanged(target, account))
        order = order._replace(
            thread=moved.target_thread, done=order.done + 1, last_id=id, first_copy=order.first_copy or copy
        )
        self._put(order)
        state.tell(moved._replace(unread_by=unread))
        state.changes.set(id, Change(key, copy, True))
        state.tell(MessageDeleted(key, id, copy))
        if order.by:
            by = order.by if order.by in state.accounts.by_id else 0
            first, count = order.first_copy, order.done
            state.lines.add(
                state, key, moved.entry, LineKind.MOVED, by, target=target, message=first, count=count, at=order.id
            )
        if moved.is_reply:
            self._follow_late_reply(state, target, order.thread)

    # Erasing

    @on(MessageDeleted)
    def _forget_message(self, state: ChatState, deleted: MessageDeleted) -> None:
        if deleted.key in self.targets:
            self.rows.forget(deleted.key, deleted.id)
        self._end_finished(state)

    @on(MessagesRemoved)
    def _forget_removed(self, state: ChatState, removed: MessagesRemoved) -> None:
        self._end(order for order in self.orders.values() if removed.includes(order.key, order.id))

    @on(RoomRemoved)
    def _forget_room(self, state: ChatState, removed: RoomRemoved) -> None:
        self._end(order for order in self.orders.values() if removed.key in (order.key, order.target))

    @on(ReadersChanged)
    def _keep_private(self, state: ChatState, changed: ReadersChanged) -> None:
        if changed.was_private and changed.members is None:
            self._end(order for order in self.orders.values() if order.target == changed.key != order.key)

    @on(VacuumMessages)
    def _vacuum_messages(self, state: ChatState, vacuum: VacuumMessages) -> None:
        if vacuum.key in self.targets:
            self.rows.forget_below(*vacuum)
            if vacuum.budget and vacuum.key not in state.rooms:
                self.targets.discard(vacuum.key)

    @on(VacuumAccounts)
    def _vacuum_accounts(self, state: ChatState, vacuum: VacuumAccounts) -> None:
        self.rows.forget_accounts(sorted(vacuum.accounts), vacuum.budget)

    # Snapshots and repairs

    def summary(self) -> dict[str, Any]:
        orders = [(key.decode(), id, target.decode(), *rest) for key, id, target, *rest in self.orders.values()]
        return {"Orders": orders, "Targets": sorted(key.decode() for key in self.targets)}

    def load_summary(self, value: Any, state: ChatState) -> None:
        stored = msgspec.convert(value, _Summary)
        self.orders = {id: Order(room.encode(), id, to.encode(), *rest) for room, id, to, *rest in stored.orders}
        self.targets = {name.encode() for name in stored.targets}

    def salvage(self, state: ChatState, source: SalvageSource) -> str:
        for id, *row in source.rows(Space.REDIRECT):
            self.rows.add_redirect(id, Redirect(*row))
        for account, key, id, thread, is_mention in source.rows(Space.UNREAD_COPIES):
            if self.rows.originals(key, id):
                self.rows.add_unread(account, UnreadCopy(key, id, thread, bool(is_mention)))
        self._end_finished(state)
        has_lost = self.targets and source.has_lost(Space.REDIRECT, Space.REDIRECT)
        return "perhaps where the old links of some moved messages lead" if has_lost else ""


def is_paused(state: ChatState, order: Order) -> bool:
    """Whether an order has begun, and waits for one of its rooms to come back from the trash."""
    return bool(order.done or not order.by) and (order.key in state.trash.rooms or order.target in state.trash.rooms)


def _holds(state: ChatState, order: Order) -> bool:
    """Whether an order can go on. Once it has begun, the mover's rights no longer count, or it would split a thread."""
    if not state.is_listed(order.target):
        return False
    if order.thread and ((room := state.room(order.target)) is None or order.thread < room.floor):
        return False
    if order.done or not order.by:
        return True
    if order.key in state.trash.rooms or order.target in state.trash.rooms:
        return False
    mover = state.accounts.by_id.get(order.by)
    may_read = state.may_read(order.by, order.key) and state.may_read(order.by, order.target)
    return mover is not None and not mover.disabled and may_read and not state.room_settings.is_archived(order.target)


def new_readers(state: ChatState, key: bytes, target: bytes) -> int:
    """Count the enabled accounts that may read the target, but not the room `key`."""
    private = state.access.rooms.get(target)
    accounts = (state.accounts.by_id[id] for id in (state.accounts.by_id if private is None else private.members))
    return sum(
        not each.disabled and each is not state.health.sender
        for each in accounts
        if state.may_read(each.id, target) and not state.may_read(each.id, key)
    )


def shows_more(state: ChatState, key: bytes, target: bytes) -> bool:
    """Whether a move shows messages to somebody new. A public room also has guests and later colleagues."""
    becomes_public = key in state.access.rooms and target not in state.access.rooms
    return becomes_public or new_readers(state, key, target) > 0
