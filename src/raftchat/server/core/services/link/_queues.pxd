"""Declarations for `server/drivers/fast_path/`."""

cimport cython


@cython.final
cdef class Outbox:
    cdef readonly list records, waiting, others
    cdef readonly size_t size_bytes
    cdef public size_t open_bytes       # up to this size, posts may be added without asking the link

    cpdef add(self, bytes record, resolve, bytes other)


@cython.final
cdef class Waiting:
    cdef readonly list reads
    cdef public double deadline_ms
