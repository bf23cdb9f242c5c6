"""Changes the state while a request waits, to test the checks that must be made again after the wait.

    with during(worker, Wait.HASHING, changes.closing()):
        answer = register(worker, "eve")

The change is made in the worker's own loop when the request gets to the wait, so no test needs a thread or a sleep.
`changes.py` has the usual changes.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Sequence
from enum import Enum, auto
from typing import Any

import pytest
from uvicorn.protocols.http.httptools_impl import RequestResponseCycle

from raftchat import _log
from raftchat.chat.commands import Command
from raftchat.server.core.files.reading import FileReader
from raftchat.server.core.http.passwords import Passwords
from raftchat.server.core.services.applying.replica import Replica
from raftchat.server.core.services.read_queue import ReadQueue
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.core.views.unread import UnreadCounts
from tests.support.server.worker import Worker


class Wait(Enum):
    BODY = auto()
    """For a body or an upload. A post on the fast path has its whole body before it begins."""
    READ_ROUND = auto()
    """For the leader to confirm its commit index."""
    APPLYING = auto()
    """For this worker to apply the index that a read round gave it, or the next one as its `min_index`."""
    HASHING = auto()
    """For a password to be hashed or verified."""
    STORING = auto()
    """For a majority to keep a file."""
    FILE_PIECE = auto()
    """For a piece of a download."""
    READ_QUEUE = auto()
    """For the result of a list or a search, which was read before the change."""
    TIME_SLICE = auto()
    """For the next time slice of a long computation outside the read queues."""
    COUNTING = auto()
    """For a room's unread messages to be counted."""
    COMMIT = auto()
    """For its commit. The change is just ahead of it in the log, so only the chat state can refuse it."""
    ANSWER = auto()
    """For its commit. The change is just behind it in the log, and is applied before the request continues."""


class Interruption:
    def __init__(self, worker: Worker, commands: Sequence[Command], skip: int) -> None:
        self._worker, self._raft, self._commands, self._skip = worker, worker.raft, commands, skip
        self._indexes: list[int] = []

    @property
    def entries_after(self) -> int:
        """How many entries follow the change. None do if the worker itself refused the request."""
        return self._raft.log.last_index - self._indexes[-1]

    def _is_due(self) -> bool:
        self._skip -= 1
        return self._skip == -1

    def _append(self) -> None:
        self._indexes = [self._raft.append(_log.pack(*command), self._raft.time_ms)[0] for command in self._commands]

    def install(self, wait: Wait, patch: pytest.MonkeyPatch) -> None:
        match wait:
            case Wait.READ_ROUND:
                self._at_read_round(patch)
            case Wait.APPLYING:
                self._at_applying(patch)
            case Wait.COMMIT | Wait.ANSWER:
                self._at_proposal(patch, ahead=wait is Wait.COMMIT)
            case _:
                owner, name = {
                    Wait.BODY: (RequestResponseCycle, "receive"),
                    Wait.HASHING: (Passwords, "_run"),
                    Wait.STORING: (self._worker.server._link, "files"),
                    Wait.FILE_PIECE: (FileReader, "read"),
                    Wait.READ_QUEUE: (ReadQueue, "run"),
                    Wait.TIME_SLICE: (TimeSlices, "pause_if_due"),
                    Wait.COUNTING: (UnreadCounts, "count"),
                }[wait]
                self._before_return(patch, owner, name)

    def _before_return(self, patch: pytest.MonkeyPatch, owner: Any, name: str) -> None:
        """The coroutine returns only when the worker has applied the change."""
        original = getattr(owner, name)

        async def interrupted(*arguments: Any, **keywords: Any) -> Any:
            result = await original(*arguments, **keywords)
            if self._is_due():
                self._append()
                self._raft.commit()
                await self._worker.server._replica.wait_applied(self._indexes[-1])
            return result

        patch.setattr(owner, name, interrupted)

    def _at_read_round(self, patch: pytest.MonkeyPatch) -> None:
        raft, read = self._raft, self._raft._read

        def interrupted(context: int) -> None:
            if self._is_due():
                self._append()
                raft.commit()
            read(context)

        patch.setattr(raft, "_read", interrupted)

    def _at_applying(self, patch: pytest.MonkeyPatch) -> None:
        """The change is committed at once, but the worker learns that only when a request waits for it."""
        raft, wait_applied = self._raft, Replica.wait_applied
        self._append()
        raft.committed = raft.log.last_index

        async def interrupted(replica: Replica, index: int) -> None:
            if index >= self._indexes[0]:
                raft.commit()
            await wait_applied(replica, index)

        patch.setattr(Replica, "wait_applied", interrupted)

    def _at_proposal(self, patch: pytest.MonkeyPatch, *, ahead: bool) -> None:
        raft, propose = self._raft, self._raft._propose

        def interrupted(batch: int, records: memoryview) -> None:
            if not self._is_due():
                propose(batch, records)
            elif ahead:
                self._append()
                propose(batch, records)
            else:
                raft.commit_at_once = False
                propose(batch, records)
                raft.commit_at_once = True
                self._append()
                raft.commit()

        patch.setattr(raft, "_propose", interrupted)

    def verify(self) -> None:
        assert self._indexes, "no request got to that wait"
        replica = self._worker.server._replica
        assert replica.applied_index >= self._indexes[-1], "the request did not wait for the change"
        assert not any(map(replica.state.refusal, self._indexes)), "the change was refused"


@contextlib.contextmanager
def during(worker: Worker, wait: Wait, *commands: Command, skip: int = 0) -> Iterator[Interruption]:
    """Commit the commands, as another node would, when a request of the block gets to that wait. Fails if none does.

    `skip`: how many such waits pass first.
    """
    interruption = Interruption(worker, commands, skip)
    with pytest.MonkeyPatch.context() as patch:
        worker.call(lambda: interruption.install(wait, patch))
        yield interruption
    worker.call(interruption.verify)
