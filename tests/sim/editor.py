"""A simulated client that edits and deletes acknowledged messages: mostly recent ones, also edited or deleted ones.

Each edit has a unique text, so a checker can tell which edit it has found. The client does not check the outcome.
"""

from __future__ import annotations

from random import Random
from typing import TYPE_CHECKING

from raftchat.chat.commands import delete_message, edit_message
from raftchat.chat.messages.keys import meta_of
from tests.support.reference_log.log import pack

from .client import Client
from .clients import FILLER
from .worker import Post

if TYPE_CHECKING:
    from .simulation import Simulation

_LATE = 8
"""About so many messages from the last one back: those are changed."""
_BURST_MAX = 5
"""Changes in one request."""


class Editor(Client):
    """Edits and deletes messages. A run has one."""

    def __init__(self, simulation: Simulation, random: Random) -> None:
        super().__init__(simulation, random, simulation.plan.editor_us)
        self.tries: list[Post] = []
        """In order; those that have the same number are tries to make the same change."""
        self._changes = 0
        self._changed: list[Post] = []
        """Messages that it wanted changed."""

    def start(self) -> None:
        if self._simulation.plan.editor_us:
            self._later(self._change)

    @property
    def _is_open(self) -> bool:
        return self._simulation.clients.open

    def _change(self) -> None:
        if not self._is_open:
            return
        keyed = self._random.random() < self._simulation.plan.keyed_share
        changes = []
        for _ in range(self._random.randint(1, _BURST_MAX)):
            message = self._message()
            if message is not None:
                changes.append(self._new(message, keyed))
        if changes:
            self._try(changes)
        else:
            self._later(self._change)

    def _message(self) -> Post | None:
        """None: it has not found one."""
        random, posts = self._random, self._simulation.clients.posts
        if self._changed and random.random() < 0.3:
            return random.choice(self._changed)
        for _ in range(3):
            back = int(random.expovariate(1 / _LATE))
            if back < len(posts) and posts[-1 - back].outcome == "ok":
                self._changed.append(posts[-1 - back])
                return posts[-1 - back]
        return None

    def _new(self, message: Post, keyed: bool) -> Post:
        random, plan = self._random, self._simulation.plan
        self._changes += 1
        if random.random() < plan.deleted_share:
            command = delete_message(message.room, message.index, self._by())
        else:
            text = f"{message.number}.{self._changes} {FILLER[: random.randrange(40)]}"
            command = edit_message(message.room, message.index, self._by(), "u", text, plan.config)
        key = b"change-%d" % self._changes if keyed else b""
        meta = meta_of(key, command.key, command.value) if keyed else b""
        return Post(self._changes, record=pack(*command, meta), key=key, room=message.room)

    def _by(self) -> int:
        """Some account, if there is any: here nobody asks whose the message is."""
        accounts = self._simulation.account_client.accounts
        return accounts[self._changes % len(accounts)] if accounts else 1

    def _try(self, changes: list[Post]) -> None:
        self.tries += changes
        self._send(self._somebody(), changes)
        self._wait(changes, lambda: self._tried(changes))

    def _tried(self, changes: list[Post]) -> None:
        """Who has a key goes on until it is done, and may also not believe that it is."""
        doubts = self._random.random() < self._simulation.plan.repeat_share
        left = [change for change in changes if change.key and (change.outcome != "ok" or doubts)]
        if left and self._is_open:
            self._try([Post(change.number, record=change.record, key=change.key, room=change.room) for change in left])
        else:
            self._change()
