"""The C fast path for linearizable reads: identical requests in one round share one rendered response."""

from collections.abc import Callable
from typing import Any, final

from raftchat.server.core.services.link._queues import Read
from raftchat.server.core.services.link.raft_link import RaftLink
from raftchat.server.drivers.fast_path.cycle import Connection
from raftchat.server.drivers.fast_path.pages import PageCycle

@final
class PageHead:
    """A cached request head of a read. Calling it with the protocol creates the request's `PageCycle`."""

    def __init__(
        self,
        make: Callable[[Connection], PageCycle],
        may_ask: Callable[[], bool] | None,
        answer: Callable[[bytes, int, int], bytes | None],
        link: RaftLink,
        message_event: Any,
    ) -> None:
        """`may_ask()`: whether the session is known and may read the room; None means always. `answer(default lines,
        index, count)`: the whole response for `count` readers, or None if each needs its own `PageCycle`."""

    def __call__(self, protocol: Connection) -> PageCycle: ...

@final
class FastRead:
    """One request that waits for its round: to the protocol, a cycle whose body has arrived."""

    keep_alive: bool
    disconnected: bool
    response_started: bool
    response_complete: bool
    def __call__(self, index: int) -> None: ...

def resolve_reads(reads: list[Read], index: int) -> None:
    """Answer the reads of a round. `index` must be applied first; 0 means that no leader confirmed one."""
