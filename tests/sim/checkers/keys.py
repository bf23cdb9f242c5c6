"""Checks idempotency keys: no two committed entries share one, and a retry is answered with the first entry.

If that message was removed with its room, the retry is answered with the message that was posted in its place.

The checker uses only the committed entries and the clients' answers. It asks no node for its keys or its removed rooms:
it derives removals from the commands.
"""

from __future__ import annotations

from raftchat.chat.commands import KIND_DELETE, KIND_POST, KIND_REMOVE_ROOM, KIND_TRIM, parse_change, parse_trims
from raftchat.chat.messages.keys import KEY_SIZE_BYTES, META_SIZE_BYTES, digest_of, key_after
from raftchat.chat.principals import copied_version
from tests.support.chat.move_commands import original_of
from tests.support.reference_log.log import Entry

from ..node import SimNode
from ..simulation import Simulation
from ..worker import Post
from . import Checker


class IdempotencyKeys(Checker):
    def __init__(self, simulation: Simulation) -> None:
        super().__init__(simulation)
        self._next_index = 1
        self._index_of: dict[bytes, int] = {}
        """Digest of a key → its entry."""
        self._removals: dict[bytes, list[int]] = {}
        """Room → entries by which somebody removed it."""
        self._floors: dict[bytes, list[tuple[int, int]]] = {}
        """Room → by which entry retention may have removed what is below which ID."""
        self._deleted: dict[int, int] = {}
        """Message → the first entry that may have deleted it."""
        self._told: list[Post] = []
        """Acknowledged by who knew the entry to be committed in an iteration that is not over, or that a crash cut
        short."""

    def turned(self, node: SimNode) -> None:
        entries = self.simulation.committed.entries
        while self._next_index < len(entries):
            entry = entries[self._next_index]
            self._next_index += 1
            if entry is None:
                continue
            if len(entry.meta) == META_SIZE_BYTES:
                first = self._index_of.setdefault(entry.meta[:KEY_SIZE_BYTES], entry.index)
                self.require(first == entry.index, f"entries {first} and {entry.index} have the same key")
            self._follow(entry)

        if self._told:
            self._look_up([post for post in self._told if post.index < self._next_index])
            self._told = [post for post in self._told if post.index >= self._next_index]

    def _follow(self, entry: Entry) -> None:
        if entry.kind == KIND_REMOVE_ROOM and not entry.value:
            self._removals.setdefault(entry.key, []).append(entry.index)
        elif entry.kind == KIND_REMOVE_ROOM:
            self._floors.setdefault(entry.key, []).append((entry.index, entry.index))
        elif entry.kind == KIND_TRIM:
            for trim in parse_trims(entry.key, entry.value):
                self._floors.setdefault(trim.key, []).append((entry.index, trim.floor))
        elif entry.kind == KIND_DELETE:
            self._deleted.setdefault(parse_change(entry.kind, entry.key, entry.value).id, entry.index)
        elif entry.kind == KIND_POST and copied_version(entry):
            self._deleted.setdefault(original_of(entry), entry.index)

    def _look_up(self, told: list[Post]) -> None:
        for post in told:
            key, places = post.key, [self._index_of.get(digest_of(post.key))]
            while places[-1] not in (None, post.index):
                key = key_after(key, places[-1] or 0)
                places.append(self._index_of.get(digest_of(key)))
            self.require(
                places[-1] is not None, f"who asked under {post.key!r} was told {post.index}; it is at {places}"
            )
            if post.value:
                self._require_there(post)

    def _require_there(self, post: Post) -> None:
        """It was not gone with its room when it was asked for."""
        removals = self._removals.get(post.room, ())
        at = next((index for index in removals if index > post.index), None)
        if at is None or at > post.committed_before:
            return
        was_gone = self._deleted.get(post.index, at) < at or any(
            index < at and floor > post.index for index, floor in self._floors.get(post.room, ()) if index > post.index
        )
        self.require(was_gone, f"post {post.number} was acknowledged at {post.index}, and went with its room at {at}")

    def acknowledged(self, post: Post) -> None:
        if post.key:
            self._told.append(post)

    def ended(self) -> None:
        self._look_up(self._told)
