"""Handles a batch, its flush and its acknowledgement on arrival, while no other part of the driver has work.

A short iteration has the result of a whole one with that single input. An input that is declined needs a whole iteration.

Python twins: `node/driver.py`, `node/proposals.py`.
"""

cimport cython
from libc.math cimport INFINITY, fabs

from raftchat.ipc.frames import Accepted
from raftchat.raft.messages import AppendEntries, AppendReply, Persisted

# If the wall clock has drifted more than this from the monotonic clock, `LogClock` must check it in a whole iteration.
cdef double CLOCKS_AGREE_MS = 10


@cython.final
cdef class ShortIterations:
    cdef readonly size_t count, batches, syncs
    cdef readonly double deadline_ms
    cdef object raft, log, disk, network, clients, notices, spare, group, keys, check_unstamped, on_end
    cdef object record_max_bytes
    cdef double notice_interval_ms
    cdef size_t usable_bytes
    cdef object commit_index, active_sequence   # as announced to the workers

    # Set by `allow`.
    cdef double until_ms, wall_offset_ms
    cdef bint leads
    cdef size_t other_batches
    cdef object steady                          # the cached result of `Raft.steady`, or None

    def __init__(
        self, config, raft, log, disk, network, clients, notices, spare, group, keys, check_unstamped, usable_bytes,
        on_end
    ):
        self.raft, self.log, self.disk, self.network, self.clients = raft, log, disk, network, clients
        self.notices, self.spare, self.group, self.keys = notices, spare, group, keys
        self.check_unstamped, self.usable_bytes, self.on_end = check_unstamped, usable_bytes, on_end
        self.record_max_bytes, self.notice_interval_ms = config.record_size_max_bytes, config.commit_notice_interval_ms
        self.commit_index, self.active_sequence = 0, log.active_sequence
        self.until_ms, self.deadline_ms = -INFINITY, INFINITY

    def allow(self, double until_ms, double wall_offset_ms, bint leads, size_t other_batches):
        self.until_ms = -INFINITY if self.on_end is None else until_ms
        self.wall_offset_ms, self.leads, self.other_batches = wall_offset_ms, leads, other_batches
        self.steady, self.deadline_ms = None, INFINITY

    def suspend(self):
        self.until_ms = -INFINITY

    def propose(self, client, batch, records, others, now_ms, wall_ms, last_index=None):
        if last_index is not None and last_index != self.log.last_index:
            return False
        # Batches that arrive during a flush gain more by sharing an iteration.
        if not (self.leads and self.is_allowed(now_ms, len(records))) or self.disk.busy:
            return False
        if fabs(<double>wall_ms - <double>now_ms - self.wall_offset_ms) > CLOCKS_AGREE_MS:
            return False
        try:
            if not self.check_unstamped(records, self.record_max_bytes):
                return False
        except ValueError:
            return False
        if self.group.expects_others(client, now_ms) or not (self.keys is None or self.keys.are_new(records, others)):
            return False
        if (appended := self.steady.propose(now_ms, records, wall_ms)) is None:
            return False
        self.batches += 1
        self.group.appended(client, appended[0], appended[1])
        self.emit(now_ms)
        client.accepted(Accepted(batch, appended[0], self.log.last_term, self.log.last_time_ms))
        self.deadline_ms = min(self.deadline_ms, <double>now_ms + self.notice_interval_ms)
        self.end(now_ms)
        return True

    def step(self, message, now_ms):
        cdef size_t size_bytes = 0
        if type(message) is AppendEntries:
            size_bytes = 0 if message.batch is None else len(message.batch.data)
        elif type(message) is not AppendReply and type(message) is not Persisted:
            return False
        if not (self.is_allowed(now_ms, size_bytes) and self.steady.step(now_ms, message)):
            return False
        self.emit(now_ms)
        self.end(now_ms)
        return True

    cpdef announce_segments(self):
        if self.log.active_sequence != self.active_sequence:
            self.active_sequence = self.log.active_sequence
            self.clients.segments_changed()

    cpdef bint announce_commit(self, index) except -1:
        if index == self.commit_index:
            return False
        self.commit_index = index
        self.clients.commit(index)
        return True

    cdef bint is_allowed(self, double now_ms, size_t size_bytes) except -1:
        if now_ms >= self.until_ms or self.raft.has_ready:
            return False
        if self.steady is None:
            self.steady = self.raft.steady()
        return self.steady is not None and <size_t>self.log.active_used_bytes + size_bytes <= self.usable_bytes

    cdef int emit(self, now_ms) except -1:
        cdef list messages = self.steady.ready(self.spare.choose(now_ms, self.other_batches + self.batches))
        if messages or now_ms >= self.notices.deadline_ms:
            self.notices.send(messages, now_ms, leads=self.leads)
            self.network.flush()
        if self.steady.needs_flush and not self.disk.busy:
            self.syncs += 1
            self.disk.start(None)
        return 0

    cdef int end(self, now_ms) except -1:
        self.announce_segments()
        cdef bint has_committed = self.announce_commit(self.steady.commit_index)
        if has_committed:
            self.deadline_ms = INFINITY
            self.clients.flush()
            if self.leads:
                self.group.committed(self.commit_index, now_ms)
        self.count += 1
        deadline_ms = min(<double>self.steady.deadline_ms, <double>self.notices.deadline_ms)
        self.on_end(now_ms, min(deadline_ms, <double>self.spare.deadline_ms, self.deadline_ms), has_committed)
        return 0
