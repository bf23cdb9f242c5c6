"""A worker's counters, and their sums over all workers of the node.

Counters are plain integers, published once a second if they changed. `metrics.py` renders them.
"""

from __future__ import annotations

import mmap
from bisect import bisect_left, bisect_right
from collections.abc import Mapping

from raftchat.ipc.child import COUNTED_BYTES

SECONDS_BOUNDS = (0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0)
"""Upper bounds of the latency histogram's buckets; one more counts what is slower."""

COUNTERS = {
    "posts_committed": "Posts answered with 201.",
    "posts_failed": "Posts that were proposed and certainly not committed.",
    "posts_unknown": "Posts whose outcome was not known in time.",
    "pages": "Pages of messages served.",
    "requests_refused": "Requests answered with a 4xx.",
    "passwords_wrong": "Logins and changes of passwords refused because the name or the password was wrong.",
    "logins_refused": "Password attempts refused without a check, after too many wrong ones.",
    "answers_unread": "Connections cut off because their clients did not read the answers.",
    "read_rounds": "Rounds of linearizable reads begun; one serves all reads that wait.",
    "reads_refused": "Searches and lists refused with 503 because too many were waiting.",
    "reads_dropped": "Searches and lists dropped because their clients had gone.",
    "upload_bytes": "Bytes of uploads that arrived completely.",
    "download_bytes": "Bytes of files sent to clients.",
    "sockets_opened": "WebSockets accepted.",
    "sockets_lagged": "WebSockets closed with 1013 because they read too slowly.",
    "messages_delivered": "Messages handed to WebSockets.",
    "internal_errors": "Unexpected errors in a worker. Each cost a request, a socket or an item of background work.",
    "pushes_sent": "Pushes that their service took.",
    "pushes_failed": "Attempts to push that a service refused or did not answer. A device that is gone does not count.",
    "mails_sent": "Mails that the mail server took, except those of the form for a forgotten password.",
    "mails_failed": "Attempts to mail that the server refused, deferred or did not answer, with that exception.",
    "calls_joined": "Times that somebody joined or began a built-in call.",
    "call_connections_failed": "Times that a participant of a built-in call could not connect to another.",
}
GAUGES = {
    "sockets_open": "WebSockets open now.",
    "reads_waiting": "Searches and lists that wait or run now.",
    "post_bytes_pending": "Bytes of posts that are proposed and not decided.",
}
_BUCKETS = [f"post_seconds_bucket_{number}" for number in range(len(SECONDS_BOUNDS) + 1)]
_NAMES = (*GAUGES, *COUNTERS, "post_seconds_sum", *_BUCKETS)
_ITEM_BYTES = 8


class Counters:
    def __init__(self) -> None:
        self.posts_committed = 0
        self.posts_failed = 0
        self.posts_unknown = 0
        self.pages = 0
        self.requests_refused = 0
        self.passwords_wrong = 0
        self.logins_refused = 0
        self.reads_refused = 0
        self.reads_dropped = 0
        self.upload_bytes = 0
        self.download_bytes = 0
        self.sockets_opened = 0
        self.sockets_lagged = 0
        self.internal_errors = 0
        self.pushes_sent = 0
        self.pushes_failed = 0
        self.mails_sent = 0
        self.mails_failed = 0
        self.calls_joined = 0
        self.call_connections_failed = 0
        self._post_buckets = [0] * len(_BUCKETS)
        self._post_seconds = 0.0

    def observe_post(self, seconds: float) -> None:
        """`seconds`: from the complete request to its 201."""
        self.posts_committed += 1
        self._post_seconds += seconds
        self._post_buckets[bisect_left(SECONDS_BOUNDS, seconds)] += 1

    def observe_posts(self, seconds: list[float]) -> None:
        """`observe_post` for a batch: one step for each bucket that it touches."""
        self.posts_committed += len(seconds)
        self._post_seconds += sum(seconds)
        ascending, start = sorted(seconds), 0
        while start < len(ascending):
            bucket = bisect_left(SECONDS_BOUNDS, ascending[start])
            is_last = bucket == len(SECONDS_BOUNDS)
            stop = len(ascending) if is_last else bisect_right(ascending, SECONDS_BOUNDS[bucket])
            self._post_buckets[bucket] += stop - start
            start = stop

    def snapshot(self, **others: int) -> dict[str, int | float]:
        """All values by name. `others`: those that other services count. Buckets are not cumulative."""
        return {
            **{name: others[name] if name in others else getattr(self, name) for name in (*COUNTERS, *GAUGES)},
            "post_seconds_sum": self._post_seconds,
            **dict(zip(_BUCKETS, self._post_buckets, strict=True)),
        }


class Sums:
    """The counters of all workers in shared memory, so any worker can report the totals, even if another hangs.

    Each worker writes only its own row. A restarted worker continues from its predecessor's row: Prometheus would take
    a falling sum for a reset, and count all of it again.
    """

    def __init__(self, fd: int = -1, number: int = 1) -> None:
        """`fd`: memory with a row of COUNTED_BYTES per worker, or -1 for a single worker. `number` starts at 1."""
        assert len(_NAMES) * _ITEM_BYTES < COUNTED_BYTES  # The last word is the pulse (`ipc/pulse.py`).
        memory = memoryview(mmap.mmap(fd, 0 if fd >= 0 else COUNTED_BYTES)).cast("d")
        size = COUNTED_BYTES // _ITEM_BYTES
        self._rows = [memory[start : start + len(_NAMES)] for start in range(0, len(memory), size)]
        self._own = self._rows[number - 1]
        self._inherited = [0.0 if name in GAUGES else value for name, value in zip(_NAMES, self._own, strict=True)]

    def update(self, counted: Mapping[str, int | float]) -> None:
        """`counted`: this worker's values since it started."""
        for place, name in enumerate(_NAMES):
            self._own[place] = self._inherited[place] + counted[name]

    def read(self) -> dict[str, float]:
        return {name: sum(row[place] for row in self._rows) for place, name in enumerate(_NAMES)}
