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


cdef bint is_cached(dict cache, key, int64_t time_ms) except -1:
    cdef PyObject *until_ms = PyDict_GetItemWithError(cache, key)
    return until_ms != NULL and time_ms < <double><object>until_ms


cpdef bint are_rightful(state, principals, key, int64_t time_ms) except -1:
    if not principals:
        return True
    valid = state.valid_principals
    cdef bint is_public = key not in state.access.rooms
    for principal in principals:
        if is_public and is_cached(valid.in_public, principal, time_ms):
            continue
        if not is_cached(valid.in_room, (principal, key), time_ms) and not valid.learn(state, principal, key, time_ms):
            return False
    return True


def apply_plain_posts(state, runs, last_index, bint with_members=False):
    """Python twin: `chat/apply.py::apply_runs`."""
    cdef PyObject *found
    cdef list posted_to = []
    rooms, watched = state.rooms, state.room_settings.watched
    for run in runs:
        key = run.key
        if run.kind != KIND_POST or (run.referring and not with_members) or key in watched:
            return False
        found = PyDict_GetItemWithError(rooms, key)
        if found == NULL:
            return False
        posted_to.append(<object>found)
        if not are_rightful(state, run.principals, key, run.last_time_ms):
            return False
    cdef Room room
    cdef Py_ssize_t at
    cdef int64_t time_ms = state.applied_time_ms
    for at, room in enumerate(posted_to):
        count_posts(rooms, room, runs[at])
        time_ms = max(time_ms, room.last_time_ms)
    state.table.index = state.applied_index = last_index
    state.applied_time_ms = time_ms
    return True
