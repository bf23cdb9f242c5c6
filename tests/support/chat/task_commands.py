"""Random commands about tasks, for the simulator and the random stories."""

from __future__ import annotations

from collections.abc import Sequence
from random import Random

from raftchat.chat.commands import Command
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.state import ChatState
from raftchat.chat.tasks.commands import ExpiryNotified, ImportTask, RemoveTask, SetTask, TaskNotified


def about_tasks(random: Random, state: ChatState, accounts: Sequence[int], key: bytes, message: int) -> list[Command]:
    """Commands to choose from, about this message of the room `key` or about an existing task."""
    pick = random.choice
    id, key = pick([(message, key), pick([*state.tasks.messages()] or [(message, key)])])
    by, author, assignee = pick(accounts), pick([0, *accounts]), pick([None, 0, *accounts])
    holder = task.assignee if (task := state.tasks.rows.get(key, id)) else 0
    return [
        *(SetTask(id, by, author, each, assignee, pick((0, holder))).command(key) for each in (None, "open", "done")),
        RemoveTask(id, by).command(key),
        ImportTask(id, pick(("open", "done")), assignee or 0, author, by).command(key),
        ChangeSettings.of({"TaskPerThread": random.random() < 0.7}).command(key),
        *(TaskNotified(id, news.changed_at).command(key) for (key, id), news in list(state.tasks.news.items())[:1]),
        *(ExpiryNotified(each.last_id).command(key) for key, each in list(state.tasks.expired.items())[:1]),
    ]
