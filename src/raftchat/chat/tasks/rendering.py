"""Renders a task as the member `Task` of its message."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

import orjson

from raftchat.chat.tasks.rows import Task

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState


def task_json(state: ChatState, task: Task) -> dict[str, str]:
    people = {"Assignee": task.assignee, "By": task.maker}
    names = {member: state.accounts.by_id[account].name for member, account in people.items() if account}
    return {"State": "done" if task.is_done else "open", **names}


def with_tasks(state: ChatState, key: bytes, ids: Sequence[int], page: bytes) -> bytes:
    """Add their tasks to `page`, the JSON array of these messages of a room."""
    tasks, pieces, start = state.tasks.rows.among(key, ids), list[bytes](), 0
    for id in filter(tasks.__contains__, ids):
        # Strings have their quotation marks escaped, and no array in a message has objects with IDs.
        end = page.find(b'},{"ID":', page.index(b'{"ID":%d,"PostedAt"' % id, start))
        end = len(page) - len(b"}]") if end < 0 else end
        pieces += page[start:end], b',"Task":', orjson.dumps(task_json(state, tasks[id]))
        start = end
    return b"".join((*pieces, page[start:]))


def with_new_task(frame: bytes) -> bytes:
    """Add the task that a room has opened for a post to that post's own frame."""
    return frame.removesuffix(b"}}") + b',"Task":{"State":"open"}}}'
