"""Declarations for `_posts.pyx`."""

cimport cython
from libc.stdint cimport int64_t


@cython.final
cdef class Room:
    cdef public object key
    cdef public int64_t floor, first_id, last_id, count, bytes, last_time_ms, trimmed_time_ms
