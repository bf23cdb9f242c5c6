"""Sends messages to receivers of any kind (`kind.py`). Runs in one worker of each node, and acts only on the leader.

A receiver has no queue, but a position in the log. It gets one message at a time, in order, and failures are repeated
after growing pauses. Positions reach the log once a second, so a new leader may repeat the last messages.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Awaitable, Callable, Sequence
from contextlib import AsyncExitStack, suppress
from dataclasses import dataclass, field
from functools import partial
from itertools import batched
from typing import Any
from weakref import WeakValueDictionary

from raftchat._log import LogError
from raftchat.chat.addresses import target_of
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services, leads
from raftchat.server.jobs.outgoing import request
from raftchat.server.jobs.outgoing.kind import Attempt, Kind, Post, Receiver, Report, Verdict

log = logging.getLogger(__name__)

PAUSE_MAX_S = 300
ATTEMPTS_MAX = 1000
"""Then the receiver is stopped. That takes three and a half days."""

_BURST_S = 0.014
_POLL_INTERVAL_S = 0.05
_POLL_INTERVAL_PER_RUN_S = 0.001
"""Each poll looks at all receivers. When thousands wait for a slow service, that must not fill the worker's time."""
_REPORT_INTERVAL_S = 1.0
_REPORTED_ATTEMPTS_MAX = 20
"""In one report, which must fit into a record."""


def pause_s(attempts: int, retry_after_s: float) -> float:
    """The time until the next attempt: 1 s, 2 s, 4 s, …, or longer if the receiver asks for it."""
    return min(PAUSE_MAX_S, max(1 << min(attempts - 1, 20), retry_after_s))


class Sender:
    def __init__(self, services: Services, kinds: Sequence[Kind[Any]]) -> None:
        self._services = services
        self._lanes = [_Lane(services, kind) for kind in kinds]

    async def run(self) -> None:
        """Until it is cancelled."""
        keep_running = self._services.faults.keep_running
        async with AsyncExitStack() as pools, asyncio.TaskGroup() as tasks:
            for lane in self._lanes:
                pools.callback(lane.pool.close)
                for job in lane.start(tasks):
                    tasks.create_task(keep_running(lane.doing, job))


@dataclass(slots=True)
class _Run[R: Receiver]:
    """One receiver as this leader has it, ahead of the log."""

    receiver: R
    started_at: int
    cursor: int
    last: Attempt | None
    stopped: bool = False
    unreported: list[Attempt] = field(default_factory=list)
    task: asyncio.Task[None] | None = None


class _Lane[R: Receiver]:
    """The receivers of one kind. Each kind has its own pace and connections, so its backlog delays no other."""

    def __init__(self, services: Services, kind: Kind[R]) -> None:
        self._services = services
        self._kind = kind
        self.doing = f"sending an outgoing {kind.name}"
        self._runs: dict[int, _Run[R]] = {}
        self._changed = asyncio.Event()
        self._step = asyncio.Lock()
        self._steps = 0
        self.pool = request.Pool()
        self._connections: WeakValueDictionary[str, asyncio.Semaphore] = WeakValueDictionary()
        """By origin, so that a slow server delays no other."""

    def start(self, tasks: asyncio.TaskGroup) -> list[Callable[[], Awaitable[None]]]:
        """Follow the log from now on. Returns the jobs to keep running."""

        def wake() -> None:
            subscription.posts_too = True
            self._changed.set()

        def follow(_: object) -> None:
            if self._kind.receivers():
                wake()
            else:
                subscription.posts_too = False  # A new receiver comes with a command or with a call of `wake`.

        subscription = self._services.replica.subscribe(follow, posts_too=True, recover=wake)
        return [partial(self._send, tasks), self._report, partial(self._kind.run, wake)]

    async def _send(self, tasks: asyncio.TaskGroup) -> None:
        while True:
            await self._changed.wait()
            self._changed.clear()
            self._start_and_end(tasks)
            await asyncio.sleep(max(_POLL_INTERVAL_S, len(self._runs) * _POLL_INTERVAL_PER_RUN_S))

    def _may_send(self, receiver: R) -> bool:
        kind = self._kind
        return leads(self._services) and receiver.id in kind.receivers() and kind.may_send(receiver)

    def _is_current(self, run: _Run[R]) -> bool:
        return run.started_at == run.receiver.started_at and self._may_send(run.receiver)

    def _has_backlog(self, run: _Run[R]) -> bool:
        return not run.stopped and self._kind.last_due(run.receiver) > run.cursor

    def _start_and_end(self, tasks: asyncio.TaskGroup) -> None:
        receivers = self._kind.receivers()
        for id in dict.fromkeys((*self._runs, *receivers)):
            try:
                self._start_or_end(id, receivers.get(id), tasks)
            except Exception as error:
                self._services.faults.note(self.doing, error, **{self._kind.name: id})

    def _start_or_end(self, id: int, receiver: R | None, tasks: asyncio.TaskGroup) -> None:
        if (run := self._runs.get(id)) is not None and not self._is_current(run):
            if (task := self._runs.pop(id).task) is not None:
                task.cancel()
            run = None
        if run is None and receiver is not None and self._may_send(receiver):
            self._kind.begin(receiver)
            run = self._runs[id] = _Run(
                receiver, receiver.started_at, receiver.cursor, self._kind.last_attempt(receiver)
            )
        if run is not None and (run.task is None or run.task.done()) and self._has_backlog(run):
            run.task = tasks.create_task(self._send_backlog(run))

    async def _send_backlog(self, run: _Run[R]) -> None:
        try:
            url, origin = run.receiver.url, self._kind.origin(run.receiver)
            connections = self._connections.setdefault(origin, asyncio.Semaphore(self._kind.connections_max))
            while self._has_backlog(run):
                await self._keep_pace()
                if self._next_message(run) is None:
                    continue
                async with connections:
                    await self._kind.prepare(run.receiver)
                    # A leader that is cut off must not send: the receiver or the message may be gone.
                    if not await self._services.keeps_up() or not self._is_current(run):
                        return
                    message = self._next_message(run)
                    wait_s = 0 if message is None else await self._attempt(run, url, message)
                await asyncio.sleep(wait_s)
        except Exception as error:
            self._services.faults.note(self.doing, error, **{self._kind.name: run.receiver.id})
            await asyncio.sleep(PAUSE_MAX_S)

    async def _keep_pace(self) -> None:
        """A fast kind steps in bursts, whose requests share one round of heartbeats."""
        per_burst = max(1, round(self._kind.steps_per_s * _BURST_S))
        async with self._step:
            self._steps += 1
            if self._steps % per_burst == 0:
                await asyncio.sleep(per_burst / self._kind.steps_per_s)

    def _next_message(self, run: _Run[R]) -> int | None:
        """None if this step finds nothing to send."""
        run.cursor, message = self._kind.search(run.receiver, max(run.cursor, run.receiver.cursor))
        return message

    async def _attempt(self, run: _Run[R], url: str, message: int) -> float:
        """Returns the pause before the next attempt."""
        kind, time_ms = self._kind, self._services.time_ms()
        try:
            headers, body = kind.request(run.receiver, message, time_ms)
        except LogError, OSError:
            raise  # It can be sent once the file is repaired.
        except Exception as error:
            # A repeat would fail in the same way, and hold up the messages behind it.
            self._services.faults.note(self.doing, error, **{kind.name: run.receiver.id})
            self._record(run, Attempt(message, time_ms, 1, 0, "It was skipped after an internal error."))
            run.cursor = max(run.cursor, message)
            return 0
        try:
            answer, verdict = await kind.exchange(run.receiver, message, self._post_to(url), headers, body)
        except request.Outdated:
            return 0  # The next step chooses and writes the request anew, and finds the connection ready.
        attempts = run.last.attempts + 1 if run.last is not None and run.last.message == message else 1
        self._record(run, Attempt(message, time_ms, attempts, answer.status, answer.error))
        if verdict is Verdict.NEXT:
            run.cursor = max(run.cursor, message)
            return 0
        run.stopped = verdict is Verdict.STOP or (kind.gives_up and attempts % ATTEMPTS_MAX == 0)
        if run.stopped and kind.warns_of_stops:
            log.warning("An outgoing %s is stopped: %s", kind.name, answer.error, extra={kind.name: run.receiver.id})
        return min(pause_s(attempts, answer.retry_after_s), max(kind.pause_max_s(attempts), answer.retry_after_s))

    def _post_to(self, url: str) -> Post:
        """Return the `Post` of one attempt, whose first request was just written.

        That request raises Outdated if a command, such as a deletion, is applied while a slow server is connected to.
        """
        kind, replica = self._kind, self._services.replica
        written_at: int | None = replica.state.rare_commands

        async def post(headers: request.Headers, body: bytes) -> request.Answer:
            nonlocal written_at
            commands, written_at = written_at, None
            return await request.post(
                *(self._services.config, target_of(url), kind.allowed(), headers, body),
                reads_reason=kind.reads_reasons,
                reads_body=kind.reads_bodies,
                pool=self.pool,
                keeps_connection=kind.keeps_connections,
                is_outdated=lambda: commands not in (None, replica.state.rare_commands),
            )

        return post

    @staticmethod
    def _record(run: _Run[R], attempt: Attempt) -> None:
        earlier = [each for each in run.unreported if each.message != attempt.message]
        run.last, run.unreported = attempt, [*earlier, attempt][-_REPORTED_ATTEMPTS_MAX:]

    async def _report(self) -> None:
        while True:
            await asyncio.sleep(_REPORT_INTERVAL_S)
            self._changed.set()  # Leadership can change, and a message become due, without an entry.
            unreported_max = self._kind.unreported_max
            due = [r for r in self._runs.values() if r.unreported or r.cursor > r.receiver.cursor + unreported_max]
            with suppress(Problem):  # The rest is reported next time.
                for batch in batched(due, self._kind.reports_max, strict=False):
                    await self._commit(batch)

    async def _commit(self, runs: Sequence[_Run[R]]) -> None:
        reports = [Report(run.receiver.id, run.started_at, run.cursor, run.stopped, run.unreported) for run in runs]
        for command in (*self._kind.before_report(reports), self._kind.report(reports)):
            await commit_change(self._services, command)
        self._kind.after_report(reports)
        for run, report in zip(runs, reports, strict=True):
            run.unreported = [attempt for attempt in run.unreported if attempt not in report.attempts]
