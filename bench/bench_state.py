"""Measures work that must not grow with the team's size: applying a log entry, and listing a changed profile.

All figures are CPU time.
"""

from __future__ import annotations

import statistics
import time
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path

import pytest
from pytest_benchmark.fixture import BenchmarkFixture

from bench.scenario import add_figure, run_once
from raftchat.chat.accounts import account_commands
from raftchat.chat.accounts.profiles import set_profile
from raftchat.chat.apply import advance
from raftchat.chat.cluster.feature_level import KNOWN, raise_level
from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.conversation.commands import react
from raftchat.chat.messages.message import encode_post
from raftchat.chat.state import ChatState
from raftchat.chat.team import commands as team
from raftchat.server.core.views.directory import Directory
from tests.support.chat.memory_log import MemoryLog
from tests.support.server.people import FAST
from tests.support.server.team import ADMIN, Team
from tests.support.server.worker import running

PEOPLE = 2_000


def _registrations(count: int) -> Iterator[Command]:
    return (account_commands.register(f"person{number}", "hash") for number in range(count))


class _Chat:
    def __init__(self) -> None:
        self.log, self.state = MemoryLog(), ChatState()
        self.cost_s([raise_level(KNOWN, closed=False)])

    def cost_s(self, commands: Iterable[Command]) -> float:
        """Apply the commands, and return the mean CPU time for one command."""
        indexes = [self.log.command(command) for command in commands]
        began_s = time.thread_time()
        advance(self.state, self.log, indexes[0], indexes[-1])
        cost_s = (time.thread_time() - began_s) / len(indexes)
        assert self.state.refusal(indexes[-1]) is None
        return cost_s


def _reaction_s(count: int) -> float:
    """Return the mean CPU time of a reaction, when `count` people react to one message and undo it in reverse order."""
    chat = _Chat()
    chat.cost_s([*_registrations(count), Command(KIND_POST, b"hall", encode_post("u", "text"))])
    message, people = chat.log.last_index, list(chat.state.accounts.by_id)
    turns = [*((each, True) for each in people), *((each, False) for each in reversed(people))]
    return chat.cost_s(react(b"hall", message, account, "👍", on) for account, on in turns)


def _invite_s(count: int) -> float:
    return _Chat().cost_s(team.invite(f"code{number}", 86_400_000, 1, [], ADMIN) for number in range(count))


@pytest.mark.parametrize(
    ("what", "cost_s", "count"), [("reactions to a message", _reaction_s, 20_000), ("invites", _invite_s, 6_000)]
)
def test_a_reaction_or_an_invite_costs_the_same_among_ten_times_as_many(
    benchmark: BenchmarkFixture, what: str, cost_s: Callable[[int], float], count: int
) -> None:
    few_s, many_s = run_once(benchmark, lambda: (cost_s(count // 10), cost_s(count)))
    columns = {"reference": "one of a tenth as many", "ratio": many_s / few_s, "floor": "ratio <= 2"}
    add_figure(benchmark, f"applying one of {count:,} {what}", many_s * 1e6, "µs", **columns)


def test_updating_the_list_of_people_after_one_status_changes(benchmark: BenchmarkFixture, tmp_path: Path) -> None:
    with running(tmp_path, config=FAST) as worker:
        office, directory = Team(worker), Directory.of(worker.server._services)
        office.commit(*_registrations(PEOPLE))
        people = list(office.state.accounts.by_id)

        def refresh_s() -> float:
            began_s = time.thread_time()
            directory.refresh()
            return time.thread_time() - began_s

        def change_s(accounts: list[int], status: str) -> float:
            office.commit(*(set_profile(each, display_name=f"Person {each}", status=status) for each in accounts))
            return worker.call(refresh_s)

        change_s(people, "here")
        all_s = change_s(people, "busy")
        one_s = run_once(benchmark, lambda: statistics.median(change_s([each], "away") for each in people[:9]))
    columns = {"reference": "everybody's", "ratio": one_s / all_s, "floor": "ratio <= 0.1"}
    add_figure(benchmark, f"listing a new status among {PEOPLE:,} people", one_s * 1e3, "ms", **columns)
