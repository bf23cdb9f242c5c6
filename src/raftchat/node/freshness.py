"""Answers a backup's question whether this node is up to date (`datadir/freshness.py`), as a linearizable read does."""

from __future__ import annotations

import asyncio
import logging
import socket
from collections.abc import Callable
from contextlib import suppress

from raftchat.datadir.freshness import FRESH, WAIT_S, address
from raftchat.ipc.frames import Accepted, Refusal
from raftchat.node.driver import Driver
from raftchat.raft import Raft

log = logging.getLogger(__name__)

_POLL_S = 0.05


async def answer_backups(data_dir: str, raft: Raft, driver: Driver, wake: Callable[[], None]) -> None:
    """Runs until it is cancelled. It takes one connection at a time, so other users cannot use up its descriptors."""
    try:
        with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM | socket.SOCK_NONBLOCK) as listener:
            listener.bind(address(data_dir))
            listener.listen()
            while True:
                connection, _ = await asyncio.get_running_loop().sock_accept(listener)
                with connection, suppress(OSError):  # The time is up, or the backup has gone.
                    if await asyncio.wait_for(_catch_up(raft, driver, wake), WAIT_S):
                        connection.send(FRESH)
    except OSError as error:
        log.warning("Backups cannot ask this node whether it is up to date", extra={"error": str(error)})


async def _catch_up(raft: Raft, driver: Driver, wake: Callable[[], None]) -> bool:
    """Wait for the leader's commit index. False: no leader confirmed one."""
    driver.read(read := _Read(), 0)
    wake()
    while read.index is None or raft.commit_index < read.index:  # noqa: ASYNC110  An event would cost every commit.
        await asyncio.sleep(_POLL_S)
    return read.index > 0


class _Read:
    """A client of the driver that waits for one read index."""

    index: int | None = None

    def read_at(self, context: int, index: int) -> None:
        self.index = index

    def accepted(self, accepted: Accepted) -> None:
        raise AssertionError("a read proposes nothing")

    def refused(self, batch: int, reason: Refusal) -> None:
        raise AssertionError("a read proposes nothing")
