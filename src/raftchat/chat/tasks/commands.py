"""The commands for tasks (kind 130)."""

from __future__ import annotations

from typing import Literal

from raftchat.chat.values import Natural, Omittable, Positive, Requested

KIND_TASK = 130

State = Literal["open", "done"]


class TaskAct(Requested, tag_field="Act"):
    kind, in_room = KIND_TASK, True
    id: Positive
    """Of the message. The caller checks that it was posted to the entry's room."""


class SetTask(TaskAct, tag="set"):
    """Changes a message's task, and first makes an open one if it has none. What is left out stays."""

    by: Positive
    author: Natural = 0
    """The account that wrote the message, which the state cannot read. 0: none did."""
    state: Omittable[State] = None
    assignee: Omittable[Natural] = None
    """0: nobody."""
    replaces: Natural = 0
    """The assignee from whom the task may be taken."""


class RemoveTask(TaskAct, tag="remove"):
    by: Positive


class ImportTask(TaskAct, tag="import"):
    """Gives a message the task that an export describes. It needs no right, and notifies nobody."""

    state: State
    assignee: Natural = 0
    author: Natural = 0
    maker: Natural = 0


class TaskNotified(TaskAct, tag="notified"):
    """The leader has posted the notices of a task's changes."""

    changed_at: Positive
    """The entry of the last change that they cover."""


class ExpiryNotified(TaskAct, tag="expired"):
    """The leader has posted the notices of the open tasks that retention removed, up to the one with this ID."""


def looks_like_task_act(key_size: int, body: bytes) -> bool:
    return any(b'{"Act":"%b","ID":' % tag in body for tag in (b"set", b"remove", b"import", b"notified", b"expired"))
