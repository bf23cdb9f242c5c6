"""What a ranking knows of one text."""

cimport cython
from libc.stdint cimport uint8_t, uint32_t, uint64_t

cpdef enum:
    WORDS_MAX = 64                      # one bit for each


@cython.final
@cython.no_gc
cdef class Passage:
    cdef readonly bytes key
    cdef readonly uint64_t entry, time_ms
    cdef public uint64_t id
    cdef uint64_t thread
    cdef readonly uint64_t words
    cdef uint64_t as_typed              # the words that it has in their typed form, and not only as a variant
    cdef uint64_t opening               # those among its first words
    cdef uint64_t near                  # those that stand near the word that was typed before them
    cdef readonly uint32_t length
    cdef readonly bint is_excluded, is_file
    cdef public bint counts
    cdef readonly uint64_t author
    cdef uint8_t occurrences[WORDS_MAX]
