"""Answers the workers' requests about files (`ipc/file_requests.py`) in the event loop. Threads do all the I/O."""

from __future__ import annotations

import asyncio
import logging
import time
from collections import defaultdict
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from math import inf
from typing import Any, TypeVar

from raftchat.config import Config
from raftchat.datadir.errors import DISK_FULL
from raftchat.ipc.file_requests import Holding
from raftchat.ipc.frames import Accepted, Refusal
from raftchat.node.driver import Driver
from raftchat.node.files.local import LocalFiles
from raftchat.node.files.majority import Majority
from raftchat.node.files.members import Members
from raftchat.node.maintenance_thread import boot_ms
from raftchat.peers.file_transfer import FAILURES, FileServer
from raftchat.raft import Raft

log = logging.getLogger(__name__)

T = TypeVar("T")

_THREADS = 32
_ASK_INTERVAL_MS = 250
_ANY_PEER = 0


class FileService:
    def __init__(
        self, config: Config, data_dir: str, raft: Raft, driver: Driver, members: Members, wake: Callable[[], None]
    ) -> None:
        """`wake()` asks for a turn of the driver."""
        self._config = config
        self._raft = raft
        self._driver = driver
        self._members = members
        self._wake = wake
        self._loop = asyncio.get_running_loop()
        self.local = LocalFiles(config, data_dir, members, lambda: raft.commit_index, self._confirm)
        self.server = FileServer(self.local, config.transfer_timeout_ms / 1000)
        self._threads: dict[int, ThreadPoolExecutor] = defaultdict(lambda: ThreadPoolExecutor(_THREADS, "files"))
        """By member, so that a hung one blocks only the requests to itself."""
        self._tasks: set[asyncio.Task[None]] = set()

    def ask(self, request: dict[str, Any], reply: Callable[[Holding, bytes], None]) -> None:
        """`reply` is called once."""

        async def run() -> None:
            try:
                reply(*await self._answer(request))
            except (OSError, ValueError) as error:
                log.error("A request about files failed: %s", error)
                reply(Holding.DISK_FULL if getattr(error, "errno", None) in DISK_FULL else Holding.FAILED, b"")

        task = self._loop.create_task(run())
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def _answer(self, request: dict[str, Any]) -> tuple[Holding, bytes]:
        match request:
            case {"Want": "keep", "Hashes": digests, "New": new}:
                for digest, temporary in new.items():
                    await self._in_thread(self._raft.node_id, self.local.place, temporary, digest)
                return await self._on_majority(digests), b""
            case {"Want": "piece", "Hash": digest}:
                self.local.inventory.recheck(digest)
                self.local.wake()
                self.local.puller.fetch(digest)
                return await self._in_thread(_ANY_PEER, self.local.puller.piece, request)
            case {"Want": "check", "Hash": digest}:
                await self._in_thread(_ANY_PEER, self.local.check, digest)
                return Holding.STORED, b""
            case {"Want": "scrub", "Hash": digest}:
                self._threads[_ANY_PEER].submit(self.local.scrub, digest)
                return Holding.STORED, b""
            case {"Want": "spare", "Node": node}:
                return await self._can_remove(node), b""
        raise ValueError("an unknown request")

    def _in_thread(self, member: int, function: Callable[..., T], *arguments: Any) -> asyncio.Future[T]:
        return self._loop.run_in_executor(self._threads[member], function, *arguments)

    async def _on_majority(self, digests: Sequence[str]) -> Holding:
        majority, answered = Majority(self._config, boot_ms()), asyncio.Event()

        async def keep_asking(member: int) -> None:
            while True:
                asked_ms = boot_ms()
                majority.answered(member, await self._in_thread(member, self._keep, member, digests), asked_ms)
                answered.set()
                await asyncio.sleep(max(0.0, asked_ms + _ASK_INTERVAL_MS - boot_ms()) / 1000)

        tasks = [self._loop.create_task(keep_asking(member)) for member in self._raft.possible_members]
        try:
            while (outcome := majority.outcome(self._raft.membership.voters, boot_ms())) is Holding.FETCHING:
                answered.clear()
                with suppress(TimeoutError):
                    await asyncio.wait_for(answered.wait(), _ASK_INTERVAL_MS / 1000)
            return outcome
        finally:
            for task in tasks:
                task.cancel()

    def _keep(self, member: int, digests: Sequence[str]) -> Holding:
        try:
            if member == self._raft.node_id:
                return self.local.keep(digests, _ANY_PEER)
            with self._members.ask(member, {"Want": "keep", "Hashes": digests}) as answer:
                return answer.holding()
        except FAILURES:
            return Holding.FAILED

    async def _can_remove(self, leaving: int) -> Holding:
        """FETCHING if too many of the other voters lack more files than `leaving`.

        Files that are lost everywhere, and members that do not answer, must not block a removal for ever.
        """
        index, staying = self._raft.commit_index, self._raft.membership.voters.keys() - {leaving}
        asked = (self._in_thread(member, self._missing, member, index) for member in (leaving, *staying))
        own, *others = await asyncio.gather(*asked)
        behind = sum(own is not None and missing is not None and missing > own for missing in others)
        return Holding.FETCHING if behind and 2 * behind >= len(staying) else Holding.STORED

    def _missing(self, member: int, index: int) -> float | None:
        """How many files a member lacks as of an entry; inf if it is not that far, None if it does not answer."""
        until_ms = boot_ms() + self._config.leader_wait_max_ms
        while boot_ms() < until_ms:
            status = self.local.status()
            if member != self._raft.node_id:
                try:
                    with self._members.ask(member, {"Want": "status"}) as answer:
                        status = {name: answer.number(name) for name in ("CheckedIndex", "Missing")}
                except FAILURES:
                    return None
            if (status["CheckedIndex"] or 0) >= index:
                return int(status["Missing"] or 0)
            time.sleep(_ASK_INTERVAL_MS / 1000)
        return inf

    # A client of the driver, for the read index that comes before deleting

    def _confirm(self) -> None:
        def read() -> None:
            self._driver.read(self, int(boot_ms()))
            self._wake()

        self._loop.call_soon_threadsafe(read)

    def read_at(self, context: int, index: int) -> None:
        if index:
            self.local.inventory.confirmed(context, index)
            self.local.wake()

    def accepted(self, accepted: Accepted) -> None:
        raise AssertionError("the file service proposes nothing")

    def refused(self, batch: int, reason: Refusal) -> None:
        raise AssertionError("the file service proposes nothing")
