"""Collects the frames for one worker, and decides when they are worth waking it."""

from libc.math cimport INFINITY

from raftchat.ipc.frames import encode_accepted, encode_commit, encode_leader


cdef class Outbox:
    cdef public object transport
    cdef public bint is_paused
    cdef readonly list frames
    cdef object commit_index, new_leader        # None: nothing new to send
    cdef object loop, timer
    cdef bint is_urgent                         # `frames` holds one that must not be delayed
    cdef double interval_s, active_s, asked_s, commit_sent_s

    def __init__(self, config, loop):
        self.frames, self.loop = [], loop
        self.interval_s, self.active_s = config.commit_notice_interval_ms / 1000, config.worker_active_ms / 1000
        self.asked_s = self.commit_sent_s = -INFINITY

    def note_request(self):
        self.asked_s = self.loop.time()

    def accepted(self, accepted):
        self.frames.append(encode_accepted(accepted))
        if not accepted.term:
            self.is_urgent = True  # A repeated post is already committed, so no COMMIT frame will follow.

    def commit(self, index):
        self.commit_index = index

    def leader(self, leader):
        self.new_leader = leader

    def put(self, frame):
        self.is_urgent = True
        self.frames.append(frame)

    def flush(self):
        cdef double now_s = self.loop.time()
        if not self.is_due(now_s):
            if self.timer is None and (self.frames or self.commit_index is not None):
                self.timer = self.loop.call_later(self.interval_s, self._flush_all)
            return
        if self.timer is not None:
            self.timer.cancel()
            self.timer = None
        self.is_urgent = False
        if not self.is_paused:
            if self.commit_index is not None:
                self.commit_sent_s = now_s
                self.frames.append(encode_commit(self.commit_index))
                self.commit_index = None
            if self.new_leader is not None:
                # After the commit index: "ready" promises that the worker's commit index is current.
                self.frames.append(encode_leader(self.new_leader))
                self.new_leader = None
        if self.frames:
            frames, self.frames = self.frames, []
            if self.transport is not None:
                self.transport.write(b"".join(frames))

    cdef bint is_due(self, double now_s) noexcept:
        """Whether to write now. Each write wakes the worker, which is expensive for both processes.

        ACCEPTED is useless to the worker before the commit. A worker without requests need not learn of every batch.
        """
        if self.is_urgent or self.new_leader is not None:
            return True
        if self.commit_index is None:
            return False
        return now_s - self.asked_s < self.active_s or now_s - self.commit_sent_s >= self.interval_s

    def _flush_all(self):
        self.timer, self.is_urgent = None, True
        self.flush()
