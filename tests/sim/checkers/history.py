"""Checks at the end that every node has the same history, and that it matches the answers that clients got.

An ok post appears exactly once, at its index; a failed post never appears. A message that was removed with its room may
appear once more after the removal.

This is the only check that does not rely on digests: it reads each node's log back, entry by entry. Entries that a log
no longer holds were compared when they were committed, and `chat_state` checks what remains of them.
"""

from __future__ import annotations

import re
from functools import cached_property

from raftchat.chat.apply import apply_command, apply_runs
from raftchat.chat.commands import KIND_REMOVE_ROOM
from raftchat.chat.state import COMMANDS, ChatState
from tests.support.reference_log.log import KIND_POST, Entry

from ..node import SimNode
from . import Checker
from .chat_state import run_of

_NUMBER = re.compile(rb'"Message":"(\d+) ')


class Histories(Checker):
    def ended(self) -> None:
        for node in self.simulation.members_up():
            self._check(node, self.history(node))

    def history(self, node: SimNode) -> list[Entry]:
        log = node.storage.log
        earlier = self.simulation.committed.entries[1 : log.first_index]
        return [*(entry for entry in earlier if entry), *log.entries(log.first_index, node.worker.applied_index)]

    def _room_went(self, key: bytes, after: int, before: int) -> bool:
        """Whether a person ended the room between two entries."""
        return any(after < index < before for index in self._removals.get(key, ()))

    @cached_property
    def _removals(self) -> dict[bytes, list[int]]:
        """Room → the entries that removed it: by name, or with the last member of a private room. Not retention's."""
        state, removals = ChatState(), dict[bytes, list[int]]()
        for entry in filter(None, self.simulation.committed.entries[1:]):
            if entry.kind not in COMMANDS:
                apply_runs(state, entry.index, [run_of(entry)])
                continue
            rooms = set(state.rooms)
            apply_command(state, entry)
            if not (entry.kind == KIND_REMOVE_ROOM and entry.value):
                for key in rooms - state.rooms.keys():
                    removals.setdefault(key, []).append(entry.index)
        return removals

    def _check(self, node: SimNode, history: list[Entry]) -> None:
        posts, places = self.simulation.clients.posts, dict[int, list[int]]()
        time_ms = 0
        for entry in history:
            if entry.time_ms < time_ms:
                self.fail(f"log time goes back at entry {entry.index} of node {node.id}")
            time_ms = entry.time_ms
            if entry.kind != KIND_POST:
                continue
            match = _NUMBER.search(entry.value)
            number = int(match[1]) if match is not None else 0
            if not 1 <= number <= len(posts):
                self.fail(f"node {node.id} holds what nobody posted: {entry}")
            if number in places and not self._room_went(entry.key, places[number][-1], entry.index):
                self.fail(f"node {node.id} holds post {number} twice, at {entry.index}")
            places.setdefault(number, []).append(entry.index)
        clients = self.simulation.clients
        # Of a message that was posted again under its key, it is enough that one try did not fail.
        done = {post.number for post in (*clients.posts, *clients.repeats) if post.outcome != "failed"}
        for post in (*posts, *clients.repeats):
            found = places.get(post.number, [])
            if post.outcome == "ok":
                self.require(
                    post.index in found,
                    f"post {post.number} was acknowledged at {post.index}; node {node.id} has it at {found}",
                )
            elif post.number not in done:
                self.require(not found, f"post {post.number} was said to have failed; node {node.id} has it at {found}")
