"""Logs the results of the last requests to each incoming hook. The log is only in memory, so it costs no entries.

Each worker counts the requests that it answers, and sends its counts to all others. Workers also repeat the counts that
they know, so a node that was restarted or cut off catches up.

All who see a hook see its log. So a row has only our own words: nothing of a payload, and no secret.
"""

from __future__ import annotations

from collections.abc import Iterable
from itertools import count
from typing import Any, Literal, NamedTuple

from msgspec import ValidationError, convert, to_builtins

from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services

ROWS_MAX = 20
LOGS_MAX = 5000
"""The number of `WorkerLog`s that a worker keeps. Beyond it, the one with the oldest last request is dropped."""
REPEAT_S = 5
_REPEATED_MAX = 50
"""The number of `WorkerLog`s that a worker repeats at a time."""
_SIGNAL = "hook requests"

Result = Literal["posted", "repeated", "skipped", "refused"]


class Row(NamedTuple):
    """The requests that had the same result and detail."""

    result: Result
    detail: str
    time_ms: int
    """The time of the last one."""
    times: int


class WorkerLog(NamedTuple):
    """The requests to one hook that one worker has answered."""

    hook: int
    worker: str
    version: int
    """Grows with each request, so that a late copy does not replace a newer one."""
    rows: list[Row]
    """Oldest first."""


class RequestLogs(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._logs: dict[int, dict[str, WorkerLog]] = {}
        """By hook and worker."""
        self._unsent: dict[int, WorkerLog | None] = {}
        """By the hooks that had a request in this second. A sender in a loop must not flood the other nodes."""
        self._to_repeat: list[WorkerLog] = []
        self._versions, self._ticks = count(1), count(1)
        services.signals.on(_SIGNAL, self._on_signal, list)

    def rows(self, hook: int) -> list[Row]:
        """Return the hook's log, from all workers, oldest first."""
        return _merged(row for log in self._logs.get(hook, {}).values() for row in log.rows)

    def note(self, hook: int, result: Result, detail: str) -> None:
        """Add a request that this worker has answered."""
        worker, row = self._services.signals.worker, Row(result, detail, self._services.time_ms(), 1)
        before = self._logs.get(hook, {}).get(worker)
        log = WorkerLog(hook, worker, next(self._versions), _merged([*(before.rows if before else ()), row]))
        self._store_newer([log])
        if hook in self._unsent:
            self._unsent[hook] = log
        else:
            self._unsent[hook] = None
            self._send([log])

    def tick(self) -> None:
        unsent, self._unsent = self._unsent, {}
        for log in filter(None, unsent.values()):
            self._send([log])
        if next(self._ticks) % REPEAT_S == 0 and self._logs:
            self._repeat()

    def _repeat(self) -> None:
        """Send the next of the known logs. A round begins with the newest, and forgets those of removed hooks."""
        if not self._to_repeat:
            hooks = self._services.replica.state.hooks.by_id
            self._logs = {hook: logs for hook, logs in self._logs.items() if hook in hooks}
            self._to_repeat = self._newest_first()
        logs, self._to_repeat = self._to_repeat[:_REPEATED_MAX], self._to_repeat[_REPEATED_MAX:]
        self._send(logs)

    def _send(self, logs: list[WorkerLog]) -> None:
        self._services.signals.send(_SIGNAL, to_builtins(logs))

    def _on_signal(self, sent: list[Any]) -> None:
        try:
            logs = convert(sent, list[WorkerLog])
        except ValidationError:
            return  # A newer version may have more results.
        self._store_newer(logs)

    def _store_newer(self, logs: list[WorkerLog]) -> None:
        """Store each log that is newer than its known version. Above `LOGS_MAX`, the oldest go."""
        has_grown = False
        for log in logs:
            known = self._logs.setdefault(log.hook, {}).get(log.worker)
            has_grown |= known is None
            if known is None or known.version < log.version:
                self._logs[log.hook][log.worker] = log
        if has_grown and sum(map(len, self._logs.values())) > LOGS_MAX:
            for log in self._newest_first()[LOGS_MAX:]:
                del self._logs[log.hook][log.worker]

    def _newest_first(self) -> list[WorkerLog]:
        logs = (log for by_worker in self._logs.values() for log in by_worker.values())
        return sorted(logs, key=lambda log: (log.rows[-1].time_ms, log.version), reverse=True)


def _merged(rows: Iterable[Row]) -> list[Row]:
    """Add up the rows with the same result and detail, and return at most ROWS_MAX, oldest first."""
    by_outcome: dict[tuple[str, str], Row] = {}
    for row in sorted(rows, key=lambda row: row.time_ms):
        earlier = by_outcome.pop(row[:2], None)
        by_outcome[row[:2]] = row._replace(times=row.times + earlier.times) if earlier else row
    merged = list(by_outcome.values())
    while len(merged) > ROWS_MAX:
        # A forge has more kinds of events than a log has rows, and they must not push out a refusal.
        merged.remove(next((row for row in merged[:-1] if row.result != "refused"), merged[0]))
    return merged
