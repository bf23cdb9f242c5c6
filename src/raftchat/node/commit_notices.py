"""Delays commit notices: AppendEntries that carry only a new commit index.

Each notice wakes the follower, although the next entries or heartbeat carry the same index. So a notice is held for a
few milliseconds, unless the follower recently forwarded a post or a read. To Raft, this is only network delay.
"""

from __future__ import annotations

from math import inf

from raftchat.config import Config
from raftchat.node.driver_interfaces import Network
from raftchat.raft.messages import AppendEntries, PeerMessage, ReadIndexReply


class CommitNotices:
    def __init__(self, config: Config, transport: Network) -> None:
        self._interval_ms = config.commit_notice_interval_ms
        self._active_ms = config.worker_active_ms
        self._transport = transport
        self._last_sent: dict[int, tuple[int, int, int]] = {}
        """Node → term, round and last index of the AppendEntries that it was last sent."""
        self._held: dict[int, AppendEntries] = {}
        """Node → the latest notice that is held back."""
        self._asked_ms: dict[int, float] = {}
        self.deadline_ms = inf
        """When `send` must be called next, even without messages; inf: nothing is held back."""

    def asked(self, node: int, now_ms: float) -> None:
        """A client of `node` waits for a commit. For a while, that node gets notices without delay."""
        self._asked_ms[node] = now_ms
        self._release(node)

    def is_active(self, node: int, now_ms: float) -> bool:
        return now_ms - self._asked_ms.get(node, -inf) < self._active_ms

    def send(self, messages: list[tuple[int, PeerMessage]], now_ms: float, *, leads: bool) -> None:
        """Send the core's messages in order. Notices are held back only while this node `leads`."""
        for to, message in messages:
            if type(message) is AppendEntries:
                self._append_entries(to, message, now_ms)
                continue
            if type(message) is ReadIndexReply:
                self.asked(to, now_ms)
            self._transport.send(to, message)
        if self._held and (now_ms >= self.deadline_ms or not leads):
            for node in list(self._held):
                self._release(node)

    def _append_entries(self, to: int, message: AppendEntries, now_ms: float) -> None:
        batch = message.batch
        position = (message.term, message.round, message.prev_index if batch is None else batch.last_index)
        if batch is None and position == self._last_sent.get(to):
            if not self.is_active(to, now_ms):
                if not self._held:
                    self.deadline_ms = now_ms + self._interval_ms
                self._held[to] = message
                return
        else:
            self._last_sent[to] = position
        # This message supersedes the held one.
        self._held.pop(to, None)
        if not self._held:
            self.deadline_ms = inf
        self._transport.send(to, message)

    def _release(self, node: int) -> None:
        message = self._held.pop(node, None)
        if message is not None:
            self._transport.send(node, message)
        if not self._held:
            self.deadline_ms = inf
