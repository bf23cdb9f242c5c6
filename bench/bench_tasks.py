"""Lists of tasks and plain posts in a team that has done 100,000 tasks, against a team that has done ten."""

from __future__ import annotations

import statistics
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from functools import partial
from itertools import batched

import pytest
from pytest_benchmark.fixture import BenchmarkFixture

from bench.scenario import add_figure, run_once
from raftchat import _log
from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.messages.message import encode_post
from raftchat.chat.tasks.commands import ImportTask
from raftchat.config import Config
from tests.support.server.tasks import ROOM, Helpdesk, running_helpdesk

MANY, FEW, OPEN, ROUNDS = 100_000, 10, 20, 200
KEY = ROOM.encode()
LISTS = {
    "for me": ("yan", "/me/tasks", OPEN),
    "waiting for others": ("zoe", "/me/tasks?by=me", OPEN),
    "open in a room": ("zoe", f"/rooms/{ROOM}/tasks", OPEN),
    "done in a room": ("zoe", f"/rooms/{ROOM}/tasks?state=done&limit={FEW}", FEW),
    "rooms with their counts": ("zoe", "/me/rooms?prefix=supp", 1),
}


def fill(desk: Helpdesk, done: int) -> None:
    """zoe asks, and yan takes each task and finishes all but `OPEN`. These lie evenly among the done ones."""
    raft, zoe, yan = desk.worker.raft, desk.account("zoe"), desk.account("yan")

    def append(commands: list[Command]) -> range:
        raft.append(b"".join(_log.pack(*command) for command in commands))
        return range(raft.log.last_index - len(commands) + 1, raft.log.last_index + 1)

    question, total = Command(KIND_POST, KEY, encode_post("zoe", "a question of the usual length " * 3)), done + OPEN
    left_open = {number * total // OPEN for number in range(OPEN)}
    for numbers in batched(range(total), 100, strict=False):
        ids = dict(zip(numbers, append([question] * len(numbers)), strict=True))
        # As imports, which change the same rows, so that no job posts notices meanwhile.
        append([ImportTask(id, "open", yan, zoe).command(KEY) for id in ids.values()])
        append([ImportTask(id, "done", yan, zoe).command(KEY) for number, id in ids.items() if number not in left_open])
    for _ in range((MANY - done) // 100):  # Both logs get as many messages, so that only the tasks differ.
        append([question._replace(key=b"chatter")] * 100)
    raft.commit()


@pytest.fixture(scope="module")
def desks(tmp_path_factory: pytest.TempPathFactory) -> Iterator[list[Helpdesk]]:
    with ExitStack() as stack:
        # One segment each: the fake Raft process looks at all of them for each post, in the thread that is measured.
        helpdesk = partial(running_helpdesk, segment_size_bytes=Config().segment_size_bytes)
        desks = [stack.enter_context(helpdesk(tmp_path_factory.mktemp("desk"))) for _ in range(2)]
        for desk, done in zip(desks, (MANY, FEW), strict=True):
            desk.worker.client.timeout = 600
            desk.worker.call(lambda desk=desk, done=done: fill(desk, done))
            while desk.ask("GET", "/rooms").status_code != 200:
                pass
        yield desks


def compare(benchmark: BenchmarkFixture, desks: list[Helpdesk], name: str, request: Callable[[Helpdesk], None]) -> None:
    """Report the CPU time that a request takes in the worker's thread, for which the teams take turns."""

    def cost_s(desk: Helpdesk) -> float:
        began_s = desk.worker.call(time.thread_time)
        request(desk)
        return desk.worker.call(time.thread_time) - began_s

    def pair(turn: int) -> list[float]:
        """Each team begins half of the turns, because the second finds the processor's caches warm."""
        step = -1 if turn % 2 else 1
        return [cost_s(desk) for desk in desks[::step]][::step]

    pairs = run_once(benchmark, lambda: [pair(turn) for turn in range(ROUNDS)])
    many_s, few_s = map(statistics.median, zip(*pairs, strict=True))
    name, ratio = f"{name}, among {MANY:,} done tasks", many_s / few_s
    add_figure(benchmark, name, many_s * 1e6, "µs of CPU", reference="among ten", ratio=ratio, floor="ratio <= 1.25")


@pytest.mark.parametrize("name", LISTS)
def test_a_list_of_tasks(benchmark: BenchmarkFixture, desks: list[Helpdesk], name: str) -> None:
    user, path, length = LISTS[name]

    def request(desk: Helpdesk) -> None:
        assert len(desk.ask("GET", path, getattr(desk, user)).json()) == length

    compare(benchmark, desks, f"tasks: {name}", request)


def test_a_plain_post_beside_a_room_with_tasks(benchmark: BenchmarkFixture, desks: list[Helpdesk]) -> None:
    compare(benchmark, desks, "a plain post", lambda desk: desk.post(desk.zoe, "hello", "hall").raise_for_status())
