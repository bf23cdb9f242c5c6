"""Reads a range of a room's changes (`change_rows.py`) without a Python object for each."""

from array import array

from raftchat.table.keyspace import Keyspace

def flat_rows(in_room: Keyspace, key: bytes, first_id: int, last_id: int) -> array[int]: ...
