"""Runs the loops of the bucket's work, each with its own pauses, so that a long copy delays no heartbeat."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable

from raftchat.chat.files.bucket import GiveUp, NoteLost
from raftchat.chat.files.objects import BucketObject
from raftchat.datadir import trusted_copy
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.files.bucket import ask_bucket
from raftchat.server.core.files.worker_files import WorkerFiles
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.bucket.copying import Copying
from raftchat.server.jobs.bucket.ownership import Ownership
from raftchat.server.jobs.bucket.sweeping import Sweeping

_POLL_S = 1.0
_FIRST_CLAIM_S = 5.0


class BucketWork:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._heartbeat_s = services.config.bucket_heartbeat_ms / 1000
        self._ownership = Ownership(services)
        self._last_heartbeat: tuple[str, float] = "", 0.0
        """The claim at the last heartbeat, and when the next is due."""

    async def run(self) -> None:
        """Run until cancelled. One worker of each node does this."""
        services, ownership = self._services, self._ownership
        await self._give_up_if_copied()
        steps = (
            self._heartbeat,
            self._report_losses,
            Copying(services, ownership).step,
            Sweeping(services, ownership).step,
        )
        try:
            async with asyncio.TaskGroup() as tasks:
                for step in steps:
                    tasks.create_task(self._repeat(step))
        except ExceptionGroup as errors:
            raise errors.exceptions[0] from None  # The worker has to recognize damage to the table.

    async def _give_up_if_copied(self) -> None:
        """After `raft-chat trust`, the original may still run. So nothing is changed until an administrator claims."""
        services = self._services
        await services.replica.wait_replayed()
        directory = WorkerFiles.of(services).data_dir
        while trusted_copy.exists(directory):
            try:
                await commit_change(services, GiveUp().command())
            except Problem:
                await asyncio.sleep(_POLL_S)
            else:
                trusted_copy.remove(directory)

    async def _repeat(self, step: Callable[[], Awaitable[bool]]) -> None:
        """`step` returns whether it has more to do at once."""
        pause_s = poll_s = min(_POLL_S, self._heartbeat_s / 4)
        while True:
            try:
                has_more, pause_s = await step(), poll_s
            except Problem:
                # The Raft process logs and reports a failing bucket, and health tells of a missing leader.
                has_more, pause_s = False, min(2 * pause_s, self._heartbeat_s)
            await asyncio.sleep(0 if has_more else pause_s)

    async def _heartbeat(self) -> bool:
        services = self._services
        claim, due_s = self._last_heartbeat
        if not self._ownership.leads:
            self._last_heartbeat = "", 0.0
        elif services.clock_s() >= due_s or claim != services.replica.state.bucket.use.claim:
            claim = services.replica.state.bucket.use.claim
            await self._ownership.confirm()
            # A first claim waits for the last member's restart, and should follow it soon.
            pause_s = self._heartbeat_s if claim else min(self._heartbeat_s, _FIRST_CLAIM_S)
            self._last_heartbeat = claim, services.clock_s() + pause_s
        return False

    async def _report_losses(self) -> bool:
        """Commit the objects that this node found missing or damaged, so that all nodes keep their copies."""
        services = self._services
        if not (services.is_ready and services.replica.state.files.objects):
            return False
        lost: list[BucketObject] = await ask_bucket(services, "lost", list[BucketObject])
        if lost:
            await commit_change(services, NoteLost([each[:2] for each in lost]).command())
        return bool(lost)
