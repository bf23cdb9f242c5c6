"""Runs two clusters on the same inputs. Where a node of one takes a short iteration, its twin takes a whole one.

After each input, the twins must have the same state of the core, and have sent and told the same.
"""

from __future__ import annotations

import dataclasses
import logging
import tempfile
from collections import Counter, deque
from pathlib import Path
from random import Random

import msgspec

from raftchat import _log
from raftchat.chat.messages.keys import meta_of
from raftchat.ipc.membership_requests import Action, Change
from raftchat.peers import codec
from raftchat.raft.messages import AppendEntries, AppendReply
from tests.support.raft.driver import CONFIG, Node, plain

STEPS = 1500
_ODD = {
    AppendEntries: ({"term": 1}, {"batch": None}, {"batch": None, "prev_index": 0, "prev_term": 0}, {"round": 0}),
    AppendReply: (
        {"term": 1},
        {"full": True},
        {"incarnation": 8},
        {"incarnation": 9, "recovering": True},
        {"match_index": 10**9},
    ),
}


def difference(one, other):
    if not (isinstance(one, dict) and isinstance(other, dict)):
        return one, other
    return {key: difference(one.get(key), other.get(key)) for key in one | other if one.get(key) != other.get(key)}


class Twins:
    def __init__(self, directory, voters, node_id, config, cases):
        self.timer_ms, self.needs_iteration, self._cases = 0.0, False, cases
        for name in "ab":
            (directory / name).mkdir(parents=True)
        self.short = Node(directory / "a", voters, node_id=node_id, config=config, on_short_iteration=self._arm)
        self.whole = Node(directory / "b", voters, node_id=node_id, config=config)
        self.both = self.short, self.whole

    def _arm(self, _now_ms, deadline_ms, _has_committed):
        self.timer_ms = min(self.timer_ms, deadline_ms)
        assert self.timer_ms <= self.short.driver.deadline_ms, "a deadline has no timer"

    def iterate(self, clocks):
        for node in self.both:
            node.driver.iterate(*clocks)
        self.timer_ms, self.needs_iteration = self.short.driver.deadline_ms, False
        self._wall_offset_ms = clocks[1] - int(clocks[0])

    def give(self, kind, clocks, to):
        """`to(node, now_ms)` hands the input over, and returns whether it needs an iteration. Without a time, it
        queues."""
        before = self.short.driver.short.count
        self.needs_iteration |= to(self.short, clocks[0])
        if self.short.driver.short.count > before:
            to(self.whole, None)
            # Only a proposal reads the wall clock. Otherwise it is the next whole iteration that notices a leap.
            self.whole.driver.iterate(
                clocks[0], clocks[1] if kind == "proposal" else self._wall_offset_ms + int(clocks[0])
            )
            # So both take the same fast paths for reads.
            self.whole.raft._next_iteration_ms = self.short.raft._next_iteration_ms
            self._cases[kind] += 1
        else:
            to(self.whole, clocks[0])
            self.timer_ms = min(self.timer_ms, self.short.driver.deadline_ms)
            self._cases["declined"] += 1

    def compare(self):
        """Return the (receiver, frame) that both have sent since the last call."""
        seen = []
        for node in self.both:
            sent = [(to, b"".join(codec.encode(message))) for to, message in node.sent]
            writing = [(hard_state, point.last_index) for hard_state, point in node.writing]
            log = node.log.last_index, node.log.last_term, node.log.last_time_ms
            seen.append(plain(node.raft._s) | {"sent": sent, "told": node.told, "writing": writing, "log": log})
            node.sent, node.told = [], []
        short, whole = seen
        assert short == whole, difference(short, whole)
        return short["sent"]


class Run:
    def __init__(self, seed, directory):
        self.random = random = Random(seed)
        self.cases = Counter()
        config = dataclasses.replace(
            CONFIG,
            inflight_max_messages=random.choice((1, 2, 64)),
            post_return_min_posts=random.choice((1, 8)),
            append_size_max_bytes=CONFIG.record_size_max_bytes,
        )
        size = (3, 5, 3, 2, 1, 4)[seed % 6]
        self.nodes = {n: Twins(directory / str(n), size, n, config, self.cases) for n in range(1, size + 1)}
        self.links = {(sender, to): deque() for sender in self.nodes for to in self.nodes}
        self.now_ms, self.wall_offset_ms, self.number, self.cut_off = 1.3 * config.election_timeout_ms, 10**12, 0, 0
        self.fault_share = random.choice((0.005, 0.03))

    @property
    def clocks(self):
        return self.now_ms, self.wall_offset_ms + int(self.now_ms)

    def step(self):
        random = self.random
        self.number += 1
        if not self.number % 200:  # Lasting faults end, or a seed might never reach the steady state.
            self.cut_off, self.wall_offset_ms = 0, 10**12
            for twins in self.nodes.values():
                twins.short.log.full = twins.whole.log.full = False
        self.now_ms += random.choice((0, 0.1, 0.2, 1))
        ready = [(self.deliver, link[1], link) for link, frames in self.links.items() if frames]
        for n, twins in self.nodes.items():
            ready += [(self.flush, n)] * twins.short.busy
            ready += [(Twins.iterate, n, self.clocks)] * 3 * (twins.needs_iteration or twins.timer_ms <= self.now_ms)
        leaders = [n for n, twins in self.nodes.items() if twins.short.raft.leader == n != self.cut_off]
        if not ready and (not leaders or random.random() < 0.1):
            self.now_ms = min(self.now_ms + 500, *(twins.timer_ms for twins in self.nodes.values()))
            return
        if random.random() < self.fault_share:
            ready = [(self.fault, n) for n in self.nodes]
        elif not ready or random.random() < 0.1 / len(self.nodes):
            ready = [(self.read if random.random() < 0.15 else self.propose, n) for n in (*leaders * 60, *self.nodes)]
        act, n, *arguments = random.choice(ready)
        act(self.nodes[n], *arguments)
        for to, frame in self.nodes[n].compare():
            if self.cut_off not in (n, to):
                self.links[n, to].append(frame)

    def deliver(self, twins, link):
        message = codec.decode(memoryview(self.links[link].popleft())[4:], link[0], _log.parse_batch)
        if type(message) in _ODD and self.random.random() < self.fault_share:
            message = msgspec.structs.replace(message, **self.random.choice(_ODD[type(message)]))

        def to(node, now_ms):
            is_taken = now_ms is not None and node.driver.short.step(message, now_ms)
            return not is_taken and node.driver.receive(link[0], message, now_ms)

        twins.give(type(message).__name__, self.clocks, to)

    def flush(self, twins):
        twins.give("Persisted", self.clocks, Node.write)

    def read(self, twins):
        twins.give("read", self.clocks, lambda node, now_ms: node.driver.read(node, self.number, now_ms))

    def propose(self, twins):
        random = self.random
        text = b"x" * random.choices((10, 3000, 30_000), (30, 5, 1))[0]
        keys = [b"%d" % random.randrange(3000) for _ in range(random.choice((1, 1, 1, 1, 2, 9)))]
        records = b"".join(_log.pack(16, b"general", text, meta_of(key, b"general", text)) for key in keys)
        records = records[: -8 if random.random() < 0.02 else None]

        def to(node, now_ms):
            if now_ms is not None and node.driver.short.propose(node, self.number, records, b"", *self.clocks):
                return False
            node.driver.propose(node, self.number, records)
            return True

        twins.give("proposal", self.clocks, to)

    def fault(self, twins):
        random, other = self.random, self.random.choice(list(self.nodes))
        frames = max(self.links.values(), key=len)
        match random.choice(("lose", "repeat", "reorder", "cut", "leap", "pause", "full", "roll", "change", "broken")):
            case "lose":
                frames.clear()
            case "repeat":
                frames.extend(list(frames))
            case "reorder":
                frames.reverse()
            case "cut":
                self.cut_off = 0 if self.cut_off or len(self.nodes) < 3 else other
            case "leap":
                self.wall_offset_ms = 10**12 + random.choice((0, 0, 5, -5000, 10**10))
            case "pause":
                self.now_ms += random.choice((60, 200, 3000))
            case "full":
                is_full = random.random() < 0.4
                for each in self.nodes.values():
                    each.short.log.full = each.whole.log.full = is_full and each is twins
            case "roll":
                for node in twins.both:
                    node.log.roll()
            case "change":
                change = Change(random.choice((Action.DEMOTE, Action.PROMOTE, Action.TRANSFER)), other)
                for node in twins.both:
                    node.driver.change(node, self.number, change)
                twins.needs_iteration = True
            case "broken":
                for node in twins.both:
                    node.driver.broken(other)
                twins.needs_iteration = True


def fuzz(seed):
    logging.disable()
    try:
        with tempfile.TemporaryDirectory() as directory:
            run = Run(seed, Path(directory))
            for _ in range(STEPS):
                run.step()
            return run.cases
    finally:
        logging.disable(logging.NOTSET)
