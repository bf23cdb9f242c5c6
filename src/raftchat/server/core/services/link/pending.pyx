"""Tracks proposed posts until their outcome is known.

The committed entry at a proposal's index decides it. The same term means that it is the proposed entry (Log Matching,
dissertation 3.5). Another term means that it was overwritten. A proposal has also failed once an entry of a later term
is committed below it, since terms never decrease along a log.
"""

cimport cython

from raftchat.log.render cimport put_digits, render_second

from math import inf

from raftchat.ipc.frames import Refusal
from raftchat.ipc.outcome import Failure, Posted
from raftchat.common.units import rfc3339

_REFUSED = {
    Refusal.NO_LEADER: Failure.NO_LEADER,
    Refusal.OVERLOADED: Failure.OVERLOADED,
    Refusal.DISK_FULL: Failure.DISK_FULL,
    Refusal.LOST: Failure.UNKNOWN,
    Refusal.BAD: Failure.BAD,
    Refusal.SHUTTING_DOWN: Failure.SHUTTING_DOWN,
    Refusal.KEY_REUSED: Failure.KEY_REUSED,
}


def _resolve_each(waiting, index, posted_at):
    """Resolve the waiters of consecutive committed entries, starting at `index`."""
    for resolve in waiting:
        resolve(Posted(index, posted_at))
        index += 1


cdef bytes _posted_at(uint64_t time_ms):
    """Format a time as `rfc3339` does. The time must be before the year 10000."""
    cdef char text[24]
    render_second(text, time_ms // 1000)
    put_digits(text + 20, time_ms % 1000, 3)
    text[23] = c"Z"
    return text[:24]


@cython.final
@cython.freelist(8)
cdef class _Batch:
    cdef object number
    cdef list waiting
    cdef Py_ssize_t size_bytes
    cdef double deadline_ms
    cdef uint64_t first_index, term
    cdef bytes posted_at


cdef list _release(PendingPosts pending, _Batch batch):
    """Take a removed batch out of the totals, and return the callbacks that it has left."""
    pending.size_bytes -= batch.size_bytes
    pending.posts -= len(batch.waiting)
    return batch.waiting


@cython.final
cdef class PendingPosts:
    def __init__(self):
        self.resolve_posts = _resolve_each
        self._proposed, self._accepted = {}, {}

    def __len__(self):
        """Number of batches."""
        return len(self._proposed) + len(self._accepted)

    cpdef propose(self, number, list waiting, Py_ssize_t size_bytes, double deadline_ms):
        """Register a batch with one callback per record. `deadline_ms` never decreases from call to call."""
        cdef _Batch batch = _Batch.__new__(_Batch)
        batch.number, batch.waiting, batch.size_bytes, batch.deadline_ms = number, waiting, size_bytes, deadline_ms
        self._proposed[number] = batch
        self.size_bytes += size_bytes
        self.posts += len(waiting)

    cpdef accept(self, number, uint64_t first_index, uint64_t term, uint64_t time_ms):
        """Note that the leader appended a batch. If it has already timed out, its outcome stays unknown."""
        cdef _Batch batch = self._proposed.pop(number, None)
        if batch is not None and not term:
            # Term 0 means that a post with this idempotency key is already committed.
            assert len(batch.waiting) == 1
            _release(self, batch)[0](Posted(first_index, rfc3339(time_ms), before=True))
        elif batch is not None:
            batch.first_index, batch.term, batch.posted_at = first_index, term, _posted_at(time_ms)
            self._accepted[number] = batch

    def refuse(self, number, reason):
        for resolve in self.take_back(number):
            resolve(_REFUSED[reason])

    def take_back(self, number):
        """Remove a batch in order to propose it again. Returns its callbacks, or none if it is no longer pending."""
        batch = self._proposed.pop(number, None)
        return [] if batch is None else _release(self, batch)

    cpdef bint has_decided(self, uint64_t applied_index) except -1:
        """Whether the committed entries up to `applied_index` decide any proposal."""
        cdef _Batch batch
        for batch in self._accepted.values():
            if batch.first_index <= applied_index:
                return True
        return False

    cpdef decide(self, uint64_t applied_index, term_at, dict refused=None):
        """Resolve all proposals that the committed entries up to `applied_index` decide.

        `refused`: the codes of the entries that lacked a right, by ascending index.
        """
        if not self._accepted:
            return
        cdef _Batch batch
        cdef uint64_t applied_term = term_at(applied_index), first, decided
        cdef uint64_t last_refused = next(reversed(refused)) if refused else 0
        for batch in [each for each in self._accepted.values()]:
            first = batch.first_index
            if first <= applied_index and batch.waiting:
                decided = min(<uint64_t>len(batch.waiting), applied_index - first + 1)
                waiting, batch.waiting = batch.waiting[:decided], batch.waiting[decided:]
                batch.first_index += decided
                self.posts -= decided
                if last_refused < first and term_at(first) == term_at(first + decided - 1) == batch.term:
                    # Terms never fall along a log, so all between are of this term as well.
                    self.resolve_posts(waiting, first, batch.posted_at)
                else:
                    for index, resolve in enumerate(waiting, first):
                        if term_at(index) != batch.term:
                            resolve(Failure.NOT_COMMITTED)
                        elif refused and index in refused:
                            resolve(Failure[refused[index].upper()])
                        else:
                            resolve(Posted(index, batch.posted_at))
            if not batch.waiting or applied_term > batch.term:
                del self._accepted[batch.number]
                for resolve in _release(self, batch):
                    resolve(Failure.NOT_COMMITTED)

    def expire(self, double now_ms):
        """Resolve proposals that are past their deadline as unknown."""
        cdef _Batch batch
        for batches in (self._proposed, self._accepted):
            # In order of insertion, which for accepted batches may differ from that of deadlines: look at all.
            for batch in list(batches.values()):
                if batch.deadline_ms <= now_ms:
                    del batches[batch.number]
                    for resolve in _release(self, batch):
                        resolve(Failure.UNKNOWN)

    def abandon(self):
        """Resolve all proposals as unknown."""
        self.expire(inf)
