"""Whatever happens to messages, rooms and accounts, the lists and counts of tasks follow from the tasks alone."""

from __future__ import annotations

from collections import Counter

import pytest

from raftchat.chat import vacuum
from raftchat.chat.apply import advance
from raftchat.chat.commands import KIND_DELETE, KIND_TRIM
from raftchat.chat.keyspaces import Space
from raftchat.chat.state import ChatState
from raftchat.chat.tasks.commands import KIND_TASK
from raftchat.chat.tasks.rows import Role
from raftchat.table.keyspace import Keyspace
from tests.support.chat.full_story import FullStory

END = 2**62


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
    for seed in range(20):
        story, before = TaskStory(seed), set()
        for entry in story.entries(600):
            advance(story.state, story.log, entry.index, entry.index)
            now = check(story.state)
            removed_by[entry.kind] += bool(before - now)
            before = now
        if seed >= 2 and {KIND_TASK, KIND_DELETE, KIND_TRIM} < set(+removed_by):
            return
    pytest.fail(f"the stories removed tasks only by the kinds {sorted(+removed_by)}")
