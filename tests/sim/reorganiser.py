"""A simulated client that moves messages and renames accounts, and then does the work of the leader's two jobs.

It reads the state of any node, however old. So many of its copies and amendments are void, as after a change of leader.
"""

from __future__ import annotations

from random import Random
from typing import TYPE_CHECKING

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By
from raftchat.chat.commands import Command
from raftchat.chat.moves.moves import MOVE_LEVEL
from raftchat.chat.state import ChatState
from tests.support.chat.move_commands import next_copies, orders_to_move, principal_of_copy
from tests.support.chat.random_renames import about_renames
from tests.support.reference_log.log import pack

from .client import Client
from .worker import Post

if TYPE_CHECKING:
    from .simulation import Simulation

_RECENT = 6
"""How many of the newest live messages the client chooses from."""


class Reorganiser(Client):
    def __init__(self, simulation: Simulation, random: Random) -> None:
        super().__init__(simulation, random, simulation.plan.owner_us // 2)
        self.tries: list[Post] = []

    def start(self) -> None:
        if self._simulation.plan.marks:
            self._later(self._act)

    def _act(self) -> None:
        simulation, random = self._simulation, self._random
        if not simulation.clients.open:
            return
        states = [node.maintenance.state for node in simulation.up()]
        accounts = simulation.account_client.accounts
        if not (states and accounts) or any(state.level < MOVE_LEVEL for state in states):
            self._later(self._act)
            return
        state, account = random.choice(states), random.choice(accounts)
        posted = (post for post in simulation.clients.posts if post.outcome == "ok")
        if not (messages := [post for post in posted if state.may_be_live(post.room, post.index)][-_RECENT:]):
            self._later(self._act)
            return
        message, parent = random.choice(messages), random.choice(messages)
        orders = orders_to_move(account, message.room, message.index, parent.room, parent.index)
        # The checkers tell edits apart by their texts. No other client's begins with this number.
        text = f"00.{len(self.tries)} renamed"
        renames = about_renames(random, state, account, By(LOCAL_ADMIN, "::1"), message.room, message.index, text)
        batch = [*self._copy(state), self._try(random.choice(orders)), *map(self._try, random.sample(renames, 2))]
        self._send(self._somebody(), batch)
        self._wait(batch, self._act)

    def _try(self, command: Command) -> Post:
        self.tries.append(Post(len(self.tries) + 1, record=pack(*command)))
        return self.tries[-1]

    def _copy(self, state: ChatState) -> list[Post]:
        """Return the next copy of one order, if there is any. It is numbered among the posts, for the checkers."""
        posts = self._simulation.clients.posts
        if not (copies := next_copies(state, {}, f"{len(posts) + 1} moved")):
            return []
        copy = self._random.choice(copies)
        record = pack(*copy, principal_of_copy(state, copy))
        posts.append(Post(len(posts) + 1, record=record, room=copy.key, value=copy.value))
        return posts[-1:]
