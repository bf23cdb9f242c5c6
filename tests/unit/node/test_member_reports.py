"""A node asks the leader for the members' progress and each member for its files, and answers even if they do not."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import orjson

from raftchat.config import Config
from raftchat.node.member_reports import MemberReports
from raftchat.peers.codec import AnyMessage, ChangeAnswer, ViewAnswer, ViewRequest

CONFIG = Config()
DONE = ChangeAnswer(1, None)  # type: ignore[arg-type]  # something that is for others


class Timer:
    def __init__(self, function: Callable[[], None]) -> None:
        self.function: Callable[[], None] | None = function

    def cancel(self) -> None:
        self.function = None

    def go_off(self) -> None:
        if self.function is not None:
            self.function()


class Node:
    """Node 2 of three; who leads is the test's to say. By default, a follower reaches only its leader."""

    def __init__(self, leader: int, id: int = 2, *, reaches_all: bool = False) -> None:
        self.id, self.leader, self.reaches_all = id, leader, reaches_all
        self.itself: dict[str, Any] = {}
        self.sent: list[tuple[int, AnyMessage]] = []
        self.flushed = 0
        self.up = True
        self.told: list[dict[str, Any]] = []
        self.timers: list[Timer] = []
        self.views = MemberReports(CONFIG, id, self.own, self, self.call_later)

    def own(self) -> dict[str, Any]:
        leads = self.leader == self.id
        members = [{"ID": id, "URL": f"http://n{id}"} for id in (1, 2, 3)]
        if leads:
            members = [{**member, "Lag": member["ID"], "LastContactMs": None} for member in members]
        members[self.id - 1] |= self.itself
        return {"ID": self.id, "Leader": self.leader, "ProgressFrom": self.id if leads else None, "Members": members}

    def send(self, to: int, message: AnyMessage) -> bool:
        is_sent = self.up and (self.reaches_all or to == self.leader or isinstance(message, ViewAnswer))
        if is_sent:
            self.sent.append((to, message))
        return is_sent

    def flush(self) -> None:
        self.flushed = len(self.sent)

    def call_later(self, seconds: float, function: Callable[[], None]) -> Timer:
        assert seconds == CONFIG.view_timeout_ms / 1000
        self.timers.append(Timer(function))
        return self.timers[-1]

    def ask(self) -> None:
        self.views.ask(lambda data: self.told.append(orjson.loads(data)))


def test_a_follower_tells_what_the_leader_knows_and_who_told_it() -> None:
    node, leader = Node(1), Node(1, id=1)
    node.ask()
    assert node.sent == [(1, ViewRequest(1))]
    assert node.flushed == 1
    assert node.told == []
    assert leader.views.take(2, ViewRequest(1)) is None
    ((to, answer),) = leader.sent
    assert (to, leader.flushed) == (2, 1)
    assert node.views.take(1, answer) is None
    (told,) = node.told
    assert told["ProgressFrom"] == 1
    assert told["Members"] == [{"ID": id, "URL": f"http://n{id}", "Lag": id, "LastContactMs": None} for id in (1, 2, 3)]
    node.timers[0].go_off()
    assert len(node.told) == 1


def test_without_a_way_to_the_leader_it_answers_at_once() -> None:
    node = Node(1)
    node.up = False
    node.ask()
    assert node.told == [node.own()]
    node.up = True
    node.ask()
    assert len(node.sent) == 1


def test_a_leader_that_does_not_answer_is_not_waited_for() -> None:
    node = Node(1)
    node.ask()
    node.timers[0].go_off()
    assert node.told == [node.own()]
    node.views.take(1, ViewAnswer(1, {"1": {"Lag": 5}}))
    assert len(node.told) == 1, "too late"
    node.ask()
    node.views.take(1, ViewAnswer(1, {"1": {"Lag": 5}}))
    assert len(node.told) == 1, "the answer to the first question"
    node.views.take(3, ViewAnswer(2, {"1": {"Lag": 5}}))
    assert len(node.told) == 1, "nobody asked that one"
    node.views.take(1, ViewAnswer(2, {"1": {"Lag": 5}}))
    assert node.told[1]["Members"][0]["Lag"] == 5


def test_all_who_ask_meanwhile_share_the_answer() -> None:
    node = Node(1)
    for _ in range(3):
        node.ask()
    assert len(node.sent) == 1
    node.views.take(1, ViewAnswer(1, {"3": {"Lag": 7}}))
    assert [told["Members"][2]["Lag"] for told in node.told] == [7, 7, 7]
    node.ask()
    assert node.sent[1:] == [(1, ViewRequest(2))]


def test_who_does_not_lead_has_nothing_to_tell() -> None:
    node, asked = Node(3), Node(1, id=3)
    node.ask()
    asked.views.take(2, ViewRequest(1))
    node.views.take(3, asked.sent[0][1])
    assert node.told == [node.own()]


def test_what_else_the_leader_says_is_not_believed() -> None:
    """Nor whatever is for others taken."""
    node = Node(1)
    node.ask()
    node.views.take(1, ViewAnswer(1, {"1": {"URL": "http://evil", "Lag": 1}, "9": {"Lag": 1}}))
    (told,) = node.told
    assert [(member["ID"], member["URL"]) for member in told["Members"]] == [(id, f"http://n{id}") for id in (1, 2, 3)]
    assert node.views.take(1, DONE) is DONE


def ask_all(node: Node, *others: Node) -> list[dict[str, Any]]:
    """The members, after these have answered and the time for the rest is over."""
    node.ask()
    for other in others:
        other.views.take(node.id, next(message for to, message in reversed(node.sent) if to == other.id))
        node.views.take(other.id, other.sent[-1][1])
    for timer in node.timers:
        timer.go_off()
    return node.told[-1]["Members"]


def test_every_node_shows_what_each_member_says_of_its_files() -> None:
    nodes = [Node(1, id, reaches_all=True) for id in (1, 2, 3)]
    for node in nodes:
        node.itself = {"Files": {"Missing": node.id}}
    nodes[2].itself |= {"Recovering": True, "Waiting": "it has 3 files left to fetch"}
    for node in nodes:
        members = ask_all(node, *(other for other in nodes if other is not node))
        assert [member["Files"]["Missing"] for member in members] == [1, 2, 3]
        assert [member.get("Recovering") for member in members] == [None, None, True]
        assert node.told[-1]["ProgressFrom"] == 1


def test_a_recovering_member_that_answers_late_stays_recovering_and_delays_one_request() -> None:
    leader, second, third = (Node(1, id, reaches_all=True) for id in (1, 2, 3))
    third.itself = {"Recovering": True, "Files": {}}
    ask_all(leader, second, third)
    late = ask_all(leader, second)[2]
    assert (late["Recovering"], "Files" in late) == (True, False)
    leader.ask()
    leader.views.take(2, ViewAnswer(3, {}))
    assert len(leader.told) == 3, "without its timer"
    third.itself = {"Files": {}}
    assert "Recovering" not in ask_all(leader, third, second)[2]
