cimport cython
from libc.stdint cimport uint8_t, uint64_t

from raftchat.table.layers cimport Layer, Memory, Position
from raftchat.table.page cimport FIELD_MAX, Entry

cdef enum:
    LAYERS_MAX = 32


@cython.final
cdef class Cursor:
    cdef tuple layers                   # the newest first
    cdef Position at[LAYERS_MAX]
    cdef uint8_t bound[FIELD_MAX]
    cdef int bound_size
    cdef Entry entry                    # what the last step found; valid until the table changes

    cdef int seek(self, const uint8_t *start, int start_size, const uint8_t *stop, int stop_size) except -1
    cdef int seek_back(self, const uint8_t *start, int start_size, const uint8_t *stop, int stop_size) except -1
    cdef int resume(self) except -1
    cdef bint next_entry(self) except -1
    cdef bint next(self) except -1
    cdef bint previous(self) except -1


@cython.final
cdef class Table:
    cdef Memory memory
    cdef tuple layers
    cdef readonly tuple runs
    cdef public uint64_t index
    cdef readonly uint64_t writes

    cdef Cursor cursor(self)
    cdef bint get(self, const uint8_t *key, int size, Entry *found) except -1
    cdef int put(self, const uint8_t *key, int key_size, const uint8_t *value, int value_size) except -1
    cdef bint remove(self, const uint8_t *key, int size) except -1
    cdef int cut(self, const uint8_t *start, int start_size, const uint8_t *stop, int stop_size) except -1
