"""The driver's interfaces to log, disk, peers, snapshots, workers and recovery state.

Production and the simulator each implement them.
"""

from __future__ import annotations

from typing import Protocol

from raftchat.ipc.frames import Leader
from raftchat.peers.codec import AnyMessage
from raftchat.raft import HardState
from raftchat.raft.messages import InstallSnapshot, Log


class NodeLog(Log, Protocol):
    """What the driver needs from the log in addition to what the core needs."""

    @property
    def failed(self) -> bool:
        """A write failed. It may have reached the disk in part, and no more writes are possible."""

    @property
    def last_time_ms(self) -> int: ...
    @property
    def active_sequence(self) -> int: ...
    @property
    def active_used_bytes(self) -> int: ...
    def prepare(self) -> None: ...


class Disk(Protocol):
    """One write at a time."""

    @property
    def busy(self) -> bool: ...
    def start(self, hard_state: HardState | None) -> None:
        """Make the hard state (if any) and the log durable. `Driver.persisted` is called in a later iteration."""


class Network(Protocol):
    """The connections to the other members. Sending never blocks, and delivery is not guaranteed."""

    def send(self, to: int, message: AnyMessage) -> bool:
        """Send a message to node `to`. Return False if it was not sent and will not be."""

    def connected(self, peer: int) -> bool: ...
    def flush(self) -> None: ...
    def refresh(self) -> None:
        """The membership changed."""


class Snapshots(Protocol):
    """Downloads snapshots from the leader."""

    def want(self, snapshot: InstallSnapshot | None) -> None:
        """Fetch this snapshot. Called for each offer of the leader, and with None once it is no longer needed."""


class Clients(Protocol):
    """Notifications to all workers."""

    def segments_changed(self) -> None: ...
    def commit(self, index: int) -> None: ...
    def leader(self, leader: Leader) -> None: ...
    def flush(self) -> None: ...


class IncarnationStore(Protocol):
    """Stores this member's incarnation and whether it is recovering (`recovery.py`)."""

    def is_new_cluster(self) -> bool:
        """Whether every other member has reported, since this one started, that it has no history."""

    def end_recovery(self) -> bool:
        """Durably record the end of recovery. False: that is not possible now."""

    def begin_incarnation(self) -> int:
        """Durably start a new, recovering incarnation after a disk rollback, and return it. 0: not possible now."""
