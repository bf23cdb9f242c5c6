"""Flushes the log to the disk."""

from libc.stdint cimport uint64_t

from raftchat.log.mapping cimport Descriptor

cdef extern from "<pthread.h>" nogil:
    ctypedef struct pthread_mutex_t:
        pass


cdef class SyncLock:
    cdef pthread_mutex_t mutex
    cdef int failure                    # errno of the first failure, which forbids further syncs; 0: none


cdef class SyncPoint:
    cdef readonly uint64_t last_index
    cdef readonly uint64_t generation
    cdef Descriptor file                # None: nothing to flush. Kept open even if the file was sealed or unlinked
    cdef SyncLock lock
    cdef object directory               # is told of a failure
    cdef bint done

    cdef int complete(self, int failure) except -1
