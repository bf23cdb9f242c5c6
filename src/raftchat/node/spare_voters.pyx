"""While batches follow each other closely, only a majority gets each at once. The other voters get several in one.

A batch costs every follower that gets it two wake-ups and a flush. The first batch after a pause goes to all, and a
follower whose clients wait for commits is never spare. To Raft, this is only network delay: if the majority stalls,
the others get the entries when the interval ends, and whoever answers first is part of the next majority.
"""

cimport cython
from libc.math cimport INFINITY


@cython.final
cdef class SpareVoters:
    cdef readonly list waiting
    cdef object _raft, _is_active
    cdef size_t _batches
    cdef double _interval_ms
    cdef double _until_ms               # the end of the interval that began when all followers last got all entries

    def __init__(self, config, raft, is_active):
        """`is_active(node, now_ms)`: its clients have recently waited for a commit."""
        self._interval_ms = config.commit_notice_interval_ms
        self._raft = raft
        self._is_active = is_active
        self._until_ms = -INFINITY
        self.waiting = []

    @property
    def deadline_ms(self):
        return self._until_ms if self.waiting else INFINITY

    def choose(self, double now_ms, size_t batches):
        """Call it once in each iteration, with the number of batches appended so far. Returns `waiting`."""
        has_appended, self._batches = batches != self._batches, batches
        if now_ms >= self._until_ms:
            if has_appended or self.waiting:
                self._until_ms, self.waiting = now_ms + self._interval_ms, []
        elif self.waiting:
            self.waiting = [node for node in self.waiting if not self._is_active(node, now_ms)]
        elif has_appended:
            self.waiting = self._raft.spare_voters(lambda node: self._is_active(node, now_ms))
        return self.waiting
