"""Declarations for `_fast_posts` and `_fast_reads`."""


cdef class FastConnection:
    cdef public object cycle, transport, flow, pipeline, arriving_since_s, begin_fast
    cdef public bytes held_head         # of a post whose body has not arrived; the parser has not seen it
    cdef public double idle_since_s

    cdef int answer(self, bytes response, double now_s) except -1
