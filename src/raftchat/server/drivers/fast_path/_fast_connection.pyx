"""The C base class of `HttpProtocol`: a request on the fast path is read and answered without a Python frame.

uvicorn's code uses these fields like any attribute. C code reaches them without a lookup.
"""


cdef class FastConnection:

    def data_received(self, bytes data):
        if self.held_head is not None:
            data, self.held_head = self.held_head + data, None
        if not self.transport.is_closing() and not self.begin_fast(self, data):
            self.parse(data)

    cdef int answer(self, bytes response, double now_s) except -1:
        """Write a whole response, and go on with the next request. `now_s`: the loop's time."""
        self.transport.write(response)
        if self.pipeline or self.flow.read_paused:
            self.start_next()
        else:
            self.idle_since_s = now_s
        return 0
