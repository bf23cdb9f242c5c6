"""A faulty peer that sends well-formed but false messages to two healthy members.

A member behaves like this when files of another directory were copied over its own. Its claims are nearly true or
arbitrary, and its entries come from a diverged log. No healthy member exits or changes what it has committed.
"""

from __future__ import annotations

import tempfile
from collections.abc import Callable
from pathlib import Path
from random import Random

import pytest

from raftchat import _log
from raftchat.ipc.frames import SIZE, BadFrame
from raftchat.peers.codec import WireMessage, decode, encode
from raftchat.raft import Role
from raftchat.raft.messages import (
    AppendEntries,
    AppendReply,
    InstallSnapshot,
    ReadIndexReply,
    ReadIndexRequest,
    Recovered,
    RequestVote,
    RolledBack,
    TimeoutNow,
    VoteReply,
)
from tests.support.raft.driver import CONFIG, IncarnationStore, Node, post

LIAR = 3
SEEDS = 15
"""In each block."""
CLAIMS = 60
FAR = (1, 2**31, 2**40, 2**61, 2**62 - 1)


class Anew(IncarnationStore):
    """Each life has a number of its own."""

    def begin_incarnation(self) -> int:
        self.lives = getattr(self, "lives", 100) + 1
        return self.lives


class RecoveryCandidate:
    """What happens with one seed."""

    def __init__(self, seed: int, directory: Path) -> None:
        self.random = Random(seed)
        self.nodes = {id: Node(directory / str(id), 3, Anew(), node_id=id) for id in (1, 2)}
        for node in self.nodes.values():
            node.raft.end_recovery()
        self.directory = directory
        self.others = 0
        self.committed: dict[int, list[tuple[int, bytes]]] = {1: [], 2: []}
        self.told = 0

    # The healthy

    def deliver(self) -> None:
        for sender, node in self.nodes.items():
            sent, node.sent = node.sent, []
            for to, message in sent:
                if to in self.nodes:
                    self.nodes[to].driver.receive(sender, through_the_wire(message, sender))

    def go_on(self, ms: float = 0.0) -> None:
        for node in self.nodes.values():
            node.iterate(ms)
            if node.writing and self.random.random() < 0.9:
                node.write()
        self.deliver()
        for id, node in self.nodes.items():
            self._require_kept(id, node)

    def _require_kept(self, id: int, node: Node) -> None:
        """What a node knew to be committed it still holds."""
        kept = self.committed[id]
        assert node.raft.commit_index >= len(kept), f"node {id}"
        for index in range(1, node.raft.commit_index + 1):
            batch = node.log.slice(index, 1)
            assert batch is not None
            entry = batch.term, bytes(batch.data[24:])[:0] + _body(batch)
            if index > len(kept):
                kept.append(entry)
            assert kept[index - 1] == entry, f"entry {index} of node {id}"

    def settle(self, timeouts: int = 12) -> None:
        """Time passes, and the third says nothing."""
        for _ in range(timeouts * 20):
            self.go_on(CONFIG.election_timeout_ms / 20)

    # The third

    def near(self, *values: int) -> int:
        if self.random.random() < 0.08:
            return self.random.choice(FAR)
        return max(0, self.random.choice(values) + self.random.choice((-2, -1, -1, 0, 0, 0, 0, 1, 1, 2)))

    def entries(self, of: Node) -> _log.Log:
        """A log that is the node's up to somewhere, and then another one."""
        random, self.others = self.random, self.others + 1
        log = _log.Log(
            str(self.directory / f"other-{self.others}"),
            new_segment_id=lambda: random.getrandbits(64) | 1,
            segment_size_bytes=CONFIG.segment_size_bytes,
        )
        same = random.randint(0, of.log.last_index)
        if random.random() < 0.7:
            while log.last_index < same and (batch := of.log.slice(log.last_index + 1, 1 << 16)) is not None:
                log.append_batch(_log.parse_batch(batch.data, batch.segment_id, batch.first_index), log.last_index + 1)
        for _ in range(random.randint(1, 6)):
            term = log.last_term + random.choice((0, 0, 0, 1, 2)) or 1
            log.append(post(f"other {random.random()}"), term, random.choice((0, 0, 10**6, 2 * 10**6)))
        return log

    def claim(self, to: Node) -> WireMessage:
        random, near, raft = self.random, self.near, to.raft
        term = near(raft.term, raft.term, raft.term + 1)
        index = lambda: near(raft.commit_index, to.log.last_index, 1)  # noqa: E731
        kind = random.randrange(14)
        if kind < 6:
            log = self.entries(to)
            first = random.randint(1, log.last_index)
            batch = log.slice(first, 1 << 16) if random.random() < 0.8 else None
            term = max(term, log.last_term)
            return AppendEntries(
                LIAR,
                term,
                first - 1,
                log.term_at(first - 1),
                index(),
                near(0, 5),
                batch,  # type: ignore[arg-type]
            )
        life = random.choice((0, 7, random.getrandbits(60) + 1))
        if kind == 6:
            return AppendReply(LIAR, term, True, index(), near(0, 5), incarnation=life)
        if kind == 7:
            conflict = index()
            hint = random.randint(0, conflict)
            return AppendReply(
                LIAR, term, False, index(), near(0, 5), conflict, hint, min(hint, 1), life, random.random() < 0.5
            )
        if kind == 8:
            return InstallSnapshot(LIAR, term, index(), near(1, 1), 0, raft.membership.encode(), near(0, 5))
        if kind == 9:
            pre = random.random() < 0.5
            return RequestVote(LIAR, term, index(), near(to.log.last_term), pre, not pre and random.random() < 0.5)
        if kind == 10:
            return VoteReply(LIAR, term, random.random() < 0.7, random.random() < 0.5)
        if kind == 11:
            return TimeoutNow(LIAR, term)
        if kind == 12:
            make = random.choice((Recovered, RolledBack))
            return make(LIAR, term, random.choice((7, life or 1)), index())
        if random.random() < 0.5:
            return ReadIndexRequest(LIAR, term, random.getrandbits(62))
        return ReadIndexReply(LIAR, term, random.choice([*raft._s.forwarded, 1]), index())

    def tell(self) -> None:
        to = self.random.choice(list(self.nodes.values()))
        try:
            message = through_the_wire(self.claim(to), LIAR)
        except BadFrame:
            return  # No node says that (`tests/sweeps/protocols/test_field_ranges.py`).
        self.told += 1
        to.driver.receive(LIAR, message, to.now_ms if self.random.random() < 0.5 else None)


def _body(batch: _log.Batch) -> bytes:
    return bytes(batch.data)[48:]


def through_the_wire(message: WireMessage, sender: int) -> WireMessage:
    return decode(memoryview(b"".join(map(bytes, encode(message)))[SIZE.size :]), sender, _log.parse_batch)  # type: ignore[return-value]


def each(block: int, tell: Callable[[RecoveryCandidate], None]) -> None:
    for seed in range(block * SEEDS, (block + 1) * SEEDS):
        with tempfile.TemporaryDirectory() as directory:
            story = RecoveryCandidate(seed, Path(directory))
            try:
                tell(story)
            except Exception as error:
                raise AssertionError(f"seed {seed}: {error!r}") from error
            finally:
                for node in story.nodes.values():
                    node.log.close()


@pytest.mark.deep
@pytest.mark.parametrize("block", range(4))
def test_no_healthy_member_ends_or_changes_what_is_committed(block: int) -> None:
    def tell(story: RecoveryCandidate) -> None:
        random = story.random
        story.settle(6)
        for _ in range(CLAIMS):
            story.tell()
            for node in story.nodes.values():
                if node.raft.role is Role.LEADER and random.random() < 0.5:
                    node.driver.propose(node, random.getrandbits(30), post(f"{random.random()}"))
                if random.random() < 0.2:
                    node.driver.read(node, random.getrandbits(30))
            story.go_on(random.choice((0, 1, 100, 400)))
        assert story.told > CLAIMS / 2
        story.settle(4)

    each(block, tell)
