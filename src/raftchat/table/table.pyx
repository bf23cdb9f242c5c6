"""Reads the layers of a table as one, and writes them as one file. `table.pyi` describes the methods.

An entry is a row (ROW), a tombstone for one key (GONE), or a range tombstone from its key to its value (RANGE). The
entries of a layer are sorted and do not overlap. `layers` has the newest first, and for each key the newest counts.
"""

cimport cython
from cpython.bytes cimport PyBytes_FromStringAndSize
from libc.string cimport memcpy

from raftchat.table.layers cimport PageWriter, Run, file_page, header_page
from raftchat.table.page cimport GONE, HIDES, RANGE, ROW, SIZE_MASK, compare, kind_of, put_u16, u16

cdef enum:
    STEP_ENTRIES = 8192                 # about a millisecond

RUNS_MAX = LAYERS_MAX - 1


@cython.final
cdef class Cursor:
    cdef int seek(self, const uint8_t *start, int start_size, const uint8_t *stop, int stop_size) except -1:
        """`next` then gives the rows with start ≤ key < stop."""
        cdef Py_ssize_t layer
        memcpy(self.bound, stop, stop_size)
        self.bound_size = stop_size
        for layer in range(len(self.layers)):
            (<Layer>self.layers[layer]).seek(&self.at[layer], start, start_size)
        return 0

    cdef int seek_back(self, const uint8_t *start, int start_size, const uint8_t *stop, int stop_size) except -1:
        """The same for `previous`."""
        cdef Py_ssize_t layer
        memcpy(self.bound, start, start_size)
        self.bound_size = start_size
        for layer in range(len(self.layers)):
            (<Layer>self.layers[layer]).seek_below(&self.at[layer], stop, stop_size)
        return 0

    cdef int resume(self) except -1:
        """After a pause, check the pages in which the cursor stands again."""
        cdef Py_ssize_t layer
        for layer in range(len(self.layers)):
            if self.at[layer].data != NULL:
                (<Layer>self.layers[layer]).checked_page(self.at[layer].page)
        return 0

    cdef bint next_entry(self) except -1:
        """Take the lowest entry of any kind, and pass what it overrides. Ranges may overlap what follows."""
        cdef Py_ssize_t layer, best = -1, count = len(self.layers)
        cdef const uint8_t *key = self.bound
        cdef int size = self.bound_size
        cdef Position *at
        # Of equal keys the first wins, which is the newest. So only the layers after `best` can be overridden.
        for layer in range(count):
            at = &self.at[layer]
            if at.data != NULL and compare(at.entry.key, at.entry.key_size, key, size) < 0:
                best, key, size = layer, at.entry.key, at.entry.key_size
        if best < 0:
            return False
        self.entry = self.at[best].entry
        for layer in range(best + 1, count):
            at = &self.at[layer]
            if at.data == NULL:
                continue
            if self.entry.kind == RANGE:
                # Older layers skip the range at once. Newer ones do not: their rows in it were written after it.
                if compare(at.entry.key, at.entry.key_size, self.entry.value, self.entry.value_size) < 0:
                    (<Layer>self.layers[layer]).seek(at, self.entry.value, self.entry.value_size)
            elif at.entry.kind != RANGE and compare(at.entry.key, at.entry.key_size, key, size) == 0:
                # An older range that begins at this key stays, because it also hides later keys.
                (<Layer>self.layers[layer]).step(at, 1)
        (<Layer>self.layers[best]).step(&self.at[best], 1)
        return True

    cdef bint next(self) except -1:
        while self.next_entry():
            if self.entry.kind == ROW:
                return True
        return False

    cdef bint previous(self) except -1:
        """Entries are taken by their ends, so a range comes before the older rows that it hides."""
        cdef Py_ssize_t layer, best, count = len(self.layers)
        cdef Position *at
        cdef Entry bound = Entry(&self.bound[0], NULL, self.bound_size, 0, ROW, 0)
        while True:
            best = -1
            for layer in range(count):
                at = &self.at[layer]
                if at.data != NULL and (best < 0 or _compare_ends(&at.entry, &self.at[best].entry) > 0):
                    best = layer
            if best < 0 or _compare_ends(&self.at[best].entry, &bound) < 0:
                return False
            self.entry = self.at[best].entry
            # No other entry ends above this one. So an older one that begins in it is wholly overridden.
            for layer in range(best + 1, count):
                at = &self.at[layer]
                if at.data != NULL and compare(at.entry.key, at.entry.key_size, self.entry.key, self.entry.key_size) >= 0:
                    (<Layer>self.layers[layer]).seek_below(at, self.entry.key, self.entry.key_size)
            (<Layer>self.layers[best]).step(&self.at[best], -1)
            if self.entry.kind == ROW:
                return True


cdef inline int _compare_ends(const Entry *one, const Entry *other) noexcept:
    """A range ends just below its value."""
    cdef bint one_is_range = one.kind == RANGE, other_is_range = other.kind == RANGE
    cdef int order = compare(
        one.value if one_is_range else one.key,
        one.value_size if one_is_range else one.key_size,
        other.value if other_is_range else other.key,
        other.value_size if other_is_range else other.key_size,
    )
    return order if order else <int>other_is_range - <int>one_is_range


cdef Cursor _over_all(tuple layers):
    cdef Cursor cursor = Cursor.__new__(Cursor)
    cursor.layers = layers
    cursor.seek(<const uint8_t *>b"", 0, <const uint8_t *>b"\xff", 1)
    return cursor


@cython.final
cdef class Table:
    def __init__(self, runs=()):
        self.memory = Memory()
        self.use(runs)

    def use(self, runs):
        if len(runs) > RUNS_MAX or not all([type(run) is Run for run in runs]):
            raise ValueError(f"a table has at most {RUNS_MAX} files")
        self.runs = tuple(runs)
        self.layers = (self.memory, *reversed(self.runs))

    def adopt(self, runs, uint64_t index):
        self.use(runs)
        cdef uint64_t stored = self.runs[-1].last_index if self.runs else 0
        # The files have every change up to `stored`. Without files, rows stay in memory, but a tombstone up to the
        # snapshot can go: every later file is written from a state in which its row was removed already.
        self.memory.forget(stored, stored if self.runs else index)

    def copy(self):
        cdef Table made = Table()
        made.memory, made.index, made.writes = self.memory.copy(), self.index, self.writes
        made.use(self.runs)
        return made

    def __deepcopy__(self, memo):
        return self.copy()

    @property
    def memory_bytes(self):
        return self.memory.size_bytes

    @property
    def hides_rows(self):
        cdef Cursor cursor = _over_all((self.memory,))
        while len(self.runs) == 1 and cursor.next_entry():
            if cursor.entry.kind != ROW:
                return True
        return len(self.runs) > 1

    # Rows

    cdef Cursor cursor(self):
        cdef Cursor cursor = Cursor.__new__(Cursor)
        cursor.layers = self.layers
        return cursor

    cdef bint get(self, const uint8_t *key, int size, Entry *found) except -1:
        cdef Position at
        for layer in self.layers:
            (<Layer>layer).find(&at, key, size)
            if at.data == NULL:
                continue
            if at.entry.kind == RANGE:
                if compare(at.entry.value, at.entry.value_size, key, size) > 0:
                    return False
            elif compare(at.entry.key, at.entry.key_size, key, size) == 0:
                found[0] = at.entry
                return at.entry.kind == ROW
        return False

    cdef int put(self, const uint8_t *key, int key_size, const uint8_t *value, int value_size) except -1:
        cdef Entry entry = Entry(key, value, key_size, value_size, ROW, self.index)
        self.writes += 1
        return self.memory.write(&entry)

    cdef bint remove(self, const uint8_t *key, int size) except -1:
        """Returns whether there was a row."""
        cdef Entry entry
        if not self.get(key, size, &entry):
            return False
        # Even if no file has the row yet: the next one that is adopted may.
        entry = Entry(key, key, size, 0, GONE, self.index)
        self.writes += 1
        self.memory.write(&entry)
        return True

    cdef int cut(self, const uint8_t *start, int start_size, const uint8_t *stop, int stop_size) except -1:
        cdef Entry entry = Entry(start, stop, start_size, stop_size, RANGE, self.index)
        cdef Cursor cursor = self.cursor()
        if compare(start, start_size, stop, stop_size) < 0:
            cursor.seek(start, start_size, stop, stop_size)
            if cursor.next():
                self.writes += 1
                self.memory.write(&entry)
        return 0

    # In a snapshot

    def packed(self, *, bint whole):
        cdef Cursor cursor = _over_all(self.layers if whole else (self.memory,))
        cdef bint keeps_removals = not whole and len(self.runs) > 0
        cdef bytearray piece = bytearray()
        cdef uint8_t head[4]
        while cursor.next_entry():
            if cursor.entry.kind == ROW or keeps_removals:
                put_u16(head, cursor.entry.key_size | (0 if cursor.entry.kind == ROW else HIDES))
                put_u16(head + 2, cursor.entry.value_size)
                piece += head[:4]
                piece += cursor.entry.key[:cursor.entry.key_size + cursor.entry.value_size]
                if len(piece) > 32 * STEP_ENTRIES:
                    yield bytes(piece)
                    piece = bytearray()
                    cursor.resume()
        if piece:
            yield bytes(piece)

    def load(self, const uint8_t[::1] data not None):
        cdef PageWriter writer = PageWriter(True)
        cdef Py_ssize_t at = 0, size = len(data)
        cdef Entry entry, before = Entry(<const uint8_t *>b"", NULL, 0, 0, ROW, 0)
        while at < size:
            if size - at < 5:
                raise ValueError("the last row is cut off")
            entry.key, entry.key_size = &data[at + 4], u16(&data[at]) & ~HIDES
            entry.value, entry.value_size = entry.key + entry.key_size, u16(&data[at + 2])
            entry.kind, entry.stamp = kind_of(u16(&data[at]), entry.value_size), self.index
            at += 4 + entry.key_size + entry.value_size
            if at > size or max(entry.key_size, entry.value_size) > FIELD_MAX:
                raise ValueError("a row is too long")
            if not _follows(&entry, &before):
                raise ValueError("the rows are not in order")
            writer.add(&entry)
            before = entry
        self.memory.replace(0, self.memory.pages, writer.take())

    def file(self, Py_ssize_t start, Py_ssize_t stop, uint64_t last_index, uint64_t time_ms):
        layers = (*self.runs, self.memory.copy())[start:stop]
        # A tombstone may go only if the merge includes the oldest file. Otherwise a row below it would return.
        return _file(layers[::-1], start > 0, header_page(last_index, time_ms))


cdef bint _follows(const Entry *entry, const Entry *before) noexcept:
    cdef Entry start = Entry(entry.key, NULL, entry.key_size, 0, ROW, 0)
    return _compare_ends(before, &start) < 0 and _compare_ends(&start, entry) <= 0


def _file(tuple layers, bint keeps_removals, bytes header):
    cdef _Merge merge = _Merge(layers, keeps_removals)
    cdef Py_ssize_t number = 1
    cdef bint goes_on = True
    yield header
    while goes_on:
        # Damage must not get a valid checksum in the new file.
        merge.cursor.resume()
        goes_on = merge.step()
        pages = []
        for page in merge.pages(goes_on):
            pages.append(file_page(page, header, number))
            number += 1
        yield b"".join(pages)


@cython.final
cdef class _Merge:
    """Makes one layer of several, in which no entries overlap.

    The cursor gives entries in the order of their first keys, and leaves out the rows that a newer range hides. So a
    row that arrives within a range is newer than that range, and must stay. A range is therefore held back: ranges that
    touch it extend it, and each row in it cuts it in two.
    """

    cdef Cursor cursor
    cdef PageWriter writer
    cdef bint keeps_removals            # There are older layers.
    cdef bytes start, stop              # of the range that is not written yet
    cdef uint8_t after[SIZE_MASK + 2]   # the key just above the last single one
    cdef int after_size

    def __init__(self, tuple layers, bint keeps_removals):
        self.cursor, self.writer, self.keeps_removals = _over_all(layers), PageWriter(False), keeps_removals
        self.start = self.stop = b""

    cdef bint step(self) except -1:
        cdef Entry *entry = &self.cursor.entry
        cdef int _
        for _ in range(STEP_ENTRIES):
            if not self.cursor.next_entry():
                self.end_range(self.stop)
                return False
            if entry.kind == ROW or (entry.kind == GONE and self.keeps_removals):
                self.add_single(entry)
            elif self.keeps_removals:
                self.add_range(entry.key[:entry.key_size], entry.value[:entry.value_size])
        return True

    cdef int add_single(self, const Entry *entry) except -1:
        memcpy(self.after, entry.key, entry.key_size)
        self.after[entry.key_size] = 0
        self.after_size = entry.key_size + 1
        if self.stop:
            key = <bytes>entry.key[:entry.key_size]
            if entry.kind == GONE and key < self.stop:
                return 0                # The range hides this key anyway.
            self.end_range(min(key, self.stop))
            self.start = key + b"\0"
            if self.start >= self.stop:
                self.start = self.stop = b""
        return self.writer.add(entry)

    cdef int add_range(self, bytes start, bytes stop) except -1:
        if not self.stop or start > self.stop:
            self.end_range(self.stop)
            # The range can begin at or below a key that is written already: a newer entry came first.
            self.start = max(start, <bytes>self.after[:self.after_size])
        self.stop = max(stop, self.stop)
        return 0

    cdef int end_range(self, bytes stop) except -1:
        cdef Entry entry = Entry(self.start, stop, len(self.start), len(stop), RANGE, 0)
        return self.writer.add(&entry) if self.start < stop else 0

    cdef list pages(self, bint goes_on):
        if not goes_on:
            return self.writer.take()
        done, self.writer.done = self.writer.done, []
        return done
