"""Declarations for `_fast_posts`."""

from libc.stdint cimport uint64_t

cdef enum:
    HEAD_MAX_BYTES = 4096
    SKELETON_MAX_BYTES = 512

cdef struct Span:
    const char *at
    size_t size

# What differs between the posts of one client.
cdef struct Head:
    size_t size                         # with the empty line
    size_t body_size
    Span segment
    Span key                            # `at` is NULL without one

cdef bytes parse_head(const char *start, size_t size, Head *head)
cdef bytes parse_body(const char *start, size_t size, Span *text, uint64_t *parent)
cdef Py_ssize_t write_text(const Span *text, size_t size_max, char *out, bint *may_mention) noexcept
cpdef tuple split_command(bytes head)
