"""Failed logins are counted across the cluster, whichever nodes are asked, lead or are unreachable."""

from __future__ import annotations

import logging
from collections.abc import Callable

import pytest

from raftchat.chat.accounts.attempts import LoginSource
from raftchat.config import Config
from raftchat.node.login_attempts import LoginLimiter
from raftchat.peers.codec import AnyMessage, Attempt, AttemptAnswer, AttemptEvent

CONFIG = Config()
ZOE = LoginSource(b"z" * 16, b"a" * 16, False)


class Cluster:
    """Desks that hear each other after each question, but for links that are cut; what is not answered is late when
    `time_out` says so."""

    def __init__(self, nodes: int = 3) -> None:
        self.now_ms = 1_000_000.0
        self.on_the_way: list[tuple[int, int, AnyMessage]] = []
        self.cut: set[frozenset[int]] = set()
        self.nodes = {id: Node(self, id) for id in range(1, nodes + 1)}
        self.possible_members = dict.fromkeys(self.nodes, "http://…")
        self.lead(1)

    def lead(self, id: int) -> None:
        for node in self.nodes.values():
            node.leader = id

    def isolate(self, id: int) -> None:
        self.cut |= {frozenset((id, other)) for other in self.nodes if other != id}

    def wrong(self, *asked: int, who: LoginSource = ZOE) -> list[bool]:
        """Whether each of these nodes let a wrong password through."""
        return [self.nodes[id].ask(who) == 0 for id in asked]

    def deliver(self) -> None:
        while self.on_the_way:
            sender, to, message = self.on_the_way.pop(0)
            assert isinstance(message, Attempt | AttemptAnswer)
            if not self.nodes[to].silent:
                self.nodes[to].desk.take(sender, message)

    def time_out(self) -> None:
        for node in self.nodes.values():
            node.time_out()
        self.deliver()


class Node:
    def __init__(self, cluster: Cluster, id: int) -> None:
        self.cluster, self.id, self.leader = cluster, id, 0
        self.timers: list[Timer] = []
        self.sent: list[AnyMessage] = []
        self.unflushed: list[tuple[int, AnyMessage]] = []
        self.silent = False
        self.desk = LoginLimiter(CONFIG, id, self, self, self.call_later, lambda: cluster.now_ms)

    @property
    def possible_members(self) -> dict[int, str]:
        return self.cluster.possible_members

    def ask(self, who: LoginSource = ZOE) -> int | None:
        """None: not answered yet."""
        told: list[int] = []
        self.desk.ask(who, told.append)
        self.cluster.deliver()
        assert len(told) <= 1
        return told[0] if told else None

    def right(self, who: LoginSource = ZOE) -> None:
        self.desk.right(who)
        self.cluster.deliver()

    def send(self, to: int, message: AnyMessage) -> bool:
        if frozenset((self.id, to)) in self.cluster.cut:
            return False
        self.sent.append(message)
        self.unflushed.append((to, message))
        return True

    def flush(self) -> None:
        self.cluster.on_the_way += [(self.id, to, message) for to, message in self.unflushed]
        self.unflushed.clear()

    def call_later(self, seconds: float, function: Callable[[], None]) -> Timer:
        assert seconds == CONFIG.attempt_timeout_ms / 1000
        self.timers.append(Timer(function))
        return self.timers[-1]

    def time_out(self) -> None:
        timers, self.timers = self.timers, []
        for timer in timers:
            if timer.function is not None:
                timer.function()


class Timer:
    def __init__(self, function: Callable[[], None]) -> None:
        self.function: Callable[[], None] | None = function

    def cancel(self) -> None:
        self.function = None


@pytest.mark.parametrize("asked", [(1,), (2,), (1, 2, 3), (3, 3, 2)])
def test_ten_in_a_minute_whichever_nodes_are_asked(asked: tuple[int, ...]) -> None:
    cluster = Cluster()
    tried = [cluster.wrong(asked[number % len(asked)])[0] for number in range(15)]
    assert tried == [True] * 10 + [False] * 5
    # On each of them, and with how long it will be.
    cluster.now_ms += 20_000
    assert [node.ask() for node in cluster.nodes.values()] == [40_000] * 3
    cluster.now_ms += 40_000
    assert cluster.wrong(1, 2, 3) == [True] * 3


def test_a_new_leader_knows_what_the_last_one_counted() -> None:
    for asked in (1, 2, 3):
        cluster = Cluster()
        cluster.wrong(*[asked] * 9)
        cluster.isolate(1)
        cluster.lead(2)
        assert cluster.wrong(2, 3, 2, 3) == [True, False, False, False]


def test_a_right_password_is_forgotten_everywhere() -> None:
    for asked in (1, 2):
        cluster = Cluster()
        for _ in range(30):
            cluster.wrong(*[asked] * 9)
            assert cluster.nodes[asked].ask() == 0
            cluster.nodes[asked].right()
            cluster.lead(3)
            assert cluster.wrong(1, 2, 3) == [True] * 3
            cluster.nodes[3].right()
            cluster.lead(1)
            cluster.now_ms += 60_000


def test_what_a_node_knows_itself_to_be_too_much_is_asked_of_nobody() -> None:
    cluster = Cluster()
    cluster.wrong(*[2] * 10)
    sent = {id: len(node.sent) for id, node in cluster.nodes.items()}
    assert cluster.wrong(*[2] * 100) == [False] * 100
    assert {id: len(node.sent) for id, node in cluster.nodes.items()} == sent


def test_without_a_leader_or_a_way_to_it_each_decides_by_what_it_knows() -> None:
    cluster = Cluster()
    cluster.wrong(1, 2, 3, 1, 2)
    cluster.isolate(3)
    assert cluster.wrong(*[3] * 7) == [True] * 5 + [False] * 2
    cluster.lead(0)
    assert cluster.wrong(*[2] * 7) == [True] * 5 + [False] * 2


def test_a_leader_that_does_not_answer_is_not_waited_for() -> None:
    cluster = Cluster()
    cluster.nodes[1].silent = True
    node, told = cluster.nodes[2], list[int]()
    for _ in range(12):
        node.desk.ask(ZOE, told.append)
    cluster.deliver()
    assert told == []
    cluster.time_out()
    assert told[:10] == [0] * 10
    assert all(wait_ms == 60_000 for wait_ms in told[10:])
    # An answer that comes now comes too late, and one that nobody asked for is none.
    node.desk.take(1, AttemptAnswer(1, 0))
    node.desk.take(3, AttemptAnswer(12, 0))
    assert len(told) == 12


def test_an_answer_counts_only_from_who_was_asked() -> None:
    cluster = Cluster()
    cluster.nodes[1].silent = True
    node, told = cluster.nodes[2], list[int]()
    node.desk.ask(ZOE, told.append)
    node.desk.take(3, AttemptAnswer(1, 0))
    assert told == []
    node.desk.take(1, AttemptAnswer(1, 7))
    assert told == [7]
    cluster.time_out()
    assert told == [7]


def test_each_attempt_costs_the_others_one_message() -> None:
    cluster = Cluster(5)
    cluster.wrong(2)
    sent = [message for node in cluster.nodes.values() for message in node.sent]
    assert sent.count(Attempt(0, AttemptEvent.COUNTED, ZOE)) == 3
    assert len(sent) == 5, "asked, answered, and told to those who do not know yet"


def test_that_many_are_refused_is_told_now_and_then_and_not_who(caplog: pytest.LogCaptureFixture) -> None:
    cluster = Cluster()
    with caplog.at_level(logging.WARNING):
        cluster.wrong(*[1] * 1000)
        assert [record.getMessage() for record in caplog.records] == ["Too many wrong passwords: more are refused"]
        cluster.now_ms += 10_000
        cluster.wrong(*[1] * 1000)
    assert len(caplog.records) == 2
    assert "zzz" not in caplog.text
