"""The C base class of `Replica`: applies committed entries in slices, and hands each to the subscribers."""

import asyncio
from collections.abc import Callable, Sized
from contextlib import AbstractContextManager
from typing import final

from raftchat.chat.state import ChatState
from raftchat.server.core.services.applying.applied import Slice, Stage, Subscriber
from raftchat.server.core.services.fanout.hub import Hub
from raftchat.server.core.services.link.pending import PendingPosts

@final
class Subscription:
    """The result of `Replica.subscribe`."""

    stage: Stage
    subscriber: Subscriber
    posts_too: bool | Sized
    """While true or not empty, the subscriber also gets slices of plain posts. An initial False is permanent."""
    only: tuple[type, ...]

    def __init__(
        self,
        stage: Stage,
        subscriber: Subscriber,
        posts_too: bool | Sized,
        only: tuple[type, ...],
        guard: AbstractContextManager[None],
    ) -> None: ...

class SliceLoop:
    """Applies slices. The subclass provides `_reader`, `_publish`, `_wake_reads`, `_end_replay` and `_fail`."""

    state: ChatState
    committed_index: int
    replayed: bool
    """All entries that the node knew to be committed when this worker started are applied, and the state has at
    least `FEATURE_LEVEL_OLDEST`. Until then the worker serves nothing of the state, and its jobs wait."""
    failed: bool
    _loop: asyncio.AbstractEventLoop
    _clock_s: Callable[[], float]
    _hub: Hub
    _pending: PendingPosts
    _subscribers: list[Subscription]
    _post_subscribers: list[Subscription]
    """Those of `_subscribers` that may want plain posts."""
    _waiting: list[tuple[int, int, asyncio.Future[None]]]
    """A heap of the reads that wait for an index."""
    _started_ms: int
    """The worker's start time. While all applied entries are older, `log_time_ms` is at least `_next_stamp_ms()`."""
    _next_stamp_ms: Callable[[], float]

    def __init__(
        self,
        state: ChatState,
        loop: asyncio.AbstractEventLoop,
        clock_s: Callable[[], float],
        pending: PendingPosts,
        hub: Hub,
    ) -> None: ...
    @property
    def applied_index(self) -> int: ...
    @property
    def log_time_ms(self) -> float:
        """The estimated current log time. It never decreases, so an expired token stays expired. The exception is a
        wall clock that is corrected before it has stamped an entry."""

    def commit(self, index: int) -> None:
        """Entries up to `index` are committed. They are applied by `advance`."""

    def advance(self) -> None:
        """Apply the next slice. The rest follows in later loop iterations, so a long replay does not block them."""

    def _decide(self, applied: Slice | None) -> None:
        """Answer the proposals that the applied entries decide."""
