"""Reads a range of a room's changes (`change_rows.py`) without a Python object for each."""

from cpython cimport array
from libc.stdint cimport uint8_t, uint64_t

from raftchat.table.keyspace cimport Keyspace, Packed, add_number, take_number
from raftchat.table.page cimport Entry
from raftchat.table.table cimport Cursor

import array


def flat_rows(Keyspace in_room not None, bytes key not None, uint64_t first_id, uint64_t last_id):
    cdef Cursor cursor = in_room.table.cursor()
    cdef Entry *entry = &cursor.entry
    cdef Packed low, high
    cdef const uint8_t *at
    cdef uint64_t row[3]
    cdef array.array found = array.array("Q")
    in_room.pack(&low, (key,), (), False)
    cdef int prefix_size = low.size
    add_number(&low, first_id)
    in_room.pack(&high, (key,), (last_id,), True)
    cursor.seek(low.data, low.size, high.data, high.size)
    while cursor.next():
        at = entry.key + prefix_size
        row[0] = take_number(&at, entry.key + entry.key_size)
        at = entry.value
        row[1] = take_number(&at, entry.value + entry.value_size)
        row[2] = take_number(&at, entry.value + entry.value_size)
        array.extend_buffer(found, <char *>row, 3)
    return found
