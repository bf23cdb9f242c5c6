"""The layout of a row, and a cursor over rows."""

cimport cython
from libc.stdint cimport uint64_t

# Big-endian, so that `memcmp` sorts rows. All but `stamp` is the key.
cdef packed struct Row:
    unsigned char room[4]
    unsigned char message[6]
    unsigned char tag[2]
    unsigned char other[6]
    unsigned char stamp[6]

# What a row says about its message.
cpdef enum:
    REMOVAL = 0                         # another row was removed; keeps the stamp of that change
    PINNED = 1                          # for message 0: the room has the pinned message `other`
    THREAD = 2                          # it is a reply in the thread of `other`
    REPLY = 3                           # its thread has the reply `other`
    FIRST_EMOJI = 16                    # and above: the account `other` reacted with the emoji of this number

cdef struct Cursor:
    const Row *row                      # NULL after the last one
    const Row *leaf_end
    Py_ssize_t leaf


cdef inline uint64_t number(const unsigned char *field, int size) noexcept nogil:
    cdef uint64_t value = 0
    cdef int at
    for at in range(size):
        value = value << 8 | field[at]
    return value


cdef inline bint is_of(const Row *row, uint64_t room, uint64_t message) noexcept nogil:
    return row != NULL and number(row.message, 6) == message and number(row.room, 4) == room


@cython.final
cdef class Rows:
    cdef list leaves
    cdef Py_ssize_t count

    cdef Py_ssize_t _leaf_of(self, const Row *key) noexcept
    cdef Cursor _start_of(self, Py_ssize_t leaf) noexcept
    cdef Cursor seek(self, uint64_t room, uint64_t message, uint64_t tag) noexcept
    cdef void step(self, Cursor *cursor) noexcept
