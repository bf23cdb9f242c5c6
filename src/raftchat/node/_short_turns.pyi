from collections.abc import Callable

from raftchat.config import Config
from raftchat.ipc.frames import Buffer
from raftchat.node.commit_notices import CommitNotices
from raftchat.node.driver_interfaces import Clients, Disk, Network, NodeLog
from raftchat.node.group_commit import GroupCommit
from raftchat.node.idempotency_keys import KeyTable
from raftchat.node.request_queue import Client
from raftchat.node.spare_voters import SpareVoters
from raftchat.peers.codec import AnyMessage
from raftchat.raft import Persisted, Raft

class ShortTurns:
    count: int
    batches: int
    syncs: int
    deadline_ms: float
    """When a turn must flush the answers to workers. Usually a commit comes first, and takes them along."""

    def __init__(
        self,
        config: Config,
        raft: Raft,
        log: NodeLog,
        disk: Disk,
        network: Network,
        clients: Clients,
        notices: CommitNotices,
        spare: SpareVoters,
        group: GroupCommit,
        keys: KeyTable | None,
        check_unstamped: Callable[[Buffer, int], int],
        usable_bytes: int,
        on_end: Callable[[float, float, bool], None] | None,
    ) -> None:
        """`on_end(now_ms, deadline_ms, has_committed)` follows each short turn, and must have a whole one scheduled by
        that deadline. Without it, every input is declined. `usable_bytes`: of a segment, as in `FullDisk`."""

    def allow(self, until_ms: float, wall_offset_ms: float, leads: bool, other_batches: int) -> None:
        """Call it at the end of each whole turn. `other_batches`: how many those have appended."""

    def suspend(self) -> None:
        """Decline everything until the next whole turn, so that no input overtakes one that is queued."""

    def propose(
        self,
        client: Client,
        batch: int,
        records: Buffer,
        others: bytes,
        now_ms: float,
        wall_ms: int,
        last_index: int | None = None,
    ) -> bool:
        """Append and send a worker's batch at once, or return False. With `last_index`, the log must end there."""

    def step(self, message: AnyMessage | Persisted, now_ms: float) -> bool:
        """Handle a peer's message or a completed flush at once. False: the caller must give it to the driver."""

    def announce_segments(self) -> None:
        """Tell the workers of a new segment, if any. They must know it before the commit index that needs it."""

    def announce_commit(self, index: int) -> bool:
        """Tell the workers this commit index. False: they know it already."""
