"""Encodes and decodes the two messages that each batch needs: an ordinary AppendEntries and a successful AppendReply.

All other messages and all invalid frames are left to `codec.py`. `tests/sweeps/differential/frames.py` compares both codecs.

Python twin: `peers/codec.py`.
"""

from cpython.buffer cimport PyBUF_READ
from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize
from cpython.memoryview cimport PyMemoryView_FromMemory, PyMemoryView_GET_BUFFER
from libc.stdint cimport uint8_t, uint32_t, uint64_t
from libc.string cimport memcpy, memset

from xxhash import xxh3_64_intdigest

from raftchat.peers import codec
from raftchat.raft.messages import AppendEntries, AppendReply

cdef packed struct Header:
    uint32_t size
    uint64_t hash

cdef packed struct Entries:
    uint8_t kind
    uint64_t term, prev_index, prev_term, commit_index, round, segment_id

cdef packed struct Reply:
    uint8_t kind
    uint64_t term
    uint8_t success
    uint64_t match_index, round, conflict_index, hint_index, hint_term, incarnation
    uint8_t recovering, full

cdef uint64_t LIMIT = codec.LIMIT
cdef uint8_t APPEND_ENTRIES = codec.WireType.APPEND_ENTRIES, APPEND_REPLY = codec.WireType.APPEND_REPLY
cdef Py_ssize_t COPIED_MAX_BYTES = 64 * 1024


cdef uint64_t hash_of(const void *data, size_t size) except? 0:
    return xxh3_64_intdigest(PyMemoryView_FromMemory(<char *>data, size, PyBUF_READ))


def encode(m):
    cdef Entries entries
    cdef Reply reply
    cdef Py_buffer *records
    if type(m) is AppendReply and m.success:
        memset(&reply, 0, sizeof(reply))
        reply.kind, reply.term, reply.success, reply.match_index = APPEND_REPLY, m.term, True, m.match_index
        reply.round, reply.incarnation, reply.recovering, reply.full = m.round, m.incarnation, m.recovering, m.full
        return frame_of(&reply, sizeof(reply), b"", 0)
    if type(m) is AppendEntries:
        entries = Entries(APPEND_ENTRIES, m.term, m.prev_index, m.prev_term, m.commit_index, m.round, 0)
        if m.batch is None:
            return frame_of(&entries, sizeof(entries), b"", 0)
        data = m.batch.data
        if type(data) is memoryview and len(data) <= COPIED_MAX_BYTES:
            entries.segment_id, records = m.batch.segment_id, PyMemoryView_GET_BUFFER(data)
            return frame_of(&entries, sizeof(entries), <const char *>records.buf, records.len)
    return codec.encode(m)


cdef list frame_of(const void *head, size_t head_size, const char *tail, size_t tail_size):
    frame = PyBytes_FromStringAndSize(NULL, sizeof(Header) + head_size + tail_size)
    cdef Header *header = <Header *>PyBytes_AS_STRING(frame)
    cdef char *body = <char *>(header + 1)
    memcpy(body, head, head_size)
    memcpy(body + head_size, tail, tail_size)
    header.size = sizeof(header.hash) + head_size + tail_size
    header.hash = hash_of(body, head_size + tail_size)
    return [frame]


def decode(frame, sender, parse_batch):
    cdef const uint8_t *body
    cdef size_t size
    cdef uint64_t expected
    message = None
    if type(frame) is memoryview and <size_t>len(frame) >= sizeof(expected) + sizeof(Entries):
        body = <const uint8_t *>PyMemoryView_GET_BUFFER(frame).buf + sizeof(expected)
        size = len(frame) - sizeof(expected)
        memcpy(&expected, body - sizeof(expected), sizeof(expected))
        if body[0] == APPEND_REPLY and size == sizeof(Reply) and hash_of(body, size) == expected:
            message = decode_reply(<const Reply *>body, sender)
        elif body[0] == APPEND_ENTRIES and hash_of(body, size) == expected:
            records = frame[sizeof(expected) + sizeof(Entries):]
            message = decode_entries(<const Entries *>body, records, sender, parse_batch)
    return codec.decode(frame, sender, parse_batch) if message is None else message


cdef object decode_reply(const Reply *r, sender):
    if r.success != 1 or r.conflict_index or r.hint_index or r.hint_term or r.recovering or r.full:
        return None
    if not r.term or max(r.term, r.match_index, r.round, r.incarnation) >= LIMIT:
        return None
    return AppendReply(sender, r.term, True, r.match_index, r.round, 0, 0, 0, r.incarnation)


cdef object decode_entries(const Entries *e, records, sender, parse_batch):
    if not (e.prev_index and 0 < e.prev_term == e.term) or max(e.term, e.prev_index, e.commit_index, e.round) >= LIMIT:
        return None
    batch = None
    if e.segment_id:
        try:
            batch = parse_batch(records, e.segment_id, e.prev_index + 1)
        except (ValueError, OverflowError):
            return None
        if batch.membership is not None or <uint64_t>batch.term != e.term or <uint64_t>batch.last_index >= LIMIT:
            return None
    elif len(records):
        return None
    return AppendEntries(sender, e.term, e.prev_index, e.prev_term, e.commit_index, e.round, batch)
