"""Writes the index file of a sealed segment (docs/dev/log-format.md, "Index of a sealed segment").

Reads the segment once and checks every record. Writes under a temporary name, as readers may be using an old index.
"""

from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize
from libc.stdint cimport uint32_t, uint64_t
from libc.stdlib cimport free, malloc, qsort
from libc.string cimport memcmp, memcpy, memset

from raftchat.log.index cimport INDEX_MAGIC, INDEX_VERSION, IndexHeader, RoomEntry, aligned, checksum_of, index_path
from raftchat.log.postings cimport RoomPostings, MemoryPostings, Posting, new_memory_postings, collect_up_to
from raftchat.log.segment cimport Segment as SegmentFile, open_file

import contextlib
import os

from raftchat.log import ballast_parts
from raftchat.log.header import CorruptLog

cdef int by_key(const void *left, const void *right) noexcept nogil:
    cdef const RoomPostings *first = (<const RoomPostings **>left)[0]
    cdef const RoomPostings *second = (<const RoomPostings **>right)[0]
    cdef int order = memcmp(first.key, second.key, min(first.key_size, second.key_size))
    return order if order != 0 else <int>first.key_size - <int>second.key_size


cdef bytes image_of(MemoryPostings in_memory, uint64_t segment_id, uint64_t last_index):
    """The content of the index file. Raises MemoryError."""
    cdef size_t size, keys_at, steps_at, steps_end, key_bytes = 0, posts = 0
    cdef uint32_t number
    cdef bytes image
    cdef char *data
    cdef bint hashed
    cdef const RoomPostings **order = <const RoomPostings **>malloc((in_memory.rooms + 1) * sizeof(RoomPostings *))
    if order == NULL:
        raise MemoryError
    try:
        for number in range(in_memory.rooms):
            order[number] = &in_memory.by_number[number]
            key_bytes += in_memory.by_number[number].key_size
            posts += in_memory.by_number[number].count
        keys_at = sizeof(IndexHeader) + <size_t>in_memory.rooms * sizeof(RoomEntry)
        steps_at = aligned(keys_at + key_bytes)
        if steps_at > <uint32_t>-1:
            raise OverflowError("the keys of a segment have 4 GiB or more")
        steps_end = steps_at + in_memory.step_count * sizeof(uint32_t)
        size = aligned(steps_end) + posts * sizeof(Posting)
        image = PyBytes_FromStringAndSize(NULL, size)
        data = PyBytes_AS_STRING(image)
        with nogil:
            qsort(order, in_memory.rooms, sizeof(RoomPostings *), by_key)
            fill(data, in_memory, order, keys_at, steps_at, aligned(steps_end))
            hashed = finish(data, size, in_memory, segment_id, last_index, steps_end)
        if not hashed:
            raise MemoryError
        return image
    finally:
        free(order)


cdef void fill(
    char *data, MemoryPostings in_memory, const RoomPostings **order, size_t key_at, size_t steps_at, size_t postings_at
) noexcept nogil:
    cdef const RoomPostings *room
    cdef RoomEntry *entry
    cdef uint32_t number
    memset(data + key_at, 0, postings_at - key_at)
    for number in range(in_memory.rooms):
        room = order[number]
        entry = &(<RoomEntry *>(data + sizeof(IndexHeader)))[number]
        memcpy(data + key_at, room.key, room.key_size)
        memcpy(data + postings_at, room.at, room.count * sizeof(Posting))
        entry.postings_offset = postings_at
        entry.postings_checksum = in_memory.hash(room.at, room.count * sizeof(Posting))
        entry.first_time_ms = room.first_time_ms
        entry.last_time_ms = room.last_time_ms
        entry.bytes = room.bytes
        entry.posts = room.count
        entry.key_offset = <uint32_t>key_at
        entry.key_size = room.key_size
        entry.zero = entry.zeros = 0
        key_at += room.key_size
        postings_at += room.count * sizeof(Posting)
    if in_memory.step_count > 0:
        memcpy(data + steps_at, in_memory.steps, in_memory.step_count * sizeof(uint32_t))


cdef bint finish(
    char *data, size_t size, MemoryPostings in_memory, uint64_t segment_id, uint64_t last_index, size_t steps_end
) noexcept nogil:
    cdef IndexHeader *header = <IndexHeader *>data
    cdef uint64_t checksum
    header.version = INDEX_VERSION
    memcpy(header.magic, INDEX_MAGIC, 7)
    header.segment_id = segment_id
    header.base_index = in_memory.base_index
    header.last_index = last_index
    header.size_bytes = size
    header.rooms = in_memory.rooms
    header.steps = <uint32_t>in_memory.step_count
    header.bytes = in_memory.bytes
    if not checksum_of(data, steps_end, in_memory.hash, &checksum):
        return False
    header.checksum = checksum
    return True


def write_index(segment):
    """Write the `.idx` file of a sealed segment, in any thread, and return its size. Raises as `compact`."""
    cdef SegmentFile file = open_file(segment.path, False)
    cdef MemoryPostings in_memory = new_memory_postings(file.base_index, file.start)
    if file.segment_id != segment.segment_id:
        raise CorruptLog(segment.path, 0, "it is another segment")
    collect_up_to(in_memory, file, segment.last_index)
    image = image_of(in_memory, file.segment_id, segment.last_index)
    path = index_path(segment.path)
    temporary = f"{path}.tmp"
    try:
        with open(ballast_parts.create(temporary, os.O_WRONLY | os.O_TRUNC, len(image)), "wb", 0) as written:
            left = memoryview(image)
            while left:
                left = left[written.write(left):]
            ballast_parts.free_rest(written.fileno(), len(image))
        os.rename(temporary, path)
    except OSError:
        with contextlib.suppress(OSError):
            os.unlink(temporary)
        raise
    return len(image)
