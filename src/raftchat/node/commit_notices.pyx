"""Delays commit notices: AppendEntries that carry only a new commit index.

Each notice wakes the follower, although the next entries or heartbeat carry the same index. So a notice is held for a
few milliseconds, unless the follower recently forwarded a post or a read. To Raft, this is only network delay.
"""

cimport cython
from libc.math cimport INFINITY

from raftchat.raft.messages import AppendEntries, ReadIndexReply


@cython.final
cdef class CommitNotices:
    cdef readonly double deadline_ms
    cdef double _interval_ms, _active_ms
    cdef object _transport
    cdef dict _last_sent                # node → term, round and last index of the AppendEntries that it was last sent
    cdef dict _held                     # node → the latest notice that is held back
    cdef dict _asked_ms

    def __init__(self, config, transport):
        self._interval_ms = config.commit_notice_interval_ms
        self._active_ms = config.worker_active_ms
        self._transport = transport
        self._last_sent, self._held, self._asked_ms = {}, {}, {}
        self.deadline_ms = INFINITY

    def asked(self, node, now_ms):
        """A client of `node` waits for a commit. For a while, that node gets notices without delay."""
        self._asked_ms[node] = now_ms
        self._release(node)

    cpdef bint is_active(self, node, double now_ms) except -1:
        return node in self._asked_ms and now_ms - <double>self._asked_ms[node] < self._active_ms

    def send(self, list messages not None, double now_ms, *, bint leads):
        """Send the core's messages in order. Notices are held back only while this node `leads`."""
        for to, message in messages:
            if type(message) is AppendEntries:
                self._append_entries(to, message, now_ms)
                continue
            if type(message) is ReadIndexReply:
                self.asked(to, now_ms)
            self._transport.send(to, message)
        if self._held and (now_ms >= self.deadline_ms or not leads):
            for node in list(self._held):
                self._release(node)

    cdef _append_entries(self, to, message, double now_ms):
        batch = message.batch
        position = (message.term, message.round, message.prev_index if batch is None else batch.last_index)
        if batch is None and position == self._last_sent.get(to):
            if not self.is_active(to, now_ms):
                if not self._held:
                    self.deadline_ms = now_ms + self._interval_ms
                self._held[to] = message
                return
        else:
            self._last_sent[to] = position
        # This message supersedes the held one.
        self._held.pop(to, None)
        if not self._held:
            self.deadline_ms = INFINITY
        self._transport.send(to, message)

    cdef _release(self, node):
        message = self._held.pop(node, None)
        if message is not None:
            self._transport.send(node, message)
        if not self._held:
            self.deadline_ms = INFINITY
