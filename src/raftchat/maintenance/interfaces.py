"""The interfaces of maintenance to the log's event loop, the files and the clock. The simulator implements them too."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Any, NamedTuple, Protocol

from msgspec import Struct, field

from raftchat._log import Mapped
from raftchat.chat import apply
from raftchat.chat.cluster.feature_level import FIRST
from raftchat.chat.commands import Command
from raftchat.chat.entries import Entry as ChatEntry
from raftchat.chat.retention import retention
from raftchat.chat.snapshot_references import SnapshotReferences
from raftchat.datadir.snapshot import Snapshot
from raftchat.table.layers import Run


class Segment(Protocol):
    """`_log.Segment`, whose documentation applies."""

    @property
    def sequence(self) -> int: ...
    @property
    def base_index(self) -> int: ...
    @property
    def segment_id(self) -> int: ...
    @property
    def path(self) -> str: ...
    @property
    def revision(self) -> int: ...
    @property
    def last_index(self) -> int: ...
    @property
    def size_bytes(self) -> int: ...


class LogView(NamedTuple):
    """A consistent view of the log and the Raft state."""

    segments: Sequence[Segment]
    """Live, the oldest first; the last one is active."""
    retired: Sequence[Segment]
    commit_index: int
    leads: bool
    term: int
    active_used_bytes: int
    """How far the active segment is filled."""
    place: int = 0
    """This node's position among the members, ordered by id, from 0."""
    members: int = 1
    full: bool = False
    """The disk has no room for posts."""
    stuck: bool = False
    """The last write, of whatever kind, found no space either."""
    lacking: bool = False
    """This node leads, and a member has no disk space for the data it needs."""
    level: int = 0
    """The feature level to which the cluster may be raised now; 0: none."""


class StoredSnapshot(Struct):
    """A snapshot that is durable."""

    index: int
    term: int
    time_ms: int
    membership: bytes
    path: str
    kept: SnapshotReferences | None = None
    """None: not loaded from the file yet."""


class HeldBack(NamedTuple):
    """Why the leader keeps messages that are too old by its wall clock."""

    reason: str
    until_ms: int | None
    """The end by that clock, in milliseconds since 1970. None: it does not end by itself."""


class Counters(Struct):
    """Figures for `GET /raft` and /metrics. They count from process start, except the gauges."""

    snapshots: int = 0
    indexes: int = 0
    """Indexes written, including rebuilt ones."""
    compactions: int = 0
    reclaimed_bytes: int = 0
    """Net bytes saved by rewriting and dropping segments. They become free after the grace period."""
    table_merges: int = 0
    table_bytes: int = 0
    """Gauge: size of the files that the state's table uses."""
    retention_plans: int = 0
    """Plans proposed."""
    retired_bytes: int = 0
    """Gauge: size of the files in their grace period."""
    failures: int = 0
    """Steps that failed and were postponed."""
    stuck: str = ""
    """Why a step keeps failing or waiting. A full disk and damage are reported by other means."""
    vacuum_backlog: int = 0
    """Gauge: rooms and accounts with rows for the vacuum."""
    damaged_files: int = 0
    """Gauge: segments, snapshots and files of the table that are known to be damaged."""
    unrepaired: str = ""
    """Why the repair of one of them has failed."""
    repairs: int = 0
    """Such files that were repaired or replaced while the node ran."""
    repair_bytes: int = 0
    """Received from other members for that."""
    scrubbed_bytes: int = 0
    applied_index: int = 0
    live_bytes: int = 0
    """Gauge: size of all messages."""
    search_lag: int = 0
    """Gauge: committed entries without a term index."""
    snapshot_index: int = 0
    """Gauge: index of the newest snapshot. 0: none."""
    level: int = FIRST
    """Gauge: the cluster's feature level."""
    held_back: HeldBack | None = None
    """Set while this node leads and delays removal by age."""


class LogOwner(Protocol):
    """The event loop that owns the log and the Raft state. Calls run there in order, and block until done."""

    def view(self) -> LogView: ...
    def indexed(self, sequence: int) -> None:
        """The index of this segment can be used."""

    def snapshot_taken(self, taken: StoredSnapshot) -> None: ...
    def install(self, compacted: Any) -> None:
        """`_log.place` and `_log.Log.install`. The segment is already indexed."""

    def drop_prefix(self, first_index: int) -> None:
        """`_log.Log.drop_prefix`."""

    def unlink(self, retired: Sequence[Any]) -> None:
        """`_log.Log.unlink`."""

    def prepare(self) -> None:
        """`_log.Log.prepare`."""

    def roll(self) -> None:
        """`_log.Log.roll`."""

    def pause_posts(self, wait: bool) -> None:
        """Start or stop refusing posts, as on a full disk."""

    def hand_over(self, heard_within_ms: int) -> int:
        """Transfer leadership to a recently heard voter that has all committed entries. Returns its node id, or 0 if
        there is none or this node does not lead."""

    def propose(self, commands: Sequence[Command]) -> int | None:
        """The first command's index, or None if the leader did not accept them. They are not committed yet."""


class Unreadable(Exception):
    """The file has a corrupt record."""

    def __init__(self, path: str, reason: str) -> None:
        super().__init__(reason)
        self.path = path


class TableWriter(Protocol):
    """`datadir.table_files.Writer`."""

    path: str

    def write(self, data: bytes) -> None: ...
    def finish(self) -> Run: ...
    def discard(self) -> None: ...


class Files(Protocol):
    """The slow file operations. After OSError or `Unreadable`, nothing new was created."""

    faults: tuple[type[Exception], ...]
    """The reader's exceptions for a corrupt record."""

    def has_index(self, segment: Any) -> bool: ...
    def write_index(self, segment: Any) -> int: ...
    def used_bytes(self, segment: Any) -> int:
        """Disk usage of a sealed segment: less than its size if it was sealed early."""

    def time_ms(self, index: int) -> int:
        """Log time of an entry that is not in a compacted segment."""

    def live_bytes(self, segment: Any, floors: Mapping[bytes, int], edits: Sequence[int]) -> int:
        """Size of an indexed segment's posts at or above their rooms' floors, plus these edits."""

    def has_text(self, index: int) -> bool:
        """Whether a post that was changed still has its text on disk."""

    def edit_count(self, segment: Any) -> int:
        """How many edits a sealed segment holds, in effect or not."""

    def compact(
        self, segments: Sequence[Any], floors: Mapping[bytes, int], blanked: Sequence[int], edits: Sequence[int]
    ) -> Any:
        """`_log.Compacted`, with its index, at a bounded rate."""

    def discard(self, compacted: Any) -> None:
        """Delete a compacted segment that was not installed."""

    def begin_table(self, last_index: int, purpose: str) -> TableWriter: ...
    def write_snapshot(self, snapshot: Snapshot) -> str: ...
    def kept(self, path: str) -> SnapshotReferences:
        """Load a snapshot's references. Raises like `datadir.snapshot.load`."""

    def drop_incoming(self, commit_index: int) -> bool:
        """Delete an inactive snapshot download that ends at or below `commit_index`. Returns whether there was one."""

    def free_bytes(self) -> int:
        """Free disk space. Raises OSError."""

    def ballast_bytes(self) -> int:
        """`datadir.ballast.size_bytes`."""

    def make_ballast(self, wanted_bytes: int, beside_bytes: int) -> bool:
        """`datadir.ballast.make`."""

    def spend_ballast(self) -> None:
        """`datadir.ballast.spend`."""

    def prune_snapshots(self, spare: Collection[str]) -> None:
        """Delete all snapshots but the two newest, and the table's files that none names. The paths in `spare` stay."""


class Entry(ChatEntry, Protocol):
    @property
    def term(self) -> int: ...


class Reader(apply.Source, retention.Source, Protocol):
    """`_log.LogReader`."""

    def entries(self, first_index: int, last_index: int, max_bytes: int = ...) -> Sequence[Entry]: ...

    def mapped(self, last_index: int) -> Sequence[Mapped]: ...
    def add_segment(self, sequence: int, base_index: int, revision: int = 0) -> list[object]: ...
    def drop_prefix(self, first_index: int) -> list[object]: ...
    def use_index(self, sequence: int) -> bool: ...
    def bad_indexes(self) -> list[int]: ...
    def expire_checks(self) -> object: ...


class Clock(Protocol):
    def monotonic_ms(self) -> float:
        """Has an arbitrary origin. Keeps running during suspend where possible."""

    def wall_ms(self) -> int:
        """The cluster's time of day (`ipc/cluster_time.py`)."""

    def pause(self) -> None:
        """Yield the GIL to other threads. Raises `Stopping` at shutdown."""


class Stopping(Exception):
    """The process is shutting down, and abandons the work in progress."""


class InitialState(Struct):
    """The state found when the data directory was opened."""

    state: Any
    """`ChatState`, after the newest snapshot."""
    membership: bytes
    """In force, and committed, at that index."""
    snapshots: list[StoredSnapshot] = field(default_factory=list)
    """The snapshots that the log can be opened with, ascending. Only the newest is verified."""
    surplus: list[str] = field(default_factory=list)
    """Paths of older snapshots."""
    keys: Any = None
    """`chat.keys.Keys`, as of that state; None: there are none."""
    log_time_ms: int = 0
    """Time of the log's last entry, committed or not; 0: none."""
