"""The rows of reactions, pins and replies, and a reader of them."""

cimport cython
from libc.stdint cimport uint64_t

from raftchat.table.keyspace cimport Keyspace
from raftchat.table.table cimport Cursor

# All but `stamp` is the key.
cdef struct Row:
    uint64_t room
    uint64_t message
    uint64_t tag
    uint64_t other
    uint64_t stamp

# What a row says about its message.
cpdef enum:
    REMOVAL = 0                         # another row was removed; keeps the stamp of that change
    PINNED = 1                          # for message 0: the room has the pinned message `other`
    THREAD = 2                          # it is a reply in the thread of `other`
    REPLY = 3                           # its thread has the reply `other`
    FIRST_EMOJI = 16                    # and above: the account `other` reacted with the emoji of this number


@cython.final
cdef class Reader:
    cdef Cursor cursor
    cdef Keyspace keyspace
    cdef bint has_row
    cdef Row row

    cdef int seek(self, uint64_t room, uint64_t message, uint64_t tag, uint64_t last_message) except -1
    cdef int step(self) except -1
    cdef int take(self, bint has_row) except -1


@cython.final
cdef class Totals:
    cdef uint64_t room, stamp
    cdef Py_ssize_t reactions
    cdef dict by_tag

    cdef int add(self, uint64_t tag, Py_ssize_t count) except -1


@cython.final
cdef class Rows:
    cdef Keyspace rows, by_stamp
    cdef Py_ssize_t count
    cdef readonly dict counts
    cdef dict totals                    # by message: a cache for those with many reactions

    cdef int add(self, uint64_t tag, Py_ssize_t count) except -1
    cdef Reader reader(self)
    cdef int _restamp(self, uint64_t room, uint64_t message, uint64_t before, uint64_t after) except -1
