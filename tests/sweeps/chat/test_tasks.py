"""Whatever happens to messages, rooms and accounts, the lists and counts of tasks follow from the tasks alone."""

from __future__ import annotations

from collections import Counter
from random import Random
from unittest.mock import patch

import pytest

from raftchat.backup import recount
from raftchat.chat import apply, vacuum
from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.apply import advance
from raftchat.chat.cluster.feature_level import KNOWN, raise_level
from raftchat.chat.commands import KIND_DELETE, KIND_POST, KIND_TRIM, Command, RoomTrim, trim_json, trim_rooms
from raftchat.chat.keyspaces import Space
from raftchat.chat.messages.message import encode_post
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.state import ChatState
from raftchat.chat.tasks.commands import KIND_TASK, SetTask
from raftchat.chat.tasks.rows import Role
from raftchat.table.keyspace import Keyspace
from tests.support.chat.full_story import FullStory
from tests.support.chat.memory_log import MemoryLog

END = 2**62
NAMES, ROOMS = ("ann", "bob"), (b"a", b"b", b"c", b"d")


class TaskStory(FullStory):
    def _proposals(self):
        if self.state.level < 7 or self.random.random() < 0.7:
            return super()._proposals()
        self._choose_subjects()
        return [self.random.choice(self._tasks())]


def check(state: ChatState) -> set[tuple[int, bytes]]:
    """Assert that the lists fit the tasks, and return where the tasks are."""
    rows = state.tasks.rows
    tasks = {(id, key): task for id, key in sorted(rows.all(), reverse=True) if (task := rows.get(key, id))}
    for (id, key), task in tasks.items():
        assert state.may_be_live(key, id)
        assert task.roles.keys() <= state.accounts.by_id.keys()
    assert {(id, key) for key, id in state.tasks.news} <= set(rows.all())
    for is_done in (False, True):
        wanted = {place: task for place, task in tasks.items() if task.is_done == is_done}
        for key in state.rooms:
            ids = [id for id, room in wanted if room == key]
            assert list(rows.in_room(key, END, is_done=is_done)) == ids
            assert is_done or state.tasks.open_in(key) == len(ids)
        for account, role in ((account, role) for account in state.accounts.by_id for role in Role):
            own = [place for place, task in wanted.items() if task.roles.get(account) is role]
            assert list(rows.of_account(account, role, END, is_done=is_done)) == own
    if not state.dead:
        spaces = Space.TASK, Space.TASKS_IN_ROOM, Space.TASKS_OF_ACCOUNT, Space.TASKS_ASSIGNED_IN_ROOM
        named = sum(len(task.roles) for task in tasks.values())
        assigned = sum(bool(task.assignee) and not task.is_done for task in tasks.values())
        assert [Keyspace(state.table, space).count() for space in spaces] == [len(tasks), len(tasks), named, assigned]
        assert state.tasks.rooms.keys() <= state.rooms.keys()
    return set(tasks)


@pytest.mark.sampled(1)
@pytest.mark.parametrize("first_step_rows", [3, vacuum.FIRST_STEP_ROWS])
def test_tasks_go_with_their_messages_and_leave_no_rows(monkeypatch: pytest.MonkeyPatch, first_step_rows: int) -> None:
    monkeypatch.setattr(vacuum, "FIRST_STEP_ROWS", first_step_rows)
    removed_by: Counter[int] = Counter()
    for seed in range(23, 80):  # Few stories delete or trim a task, and the first of these do.
        story, before = TaskStory(seed), set()
        for entry in story.entries(600):
            advance(story.state, story.log, entry.index, entry.index)
            now = check(story.state)
            removed_by[entry.kind] += bool(before - now)
            before = now
        if seed >= 25 and {KIND_TASK, KIND_DELETE, KIND_TRIM} < set(+removed_by):
            return
    pytest.fail(f"the stories removed tasks only by the kinds {sorted(+removed_by)}")


def busy_day(random: Random) -> tuple[MemoryLog, ChatState]:
    """A short log with long runs of posts to new rooms, which a full story seldom has, and its state entry by entry."""
    log, state, pick = MemoryLog(), ChatState(), random.choice

    def add(command: Command) -> int:
        advance(state, log, index := log.append(*command), index)
        return index

    add(raise_level(KNOWN, closed=False))
    admin = accounts.By(accounts.LOCAL_ADMIN, "::1")
    people = [add(accounts.register(name, "hash", accounts.Role.MEMBER, admin)) for name in NAMES]
    for key in ROOMS:
        add(Command(KIND_POST, key, encode_post("ann", "hello")))
        add(ChangeSettings.of({"TaskPerThread": pick((True, False))}).command(key))
    for _ in range(60):
        key = pick(ROOMS)
        id, floor = pick(log.posts(key)[-3:]).index, state.rooms[key].floor
        if random.random() < 0.75:
            mail = {"Hook": {"ID": 0, "Mail": {"From": "", "Keys": [f"{id:032x}"]}}}
            members = pick(({}, {"ReplyTo": id, "Thread": state.conversation.root_of(key, id)}))
            members |= pick(({}, {}, mail, {"Urgent": True, "Mentions": ["bob"]}))
            add(Command(KIND_POST, key, encode_post(pick(NAMES), "hello", members)))
            continue
        cut = log.trim(key, floor, log.last_index, messages=1, bytes=0, before_ms=0, below=0)
        commands = [
            *[SetTask(id, pick(people), pick(people), "done", pick(people)).command(key)] * 4,
            ChangeSettings.of({pick(("TaskPerThread", "Announcements")): pick((True, False))}).command(key),
            *[trim_rooms([trim_json(RoomTrim(key, floor, *cut))])] * bool(cut.first_id),
        ]
        add(pick(commands))
    return log, state


@pytest.mark.sampled(1)
@pytest.mark.parametrize("first", range(0, 200, 25))
def test_tasks_depend_neither_on_batches_nor_on_snapshots_nor_on_the_path_in_c(first: int) -> None:
    for seed in range(first, first + 25):
        log, single = busy_day(random := Random(seed))
        for plain_posts in (apply.apply_plain_posts, lambda *_, **__: False):
            state = ChatState()
            with patch.object(apply, "apply_plain_posts", plain_posts):
                for last in (*sorted(random.sample(range(1, log.last_index), 3)), log.last_index):
                    advance(state, log, state.applied_index + 1, last)
                    state = state.copy()
            assert state.state_hash() == single.state_hash(), seed


def test_a_repair_removes_the_tasks_of_lost_messages(monkeypatch: pytest.MonkeyPatch) -> None:
    log, state = busy_day(Random(0))
    before = sorted(check(state))
    lost = {id for id, _ in before[::2]}
    kept = [(entry.index, entry.kind, entry.key, entry.size) for entry in log.all if entry.index not in lost]
    monkeypatch.setattr(recount, "records_of", iter)
    assert check(recount.recounted(state, [kept])) == set(before[1::2]) != set()
