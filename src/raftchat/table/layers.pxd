cimport cython
from libc.stdint cimport uint8_t, uint64_t

from raftchat.table.page cimport PAGE_BYTES, Entry

# An entry of one layer. It is valid until that layer changes.
cdef struct Position:
    const uint8_t *data                 # its page; NULL beyond either end of the layer
    Py_ssize_t page
    int slot
    Entry entry


cdef class Layer:
    cdef Py_ssize_t pages
    cdef int stamp_bytes
    cdef Py_ssize_t recent[256]         # by the first byte of a key: the page that was last found for one

    cdef const uint8_t *page(self, Py_ssize_t number) except NULL
    cdef const uint8_t *checked_page(self, Py_ssize_t number) except NULL
    cdef bint begins_above(self, Py_ssize_t page, const uint8_t *key, int size) except -1
    cdef int move(self, Position *at, Py_ssize_t page, int slot) except -1
    cdef int step(self, Position *at, int by) except -1
    cdef int find(self, Position *at, const uint8_t *key, int size) except -1
    cdef int seek(self, Position *at, const uint8_t *key, int size) except -1
    cdef int seek_below(self, Position *at, const uint8_t *key, int size) except -1


@cython.final
cdef class Run(Layer):
    cdef const uint8_t[::1] data
    cdef uint64_t salt
    cdef readonly str path
    cdef readonly uint64_t last_index, time_ms, id
    cdef readonly Py_ssize_t size_bytes


@cython.final
cdef class PageWriter:
    cdef uint8_t body[PAGE_BYTES]
    cdef int ends[1024]
    cdef int count, limit, stamp_bytes
    cdef list done

    cdef int add(self, const Entry *entry) except -1
    cdef int add_slots(self, const uint8_t *page, int start, int stop) except -1
    cdef int end_page(self) except -1
    cdef list take(self)


@cython.final
cdef class Memory(Layer):
    cdef list leaves
    cdef readonly Py_ssize_t size_bytes
    cdef PageWriter writer

    cdef int replace(self, Py_ssize_t start, Py_ssize_t stop, list leaves) except -1
    cdef int write(self, const Entry *entry) except -1
    cdef Memory copy(self)
    cdef int forget(self, uint64_t rows_up_to, uint64_t removals_up_to) except -1


cdef uint64_t stamp_of(const Entry *entry) noexcept
cdef bytes header_page(uint64_t last_index, uint64_t time_ms)
cdef bytes file_page(bytes page, bytes header, Py_ssize_t number)
