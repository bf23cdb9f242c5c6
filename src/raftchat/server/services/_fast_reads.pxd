"""Declarations for `_fast_posts`, which looks up the heads of reads as well."""

from raftchat.server.services._fast_connection cimport FastConnection


cdef class Waiting:
    cdef readonly list reads
    cdef public double deadline_ms


cdef class PageHead:
    cdef object make, may_ask, answer, link, message_event
    cdef Waiting waiting

    cdef bint join(self, FastConnection protocol) except -1
    cdef int answer_all(self, list asking, index) except -1
