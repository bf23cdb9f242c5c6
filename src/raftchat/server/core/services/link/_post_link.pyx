"""The C base class of `RaftLink`: a lone post is proposed, accepted and committed without running Python code.

It encodes PROPOSE and PROPOSE_KEYED, and decodes ACCEPTED and COMMIT. `tests/sweeps/differential/` compares that with
`ipc/frames.py`. Batches, reads and all other frames are left to the subclass.

Python twins: `server/core/services/link/raft_link.py`, `ipc/frames.py`.
"""

from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize, PyBytes_GET_SIZE
from libc.stdint cimport uint8_t, uint32_t, uint64_t
from libc.string cimport memcpy

from raftchat.log.record cimport HEADER_BYTES, Record
from raftchat.server.core.services.link._queues cimport Outbox
from raftchat.server.core.services.link.pending cimport PendingPosts

from functools import partial

from raftchat.chat.rooms.my_rooms import KIND_MARKS
from raftchat.ipc import frames
from raftchat.ipc.outcome import Failure

cdef packed struct Head:
    uint32_t size                       # of the type and the body
    uint8_t type

cdef packed struct ProposeHead:
    Head head
    uint64_t batch
    uint64_t keys                       # only in PROPOSE_KEYED

cdef struct Accepted:
    uint64_t batch, first_index, term, time_ms

cdef uint8_t PROPOSE = frames.FrameType.PROPOSE, PROPOSE_KEYED = frames.FrameType.PROPOSE_KEYED
cdef uint8_t ACCEPTED = frames.FrameType.ACCEPTED, COMMIT = frames.FrameType.COMMIT
cdef uint64_t TIME_LIMIT_MS = frames.TIME_LIMIT_MS
# After this many lone proposals in a row, the next is sent at once. In a burst, that would cost an extra batch.
cdef uint64_t QUIET_AFTER = 16


cdef bytes _propose_frame(uint64_t batch, list records, list others):
    cdef bint is_keyed = others[0]
    cdef size_t head_size = sizeof(ProposeHead) - (0 if is_keyed else sizeof(uint64_t)), size = head_size
    cdef list parts = others + records if is_keyed else records
    cdef bytes part
    for part in parts:
        size += len(part)
    cdef ProposeHead head = ProposeHead(
        Head(size - sizeof(uint32_t), PROPOSE_KEYED if is_keyed else PROPOSE), batch, len(others)
    )
    cdef bytes frame = PyBytes_FromStringAndSize(NULL, size)
    cdef char *at = PyBytes_AS_STRING(frame)
    memcpy(at, &head, head_size)
    at += head_size
    for part in parts:
        memcpy(at, PyBytes_AS_STRING(part), PyBytes_GET_SIZE(part))
        at += PyBytes_GET_SIZE(part)
    return frame


cdef class PostLink:
    """`_post_link.pyi` describes the fields."""
    cdef readonly PendingPosts pending
    cdef readonly Outbox outbox
    cdef public bint connected
    cdef public bint _write_paused, _flushing, _is_quiet
    cdef public object _transport, _answered
    cdef public Py_ssize_t _carried
    cdef readonly uint64_t _batch
    cdef readonly dict _keyed_batches, _retries
    cdef object _time, _commit, _iterate, _reader
    cdef Py_ssize_t _uncommitted_max_bytes
    cdef Py_ssize_t _partial_bytes      # of an incomplete frame, which the reader holds
    cdef Py_ssize_t _marks              # pending proposals of read marks
    cdef uint64_t _lone_in_a_row
    cdef double _timeout_ms

    def __init__(self, config, loop, PendingPosts pending not None, commit, iterate):
        self.pending = pending
        self.outbox = Outbox()
        self._keyed_batches, self._retries = {}, {}
        self._time, self._commit, self._iterate = loop.time, commit, iterate
        self._reader = frames.FrameReader(config.ipc_frame_max_bytes)
        self._uncommitted_max_bytes = config.uncommitted_max_bytes
        self._timeout_ms = config.request_timeout_ms

    def propose(self, bytes record not None, resolve, bytes other not None = b""):
        if not self._can_propose(resolve):
            return
        if self._is_quiet and not self._flushing and not self.outbox.records:
            self._propose([record], [resolve], [other], len(record))
            return
        self.outbox.add(record, resolve, other)
        self._flush_soon()
        # For the rest of this loop iteration, the fast path may add posts to the outbox directly.
        self.outbox.open_bytes = self._uncommitted_max_bytes - self.pending.size_bytes

    @property
    def may_propose_next(self):
        return self._is_quiet and not self._flushing and not self.outbox.records and self.leader[0] == self.node_id

    def propose_next(self, bytes record not None, resolve, bytes other not None, applied_index, retry):
        if self._can_propose(resolve):
            self._retries[self._add_pending([resolve], len(record))] = retry
            self._transport.write(frames.encode_propose_next(applied_index, self._batch, record, other))

    def propose_alone(self, bytes record not None, resolve):
        if not self._can_propose(resolve):
            return
        cdef bint stays_quiet = False
        if len(record) >= HEADER_BYTES and (<const Record *>PyBytes_AS_STRING(record)).kind == KIND_MARKS:
            self._marks += 1
            resolve, stays_quiet = partial(self._resolve_marks, resolve), self._is_quiet
        self._propose([record], [resolve], [b""], len(record))
        self._is_quiet = stays_quiet

    def _resolve_marks(self, resolve, outcome):
        self._marks -= 1
        resolve(outcome)

    cpdef Py_ssize_t _in_flight(self):
        return self.pending.posts + self._carried - self._marks

    cdef bint _can_propose(self, resolve) except -1:
        """Whether a proposal can be sent. If not, `resolve` has been called with the failure."""
        cdef Py_ssize_t size_bytes = self.pending.size_bytes + self.outbox.size_bytes
        if not self.connected:
            resolve(Failure.NO_LEADER)
        elif self._write_paused or size_bytes > self._uncommitted_max_bytes:
            resolve(Failure.OVERLOADED)
        else:
            return True
        return False

    cdef object _add_pending(self, list waiting, Py_ssize_t size_bytes):
        """Register a new batch, and return its number."""
        self._is_quiet = False
        self._batch += 1
        number = <object>self._batch
        self.pending.propose(number, waiting, size_bytes, self._time() * 1000 + self._timeout_ms)
        return number

    cpdef _propose(self, list records, list waiting, list others, Py_ssize_t size_bytes):
        frame = self._begin_batch(records, waiting, others, size_bytes)
        if self.connected:
            self._transport.write(frame)

    cpdef bytes _begin_batch(self, list records, list waiting, list others, Py_ssize_t size_bytes):
        number = self._add_pending(waiting, size_bytes)
        if others[0]:
            self._keyed_batches[number] = records, others
        return _propose_frame(self._batch, records, others)

    def data_received(self, bytes data not None):
        cdef Py_ssize_t in_flight = self._in_flight(), taken = 0
        try:
            if not self._partial_bytes:
                taken = self._take_commits(data)
            if taken < len(data):
                self._take_frames(data[taken:])
        except frames.BadFrame as error:
            self._on_bad_frame(error)
            return
        self._iterate()
        if self._answered is not None:
            # Answer after the listener's iteration, which may have applied the entries that these reads need.
            self._answer_reads()
        cdef Py_ssize_t decided = in_flight - self._in_flight()
        if decided == in_flight == 1 and not self.outbox.records and not self._catching_up:
            self._lone_in_a_row += 1
            self._is_quiet = self._lone_in_a_row >= QUIET_AFTER
        elif decided > 0:
            self._lone_in_a_row = 0
            self._on_decided(decided)

    cdef Py_ssize_t _take_commits(self, bytes data) except -1:
        """Handle the whole ACCEPTED and COMMIT frames at the start of `data`, and return their size."""
        cdef const char *at = PyBytes_AS_STRING(data)
        cdef const char *end = at + PyBytes_GET_SIZE(data)
        cdef Head head
        cdef uint64_t index
        while <size_t>(end - at) >= sizeof(Head):
            memcpy(&head, at, sizeof(Head))
            if <size_t>(end - at) - sizeof(head.size) < head.size:
                break
            if head.type == ACCEPTED and head.size == 1 + sizeof(Accepted):
                self._on_accepted(PyBytes_FromStringAndSize(at + sizeof(Head), sizeof(Accepted)))
            elif head.type == COMMIT and head.size == 1 + sizeof(index):
                memcpy(&index, at + sizeof(Head), sizeof(index))
                self._commit(index)
            else:
                break
            at += sizeof(head.size) + head.size
        return at - PyBytes_AS_STRING(data)

    cdef _take_frames(self, bytes data):
        self._partial_bytes += len(data)
        for frame_type, body in self._reader.feed(data):
            self._partial_bytes -= sizeof(Head) + len(body)
            handler = self._handlers.get(frame_type)
            if handler is None:
                raise frames.BadFrame(f"unknown type {frame_type}")
            handler(body)

    cpdef _on_accepted(self, bytes body):
        cdef Accepted accepted
        if len(body) != sizeof(accepted):
            raise frames.BadFrame(f"ACCEPTED of {len(body)} bytes")
        memcpy(&accepted, PyBytes_AS_STRING(body), sizeof(accepted))
        if accepted.time_ms >= TIME_LIMIT_MS:
            raise frames.BadFrame(f"ACCEPTED at {accepted.time_ms} ms")
        number = <object>accepted.batch
        self._keyed_batches.pop(number, None)
        self._retries.pop(number, None)
        self.pending.accept(number, accepted.first_index, accepted.term, accepted.time_ms)
