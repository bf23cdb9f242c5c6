"""Reads committed entries from read-only mappings, for processes that do not own the log.

Never looks beyond what its caller says is committed. Knows segments and the shape of a post, not rooms or sockets.
"""

cimport cython
from cpython cimport array
from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize, PyBytes_GET_SIZE
from libc.stdint cimport uint64_t
from libc.stdlib cimport free
from libc.string cimport memcmp

from raftchat.log.author_index cimport checked_post
from raftchat.log.lookup cimport Amount, live_bytes, nth_oldest, trim
from raftchat.log.part cimport Part, Parts
from raftchat.log.postings cimport MemoryPostings, Posts, lower_bound, new_memory_postings
from raftchat.log.record cimport (
    FINE, HEADER_BYTES, INDEX_MAX, KIND_POST_, Fault, Record, Salt, entry_of, reason_of, record_size
)
from raftchat.log.render cimport Output, output_reserve, output_start, put, put_post
from raftchat.log.scan cimport Groups, collect, free_groups, group, reserve, start_groups
from raftchat.log.segment cimport Segment

import array
import json
from collections import namedtuple

from raftchat.log.authors import _authors_below
from raftchat.log.header import CorruptLog

cdef extern from *:
    void __builtin_prefetch(const void *address) noexcept nogil

Mapped = namedtuple("Mapped", "path segment_id base_index last_index start data", module="raftchat._log")

cdef uint64_t UNLIMITED = 1ULL << 62
cdef array.array INDEXES = array.array("Q")


@cython.final
cdef class LogReader:
    cdef str directory
    cdef Parts parts
    cdef dict names                     # key → its JSON string, for `frames` without names
    cdef dict author_indexes            # by part: those that `authors` has opened
    cdef bint had_bad_authors           # a damaged author index was closed since `expire_checks`
    cdef bint closed

    def __init__(self, str directory):
        self.directory = directory
        self.parts = Parts()
        self.names = {}
        self.author_indexes = {}

    # Segments

    def add_segment(self, sequence, uint64_t base_index, revision=0):
        """Add a new segment. It replaces known ones with a sequence up to its own and a base index from its own on.

        Returns the replaced segments, which stay mapped while referenced. Unmapping 64 MiB that were read takes 2 ms,
        so a caller that must not stall drops them one at a time. Only a compacted segment may have a lower sequence
        than a known one. A missing file is no error until it is read, as retention may be ahead of the reader. Raises
        ValueError, or as opening a log does.
        """
        self._require_open()
        return self._close_author_indexes(self.parts.add(self.directory, sequence, base_index, revision))

    def drop_prefix(self, uint64_t first_index):
        """Forget and return the segments that end before `first_index`, after the owner has retired them.

        Their space is freed once the caller drops them, as with `add_segment`.
        """
        self._require_open()
        return self._close_author_indexes(self.parts.drop_prefix(first_index))

    cdef list _close_author_indexes(self, list parts):
        for part in parts:
            index = self.author_indexes.pop(part, None)
            if index is not None and not index.is_intact():
                self.had_bad_authors = True
        return parts

    def use_index(self, sequence):
        """Use this sealed segment's index file, and free the postings in memory. False: the file is unusable."""
        cdef Part part
        self._require_open()
        for part in self.parts.known:
            if part.sequence == sequence and part.last_index <= INDEX_MAX:
                return part.use_index()
        return False

    def bad_indexes(self):
        """The sequences of segments whose index is unusable. Rebuild each, then call `use_index` again."""
        cdef Part part
        return [part.sequence for part in self.parts.known if part.bad_index]

    def expire_checks(self):
        """Check each index again at its next use: the kernel may have read it from the disk again since."""
        cdef Part part
        for part in self.parts.known:
            part.expire_check()
        self._close_author_indexes(list(self.author_indexes))
        was_damaged, self.had_bad_authors = self.had_bad_authors, False
        return was_damaged

    def mapped(self, uint64_t last_index):
        """The segments with entries up to `last_index`, oldest first, except those that were gone when added."""
        cdef Part part
        self._require_open()
        return [
            Mapped(
                part.path, part.segment.segment_id, part.base_index, min(part.last_index, last_index),
                part.segment.start, part.segment.view,
            )
            for part in self.parts.known if part.segment is not None and part.base_index <= last_index
        ]

    cdef int _require_open(self) except -1:
        if self.closed:
            raise ValueError("the reader is closed")
        return 0

    # Reading entries

    def scan(self, uint64_t first_index, uint64_t last_index):
        """Group a range by (kind, key), in order of first appearance. Collects postings for segments without index.

        Ranges follow each other; the first may begin anywhere. Compacted segments cannot be scanned (IndexError).
        """
        cdef Groups groups
        cdef Part part
        cdef Segment segment
        cdef MemoryPostings in_memory
        cdef uint64_t index = first_index, last
        cdef size_t offset
        cdef Fault fault
        cdef bint no_memory = False, broken
        cdef Salt salt
        self._require_open()
        if first_index > last_index:
            return []
        held = self.parts.known         # the runs point into these mappings
        start_groups(&groups)
        try:
            while index <= last_index:
                part = self.parts.holder(index)
                segment = part.segment
                if segment.revision:
                    raise IndexError(f"entry {index} may have been left out of a compacted segment")
                last = min(part.last_index, last_index)
                broken = not segment.try_walk(last)
                # Read the reachable records first, so that the earliest fault is reported.
                last = min(last, segment.walked - 1)
                if last < index:
                    raise segment.first_fault(index)
                reserve(&groups, last - first_index + 1)
                offset = segment.offset_of(index)
                salt = segment.salt
                if part.index is None and part.in_memory is None and index == part.base_index:
                    part.in_memory = new_memory_postings(part.base_index, segment.start)
                in_memory = part.in_memory
                with nogil:
                    fault = group(
                        &groups, segment.data, segment.size, &salt, &offset, index, last, in_memory, &no_memory
                    )
                if no_memory:
                    raise MemoryError
                if fault != FINE:
                    raise CorruptLog(segment.path, offset, reason_of(fault))
                index = last + 1
                if broken:
                    raise segment.first_fault(index)
            return collect(&groups, first_index)
        finally:
            free_groups(&groups)

    def entries(self, uint64_t first_index, uint64_t last_index, uint64_t max_bytes=UNLIMITED):
        """The entries of a range, as many as fit into `max_bytes` of log, but at least one. Raises IndexError.

        What a compacted segment left out is skipped.
        """
        cdef const Record *record
        cdef uint64_t index = first_index, size
        self._require_open()
        found = []
        while True:
            record = self.parts.next(&index, last_index)
            if record == NULL:
                return found
            size = record_size(record)
            if found and size > max_bytes:
                return found
            max_bytes -= min(size, max_bytes)
            found.append(entry_of(record))

    def term_at(self, uint64_t index):
        """Term of an entry. Raises IndexError."""
        self._require_open()
        return self.parts.record(index).term

    def page(self, indexes):
        """A JSON array of these posts. Raises ValueError if one is not a post, or gone."""
        cdef Output output
        cdef const Record *record
        cdef uint64_t index
        cdef bint first = True
        self._require_open()
        output_start(&output)
        try:
            output_reserve(&output, 2)
            put(&output, b"[", 1)
            for index in indexes:
                record = self._post(index)
                output_reserve(&output, 2)
                if not first:
                    put(&output, b",", 1)
                first = False
                put_post(&output, record)
            output_reserve(&output, 1)
            put(&output, b"]", 1)
            return PyBytes_FromStringAndSize(output.data, output.size)
        finally:
            free(output.data)

    cdef const Record *_post(self, uint64_t index) except NULL:
        cdef uint64_t found = index
        cdef const Record *record = self.parts.next(&found, index)
        if record == NULL:
            raise ValueError(f"entry {index} is gone")
        if record.kind != KIND_POST_:
            raise ValueError(f"entry {index} is of kind {record.kind}, not a post")
        return record

    def frames(self, uint64_t first_index, uint64_t last_index, names, floor_of=None):
        """(key, `{"RoomName":…,"Post":{…}}`) for each post in the range, in order.

        `names` maps a key to its JSON string; posts of other keys are skipped. None: all keys. With `floor_of`, posts
        below their room's floor are skipped, as are rooms whose floor is None and posts that compaction removed.
        """
        cdef Output output
        cdef const Record *record
        cdef uint64_t index = first_index, floor = 0
        cdef bytes key = None, name = None
        self._require_open()
        if names is None and len(self.names) > 10_000:
            self.names = {}
        found = []
        output_start(&output)
        try:
            while True:
                record = self.parts.next(&index, last_index)
                if record == NULL:
                    return found
                if record.kind != KIND_POST_:
                    continue
                if key is None or PyBytes_GET_SIZE(key) != record.key_size or memcmp(
                    PyBytes_AS_STRING(key), <const char *>record + HEADER_BYTES, record.key_size
                ) != 0:
                    key = PyBytes_FromStringAndSize(<const char *>record + HEADER_BYTES, record.key_size)
                    name = names.get(key) if names is not None else self._name(key)
                    if name is not None and floor_of is not None:
                        lowest = floor_of(key)
                        if lowest is None:
                            name = None
                        else:
                            floor = lowest
                if name is None or record.index < floor:
                    continue
                output.size = 0
                output_reserve(&output, PyBytes_GET_SIZE(name) + 30)
                put(&output, b'{"RoomName":', 12)
                put(&output, PyBytes_AS_STRING(name), PyBytes_GET_SIZE(name))
                put(&output, b',"Post":', 8)
                put_post(&output, record)
                output_reserve(&output, 1)
                put(&output, b"}", 1)
                found.append((key, PyBytes_FromStringAndSize(output.data, output.size)))
        finally:
            free(output.data)

    cdef bytes _name(self, bytes key):
        name = self.names.get(key)
        if name is None:
            name = self.names[key] = json.dumps(key.decode(errors="replace"), ensure_ascii=False).encode()
        return name

    # Finding posts

    def below(self, bytes key, uint64_t index, Py_ssize_t limit, uint64_t floor):
        """The last `limit` posts of a room with floor ≤ ID < index: IDs ('Q'), ascending.

        What lies below `index` must be committed.
        """
        cdef array.array found
        cdef Part part
        cdef Posts posts
        cdef uint64_t last
        cdef size_t low, high
        cdef Py_ssize_t at, left
        self._require_open()
        if index <= floor or limit <= 0:
            return array.array("Q")
        limit = left = min(<uint64_t>limit, index - floor)
        found = array.clone(INDEXES, limit, False)
        at = self.parts.at(index - 1)
        while at >= 0 and left > 0:
            part = self.parts.known[at]
            last = min(part.last_index, index - 1)
            if last < floor:
                break
            at -= 1
            if not part.look_up(PyBytes_AS_STRING(key), PyBytes_GET_SIZE(key), last, &posts):
                continue
            low = lower_bound(posts.at, posts.count, part.above_base(floor))
            high = lower_bound(posts.at, posts.count, part.above_base(last) + 1)
            while high > low and left > 0:
                left -= 1
                high -= 1
                found.data.as_ulonglongs[left] = part.base_index + posts.at[high].index
        return found[left:] if left else found

    def authors(self, key, index, wanted, floor, max_bytes, changes, names):
        """Like `below`, with who wrote each post and whom it mentions."""
        self._require_open()
        return _authors_below(self.parts, self.author_indexes, key, index, wanted, floor, max_bytes, changes, names)

    def posts(self, bytes key not None, ids):
        """The entries of these posts of a room, found by its postings. Leaves out those that are damaged or gone."""
        cdef Part part = None
        cdef Posts posts
        cdef const Record *record
        cdef uint64_t index, last = 0
        cdef size_t at
        cdef int line
        self._require_open()
        found = []
        for index in ids:
            if part is None or not part.base_index <= index <= last:
                part = self.parts.holder(index)
                last = min(part.last_index, <uint64_t>ids[-1])
                if not part.look_up(PyBytes_AS_STRING(key), PyBytes_GET_SIZE(key), last, &posts):
                    posts.count = 0
            at = lower_bound(posts.at, posts.count, index - part.base_index)
            for line in range(4 if at + 1 < posts.count else 0):
                __builtin_prefetch(part.segment.data + (<size_t>posts.at[at + 1].offset << 3) + 64 * line)
            record = checked_post(part.segment, &posts.at[at]) if at < posts.count else NULL
            if record != NULL and record.index == index:
                found.append(entry_of(record))
        return found

    def above(self, bytes key, uint64_t index, Py_ssize_t limit, uint64_t last_index):
        """The first `limit` posts of a room with index < ID ≤ last_index: IDs ('Q'), ascending."""
        cdef array.array found
        cdef Part part
        cdef Posts posts
        cdef uint64_t last
        cdef size_t low, high
        cdef Py_ssize_t at, count = 0
        self._require_open()
        if index >= last_index or limit <= 0:
            return array.array("Q")
        limit = min(<uint64_t>limit, last_index - index)
        found = array.clone(INDEXES, limit, False)
        at = max(0, self.parts.at(index + 1))
        while at < len(self.parts.known) and count < limit:
            part = self.parts.known[at]
            at += 1
            last = min(part.last_index, last_index)
            if part.base_index > last_index:
                break
            if last <= index or not part.look_up(PyBytes_AS_STRING(key), PyBytes_GET_SIZE(key), last, &posts):
                continue
            low = lower_bound(posts.at, posts.count, part.above_base(index + 1))
            high = lower_bound(posts.at, posts.count, part.above_base(last) + 1)
            while low < high and count < limit:
                found.data.as_ulonglongs[count] = part.base_index + posts.at[low].index
                count += 1
                low += 1
        return found[:count] if count < limit else found

    def trim(
        self, bytes key, uint64_t floor, uint64_t last_index, *, uint64_t messages, uint64_t bytes, uint64_t before_ms,
        uint64_t below
    ):
        """The lowest floor that removes enough of a room's posts from `floor` to `last_index`.

        Enough is at least `messages` and `bytes`, all posts older than `before_ms`, and all below index `below`. Whole
        segments are counted from their index; records are read only in the segment of the new floor.
        """
        self._require_open()
        return trim(self.parts, key, floor, last_index, Amount(messages, bytes), before_ms, below)

    def live_bytes(self, floors, uint64_t base_index, uint64_t last_index):
        """The size of the live posts up to `last_index` in the segment at `base_index`; mostly without the GIL.

        Live: in a room that `floors` has, and not below its floor. Raises IndexError if there is no such segment.
        """
        self._require_open()
        return live_bytes(self.parts, floors, base_index, last_index)

    def nth_oldest(self, floors, uint64_t last_index, *, uint64_t messages, uint64_t bytes):
        """The lowest index that has at least `messages` live posts and `bytes` of them below it, over all rooms.

        Live: in a room that `floors` has, not below its floor, up to `last_index`. `last_index` + 1 if there are fewer.
        """
        self._require_open()
        return nth_oldest(self.parts, floors, last_index, Amount(messages, bytes))

    def close(self):
        """Data that was handed out stays readable."""
        self.closed = True
        self.author_indexes.clear()
        self.parts = Parts()