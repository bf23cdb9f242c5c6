from collections.abc import Container

from raftchat.raft.messages import AppendEntries, AppendReply, PeerMessage, Persisted
from raftchat.raft.state import State

class SteadyState:
    """Stands in for `Raft` between two turns. `ready` must follow each input that is taken, and sets the attributes."""

    needs_flush: bool
    commit_index: int
    deadline_ms: float
    """The earliest of those deadlines of `Raft.deadline_ms` that an input can bring forward."""

    def __init__(self, s: State) -> None: ...
    def begin(self, until_ms: float) -> bool:
        """Return whether the last turn left a steady state. Only then may the other methods be called."""

    def propose(self, now_ms: float, records: bytes | bytearray | memoryview, time_ms: int) -> tuple[int, int] | None:
        """Append records as the leader, and return their first and last index. None: they need a whole turn."""

    def step(self, now_ms: float, m: AppendEntries | AppendReply | Persisted) -> bool:
        """Handle a peer's message or a completed flush. False: nothing has changed, and it needs a whole turn."""

    def ready(self, waiting: Container[int]) -> list[tuple[int, PeerMessage]]:
        """Return the messages that `Raft.ready` would."""
