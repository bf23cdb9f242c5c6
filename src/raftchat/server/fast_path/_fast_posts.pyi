"""The C fast path for posts: turns request bytes into a record, and a committed entry into the response."""

from collections.abc import Callable
from typing import Any, final

from raftchat.chat.accounts.accounts import Session
from raftchat.config import Config
from raftchat.ipc.outcome import Outcome
from raftchat.server.access.identity import Credential
from raftchat.server.fast_path._fast_connection import FastConnection
from raftchat.server.fast_path.cycle import Connection, FastCycle, MakeCycle
from raftchat.server.services.applying.replica import Replica
from raftchat.server.services.link.pending import Resolve
from raftchat.server.services.link.raft_link import RaftLink

_Make = Callable[[bytes, bytes | None, Connection], FastCycle]

@final
class PostHead:
    """What all posts with one shape of head have in common."""

    keep_alive: bool
    credential: Credential | None
    """None for a guest."""
    make: _Make
    """Creates a `PostCycle` from the raw path segment that names the room, the idempotency key and the protocol."""

    def __init__(
        self, keep_alive: bool, credential: Credential | None, created: tuple[bytes, bytes], make: _Make
    ) -> None:
        """`created`: the constant header lines of a 201, until login is on and from then."""

@final
class Permit:
    """Python's verdict on all posts that differ only in their texts and keys."""

    session: Session | None
    room: bytes

    def __init__(
        self,
        session: Session | None,
        room: bytes,
        value_start: bytes,
        hashed_start: bytes,
        *,
        until_ms: float,
        must_catch_up: bool,
        takes_mentions: bool,
    ) -> None:
        """`value_start`, `hashed_start`: the record's value and `chat.keys.content_of` it, up to the text. `until_ms`:
        the log time at which it ends. `must_catch_up`: each post waits for `RaftLink.catch_up`, and then needs a permit
        again. `takes_mentions`: `Mentions` may be put before `value_start`."""

@final
class FastPost:
    """A post that `FastPosts` took. To the protocol it is a cycle. Calling it leaves the outcome to a `PostCycle`."""

    keep_alive: bool
    disconnected: bool
    response_started: bool
    response_complete: bool
    def __call__(self, outcome: Outcome) -> None: ...

@final
class FastPosts:
    def __init__(
        self,
        *,
        find: Callable[[bytes], MakeCycle | PostHead | None],
        link: RaftLink,
        replica: Replica,
        ask_permit: Callable[[Credential | None, bytes, bytes], Permit | None],
        mentions: Callable[[bytes, bytes], bytes],
        login_is_on: Callable[[], bool],
        observe: Callable[[list[float]], None],
        clock_s: Callable[[], float],
        message_event: Any,
        config: Config,
        body_max_bytes: int,
    ) -> None:
        """`find(head or shape)`: looks up the head cache. `ask_permit(credential, segment, skeleton)`: None unless such
        posts certainly pass. `mentions(room, text as in the record)`: the member `Mentions` with its comma, or nothing.
        `observe(seconds)`: records latencies."""

    def forget_permits(self) -> None:
        """Call whenever the state has changed by more than posts."""

    def begin(self, protocol: FastConnection, data: bytes) -> bool:
        """Handle `data` if it is exactly one request with a cached head. False: the caller must parse it."""

    def resolve_posts(self, waiting: list[Resolve], index: int, posted_at: bytes) -> None:
        """Answer the waiters of consecutive committed entries, starting at `index`."""
