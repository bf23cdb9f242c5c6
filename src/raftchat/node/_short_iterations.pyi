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

class ShortIterations:
    count: int
    batches: int
    syncs: int
    deadline_ms: float
    """When a whole iteration must send the queued ACCEPTED frames to the workers, unless a commit sends them first."""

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
        """`on_end(now_ms, deadline_ms, has_committed)` is called after each short iteration, and must schedule a
        whole iteration by that deadline. If `on_end` is None, every input is declined. `usable_bytes`: see `FullDisk`.
        """

    def allow(self, until_ms: float, wall_offset_ms: float, leads: bool, other_batches: int) -> None:
        """Allow short iterations until `until_ms`. Call this at the end of each whole iteration.

        `other_batches`: the number of batches that whole iterations have appended so far.
        """

    def suspend(self) -> None:
        """Decline everything until the next whole iteration, so that no input overtakes one that is queued."""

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
        """Append and replicate a worker's batch at once. Return False if the batch is declined.

        If `last_index` is given, the batch is declined unless the log ends at that index.
        """

    def step(self, message: AnyMessage | Persisted, now_ms: float) -> bool:
        """Handle a peer's message or a completed flush at once. False: the caller must give it to the driver."""

    def announce_segments(self) -> None:
        """Announce a new segment, if any, to the workers. Call this before announcing a commit in that segment."""

    def announce_commit(self, index: int) -> bool:
        """Tell the workers this commit index. False: they know it already."""
