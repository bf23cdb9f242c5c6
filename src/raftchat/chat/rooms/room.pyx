"""The in-memory summary of one room. `room.pyi` describes it.

In C, because Python's numbers would triple its size, and every process keeps one for each room.
"""

cimport cython


@cython.final
@cython.no_gc
@cython.auto_pickle(True)
cdef class Room:
    def __init__(self, str name not None, floor):
        self.key, self.floor = name.encode(), floor

    @property
    def name(self):
        return self.key.decode()
