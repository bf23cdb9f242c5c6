"""A stand-in for all HTTP workers of a node: answers the node's clients with the outcome of each post and read.

A post is *ok* once its entry is committed at its index in its term. It has *failed* if another entry is committed there
or no node accepted it. It is *unknown* if the connection to the leader broke. Does not know how entries get committed.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from raftchat.chat.messages.keys import key_after, meta_of
from raftchat.chat.state import ChatState
from raftchat.ipc.frames import Accepted, Leader, Refusal
from raftchat.ipc.membership_requests import ChangeResult
from tests.support.reference_log.log import KIND_POST, pack

if TYPE_CHECKING:
    from .node import SimNode
    from .simulation import Simulation


@dataclass(slots=True, eq=False)
class Pending:
    """An operation whose outcome a client is waiting for."""

    number: int
    outcome: str = ""
    """ok, failed, unknown; empty while nobody knows."""
    on_outcome: Callable[[], None] | None = None

    def settle(self, outcome: str) -> bool:
        """False: it is too late, for the client has given up."""
        if self.outcome:
            return False
        self.outcome = outcome
        if self.on_outcome is not None:
            self.on_outcome()
        return True


@dataclass(slots=True, eq=False)
class Post(Pending):
    """One attempt to commit an entry: to post the message with that number, or to change a message."""

    index: int = 0
    record: bytes = field(default=b"", repr=False)
    key: bytes = b""
    """Empty: it is not to be tried again."""
    room: bytes = b""
    key_now: bytes = b""
    """Under which it is posted anew, if it was."""
    value: bytes = field(default=b"", repr=False)
    """Of a message's record, which can be posted anew; empty: it is a change of one."""
    committed_before: int = 0
    """The last entry that was committed anywhere when it was asked for."""


@dataclass(slots=True, eq=False)
class Request:
    """Posts that one client sends at once, in order."""

    number: int
    node_id: int
    posts: list[Post]
    records: bytes = field(repr=False)


@dataclass(slots=True, eq=False)
class Reading(Pending):
    node_id: int = 0
    at_least: int = 0
    """What it must see: set by whoever checks, when it begins."""
    read_index: int = 0
    """What the core answered."""
    seen_index: int = 0
    """How far the node had applied when it answered the client."""


class SimWorker:
    """Answers the clients of one node, from one start of the node until its next crash."""

    def __init__(self, node: SimNode, simulation: Simulation) -> None:
        self._node = node
        self._committed = simulation.committed
        self._reached = simulation.trace.reached
        self._observers = simulation.observers
        self.applied_index = 0
        self.requests: dict[int, Request] = {}
        """By batch."""
        self._batch = 0
        self.readings: dict[int, Reading] = {}
        self._awaited: dict[int, list[tuple[int, Post]]] = {}
        """Index → (term, post)."""
        self._waiting: list[Reading] = []
        self._doubted: list[tuple[int, bytes, Post]] = []
        """Acknowledged under a key: it is to be seen whether they are there still. Up to where the state has to be
        applied, the key, and the post."""

    def propose(self, request: Request) -> bool:
        """Return whether it needs an iteration."""
        self._batch += 1
        self.requests[self._batch] = request
        node, proposal = self._node, (self, self._batch, request.records, b"")
        if not node.paused and node.driver.short.propose(*proposal, *node.clock.read_ms()):
            return False
        node.driver.propose(*proposal)
        return True

    # Answers to one client

    def accepted(self, accepted: Accepted) -> None:
        request = self.requests.pop(accepted.batch)
        if not accepted.term:
            (post,) = request.posts
            post.index = accepted.first_index
            self._reached["key known, its post committed"] += 1
            self._settle(post)
            return
        for index, post in enumerate(request.posts, accepted.first_index):
            post.index = index
            if index <= self.applied_index:
                self._decide(index, accepted.term, post)
            else:
                self._awaited.setdefault(index, []).append((accepted.term, post))

    def refused(self, batch: int, reason: Refusal) -> None:
        self._reached[f"refused: {reason.name.lower().replace('_', ' ')}"] += 1
        request = self.requests.pop(batch)
        if reason is Refusal.ONE_BY_ONE:
            # As the worker does it (`worker.link`).
            for post in request.posts:
                self.propose(Request(post.number, request.node_id, [post], post.record))
            return
        for post in request.posts:
            self._tell(post, "unknown" if reason is Refusal.LOST else "failed")

    def read_at(self, context: int, index: int) -> None:
        reading = self.readings.pop(context)
        if index == 0:
            self._reached["read index failed"] += 1
            reading.settle("failed")
            return
        reading.read_index = index
        if index <= self.applied_index:
            self._serve(reading)
        else:
            self._reached["read waited to be applied"] += 1
            self._waiting.append(reading)

    def changed(self, context: int, ended: ChangeResult) -> None:
        """A change of the members was decided."""
        self._reached[f"change: {ended.code or 'done'}"] += 1

    def _decide(self, index: int, term: int, post: Post) -> None:
        if self._node.view.terms[index] == term:
            self._settle(post)
        else:
            self._reached["post overwritten"] += 1
            self._tell(post, "failed")

    def _settle(self, post: Post) -> None:
        """It is committed. Under a key that may have been long ago, and its room removed since."""
        if post.key and post.value:
            self._doubted.append((self._committed.last_index, post.key_now or post.key, post))
            self._node.maintenance.hurry()
        else:
            self._tell(post, "ok")

    def applied(self, state: ChatState) -> None:
        """As the worker does it (`worker.keyed`), which has a state of its own."""
        if not self._doubted:
            return
        doubted, self._doubted = self._doubted, []
        for at_least, key, post in doubted:
            if state.applied_index < at_least:
                self._doubted.append((at_least, key, post))
            elif not state.removed_rooms.had(post.room, post.index):
                self._tell(post, "ok")
            elif not post.outcome:
                self._reached["post went with its room, and is posted anew"] += 1
                post.key_now = key_after(key, post.index)
                meta = meta_of(post.key_now, post.room, post.value)
                self.propose(Request(post.number, 0, [post], pack(KIND_POST, post.room, post.value, meta)))

    def _tell(self, post: Post, outcome: str) -> None:
        if post.settle(outcome) and outcome == "ok":
            for see in self._observers.acknowledged:
                see(post)

    def _serve(self, reading: Reading) -> None:
        if reading.settle("ok"):
            reading.seen_index = self.applied_index
            for see in self._observers.read_ends:
                see(reading)

    # What all are told

    def commit(self, index: int) -> None:
        before, self.applied_index = self.applied_index, index
        self._node.maintenance.wake()
        if self._doubted:
            self._node.maintenance.hurry()
        if self._awaited:
            for at in range(before + 1, index + 1):
                for term, post in self._awaited.pop(at, ()):
                    self._decide(at, term, post)
        if self._waiting:
            ready = [reading for reading in self._waiting if reading.read_index <= index]
            self._waiting = [reading for reading in self._waiting if reading.read_index > index]
            for reading in ready:
                self._serve(reading)

    def segments_changed(self) -> None:
        """Readers would map the new segment."""

    def leader(self, leader: Leader) -> None:
        """Workers tell their clients."""

    def flush(self) -> None:
        """Answers have left."""
