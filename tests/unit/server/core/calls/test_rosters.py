"""The lists of calls on several workers, between which signals are lost, repeated and reordered."""

from __future__ import annotations

import json
from random import Random
from types import SimpleNamespace

import pytest

from raftchat.server.core.calls import rosters
from raftchat.server.core.calls.participants import Participant
from raftchat.server.core.calls.rosters import EXPIRY_S, RETURN_S, Rosters
from raftchat.server.core.http.problems import Problem

ACCOUNTS, SEATS = range(1, 7), 3
GROUP, ROOMS = "group", ("group", "hall")


class Cluster:
    """Signals wait in `flying` until the test delivers them."""

    def __init__(self, monkeypatch):
        self.now_s, self.ids, self.banned, self.flying = 1000, {}, set(), []
        self.tabs = {}
        """The worker of each participant that takes itself to be in a call."""
        self.workers, self.handlers, self.shown = [None] * 3, [None] * 3, [None] * 3
        monkeypatch.setattr(rosters, "PARTICIPANTS_MAX", SEATS)
        monkeypatch.setattr(rosters, "participant_of", lambda _, id: self.ids.get(id))
        monkeypatch.setattr(rosters, "is_ahead", lambda *_: False)
        monkeypatch.setattr(
            rosters, "refusal_of", lambda _, each: Problem("token_invalid") if each.login in self.banned else None
        )
        for number in range(3):
            self.start(number)

    def start(self, number):
        handlers, shown = {}, {}
        state = SimpleNamespace(
            directs=SimpleNamespace(people={GROUP.encode(): tuple(ACCOUNTS)}),
            accounts=SimpleNamespace(by_id={id: SimpleNamespace(id=id, disabled=False) for id in ACCOUNTS}),
        )
        signals = SimpleNamespace(
            on=lambda name, handler, *_: handlers.update({name: handler}),
            send=lambda *signal: self.flying.extend((to, json.dumps(signal)) for to in range(3)),
        )
        clocks = {"clock_s": lambda: self.now_s, "time_ms": lambda: self.now_s * 1000 + number * 700}
        worker = Rosters(SimpleNamespace(signals=signals, replica=SimpleNamespace(state=state, epoch=1), **clocks))
        worker.on_change.append(lambda call: shown.update({call.key: call.in_order()}))
        worker.on_refusal = lambda id, _: self.tabs.get(id) == number and self.tabs.pop(id)
        self.workers[number], self.handlers[number], self.shown[number] = worker, handlers, shown

    def join(self, number, account, room):
        id, worker = f"p{len(self.ids)}", self.workers[number]
        joined_ms = worker.joining_ms(account, room.encode())
        self.ids[id], self.tabs[id] = Participant(room, account, len(self.ids), joined_ms, 1, 0), number
        worker.heartbeat(id)
        return id

    def leave(self, id):
        self.workers[self.tabs.pop(id)].leave(id)

    def deliver(self, to, signal):
        name, *values = json.loads(signal)
        self.handlers[to][name](*values)
        self.check(to)

    def deliver_all(self, lost_for=()):
        flying, self.flying = self.flying, []
        for to, signal in flying:
            if to not in lost_for:
                self.deliver(to, signal)

    def second(self):
        self.now_s += 1
        for number, worker in enumerate(self.workers):
            worker.tick()
            self.check(number)
        for id, number in self.tabs.items():
            self.workers[number].heartbeat(id)

    def settle(self, seconds):
        for _ in range(seconds):
            self.second()
            self.deliver_all()

    def lists(self, number):
        return {key: call.in_order() for key, call in self.workers[number].calls.items() if call.participants}

    def ringing(self):
        return [[each.id for each in worker.ringing(worker.calls[GROUP.encode()])] for worker in self.workers]

    def check(self, number):
        worker, lists = self.workers[number], self.lists(number)
        assert sorted(id for ids in lists.values() for id in ids) == sorted(worker.participants)
        assert len({each.account for each in worker.participants.values()}) == len(worker.participants)
        assert all(len(ids) <= SEATS for ids in lists.values())
        assert not any(call.is_over or call.declined & call.accounts.keys() for call in worker.calls.values())
        assert {key: ids for key, ids in self.shown[number].items() if ids} == lists


@pytest.mark.parametrize("seed", range(8))
def test_workers_agree_once_signals_arrive_again_and_keep_nothing_after_the_last_call(monkeypatch, seed):
    cluster, random = Cluster(monkeypatch), Random(seed)
    for _ in range(400):
        number, account, id = random.randrange(3), random.choice(ACCOUNTS), random.choice([*cluster.tabs, None])
        match random.randrange(24):
            case 0 | 1 | 2:
                cluster.join(number, account, random.choice(ROOMS))
            case 3 if id:
                cluster.leave(id)
            case 4 if id:
                del cluster.tabs[id]
            case 5 if id:
                cluster.banned.add(cluster.ids[id].login)
            case 6 if id:
                cluster.tabs[id] = number
            case 7:
                cluster.workers[number].decline(GROUP.encode(), account)
            case 8 if random.random() < 0.3:
                cluster.start(number)
            case 9 | 10 | 11 | 12:
                cluster.second()
            case _:
                random.shuffle(cluster.flying)
                for to, signal in cluster.flying[:6]:
                    cluster.deliver(to, signal)
                del cluster.flying[: random.randrange(12)]
    cluster.settle(2 * EXPIRY_S + 2)
    assert cluster.lists(0) == cluster.lists(1) == cluster.lists(2)
    assert cluster.workers[0].participants.keys() == cluster.tabs.keys()
    cluster.tabs.clear()
    cluster.settle(EXPIRY_S + 2 * RETURN_S)
    assert not any(each for worker in cluster.workers for each in vars(worker).values() if type(each) is dict)


def test_a_tab_that_others_take_for_replaced_is_told_although_its_worker_missed_the_later_join(monkeypatch):
    cluster = Cluster(monkeypatch)
    cluster.join(0, 1, "hall")
    cluster.deliver_all()
    cluster.leave(cluster.join(1, 1, GROUP))
    cluster.deliver_all(lost_for=[0])
    cluster.settle(2)
    assert (cluster.tabs, cluster.lists(0)) == ({}, {})


def test_a_worker_that_missed_an_answer_or_a_refusal_stops_ringing_too(monkeypatch):
    cluster = Cluster(monkeypatch)
    cluster.join(0, 1, GROUP)
    cluster.deliver_all()
    cluster.workers[1].decline(GROUP.encode(), 2)
    cluster.leave(cluster.join(1, 3, GROUP))
    cluster.deliver_all(lost_for=[0])
    cluster.start(2)
    cluster.settle(2)
    assert cluster.ringing() == [[4, 5, 6]] * 3


def test_a_worker_that_missed_the_end_of_a_declined_call_does_not_silence_the_next_one_elsewhere(monkeypatch):
    cluster = Cluster(monkeypatch)
    first = cluster.join(0, 1, GROUP)
    cluster.workers[1].decline(GROUP.encode(), 2)
    cluster.settle(1)
    cluster.leave(first)
    cluster.deliver_all(lost_for=[2])
    cluster.join(0, 1, GROUP)
    cluster.settle(2)
    assert cluster.ringing()[:2] == [[2, 3, 4, 5, 6]] * 2
