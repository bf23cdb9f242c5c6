import asyncio

from raftchat.config import Config
from raftchat.ipc.frames import Accepted, Leader

class Outbox:
    transport: asyncio.Transport | None
    """The connection to the worker. While it is None, flushed frames are dropped."""
    is_paused: bool

    def __init__(self, config: Config, loop: asyncio.AbstractEventLoop) -> None: ...
    def note_request(self) -> None:
        """Note a proposal or read of the worker. For `worker_active_ms`, it then gets each commit index at once."""

    def accepted(self, accepted: Accepted) -> None: ...
    def commit(self, index: int) -> None: ...
    def leader(self, leader: Leader) -> None: ...
    def put(self, frame: bytes) -> None:
        """Add a frame that the next `flush` must write."""

    def flush(self) -> None:
        """Write all pending frames if any is due. A stalled worker gets only the latest commit index."""
