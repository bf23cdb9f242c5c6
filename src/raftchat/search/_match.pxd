"""The records of a segment, and what compares them with clauses. `_match.pyi` describes both."""

cimport cython
from libc.stdint cimport uint8_t, uint64_t

from raftchat.log.record cimport Record, Salt
from raftchat.search._terms cimport Terms


@cython.final
cdef class Records:
    cdef const uint8_t[::1] held
    cdef const char *data
    cdef size_t size
    cdef uint64_t last_index
    cdef str path
    cdef Salt salt
    cdef readonly bint has_damage

    cdef const Record *at(self, size_t offset, bint checked) except NULL
    cdef size_t next_intact(self, size_t offset, size_t stop) noexcept


cdef class Matcher:
    cdef Terms terms
    cdef list clauses
    cdef bint with_words
    cdef uint64_t first_id, last_id

    cdef bint has(self, bytes pattern) noexcept
    cdef bint has_variant(self, tuple variants) except -1
    cdef bint satisfies(self, list conditions) except -1
    cdef bint accepts(self, const Record *record) except -1
    cdef int examine(self, const Record *record, list hits) except -1


cdef list conditions_of(clauses)
