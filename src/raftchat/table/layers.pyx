"""The layers of a table: `Memory` for the recent changes, and a `Run` for each file.

A layer is a sorted list of entries that do not overlap. An entry overrides what older layers say about its keys.
"""

cimport cython
from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize
from cpython.list cimport PyList_GET_ITEM
from cpython.object cimport PyObject
from libc.string cimport memcpy, memset

from raftchat.log.record cimport HashFunction, hash_function
from raftchat.table.page cimport (
    CHECKED_BYTES,
    FIELD_MAX,
    HIDES,
    RANGE,
    ROW,
    SIZE_MASK,
    STAMP_BYTES,
    compare,
    count_of,
    put_u16,
    read_entry,
    u16,
)

from struct import Struct

from raftchat.log.header import CorruptLog

cdef extern from "Python.h":
    Py_ssize_t Py_REFCNT(PyObject *)
    char *data_of "PyBytes_AS_STRING"(PyObject *)

cdef enum:
    LEAF_MAX_BYTES = 2048               # A change copies one leaf.
    VERSION = 1

_HEADER = Struct("<B7sQQ")
_MAGIC = b"rc-rows"

cdef HashFunction _hash = hash_function()


cdef inline uint8_t *_leaf(Memory memory, Py_ssize_t number) noexcept:
    return <uint8_t *>data_of(PyList_GET_ITEM(memory.leaves, number))


cdef inline bint _is_above(const uint8_t *leaf, int slot, const uint8_t *key, int size) noexcept:
    """Whether a leaf's entry is above the key. Not for a file's page, whose offsets may be damaged."""
    cdef const uint8_t *entry = leaf + u16(leaf + 2 + 2 * slot)
    cdef int own_size = u16(entry) & SIZE_MASK, common = min(own_size, size), at = 0
    entry += 2
    # Keys are too short to repay a call of memcmp.
    while at + 8 <= common and _u64(entry + at) == _u64(key + at):
        at += 8
    while at < common and entry[at] == key[at]:
        at += 1
    return entry[at] > key[at] if at < common else own_size > size


cdef inline bint _begins_above(Layer layer, Py_ssize_t page, const uint8_t *key, int size) except -1:
    if type(layer) is Memory:
        return _is_above(_leaf(<Memory>layer, page), 0, key, size)
    return layer.begins_above(page, key, size)


cdef class Layer:
    cdef const uint8_t *page(self, Py_ssize_t number) except NULL:
        """It may be damaged."""
        raise NotImplementedError

    cdef const uint8_t *checked_page(self, Py_ssize_t number) except NULL:
        return self.page(number)

    cdef int move(self, Position *at, Py_ssize_t page, int slot) except -1:
        """Go to a slot of a page. -1 is its last one."""
        at.page, at.slot, at.data = page, 0, NULL
        if 0 <= page < self.pages:
            at.data = self.checked_page(page)
            at.slot = count_of(at.data) - 1 if slot < 0 else slot
            read_entry(at.data, at.slot, self.stamp_bytes, &at.entry)
        return 0

    cdef int step(self, Position *at, int by) except -1:
        """`by`: 1 or -1, or any number of slots within the page."""
        if at.data == NULL or not 0 <= at.slot + by < count_of(at.data):
            return self.move(at, at.page + by, 0 if by > 0 else -1)
        at.slot += by
        read_entry(at.data, at.slot, self.stamp_bytes, &at.entry)
        return 0

    cdef bint begins_above(self, Py_ssize_t page, const uint8_t *key, int size) except -1:
        cdef Entry entry
        read_entry(self.page(page), 0, self.stamp_bytes, &entry)
        return compare(entry.key, entry.key_size, key, size) > 0

    cdef int find(self, Position *at, const uint8_t *key, int size) except -1:
        """Go to the last entry whose key is not above this one.

        The search reads pages unchecked. One that misleads it ends up beside the result, where it is checked.
        """
        cdef Py_ssize_t low = 0, high = self.pages, middle, page
        cdef Entry entry
        cdef bint is_above
        # A command looks up near keys several times, and new keys mostly follow all others of their keyspace.
        cdef Py_ssize_t *recent = &self.recent[key[0] if size else 0]
        page = recent[0]
        if page < high and not _begins_above(self, page, key, size):
            if page + 1 == high or _begins_above(self, page + 1, key, size):
                low = high = page + 1
        # Otherwise all pages are searched, because the first steps of that are in the processor's cache.
        while low < high:
            middle = (low + high) // 2
            if _begins_above(self, middle, key, size):
                high = middle
            else:
                low = middle + 1
        recent[0], page = max(0, low - 1), low - 1
        self.move(at, page, 0)
        if at.data != NULL:
            low, high = 1, count_of(at.data)
            while low < high:
                middle = (low + high) // 2
                if type(self) is Memory:
                    is_above = _is_above(at.data, middle, key, size)
                else:
                    read_entry(at.data, middle, self.stamp_bytes, &entry)
                    is_above = compare(entry.key, entry.key_size, key, size) > 0
                if is_above:
                    high = middle
                else:
                    low = middle + 1
            self.step(at, low - 1)
        if page + 1 < self.pages and (at.data == NULL or at.slot + 1 == count_of(at.data)):
            self.checked_page(page + 1)
        return 0

    cdef int seek(self, Position *at, const uint8_t *key, int size) except -1:
        """Go to the first entry that concerns this key or a higher one."""
        self.find(at, key, size)
        if at.data == NULL:
            return self.step(at, 1)
        if at.entry.kind == RANGE:
            return 0 if compare(at.entry.value, at.entry.value_size, key, size) > 0 else self.step(at, 1)
        return 0 if compare(at.entry.key, at.entry.key_size, key, size) == 0 else self.step(at, 1)

    cdef int seek_below(self, Position *at, const uint8_t *key, int size) except -1:
        """Go to the last entry that concerns a lower key."""
        self.find(at, key, size)
        if at.data != NULL and compare(at.entry.key, at.entry.key_size, key, size) == 0:
            self.step(at, -1)
        return 0


cdef inline uint64_t _u64(const uint8_t *at) noexcept:
    cdef uint64_t value
    memcpy(&value, at, 8)
    return value


cdef bytes _sealed(bytes start, uint64_t salt):
    cdef bytes page = PyBytes_FromStringAndSize(NULL, PAGE_BYTES)
    cdef char *data = PyBytes_AS_STRING(page)
    memset(data, 0, PAGE_BYTES)
    memcpy(data, PyBytes_AS_STRING(start), len(start))
    salt += _hash(data, CHECKED_BYTES)
    memcpy(data + CHECKED_BYTES, &salt, 8)
    return page


cdef bytes header_page(uint64_t last_index, uint64_t time_ms):
    return _sealed(_HEADER.pack(VERSION, _MAGIC, last_index, time_ms), 0)


cdef bytes file_page(bytes page, bytes header, Py_ssize_t number):
    """The salt gives away a page in the wrong place, or from another file."""
    return _sealed(page, _u64(<const uint8_t *>PyBytes_AS_STRING(header) + CHECKED_BYTES) + number)


@cython.final
cdef class Run(Layer):
    def __init__(self, const uint8_t[::1] data not None, str path not None, uint64_t id):
        self.data, self.path, self.id, self.size_bytes = data, path, id, len(data)
        if not self.size_bytes or self.size_bytes % PAGE_BYTES:
            raise CorruptLog(path, None, f"the file has {self.size_bytes} bytes, which is no number of pages")
        self.pages = self.size_bytes // PAGE_BYTES - 1
        self.salt = _u64(&data[CHECKED_BYTES])
        version, magic, self.last_index, self.time_ms = _HEADER.unpack_from(data)
        if self.salt != _hash(&data[0], CHECKED_BYTES) or (version, magic) != (VERSION, _MAGIC):
            raise CorruptLog(path, 0, "the header of the table is damaged")

    def check(self, Py_ssize_t start_bytes, Py_ssize_t stop_bytes):
        cdef Py_ssize_t number
        for number in range(max(1, start_bytes // PAGE_BYTES), min(stop_bytes // PAGE_BYTES, self.pages + 1)):
            self.checked_page(number - 1)

    cdef const uint8_t *page(self, Py_ssize_t number) except NULL:
        return &self.data[0] + (number + 1) * PAGE_BYTES

    cdef const uint8_t *checked_page(self, Py_ssize_t number) except NULL:
        """The result is not cached, because the kernel may read the page from the disk again at any time."""
        cdef const uint8_t *data = self.page(number)
        if _hash(data, CHECKED_BYTES) + self.salt + number + 1 != _u64(data + CHECKED_BYTES):
            raise CorruptLog(self.path, (number + 1) * PAGE_BYTES, "the checksum of a page does not match")
        return data


cdef uint64_t stamp_of(const Entry *entry) noexcept:
    """Of an entry that lies in a leaf."""
    return _u64(entry.value + entry.value_size)


cdef inline void _write_entry(uint8_t *at, const Entry *entry, int stamp_bytes) noexcept:
    put_u16(at, entry.key_size | (0 if entry.kind == ROW else HIDES))
    memcpy(at + 2, entry.key, entry.key_size)
    memcpy(at + 2 + entry.key_size, entry.value, entry.value_size)
    memcpy(at + 2 + entry.key_size + entry.value_size, &entry.stamp, stamp_bytes)


@cython.final
cdef class PageWriter:
    """Packs entries into pages without padding and checksum."""

    def __init__(self, bint for_memory):
        self.limit = LEAF_MAX_BYTES if for_memory else CHECKED_BYTES
        self.stamp_bytes = STAMP_BYTES if for_memory else 0
        self.done = []

    cdef int add(self, const Entry *entry) except -1:
        cdef int size = 2 + entry.key_size + entry.value_size + self.stamp_bytes
        if self.count and 6 + 2 * self.count + self.ends[self.count - 1] + size > self.limit:
            self.end_page()
        cdef int used = self.ends[self.count - 1] if self.count else 0
        _write_entry(self.body + used, entry, self.stamp_bytes)
        self.ends[self.count] = used + size
        self.count += 1
        return 0

    cdef int add_slots(self, const uint8_t *page, int start, int stop) except -1:
        """Copy entries of a leaf."""
        cdef Entry entry
        cdef int slot, first = u16(page + 2 + 2 * start), size = u16(page + 2 + 2 * stop) - first
        cdef int used = self.ends[self.count - 1] if self.count else 0
        if 4 + 2 * (self.count + stop - start) + used + size <= self.limit:
            memcpy(self.body + used, page + first, size)
            for slot in range(stop - start):
                self.ends[self.count + slot] = used - first + u16(page + 4 + 2 * (start + slot))
            self.count += stop - start
            return 0
        for slot in range(start, stop):
            read_entry(page, slot, STAMP_BYTES, &entry)
            entry.stamp = stamp_of(&entry)
            self.add(&entry)
        return 0

    cdef int end_page(self) except -1:
        cdef int start = 4 + 2 * self.count, used = self.ends[self.count - 1], slot
        cdef bytes page = PyBytes_FromStringAndSize(NULL, start + used)
        cdef uint8_t *data = <uint8_t *>PyBytes_AS_STRING(page)
        put_u16(data, self.count)
        put_u16(data + 2, start)
        for slot in range(self.count):
            put_u16(data + 4 + 2 * slot, start + self.ends[slot])
        memcpy(data + start, self.body, used)
        self.done.append(page)
        self.count = 0
        return 0

    cdef list take(self):
        """All pages so far, the last one however empty."""
        if self.count:
            self.end_page()
        done, self.done = self.done, []
        return done


cdef inline void _copy_offsets(uint8_t *target, const uint8_t *source, int count, int shift) noexcept:
    cdef Py_ssize_t slot
    for slot in range(count):
        put_u16(target + 2 * slot, u16(source + 2 * slot) + shift)


cdef bint _write_in_leaf(Memory memory, const Position *at, const Entry *entry) except -1:
    """Write an entry into the leaf at `at`, which `find` returned for its key. Return False if the leaf is full.

    The entry replaces the one at `at` if their keys are equal, and otherwise follows it. Neither may be a range.
    """
    cdef const uint8_t *old = at.data
    cdef int added = compare(at.entry.key, at.entry.key_size, entry.key, entry.key_size) != 0
    cdef int count = count_of(old), slot = at.slot + added, size = 2 + entry.key_size + entry.value_size + STAMP_BYTES
    # The entries lie from `first` to `end`. The new one replaces the bytes from `start` to `stop`.
    cdef int first = u16(old + 2), end = u16(old + 2 + 2 * count)
    cdef int start = u16(old + 2 + 2 * slot), stop = u16(old + 4 + 2 * at.slot)
    cdef int growth = 2 * added + size - (stop - start)
    if not growth and Py_REFCNT(PyList_GET_ITEM(memory.leaves, at.page)) == 1:
        _write_entry(_leaf(memory, at.page) + start, entry, STAMP_BYTES)
        return True
    if end + growth > LEAF_MAX_BYTES:
        return False
    cdef bytes leaf = PyBytes_FromStringAndSize(NULL, end + growth)
    cdef uint8_t *new = <uint8_t *>PyBytes_AS_STRING(leaf)
    put_u16(new, count + added)
    _copy_offsets(new + 2, old + 2, slot + 1, 2 * added)
    _copy_offsets(new + 4 + 2 * slot, old + 4 + 2 * at.slot, count - at.slot, growth)
    memcpy(new + first + 2 * added, old + first, start - first)
    _write_entry(new + start + 2 * added, entry, STAMP_BYTES)
    memcpy(new + stop + growth, old + stop, end - stop)
    memory.leaves[at.page] = leaf
    memory.size_bytes += growth
    return True


@cython.final
cdef class Memory(Layer):
    """A layer in memory. Each entry has the *stamp* of its write. Copies share leaves, which are copied on write."""

    def __init__(self):
        self.leaves = []
        self.stamp_bytes = STAMP_BYTES
        self.writer = PageWriter(True)

    cdef const uint8_t *page(self, Py_ssize_t number) except NULL:
        return _leaf(self, number)

    cdef int replace(self, Py_ssize_t start, Py_ssize_t stop, list leaves) except -1:
        if stop == start + 1 <= self.pages and len(leaves) == 1:
            self.size_bytes += len(<bytes>leaves[0]) - len(<bytes>self.leaves[start])
            self.leaves[start] = leaves[0]
            return 0
        for leaf in self.leaves[start:stop]:
            self.size_bytes -= len(<bytes>leaf)
        for leaf in leaves:
            self.size_bytes += len(<bytes>leaf)
        self.leaves[start:stop] = leaves
        self.pages = len(self.leaves)
        return 0

    cdef Memory copy(self):
        cdef Memory made = Memory()
        made.replace(0, 0, self.leaves)
        return made

    cdef int write(self, const Entry *entry) except -1:
        """Put the entry in the place of all that it overlaps. A range that it hits keeps its other parts."""
        cdef uint8_t next_key[FIELD_MAX + 1]
        cdef const uint8_t *end = entry.value
        cdef int end_size = entry.value_size, size = 2 * FIELD_MAX
        cdef Position left, right
        cdef Entry part
        cdef PageWriter writer = self.writer
        if entry.kind != RANGE:
            memcpy(next_key, entry.key, entry.key_size)
            next_key[entry.key_size] = 0
            end, end_size = next_key, entry.key_size + 1
        self.find(&right, entry.key, entry.key_size)
        if right.data != NULL and RANGE not in (entry.kind, right.entry.kind) and _write_in_leaf(self, &right, entry):
            return 0
        left = right
        if left.data != NULL and compare(left.entry.key, left.entry.key_size, entry.key, entry.key_size) == 0:
            self.step(&left, -1)
        if entry.kind == RANGE:
            self.seek_below(&right, end, end_size)
        cdef Py_ssize_t first = max(0, left.page), last = max(0, right.page)
        if self.pages:
            size = len(<bytes>self.leaves[first]) + (len(<bytes>self.leaves[last]) if last > first else 0)
        size += 4 + entry.key_size + entry.value_size + STAMP_BYTES
        # A full leaf is cut in half, unless it grows at its end, as most do.
        is_appended = right.data != NULL and right.slot == count_of(right.data) - 1
        writer.limit = LEAF_MAX_BYTES if size <= LEAF_MAX_BYTES or is_appended else LEAF_MAX_BYTES * 5 // 8
        if left.data != NULL:
            writer.add_slots(left.data, 0, left.slot)
            part = left.entry
            part.stamp = stamp_of(&part)
            if part.kind == RANGE and compare(part.value, part.value_size, entry.key, entry.key_size) > 0:
                part.value, part.value_size = entry.key, entry.key_size
            writer.add(&part)
        writer.add(entry)
        if right.data != NULL:
            part = right.entry
            part.stamp = stamp_of(&part)
            if part.kind == RANGE and compare(part.value, part.value_size, end, end_size) > 0:
                part.key, part.key_size = end, end_size
                writer.add(&part)
            writer.add_slots(right.data, right.slot + 1, count_of(right.data))
        elif self.pages:
            writer.add_slots(self.page(0), 0, count_of(self.page(0)))
        return self.replace(first, last + 1, writer.take())

    cdef int forget(self, uint64_t rows_up_to, uint64_t removals_up_to) except -1:
        """Drop the entries with a stamp up to these."""
        cdef Position at
        cdef PageWriter writer = PageWriter(True)
        self.move(&at, 0, 0)
        while at.data != NULL:
            at.entry.stamp = stamp_of(&at.entry)
            if at.entry.stamp > (rows_up_to if at.entry.kind == ROW else removals_up_to):
                writer.add(&at.entry)
            self.step(&at, 1)
        return self.replace(0, self.pages, writer.take())
