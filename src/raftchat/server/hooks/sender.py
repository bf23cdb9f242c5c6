"""Sends the messages of outgoing hooks. Runs in the first worker of each node, and acts only on the leader.

Each hook sends one message at a time, in order, and repeats it until it is taken. Progress reaches the log once a
second. So a new leader may repeat the last messages, but under the same `webhook-id`, which follows from the log.
"""

from __future__ import annotations

import asyncio
import logging
import re
from contextlib import suppress
from dataclasses import dataclass, field
from hashlib import sha256
from http import HTTPStatus

import orjson

from raftchat.chat.hooks.addresses import target_of
from raftchat.chat.hooks.commands import Delivery, Progress, report_progress
from raftchat.chat.hooks.registry import Hook, with_deliveries
from raftchat.server.access.commits import commit_change
from raftchat.server.hooks import request
from raftchat.server.hooks.status import hook_status
from raftchat.server.http.problems import Problem
from raftchat.server.services.applied import Slice
from raftchat.server.services.services import Services

log = logging.getLogger(__name__)

STEPS_PER_S = 100
"""Requests and searches of all hooks together, so that the worker stays free for the chat."""
PAUSE_MAX_S = 300
ATTEMPTS_MAX = 1000
"""Then the hook stops. That takes three and a half days."""

_SEARCHED_MAX = 100
"""Messages in one step."""
_POLL_INTERVAL_S = 0.05
_REPORT_INTERVAL_S = 1.0
_REPORTS_MAX = 20
"""In one entry, which must fit into a record."""
_UNREPORTED_MAX = 10_000
"""How far a hook's position may move without a report if nothing was sent. A new leader searches these again."""


def pause_s(attempts: int, retry_after_s: float) -> float:
    """The time until the next attempt: 1 s, 2 s, 4 s, …, or longer if the receiver asks for it."""
    return min(PAUSE_MAX_S, max(1 << min(attempts - 1, 20), retry_after_s))


def begins_with(text: str, word: str) -> bool:
    """Ignores case. `!roll` does not match `!rollback`, but `!` matches both."""
    end = r"(?!\w)" if word[-1:].isalnum() else ""
    return re.match(re.escape(word) + end, text.lstrip(), re.IGNORECASE) is not None


@dataclass(slots=True)
class _Run:
    """One hook as this leader has it, ahead of the log."""

    hook: Hook
    started_at: int
    cursor: int
    last: Delivery | None
    stopped: bool = False
    unreported: list[Delivery] = field(default_factory=list)
    task: asyncio.Task[None] | None = None


class Sender:
    def __init__(self, services: Services) -> None:
        self.node_id = 0
        """Of this node. 0: not known yet."""
        self._services = services
        self._runs: dict[int, _Run] = {}
        self._changed = asyncio.Event()
        self._step = asyncio.Lock()
        services.replica.subscribe(self._wake)

    def _wake(self, applied: Slice) -> None:
        if self._services.replica.state.hooks.outgoing:
            self._changed.set()

    async def run(self) -> None:
        """Until it is cancelled."""
        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(self._report())
            while True:
                await self._changed.wait()
                self._changed.clear()
                self._start_and_end(tasks)
                await asyncio.sleep(_POLL_INTERVAL_S)

    def _may_send(self, hook: Hook) -> bool:
        services = self._services
        leads = services.is_ready and services.link.leader.node_id == self.node_id and services.replica.replayed
        return leads and hook.id in services.replica.state.hooks.outgoing and hook_status(services, hook) == "active"

    def _is_current(self, run: _Run) -> bool:
        return run.started_at == run.hook.started_at and self._may_send(run.hook)

    def _has_backlog(self, run: _Run) -> bool:
        room = self._services.replica.state.room(run.hook.key)
        return room is not None and room.last_id > run.cursor and not run.stopped

    def _start_and_end(self, tasks: asyncio.TaskGroup) -> None:
        for run in [run for run in self._runs.values() if not self._is_current(run)]:
            del self._runs[run.hook.id]
            if run.task is not None:
                run.task.cancel()
        for hook in self._services.replica.state.hooks.outgoing.values():
            if hook.id not in self._runs and self._may_send(hook):
                self._runs[hook.id] = _Run(hook, hook.started_at, hook.cursor, max(hook.deliveries, default=None))
        for run in self._runs.values():
            if (run.task is None or run.task.done()) and self._has_backlog(run):
                run.task = tasks.create_task(self._send_backlog(run))

    async def _send_backlog(self, run: _Run) -> None:
        try:
            while self._has_backlog(run):
                async with self._step:
                    await asyncio.sleep(1 / STEPS_PER_S)
                if self._next_message(run) is None:
                    continue
                # A leader that is cut off must not send: the hook or the message may be gone.
                if not await self._services.keeps_up() or not self._is_current(run):
                    return
                if (message := self._next_message(run)) is not None:
                    await asyncio.sleep(await self._attempt(run, message))
        except Exception:
            log.exception("An outgoing hook failed", extra={"hook": run.hook.id})
            await asyncio.sleep(PAUSE_MAX_S)

    def _next_message(self, run: _Run) -> int | None:
        """Move the cursor past messages that are gone or lack the word. None if this step finds nothing to send."""
        replica, key = self._services.replica, run.hook.key
        if (room := replica.state.room(key)) is None:
            return None
        run.cursor = max(run.cursor, run.hook.cursor, room.floor - 1)
        ids = replica.reader.above(key, run.cursor, _SEARCHED_MAX, room.last_id)
        for message in ids:
            fields = replica.stored_fields(key, message)
            if fields is not None and begins_with(fields["Message"], run.hook.word):
                return message
            run.cursor = message
        if not ids:
            run.cursor = max(run.cursor, room.last_id)
        return None

    async def _attempt(self, run: _Run, message: int) -> float:
        """Returns the pause before the next attempt."""
        replica, hook, time_ms = self._services.replica, run.hook, self._services.time_ms()
        body = b'{"RoomName":%b,"Post":%b}' % (orjson.dumps(hook.room), replica.messages(hook.key, [message])[1:-1])
        # With the secret, because clusters that were started with the same flags have the same IDs.
        unique = sha256(f"{hook.secret} {replica.epoch} {message}".encode()).hexdigest()
        headers = request.signed(hook.secret, f"msg_{unique[:32]}", time_ms // 1000, body)
        answer = await request.post(target_of(hook.url), replica.state.hooks.allowed, headers, body)
        attempts = run.last.attempts + 1 if run.last is not None and run.last.message == message else 1
        run.last = Delivery(message, time_ms, attempts, answer.status, answer.error)
        run.unreported = with_deliveries(run.unreported, [run.last])
        if not answer.error:
            run.cursor = message
            return 0
        run.stopped = answer.status == HTTPStatus.GONE or attempts % ATTEMPTS_MAX == 0
        if run.stopped:
            log.warning("An outgoing hook is stopped: %s", answer.error, extra={"hook": hook.id})
        return pause_s(attempts, answer.retry_after_s)

    async def _report(self) -> None:
        while True:
            await asyncio.sleep(_REPORT_INTERVAL_S)
            self._changed.set()  # Leadership can change without an entry.
            due = [
                run for run in self._runs.values() if run.unreported or run.cursor > run.hook.cursor + _UNREPORTED_MAX
            ]
            with suppress(Problem):  # The rest is reported next time.
                for start in range(0, len(due), _REPORTS_MAX):
                    await self._commit(due[start : start + _REPORTS_MAX])

    async def _commit(self, runs: list[_Run]) -> None:
        reports = [Progress(run.hook.id, run.started_at, run.cursor, run.stopped, run.unreported) for run in runs]
        await commit_change(self._services, report_progress(reports))
        for run, report in zip(runs, reports, strict=True):
            run.unreported = [delivery for delivery in run.unreported if delivery not in report.deliveries]
