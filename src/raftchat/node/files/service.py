"""Answers the workers' requests about files (`ipc/file_requests.py`) in the event loop. Threads do all the I/O."""

from __future__ import annotations

import asyncio
import logging
import time
from collections import defaultdict
from collections.abc import Awaitable, Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any

from raftchat.chat.files.objects import BucketObject
from raftchat.config import Config
from raftchat.datadir.errors import DISK_FULL
from raftchat.ipc.cluster_time import boot_ms
from raftchat.ipc.file_requests import Holding
from raftchat.ipc.frames import Accepted, Refusal
from raftchat.node.driver import Driver
from raftchat.node.files.local import LocalFiles
from raftchat.node.files.majority import Majority
from raftchat.node.files.members import Members, NotConnected
from raftchat.node.files.membership_rules import why_not_leave
from raftchat.peers.file_transfer import FAILURES, FileServer
from raftchat.raft import Raft

if TYPE_CHECKING:
    from raftchat.node.files.bucket import NodeBucket

log = logging.getLogger(__name__)


_THREADS = 32
_ASK_INTERVAL_MS = 250
_ANY_PEER = 0

_Source = Callable[[], Awaitable[tuple[Holding, bytes]]]


async def _either(first: _Source, second: _Source) -> tuple[Holding, bytes]:
    """Return the piece of the first source that has it. It is NOWHERE only if both say so."""
    of_first, data = await first()
    if of_first is Holding.STORED:
        return of_first, data
    of_second, data = await second()
    return min(of_first, of_second), data


class FileService:
    def __init__(
        self,
        config: Config,
        data_dir: str,
        epoch: int,
        raft: Raft,
        driver: Driver,
        members: Members,
        wake: Callable[[], None],
    ) -> None:
        """`wake()` asks for an iteration of the driver."""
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
        self.bucket: NodeBucket | None = None
        if config.files_bucket:
            from raftchat.node.files import bucket  # Imported late: its libraries need 10 MB.

            self.bucket = bucket.NodeBucket(config, self.local, lambda: raft.commit_index, epoch)
            self.local.shrink_cache, self.local.puller.from_bucket = self.bucket.round, self.bucket.fetch_missing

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
                if new:
                    await self._in_thread(self._raft.node_id, self.local.place, new)
                return await self._on_majority(digests), b""
            case {"Want": "piece", "Hash": digest, "Offset": start, "Size": size_bytes, "Object": known}:
                return await self._offloaded_piece(BucketObject(*known), range(start, start + size_bytes))
            case {"Want": "piece", "Hash": digest, "Offset": start, "Size": size_bytes}:
                return await self._missing_piece(digest, range(start, start + size_bytes))
            case {"Want": "check", "Object": known}:
                if self.bucket is not None:
                    await self.bucket.check(BucketObject(*known))
                return Holding.STORED, b""
            case {"Want": "bucket"} if self.bucket is not None:
                return await self.bucket.answer(request)
            case {"Want": "check", "Hash": digest}:
                await self._in_thread(_ANY_PEER, self.local.check, digest)
                return Holding.STORED, b""
            case {"Want": "spare", "Node": node}:
                reason = await self._why_not_leave(node)
                return Holding.FETCHING if reason else Holding.STORED, reason.encode()
            case {"Want": "complete", "Node": node}:
                answer = await self._in_thread(node, self._is_complete, node, self._raft.commit_index)
                return Holding.FETCHING if answer is False else Holding.STORED, b""
        raise ValueError("an unknown request")

    async def _missing_piece(self, digest: str, part: range) -> tuple[Holding, bytes]:
        self.local.inventory.recheck(digest)
        self.local.wake()
        self.local.puller.fetch(digest)
        of_peers = partial(self._piece_of_peers, digest, part)
        return await (_either(of_peers, partial(self.bucket.piece, digest, None, part)) if self.bucket else of_peers())

    async def _offloaded_piece(self, known: BucketObject, part: range) -> tuple[Holding, bytes]:
        of_peers = partial(self._piece_of_peers, known.digest, part)
        if self.bucket is None:
            holding, data = await of_peers()
            return min(holding, Holding.FAILED), data
        of_bucket = partial(self.bucket.piece, known.digest, known, part)
        return await _either(
            *((of_peers, of_bucket) if known.digest in self.bucket.suspects else (of_bucket, of_peers))
        )

    def _piece_of_peers(self, digest: str, part: range) -> asyncio.Future[tuple[Holding, bytes]]:
        request = {"Want": "piece", "Hash": digest, "Offset": part.start, "Size": len(part)}
        return self._in_thread(_ANY_PEER, self.local.puller.piece, request)

    def _in_thread[T](self, member: int, function: Callable[..., T], *arguments: Any) -> asyncio.Future[T]:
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

    async def _why_not_leave(self, leaving: int) -> str:
        index, membership = self._raft.commit_index, self._raft.membership
        if leaving not in membership:
            return ""  # The leader refuses that.
        members = list({leaving, *membership.voters})
        answers = await asyncio.gather(*(self._in_thread(each, self._is_complete, each, index) for each in members))
        return why_not_leave(leaving, dict(zip(members, answers, strict=True)), is_voter=leaving in membership.voters)

    def _is_complete(self, member: int, index: int) -> bool | None:
        """Whether a member has the files of the entries up to `index`, or soon has; None if it is down."""
        until_ms = boot_ms() + self._config.leader_wait_max_ms
        try:
            while self._complete_index(member) < index:
                if boot_ms() >= until_ms:
                    return False
                time.sleep(_ASK_INTERVAL_MS / 1000)
        except NotConnected:
            return None
        except FAILURES:
            return False
        return True

    def _complete_index(self, member: int) -> int:
        if member == self._raft.node_id:
            return self.local.inventory.complete_index
        with self._members.ask(member, {"Want": "status"}) as answer:
            return answer.number("CompleteIndex") or 0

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
