"""Who wrote a room's posts and whom they mention, read at the positions that its postings give."""

from libc.stdint cimport uint64_t

from raftchat.log.part cimport Parts

# A *row* is a message's ID, and in its low bits the number of a name. Rows sort as their IDs do.
cpdef enum:
    NAME_BITS = 20
    SKIPPED = 0                         # in place of an author: the room does not show the message
    EVERYONE = 1                        # in place of a mentioned name
    STRANGER = 2                        # a name without a number
    FIRST_NAME = 3


cdef object authors_below(
    Parts parts, bytes key, uint64_t index, Py_ssize_t limit, uint64_t floor, uint64_t max_bytes, dict changes,
    dict numbers, frozenset everybody
)
