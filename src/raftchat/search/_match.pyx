"""Compares records with the clauses of a query. Every record that is compared is checked.

Does not know whether a message still exists, or who may read it.
"""

cimport cython
from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_GET_SIZE
from libc.stdint cimport uint8_t, uint32_t, uint64_t
from libc.stdlib cimport free

from raftchat.log.record cimport (
    FINE, HEADER_BYTES, HEADER_CUT, KIND_EDIT_, KIND_POST_, Fault, Record, hash_function, reason_of, record_fault,
    record_size, salt_start, sizes_fault
)
from raftchat.search._terms cimport memmem, read_terms

from raftchat.log.header import CorruptLog
from raftchat.search._runs import STEP_RECORDS

cdef size_t STEP = STEP_RECORDS
cdef size_t ALIGNMENT_BYTES = 8
cdef size_t LINE_BYTES = 64
cdef size_t FETCHED_BYTES = 192         # for each record, a guess of its size

cdef extern from * nogil:
    void prefetch "__builtin_prefetch"(const void *place)


@cython.final
cdef class Records:
    def __init__(self, segment):
        self.held = segment.data
        self.data = <const char *>&self.held[0]
        self.size = self.held.shape[0]
        self.last_index = segment.last_index
        self.path = segment.path
        salt_start(&self.salt, hash_function(), segment.segment_id)

    cdef const Record *at(self, size_t offset, bint checked) except NULL:
        """Unless `checked`, only its sizes are known to be sound."""
        cdef const Record *record = <const Record *>(self.data + offset)
        cdef Fault fault = HEADER_CUT
        if offset <= self.size and checked:
            fault = record_fault(record, self.size - offset, &self.salt, 0, 0, 0)
        elif offset <= self.size:
            fault = sizes_fault(record, self.size - offset)
        if fault != FINE:
            raise CorruptLog(self.path, offset, reason_of(fault))
        return record

    cdef size_t next_intact(self, size_t offset, size_t stop) noexcept:
        """Not below `stop` if there is none. Checksums are salted, so no text passes for a record."""
        while offset < stop:
            if record_fault(<const Record *>(self.data + offset), self.size - offset, &self.salt, 0, 0, 0) == FINE:
                break
            self.has_damage = True
            offset += ALIGNMENT_BYTES
        return offset

    def indexes(self, bytes steps not None, bytes candidates not None):
        cdef const uint32_t *offsets = <const uint32_t *>PyBytes_AS_STRING(steps)
        cdef const uint8_t *bits = candidates
        cdef size_t number, offset, records = min(<size_t>len(candidates) * 8, len(steps) // sizeof(uint32_t) * STEP)
        found = []
        for number in range(records):
            if bits[number // 8] >> (number % 8) & 1:
                offset = <size_t>offsets[number // STEP] << 3
                for _ in range(number % STEP):
                    offset += record_size(self.at(offset, False))
                found.append(self.at(offset, False).index)
        return found

    def skip_damaged(self, size_t offset, uint64_t index, size_t size_bytes):
        cdef size_t stop = min(self.size, offset + size_bytes)
        cdef const Record *record
        while index <= self.last_index:
            offset = self.next_intact(offset, stop)
            record = <const Record *>(self.data + offset)
            if offset >= stop or record.index > self.last_index:
                break
            index = record.index + 1
            offset += record_size(record)
        return offset, index

    def skip(self, size_t offset, uint64_t index, size_t size_bytes):
        cdef size_t stop = min(self.size, offset + size_bytes)
        cdef const Record *record
        cdef Fault fault = FINE
        with nogil:
            while offset < stop and index <= self.last_index:
                record = <const Record *>(self.data + offset)
                fault = sizes_fault(record, self.size - offset)
                if fault == FINE and record.index != index:     # A gap of a compacted segment, or corruption.
                    fault = record_fault(record, self.size - offset, &self.salt, 0, 0, 0)
                if fault != FINE or record.index > self.last_index:
                    break
                index = record.index + 1
                offset += record_size(record)
        if fault != FINE:
            raise CorruptLog(self.path, offset, reason_of(fault))
        return offset, index


cdef size_t next_candidate(const uint8_t *bits, size_t below) noexcept:
    """Return the highest candidate below a record's number, + 1. It is 0 if there is none."""
    while below > 0 and not bits[(below - 1) // 8] >> ((below - 1) % 8) & 1:
        below -= 1 if bits[(below - 1) // 8] else (below - 1) % 8 + 1
    return below


cdef void fetch_ahead(Records records, const uint32_t *offsets, size_t number) noexcept:
    """Let the cache misses on the way to a record overlap. Otherwise each header would wait for the one before."""
    cdef size_t offset = <size_t>offsets[number // STEP] << 3
    cdef size_t stop = min(records.size, offset + (number % STEP + 1) * FETCHED_BYTES)
    while offset < stop:
        prefetch(records.data + offset)
        offset += LINE_BYTES


cdef list conditions_of(clauses):
    """Return clauses in the form that `Matcher.satisfies` takes."""
    return [(tuple(each.patterns), each.negated, each.unless, each.variants) for each in clauses]


cdef class Matcher:
    def __init__(self, clauses, uint64_t first_id, uint64_t last_id):
        self.clauses = conditions_of(clauses)
        self.with_words = any([clause.is_text for clause in clauses])
        self.first_id, self.last_id = first_id, last_id

    def __dealloc__(self):
        free(self.terms.data)

    cdef bint has(self, bytes pattern) noexcept:
        return memmem(self.terms.data, self.terms.size, PyBytes_AS_STRING(pattern), PyBytes_GET_SIZE(pattern)) != NULL

    cdef bint has_variant(self, tuple variants) except -1:
        for each in variants:
            for needle in each.needles:
                if self.has(needle):
                    if any(each.among(self.terms.data[:self.terms.size])):
                        return True
                    break
        return False

    cdef bint accepts(self, const Record *record) except -1:
        if not read_terms(&self.terms, record, self.with_words):
            raise MemoryError
        return self.satisfies(self.clauses)

    cdef bint satisfies(self, list conditions) except -1:
        """Whether the terms that were read last satisfy all of these."""
        cdef tuple patterns, variants
        cdef bytes pattern, unless
        cdef bint negated, found
        for patterns, negated, unless, variants in conditions:
            found = False
            for pattern in patterns:
                if self.has(pattern):
                    found = True
                    break
            if variants and not found:
                found = self.has_variant(variants)
            if found == negated and not (unless and self.has(unless)):
                return False
        return True

    cdef int examine(self, const Record *record, list hits) except -1:
        cdef bint is_edit = record.kind == KIND_EDIT_
        if is_edit or (record.kind == KIND_POST_ and self.first_id <= record.index <= self.last_id):
            if self.accepts(record):
                hits.append((record.index, (<const char *>record + HEADER_BYTES)[:record.key_size], is_edit))
        return 0

    def matches(self, bytes record not None):
        if sizes_fault(<const Record *>PyBytes_AS_STRING(record), len(record)) != FINE:
            raise ValueError("not a record")
        return self.accepts(<const Record *>PyBytes_AS_STRING(record))

    def scan(self, Records records not None, size_t offset, size_t end):
        cdef const Record *record
        hits = []
        end = min(end, records.size)
        offset = records.next_intact(offset, end)
        while offset < end:
            record = <const Record *>(records.data + offset)
            self.examine(record, hits)
            offset = records.next_intact(offset + record_size(record), end)
        hits.reverse()
        return hits

    def among(
        self, Records records not None, bytes steps not None, bytes candidates not None, size_t below,
        Py_ssize_t size_bytes
    ):
        cdef const uint32_t *offsets = <const uint32_t *>PyBytes_AS_STRING(steps)
        cdef const uint8_t *bits = candidates
        cdef const Record *record
        cdef size_t offset, number
        if below > <size_t>len(candidates) * 8 or below > len(steps) // sizeof(uint32_t) * STEP:
            raise ValueError("the run has fewer records")
        hits = []
        below = next_candidate(bits, below)
        while below > 0 and size_bytes > 0:
            number = below - 1
            below = next_candidate(bits, number)
            if below:
                fetch_ahead(records, offsets, below - 1)
            offset = <size_t>offsets[number // STEP] << 3
            for _ in range(number % STEP):
                offset += record_size(records.at(offset, False))
            record = records.at(offset, True)
            self.examine(record, hits)
            size_bytes -= record_size(record)
        return hits, below
