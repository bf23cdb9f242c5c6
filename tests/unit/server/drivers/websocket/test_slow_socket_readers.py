"""Two hundred WebSockets that never read: each is closed with 1013 at its buffer limit, without affecting others."""

from __future__ import annotations

import contextlib
import gc
import socket
from pathlib import Path

import pytest

from raftchat.config import Config
from tests.support.server.sockets import messages, silent_reader, watching
from tests.support.server.worker import running
from tests.support.waiting import wait_for

pytestmark = pytest.mark.deep

SOCKETS = 200
MEMORY_MAX_BYTES = 16 << 20


def own_bytes() -> int:
    """RssAnon: what is resident and no file's."""
    status = Path("/proc/self/status").read_text()
    return int(status.partition("RssAnon:")[2].split()[0]) * 1024


@pytest.mark.parametrize(("burst", "size_bytes"), [(32, 8000), (1, 2000)], ids=["bursts", "one-by-one"])
def test_sockets_that_never_read_are_closed_at_their_bound_and_share_what_waits_for_them(
    tmp_path: Path, burst: int, size_bytes: int
) -> None:
    """Whatever it comes in: each thing that waits costs a socket next to nothing."""
    config = Config(socket_close_timeout_ms=1000)
    with running(tmp_path, config=config) as worker, watching(worker, max_queue=None) as stream:
        silent = [silent_reader(worker) for _ in range(SOCKETS)]
        worker.call(lambda: worker.raft.post("a", *["x" * size_bytes] * burst))
        messages(stream, burst)
        gc.collect()
        before = highest = own_bytes()
        posted_bytes = burst * size_bytes
        while worker.call(lambda: len(worker.server._hub)) > 1:
            # A queue, what the system may hold, and what of a burst was not too much yet.
            bound = config.socket_queue_max_bytes + config.socket_unsent_max_bytes + 2 * burst * size_bytes
            assert posted_bytes < bound + 100_000, "they are still served"
            worker.call(lambda: worker.raft.post("a", *["x" * size_bytes] * burst))
            posted_bytes += burst * size_bytes
            # The one that reads has everything at once, whatever waits for the others.
            messages(stream, burst)
            highest = max(highest, own_bytes())
        assert highest - before <= MEMORY_MAX_BYTES, f"{highest - before} bytes more"
        wait_for("counted", lambda: worker.raft.counters.get("sockets_lagged") == SOCKETS, 30)
        # `test_socket.py` reads what they would find: here none reads, and all are cut off.
        wait_for("gone", lambda: worker.call(lambda: len(worker.server._server.server_state.connections)) == 1, 30)
        for raw in silent:
            with contextlib.suppress(OSError):
                raw.shutdown(socket.SHUT_RDWR)
            raw.close()
        worker.post("a", "the last")
        assert messages(stream, 1) == [("a", "the last")]
