"""The client's calls that list tasks. `set_task` and `remove_task` are generated."""

from __future__ import annotations

from collections.abc import AsyncIterator
from typing import Literal

from raftchat.client.generated.answers import Message, TaskItem
from raftchat.client.generated.calls import PlainCalls
from raftchat.client.json_values import only_given


class TaskCalls(PlainCalls):
    async def my_tasks(
        self, *, by: Literal["me"] | None = None, state: Literal["open", "done"] = "open", before: int | None = None
    ) -> AsyncIterator[TaskItem]:
        """The tasks that are assigned to you, newest first. With `by="me"`, those that you wait for."""
        async for value in self._items("/me/tasks", only_given({"by": by, "state": state, "before": before})):
            yield TaskItem.from_json(value)

    async def room_tasks(
        self, room: str, *, state: Literal["open", "done"] = "open", before: int | None = None
    ) -> AsyncIterator[Message]:
        """The messages of a room that have a `task`, newest first. `before`: only lower IDs."""
        path = f"{await self._room_path(room)}/tasks"
        async for value in self._items(path, only_given({"state": state, "before": before})):
            yield Message.from_json(value)
