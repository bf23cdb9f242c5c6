"""Postings: the positions of each room's posts in one segment, from an index file or in memory.

The segment must stay mapped. Does not know index files, nor the log's last index.
"""

cimport cython
from libc.stdlib cimport calloc, free, realloc
from libc.string cimport memcmp

from raftchat.log.record cimport (
    FINE, HEADER_BYTES, INDEX, KIND_POST_, hash_function, reason_of, record_fault, record_size
)

from raftchat.log.header import CorruptLog


cdef size_t lower_bound(const Posting *at, size_t count, uint64_t index) noexcept nogil:
    """The number of postings before `index`, which is relative to the base index."""
    cdef size_t low = 0, middle
    while low < count:
        middle = (low + count) // 2
        if at[middle].index < index:
            low = middle + 1
        else:
            count = middle
    return low


cdef class Postings:
    """Rooms have numbers from 0. Nothing here raises, so that all of it can run without the GIL."""

    cdef int find(self, const char *key, size_t key_size) noexcept nogil:
        """Number of a room, NOT_THERE, or ROTTEN."""
        return NOT_THERE

    cdef bint room(self, uint32_t number, Posts *posts) noexcept nogil:
        """Fill `posts` for a room. False: the index is corrupt."""
        return False

    cdef bint check(self, uint32_t number) noexcept nogil:
        """Whether a room's postings are valid: ascending, and within the segment."""
        return True


@cython.final
cdef class MemoryPostings(Postings):
    """In-memory postings of one segment, from its start up to `next_index`. Keys point into the mapping."""

    def __dealloc__(self):
        cdef uint32_t number
        for number in range(self.rooms):
            free(self.by_number[number].at)
        free(self.by_number)
        free(self.table)
        free(self.own_steps)

    cdef int find(self, const char *key, size_t key_size) noexcept nogil:
        cdef uint32_t slot
        return self.slot(key, key_size, &slot)

    cdef bint room(self, uint32_t number, Posts *posts) noexcept nogil:
        cdef RoomPostings *entry = &self.by_number[number]
        posts.key = entry.key
        posts.key_size = entry.key_size
        posts.at = entry.at
        posts.count = entry.count
        posts.bytes = entry.bytes
        posts.first_time_ms = entry.first_time_ms
        posts.last_time_ms = entry.last_time_ms
        return True

    cdef int slot(self, const char *key, size_t key_size, uint32_t *slot) noexcept nogil:
        """Number of a room or NOT_THERE. `slot`: where it is in the table, or belongs."""
        cdef RoomPostings *entry
        if self.table_size == 0:
            return NOT_THERE
        slot[0] = <uint32_t>self.hash(key, key_size) & (self.table_size - 1)
        while self.table[slot[0]] != 0:
            entry = &self.by_number[self.table[slot[0]] - 1]
            if entry.key_size == key_size and memcmp(entry.key, key, key_size) == 0:
                return self.table[slot[0]] - 1
            slot[0] = (slot[0] + 1) & (self.table_size - 1)
        return NOT_THERE

    cdef bint grow(self) noexcept nogil:
        cdef uint32_t size = self.table_size * 2 if self.table_size else 64
        cdef uint32_t *table = <uint32_t *>calloc(size, sizeof(uint32_t))
        cdef RoomPostings *rooms = <RoomPostings *>realloc(self.by_number, (size // 2) * sizeof(RoomPostings))
        cdef uint32_t number, at
        if rooms != NULL:
            self.by_number = rooms
        if table == NULL or rooms == NULL:
            free(table)
            return False
        for number in range(self.rooms):
            at = <uint32_t>self.hash(rooms[number].key, rooms[number].key_size) & (size - 1)
            while table[at] != 0:
                at = (at + 1) & (size - 1)
            table[at] = number + 1
        free(self.table)
        self.table = table
        self.table_size = size
        return True

    cdef int add_room(self, const Record *record) noexcept nogil:
        """The number of a post's room, which is added if it is new. NOT_THERE: out of memory."""
        cdef const char *key = <const char *>record + HEADER_BYTES
        cdef uint32_t slot
        cdef int number
        if 2 * self.rooms >= self.table_size and not self.grow():
            return NOT_THERE
        number = self.slot(key, record.key_size, &slot)
        if number == NOT_THERE:
            number = self.rooms
            self.by_number[number] = RoomPostings(key, record.key_size, 0, 0, NULL, 0, record.time_ms, 0)
            self.rooms += 1
            self.table[slot] = self.rooms
        return number

    cdef bint add(self, const Record *record, size_t offset, int *number) noexcept nogil:
        """Add the next record, which was checked. False: no memory, and it is not added.

        `number`: the room's number from an earlier call, or NOT_THERE. Set on return.
        """
        cdef RoomPostings *entry
        cdef void *grown
        cdef uint32_t places
        if self.records // STEP == self.step_places:
            grown = realloc(self.own_steps, (self.step_places * 2 + 64) * sizeof(uint32_t))
            if grown == NULL:
                return False
            self.steps = self.own_steps = <uint32_t *>grown
            self.step_places = self.step_places * 2 + 64
        if record.kind == KIND_POST_:
            if number[0] == NOT_THERE:
                number[0] = self.add_room(record)
                if number[0] == NOT_THERE:
                    return False
            entry = &self.by_number[number[0]]
            if entry.count == entry.places:
                places = entry.places + entry.places // 2 + 2
                grown = realloc(entry.at, places * sizeof(Posting))
                if grown == NULL:
                    return False
                entry.at = <Posting *>grown
                entry.places = places
            entry.at[entry.count] = Posting(<uint32_t>(record.index - self.base_index), <uint32_t>(offset >> 3))
            entry.count += 1
            entry.bytes += record_size(record)
            entry.last_time_ms = record.time_ms
            self.bytes += record_size(record)
        if self.records % STEP == 0:
            self.own_steps[self.records // STEP] = <uint32_t>(offset >> 3)
            self.step_count += 1
        self.records += 1
        self.next_index = record.index + 1
        self.end = offset + record_size(record)
        return True

    cdef Fault read(
        self, const char *data, size_t size, Salt *salt, uint64_t last_index, bint gaps, bint *no_memory
    ) noexcept nogil:
        """Check and add everything up to that entry; a fault is at `end`. `gaps`: entries may be missing."""
        cdef const Record *record
        cdef Fault fault
        cdef int number
        while self.next_index <= last_index:
            if gaps and self.end == size:
                self.next_index = last_index + 1
                return FINE
            record = <const Record *>(data + self.end)
            fault = record_fault(record, size - self.end, salt, 0 if gaps else self.next_index, 0, 0)
            if fault != FINE:
                return fault
            if record.index < self.next_index or record.index - self.base_index > <uint32_t>-1:
                return INDEX
            if record.index > last_index:
                self.next_index = last_index + 1
                return FINE
            number = NOT_THERE
            if not self.add(record, self.end, &number):
                no_memory[0] = True
                return FINE
        return FINE


cdef MemoryPostings new_memory_postings(uint64_t base_index, size_t start):
    """Empty postings for a segment whose first record is at offset `start`."""
    cdef MemoryPostings in_memory = MemoryPostings.__new__(MemoryPostings)
    in_memory.base_index = in_memory.next_index = base_index
    in_memory.end = start
    in_memory.hash = hash_function()
    return in_memory


cdef int collect_up_to(MemoryPostings in_memory, Segment segment, uint64_t last_index) except -1:
    """Extend the postings up to `last_index`, checking each record. Raises CorruptLog."""
    cdef Fault fault
    cdef Salt salt = segment.salt
    cdef bint no_memory = False, gaps = segment.revision != 0
    with nogil:
        fault = in_memory.read(segment.data, segment.size, &salt, last_index, gaps, &no_memory)
    if no_memory:
        raise MemoryError
    if fault != FINE:
        raise CorruptLog(segment.path, in_memory.end, reason_of(fault))
    return 0
