"""Declarations for `_fast_posts`, which looks up the heads of reads as well."""

from raftchat.server.drivers.fast_path._fast_connection cimport FastConnection
from raftchat.server.core.services.link._queues cimport Waiting


cdef class PageHead:
    cdef object make, may_ask, answer, link, message_event
    cdef Waiting waiting

    cdef bint join(self, FastConnection protocol) except -1
    cdef int answer_all(self, list asking, index) except -1
