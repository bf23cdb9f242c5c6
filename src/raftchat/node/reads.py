"""Gets read indexes from the leader for linearizable reads. Reads that arrive together share one round.

Without a leader, reads wait, limited in time and size. After each change of leader, the node also requests a read index
for itself. It has *caught up* once it reaches that index. It is *behind* if reaching a read index takes too long.
`raft/read_index.py` confirms the indexes.
"""

from __future__ import annotations

from math import inf

from raftchat.config import Config
from raftchat.node.leader_contact import LeaderContact
from raftchat.node.request_queue import READ_SIZE_BYTES, Client, PendingRead, RequestQueue
from raftchat.raft import Raft
from raftchat.raft.messages import FastPathOutput


class Reads:
    def __init__(self, config: Config, raft: Raft, contact: LeaderContact) -> None:
        self._config = config
        self._raft = raft
        self._leader_contact = contact
        self._new: list[tuple[Client, int]] = []
        self._queue: RequestQueue[PendingRead] = RequestQueue(config.leader_wait_max_bytes)
        self._arrivals = 0
        self._rounds: dict[int, list[PendingRead]] = {}
        self._round = 0
        self._own_round = 0
        """The round of the node's own request; 0: none is in flight."""
        self._caught_up_at = 0
        """Commit index from which this node counts as caught up; 0: not known yet."""
        self._own_due_ms = 0.0
        self._leader = 0
        self._unreached: tuple[int, float] | None = None
        """A read index that is not yet committed here, and the deadline for reaching it."""

    def read(self, client: Client, context: int) -> None:
        """Queue a read for the next iteration. `client.read_at` is called once with the answer."""
        self._new.append((client, context))

    def try_fast_path(self, client: Client, context: int, now_ms: float) -> FastPathOutput | None:
        """Start a round without an iteration. None: that is not possible, and nothing was changed."""
        if self._new or self._queue.items or not self._leader_contact.has_leader():
            return None
        done = self._raft.try_fast_path(now_ms, None, self._round + 1)
        if done is not None:
            self._round += 1
            self._rounds[self._round] = [self._pending_read(client, context, now_ms)]
        return done

    def submit_pending(self) -> None:
        """Start one round for all waiting and new reads. Without a leader they keep waiting."""
        if not self._new and not self._queue.items:
            return
        round: list[PendingRead] = []
        contact = self._leader_contact
        if contact.has_leader():
            round += self._queue.expired(inf)
        for late in self._queue.expired(contact.now_ms):
            late.client.read_at(late.context, 0)
        new, self._new = self._new, []
        for client, context in new:
            read = self._pending_read(client, context, contact.now_ms)
            if contact.has_leader():
                round.append(read)
            elif not self._queue.put(read):
                client.read_at(context, 0)
        if round:
            self._round += 1
            self._rounds[self._round] = round
            self._raft.read_index(self._round)

    def answer(self, context: int, index: int) -> None:
        """Take the core's read index for round `context`; 0: no leader confirmed it."""
        if self._unreached is None and index > self._raft.commit_index:
            self._unreached = index, self._leader_contact.now_ms + self._config.leader_wait_max_ms
        if context == self._own_round:
            self._own_round, self._caught_up_at = 0, index
            self._own_due_ms = self._leader_contact.now_ms + self._config.heartbeat_interval_ms
            return
        for read in self._rounds.pop(context):
            # Asking again is always safe: the answer is about a later moment.
            if index or not (self._leader_contact.may_wait(read.deadline_ms) and self._queue.put(read)):
                read.client.read_at(read.context, index)

    @property
    def deadline_ms(self) -> float:
        """When the next iteration is due; inf if only input requires one."""
        own_due_ms = self._own_due()
        if self._unreached is not None and self._unreached[1] > self._leader_contact.now_ms:
            own_due_ms = min(own_due_ms, self._unreached[1])
        if not self._queue.items:
            return own_due_ms
        return min(own_due_ms, self._leader_contact.next_try_ms(self._queue.deadline_ms))

    # Whether this node has caught up

    def request_own_index(self) -> None:
        if self._leader_contact.now_ms >= self._own_due():
            self._round += 1
            self._own_round = self._round
            self._raft.read_index(self._round)

    def leader_lost(self) -> None:
        """The connection to the leader broke. A node that does not learn of commits is not ready."""
        self._caught_up_at = 0
        self._own_due_ms = self._leader_contact.now_ms + self._config.heartbeat_interval_ms

    def leader_changed(self) -> None:
        """The leader or the term changed. Forget the old leader's read indexes, and ask the new one."""
        self._caught_up_at = 0
        self._unreached = None
        self._own_due_ms = self._leader_contact.now_ms

    def set_leader(self, leader: int) -> None:
        """Record the leader last announced to the workers; 0: none."""
        self._leader = leader

    def has_caught_up(self, commit_index: int) -> bool:
        """Whether this node has everything that was committed when its leader was last asked."""
        return 0 < self._caught_up_at <= commit_index

    def is_behind(self, commit_index: int) -> bool:
        """Whether this node has failed to reach a read index in time."""
        if self._unreached is None:
            return False
        if commit_index >= self._unreached[0]:
            self._unreached = None
            return False
        return self._leader_contact.now_ms >= self._unreached[1]

    def _own_due(self) -> float:
        if self._leader == 0 or self._own_round or self._caught_up_at:
            return inf
        return self._own_due_ms

    def _pending_read(self, client: Client, context: int, now_ms: float) -> PendingRead:
        self._arrivals += 1
        return PendingRead(self._arrivals, now_ms + self._config.leader_wait_max_ms, client, READ_SIZE_BYTES, context)
