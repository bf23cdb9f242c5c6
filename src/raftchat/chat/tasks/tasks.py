"""The tasks of all rooms (kind 130). From feature level 7 on.

A task changes how its message is served, so each change is stamped like a pin (`conversation/store.py`), and reaches
sockets and cached pages in the same way. Tasks need no limit: a message has at most one, which goes with it.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec
import orjson

from raftchat.chat.accounts.externals import ExternalChanged
from raftchat.chat.commands import KIND_POST
from raftchat.chat.conversation.store import Changed
from raftchat.chat.dead_rows import DeadRows
from raftchat.chat.entries import Entry
from raftchat.chat.errors import blame_entry
from raftchat.chat.events import (
    Exported,
    MessageDeleted,
    MessageImported,
    MessageMoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    VacuumAccounts,
    VacuumMessages,
)
from raftchat.chat.journal import Journal
from raftchat.chat.keyspaces import Space
from raftchat.chat.long_json import in_order
from raftchat.chat.part import TablePart, command, on
from raftchat.chat.rooms.rooms import Expiring, Replied
from raftchat.chat.rooms.settings import PostAdmitted, may_announce
from raftchat.chat.salvage import SalvageSource
from raftchat.chat.tasks.commands import (
    KIND_TASK,
    ExpiryNotified,
    ImportTask,
    RemoveTask,
    SetTask,
    State,
    TaskAct,
    TaskNotified,
    looks_like_task_act,
)
from raftchat.chat.tasks.expired import Expired, count_expired
from raftchat.chat.tasks.rows import Role, Task, TaskRows
from raftchat.chat.values import Natural, Positive, Value, stored_name
from raftchat.table.table import Table

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

_ROWS_PER_TASK = 6
"""What the vacuum spends on one task."""
_OF_CALLS = ("Call", "BuiltInCall")


class TaskChanged(NamedTuple):
    """An event: a task was made, changed or removed."""

    key: bytes
    accounts: frozenset[int]
    """Those in whose lists it was or is."""


class RoomTasks(NamedTuple):
    open: Natural = 0
    """Includes the tasks of removed messages, until the vacuum has taken them."""
    changed_at: Natural = 0


class News(NamedTuple):
    """The changes of a task about which nobody has been notified yet."""

    changed_at: Positive
    by: Natural
    """The account that made the last one. 0: a reply did."""
    was_done: bool
    old_assignee: Natural
    """With `was_done`, the task before the first one. A change that is undone in time notifies nobody."""


class _Summary(Value):
    rooms: list[tuple[str, RoomTasks]]
    news: list[tuple[str, Positive, News]]
    expired: list[tuple[str, Expired]]


class _Imported(msgspec.Struct, rename=stored_name):
    state: State = "open"
    assignee: str | None = None
    by: str | None = None


class Tasks(TablePart):
    member = "Tasks"
    spaces = range(64, 72)
    # An export has each message as it is served, with its task.
    unaffected_by = (Restored, Exported)

    def __init__(self, journal: Journal, table: Table, dead: DeadRows) -> None:
        super().__init__(journal, table, dead)
        self.rows = TaskRows(table, dead)
        self.rooms: dict[bytes, RoomTasks] = {}
        """By key, the rooms that have or had tasks."""
        self.news: dict[tuple[bytes, int], News] = {}
        """By room key and message ID, in the order of their last changes. The leader posts the notices."""
        self.expired: dict[bytes, Expired] = {}
        """By room key, the open tasks that retention has removed and of which nobody has been told yet."""

    def __bool__(self) -> bool:
        return bool(self.rooms or self.expired)

    def open_in(self, key: bytes) -> int:
        """Count a room's open tasks."""
        return self.rooms[key].open - self.rows.count_dead_open(key) if key in self.rooms else 0

    def changed_after(self, index: int) -> list[bytes]:
        return [key for key, room in self.rooms.items() if room.changed_at > index]

    def messages(self) -> Iterable[tuple[int, bytes]]:
        return self.rows.all()

    # Commands

    @command(KIND_TASK, since_level=7, may_change_rights=False, needs_space=True, dispensable_if=looks_like_task_act)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        key, given = entry.key, TaskAct.parse(entry)
        if isinstance(given, TaskNotified):
            self._forget_news(state, key, given)
            return None
        if isinstance(given, ExpiryNotified):
            if key in self.expired and self.expired[key].last_id == given.id:
                del self.expired[key]
            return None
        if isinstance(given, ImportTask):
            return self._apply_import(state, entry, given)
        assert isinstance(given, SetTask | RemoveTask)
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if refusal := self.refusal(state, key, given):
            return refusal
        old, new = self.rows.get(key, given.id), self.result_of(state, key, given)
        if new == old:
            return None
        self._change(state, Changed(2 * entry.index, given.id, key), new)
        if new is not None:
            self._note_news(key, given.id, old or Task(), new, entry.index, given.by)
            if new.assignee == given.by != (old or Task()).assignee:
                state.threads.follow(state, key, given.id, given.by)
        return None

    def refusal(self, state: ChatState, key: bytes, given: SetTask | RemoveTask) -> str | None:
        """The error code for which the command would have no effect now, or None."""
        if given.by not in state.accounts.by_id:
            return "token_invalid"
        if not state.may_read(given.by, key):
            return "message_not_found"
        if refusal := _unfit_message(state, key, given.id):
            return refusal
        settings, holder = state.room_settings.get(key), (self.rows.get(key, given.id) or Task()).assignee
        if settings.archived:
            return "room_archived"
        if (
            settings.announcements
            and holder != given.by
            and not may_announce(state, key, state.accounts.by_id[given.by])
        ):
            return "announcements_only"
        if isinstance(given, RemoveTask) or given.assignee in (None, holder):
            return None
        if holder not in (given.by, given.replaces) and may_be_assigned(state, holder, key):
            return "task_taken"
        return None if not given.assignee or may_be_assigned(state, given.assignee, key) else "assignee_unfit"

    def result_of(self, state: ChatState, key: bytes, given: SetTask | RemoveTask) -> Task | None:
        """The message's task after a command that is not refused."""
        if isinstance(given, RemoveTask):
            return None
        task = self.rows.get(key, given.id) or Task(author=_existing(state, given.author), maker=given.by)
        if given.assignee is not None:
            task = task._replace(assignee=given.assignee)
        if given.state == "open" and task.is_done:
            return _reopened(state, key, task)
        return task._replace(is_done=True, reopened_at=0) if given.state == "done" else task

    def hand_over(self, state: ChatState, entry: Entry, id: int, old: int, new: int) -> bool:
        """Reassign an open task of the entry's room from `old` to `new`, without a notice. Return whether it did."""
        key, task = entry.key, self.rows.get(entry.key, id)
        if task is None or task.is_done or task.assignee != old:
            return False
        self.news.pop((key, id), None)
        self._change(state, Changed(2 * entry.index, id, key), task._replace(assignee=new))
        state.threads.follow(state, key, id, new)
        return True

    def _apply_import(self, state: ChatState, entry: Entry, given: ImportTask) -> str | None:
        if refusal := _unfit_message(state, entry.key, given.id):
            return refusal
        keeps_assignee = given.state == "done" or state.may_read(given.assignee, entry.key)
        assignee = given.assignee if keeps_assignee else 0
        people = (_existing(state, account) for account in (assignee, given.author, given.maker))
        self.news.pop((entry.key, given.id), None)
        self._change(state, Changed(2 * entry.index, given.id, entry.key), Task(given.state == "done", *people))
        return None

    def _change(self, state: ChatState, changed: Changed, task: Task | None) -> None:
        """Store a live message's task, and let its readers know."""
        self._store(changed.key, changed.id, task, changed.entry)
        state.conversation.touch(changed)

    def _store(self, key: bytes, id: int, task: Task | None, index: int) -> None:
        old, room = self.rows.stored(key, id), self.rooms.get(key, RoomTasks())
        self.rows.replace(key, id, old, task)
        self.rooms[key] = RoomTasks(room.open + _is_open(task) - _is_open(old), index)
        if task is None:
            self.news.pop((key, id), None)
        self._journal.note(TaskChanged(key, frozenset(one for each in (old, task) if each for one in each.roles)))

    # Notices

    def _note_news(self, key: bytes, id: int, old: Task, new: Task, index: int, by: int) -> None:
        earlier = self.news.pop((key, id), None)
        before = (earlier.was_done, earlier.old_assignee) if earlier else (old.is_done, old.assignee)
        if before != (new.is_done, new.assignee):
            self.news[key, id] = News(index, by, *before)

    def _forget_news(self, state: ChatState, key: bytes, given: TaskNotified) -> None:
        if (news := self.news.get((key, given.id))) is None or news.changed_at != given.changed_at:
            return
        del self.news[key, given.id]
        # Only now, so that an assignment that was undone leaves nobody in the thread.
        task = self.rows.get(key, given.id)
        if task and not task.is_done and task.assignee not in (0, news.old_assignee, news.by):
            state.threads.follow(state, key, given.id, task.assignee)

    @on(Expiring)
    def _note_expired(self, state: ChatState, expiring: Expiring) -> None:
        key, below = expiring
        if ids := list(self.rows.in_room(key, below, is_done=False)) if key in self.rooms else []:
            counts = count_expired(state, key, list(self.rows.among(key, ids).values()), self.expired.get(key))
            self.expired[key] = Expired(state.table.index, ids[0], counts)

    @on(RoomRemoved)
    def _forget_expired(self, state: ChatState, removed: RoomRemoved) -> None:
        if not removed.by_retention:
            self.expired.pop(removed.key, None)

    # Posts

    @on(PostAdmitted)
    def _open_for_thread(self, state: ChatState, admitted: PostAdmitted) -> None:
        key, id = admitted.entry.key, admitted.entry.index
        if not state.room_settings.get(key).task_per_thread:
            return
        try:
            fields = orjson.loads(b"{%b}" % admitted.entry.value)
        except ValueError:
            return  # No version halts at a malformed post.
        author, sender = _author_of(state, id, fields), state.health.sender
        is_chats_own = (sender is not None and author == sender.id) or any(name in fields for name in _OF_CALLS)
        if not ("Thread" in fields or is_chats_own or _mail_in(fields).get("Automatic")):
            self._change(state, Changed(2 * id - 1, id, key), Task(author=author))

    @on(Replied)
    def _reopen_by_replies(self, state: ChatState, replied: Replied) -> None:
        for key, root, reply, fields in replied.replies if self.rooms else ():
            try:
                if key in self.rooms and (task := self.rows.get(key, root)) and _reopens(state, task, reply, fields):
                    # The reply has stamped the first message already.
                    reopened = _reopened(state, key, task)._replace(reopened_at=reply)
                    self._store(key, root, reopened, reply)
                    self._note_news(key, root, task, reopened, reply, 0)
            except Exception as error:
                blame_entry(KIND_POST, reply, error)

    @on(MessageMoved)
    def _carry(self, state: ChatState, moved: MessageMoved) -> None:
        """Give a moved message's task to its copy, unless the copy is a reply, which cannot be a task.

        The task needs no change stamp, because the copy's `Post` frame shows it.
        """
        if moved.is_reply or (task := self.rows.get(moved.key, moved.id)) is None:
            return
        assignee = task.assignee if task.is_done or state.may_read(task.assignee, moved.target) else 0
        self._store(moved.target, moved.copy, task._replace(assignee=assignee, reopened_at=0), moved.copy)
        if (news := self.news.get((moved.key, moved.id))) is not None:
            self.news[moved.target, moved.copy] = news._replace(changed_at=moved.copy)

    # An open task of somebody who has lost its room is free for the others.

    @on(ReadersChanged)
    def _follow_readers(self, state: ChatState, changed: ReadersChanged) -> None:
        if changed.members is not None and changed.key in self.rooms:
            for account in [each for each in self.rows.assignees_in(changed.key) if each not in changed.members]:
                for id in self.rows.assigned_in(changed.key, account):
                    self._unassign(state, changed.key, id)

    @on(ExternalChanged)
    def _follow_external(self, state: ChatState, changed: ExternalChanged) -> None:
        account = changed.account
        for id, key in list(self.rows.of_account(account, Role.ASSIGNEE, state.table.index, is_done=False)):
            if not (state.may_read(account, key) or state.trash.gives_back(state, account, key)):
                self._unassign(state, key, id)

    def _unassign(self, state: ChatState, key: bytes, id: int) -> None:
        task = self.rows.get(key, id)
        assert task is not None
        self._change(state, Changed(2 * state.table.index - 1, id, key), task._replace(assignee=0))

    # Erasing

    @on(MessageDeleted)
    def _forget_message(self, state: ChatState, deleted: MessageDeleted) -> None:
        if deleted.key in self.rooms and self.rows.stored(deleted.key, deleted.id):
            self._store(deleted.key, deleted.id, None, deleted.entry_index)

    @on(VacuumMessages)
    def _vacuum_messages(self, state: ChatState, vacuum: VacuumMessages) -> None:
        key, below, budget = vacuum
        for id in self.rows.stored_below(key, below) if key in self.rooms else ():
            if not budget:
                return
            budget.spend(_ROWS_PER_TASK)
            self._store(key, id, None, state.table.index)
        if key not in state.rooms:
            self.rooms.pop(key, None)

    @on(VacuumAccounts)
    def _vacuum_accounts(self, state: ChatState, vacuum: VacuumAccounts) -> None:
        self.expired = {key: each.without(vacuum.accounts) for key, each in self.expired.items()}
        for account in sorted(vacuum.accounts):
            for id, key in self.rows.stored_of(account):
                if not vacuum.budget:
                    return
                vacuum.budget.spend(_ROWS_PER_TASK)
                if task := self.rows.get(key, id):
                    self._change(state, Changed(2 * state.table.index - 1, id, key), task)
                else:
                    self._store(key, id, None, state.table.index)

    # Imports, snapshots and repairs

    @on(MessageImported)
    def _import(self, state: ChatState, imported: MessageImported) -> None:
        if (line := imported.line.get("Task")) is not None:
            given = msgspec.convert(line, _Imported)
            assignee, maker = (imported.account_of(name) or 0 if name else 0 for name in (given.assignee, given.by))
            # After the replies, which would reopen it, and after the roles, which would take its assignee.
            task = ImportTask(imported.id, given.state, assignee, imported.author, maker)
            imported.commands_after_rights.append(task.command(imported.key))

    def summary(self) -> dict[str, Any]:
        return {
            "Rooms": ((key.decode(), tuple(self.rooms[key])) for key in in_order(self.rooms)),
            "News": [(key.decode(), id, tuple(news)) for (key, id), news in self.news.items()],
            "Expired": [(key.decode(), tuple(each)) for key, each in self.expired.items()],
        }

    def load_summary(self, value: Any, state: ChatState) -> None:
        stored = msgspec.convert(value, _Summary)
        self.rooms = {name.encode(): room for name, room in stored.rooms}
        self.news = {(name.encode(), id): news for name, id, news in stored.news}
        self.expired = {name.encode(): each for name, each in stored.expired}

    def salvage(self, state: ChatState, source: SalvageSource) -> str:
        counts = dict.fromkeys(self.rooms, 0)
        for key, id, *row in source.rows(Space.TASK):
            self.rows.replace(key, id, None, task := Task(*row))
            counts[key] += _is_open(task)
        self.rooms = {key: room._replace(open=counts[key]) for key, room in self.rooms.items()}
        self.news = {place: news for place, news in self.news.items() if self.rows.stored(*place)}
        return "perhaps some tasks" if self.rooms and source.has_lost(Space.TASK, Space.TASK) else ""


def may_be_assigned(state: ChatState, account: int, key: bytes) -> bool:
    """Whether the account could work on a task of this room."""
    found = state.accounts.by_id.get(account)
    is_usable = found is not None and not found.disabled and found is not state.health.sender
    return is_usable and state.may_read(account, key)


def _unfit_message(state: ChatState, key: bytes, id: int) -> str | None:
    """The error code for a message that cannot be a task, or None."""
    if not state.may_be_live(key, id):
        return "message_not_found"
    return "task_on_reply" if state.conversation.root_of(key, id) != id else None


def _reopens(state: ChatState, task: Task, reply: int, fields: Mapping[str, Any]) -> bool:
    """Whether a reply reopens its thread's task. People who do their own task may report that without undoing it."""
    if not task.is_done:
        return False
    if mail := _mail_in(fields):
        return not mail.get("Automatic")
    return task.author not in (0, task.assignee) and _author_of(state, reply, fields) == task.author


def _reopened(state: ChatState, key: bytes, task: Task) -> Task:
    """The task as an open one. It keeps its assignee only if that account can still work on it."""
    return task._replace(is_done=False, assignee=task.assignee if may_be_assigned(state, task.assignee, key) else 0)


def _mail_in(fields: Mapping[str, Any]) -> Mapping[str, Any]:
    """What a post's unvalidated fields tell of the mail that it was made from. Empty for other posts."""
    mail = hook.get("Mail") if type(hook := fields.get("Hook")) is dict else None
    return mail if type(mail) is dict else {}


def _author_of(state: ChatState, id: int, fields: Mapping[str, Any]) -> int:
    return author.id if (author := state.accounts.author_of(id, fields)) else 0


def _existing(state: ChatState, account: int) -> int:
    return account if account in state.accounts.by_id else 0


def _is_open(task: Task | None) -> bool:
    return task is not None and not task.is_done
