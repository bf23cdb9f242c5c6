"""HTTP clients that do not read large responses are disconnected, by time and by size. Other clients are not."""

from __future__ import annotations

import contextlib
import socket
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from raftchat.config import MIB, Config
from tests.support.server.worker import Worker, read_answer, running
from tests.support.waiting import wait_for

PAGE_BYTES = 4 * MIB
REQUEST = b"GET /rooms/a?limit=1000 HTTP/1.1\r\nHost: x\r\n\r\n"


@contextlib.contextmanager
def with_much_to_read(tmp_path: Path, config: Config) -> Iterator[Worker]:
    with running(tmp_path, config=config, segment_size_bytes=8 * MIB) as worker:
        worker.call(lambda: worker.raft.post("a", *["x" * 32_000] * (PAGE_BYTES // 32_000 + 1)))
        yield worker


def asking(worker: Worker) -> socket.socket:
    client = socket.socket()
    client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    client.settimeout(15)
    client.connect(("127.0.0.1", worker.port))
    client.sendall(REQUEST)
    return client


def waiting_bytes(worker: Worker) -> list[int]:
    """For each connection."""
    return worker.call(
        lambda: [c.transport.get_write_buffer_size() for c in worker.server._server.server_state.connections]
    )


@pytest.mark.slow
def test_a_client_that_does_not_read_its_answer_is_cut_off_and_a_slow_one_is_not(tmp_path: Path) -> None:
    with with_much_to_read(tmp_path, Config(unread_timeout_ms=1500)) as worker:
        silent, slow = asking(worker), asking(worker)
        wait_for("answers", lambda: len(waiting_bytes(worker)) == 2 and min(waiting_bytes(worker)) > MIB)
        began, got = time.monotonic(), 0
        while chunk := slow.recv(64 * 1024):
            got += len(chunk)
            if got > PAGE_BYTES:
                break
            # Twice as long as one may stand still.
            time.sleep(max(0.0, began + 3 * got / PAGE_BYTES - time.monotonic()))
        assert got > PAGE_BYTES
        wait_for("the other one's end", lambda: waiting_bytes(worker) == [0])
        wait_for("counted", lambda: worker.raft.counters.get("answers_unread") == 1)
        silent.close()
        slow.close()


@pytest.mark.slow
def test_what_waits_for_clients_that_do_not_read_is_bounded_for_all_together(tmp_path: Path) -> None:
    config = Config(unread_max_bytes=16 * MIB)
    with with_much_to_read(tmp_path, config) as worker:
        silent = []
        for _ in range(20):
            silent.append(asking(worker))
            wait_for("an answer", lambda: worker.call(lambda: worker.server._services.counters.pages) == len(silent))
            assert sum(waiting_bytes(worker)) <= config.unread_max_bytes
        assert len(waiting_bytes(worker)) >= 2, "no more are cut off than have to"
        with asking(worker) as client:
            assert len(read_answer(client)) > PAGE_BYTES
        for client in silent:
            client.close()
