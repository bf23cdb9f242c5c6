"""What became of the last requests to each incoming hook, on any node. It is only in memory, so it costs no entries.

All who see a hook see its log. So a row has only our own words: nothing of a payload, and no secret.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any, Literal, NamedTuple

from msgspec import ValidationError, convert

from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services

ROWS_MAX = 20
HOOKS_MAX = 2000
"""Beyond so many hooks with a log, the one that was silent longest loses it."""

Result = Literal["posted", "repeated", "skipped", "refused"]


class Row(NamedTuple):
    """Requests that ended alike."""

    result: Result
    detail: str
    time_ms: int
    """Of the last one."""
    times: int


class RequestLogs(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self.by_hook: dict[int, list[Row]] = {}
        """Oldest first."""
        self._unsent: dict[int, list[Row]] = {}
        """By the hooks that had a request in this second. A sender in a loop must not flood the other nodes."""
        services.signals.on("hook requests", self._on_signal, int, list)

    def note(self, hook: int, result: Result, detail: str) -> None:
        row = Row(result, detail, self._services.time_ms(), 1)
        if hook in self._unsent:
            self._unsent[hook] = _merged(self._unsent[hook], [row])
        else:
            self._unsent[hook] = []
            self._send(hook, [row])

    def tick(self) -> None:
        unsent, self._unsent = self._unsent, {}
        for hook, rows in unsent.items():
            if rows:
                self._send(hook, rows)

    def _send(self, hook: int, rows: list[Row]) -> None:
        self._services.signals.send("hook requests", hook, [list(row) for row in rows])

    def _on_signal(self, hook: int, sent: list[Any]) -> None:
        try:
            rows = convert(sent, list[Row])
        except ValidationError:
            return  # A newer version may have more results.
        self.by_hook[hook] = _merged(self.by_hook.pop(hook, []), rows)
        if len(self.by_hook) > HOOKS_MAX:
            del self.by_hook[next(iter(self.by_hook))]


def _merged(old: Iterable[Row], new: Iterable[Row]) -> list[Row]:
    by_outcome: dict[tuple[str, str], Row] = {}
    for row in sorted((*old, *new), key=lambda row: row.time_ms):
        earlier = by_outcome.pop(row[:2], None)
        by_outcome[row[:2]] = row._replace(times=row.times + (earlier.times if earlier else 0))
    rows = list(by_outcome.values())
    while len(rows) > ROWS_MAX:
        # A forge has more kinds of events than a log has rows, and they must not push out a refusal.
        rows.remove(next((row for row in rows[:-1] if row.result != "refused"), rows[0]))
    return rows
