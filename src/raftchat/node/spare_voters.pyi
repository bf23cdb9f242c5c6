from collections.abc import Callable

from raftchat.config import Config
from raftchat.raft import Raft

class SpareVoters:
    waiting: list[int]
    """The IDs of the followers that get only heartbeats until `deadline_ms`."""
    deadline_ms: float

    def __init__(self, config: Config, raft: Raft, is_active: Callable[[int, float], bool]) -> None: ...
    def choose(self, now_ms: float, batches: int) -> list[int]: ...
