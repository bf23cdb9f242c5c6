"""The C base class of `RaftLink`: a lone post is proposed, accepted and committed without running Python code."""

import asyncio
from collections.abc import Callable

from raftchat.config import Config
from raftchat.server.core.services.link._queues import Outbox
from raftchat.server.core.services.link.pending import PendingPosts, Resolve

class PostLink:
    """Sends proposals to the Raft process, and handles its ACCEPTED and COMMIT frames.

    The subclass provides `leader`, `node_id`, `_handlers`, `_catching_up`, `_flush_soon`, `_answer_reads`,
    `_on_decided` and `_on_bad_frame`.
    """

    pending: PendingPosts
    outbox: Outbox
    """The proposals for the next batch."""
    connected: bool
    _transport: asyncio.Transport | None
    _write_paused: bool
    """The Raft process is not reading. Timed-out proposals are no longer pending, but still fill the buffer."""
    _flushing: bool
    """Whether a flush of the queued proposals and reads is scheduled for the end of this loop iteration."""
    _is_quiet: bool
    """Whether the next proposal is sent at once, because nothing is in flight and the last proposals came alone."""
    _answered: tuple[int, int] | None
    """(context, index) of a read round that was answered in the frames being processed."""
    _carried: int
    """The number of `catch_up` calls that wait for the commit of a batch in flight."""
    _batch: int
    """The number of the last batch."""
    _retries: dict[int, Callable[[int], None]]
    """The `retry` callbacks of `propose_next` by batch number, until the batch is accepted or refused."""
    may_propose_next: bool
    """Whether `propose_next` is likely to succeed: this node leads, and posts come one at a time."""
    _keyed_batches: dict[int, tuple[list[bytes], list[bytes]]]
    """The records and `others` of each keyed batch, until it is accepted or refused."""

    def __init__(
        self,
        config: Config,
        loop: asyncio.AbstractEventLoop,
        pending: PendingPosts,
        commit: Callable[[int], None],
        iterate: Callable[[], None],
    ) -> None: ...
    def propose(self, record: bytes, resolve: Resolve, other: bytes = b"") -> None:
        """Propose an unstamped record. `resolve` is called exactly once, at the latest on timeout.

        `other`: if the record has an idempotency key, the digest of its other form (`chat.keys.forms_of`).
        """

    def propose_next(
        self,
        record: bytes,
        resolve: Resolve,
        other: bytes,
        applied_index: int,
        retry: Callable[[int], None],
    ) -> None:
        """Propose a record that was checked against the state at `applied_index`, to be the very next entry.

        A commit at that position proves that the state was current, so no `catch_up` is needed first. If the record
        cannot be appended there, `retry` is called as after a `catch_up`, and `resolve` is not called.
        """

    def _in_flight(self) -> int:
        """Count the requests that wait for a commit, except read marks, which the node may hold for a second."""

    def propose_alone(self, record: bytes, resolve: Resolve) -> None:
        """Propose a command at once, in its own batch: a full disk refuses every batch that contains a post."""

    def data_received(self, data: bytes) -> None: ...
    def _propose(self, records: list[bytes], waiting: list[Resolve], others: list[bytes], size_bytes: int) -> None: ...
    def _begin_batch(self, records: list[bytes], waiting: list[Resolve], others: list[bytes], size_bytes: int) -> bytes:
        """Register a batch as pending, and return its frame, which the caller must send."""

    def _on_accepted(self, body: bytes) -> None: ...
