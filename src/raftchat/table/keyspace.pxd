"""Tuples as bytes that sort as the tuples do (docs/dev/log-format.md, "Table file")."""

cimport cython
from libc.stdint cimport uint8_t, uint64_t

from raftchat.table.page cimport FIELD_MAX
from raftchat.table.table cimport Table

cdef enum:
    LONG = 0xE0                         # Below it, a byte is a number. Above, that many bytes of one follow.
    BYTES = 0xF0
    END = 0xFF                          # sorts above every field

cdef struct Packed:
    int size
    uint8_t data[FIELD_MAX]


cdef inline void add_number(Packed *packed, uint64_t number) noexcept nogil:
    cdef int size = 0
    if number < LONG:
        packed.data[packed.size] = number
    else:
        while size < 8 and number >> 8 * size:
            size += 1
        packed.data[packed.size] = LONG + size
    packed.size += 1
    while size:
        size -= 1
        packed.data[packed.size] = number >> 8 * size & 0xFF
        packed.size += 1


cdef inline void add_end(Packed *packed) noexcept nogil:
    packed.data[packed.size] = END
    packed.size += 1


cdef inline uint64_t take_number(const uint8_t **at, const uint8_t *end) noexcept nogil:
    if at[0] >= end:
        return 0
    cdef uint64_t number = at[0][0]
    cdef int size = <int>number - LONG
    at[0] += 1
    if size >= 0:
        number = 0
        while size and at[0] < end:
            number = number << 8 | at[0][0]
            at[0] += 1
            size -= 1
    return number


@cython.final
cdef class Keyspace:
    cdef Table table
    cdef uint8_t number

    cdef int pack(self, Packed *packed, tuple prefix, tuple rest, bint is_end) except -1
    cdef dict _look_up(self, tuple prefix, numbers, list unflagged)
