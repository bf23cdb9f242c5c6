"""A simulated client that replies, reacts, votes and pins, also where the message, room or permission is gone.

It uses the accounts of `AccountClient`. Each node's pages and resumed stream must always match a model built from the
committed history. The client runs as an optional fault, so runs without it are unchanged.
"""

from __future__ import annotations

from functools import partial
from operator import itemgetter
from random import Random
from typing import Any

import orjson

from raftchat.chat.apply import apply_command
from raftchat.chat.commands import KIND_POST
from raftchat.chat.conversation.commands import React, pin
from raftchat.chat.conversation.store import Changed
from raftchat.chat.messages.message import encode_post
from raftchat.chat.messages.rendering import name_json
from raftchat.chat.state import COMMANDS, ChatState
from tests.support.chat.conversation_model import Model, members_by_id
from tests.support.reference_log.log import pack

from .checkers import Violation
from .checkers.chat_state import apply_in_run
from .faults import Fault
from .node import SimNode
from .scheduler import MS
from .simulation import Simulation
from .worker import Post


class ConversationClient(Fault):
    share = 1.0

    def __init__(self, simulation: Simulation, random: Random) -> None:
        super().__init__(simulation, random)
        self._state, self._model = ChatState(), Model()
        self._expected: list[dict[bytes, Any]] = [{}]
        """After each entry of the one history."""
        self._compared: dict[int, tuple[int, int]] = {}
        simulation.observers.kept.append(self._compare)

    @classmethod
    def name(cls) -> str:
        """The name seeds this client's random stream: changing it changes every run."""
        return "talker"

    def start(self) -> None:
        self.again(300 * MS)

    def strike(self) -> None:
        self.start()
        simulation = self.simulation
        nodes = [node for node in simulation.up() if node.maintenance.state.level >= 2]
        messages = [post for post in simulation.clients.posts if post.outcome == "ok"][-6:]
        if nodes and messages and simulation.account_client.accounts:
            level = max(node.maintenance.state.level for node in nodes)
            batch = [self._about(self.random.choice(messages), level) for _ in range(3)]
            simulation.clients._send(self.random.choice(nodes).id, batch)

    def _about(self, message: Post, level: int) -> Post:
        random, posts = self.random, self.simulation.clients.posts
        by, on, chance = random.choice(self.simulation.account_client.accounts), random.random() < 0.7, random.random()
        if chance < 0.6:
            emoji, other = random.choice(("👍🎉", "🎉👍"))
            replaces = (other,) if level >= 5 and on and chance < 0.3 else ()
            open_at = message.index if level >= 6 and chance < 0.2 else 0
            return Post(0, record=pack(*React(message.index, by, on, emoji, replaces, open_at).command(message.room)))
        if chance < 0.8:
            return Post(0, record=pack(*pin(message.room, message.index, by, on)))
        root = orjson.loads(b"{%b}" % message.value).get("Thread", message.index)
        value = encode_post(
            "u", f"{len(posts) + 1} @all", {"ReplyTo": message.index, "Thread": root, "Mentions": ["all"]}
        )
        posts.append(Post(len(posts) + 1, record=pack(KIND_POST, message.room, value), room=message.room, value=value))
        return posts[-1]

    def _expected_after(self, index: int) -> dict[bytes, Any]:
        state = self._state
        for entry in self.simulation.committed.entries[state.applied_index + 1 : index + 1]:
            assert entry is not None
            if entry.kind in COMMANDS:
                apply_command(state, entry)
            else:
                apply_in_run(state, entry)
            self._model.follow(state, entry)
            self._expected.append({key: self._model.shown(state, key) for key in state.rooms})
        return self._expected[index]

    def _compare(self, node: SimNode) -> None:
        state = node.maintenance.state
        if self._compared.get(node.id) == (node.life, state.applied_index):
            return
        self._compared[node.id] = node.life, state.applied_index
        for key, expected in self._expected_after(state.applied_index).items():
            # After a restart, the state may still have messages that compaction has dropped: so no text is read.
            page = orjson.dumps([{"ID": number} for number in expected])
            found = members_by_id(state.conversation.decorated(key, page, partial(name_json, state)))
            resumed = {changed.id for changed in state.conversation.changed_after(Changed.end_of(0), 10**6, key.__eq__)}
            # What a copy has brought along has no stamps. So it has no order, and the copy's own frame shows it.
            copies = {number for number in expected if state.moves.rows.originals(key, number)}
            for members in (shown[number] for shown in (found, expected) for number in copies):
                members.get("Reactions", []).sort(key=itemgetter("Emoji"))
            if found != expected or not resumed | copies >= {number for number in expected if expected[number]}:
                raise Violation(
                    "talk", f"node {node.id} shows {found} of {key!r} and resumes {resumed}, not {expected}"
                )
            self.simulation.trace.reached.update(f"talk: {name}" for members in found.values() for name in members)
