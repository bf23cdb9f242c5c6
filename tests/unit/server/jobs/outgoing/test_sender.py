"""The leader's sender with a stand-in kind of receivers, beside outgoing hooks."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

import pytest

from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import Command
from raftchat.server import server
from raftchat.server.jobs.outgoing import sender
from raftchat.server.jobs.outgoing.kind import Attempt, Kind, Report, Verdict
from raftchat.server.jobs.outgoing.request import Answer, Headers
from tests.support.server.faults import plant
from tests.support.server.hooks import Office
from tests.support.server.people import FAST, member
from tests.support.server.worker import running
from tests.support.stand_ins.hook_receiver import Receiver
from tests.support.waiting import wait_for


@dataclass
class Bell:
    id: int
    url: str
    cursor: int = 0
    started_at: int = 0


class Bells(Kind[Bell]):
    """Each bell gets the even numbers up to `due`. A number that is refused with 400 is given up."""

    name = "bell"
    connections_max = 1

    def __init__(self) -> None:
        self.bells: dict[int, Bell] = {}
        self.origins: list[str] = []
        self.due = 0
        self.reported: list[Attempt] = []

    def add(self, receiver: Receiver) -> Bell:
        bell = Bell(len(self.bells) + 1, receiver.url)
        self.bells = self.bells | {bell.id: bell}  # The worker's thread may be walking the old one.
        return bell

    def receivers(self) -> dict[int, Bell]:
        return self.bells

    def allowed(self) -> list[str]:
        return self.origins

    def may_send(self, receiver: Bell) -> bool:
        return True

    def last_attempt(self, receiver: Bell) -> None:
        return None

    def last_due(self, receiver: Bell) -> int:
        return self.due

    def search(self, receiver: Bell, cursor: int) -> tuple[int, int | None]:
        return (cursor, cursor + 1) if cursor % 2 else (cursor + 1, None)

    def request(self, receiver: Bell, message: int, time_ms: int) -> tuple[Headers, bytes]:
        return [("Content-Type", "text/plain")], b"%d" % message

    def verdict(self, answer: Answer) -> Verdict:
        return Verdict.NEXT if answer.status in (200, 400) else Verdict.REPEAT

    def report(self, reports: Sequence[Report]) -> Command:
        for report in reports:
            self.bells[report.receiver].cursor = report.cursor
            self.reported += report.attempts
        return raise_level(2)  # Any command without an effect.


class Tower(Office):
    bells: Bells


@pytest.fixture
def tower(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Tower]:
    bells = Bells()
    monkeypatch.setattr(sender, "PAUSE_MAX_S", 0.02)
    monkeypatch.setattr(sender, "_REPORT_INTERVAL_S", 0.02)
    monkeypatch.setattr(server, "Sender", lambda services, kinds: sender.Sender(services, [*kinds, bells]))
    with Receiver() as receiver, running(tmp_path, config=FAST) as worker:
        root = member(worker, "root", Role="admin")
        tower = Tower(worker)
        tower.root, tower.receiver, tower.bells = root, receiver, bells
        yield tower


def numbers(receiver: Receiver) -> list[int]:
    return [int(each.body) for each in receiver.got if each.headers["Content-Type"] == "text/plain"]


def test_a_kind_decides_what_is_sent_repeated_and_given_up(tower: Tower) -> None:
    bells, receiver = tower.bells, tower.receiver
    bell, bells.origins, receiver.status = bells.add(receiver), [receiver.url], 503
    bells.due = 4
    wait_for("a repetition", lambda: len(receiver.got) > 1)
    receiver.status = 400
    wait_for("the report", lambda: bell.cursor == 4)
    *repeated, last = numbers(receiver)
    assert (set(repeated), last) == ({2}, 4)
    final = {each.message: (each.attempts, each.status) for each in bells.reported}
    assert final == {2: (len(repeated), 400), 4: (1, 400)}


def test_an_address_that_is_allowed_for_hooks_is_not_allowed_for_another_kind(tower: Tower) -> None:
    tower.outgoing()
    tower.bells.add(tower.receiver)
    tower.bells.due = 2
    tower.say("ops", "for the hook")
    wait_for("a refused attempt and the hook's request", lambda: tower.bells.reported and tower.receiver.got)
    assert "has to allow" in tower.bells.reported[0].error
    assert numbers(tower.receiver) == []


@pytest.mark.slow
def test_a_server_that_hangs_gets_few_connections_and_delays_no_other_server_or_kind(tower: Tower) -> None:
    bells, slow = tower.bells, tower.receiver
    tower.outgoing()
    with Receiver() as quick:
        bells.origins = [slow.url, quick.url]
        slow.answers.clear()
        for receiver in (slow, slow, slow, quick):
            bells.add(receiver)
        bells.due = 6
        tower.say("ops", "for the hook")
        wait_for("the quick server and the hook", lambda: numbers(quick) == [2, 4, 6] and len(slow.got) >= 2)
        assert (numbers(slow), len(slow.got)) == ([2], 2)
        slow.answers.set()
        wait_for("all bells", lambda: sorted(numbers(slow)) == [2, 2, 2, 4, 4, 4, 6, 6, 6])


def test_message_whose_request_cannot_be_built_is_skipped_and_reported(tower: Tower, monkeypatch) -> None:
    plant(monkeypatch, tower.bells, "request", lambda bell, message, time_ms: message == 2)
    bell, tower.bells.origins = tower.bells.add(tower.receiver), [tower.receiver.url]
    tower.bells.due = 4
    wait_for("the report", lambda: bell.cursor == 4)
    assert numbers(tower.receiver) == [4]
    assert [each.error for each in tower.bells.reported] == ["It was skipped after an internal error.", ""]
    assert len(tower.worker.raft.faults) == 1


def test_error_for_one_receiver_does_not_block_the_others(tower: Tower, monkeypatch) -> None:
    bells = tower.bells
    bells.origins = [tower.receiver.url]
    broken, other = bells.add(tower.receiver), bells.add(tower.receiver)
    plant(monkeypatch, bells, "last_due", lambda bell: bell is broken)
    bells.due = 2
    wait_for("the other's report", lambda: other.cursor == 2)
    assert (broken.cursor, len(tower.worker.raft.faults)) == (0, 1)
