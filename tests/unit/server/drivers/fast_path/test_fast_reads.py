"""The fast path for reads: identical requests in one round are answered together, exactly as each would be alone."""

from __future__ import annotations

import re
import socket
import struct
import threading
import time
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import Any

import pytest

from raftchat import _log
from raftchat.ipc import frames
from raftchat.server.core.views.pages import PageRequest, Pages
from tests.support.server.changes import revocation
from tests.support.server.fake_raft import FakeRaft, record
from tests.support.server.people import FAST, member
from tests.support.server.worker import Worker, read_answer, running
from tests.support.waiting import wait_for

PATHS = ["/rooms/long", "/rooms/long?limit=3&before=40", "/rooms/nothing"]


@pytest.fixture
def worker(tmp_path: Path) -> Iterator[Worker]:
    def before(raft: FakeRaft) -> None:
        for n in range(150):
            raft.append(record("long", str(n)))

    with running(tmp_path, config=FAST, prepare=before) as worker:
        yield worker


class Reader:
    """A connection that has asked before: what it asks again is recognised."""

    def __init__(self, worker: Worker, path: str, *fields: str) -> None:
        self.request = "\r\n".join([f"GET {path} HTTP/1.1", "Host: x", *fields, "", ""]).encode()
        self.connection = socket.create_connection(("127.0.0.1", worker.port), timeout=10)
        for _ in range(2):
            self.ask()
            self.before = self.answer()

    def ask(self) -> None:
        self.connection.sendall(self.request)

    def answer(self) -> bytes:
        return re.sub(rb"\r\ndate: [^\r]*", b"", read_answer(self.connection))


def in_one_turn(worker: Worker, readers: Iterable[Reader]) -> None:
    """They ask, and all of it is there when the loop looks at its sockets."""
    held, go = threading.Event(), threading.Event()

    def hold() -> None:
        held.set()
        assert go.wait(10)

    holding = threading.Thread(target=worker.call, args=(hold,))
    holding.start()
    assert held.wait(10)
    for reader in readers:
        reader.ask()
    time.sleep(0.05)
    go.set()
    holding.join()


def hold_round(worker: Worker, readers: Sequence[Reader]) -> None:
    """They ask, and their round is under way until the test ends it. Later ones are answered as ever."""
    worker.raft.answer_reads = False
    in_one_turn(worker, readers)
    wait_for(
        "all in a round", lambda: worker.call(lambda: len(worker.server._link.read_rounds._in_flight)) == len(readers)
    )
    worker.raft.answer_reads = True


@pytest.fixture
def rendered(monkeypatch: pytest.MonkeyPatch) -> Counter[int]:
    """Page limit → how often such a page was asked for."""
    found: Counter[int] = Counter()
    plain = Pages.render

    def counted(self: Pages, request: PageRequest, session: Any) -> tuple[bytes, bytes]:
        found[request.limit] += 1
        return plain(self, request, session)

    monkeypatch.setattr(Pages, "render", counted)
    return found


def test_who_asks_the_same_in_one_round_is_answered_with_one_page(worker: Worker, rendered: Counter[int]) -> None:
    readers = [Reader(worker, path) for path in PATHS for _ in range(7)]
    pages = worker.call(lambda: worker.server._services.counters.pages)
    rendered.clear()
    reads = worker.raft.reads
    in_one_turn(worker, readers)
    for reader in readers:
        assert reader.answer() == reader.before
    assert worker.raft.reads == reads + 1
    assert rendered == {100: 2, 3: 1}, "one for each path"
    assert worker.call(lambda: worker.server._services.counters.pages) == pages + len(readers)


def test_a_page_is_that_of_the_moment_it_is_answered(worker: Worker) -> None:
    readers = [Reader(worker, "/rooms/long?limit=1") for _ in range(3)]

    def append_quietly() -> None:
        worker.raft.append(record("long", "committed elsewhere"))
        worker.raft.committed = worker.raft.log.last_index
        worker.raft.reads = 0

    worker.call(append_quietly)
    in_one_turn(worker, readers)
    wait_for("they wait", lambda: worker.call(lambda: len(worker.server._replica._waiting)) == 3)
    worker.call(worker.raft.commit)
    for reader in readers:
        assert b"committed elsewhere" in reader.answer()
    assert worker.raft.reads == 1, "the round that they had is enough"


def test_one_who_leaves_and_one_with_more_to_ask_disturb_nobody(worker: Worker) -> None:
    readers = [Reader(worker, PATHS[0]) for _ in range(4)]
    gone, busy, *others = readers
    hold_round(worker, readers)
    # Not only closed for writing: reset.
    gone.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    gone.connection.close()
    lost = [read for _, read in worker.call(lambda: worker.server._link.read_rounds._in_flight.copy())]
    wait_for("a reader is gone", lambda: any(read.disconnected for read in lost))
    busy.connection.sendall(b"GET /rooms/nothing HTTP/1.1\r\nHost: x\r\n\r\n")
    time.sleep(0.05)
    worker.call(lambda: worker.raft.send(frames.encode_read_at(worker.server._link.rounds, 1)))
    for reader in others:
        assert reader.answer() == reader.before
    answer = b""
    while not answer.endswith(b"\r\n\r\n[]"):
        answer += busy.connection.recv(65536)
    assert re.sub(rb"\r\ndate: [^\r]*", b"", answer).startswith(busy.before + b"HTTP/1.1 200 OK\r\n")
    others[0].ask()
    assert others[0].answer() == others[0].before


def test_readers_whose_token_ends_meanwhile_get_nothing(worker: Worker) -> None:
    token = member(worker, "alice")
    fields = [f"Authorization: Bearer {token}"]
    readers = [Reader(worker, PATHS[0], *fields) for _ in range(3)]
    assert readers[0].before.startswith(b"HTTP/1.1 200 ")
    end = _log.pack(*revocation(worker, token))
    hold_round(worker, readers)

    def end_both() -> None:
        worker.raft.append(end)
        worker.raft.commit()
        worker.raft.send(frames.encode_read_at(worker.server._link.rounds, worker.raft.committed))

    worker.call(end_both)
    for reader in readers:
        answer = reader.answer()
        assert answer.startswith(b"HTTP/1.1 401 "), answer
        assert b"token_invalid" in answer


def test_a_round_that_fails_is_told_to_each(worker: Worker) -> None:
    readers = [Reader(worker, PATHS[0]) for _ in range(3)]
    worker.raft.leaderless_reads = True
    in_one_turn(worker, readers)
    for reader in readers:
        answer = reader.answer()
        assert answer.startswith(b"HTTP/1.1 503 ")
        assert b"no_leader" in answer


def test_a_token_that_is_no_longer_known_is_refused_without_a_second_round(worker: Worker) -> None:
    token = member(worker, "alice")
    reader = Reader(worker, PATHS[0], f"Authorization: Bearer {token}")
    end = _log.pack(*revocation(worker, token))
    worker.call(lambda: (worker.raft.append(end), worker.raft.commit()))
    wait_for("it ended", lambda: worker.call(lambda: worker.server._replica.applied_index) == worker.raft.committed)
    reads = worker.raft.reads
    reader.ask()
    assert reader.answer().startswith(b"HTTP/1.1 401 ")
    assert worker.raft.reads == reads + 1
