"""The posts and reads that wait to be sent to the Raft process. The fast path adds to them without a Python call."""

cimport cython


@cython.final
cdef class Outbox:
    """The records of the next batch, their callbacks, and the digests of their keys' other forms."""

    def __init__(self):
        self.records, self.waiting, self.others = [], [], []

    def __len__(self):
        return len(self.records)

    cpdef add(self, bytes record, resolve, bytes other):
        self.size_bytes += len(record)
        self.records.append(record)
        self.waiting.append(resolve)
        self.others.append(other)

    def empty(self):
        """Remove and return the three lists."""
        lists = self.records, self.waiting, self.others
        self.records, self.waiting, self.others = [], [], []
        self.size_bytes = self.open_bytes = 0
        return lists


@cython.final
cdef class Waiting:
    """The reads for the next round: (deadline in ms, callback for the read index). The list is never replaced."""

    def __init__(self):
        self.reads = []
