"""Checks the records of a segment file in C, without opening the log (docs/dev/log-format.md, "Record").

Used by `verify` and for copies. The caller supplies the segment id and the expected indexes. Never reads outside the
data.
"""

from cpython.buffer cimport PyBUF_SIMPLE, PyBuffer_Release, PyObject_GetBuffer
from libc.stdint cimport uint64_t

from raftchat.log.kept cimport holds_text
from raftchat.log.record cimport (
    FINE, HEADER_BYTES, INDEX, NOT_A_COMMAND, Fault, Record, Salt, hash_function, reason_of,
    record_fault, record_size, salt_start
)

from collections import namedtuple

Place = namedtuple("Place", "offset index term time_ms records")


def walk(data, place, uint64_t segment_id, uint64_t last_index, bint gaps=False):
    """Check records from `place` on. Returns where it stopped, and the fault there (None: it reached `last_index`).

    With `gaps`, for a compacted segment, indexes need only ascend, all records must be posts or edits, and the end of
    the data is no fault.
    """
    cdef Py_buffer buffer
    cdef Salt salt
    cdef const Record *record
    cdef Fault fault = FINE
    cdef size_t offset = place.offset, size
    cdef uint64_t index = place.index, term = place.term, time_ms = place.time_ms, records = place.records
    salt_start(&salt, hash_function(), segment_id)
    PyObject_GetBuffer(data, &buffer, PyBUF_SIMPLE)
    try:
        size = buffer.len
        with nogil:
            while index <= last_index and not (gaps and offset == size):
                record = <const Record *>(<const char *>buffer.buf + offset)
                fault = record_fault(record, size - offset, &salt, 0 if gaps else index, term, 0)
                if fault == FINE and gaps:
                    if record.index < index or record.index > last_index:
                        fault = INDEX
                    elif not holds_text(record.kind):
                        fault = NOT_A_COMMAND
                if fault != FINE:
                    break
                records += 1
                index = record.index + 1
                term = record.term
                time_ms = record.time_ms
                offset += record_size(record)
    finally:
        PyBuffer_Release(&buffer)
    return Place(offset, index, term, time_ms, records), None if fault == FINE else reason_of(fault)


def find(data, size_t offset, uint64_t segment_id, uint64_t index, uint64_t last_index):
    """(offset, index, synced) of the next valid record in (index, last_index], at any multiple of 8 beyond `offset`.

    None: there is none.
    """
    cdef Py_buffer buffer
    cdef Salt salt
    cdef const Record *record
    cdef size_t size
    cdef bint found = False
    cdef uint64_t its_index = 0, its_synced = 0
    salt_start(&salt, hash_function(), segment_id)
    PyObject_GetBuffer(data, &buffer, PyBUF_SIMPLE)
    try:
        size = buffer.len
        with nogil:
            offset = (offset & ~<size_t>7) + 8
            while offset + HEADER_BYTES <= size:
                record = <const Record *>(<const char *>buffer.buf + offset)
                if index < record.index <= last_index and record_fault(record, size - offset, &salt, 0, 0, 0) == FINE:
                    found = True
                    its_index = record.index
                    its_synced = record.synced
                    break
                offset += 8
    finally:
        PyBuffer_Release(&buffer)
    return (offset, its_index, its_synced) if found else None
