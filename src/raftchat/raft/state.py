"""The state of one Raft node (figure 3.1, "State"), and queries on it.

Roles change in `roles.py` and nowhere else. Knows nothing of messages' meaning.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, field
from math import inf
from random import Random

from raftchat.config import Config
from raftchat.raft.membership import Membership
from raftchat.raft.messages import HardState, InstallSnapshot, Log, PeerMessage, Read, Role
from raftchat.raft.progress import Progress


@dataclass(slots=True, eq=False)
class Following:
    """A follower's state within one term."""

    verified_index: int
    """Our log is known to be the leader's up to here: all that leaderCommit may commit."""
    fits: bool = False
    """The leader's last message matched our log. Only then is there something to acknowledge."""
    round: int = 0
    acked_index: int = -1
    acked_round: int = 0
    barrier_index: int = 0
    """The committed entry that ends recovery once our log holds it; 0: not known yet."""
    rejected_leader: int = 0
    """The leader of this term, if it contradicts what this node has: it is not followed."""


@dataclass(slots=True, eq=False)
class Leadership:
    """A leader's state, discarded when it steps down."""

    term_start_index: int
    """The no-op of this term; nothing of ours is committed before it is (3.6.2, 6.4)."""
    heartbeat_at_ms: float
    progress: dict[int, Progress] = field(default_factory=dict)
    """All other members."""
    round: int = 0
    """Rounds of heartbeats begun. Every AppendEntries carries it."""
    beat: bool = True
    """The next `ready()` must send `round` to all members."""
    new_reads: list[tuple[int, int]] = field(default_factory=list)
    """(node, context) that wait for a round to begin."""
    rounds: deque[tuple[int, int, list[tuple[int, int]]]] = field(default_factory=deque)
    """(round, index to read at, reads) that wait for a majority to answer it."""
    round_ms: float = 0.0
    """When the last of those began."""
    uncommitted: deque[tuple[int, int]] = field(default_factory=deque)
    """(last index, bytes) of each proposal that is not committed."""
    uncommitted_bytes: int = 0
    transfer_to: int = 0
    transfer_sent: bool = False
    transfer_deadline_ms: float = 0.0
    promotion_due: bool = False
    """A heartbeat went out since learners were last looked at."""
    leaving: bool = False
    """Our own removal is committed: step down once the others have been told."""


@dataclass(slots=True, eq=False)
class State:
    config: Config
    id: int
    log: Log
    durable_hard: HardState
    history: list[tuple[int, Membership]]
    """(index, membership): the last committed one, then at most one that is not. Rolled back with the log (4.1)."""
    random: Random
    noop: bytes
    pack_membership: Callable[[bytes], bytes]
    now_ms: float
    incarnation: int
    recovering: bool
    """May have forgotten votes or entries: neither votes nor counts (`recovery.py`)."""
    rolled_back: bool = False
    """The disk was rolled back within this incarnation, so a new one must begin."""
    full: bool = False
    """The disk has space for only a few more entries. Set by the caller."""

    # Persistent (figure 3.1).
    term: int = field(init=False)
    vote: int = field(init=False)
    durable_index: int = field(init=False)
    hint: int = field(init=False)
    """Commit index that is to be in the hard state."""
    appended_ms: float = field(init=False)

    # Volatile.
    role: Role = Role.FOLLOWER
    leader: int = 0
    commit_index: int = field(init=False)
    heard_ms: float = field(init=False)
    """When `leader` was last heard from."""
    election_deadline_ms: float = field(init=False)
    following: Following = field(init=False)
    lead: Leadership | None = None
    votes: dict[int, bool] = field(default_factory=dict)
    contradictions: dict[int, tuple[str, float]] = field(default_factory=dict)
    """Node → its last claim that contradicts this node's state, and when it was made."""
    asked_ms: float = -inf
    """When this node last became a pre-candidate."""
    transfer: bool = False
    """This candidacy was asked for by the old leader (3.10)."""
    snapshot: InstallSnapshot | None = None
    """The snapshot that this node can offer."""
    snapshot_better_below: int = 0
    """A follower that needs entries below this index catches up faster with the snapshot."""
    snapshot_wanted: InstallSnapshot | None = None

    # Output.
    messages: list[tuple[int, PeerMessage]] = field(default_factory=list)
    held: list[tuple[int, PeerMessage]] = field(default_factory=list)
    """Replies of this term that wait for term and vote to be durable."""
    reads: list[Read] = field(default_factory=list)
    forward_contexts: list[int] = field(default_factory=list)
    """Reads that go to the leader with the next `ready()`."""
    forwarded: dict[int, tuple[float, list[int], int]] = field(default_factory=dict)
    """Request → (deadline, contexts, commit index when it was sent)."""
    forward_next: int = field(init=False)

    def __post_init__(self) -> None:
        log, hard_state = self.log, self.durable_hard
        if self.id < 1:
            raise ValueError("node ids start at 1")
        if self.recovering and not self.incarnation:
            raise ValueError("a recovering member needs an incarnation")
        if hard_state.commit > log.last_index:
            raise ValueError(
                f"the log ends at {log.last_index}, below {hard_state.commit}, which was committed: it has lost entries"
            )
        indexes = [index for index, _ in self.history]
        if not indexes or sorted(set(indexes)) != indexes or indexes[-1] > log.last_index:
            raise ValueError(f"memberships at {indexes} do not fit a log that ends at {log.last_index}")
        # The log may have become durable before the term that it was written in.
        self.term = max(hard_state.term, log.last_term)
        self.vote = hard_state.vote if self.term == hard_state.term else 0
        self.durable_index = min(log.synced_index, log.last_index)
        self.hint = hard_state.commit
        self.commit_index = max(hard_state.commit, log.first_index - 1)
        self.appended_ms = self.heard_ms = self.now_ms
        self.election_deadline_ms = self.now_ms + self.election_timeout()
        self.following = Following(self.commit_index)
        # Random, so that a late reply to a request from before a restart matches no new request.
        self.forward_next = self.random.getrandbits(62)
        self.forget_old_memberships()

    @property
    def membership(self) -> Membership:
        return self.history[-1][1]

    @property
    def is_voter(self) -> bool:
        return self.id in self.membership.voters

    @property
    def has_peers(self) -> bool:
        return len(self.membership.voters) > 1

    @property
    def may_campaign(self) -> bool:
        """Whether this node is not recovering, and votes in the current configuration or one it may roll back to.

        4.2.2: a server whose removal is in its own log but not known to be committed still starts elections. It may
        hold the only copy, and the others, who do not know of it, may be unable to elect anybody without it.
        """
        if self.recovering:
            return False
        # The usual case first: this runs in every iteration while there is no leader.
        return self.id in self.history[-1][1].voters or any(self.id in before.voters for _, before in self.history)

    @property
    def hard_is_durable(self) -> bool:
        """Whether term and vote are durable. A vote is final within its term, so this covers all replies of the
        term."""
        return self.durable_hard.term == self.term and self.durable_hard.vote == self.vote

    @property
    def hears_leader(self) -> bool:
        """A leader was heard of within the minimum election timeout; a leader hears itself (4.2.3, 6.2)."""
        if self.role is Role.LEADER:
            return True
        return self.leader != 0 and self.now_ms - self.heard_ms < self.config.election_timeout_ms

    @property
    def match_index(self) -> int:
        """The index up to which a follower's log is durable and equal to the leader's."""
        return min(self.following.verified_index, self.durable_index)

    @property
    def commit_hint(self) -> int:
        """What may be written as the hard state's commit index."""
        return max(self.durable_hard.commit, min(self.commit_index, self.durable_index))

    def election_timeout(self) -> float:
        """A random timeout, so that one node starts first (3.4). A narrow spread shortens elections but causes more
        ties (9.3), which `election.py` breaks by node id.

        A node with a full disk waits twice as long, so that others go first. If none does, it leads and serves reads.
        """
        timeout_ms = self.config.election_timeout_ms * (
            1.0 + self.config.election_spread_percent / 100 * self.random.random()
        )
        return 2 * timeout_ms if self.full and self.has_peers else timeout_ms

    def is_up_to_date(self, last_term: int, last_index: int) -> bool:
        """Whether a candidate's log is at least as up to date as ours (3.6.1)."""
        return (last_term, last_index) >= (self.log.last_term, self.log.last_index)

    def send(self, to: int, message: PeerMessage) -> None:
        self.messages.append((to, message))

    def hold(self, to: int, message: PeerMessage) -> None:
        """Send once term and vote are durable (3.8), at once if they are."""
        (self.messages if self.hard_is_durable else self.held).append((to, message))

    def forget_old_memberships(self) -> None:
        """What is committed is never rolled back, so nothing before the last committed one is needed."""
        history = self.history
        while len(history) > 1 and history[1][0] <= self.commit_index:
            del history[0]
