"""The C fast path for posts: turns request bytes into a record, and a committed entry into the response."""

from collections.abc import Callable
from typing import Any, final

from raftchat.chat.accounts.accounts import Session
from raftchat.config import Config
from raftchat.ipc.outcome import Outcome
from raftchat.server.core.access.identity import Credential
from raftchat.server.core.services.applying.replica import Replica
from raftchat.server.core.services.link.pending import Resolve
from raftchat.server.core.services.link.raft_link import RaftLink
from raftchat.server.drivers.fast_path._fast_connection import FastConnection
from raftchat.server.drivers.fast_path.cycle import Connection, FastCycle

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
    """The cached result of Python's checks, for all posts that differ only in text, idempotency key and `ReplyTo`."""

    session: Session | None
    room: bytes

    def __init__(
        self,
        session: Session | None,
        room: bytes,
        value_start: bytes,
        hashed_start: bytes,
        *,
        principal: bytes,
        key_owner: bytes,
        reply_flags: bytes,
        until_ms: float,
        must_catch_up: bool,
        takes_mentions: bool,
    ) -> None:
        """`value_start`, `hashed_start`: the record's value and `chat.keys.content_of` it, up to the text. `until_ms`:
        the log time at which it ends. `must_catch_up`: each post waits for `RaftLink.catch_up`, and then needs a permit
        again. `takes_mentions`: `Mentions` may be put before `value_start`. `reply_flags`: the members of a reply
        between `Thread` and `Mentions`. A reply's `value_start` begins after those, and a reply must catch up."""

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
        find: Callable[[bytes], object],
        link: RaftLink,
        replica: Replica,
        ask_permit: Callable[[Credential | None, bytes, bytes, int], Permit | None],
        ask_thread: Callable[[bytes, int], bytes | None],
        mentions: Callable[[bytes, bytes], bytes],
        login_is_on: Callable[[], bool],
        observe: Callable[[list[float]], None],
        clock_s: Callable[[], float],
        message_event: Any,
        config: Config,
        body_max_bytes: int,
    ) -> None:
        """`find(head or shape)`: looks up the head cache. `ask_permit(credential, segment, skeleton, parent)`: None
        unless such posts certainly pass. `ask_thread(segment, parent)`: the start of a reply's record, or None to
        decline it. `mentions(room, text as in the record)`: the member `Mentions` with its comma, or nothing.
        `observe(seconds)`: records latencies."""

    @property
    def has_permits(self) -> bool: ...
    def forget_permits(self) -> None:
        """Drop the cached results of `ask_permit` and `ask_thread`. Call whenever one may no longer hold."""

    def forget_declined(self) -> None:
        """Forget which posts got no permit, so that `ask_permit` is called for them again."""

    def begin(self, protocol: FastConnection, data: bytes) -> bool:
        """Handle `data` if it is exactly one request with a cached head. False: the caller must parse it."""

    def resolve_posts(self, waiting: list[Resolve], index: int, posted_at: bytes) -> None:
        """Answer the waiters of consecutive committed entries, starting at `index`."""
