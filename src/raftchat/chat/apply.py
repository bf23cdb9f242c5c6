"""Applies committed entries to the state: posts in runs, commands one by one, each by the part that owns it."""

from __future__ import annotations

from collections import deque
from collections.abc import Container, Iterable, Sequence
from typing import Protocol

import orjson

from raftchat.chat import principals
from raftchat.chat.attention.threads import KIND_THREAD
from raftchat.chat.commands import KIND_POST, KINDS_IN_RUNS
from raftchat.chat.conversation.commands import KIND_REACTION
from raftchat.chat.entries import Entry, Run
from raftchat.chat.errors import BadCommand, UnknownKind, blame_entry
from raftchat.chat.events import AccountCreated
from raftchat.chat.messages.message import members_of
from raftchat.chat.rooms._posts import apply_plain_posts, are_rightful
from raftchat.chat.rooms.expired_rooms import is_missing_in_closed_team
from raftchat.chat.rooms.my_rooms import KIND_MARKS
from raftchat.chat.rooms.rooms import Replied, RichPost
from raftchat.chat.rooms.settings import PostRefused
from raftchat.chat.state import COMMANDS, OWNERS, ChatState

_FREQUENT_KINDS = frozenset((KIND_REACTION, KIND_MARKS, KIND_THREAD))
_REPLIES_MAX = 256
"""The most replies in one `Replied` event, which holds their texts in memory."""
_OF_PLAIN_REPLY = frozenset(
    ("ReplyTo", "Thread", "ThreadOnly", "KeepUnread", "Mentions", "Bot", "Guest", "User", "Message")
)


class Source(Protocol):
    """The part of `_log.LogReader` that is needed. A range may be scanned again, in parts."""

    def scan(self, first_index: int, last_index: int) -> Sequence[Run]: ...
    def entries(self, first_index: int, last_index: int) -> Sequence[Entry]: ...


def apply_command(state: ChatState, entry: Entry) -> None:
    """Apply one command, the entry after those applied so far. Raises as `advance` does."""
    assert entry.index == state.applied_index + 1, (entry.index, state.applied_index)
    row = COMMANDS.get(entry.kind)
    if row is None:
        raise UnknownKind(entry.kind, entry.index)
    state.table.index = entry.index
    commands = state.commands
    state.commands += row.may_change_rights
    state.rare_commands += entry.kind not in _FREQUENT_KINDS
    had_backlog = bool(state.dead)
    try:
        if entry.meta and (refusal := principals.refusal(state, entry)):
            state.refuse_write(entry.index, refusal)
        else:
            refusal = row.apply(getattr(state, OWNERS[entry.kind]), state, entry)
        if entry.index in state.accounts.by_id:  # Many kinds of commands create accounts.
            state.tell(AccountCreated(entry))
        state.audit.end_entry(state, entry.index)
        if not had_backlog and state.dead:
            state.vacuum.step(state, state.vacuum.first_budget(state))
    except ValueError as malformed:
        raise BadCommand(entry.kind, entry.index, str(malformed)) from malformed
    except Exception as error:
        blame_entry(entry.kind, entry.index, error)
    if entry.kind not in _FREQUENT_KINDS or state.commands != commands:
        state.valid_principals.clear()
        state.reply_people.clear()
    if refusal is not None:
        state.refuse(entry.index, refusal)
    state.applied_index = entry.index
    state.applied_time_ms = max(state.applied_time_ms, entry.time_ms)


def apply_runs(state: ChatState, last_index: int, runs: Sequence[Run]) -> None:
    """Apply the entries after those applied so far, up to `last_index`; no commands among them.

    Raises as `advance` does.

    Cython twin: `chat/rooms/_posts.pyx::apply_plain_posts`.
    """
    assert last_index >= state.applied_index
    time_ms, posts = state.applied_time_ms, []
    for run in runs:
        if run.kind not in KINDS_IN_RUNS:
            raise UnknownKind(run.kind, run.indexes[0])
        time_ms = max(time_ms, run.last_time_ms)
        if run.kind == KIND_POST:
            posts.append(run)
    state.table.index = last_index
    state.rooms.post(state, posts)
    state.applied_index, state.applied_time_ms = last_index, time_ms


def apply_members(state: ChatState, posts: Iterable[Entry]) -> None:
    """Apply the threads, files and other fields of posts that `apply_runs` has just counted. Raises EntryFailed."""
    replies = []
    for post in posts:
        try:
            fields = orjson.loads(b"{%b}" % post.value)
        except ValueError:
            continue  # No version halts at a malformed post.
        if type(root := fields.get("Thread")) is int and 0 < root < post.index:
            replies.append((post.key, root, post.index, fields))
            if len(replies) == _REPLIES_MAX:
                state.tell(Replied(replies))
                replies = []
            if _OF_PLAIN_REPLY.issuperset(fields):
                continue
        try:
            state.tell(RichPost(post, members_of(fields)))
        except Exception as error:
            blame_entry(KIND_POST, post.index, error)
    if replies:
        state.tell(Replied(replies))


def advance(
    state: ChatState,
    source: Source,
    first_index: int,
    last_index: int,
    *,
    stop_before: Container[int] = (),
    runs: Sequence[Run] | None = None,
) -> bool:
    """Apply the entries `first_index` to `last_index`, which follow those applied so far. False: none is a command.

    Stops early, right before a command whose kind is in `stop_before`, unless that command is the first entry.
    `runs`: the scan of these entries, if the caller has it.

    Posts of different rooms commute, so they are applied in runs between the commands. Raises the log's read errors,
    UnknownKind with the state as it was before that entry, and EntryFailed. The process must then halt, or its state
    would be wrong.
    """
    assert first_index == state.applied_index + 1, (first_index, state.applied_index)
    runs = source.scan(first_index, last_index) if runs is None else runs
    commands = sorted((index, run.kind) for run in runs if run.kind not in KINDS_IN_RUNS for index in run.indexes)
    if not commands:
        _apply_posts(state, source, last_index, runs)
        return False
    for index, kind in commands:
        _advance_posts(state, source, index - 1)
        if kind in stop_before and index > first_index:
            return True
        (entry,) = source.entries(index, index)
        apply_command(state, entry)
    _advance_posts(state, source, last_index)
    return True


def leave_out(state: ChatState, source: Source, entry: Entry) -> None:
    """Skip the next entry without applying its effect. All nodes must skip it, or their states would differ."""
    assert entry.index == state.applied_index + 1, (entry.index, state.applied_index)
    room = state.room(entry.key) if entry.kind == KIND_POST else None
    if room is None:
        apply_runs(state, entry.index, [])
    else:
        # The log finds a room's posts by themselves, so this one has to be counted, as a deleted message.
        apply_runs(state, entry.index, source.scan(entry.index, entry.index))
        state.changes.void(room, entry.key, entry.index)


def _advance_posts(state: ChatState, source: Source, last_index: int) -> None:
    first_index = state.applied_index + 1
    if first_index <= last_index:
        _apply_posts(state, source, last_index, source.scan(first_index, last_index))


def _apply_posts(state: ChatState, source: Source, last_index: int, runs: Sequence[Run]) -> None:
    """Apply posts, refusing those whose principal lacks the right. Posts change no rights, so all are checked first."""
    if _count_if_plain(state, runs, last_index):
        _apply_members_at(state, source, [index for run in runs for index in run.referring])
        return
    doubted = (run for run in runs if _is_doubtful(state, run))
    doubtful = sorted(index for run in doubted for index in run.indexes)
    if not doubtful:
        _apply_rightful(state, source, last_index, runs)
        return
    for index in doubtful:
        (post,) = source.entries(index, index)
        if post.kind == KIND_POST and (version := principals.copied_version(post)):
            _advance_rightful(state, source, index - 1)
            _apply_copy(state, source, post, version)
            continue
        refusal = principals.refusal(state, post)
        if refusal or is_missing_in_closed_team(state, post.key) or state.aliases.room_behind(state, post.key):
            _advance_rightful(state, source, index - 1)
            if refusal := refusal or principals.missing_room(state, post):
                _refuse_post(state, source, post, refusal)
    _advance_rightful(state, source, last_index)


def _apply_copy(state: ChatState, source: Source, post: Entry, version: int) -> None:
    """Apply the copy of a moved message. Copies are applied one at a time, because their principal is never cached."""
    state.table.index = post.index
    if (moved := state.moves.judge(state, post, version)) is None:
        _refuse_post(state, source, post, "message_not_found")
        return
    apply_runs(state, post.index, source.scan(post.index, post.index))
    state.commands += 1  # The fast path has cached which messages can be answered.
    try:
        state.moves.apply(state, moved)
    except Exception as error:
        blame_entry(KIND_POST, post.index, error)


def _is_doubtful(state: ChatState, run: Run) -> bool:
    if run.kind == KIND_POST and run.principals and is_missing_in_closed_team(state, run.key):
        return True
    if run.kind == KIND_POST and state.aliases.room_behind(state, run.key):
        return True
    return not are_rightful(state, run.principals, run.key, run.last_time_ms)


def _count_if_plain(state: ChatState, runs: Sequence[Run], last_index: int) -> bool:
    """Apply runs of posts in C, if all are plain. An assertion that fails is reported with its run's first entry."""
    try:
        return apply_plain_posts(state, runs, last_index, with_members=True)
    except AssertionError as error:
        failed = next((run for run in runs if state.rooms[run.key].last_id != run.indexes[-1]), runs[0])
        blame_entry(KIND_POST, failed.indexes[0], error)


def _refuse_post(state: ChatState, source: Source, post: Entry, refusal: str) -> None:
    leave_out(state, source, post)
    if post.key not in state.rooms:
        state.removed_rooms.add_refused(post)
    state.applied_time_ms = max(state.applied_time_ms, post.time_ms)
    state.refuse_write(post.index, refusal)
    state.journal.note(PostRefused(post.index))


def _advance_rightful(state: ChatState, source: Source, last_index: int) -> None:
    if state.applied_index < last_index:
        _apply_rightful(state, source, last_index, source.scan(state.applied_index + 1, last_index))


def _apply_rightful(state: ChatState, source: Source, last_index: int, runs: Sequence[Run]) -> None:
    apply_runs(state, last_index, runs)
    rich = [index for run in runs for index in run.referring]
    if watched := state.room_settings.watched:
        judged = [index for run in runs if run.kind == KIND_POST and run.key in watched for index in run.indexes]
        waiting = deque(sorted(rich))
        for index in sorted(judged):
            # In the log's order, or the state would depend on the batches: an admitted post may open a task, and a
            # room's first task or reply gives it the next number (`conversation/store.py`).
            earlier = []
            while waiting and waiting[0] < index:
                earlier.append(waiting.popleft())
            _apply_members_at(state, source, earlier)
            if not _admits(state, source.entries(index, index)[0]) and waiting and waiting[0] == index:
                waiting.popleft()
        rich = list(waiting)
    _apply_members_at(state, source, rich)


def _apply_members_at(state: ChatState, source: Source, indexes: list[int]) -> None:
    if indexes:
        apply_members(state, (source.entries(index, index)[0] for index in sorted(indexes)))


def _admits(state: ChatState, post: Entry) -> bool:
    try:
        return state.room_settings.admits(state, post)
    except Exception as error:
        blame_entry(KIND_POST, post.index, error)
