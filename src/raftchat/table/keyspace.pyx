"""A table's rows of one sort, as tuples. `keyspace.pyi` describes the methods."""

cimport cython
from cpython cimport array
from cpython.bytes cimport PyBytes_AS_STRING
from libc.string cimport memcpy

from raftchat.table.page cimport Entry, compare
from raftchat.table.table cimport Cursor

import array

cdef enum:
    BATCH_MAX = 512
    STEPS_PER_SEEK = 8
    RESERVED = 11                       # of a key: for one more number, its end, and the table's own use

cdef object _NUMBER_MAX = 2**64 - 1


cdef int _add(Packed *packed, tuple fields) except -1:
    cdef Py_ssize_t size
    for field in fields:
        size = len(<bytes>field) if type(field) is bytes else 7
        if size > 255 or packed.size + 2 + size > FIELD_MAX - RESERVED:
            raise OverflowError("the fields do not fit into a row")
        if type(field) is bytes:
            packed.data[packed.size], packed.data[packed.size + 1] = BYTES, size
            memcpy(packed.data + packed.size + 2, PyBytes_AS_STRING(field), size)
            packed.size += 2 + size
            continue
        try:
            add_number(packed, field)
        except OverflowError:
            add_number(packed, 0 if field < 0 else _NUMBER_MAX)
    return 0


cdef int _take(list fields, const uint8_t *at, const uint8_t *end) except -1:
    cdef Py_ssize_t size
    while at < end:
        if at[0] == BYTES and end - at >= 2:
            size = min(at[1], end - at - 2)
            fields.append(<bytes>at[2:2 + size])
            at += 2 + size
        else:
            fields.append(take_number(&at, end))
    return 0


cdef tuple _value(const Entry *entry):
    cdef list fields = []
    _take(fields, entry.value, entry.value + entry.value_size)
    return tuple(fields)


cdef inline bint _is_flagged(const Entry *entry) noexcept:
    return entry.value_size and entry.value[entry.value_size - 1]


@cython.final
cdef class Keyspace:
    def __init__(self, Table table not None, uint8_t number):
        assert number < LONG
        self.table, self.number = table, number

    def __reduce__(self):
        return Keyspace, (self.table, self.number)

    cdef int pack(self, Packed *packed, tuple prefix, tuple rest, bint is_end) except -1:
        packed.data[0], packed.size = self.number, 1
        _add(packed, prefix)
        _add(packed, rest)
        if is_end:
            add_end(packed)
        return 0

    def get(self, *key):
        cdef Packed packed
        cdef Entry entry
        self.pack(&packed, key, (), False)
        return _value(&entry) if self.table.get(packed.data, packed.size, &entry) else None

    def get_many(self, tuple prefix not None, numbers):
        return self._look_up(prefix, numbers, None)

    def unflagged(self, tuple prefix not None, numbers):
        kept = []
        self._look_up(prefix, numbers, kept)
        return kept

    cdef dict _look_up(self, tuple prefix, numbers, list unflagged):
        cdef Cursor cursor = self.table.cursor()
        cdef Packed key, stop
        cdef int prefix_size, order, steps
        cdef bint has_row = True, has_begun = False, is_flagged
        found = {}
        if not len(numbers):
            return found
        self.pack(&stop, prefix, (numbers[-1],), True)
        self.pack(&key, prefix, (), False)
        prefix_size = key.size
        for number in numbers:
            key.size = prefix_size
            add_number(&key, number)
            steps, is_flagged = STEPS_PER_SEEK if has_begun else 0, False
            while has_row:
                order = compare(cursor.entry.key, cursor.entry.key_size, key.data, key.size) if has_begun else -1
                if order == 0 and unflagged is None:
                    found[number] = _value(&cursor.entry)
                elif order == 0:
                    is_flagged = _is_flagged(&cursor.entry)
                if order >= 0:
                    break
                if not steps:
                    cursor.seek(key.data, key.size, stop.data, stop.size)
                has_row, has_begun, steps = cursor.next(), True, steps - 1
            if unflagged is not None and not is_flagged:
                unflagged.append(number)
        return found

    def put(self, tuple key not None, tuple value not None=()):
        cdef Packed packed, fields
        self.pack(&packed, key, (), False)
        fields.size = 0
        _add(&fields, value)
        self.table.put(packed.data, packed.size, fields.data, fields.size)

    def remove(self, *key):
        cdef Packed packed
        self.pack(&packed, key, (), False)
        return self.table.remove(packed.data, packed.size)

    def cut(self, *prefix, tuple start not None=(), tuple stop not None=()):
        cdef Packed low, high
        self.pack(&low, prefix, start, False)
        self.pack(&high, prefix, stop, not stop)
        self.table.cut(low.data, low.size, high.data, high.size)

    def count(self, *prefix, tuple start not None=(), tuple stop not None=()):
        cdef Cursor cursor = self.table.cursor()
        cdef Packed low, high
        cdef Py_ssize_t count = 0
        self.pack(&low, prefix, start, False)
        self.pack(&high, prefix, stop, not stop)
        cursor.seek(low.data, low.size, high.data, high.size)
        while cursor.next():
            count += 1
        return count

    def flagged(self, *prefix, tuple start not None=(), tuple stop not None=()):
        cdef Cursor cursor = self.table.cursor()
        cdef Entry *entry = &cursor.entry
        cdef Packed low, high
        cdef const uint8_t *at
        cdef uint64_t number
        cdef array.array found = array.array("Q")
        self.pack(&low, prefix, (), False)
        cdef int prefix_size = low.size
        _add(&low, start)
        self.pack(&high, prefix, stop, not stop)
        cursor.seek(low.data, low.size, high.data, high.size)
        while cursor.next():
            if _is_flagged(entry):
                at = entry.key + prefix_size
                number = take_number(&at, entry.key + entry.key_size)
                array.extend_buffer(found, <char *>&number, 1)
        return found

    def scan(self, *prefix, tuple start not None=(), tuple stop not None=(), bint reverse=False):
        cdef Packed low, high
        cdef Cursor cursor
        cdef Entry *entry
        cdef Py_ssize_t batch = 1
        cdef list fields, rows
        self.pack(&low, prefix, (), False)
        cdef int prefix_size = low.size
        _add(&low, start)
        self.pack(&high, prefix, stop, not stop)
        while True:
            cursor, rows = self.table.cursor(), []
            entry = &cursor.entry
            if reverse:
                cursor.seek_back(low.data, low.size, high.data, high.size)
            else:
                cursor.seek(low.data, low.size, high.data, high.size)
            while len(rows) < batch and (cursor.previous() if reverse else cursor.next()):
                fields = []
                _take(fields, entry.key + prefix_size, entry.key + entry.key_size)
                _take(fields, entry.value, entry.value + entry.value_size)
                rows.append(tuple(fields))
            if len(rows) < batch:
                break
            if reverse:
                high.size = min(entry.key_size, FIELD_MAX)
                memcpy(high.data, entry.key, high.size)
            else:
                low.size = min(entry.key_size + 1, FIELD_MAX)
                memcpy(low.data, entry.key, low.size - 1)
                low.data[low.size - 1] = 0
            yield from rows
            batch = min(8 * batch, BATCH_MAX)
        yield from rows
