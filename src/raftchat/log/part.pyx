"""A reader's view of the segments: each is mapped, and has an index file or postings in memory (`MemoryPostings`).

A corrupt index is not used again until the log's owner writes a new one. Does not know what records mean, nor what is
committed.
"""

cimport cython

from raftchat.log.header cimport segment_path
from raftchat.log.index cimport open_index
from raftchat.log.postings cimport NOT_THERE, ROTTEN, new_memory_postings, collect_up_to
from raftchat.log.record cimport Record
from raftchat.log.segment cimport open_segment

import contextlib


cdef Part open_part(str directory, object sequence, uint64_t base_index, object revision):
    """A missing file is no error until it is read. Raises OSError, CorruptLog, ForeignFile, NewerFormat."""
    cdef Part part = Part.__new__(Part)
    part.sequence = sequence
    part.base_index = base_index
    part.revision = revision
    part.last_index = <uint64_t>-1
    part.path = segment_path(directory, sequence, base_index, revision)
    with contextlib.suppress(FileNotFoundError):
        part.segment = open_segment(directory, sequence, base_index, False, revision)
    return part


@cython.final
cdef class Part:

    cdef Segment file(self):
        """The segment, using the index's steps if possible. Raises FileNotFoundError if it was missing when added."""
        cdef Index index = self.index
        if self.segment is None:
            raise FileNotFoundError(2, "the segment is gone", self.path)
        if index is not None and not index.tables_valid():
            self.reject_index()
        elif index is not None and not self.lent:
            self.segment.lend_steps(index, index.steps, index.step_count, index.last_index)
            self.lent = True
        return self.segment

    cdef int64_t prev_sequence(self) noexcept:
        """0: no older segment is live; -1: unknown."""
        return self.segment.prev_sequence if self.segment is not None else -1

    cdef bint use_index(self) except -1:
        """Switch to the index file. False: it is missing or bad, and the postings in memory are kept."""
        self.index = None
        self.lent = self.bad_index = False
        if self.segment is not None:
            self.index = open_index(self.segment, self.last_index)
        if self.index is None or (self.in_memory is not None and not self.index.tables_valid()):
            self.reject_index()
            return False
        self.in_memory = None
        return True

    cdef int reject_index(self) except -1:
        self.index = None
        self.bad_index = True
        return 0

    cdef void expire_check(self) noexcept:
        """The index is checked again at its next use."""
        if self.index is not None:
            self.index.looked_at = False

    cdef Postings postings(self, uint64_t last_index):
        """Postings that reach at least to `last_index`. Raises CorruptLog, FileNotFoundError."""
        cdef Segment segment = self.file()
        if self.index is not None:
            return self.index
        if self.in_memory is None:
            self.in_memory = new_memory_postings(self.base_index, segment.start)
        collect_up_to(self.in_memory, segment, last_index)
        return self.in_memory

    cdef bint look_up(self, const char *key, size_t key_size, uint64_t last_index, Posts *posts) except -1:
        """Where the posts of a room lie, at least those up to that entry. False: there are none."""
        cdef Postings postings
        cdef int number
        while True:
            postings = self.postings(last_index)
            number = postings.find(key, key_size)
            if number == NOT_THERE:
                return False
            if number != ROTTEN and postings.check(number) and postings.room(number, posts):
                return True
            self.reject_index()

    cdef uint64_t above_base(self, uint64_t index) noexcept:
        """`index` relative to the base index, as in postings; 0 if it is lower."""
        return index - self.base_index if index > self.base_index else 0


def _base_index(Part part):
    return part.base_index


@cython.final
cdef class Parts:
    """A reader's live segments, in order."""

    def __init__(self):
        self.known = []

    cdef list add(self, str directory, sequence, uint64_t base_index, revision):
        """`LogReader.add_segment`: returns the replaced segments. Raises ValueError."""
        cdef Part part, other
        cdef Part newest = self.known[-1] if self.known else None
        self.near = None
        if newest is None or (sequence > newest.sequence and base_index > newest.base_index):
            part = open_part(directory, sequence, base_index, revision)
            if newest is None or part.prev_sequence() != 0:
                # The common case needs no pass over all segments.
                self.known.append(part)
                self._bound(newest, part)
                self._bound(part, None)
                return []
        else:
            for other in self.known:
                if other.sequence >= sequence and (
                    not revision
                    or (other.base_index <= base_index and (other.sequence, other.revision) >= (sequence, revision))
                ):
                    raise ValueError(f"segment {sequence} comes after segment {other.sequence}")
            part = open_part(directory, sequence, base_index, revision)
        kept, gone = [part], []
        for other in self.known:
            stays = other.sequence > sequence or (other.base_index < base_index and part.prev_sequence() != 0)
            (kept if stays else gone).append(other)
        self.known = sorted(kept, key=_base_index)
        newest = None
        for part in self.known:
            self._bound(newest, part)
            newest = part
        self._bound(newest, None)
        return gone

    cdef list drop_prefix(self, uint64_t first_index):
        """Forget and return the segments that end before `first_index`. Data handed out stays readable."""
        cdef Part part
        kept, gone = [], []
        for part in self.known:
            (kept if part.last_index >= first_index else gone).append(part)
        self.known = kept
        self.near = None
        return gone

    cdef int _bound(self, Part part, Part after) except -1:
        """A segment ends where the next one begins."""
        if part is not None:
            part.last_index = after.base_index - 1 if after is not None else <uint64_t>-1
            if part.segment is not None and part.segment.revision:
                part.last_index = min(part.last_index, part.segment.last_index)
            if part.index is not None and part.index.last_index != part.last_index:
                part.reject_index()
        return 0

    cdef Py_ssize_t at(self, uint64_t index) except -2:
        """The position in `known` of the last segment that starts at or before `index`; -1: none."""
        cdef Py_ssize_t low = 0, high = len(self.known), middle
        while low < high:
            middle = (low + high) // 2
            if (<Part>self.known[middle]).base_index <= index:
                low = middle + 1
            else:
                high = middle
        return low - 1

    cdef Part holder(self, uint64_t index):
        """Raises IndexError, FileNotFoundError."""
        cdef Py_ssize_t at = self.at(index)
        cdef Part part
        if at >= 0:
            part = self.known[at]
            part.file()
            if index <= part.last_index:
                return part
        raise IndexError(f"entry {index} is not in the log")

    cdef const Record *record(self, uint64_t index) except NULL:
        """An entry. Raises IndexError, also if it was left out of a compacted segment."""
        if self.near is None or not self.near.base_index <= index <= self.near.last_index:
            self.near = self.holder(index)
        return self.near.segment.record(index)

    cdef const Record *next(self, uint64_t *index, uint64_t last_index) except? NULL:
        """The first entry from `index` on that compaction has kept, or NULL. Advances `index` past it."""
        cdef const Record *record
        cdef Segment segment
        cdef size_t offset
        while index[0] <= last_index:
            if self.near is None or not self.near.base_index <= index[0] <= self.near.last_index:
                self.near = self.holder(index[0])
            segment = self.near.segment
            offset = segment.seek(index[0])
            if segment.revision == 0:
                record = segment.record_at(offset, index[0])
            elif offset == segment.size:
                index[0] = self.near.last_index + 1
                continue
            else:
                record = segment.record_at(offset, 0)
            if record.index > last_index:
                break
            index[0] = record.index + 1
            return record
        return NULL
