"""Reference-counted file descriptors and memory mappings."""


# Stays open while a sync refers to it.
cdef class Descriptor:
    cdef int fd


cdef class Mapping:
    cdef char *data
    cdef size_t size                    # in bytes
    cdef bint writable


cdef Descriptor hold(int fd)
cdef Mapping map_file(int fd, size_t size, bint writable)
