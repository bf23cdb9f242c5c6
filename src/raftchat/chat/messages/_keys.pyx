"""A hash table of idempotency keys, stored in log order. Each key takes about 47 bytes of memory.

A key is a row of 40 bytes, as snapshots have it, little-endian: index | time_ms | digest of what was posted | digest of
the key (16 bytes). Rows lie in blocks that never move; those of committed entries never change, so another thread may
read them. A row is found by open addressing in one of 1024 small tables, so that none takes long to grow.

`chat/messages/keys.py` decides when a key expires.
"""

cimport cython
from cpython.buffer cimport PyBUF_SIMPLE, PyBuffer_Release, PyObject_GetBuffer
from cpython.bytearray cimport PyByteArray_AS_STRING
from cpython.bytes cimport PyBytes_AS_STRING
from libc.stdint cimport uint32_t, uint64_t
from libc.stdlib cimport calloc, free
from libc.string cimport memcpy


cdef packed struct Row:
    uint64_t index
    uint64_t time_ms
    uint64_t body
    uint64_t key[2]


cdef struct Table:
    uint32_t *slots                     # number of a row, see `_number`; 0: free
    uint32_t room                       # slots, a power of two, at most three quarters of which are in use
    uint32_t used


cdef enum:
    ROW_BYTES = 40
    META_BYTES = 24
    BLOCK_ROWS = 8192
    TABLES = 1024
    TABLE_ROOM_MIN = 8

cdef uint64_t NUMBERS = 0xFFFFFFFF


@cython.final
cdef class KeyRows:
    cdef list blocks                    # of bytearray
    cdef uint64_t start                 # rows of the first block that were forgotten
    cdef uint64_t stop                  # rows in all blocks, those included
    cdef uint64_t dropped               # rows in blocks that are gone, modulo NUMBERS
    cdef uint64_t set_back_index        # of the last row that is older than the one before it; 0: none
    cdef uint64_t set_back_ms           # its time, which the earlier rows are at most
    cdef uint64_t salt[2]
    cdef Table tables[TABLES]

    def __cinit__(self, uint64_t forgotten=0):
        """`forgotten`: the number of rows that count as already dropped. Row numbers wrap after four billion."""
        cdef size_t at
        self.blocks = []
        self.dropped = forgotten % NUMBERS
        # Salted with Python's hash secret, so that clients cannot choose colliding keys.
        self.salt[0] = <uint64_t>hash(b"idempotency") & 0xFFFFFFFFFFFFFFFF
        self.salt[1] = <uint64_t>hash(b"keys") & 0xFFFFFFFFFFFFFFFF
        for at in range(TABLES):
            self.tables[at].slots = <uint32_t *>calloc(TABLE_ROOM_MIN, sizeof(uint32_t))
            if self.tables[at].slots == NULL:
                raise MemoryError
            self.tables[at].room = TABLE_ROOM_MIN

    def __dealloc__(self):
        for at in range(TABLES):
            free(self.tables[at].slots)

    def __len__(self):
        return self.stop - self.start

    # Rows

    cdef Row *row(self, uint64_t at) noexcept:
        return <Row *>PyByteArray_AS_STRING(self.blocks[at // BLOCK_ROWS]) + at % BLOCK_ROWS

    cdef uint32_t _number(self, uint64_t at) noexcept:
        """A row's number, which stays the same when earlier blocks are dropped. Never 0."""
        return <uint32_t>((self.dropped + at) % NUMBERS) + 1

    cdef uint64_t _place(self, uint32_t number) noexcept:
        return (number - 1 + NUMBERS - self.dropped) % NUMBERS

    cdef uint64_t _at(self, uint64_t index) noexcept:
        """The first row of an entry at or above `index`."""
        cdef uint64_t low = self.start, high = self.stop, middle
        while low < high:
            middle = (low + high) // 2
            if self.row(middle).index < index:
                low = middle + 1
            else:
                high = middle
        return low

    # Hash tables

    cdef uint64_t _hash(self, const uint64_t *key) noexcept nogil:
        return mixed(mixed(key[0] ^ self.salt[0]) ^ key[1] ^ self.salt[1])

    cdef uint32_t *_slot(self, const uint64_t *key, Table **table) noexcept:
        """The slot of a key, or the free slot where it would be inserted."""
        cdef uint64_t hashed = self._hash(key)
        cdef uint64_t at = hashed // TABLES
        cdef Row *row
        table[0] = &self.tables[hashed % TABLES]
        while True:
            at &= table[0].room - 1
            if table[0].slots[at] == 0:
                break
            row = self.row(self._place(table[0].slots[at]))
            if row.key[0] == key[0] and row.key[1] == key[1]:
                break
            at += 1
        return &table[0].slots[at]

    cdef int _grow(self, Table *table) except -1:
        cdef uint32_t *old = table.slots
        cdef uint32_t *slots = <uint32_t *>calloc(2 * table.room, sizeof(uint32_t))
        cdef uint64_t at, to
        if slots == NULL:
            raise MemoryError
        for at in range(table.room):
            if old[at]:
                to = self._hash(self.row(self._place(old[at])).key) // TABLES & (2 * table.room - 1)
                while slots[to]:
                    to = (to + 1) & (2 * table.room - 1)
                slots[to] = old[at]
        table.slots = slots
        table.room *= 2
        free(old)
        return 0

    cdef void _unhook(self, uint64_t at) noexcept:
        """Remove a row from its hash table. Later slots shift back, so the probe sequence has no gaps."""
        cdef Table *table
        cdef uint32_t *slot = self._slot(self.row(at).key, &table)
        cdef uint64_t gap, behind, home, mask
        if slot[0] != self._number(at):     # The key was used again since.
            return
        gap = behind = slot - table.slots
        mask = table.room - 1
        while True:
            behind = (behind + 1) & mask
            if table.slots[behind] == 0:
                break
            home = self._hash(self.row(self._place(table.slots[behind])).key) // TABLES
            if ((behind - home) & mask) >= ((behind - gap) & mask):
                table.slots[gap] = table.slots[behind]
                gap = behind
        table.slots[gap] = 0
        table.used -= 1

    cdef int _add(self, const Row *row) except -1:
        cdef Table *table
        cdef uint32_t *slot
        if self.stop == len(self.blocks) * <uint64_t>BLOCK_ROWS:
            self.blocks.append(bytearray(BLOCK_ROWS * ROW_BYTES))
        slot = self._slot(row.key, &table)
        if slot[0] == 0 and (table.used + 1) * 4 > table.room * 3:
            self._grow(table)
            slot = self._slot(row.key, &table)
        if self.stop > self.start and row.time_ms < self.row(self.stop - 1).time_ms:
            self.set_back_index, self.set_back_ms = row.index, row.time_ms
        self.row(self.stop)[0] = row[0]
        table.used += slot[0] == 0
        slot[0] = self._number(self.stop)
        self.stop += 1
        return 0

    cdef bint _is_older(self, const Row *row, uint64_t before_ms) noexcept:
        """A row that a wrong clock has dated ahead must not keep all later ones from being forgotten."""
        return row.time_ms < before_ms or (row.index < self.set_back_index and self.set_back_ms < before_ms)

    # For `chat/messages/keys.py`

    cpdef add(self, uint64_t index, uint64_t time_ms, bytes meta):
        """Record a post's `meta` (`chat.keys.meta_of`). `index` must be above all indexes in the table."""
        cdef Row row
        if len(meta) != META_BYTES or (self.stop > self.start and index <= self.row(self.stop - 1).index):
            raise ValueError(f"entry {index} with {len(meta)} bytes of meta does not follow")
        row.index = index
        row.time_ms = time_ms
        memcpy(row.key, PyBytes_AS_STRING(meta), 16)
        memcpy(&row.body, PyBytes_AS_STRING(meta) + 16, 8)
        self._add(&row)

    def extend(self, rows):
        """Append rows from `views`, in order. Raises ValueError if they are malformed."""
        cdef Py_buffer buffer
        cdef const Row *row
        cdef uint64_t last = self.row(self.stop - 1).index if self.stop > self.start else 0
        PyObject_GetBuffer(rows, &buffer, PyBUF_SIMPLE)
        try:
            if buffer.len % ROW_BYTES:
                raise ValueError(f"{buffer.len} bytes are no keys")
            row = <const Row *>buffer.buf
            for _ in range(buffer.len // ROW_BYTES):
                if row.index <= last:
                    raise ValueError("keys that are not in order")
                last = row.index
                self._add(row)
                row += 1
        finally:
            PyBuffer_Release(&buffer)

    def find(self, bytes meta not None):
        """(index, time_ms, whether the same was posted) of the last use of the key in `meta`, or None."""
        cdef uint64_t words[3]
        cdef Table *table
        cdef uint32_t *slot
        cdef Row *row
        if len(meta) != META_BYTES:
            raise ValueError(f"{len(meta)} bytes are no meta")
        memcpy(words, PyBytes_AS_STRING(meta), META_BYTES)
        slot = self._slot(words, &table)
        if slot[0] == 0:
            return None
        row = self.row(self._place(slot[0]))
        return row.index, row.time_ms, row.body == words[2]

    def add_all(self, list posts not None, uint64_t age_ms, uint64_t age_min_ms, size_t count_max, size_t at_most):
        """`add` each (index, time_ms, meta), and after each `forget` up to `at_most` rows that are older than `age_ms`,
        and as many beyond `count_max` that are older than `age_min_ms`. Returns how many of the latter it dropped."""
        cdef uint64_t time_ms
        cdef size_t early = 0
        for index, time_ms, meta in posts:
            self.add(index, time_ms, meta)
            self.forget(time_ms - min(time_ms, age_ms), 0, at_most)
            early += self.forget(time_ms - min(time_ms, age_min_ms), count_max, at_most)
        return early

    def are_new(self, list posts not None, bytes others not None):
        """Whether the keys of these (index, time_ms, meta) and the digests in `others` are absent and all differ."""
        cdef bytes meta
        cdef set seen = set()
        cdef Py_ssize_t at
        for _, _, meta in posts:
            if len(meta) != META_BYTES:
                raise ValueError(f"{len(meta)} bytes are no meta")
            if not self._is_new(PyBytes_AS_STRING(meta), seen):
                return False
        for at in range(len(others) // 16):
            if not self._is_new(PyBytes_AS_STRING(others) + 16 * at, seen):
                return False
        return True

    cdef bint _is_new(self, const char *digest, set seen) except -1:
        cdef uint64_t words[2]
        cdef Table *table
        cdef Py_ssize_t count = len(seen)
        memcpy(words, digest, 16)
        seen.add(digest[:16])
        return len(seen) > count and self._slot(words, &table)[0] == 0

    cpdef Py_ssize_t forget(self, uint64_t before_ms, size_t keep, size_t at_most) except -1:
        """Drop the oldest rows from before `before_ms` while more than `keep` remain. Returns how many it dropped."""
        cdef size_t count = 0
        while count < at_most and self.stop - self.start > keep and self._is_older(self.row(self.start), before_ms):
            self._unhook(self.start)
            self.start += 1
            count += 1
            if self.start == BLOCK_ROWS:
                self.dropped = (self.dropped + BLOCK_ROWS) % NUMBERS
                self.stop -= BLOCK_ROWS
                self.start = 0
                del self.blocks[0]
        return count

    def cut(self, uint64_t last_index):
        """Drop the rows above `last_index`, after the log was truncated."""
        if self.set_back_index > last_index:
            self.set_back_index = 0
        while self.stop > self.start and self.row(self.stop - 1).index > last_index:
            self._unhook(self.stop - 1)
            self.stop -= 1

    def views(self, uint64_t last_index):
        """The rows up to `last_index`, in pieces. The views stay valid unless one of their rows is cut."""
        cdef uint64_t stop = self._at(last_index + 1), at = self.start, end
        found = []
        while at < stop:
            end = min(stop, (at // BLOCK_ROWS + 1) * BLOCK_ROWS)
            view = memoryview(self.blocks[at // BLOCK_ROWS]).toreadonly()
            found.append(view[at % BLOCK_ROWS * ROW_BYTES:((end - 1) % BLOCK_ROWS + 1) * ROW_BYTES])
            at = end
        return found


cdef inline uint64_t mixed(uint64_t value) noexcept nogil:
    """The finalizer of SplitMix64: each bit depends on all."""
    value = (value ^ (value >> 30)) * 0xBF58476D1CE4E5B9ULL
    value = (value ^ (value >> 27)) * 0x94D049BB133111EBULL
    return value ^ (value >> 31)
