"""Reference-counted file descriptors and shared memory mappings.

A mapping keeps no descriptor, because hundreds of segments and indexes are mapped at once.
"""

cimport cython
from cpython.buffer cimport PyBuffer_FillInfo
from cpython.exc cimport PyErr_SetFromErrno
from posix.mman cimport MADV_RANDOM, MAP_FAILED, MAP_SHARED, PROT_READ, PROT_WRITE, madvise, mmap, munmap
from posix.unistd cimport close

import os

from raftchat.log import bus_errors

# A C variable, because mappings are still freed after Python has cleared the module at its exit.
cdef object uncover = bus_errors.uncover


@cython.final
cdef class Descriptor:

    def __dealloc__(self):
        close(self.fd)


cdef Descriptor hold(int fd):
    cdef Descriptor file = Descriptor.__new__(Descriptor)
    file.fd = fd
    return file


@cython.final
cdef class Mapping:
    """A mapped file as a buffer. Any memoryview of it keeps it mapped."""

    def __init__(self):
        raise TypeError("mappings come from map_file")

    def __getbuffer__(self, Py_buffer *buffer, int flags):
        PyBuffer_FillInfo(buffer, self, self.data, self.size, not self.writable, flags)

    def __dealloc__(self):
        # Dropping the last reference to an unlinked file frees its pages and blocks: 20 ms for 64 MiB.
        if self.data != NULL:
            uncover(<size_t>self.data, self.size)  # Later, these addresses may belong to something else.
            with nogil:
                munmap(self.data, self.size)


cdef Mapping map_file(int fd, size_t size, bint writable):
    """The first `size` bytes of an open file, which must have them. Raises OSError."""
    cdef Mapping mapping = Mapping.__new__(Mapping)
    cdef void *data = mmap(NULL, size, PROT_READ | PROT_WRITE if writable else PROT_READ, MAP_SHARED, fd, 0)
    if data == MAP_FAILED:
        PyErr_SetFromErrno(OSError)
    if writable:
        # Read-ahead makes the page cache use ever larger folios (XFS; ext4 since Linux 6.16). A byte written through a
        # mapping dirties its whole folio: a flush of 6 KiB wrote 2 MiB.
        madvise(data, size, MADV_RANDOM)
    mapping.data = <char *>data
    mapping.size = size
    mapping.writable = writable
    return mapping


def map_read_only(int fd):
    return memoryview(map_file(fd, os.fstat(fd).st_size, False))
