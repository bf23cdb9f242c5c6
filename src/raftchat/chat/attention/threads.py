"""Who follows which thread, and how far each has read it (kind 44). From feature level 3 on.

A reply makes its author, the accounts that it mentions and the people of a direct room follow. Those of the thread's
first message need a command, `BeginThread`: that message is in the log, which no part reads.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftchat.chat.accounts.accounts import WITHOUT_ACCOUNT
from raftchat.chat.attention.rule import room_read_id
from raftchat.chat.attention.thread_rows import NO_PLACE, Place, Thread, ThreadRows, bound_ahead
from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.dead_rows import DeadRows
from raftchat.chat.entries import Entry
from raftchat.chat.errors import blame_entry
from raftchat.chat.events import (
    MessageDeleted,
    MessageExported,
    MessageImported,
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
from raftchat.chat.long_json import in_order
from raftchat.chat.messages.message import members_of
from raftchat.chat.migrations import rules
from raftchat.chat.part import TablePart, command, on
from raftchat.chat.rooms.my_rooms import Left, RecordChanged
from raftchat.chat.rooms.rooms import Replied
from raftchat.chat.salvage import SalvageSource
from raftchat.chat.values import Natural, Omittable, Positive, Requested
from raftchat.table.table import Table

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_THREAD = 44
_PEOPLE_CACHED_MAX = 4096


class ThreadAct(Requested, tag_field="Act"):
    kind, in_room = KIND_THREAD, True
    id: Positive
    """Of the thread's first message."""


class BeginThread(ThreadAct, tag="begin"):
    accounts: list[Positive]
    """They follow from the first reply on, unless they have chosen otherwise."""


class MarkThread(ThreadAct, tag="mark"):
    by: Positive
    following: Omittable[bool] = None
    read_id: Omittable[Natural] = None


class MarkThreadUnread(ThreadAct, tag="unread"):
    """The account follows the replies above `read_id`, and has not read them."""

    by: Positive
    read_id: Natural


def _looks_like_thread_act(key_size: int, body: bytes) -> bool:
    return any(b'{"Act":"%b"' % tag in body for tag in (b"begin", b"mark", b"unread"))


class PlacesChanged(NamedTuple):
    """An event: a thread has a new reply, or an account's place in it changed."""

    key: bytes
    id: int
    account: int | None
    """None for a reply, which concerns everybody with a place."""
    is_back: bool = False
    """The account marked replies as unread."""


class ThreadMarked(NamedTuple):
    """An event: an account's read mark in a thread was set."""

    key: bytes
    id: int
    account: int
    read_id: int
    is_back: bool


def accounts_in(state: ChatState, message_id: int, fields: Mapping[str, Any]) -> tuple[int | None, list[int]]:
    """The account that wrote a message, and those that it mentions by name."""
    author = writer.id if (writer := state.accounts.author_of(message_id, fields)) else None
    if "Mentions" not in fields:
        return author, []
    return author, [account for name in fields["Mentions"] if (account := _account_named(state, message_id, name))]


def _account_named(state: ChatState, message_id: int, name: object) -> int | None:
    account = state.accounts.named(name) if type(name) is str else None
    # In a message that is older than the account, the name meant somebody else.
    return account.id if account is not None and account.has_name(name) and account.id < message_id else None


class Threads(TablePart, ThreadRows):
    member = "Threads"
    spaces = range(24, 32)
    # A thread outlives its first message.
    unaffected_by = (MessageDeleted, RoomRemoved, Restored)

    def __init__(self, journal: Journal, table: Table, dead: DeadRows) -> None:
        TablePart.__init__(self, journal, table, dead)
        ThreadRows.__init__(self, table, dead)

    def salvage(self, state: ChatState, source: SalvageSource) -> str:
        old = ThreadRows(source.table, self._dead)
        for key, root, *thread in source.rows(Space.THREAD):
            if not self._dead.has(key, max(root, thread[0])):
                self._store(key, root, Thread(*thread), old.places(key, root))
        has_lost = source.has_lost(Space.THREAD, Space.THREAD_PLACE)
        return "perhaps who follows and has read some threads" if has_lost else ""

    @on(Replied)
    def _follow_by_replies(self, state: ChatState, replied: Replied) -> None:
        if not rules.REPLIES_MAKE_FOLLOWERS.holds(state):
            return
        add_reply, keeps_unread = self._writer.add_reply, rules.REPLIES_KEEP_UNREAD.holds(state)
        if len(known := state.reply_people) > _PEOPLE_CACHED_MAX:
            known.clear()
        for key, root, reply, fields in replied.replies:
            try:
                user = fields.get("User")
                if "Mentions" in fields or not WITHOUT_ACCOUNT.isdisjoint(fields) or type(user) is not str:
                    people = _people_of_reply(state, key, reply, fields)
                else:
                    people = known.get((key, user)) or known.setdefault(
                        (key, user), _people_of_reply(state, key, reply, fields)
                    )
                author, followers = people
                # A reply marks the thread as read for its author. The author may not have seen the thread if the reply
                # also goes to the room, was scheduled, or has `KeepUnread`.
                has_read = is_quiet = fields.get("ThreadOnly") is True
                if keeps_unread and ("Scheduled" in fields or "KeepUnread" in fields):
                    has_read = (
                        is_quiet
                        and fields.get("KeepUnread") is not True  # Most replies of programs end here.
                        and members_of(fields).keys().isdisjoint(("Scheduled", "KeepUnread"))
                    )
                if shared := add_reply(key, root, reply, is_quiet, followers, author if has_read else 0):
                    self._note_shared(key, shared)
            except Exception as error:
                blame_entry(KIND_POST, reply, error)
        self._journal.note_all(PlacesChanged, ((key, root, None, False) for key, root, _, _ in replied.replies))

    @command(KIND_THREAD, may_change_rights=False, needs_space=True, dispensable_if=_looks_like_thread_act)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        key, given = entry.key, ThreadAct.parse(entry)
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if key not in state.rooms or given.id > state.rooms[key].last_id:
            return "message_not_found"
        if isinstance(given, BeginThread):
            self._begin(state, entry, given)
        elif isinstance(given, MarkThread) and _may_follow(state, given.by, key):
            self._mark(state, key, given)
        elif isinstance(given, MarkThreadUnread) and _may_follow(state, given.by, key):
            self._mark_unread(state, key, given)
        else:
            return "message_not_found"
        return None

    def _begin(self, state: ChatState, entry: Entry, given: BeginThread) -> None:
        key, root = entry.key, given.id
        thread = self.get(key, root) or Thread(listed_at=bound_ahead(root, entry.index))
        if not thread.is_begun:
            places = {
                account: Place(True, root, place.read_id)
                for account in given.accounts
                if _may_follow(state, account, key)
                and not _has_left_since(state, account, key, root)
                and not (place := self.place(account, key, root)).since
            }
            self._store(key, root, _with_earlier_replies(state, key, root, thread)._replace(is_begun=True), places)

    def follow(self, state: ChatState, key: bytes, root: int, account: int) -> None:
        """Make an account follow a live message's thread from now on, if it may. Only for a command's effect."""
        if _may_follow(state, account, key):
            self._mark(state, key, MarkThread(root, account, following=True))

    def _mark(self, state: ChatState, key: bytes, given: MarkThread) -> None:
        root = given.id
        stored = self.get(key, root)
        thread = _with_earlier_replies(state, key, root, stored or Thread())
        if given.following is None and stored is None and not thread.last_reply:
            return  # There is no reply to read.
        old = self.place(given.by, key, root)
        following = old.following if given.following is None else given.following
        since = old.since if given.following is None or (following and old.following) else state.rooms[key].last_id
        place = Place(following, since, max(old.read_id, min(given.read_id or 0, thread.last_reply)))
        self._move(state, key, root, thread, given.by, place, is_back=False)

    def _mark_unread(self, state: ChatState, key: bytes, given: MarkThreadUnread) -> None:
        root, thread = given.id, self.get(key, given.id)
        if thread is not None and (read_id := max(root, given.read_id)) < thread.last_reply:
            old = self.place(given.by, key, root)
            since = min(old.since, read_id) if old.following else read_id
            self._move(state, key, root, thread, given.by, Place(True, since, read_id), is_back=True)

    def _move(
        self, state: ChatState, key: bytes, root: int, thread: Thread, account: int, place: Place, *, is_back: bool
    ) -> None:
        old = self.place(account, key, root)
        self._store(key, root, thread, {account: place})
        state.tell(ThreadMarked(key, root, account, place.read_id, is_back))
        self._journal.note(PlacesChanged(key, root, account, is_back))
        if min(old.read_id, thread.last_shared) != min(place.read_id, thread.last_shared):
            self._journal.note(RecordChanged(key, account))  # The room has another number of unread messages.

    @on(MessageMoved)
    def _carry(self, state: ChatState, moved: MessageMoved) -> None:
        """Copy a moved thread's followers and read marks to its new place. Who read the original has read the copy."""
        key, root, copy = moved.target, moved.target_thread, moved.copy
        old = self.get(moved.key, moved.thread) if moved.is_with_thread else None
        if old is None and not moved.is_reply:
            return
        thread = self.get(key, root) or Thread(is_begun=old is not None and old.is_begun and not moved.is_reply)
        before, since = self.places(key, root), max(root, copy - 1)
        choices = dict.fromkeys(_people_of_reply(state, key, copy, moved.fields)[1], True) if moved.is_reply else {}
        earlier = self.places(moved.key, moved.thread) if old is not None else {}
        choices |= {account: place.following for account, place in earlier.items() if place.since}
        places = {account: NO_PLACE for account in earlier if _may_follow(state, account, key)} | before
        places |= {
            account: Place(following, since, place.read_id)
            for account, following in choices.items()
            if not (place := before.get(account, NO_PLACE)).since and _may_follow(state, account, key)
        }
        if moved.is_reply:
            for account, place in places.items():
                if account not in moved.unread_by and _has_read_all(state, account, key, thread, place):
                    places[account] = place._replace(read_id=copy)
            last = {"last_quiet" if "ThreadOnly" in moved.fields else "last_shared": copy}
            thread = thread._replace(last_reply=copy, **last)
        self._store(key, root, thread, {each: place for each, place in places.items() if place != before.get(each)})
        self._journal.note(PlacesChanged(key, root, None))

    @on(Left)
    def _leave_threads(self, state: ChatState, left: Left) -> None:
        key, account = left
        for root, thread in (
            list(self.replied_after(account, key, -1)) if rules.LEAVING_ENDS_FOLLOWING.holds(state) else ()
        ):
            if (place := self.place(account, key, root)).following:
                self._writer.store(key, root, thread, {account: Place(False, state.rooms[key].last_id, place.read_id)})
                # Of the others, clients hear with the next reply.
                if place.read_id < thread.last_reply:
                    self._journal.note(PlacesChanged(key, root, account))

    @on(VacuumAccounts)
    def _vacuum_accounts(self, state: ChatState, vacuum: VacuumAccounts) -> None:
        for account in sorted(vacuum.accounts):
            for (key,) in self._rooms.scan(account):
                if not vacuum.budget:
                    return
                self._drop_places(account, key, vacuum.budget)

    @on(ReadersChanged)
    def _follow_readers(self, state: ChatState, changed: ReadersChanged) -> None:
        if changed.members is not None:
            self._drop_others(changed.key, changed.members)

    @on(MessagesRemoved)
    def _forget_messages(self, state: ChatState, removed: MessagesRemoved) -> None:
        if self.last_shared.get(removed.key, 0) <= removed.last_id:
            self.last_shared.pop(removed.key, None)

    @on(VacuumMessages)
    def _vacuum_messages(self, state: ChatState, vacuum: VacuumMessages) -> None:
        self._drop_threads(*vacuum)

    @on(MessageExported)
    def _export(self, state: ChatState, exported: MessageExported) -> None:
        if exported.is_whole and (thread := self.get(exported.key, exported.thread)) is not None:
            places = self.places(exported.key, exported.thread)
            following = {account for account, place in places.items() if place.following}
            if not thread.is_begun:  # As after an import. The next reply would make these follow.
                author, mentioned = accounts_in(state, exported.id, exported.line)
                undecided = (each for each in (author, *mentioned) if each and not places.get(each, NO_PLACE).since)
                following.update(each for each in undecided if _may_follow(state, each, exported.key))
            left = {account for account, place in places.items() if place.since and not place.following}
            for field, accounts in (("FollowedBy", following), ("UnfollowedBy", left)):
                if accounts:
                    exported.line[field] = sorted(state.accounts.by_id[each].name for each in accounts)
        if exported.is_whole and "Thread" in exported.line:
            self._export_former_followers(state, exported)

    def _export_former_followers(self, state: ChatState, exported: MessageExported) -> None:
        """Put those who lost the room into a reply's `UnfollowedBy`, or its import would make them follow again."""
        key, line = exported.key, exported.line
        if (thread := self.get(key, root := line["Thread"])) is not None and thread.is_begun:
            _, people = _people_of_reply(state, key, exported.id, line)
            if names := {state.accounts.by_id[each].name for each in people if not self.place(each, key, root).since}:
                line["UnfollowedBy"] = sorted(names.union(line.get("UnfollowedBy", ())))

    @on(MessageImported)
    def _import(self, state: ChatState, imported: MessageImported) -> None:
        following, left = (
            list(filter(None, map(imported.account_of, msgspec.convert(imported.line.get(field, []), list[str]))))
            for field in ("FollowedBy", "UnfollowedBy")
        )
        if following:
            imported.commands.append(BeginThread(imported.thread, following).command(imported.key))
        imported.last_commands.extend(mark_thread(imported.key, imported.thread, each, False, None) for each in left)

    def summary(self) -> Iterator[tuple[str, int]]:
        return ((key.decode(), self.last_shared[key]) for key in in_order(self.last_shared))

    def load_summary(self, value: Any, state: ChatState) -> None:
        self.last_shared = {name.encode(): reply for name, reply in msgspec.convert(value, list[tuple[str, int]])}
        if not all(key in state.rooms for key in self.last_shared):
            raise ValueError("not a chat state: threads of an unknown room")


def _people_of_reply(state: ChatState, key: bytes, reply: int, fields: Mapping[str, Any]) -> tuple[int, list[int]]:
    """Return a reply's author and the accounts that the reply makes followers. The author is 0 if not among them."""
    author, others = accounts_in(state, reply, fields)
    others += state.directs.people.get(key, ())
    if others:
        others = [account for account in others if _may_follow(state, account, key)]
    return (author, [author, *others]) if author and state.may_read(author, key) else (0, others)


def _with_earlier_replies(state: ChatState, key: bytes, root: int, thread: Thread) -> Thread:
    """Those from before feature level 3. All of them were sent to the room."""
    if not thread.last_reply and (replies := state.conversation.replies(key, root)):
        return thread._replace(last_reply=replies[-1], last_shared=replies[-1])
    return thread


def _has_read_all(state: ChatState, account: int, key: bytes, thread: Thread, place: Place) -> bool:
    seen = max(place.read_id, place.since, state.read_before.of(account))
    return thread.last_quiet <= seen and (
        thread.last_shared <= seen or thread.last_shared <= room_read_id(state, account, key)
    )


def _has_left_since(state: ChatState, account: int, key: bytes, message_id: int) -> bool:
    record = state.my_rooms.record(account, key)
    is_out = not record.joined and key not in state.access.rooms
    return rules.LEAVING_ENDS_FOLLOWING.holds(state) and is_out and record.left_at > message_id


def _may_follow(state: ChatState, account: int, key: bytes) -> bool:
    return account in state.accounts.by_id and state.may_read(account, key)


def mark_thread(key: bytes, root: int, by: int, following: bool | None, read_id: int | None) -> Command:
    """None leaves a value as it is. A read mark only moves forward."""
    return MarkThread(root, by, following, read_id).command(key)
