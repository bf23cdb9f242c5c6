"""The client's calls that list tasks. `set_task` and `remove_task` are generated."""

from __future__ import annotations

from typing import Literal

from raftchat.client.generated.calls import PlainCalls
from raftchat.client.json_values import only_given
from raftchat.client.lazy import answers
from raftchat.client.paging import Pages, paged


class TaskCalls(PlainCalls):
    @paged
    async def my_tasks(
        self, *, by: Literal["me"] | None = None, state: Literal["open", "done"] = "open", before: int | None = None
    ) -> Pages[answers.TaskItem]:
        """The tasks that are assigned to you, newest first. With `by="me"`, those that you wait for."""
        async for page in self._pages("/me/tasks", only_given({"by": by, "state": state, "before": before})):
            yield map(answers.TaskItem.from_json, page)

    @paged
    async def room_tasks(
        self, room: str, *, state: Literal["open", "done"] = "open", before: int | None = None
    ) -> Pages[answers.Message]:
        """The messages of a room that have a `task`, newest first. `before`: only lower IDs."""
        path = f"{await self._room_path(room)}/tasks"
        async for page in self._pages(path, only_given({"state": state, "before": before})):
            yield map(answers.Message.from_json, page)
