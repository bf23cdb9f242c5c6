"""Cuts a stream of `u32 size | size bytes` into frames."""

cimport cython
from cpython.memoryview cimport PyMemoryView_FromObject, PyMemoryView_GET_BUFFER
from libc.stdint cimport uint32_t
from libc.string cimport memcpy


class BadFrame(ValueError):
    """The bytes are not a valid frame. The connection cannot be used any more."""


@cython.final
cdef class FrameSplitter:
    cdef list chunks
    cdef size_t max_bytes, waiting_bytes, need_bytes

    def __init__(self, size_t max_bytes):
        self.max_bytes, self.chunks = max_bytes, []

    def feed(self, chunk):
        return self.split(chunk, False)

    cdef list split(self, chunk, bint has_types):
        cdef list frames = []
        cdef const unsigned char *data
        cdef size_t offset = 0, start, end
        cdef uint32_t size
        if self.waiting_bytes:
            self.chunks.append(chunk)
            self.waiting_bytes += len(chunk)
            if self.waiting_bytes < self.need_bytes:
                return frames
            chunk = b"".join(self.chunks)
            self.chunks = []
        view = PyMemoryView_FromObject(chunk)
        data, end = <const unsigned char *>PyMemoryView_GET_BUFFER(view).buf, PyMemoryView_GET_BUFFER(view).len
        self.need_bytes = sizeof(size)
        while (start := offset + sizeof(size)) <= end:
            memcpy(&size, data + offset, sizeof(size))
            if not 1 <= size <= self.max_bytes:
                raise BadFrame(f"frame of {size} bytes; allowed are 1 to {self.max_bytes}")
            if size > end - start:
                self.need_bytes += size
                break
            offset = start + size
            frames.append((data[start], view[start + 1:offset]) if has_types else view[start:offset])
        self.waiting_bytes = end - offset
        if self.waiting_bytes:
            self.chunks.append(view[offset:])
        return frames


@cython.final
cdef class FrameReader:
    cdef FrameSplitter splitter

    def __cinit__(self, size_t max_bytes):
        self.splitter = FrameSplitter(max_bytes)

    def feed(self, chunk):
        return self.splitter.split(chunk, True)
