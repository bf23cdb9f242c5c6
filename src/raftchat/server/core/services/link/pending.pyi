"""Tracks proposed posts until their outcome is known."""

from collections.abc import Callable
from typing import final

from raftchat.common.units import rfc3339 as rfc3339
from raftchat.ipc.frames import Refusal
from raftchat.ipc.outcome import Outcome

Resolve = Callable[[Outcome], None]

@final
class PendingPosts:
    resolve_posts: Callable[[list[Resolve], int, bytes], None]
    """Resolves the waiters of consecutive committed entries, given the first index and the time."""
    size_bytes: int
    """The total size of the proposed records whose outcome is not known yet."""
    posts: int
    """The number of proposed records whose outcome is not known yet."""

    def __len__(self) -> int: ...
    def propose(self, number: int, waiting: list[Resolve], size_bytes: int, deadline_ms: float) -> None: ...
    def accept(self, number: int, first_index: int, term: int, time_ms: int) -> None: ...
    def refuse(self, number: int, reason: Refusal) -> None: ...
    def take_back(self, number: int) -> list[Resolve]: ...
    def has_decided(self, applied_index: int) -> bool: ...
    def decide(
        self, applied_index: int, term_at: Callable[[int], int], refused: dict[int, str] | None = None
    ) -> None: ...
    def expire(self, now_ms: float) -> None: ...
    def abandon(self) -> None: ...
