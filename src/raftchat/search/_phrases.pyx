"""Finds which of many phrases a text has, in a time that does not depend on their number.

A Bloom filter knows each phrase, and each run of words that begins one. So most words cost one hash and one read of
memory, and only what passes the filter becomes a Python object.
"""

cimport cython
from cpython cimport array
from libc.stdint cimport uint64_t
from libc.stdlib cimport free
from libc.string cimport memcpy

from raftchat.log.record cimport HEADER_BYTES, Record
from raftchat.search._terms cimport EACH_BYTE, TOP_BITS, Terms, read_terms, trailing_zeros

import array

cdef uint64_t SEED = 0xCBF29CE484222325, MULTIPLIER = 0x9E3779B97F4A7C15
cdef size_t BLOCKS_MIN = 1024

# Where in a hash the positions of the filter's bits begin.
cdef enum:
    WHOLE = 46
    BEGINNING = 34


cdef inline uint64_t hash_word(uint64_t before, const char *text, Py_ssize_t *at) noexcept nogil:
    """Continue a hash with the word at `at`, and move behind its space. Reads up to seven bytes beyond that."""
    cdef uint64_t eight, spaces
    while True:
        memcpy(&eight, text + at[0], 8)
        eight ^= EACH_BYTE * c' '
        spaces = (eight - EACH_BYTE) & ~eight & TOP_BITS
        if spaces:
            break
        before = (before ^ eight) * MULTIPLIER
        at[0] += 8
    at[0] += (trailing_zeros(spaces) >> 3) + 1
    before = (before ^ (eight & (spaces ^ (spaces - 1)))) * MULTIPLIER
    return (before ^ before >> 32) * MULTIPLIER


cdef inline uint64_t bits_of(uint64_t hashed, int kind) noexcept nogil:
    return 1ULL << (hashed >> kind & 63) | 1ULL << (hashed >> kind + 6 & 63) | 1ULL << (hashed >> kind + 12 & 63)


cdef inline bytes padded(bytes words):
    if not words.endswith(b" "):
        raise ValueError("expected words that each end with a space")
    return words + bytes(8)


@cython.final
cdef class Phrases:
    cdef set known
    cdef array.array blocks
    cdef size_t mask, marked
    cdef Terms terms

    def __cinit__(self):
        self.known = set()
        self.refill()

    def __dealloc__(self):
        free(self.terms.data)

    cdef int refill(self) except -1:
        """Make a filter with room to grow. It no longer has the bits of discarded phrases."""
        cdef size_t size = BLOCKS_MIN, words = sum([phrase.count(b" ") - 1 for phrase in self.known])
        while size < words:
            size *= 2
        self.blocks, self.mask, self.marked = array.clone(array.array("Q"), size, True), size - 1, 0
        for phrase in self.known:
            self.mark(phrase)
        return 0

    cdef inline unsigned long long *block_of(self, uint64_t hashed) noexcept:
        return self.blocks.data.as_ulonglongs + (hashed >> 16 & self.mask)

    cdef int mark(self, bytes phrase) except -1:
        cdef bytes text = padded(phrase)
        cdef Py_ssize_t at = 1, size = len(phrase)
        cdef uint64_t hashed = SEED
        while at < size:
            hashed = hash_word(hashed, text, &at)
            self.block_of(hashed)[0] |= bits_of(hashed, WHOLE if at == size else BEGINNING)
            self.marked += 1
        return 0

    def add(self, bytes phrase not None):
        if phrase not in self.known:
            self.mark(phrase)
            self.known.add(phrase)
            if self.marked > 2 * self.mask:
                self.refill()

    def discard(self, bytes phrase not None):
        self.known.discard(phrase)

    cdef set search(self, const char *text, Py_ssize_t size):
        """Return the phrases in a text, or None."""
        cdef Py_ssize_t start, following = 1, end
        cdef uint64_t hashed, block
        cdef set found = None
        while following < size:
            start = following
            hashed = hash_word(SEED, text, &following)
            end = following
            while True:
                block = self.block_of(hashed)[0]
                if not bits_of(hashed, WHOLE) & ~block:
                    phrase = text[start - 1:end]
                    if phrase in self.known:
                        found = found or set()
                        found.add(phrase)
                if end == size or bits_of(hashed, BEGINNING) & ~block:
                    break
                hashed = hash_word(hashed, text, &end)
        return found

    def find(self, bytes words not None):
        cdef bytes text = padded(words)
        return self.search(text, len(words)) or set()

    def candidates(self, posts):
        cdef array.array buffer = array.clone(array.array("b"), HEADER_BYTES, True)
        cdef bytes value
        cdef list ids = []
        for post in posts:
            value = post.value
            if len(buffer) < HEADER_BYTES + len(value):
                array.resize(buffer, HEADER_BYTES + len(value))
            # `read_terms` takes a record, of whose header it needs only the sizes.
            (<Record *>buffer.data.as_chars).body_size = len(value)
            memcpy(buffer.data.as_chars + HEADER_BYTES, <const char *>value, len(value))
            if not read_terms(&self.terms, <Record *>buffer.data.as_chars, True):
                raise MemoryError
            if self.search(self.terms.data, self.terms.size) is not None:
                ids.append(post.index)
        return ids
