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
        self._returning_until_ms = -inf
        self._queued: set[object] = set()
        self.deadline_ms = inf
        """When the held batches must leave; inf: none is held."""

    def arrived(self, sender: object) -> None:
        self._queued.add(sender)

    def appended(self, sender: object, first_index: int, last_index: int) -> None:
        if last_index - first_index + 1 >= self._posts_min:
            self._in_flight[sender] = last_index

    def committed(self, commit_index: int, now_ms: float) -> None:
        if now_ms >= self._returning_until_ms:
            self._returning.clear()
        for sender in tuple(self._in_flight):
            if self._in_flight[sender] <= commit_index:
                del self._in_flight[sender]
                self._returning.add(sender)
                self._returning_until_ms = now_ms + self._wait_ms

    def expects_others(self, sender: object, now_ms: float) -> bool:
        """Note that a batch of `sender` has arrived, and return whether it should wait for those of others."""
        self._returning.discard(sender)
        return now_ms < self._returning_until_ms and bool(self._returning)

    def holds(self, commit_index: int, now_ms: float) -> bool:
        """Whether the arrived batches should wait. If not, the caller appends them. Ask in every iteration."""
        self.committed(commit_index, now_ms)
        self._returning -= self._queued
        # Later commits do not extend a wait that has begun.
        deadline_ms = min(self.deadline_ms, self._returning_until_ms)
        if self._queued and self._returning and now_ms < deadline_ms:
            self.deadline_ms = deadline_ms
            return True
        self._queued.clear()
        self.deadline_ms = inf
        return False

    def reset(self) -> None:
        """Wait for nobody."""
        self._in_flight.clear()
        self._returning.clear()
