"""The core's message types: between nodes, from the disk, and the output of `ready()`.

Messages name nodes by id and carry entries as whole batches. `peers/codec.py` has their wire format.
No message is ever changed. Those that every batch needs are structs, which are quicker to create.
"""

from __future__ import annotations

from dataclasses import dataclass
from enum import StrEnum
from typing import NamedTuple, Protocol

from msgspec import Struct


class Role(StrEnum):
    """A learner is a follower without a vote; it never campaigns."""

    FOLLOWER = "follower"
    PRECANDIDATE = "precandidate"
    CANDIDATE = "candidate"
    LEADER = "leader"
    LEARNER = "learner"


class Batch(Protocol):
    """Consecutive entries of one term; a membership entry is always alone in its batch (see `_log.Batch`)."""

    @property
    def first_index(self) -> int: ...
    @property
    def last_index(self) -> int: ...
    @property
    def term(self) -> int: ...
    @property
    def data(self) -> memoryview: ...
    @property
    def membership(self) -> bytes | None:
        """The value of the membership entry (`Membership.encode`), if this is one."""


class Log(Protocol):
    """The part of the log that Raft uses. Reads and writes are memory accesses; durability is the caller's matter."""

    @property
    def first_index(self) -> int: ...
    @property
    def last_index(self) -> int: ...
    @property
    def last_term(self) -> int: ...
    @property
    def synced_index(self) -> int: ...
    @property
    def generation(self) -> int: ...
    def term_at(self, index: int) -> int: ...
    def slice(self, first_index: int, max_bytes: int) -> Batch | None: ...
    def append(self, records: bytes | bytearray | memoryview, term: int, time_ms: int) -> tuple[int, int]: ...
    def append_batch(self, batch: Batch, from_index: int) -> None: ...
    def truncate_suffix(self, last_index: int) -> None: ...
    def reset(self, last_index: int, last_term: int, last_time_ms: int) -> None: ...


@dataclass(frozen=True, slots=True)
class HardState:
    """The persistent state of figure 3.1, and a hint of the commit index."""

    term: int = 0
    vote: int = 0
    """Node voted for in `term`; 0: none."""
    commit: int = 0
    """A durable lower bound of the commit index, never above what is durable in this node's own log."""


@dataclass(frozen=True, slots=True)
class RequestVote:
    """3.4; `pre` makes it the PreVote of 9.6, whose `term` is the one the sender would campaign in."""

    sender: int
    term: int
    last_index: int
    last_term: int
    pre: bool = False
    transfer: bool = False
    """The old leader asked for it (3.10): having a live leader is no reason to refuse."""


@dataclass(frozen=True, slots=True)
class VoteReply:
    sender: int
    term: int
    """Of a granted PreVote: the term asked for; otherwise the voter's own."""
    granted: bool
    pre: bool = False


class AppendEntries(Struct, gc=False):
    """3.5; without a batch a heartbeat. `round` numbers the leader's heartbeats and comes back in the reply (6.4)."""

    sender: int
    term: int
    prev_index: int
    prev_term: int
    commit_index: int
    round: int = 0
    batch: Batch | None = None


class AppendReply(Struct, gc=False):
    sender: int
    term: int
    success: bool
    match_index: int
    """Success: durable and equal to the leader's up to here. Refusal: the follower's last index."""
    round: int = 0
    conflict_index: int = 0
    """Refusal: the prev_index that was refused."""
    hint_index: int = 0
    """Refusal: highest index at or below `conflict_index` whose term is at most the refused prev_term."""
    hint_term: int = 0
    incarnation: int = 0
    """The sender's incarnation (`recovery.py`)."""
    recovering: bool = False
    """The sender counts in no majority yet."""
    full: bool = False
    """The sender's disk has space for only a few more entries."""


@dataclass(frozen=True, slots=True)
class Recovered:
    """Tells a recovering member that the barrier of its incarnation, at `index`, is committed."""

    sender: int
    term: int
    incarnation: int
    index: int


@dataclass(frozen=True, slots=True)
class RolledBack:
    """Tells a member that its log ends before `index`, which the same incarnation acknowledged in this term."""

    sender: int
    term: int
    incarnation: int
    index: int


@dataclass(frozen=True, slots=True)
class InstallSnapshot:
    """Chapter 5: the follower needs what the leader's log no longer holds. The state itself travels elsewhere."""

    sender: int
    term: int
    last_index: int
    last_term: int
    last_time_ms: int
    membership: bytes
    round: int = 0


@dataclass(frozen=True, slots=True)
class TimeoutNow:
    """Leadership transfer: campaign at once (3.10)."""

    sender: int
    term: int


@dataclass(frozen=True, slots=True)
class ReadIndexRequest:
    """One request for all waiting linearizable reads of a follower (6.4)."""

    sender: int
    term: int
    context: int
    recovering: bool = False
    """The sender is recovering, so its request does not confirm the leadership (`recovery.py`)."""


@dataclass(frozen=True, slots=True)
class ReadIndexReply:
    sender: int
    term: int
    context: int
    index: int
    """0: refused, there is no leader here to confirm it."""


PeerMessage = (
    RequestVote
    | VoteReply
    | AppendEntries
    | AppendReply
    | InstallSnapshot
    | TimeoutNow
    | ReadIndexRequest
    | ReadIndexReply
    | Recovered
    | RolledBack
)


@dataclass(slots=True)
class Persist:
    """Asks the caller to flush the hard state (if not None) and the log up to its end, in either order."""

    hard_state: HardState | None
    last_index: int
    generation: int


class Persisted(Struct, gc=False):
    """Reports a completed flush. `hard_state` is the last one written so far (None: none since start)."""

    hard_state: HardState | None
    last_index: int
    """The log was durable up to here, `generation` being the log's when its sync was *begun*."""
    generation: int


@dataclass(frozen=True, slots=True)
class SnapshotInstalled:
    """The state up to `last_index`, asked for by `Ready.snapshot`, is durable on this node (5, figure 5.3)."""

    last_index: int
    last_term: int
    last_time_ms: int
    membership: bytes


Message = PeerMessage | Persisted | SnapshotInstalled


@dataclass(frozen=True, slots=True)
class Read:
    """Answer to `Raft.read_index(context)`: once `index` is applied, the read is linearizable. 0: failed, ask again."""

    context: int
    index: int


class FastPathOutput(NamedTuple):
    """The output of `Raft.try_fast_path`."""

    messages: list[tuple[int, PeerMessage]]
    reads: list[Read]


class Ready(NamedTuple):
    """The output of all inputs since the last `ready()`."""

    messages: list[tuple[int, PeerMessage]]
    """(to, message), to be sent now. Followers at the same place get the *same object*, so it need be encoded once."""
    persist: Persist | None
    """Offered again, brought up to date, until `Persisted` covers it."""
    commit_index: int
    reads: list[Read]
    snapshot: InstallSnapshot | None
    """State to be fetched from its `sender`; offered again until `SnapshotInstalled` covers it or it is not needed."""
    role: Role
    term: int
    leader: int
    """0: unknown."""
