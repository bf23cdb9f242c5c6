"""A page of a room in which a spammer's 100,000 messages were deleted, against a page of an ordinary room."""

from __future__ import annotations

import statistics
import time

import httpx2
import pytest
from pytest_benchmark.fixture import BenchmarkFixture

from bench.scenario import add_figure, run_once
from raftchat import _log
from raftchat.chat.cluster.feature_level import KNOWN, raise_level
from raftchat.chat.commands import delete_message
from raftchat.chat.messages.message import encode_post
from tests.support.server.worker import Worker, running

SPAM, LIVE, PAGES = 100_000, 400, 200


def fill(worker: Worker, spam_between: int) -> None:
    """`spam_between`: after each live message. The rest follows the last one."""
    raft = worker.raft

    def post(room: bytes, count: int) -> range:
        raft.append(
            _log.pack(_log.KIND_POST, room, encode_post("somebody", "a message of the usual length " * 3)) * count
        )
        return range(raft.log.last_index - count + 1, raft.log.last_index + 1)

    raft.append(_log.pack(*raise_level(KNOWN, closed=False)))
    spam: list[int] = []
    for _ in range(LIVE):
        post(b"ordinary", 1)
        post(b"purged", 1)
        spam += post(b"purged", spam_between) if spam_between else ()
    while len(spam) < SPAM:
        spam += post(b"purged", 100)
    for start in range(0, SPAM, 100):
        raft.append(b"".join(_log.pack(*delete_message(b"purged", number, 0)) for number in spam[start : start + 100]))
    raft.commit()


@pytest.mark.parametrize("spam_between", [0, SPAM // LIVE], ids=["at the end", "between the others"])
def test_a_page_among_deleted_messages(benchmark: BenchmarkFixture, tmp_path, spam_between: int) -> None:
    with running(tmp_path) as worker:
        worker.call(lambda: fill(worker, spam_between))
        with httpx2.Client(base_url=worker.client.base_url, timeout=600) as client:
            while client.get("/rooms/ordinary").status_code != 200:
                pass

            def cost_s(room: str, turn: int) -> float:
                """The CPU time of the worker's thread. No two requests are alike, so none is in its cache of pages."""
                began_s = worker.call(time.thread_time)
                assert len(client.get(f"/rooms/{room}", params={"before": 10**9 + turn}).json()) == 100
                return worker.call(time.thread_time) - began_s

            first_s = cost_s("purged", PAGES)
            pairs = run_once(benchmark, lambda: [(cost_s("purged", n), cost_s("ordinary", n)) for n in range(PAGES)])
    purged_s, ordinary_s = map(statistics.median, zip(*pairs, strict=True))
    name = f"a page among {SPAM:,} deleted messages{', interleaved' * bool(spam_between)}"
    add_figure(benchmark, f"{name}: a worker's first", first_s * 1e3, "ms of CPU", floor="figure <= 100")
    ratio = purged_s / ordinary_s
    add_figure(
        benchmark, name, purged_s * 1e6, "µs of CPU", reference="an ordinary page", ratio=ratio, floor="ratio <= 2"
    )
