"""The C base class of `Replica`: applies committed entries in slices, and hands each to the subscribers.

Every worker of the cluster runs this loop for every commit, mostly with cold CPU caches. A slice of plain posts runs no
Python code, unless a socket or a subscriber waits for the slice.
"""

cimport cython
from libc.stdint cimport int64_t

from raftchat.server.core.services.link.pending cimport PendingPosts

from raftchat.chat import apply
from raftchat.chat.moves.gaps import ends_with_gap
from raftchat.chat.rooms._posts import apply_plain_posts
from raftchat.chat.rooms.access_commands import KIND_ACCESS
from raftchat.server.core.services.applying.applied import Slice

cdef int64_t SLICE_MIN = 256
cdef double SLICE_TIME_MAX_S = 0.005
_SLICE_MAX = 65_536
# Commands that change who may read a room. Earlier messages are published first, under the old rights.
_SLICE_BREAKS = frozenset((KIND_ACCESS,))


@cython.final
cdef class Subscription:
    cdef readonly object stage
    cdef public object subscriber, posts_too
    cdef public tuple only
    cdef object guard

    def __init__(self, stage, subscriber, posts_too, only, guard):
        self.stage, self.subscriber, self.posts_too, self.guard = stage, subscriber, posts_too, guard
        self.only = only

    cdef bint wants(self, set kinds) except -1:
        """Whether the subscriber is called for a slice with commands or events. `kinds`: the classes of its events."""
        for kind in self.only:
            if kind in kinds:
                return True
        return not self.only

    cdef tell(self, applied):
        try:
            self.subscriber(applied)
        except Exception:
            with self.guard:
                raise


cdef class SliceLoop:
    """`_slices.pyi` describes the fields."""
    cdef public object state
    cdef public int64_t committed_index
    cdef public bint replayed, failed
    cdef public object _clock_s, _reader, _next_stamp_ms
    cdef public int64_t _started_ms
    cdef readonly object _loop, _hub
    cdef readonly PendingPosts _pending
    cdef readonly list _subscribers, _post_subscribers, _waiting
    cdef int64_t _replay_index          # the first commit index; -1 until it has arrived
    cdef int64_t _slice
    cdef bint _scheduled
    cdef double _time_known_s           # the clock's value when the state's log time last changed
    cdef double _time_floor_ms          # the estimate at that moment, which is larger if the entry was delayed

    def __init__(self, state, loop, clock_s, PendingPosts pending not None, hub):
        self.state, self._loop, self._clock_s, self._pending, self._hub = state, loop, clock_s, pending, hub
        self._subscribers, self._post_subscribers, self._waiting = [], [], []
        self._replay_index = -1
        self._slice = SLICE_MIN
        self._time_known_s = clock_s()

    @property
    def applied_index(self):
        return self.state.applied_index

    @property
    def log_time_ms(self):
        cdef double applied_ms = self.state.applied_time_ms, now_s = self._clock_s()
        cdef double estimate_ms = applied_ms + (now_s - self._time_known_s) * 1000
        if applied_ms < self._started_ms:
            estimate_ms = max(estimate_ms, self._next_stamp_ms())
        return max(self._time_floor_ms, estimate_ms)

    def commit(self, int64_t index):
        assert index >= self.committed_index, (index, self.committed_index)
        self.committed_index = index
        if self._replay_index < 0:
            self._replay_index = index

    def advance(self):
        if self.failed:
            self._pending.abandon()
        if self.failed or self._scheduled:
            return
        cdef int64_t applied = self.state.applied_index
        cdef int64_t last = min(self.committed_index, applied + self._slice_size())
        if last > applied:
            try:
                self._apply(applied + 1, last)
            except Exception as error:
                # A retry would fail again, and skipping the entry would corrupt the state.
                self._fail(error)
                return
            if last < self.committed_index:
                self._scheduled = True
                self._loop.call_soon(self._advance_again)
        elif self._pending.has_decided(applied):
            # A former leader's acceptance arrived after its successor's commit index.
            self._decide(None)
        if not self.replayed and 0 <= self._replay_index <= self.state.applied_index:
            self._end_replay()

    def _advance_again(self):
        self._scheduled = False
        self.advance()

    cdef int64_t _slice_size(self) except -1:
        """The maximum number of entries to apply in one loop iteration."""
        if not self.replayed:
            return _SLICE_MAX           # Nothing is served during replay, and large slices are faster overall.
        # A slice becomes one write per socket, which must fit into the socket's queue.
        return SLICE_MIN if self._hub.watched else self._slice

    cdef _apply(self, int64_t first, int64_t last):
        """Apply one iteration's entries, and adjust their number so that an iteration takes at most about `SLICE_TIME_MAX_S`."""
        cdef double began_s = self._clock_s()
        cdef int64_t applied = first - 1
        while applied < last:
            self._apply_and_publish(applied + 1, last)
            if self.state.applied_index == applied:
                break                   # Only a gap is left.
            applied = self.state.applied_index
        if self._waiting:
            self._wake_reads()
        if <double>self._clock_s() - began_s > SLICE_TIME_MAX_S:
            self._slice = max(SLICE_MIN, self._slice // 2)
        elif last - first + 1 == self._slice:
            self._slice = min(_SLICE_MAX, self._slice * 2)

    cpdef _apply_and_publish(self, first, last):
        """Apply and publish up to `last`, or up to the next command in `_SLICE_BREAKS`. A gap waits for its copy."""
        cdef Subscription subscription
        cdef bint is_plain = True
        cdef object state = self.state, edits = (), events = ()
        cdef double time_ms = state.applied_time_ms, now_s = self._clock_s()
        runs = self._reader.scan(first, last)
        if not apply_plain_posts(state, runs, last):
            if ends_with_gap(self._reader, runs, last):
                if self._replay_index == last:
                    self._replay_index -= 1     # Without a leader, the copy may not be committed for long.
                if first < last:
                    self._apply_and_publish(first, last - 1)
                return
            breaks = _SLICE_BREAKS if self._hub.watched else ()
            has_commands = apply.advance(state, self._reader, first, last, stop_before=breaks, runs=runs)
            last, events = state.applied_index, state.journal.take()
            if has_commands or events:
                is_plain, edits = False, state.changes.between(first, last)
        if <double>state.applied_time_ms < time_ms:     # The log's time was set back.
            self._time_floor_ms, self._time_known_s = 0, now_s
        elif <double>state.applied_time_ms != time_ms:
            self._time_floor_ms = max(self._time_floor_ms, time_ms + (now_s - self._time_known_s) * 1000)
            self._time_known_s = now_s
        applied = Slice(first, last, edits, events)
        if is_plain:
            for subscription in self._post_subscribers:
                if subscription.posts_too:
                    subscription.tell(applied)
        else:
            kinds = {type(event) for event in events}
            for subscription in self._subscribers:
                if subscription.wants(kinds):
                    subscription.tell(applied)
        if self._hub.watched:
            self._publish(applied)

    def _decide(self, applied):
        state = self.state
        try:
            self._pending.decide(state.applied_index, self._reader.term_at, state.refused_writes)
        except IndexError:
            # The acceptance came so late that the entry has been compacted away.
            self._pending.abandon()
