"""The leader's replication state for one member: how far its log matches, and what is in flight.

Knows neither the log nor messages; `replication.py` decides what to send.
"""

from __future__ import annotations

from collections import deque
from dataclasses import dataclass, field
from enum import StrEnum
from math import inf


class Flow(StrEnum):
    PROBE = "probe"
    """The last matching entry is unknown: send one AppendEntries at a time, until one matches."""
    REPLICATE = "replicate"
    """The logs match: send ahead, as much as the window allows."""
    SNAPSHOT = "snapshot"
    """The member needs a snapshot: send no entries until it is installed."""


@dataclass(slots=True, eq=False)
class CatchingUp:
    """A learner's rounds of replication (4.2.1). A round ends when the learner has reached `target_index`."""

    target_index: int
    """The leader's last index when the current round began."""
    began_ms: float
    rounds: int = 0
    """Completed rounds."""
    last_round_ms: float = inf
    """How long the last of them took."""


@dataclass(slots=True, eq=False)
class Progress:
    """matchIndex and nextIndex of figure 3.1, and flow control (10.2.1)."""

    next_index: int
    """To be sent next; in flight between `match_index` and here."""
    since_ms: float
    """Silence before this time does not count: the member was not asked, or this node was paused."""
    flow: Flow = Flow.PROBE
    match_index: int = 0
    """The member's log is durable and equal to ours up to here."""
    probe_sent: bool = False
    inflight: deque[tuple[int, int]] = field(default_factory=deque)
    """(last index, bytes) of each AppendEntries that was sent and not acknowledged."""
    inflight_bytes: int = 0
    round: int = 0
    """Latest heartbeat round it answered (6.4)."""
    contact_ms: float = -inf
    """When it last answered."""
    commit_sent: int = 0
    """Commit index last sent."""
    snapshot_index: int = 0
    """Last index of the first snapshot that it was offered."""
    catching_up: CatchingUp | None = None
    """None: it is a voter, or was not observed yet."""
    takes_snapshot: bool = True
    """False after it has failed to fetch a snapshot."""
    target_index: int = 0
    """The leader's last index when pipelining began. Below that, the member is still catching up."""

    full: bool = False
    """Its disk is full, according to its last reply."""
    incarnation: int = 0
    """From its last reply; 0: there was none yet."""
    recovering: bool = False
    """Its replies count in no majority until the same incarnation reports that it has recovered."""
    barrier_index: int = 0
    """The entry that must be committed before that (`recovery.py`)."""
    lost_entries: bool = False
    """It has lost acknowledged entries and has no new incarnation yet. It counts in no majority meanwhile."""
    lost_index: int = 0
    """The last entry that it acknowledged and then lost; 0: none."""

    @property
    def counts(self) -> bool:
        """Whether what this member holds and answers may be part of a majority. Nothing else decides that."""
        return not (self.recovering or self.lost_entries)

    def reset(self, next_index: int) -> None:
        """Forget what was known of the member's log, because it has a new incarnation."""
        self.match_index = 0
        self.round = 0
        self.target_index = 0
        self.commit_sent = 0
        self.takes_snapshot = True
        self.catching_up = None
        self.lost_entries = False
        self.probe(next_index)

    def probe(self, next_index: int) -> None:
        """Search for the last matching entry, from `next_index` downwards."""
        assert next_index > self.match_index, "what is matched need not be looked for"
        self.flow = Flow.PROBE
        self.next_index = next_index
        self.probe_sent = False
        self._forget_inflight()

    def replicate(self, last_index: int) -> None:
        """Start pipelining after `match_index`. `last_index` is the end of the leader's log."""
        self.flow = Flow.REPLICATE
        self.target_index = last_index
        self.next_index = self.match_index + 1
        self._forget_inflight()

    def snapshot(self, last_index: int) -> None:
        """Send no entries until the member has installed a snapshot up to `last_index`."""
        self.flow = Flow.SNAPSHOT
        self.snapshot_index = last_index
        self.probe_sent = False
        self._forget_inflight()

    def sent(self, last_index: int, size_bytes: int) -> None:
        """Entries up to `last_index` are on their way."""
        assert last_index >= self.next_index
        self.inflight.append((last_index, size_bytes))
        self.inflight_bytes += size_bytes
        self.next_index = last_index + 1

    def acknowledged(self, match_index: int) -> bool:
        """Record an acknowledgement. False if it is no news (late, repeated or reordered).

        Cython twin: `raft/_steady.pyx::receive_reply`.
        """
        if match_index <= self.match_index:
            return False
        self.match_index = match_index
        if self.next_index <= match_index:
            self.next_index = match_index + 1
        inflight = self.inflight
        while inflight and inflight[0][0] <= match_index:
            self.inflight_bytes -= inflight.popleft()[1]
        return True

    def _forget_inflight(self) -> None:
        self.inflight.clear()
        self.inflight_bytes = 0
