"""Declarations for the link and the replica."""

cimport cython
from libc.stdint cimport uint64_t


@cython.final
cdef class PendingPosts:
    cdef public object resolve_posts
    cdef public Py_ssize_t size_bytes, posts
    cdef dict _proposed, _accepted      # batches by number

    cpdef propose(self, number, list waiting, Py_ssize_t size_bytes, double deadline_ms)
    cpdef accept(self, number, uint64_t first_index, uint64_t term, uint64_t time_ms)
    cpdef bint has_decided(self, uint64_t applied_index) except -1
    cpdef decide(self, uint64_t applied_index, term_at, dict refused=*)
