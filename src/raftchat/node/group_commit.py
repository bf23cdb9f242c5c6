"""Lets the batches of several workers and followers share one round of replication and one flush on each node.

A round costs far more than the posts in it. The clients of a large batch mostly post again as soon as it is committed.
So the leader briefly holds new batches for the other senders of large batches that were just committed. Senders that
have met once stay together. Nothing is held under a light load, or if there is only one sender.
"""

from __future__ import annotations

from math import inf

from raftchat.config import Config


class GroupCommit:
    """A sender is a worker's connection, or a follower's node id."""

    def __init__(self, config: Config) -> None:
        self._posts_min = config.post_return_min_posts
        self._wait_ms = config.group_commit_max_ms
        self._in_flight: dict[object, int] = {}
        """Sender → last index of its latest large batch."""
        self._returning: set[object] = set()
        self._until_ms = -inf

    def appended(self, sender: object, first_index: int, last_index: int) -> None:
        if last_index - first_index + 1 >= self._posts_min:
            self._in_flight[sender] = last_index

    def committed(self, index: int, now_ms: float) -> None:
        if not self._in_flight:
            return
        answered = [sender for sender, last_index in self._in_flight.items() if last_index <= index]
        # A wait that is under way is not extended, so no batch is held for longer than one wait.
        if answered and not self.holds(now_ms):
            self._returning.clear()
            self._until_ms = now_ms + self._wait_ms
        for sender in answered:
            del self._in_flight[sender]
            self._returning.add(sender)

    def arrived(self, sender: object) -> None:
        self._returning.discard(sender)

    def holds(self, now_ms: float) -> bool:
        return bool(self._returning) and now_ms < self._until_ms

    @property
    def deadline_ms(self) -> float:
        """When held batches must leave."""
        return self._until_ms

    def reset(self) -> None:
        """This node does not lead, or stops."""
        self._in_flight.clear()
        self._returning.clear()
