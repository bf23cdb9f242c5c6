"""A sorted table of 24-byte rows, in leaves that are copied when they change. `_rows.pyi` describes the methods.

A leaf that a snapshot has, byte for byte, can point into that file's mapping instead (`share`). So a process holds only
the leaves that changed since. Sharing compares content, so it cannot change what the table says.
"""

cimport cython
from cpython.bytes cimport PyBytes_FromStringAndSize
from cpython.memoryview cimport PyMemoryView_GET_BUFFER
from libc.string cimport memcmp

import array
from heapq import heappush, heapreplace

from xxhash import xxh3_64_intdigest

cdef enum:
    ROW_BYTES = 24
    KEY_BYTES = 18
    LEAF_ROWS_MAX = 256
    LEAVES_PER_STEP = 256


cdef inline void _store(unsigned char *field, int size, uint64_t value) noexcept:
    while size:
        size -= 1
        field[size] = value & 0xFF
        value >>= 8


cdef Row _row(uint64_t room, uint64_t message, uint64_t tag, uint64_t other, uint64_t stamp=0) noexcept:
    cdef Row row
    _store(row.room, 4, room)
    _store(row.message, 6, message)
    _store(row.tag, 2, tag)
    _store(row.other, 6, other)
    _store(row.stamp, 6, stamp)
    return row


cdef Py_ssize_t _lower_bound(const Row *rows, Py_ssize_t count, const Row *key) noexcept:
    cdef Py_ssize_t low = 0, middle
    while low < count:
        middle = (low + count) // 2
        if memcmp(rows + middle, key, KEY_BYTES) < 0:
            low = middle + 1
        else:
            count = middle
    return low


cdef const Row *_rows_in(data) except? NULL:
    if type(data) is bytes:
        return <const Row *><const char *><bytes>data
    if type(data) is not memoryview or not data.contiguous:
        raise TypeError("rows are bytes or a contiguous memoryview")
    return <const Row *>PyMemoryView_GET_BUFFER(data).buf


@cython.final
@cython.no_gc
cdef class _Leaf:
    """Adjacent rows, at least one."""
    cdef object data                    # bytes, or a memoryview of a snapshot
    cdef const Row *rows
    cdef Py_ssize_t count
    cdef uint64_t newest                # no row has a higher stamp
    cdef uint64_t checksum              # of a memoryview

    def __init__(self, data):
        cdef Py_ssize_t at
        self.hold(data)
        for at in range(self.count):
            self.newest = max(self.newest, number(self.rows[at].stamp, 6))

    cdef hold(self, data):
        self.rows = _rows_in(data)
        self.data = data
        self.count = len(data) // ROW_BYTES
        if type(data) is not bytes:
            self.checksum = xxh3_64_intdigest(data)

    cdef checked(self):
        # The kernel may have read the pages again. Damage must not get a valid checksum in the next snapshot.
        if type(self.data) is not bytes and xxh3_64_intdigest(self.data) != self.checksum:
            raise RuntimeError("the snapshot file was damaged while it was in use")
        return self.data

    cdef splice(self, Py_ssize_t start, Py_ssize_t stop, bytes new):
        old = memoryview(self.checked())
        self.hold(b"".join((old[:start * ROW_BYTES], new, old[stop * ROW_BYTES:])))

    cdef bint has_at(self, Py_ssize_t at, const Row *key) noexcept:
        return at < self.count and memcmp(self.rows + at, key, KEY_BYTES) == 0


@cython.final
cdef class Rows:
    def __init__(self, data=b""):
        view = memoryview(data)
        cdef const Row *rows = _rows_in(view)
        cdef Py_ssize_t at, size = LEAF_ROWS_MAX * ROW_BYTES
        if len(view) % ROW_BYTES:
            raise ValueError("the last row is cut off")
        self.count = len(view) // ROW_BYTES
        for at in range(1, self.count):
            if memcmp(rows + at - 1, rows + at, KEY_BYTES) >= 0:
                raise ValueError("the rows are not in order")
        self.leaves = [_Leaf(view[at:at + size]) for at in range(0, len(view), size)]

    def __len__(self):
        return self.count

    def __reduce__(self):
        return Rows, (b"".join(self.pieces()),)

    def pieces(self):
        return [(<_Leaf>leaf).checked() for leaf in self.leaves]

    @property
    def own_bytes(self):
        return sum([len((<_Leaf>leaf).data) for leaf in self.leaves if type((<_Leaf>leaf).data) is bytes])

    def share(self, view):
        cdef const Row *rows = _rows_in(view)
        cdef Py_ssize_t count = len(view) // ROW_BYTES, at
        cdef _Leaf leaf
        for done, leaf in enumerate(list(self.leaves), 1):
            if not leaf.count:
                continue                # It was removed between two steps.
            at = _lower_bound(rows, count, leaf.rows)
            if at + leaf.count <= count and memcmp(rows + at, leaf.rows, leaf.count * ROW_BYTES) == 0:
                leaf.hold(view[at * ROW_BYTES:(at + leaf.count) * ROW_BYTES])
            else:
                leaf.hold(bytes(leaf.checked()))    # This releases an older snapshot.
            if done % LEAVES_PER_STEP == 0:
                yield

    # Finding

    cdef Py_ssize_t _leaf_of(self, const Row *key) noexcept:
        """The last leaf that does not begin after the key, else 0."""
        cdef Py_ssize_t low = 1, high = len(self.leaves), middle
        while low < high:
            middle = (low + high) // 2
            if memcmp((<_Leaf>self.leaves[middle]).rows, key, KEY_BYTES) <= 0:
                low = middle + 1
            else:
                high = middle
        return low - 1

    cdef Cursor _start_of(self, Py_ssize_t leaf) noexcept:
        if leaf >= len(self.leaves):
            return Cursor(NULL, NULL, leaf)
        cdef _Leaf found = <_Leaf>self.leaves[leaf]
        return Cursor(found.rows, found.rows + found.count, leaf)

    cdef Cursor seek(self, uint64_t room, uint64_t message, uint64_t tag) noexcept:
        """The first row at or after this key. A cursor is valid until the table changes."""
        cdef Row key = _row(room, message, tag, 0)
        cdef Cursor cursor = self._start_of(self._leaf_of(&key))
        if cursor.row != NULL:
            cursor.row += _lower_bound(cursor.row, cursor.leaf_end - cursor.row, &key)
            if cursor.row == cursor.leaf_end:
                cursor = self._start_of(cursor.leaf + 1)
        return cursor

    cdef void step(self, Cursor *cursor) noexcept:
        cursor.row += 1
        if cursor.row == cursor.leaf_end:
            cursor[0] = self._start_of(cursor.leaf + 1)

    def has(self, room, message, tag, other):
        cdef Row key = _row(room, message, tag, other)
        if not self.leaves:
            return False
        cdef _Leaf leaf = self.leaves[self._leaf_of(&key)]
        return leaf.has_at(_lower_bound(leaf.rows, leaf.count, &key), &key)

    def others(self, uint64_t room, uint64_t message, uint64_t tag):
        cdef Cursor cursor = self.seek(room, message, tag)
        found = array.array("Q")
        while is_of(cursor.row, room, message) and number(cursor.row.tag, 2) == tag:
            found.append(number(cursor.row.other, 6))
            self.step(&cursor)
        return found

    def reactions(self, uint64_t room, uint64_t message):
        cdef Cursor cursor = self.seek(room, message, FIRST_EMOJI)
        cdef uint64_t count = 0, tag = 0
        tags = []
        while is_of(cursor.row, room, message):
            count += 1
            if number(cursor.row.tag, 2) != tag:
                tag = number(cursor.row.tag, 2)
                tags.append(tag)
            self.step(&cursor)
        return count, tags

    def stamp(self, uint64_t room, uint64_t message):
        cdef Cursor cursor = self.seek(room, message, 0)
        cdef uint64_t newest = 0
        while is_of(cursor.row, room, message):
            newest = max(newest, number(cursor.row.stamp, 6))
            self.step(&cursor)
        return newest

    def messages(self, uint64_t room):
        cdef Cursor cursor = self.seek(room, 1, 0)
        found = set()
        while cursor.row != NULL and number(cursor.row.room, 4) == room:
            found.add(number(cursor.row.message, 6))
            self.step(&cursor)
        return found

    # Walks over the whole table

    def tags(self):
        cdef Cursor cursor = self._start_of(0)
        cdef bytearray used = bytearray(1 << 16)
        cdef Py_ssize_t tag
        while cursor.row != NULL:
            used[number(cursor.row.tag, 2)] = 1
            self.step(&cursor)
        return {tag for tag in range(FIRST_EMOJI, 1 << 16) if used[tag]}

    def reactions_by(self, uint64_t account):
        cdef Cursor cursor = self._start_of(0)
        found = []
        while cursor.row != NULL:
            if number(cursor.row.other, 6) == account and number(cursor.row.tag, 2) >= FIRST_EMOJI:
                found.append((number(cursor.row.room, 4), number(cursor.row.message, 6), number(cursor.row.tag, 2)))
            self.step(&cursor)
        return found

    def changed(self, uint64_t after_stamp, uint64_t after_message, Py_ssize_t limit, wanted):
        cdef Cursor cursor = self._start_of(0)
        cdef uint64_t room, message, stamp, asked_room = 0, highest = <uint64_t>-1
        cdef bint is_wanted = False
        cdef list heap = []             # negated, so that the highest comes first
        while cursor.row != NULL:
            if (<_Leaf>self.leaves[cursor.leaf]).newest < after_stamp:
                cursor = self._start_of(cursor.leaf + 1)
                continue
            room, message, stamp = number(cursor.row.room, 4), number(cursor.row.message, 6), 0
            while is_of(cursor.row, room, message):
                stamp = max(stamp, number(cursor.row.stamp, 6))
                self.step(&cursor)
            if not after_stamp <= stamp <= highest or (stamp == after_stamp and message <= after_message):
                continue
            if room != asked_room:
                asked_room, is_wanted = room, wanted(room)
            if is_wanted:
                item = (-<long long>stamp, -<long long>message, room)
                if len(heap) < limit:
                    heappush(heap, item)
                elif item > heap[0]:
                    heapreplace(heap, item)
                if len(heap) == limit:
                    highest = -heap[0][0]
        return sorted([(-item[0], -item[1], item[2]) for item in heap])

    # Changing

    def put(self, room, message, tag, other, uint64_t stamp):
        cdef Row row = _row(room, message, tag, other, stamp)
        cdef bytes new = PyBytes_FromStringAndSize(<const char *>&row, ROW_BYTES)
        if not self.leaves:
            self.leaves, self.count = [_Leaf(new)], 1
            return
        cdef Py_ssize_t place = self._leaf_of(&row)
        cdef _Leaf leaf = self.leaves[place]
        cdef Py_ssize_t at = _lower_bound(leaf.rows, leaf.count, &row)
        cdef Py_ssize_t replaced = leaf.has_at(at, &row)
        leaf.splice(at, at + replaced, new)
        leaf.newest = max(leaf.newest, stamp)
        self.count += 1 - replaced
        if leaf.count > LEAF_ROWS_MAX:
            at = leaf.count // 2 * ROW_BYTES
            self.leaves[place:place + 1] = _Leaf(leaf.data[:at]), _Leaf(leaf.data[at:])

    def cut(self, tuple start, tuple stop):
        cdef Row low = _row(start[0], start[1], start[2], start[3]), high = _row(stop[0], stop[1], stop[2], stop[3])
        cdef Py_ssize_t first = self._leaf_of(&low), last = self._leaf_of(&high), begin, end
        cdef _Leaf leaf
        left = []
        for leaf in self.leaves[first:last + 1]:
            begin, end = _lower_bound(leaf.rows, leaf.count, &low), _lower_bound(leaf.rows, leaf.count, &high)
            if begin < end:
                self.count -= end - begin
                leaf.splice(begin, end, b"")
            if leaf.count:
                left.append(leaf)
        self.leaves[first:last + 1] = left
