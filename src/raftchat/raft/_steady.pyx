"""Replication in the steady state: a settled leader, one membership, and logs that match.

This repeats the usual case of `append.py`, `replication.py` and `durability.py`, on the same `State`. An input is
either handled exactly as they would, or declined without any change. Each method names its twins: change both.
`tests/sweeps/differential/replication.py` compares the two.
"""

cimport cython
from libc.math cimport INFINITY
from libc.stdint cimport int64_t

from raftchat.raft import promotion, replication
from raftchat.raft.messages import AppendEntries, AppendReply, Persisted, Role
from raftchat.raft.progress import Flow

cdef object REPLICATE = Flow.REPLICATE


@cython.final
cdef class SteadyState:
    cdef readonly bint needs_flush
    cdef readonly object commit_index
    cdef readonly double deadline_ms
    cdef object s, log, id, append_max_bytes
    cdef int64_t uncommitted_max_bytes
    cdef double hint_idle_ms

    # Set by `begin`. Only an iteration changes these.
    cdef object term, leader, lead, following, durable_hard, generation
    cdef dict progress
    cdef list voters                    # the progress of the other voters
    cdef int64_t hint, durable_hint
    cdef double until_ms

    def __init__(self, s):
        self.s, self.log, self.id = s, s.log, s.id
        self.append_max_bytes = s.config.append_size_max_bytes
        self.uncommitted_max_bytes = s.config.uncommitted_max_bytes
        self.hint_idle_ms = s.config.commit_hint_idle_ms

    def begin(self, double until_ms):
        self.until_ms = until_ms
        s, lead = self.s, self.s.lead
        self.term, self.leader, self.lead, self.following = s.term, s.leader, lead, s.following
        self.durable_hard, self.generation = s.durable_hard, self.log.generation
        self.hint, self.durable_hint = s.hint, s.durable_hard.commit
        if not s.hard_is_durable or self.hint > self.durable_hint or len(s.history) > 1 or s.recovering or s.full:
            return False
        if lead is None:
            if s.role is not Role.FOLLOWER or not s.leader or s.snapshot_wanted is not None:
                return False
            return s.following.fits and s.following.acked_index >= 0
        voters = s.membership.voters
        if self.id not in voters or lead.transfer_to or s.commit_index < lead.term_start_index:
            return False
        self.progress, self.voters = lead.progress, []
        for node, p in self.progress.items():
            if p.full or not p.counts:
                return False
            if node in voters:
                self.voters.append(p)
        return True

    def propose(self, now_ms, records, time_ms):
        """Python twin: `raft/core.py::propose`."""
        cdef int64_t size_bytes = len(records), uncommitted_bytes
        lead = self.lead
        if lead is None or self.needs_iteration(now_ms):
            return None
        uncommitted_bytes = <int64_t>lead.uncommitted_bytes + size_bytes
        if uncommitted_bytes > self.uncommitted_max_bytes:
            return None
        try:
            appended = self.log.append(records, self.term, time_ms)
        except OSError:
            return None  # The iteration tries again, and handles the error.
        lead.uncommitted.append((appended[1], size_bytes))
        lead.uncommitted_bytes = uncommitted_bytes
        self.s.now_ms = self.s.appended_ms = now_ms
        return appended

    def step(self, now_ms, m):
        """Python twin: `raft/dispatch.py::_check_term`."""
        if self.needs_iteration(now_ms):
            return False
        if type(m) is Persisted:
            return self.receive_persisted(now_ms, m)
        if m.term != self.term or m.sender in <dict>self.s.contradictions:
            return False
        if self.lead is None:
            return type(m) is AppendEntries and self.receive_entries(now_ms, m)
        return type(m) is AppendReply and self.receive_reply(now_ms, m)

    def ready(self, waiting):
        """Python twin: `raft/core.py::ready`."""
        s = self.s
        self.commit_index = s.commit_index
        self.needs_flush = s.durable_index != self.log.last_index
        self.deadline_ms = self.hint_due_ms()
        if self.lead is not None:
            return self.replicate(waiting)
        self.deadline_ms = min(self.deadline_ms, <double>s.election_deadline_ms)
        return self.acknowledge()

    cdef bint needs_iteration(self, double now_ms) except -1:
        """Whether reads wait for a round, or a heartbeat or the storing of the commit index is due."""
        if self.lead is not None and (self.lead.rounds or self.lead.new_reads):
            return True
        return not <double>self.s.now_ms <= now_ms < min(self.until_ms, self.hint_due_ms())

    cdef double hint_due_ms(self) except? -1:
        """Python twin: `raft/durability.py::commit_hint_due_ms`."""
        s = self.s
        if self.hint < self.durable_hint or self.hint < min(<int64_t>s.commit_index, <int64_t>s.durable_index):
            return <double>s.appended_ms + self.hint_idle_ms
        return INFINITY

    cdef bint receive_persisted(self, now_ms, m) except -1:
        """Python twin: `raft/durability.py::receive_persisted`."""
        s, hard_state = self.s, m.hard_state
        if m.generation != self.generation or not (hard_state is None or hard_state is self.durable_hard):
            return False
        s.now_ms = now_ms
        if m.last_index > s.durable_index:
            s.durable_index = m.last_index
        if self.lead is not None:
            self.advance_commit()
        return True

    # The leader

    cdef bint receive_reply(self, now_ms, m) except -1:
        """Python twins: `raft/replication.py::receive_append_reply`, `raft/progress.py::acknowledged`."""
        cdef int64_t match_index = m.match_index
        p = self.progress.get(m.sender)
        if p is None or p.flow is not REPLICATE or match_index >= <int64_t>p.next_index:
            return False
        if not m.success or m.incarnation != p.incarnation or m.recovering or m.full:
            return False
        self.s.now_ms = p.contact_ms = now_ms
        if m.round > p.round:
            p.round = m.round
        if match_index > <int64_t>p.match_index:
            p.match_index = m.match_index
            p.inflight_bytes -= pop_up_to(p.inflight, match_index)
            self.advance_commit()
        if len(self.voters) < len(self.progress) or p.catching_up is not None:
            promotion.observe(self.s, m.sender, p)
        return True

    cdef int advance_commit(self) except -1:
        """Commit the entries that a majority has flushed.

        Counting replicas is safe (3.6.2), because `begin` has checked that the term's first entry is committed.

        Python twins: `raft/replication.py::advance_commit`, `raft/replication.py::durable_on_majority`,
        `raft/quorum.py::reached_by_majority`.
        """
        cdef list durable = [p.match_index for p in self.voters]
        durable.append(self.s.durable_index)
        durable.sort()
        index = durable[(len(durable) - 1) // 2]
        if index > self.s.commit_index:
            self.s.commit_index = index
            self.lead.uncommitted_bytes -= pop_up_to(self.lead.uncommitted, index)
        return 0

    cdef list replicate(self, waiting):
        """Python twins: `raft/replication.py::replicate`, `raft/replication.py::_send_entries`."""
        cdef list messages = []
        cdef int64_t next_index, last_index = self.log.last_index
        message = None
        for node, p in self.progress.items():
            if node in waiting:
                continue
            next_index = p.next_index
            if p.flow is not REPLICATE or p.match_index < p.target_index or next_index < <int64_t>self.log.first_index:
                break
            if next_index > last_index and p.commit_sent >= self.commit_index:
                continue
            if next_index <= last_index and p.inflight:
                break
            if message is None or message.prev_index != next_index - 1:
                message = self.append_entries(next_index)
            if (batch := message.batch) is not None:
                if batch.last_index != last_index:
                    break
                p.inflight_bytes = len(batch.data)
                p.inflight.append((last_index, p.inflight_bytes))
                p.next_index = last_index + 1
            p.commit_sent = self.commit_index
            messages.append((node, message))
        else:
            return messages
        # Only `replication.py` handles probes, snapshots and flow control. It repeats no message that was made above.
        replication.replicate(self.s, self.lead, waiting)
        messages += self.s.messages
        self.s.messages.clear()
        return messages

    cdef object append_entries(self, int64_t next_index):
        """Python twin: `raft/replication.py::_send`."""
        prev_term, batch = self.log.term_at(next_index - 1), self.log.slice(next_index, self.append_max_bytes)
        return AppendEntries(self.id, self.term, next_index - 1, prev_term, self.commit_index, self.lead.round, batch)

    # A follower

    cdef bint receive_entries(self, now_ms, m) except -1:
        """Python twins: `raft/append.py::receive_append_entries`, `raft/append.py::_matches_prev`."""
        s, log, f, batch = self.s, self.log, self.following, m.batch
        if m.sender != self.leader or m.prev_index != log.last_index or m.prev_term != log.last_term:
            return False
        if batch is not None:
            if batch.membership is not None:
                return False
            try:
                log.append_batch(batch, m.prev_index + 1)
            except (OSError, ValueError):
                return False  # The iteration tries again, and handles the error.
            s.appended_ms = now_ms
        s.now_ms = s.heard_ms = now_ms
        s.election_deadline_ms = now_ms + s.election_timeout()
        if m.round > f.round:
            f.round = m.round
        f.verified_index = log.last_index
        s.commit_index = max(s.commit_index, min(m.commit_index, f.verified_index))
        return True

    cdef list acknowledge(self):
        """Python twin: `raft/durability.py::acknowledge`."""
        f = self.following
        match_index = min(f.verified_index, self.s.durable_index)
        if match_index <= f.acked_index and f.round <= f.acked_round:
            return []
        f.acked_index, f.acked_round = match_index, f.round
        return [(self.leader, AppendReply(self.id, self.term, True, match_index, f.round, 0, 0, 0, self.s.incarnation))]


cdef int64_t pop_up_to(batches, int64_t index) except -1:
    """Remove the (last index, bytes) up to `index` from the front of a deque, and return the sum of their bytes."""
    cdef int64_t size_bytes = 0
    while batches and <int64_t>batches[0][0] <= index:
        size_bytes += <int64_t>batches.popleft()[1]
    return size_bytes
