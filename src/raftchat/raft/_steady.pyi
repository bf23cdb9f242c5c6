from collections.abc import Container

from raftchat.raft.messages import AppendEntries, AppendReply, PeerMessage, Persisted
from raftchat.raft.state import State

class SteadyState:
    """Raft's fast path: appends, acknowledges and commits entries while the leader is stable and the logs match.

    Call `ready` after each handled input. It returns the messages to send, and updates the attributes below.
    """

    needs_flush: bool
    commit_index: int
    deadline_ms: float
    """When the commit index must be stored, or a follower's election timeout ends, whichever comes first."""

    def __init__(self, s: State) -> None: ...
    def begin(self, until_ms: float) -> bool:
        """Return whether the last iteration left a steady state. Only then may the other methods be called."""

    def propose(self, now_ms: float, records: bytes | bytearray | memoryview, time_ms: int) -> tuple[int, int] | None:
        """Append records as the leader, and return their first and last index. None: they need a whole iteration."""

    def step(self, now_ms: float, m: AppendEntries | AppendReply | Persisted) -> bool:
        """Handle a peer's message or a completed flush. False: nothing changed; it needs a whole iteration."""

    def ready(self, waiting: Container[int]) -> list[tuple[int, PeerMessage]]:
        """Return the messages that `Raft.ready` would."""
