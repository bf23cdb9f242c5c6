"""The C fast path for posts: turns request bytes into a record, and a committed entry into the response."""

from collections.abc import Callable
from typing import Any, Protocol, final

from raftchat.chat.accounts import Session
from raftchat.ipc.outcome import Outcome
from raftchat.server.access.identity import Credential
from raftchat.server.fast_path.cycle import Connection, FastCycle
from raftchat.server.fast_path.request_head_cache import CachedHead
from raftchat.server.services._fast_connection import FastConnection
from raftchat.server.services.link.pending import Resolve
from raftchat.server.services.link.raft_link import RaftLink

class _Replica(Protocol):
    """The part of `Replica` that is needed."""

    caught_up: bool
    state: Any
    """A `ChatState`; of it, `commands` and `applied_index`."""

@final
class PostHead:
    """A cached request head of a post. Calling it with the protocol creates the request's `PostCycle`."""

    segment: bytes
    """The raw path segment that names the room."""
    keep_alive: bool
    credential: Credential | None
    """None for a guest."""

    def __init__(
        self,
        segment: bytes,
        keep_alive: bool,
        credential: Credential | None,
        key: bytes | None,
        make: Callable[[bytes, bool, Credential | None, Connection], FastCycle],
    ) -> None:
        """`key`: the room's key, or None if its name is invalid."""

    def __call__(self, protocol: Connection) -> FastCycle: ...

@final
class FastPost:
    """A post that `FastPosts` took. To the protocol it is a cycle. Calling it passes the outcome to `end`."""

    keep_alive: bool
    disconnected: bool
    response_started: bool
    response_complete: bool
    def __call__(self, outcome: Outcome) -> None: ...

@final
class Outbox:
    """The records of the next batch, and their callbacks."""

    records: list[bytes]
    waiting: list[Resolve]
    size_bytes: int
    open_bytes: int
    """Up to this size, posts may be added without asking the link. The link's next flush resets it."""

    def __len__(self) -> int: ...
    def add(self, record: bytes, resolve: Resolve) -> None: ...
    def empty(self) -> tuple[list[bytes], list[Resolve]]:
        """Remove and return the records and their callbacks."""

@final
class FastPosts:
    def __init__(
        self,
        find: Callable[[bytes], CachedHead | None],
        link: RaftLink,
        identify: Callable[[Credential], Session | None],
        may_post: Callable[[Session | None, bytes, bytes], bool],
        end: Callable[[PostHead, bool, Connection, float, Outcome], None],
        observe: Callable[[list[float]], None],
        clock_s: Callable[[], float],
        replica: _Replica,
        message_event: Any,
        text_max: int,
        created: bytes,
    ) -> None:
        """`find(head)`: looks up the head cache. `identify(credential)`: its session, if known. `may_post(session, room
        key, name in UTF-8)`: whether the post is certainly allowed. For guests, the result is cached until the next
        command is applied. `end(head, keep_alive, protocol, began_s, outcome)`: answers in the unusual cases.
        `observe(seconds)`: records latencies. `text_max`: in bytes. `created`: the constant header lines of a 201."""

    def begin(self, protocol: FastConnection, data: bytes) -> bool:
        """Handle `data` if it is exactly one request with a cached head. False: the caller must parse it."""

    def resolve_posts(self, waiting: list[Resolve], index: int, posted_at: bytes) -> None:
        """Answer the waiters of consecutive committed entries, starting at `index`."""
