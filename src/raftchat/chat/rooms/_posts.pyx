"""Counts posts in their rooms. Most commits need nothing else, and are applied here without running Python code."""

from cpython.dict cimport PyDict_GetItemWithError
from cpython.object cimport PyObject
from libc.stdint cimport int64_t

from raftchat.chat.rooms.room cimport Room

from raftchat.chat.commands import KIND_POST


cpdef count_posts(rooms, Room room, run):
    indexes = run.indexes
    cdef int64_t count = len(indexes), first_id = indexes[0], size_bytes = run.bytes
    assert room is not None and room.last_id < first_id
    if not room.count:
        room.first_id = first_id
        rooms.empty.discard(run.key)
    room.last_id = indexes[count - 1]
    room.count += count
    room.bytes += size_bytes
    room.last_time_ms = run.last_time_ms
    rooms.message_count += count
    rooms.size_bytes += size_bytes


def apply_plain_posts(state, runs, last_index):
    cdef PyObject *found
    cdef list posted_to = []
    rooms, restricted = state.rooms, state.room_settings.restricted
    for run in runs:
        key = run.key
        if run.kind != KIND_POST or run.referring or key in restricted:
            return False
        found = PyDict_GetItemWithError(rooms, key)
        if found == NULL:
            return False
        posted_to.append(<object>found)
    cdef Room room
    cdef Py_ssize_t at
    cdef int64_t time_ms = state.applied_time_ms
    for at, room in enumerate(posted_to):
        count_posts(rooms, room, runs[at])
        time_ms = max(time_ms, room.last_time_ms)
    state.table.index = state.applied_index = last_index
    state.applied_time_ms = time_ms
    return True
