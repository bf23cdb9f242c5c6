"""The rows (room, message, tag, other) → stamp in the state's table. `_rows.pyi` describes the methods.

A second keyspace lists each message under the highest stamp of its rows. For messages with many reactions, that stamp and
the counts are cached, so that a reaction costs the same however many there are.
"""

cimport cython
from libc.stdint cimport uint8_t
from libc.string cimport memcmp

from raftchat.table.keyspace cimport Packed, add_end, add_number, take_number
from raftchat.table.page cimport Entry
from raftchat.table.table cimport Table

import array

from raftchat.chat.keyspaces import Space

cdef enum:
    ROW_BYTES = 24                      # in a snapshot below feature level 3
    STEP_ROWS = 32768                   # about a millisecond
    REPLIES_READ_MAX = 4
    READS_PER_CHANGE = 64               # So many rows are read in the time of changing one.
    CHANGES_PER_REACTION = 8
    CACHED_FROM_REACTIONS = 32
    CACHED_MAX = 1024                   # messages

cdef uint64_t ANY = <uint64_t>-1
cdef int[5] _WIDTHS = [4, 6, 2, 6, 6]


@cython.final
cdef class Reader:
    """Valid until the table changes."""

    cdef int seek(self, uint64_t room, uint64_t message, uint64_t tag, uint64_t last_message) except -1:
        """Go to the first row from this key on. The rows end after `last_message` of the room."""
        cdef Packed start, stop
        start.data[0], start.size = self.keyspace.number, 1
        add_number(&start, room)
        stop = start
        add_number(&start, message)
        add_number(&start, tag)
        add_number(&stop, last_message)
        add_end(&stop)
        self.cursor.seek(start.data, start.size, stop.data, stop.size)
        return self.step()

    cdef int step(self) except -1:
        return self.take(self.cursor.next())

    cdef int take(self, bint has_row) except -1:
        cdef const uint8_t *at = self.cursor.entry.key + 1
        cdef const uint8_t *end = self.cursor.entry.value + self.cursor.entry.value_size
        self.has_row = has_row
        if has_row:
            self.row.room = take_number(&at, end)
            self.row.message = take_number(&at, end)
            self.row.tag = take_number(&at, end)
            self.row.other = take_number(&at, end)
            self.row.stamp = take_number(&at, end)
        return 0


@cython.final
cdef class Totals:
    """What reading all rows of a message would find: its highest stamp, and its reactions in all and by tag."""

    cdef int add(self, uint64_t tag, Py_ssize_t count) except -1:
        if tag >= FIRST_EMOJI:
            self.reactions += count
            _count(self.by_tag, tag, count)
        return 0


cdef int _count(dict counts, uint64_t tag, Py_ssize_t more) except -1:
    more += <Py_ssize_t>counts.get(tag, 0)
    if more:
        counts[tag] = more
    else:
        counts.pop(tag, None)
    return 0


cdef Totals _cached(Rows rows, uint64_t room, uint64_t message):
    cdef Totals totals = rows.totals.get(message) if rows.totals else None
    return totals if totals is not None and totals.room == room else None


cdef Totals _totals(Rows rows, uint64_t room, uint64_t message):
    """Return a message's totals, and cache them if it has many reactions. Only cached ones have a stamp."""
    cdef Totals totals = _cached(rows, room, message)
    cdef Reader reader
    cdef uint64_t tag
    cdef Py_ssize_t count
    if totals is not None:
        return totals
    totals, reader = Totals.__new__(Totals), rows.reader()
    totals.room, totals.by_tag = room, {}
    reader.seek(room, message, FIRST_EMOJI, message)
    while reader.has_row:
        tag, count = reader.row.tag, 0
        while reader.has_row and reader.row.tag == tag:
            count += 1
            reader.step()
        totals.add(tag, count)
    if totals.reactions >= CACHED_FROM_REACTIONS:
        if len(rows.totals) >= CACHED_MAX:
            rows.totals.clear()
        totals.stamp = _stamp(rows, room, message)
        rows.totals[message] = totals
    return totals


def _steps(Rows rows, tuple prefix, tuple start, tuple stop):
    """Yields a reader that stands at the next row of a range. The caller reads at most `STEP_ROWS`, and leaves it at the
    row after. So other threads get their turn in a long walk."""
    cdef Reader reader = rows.reader()
    cdef Packed low, high
    rows.rows.pack(&low, prefix, start, False)
    rows.rows.pack(&high, prefix, stop, not stop)
    reader.cursor.seek(low.data, low.size, high.data, high.size)
    reader.step()
    while reader.has_row:
        yield reader
        _let_threads_run()


cdef void _pack(Packed *key, Keyspace keyspace, uint64_t first, uint64_t second, uint64_t third) noexcept:
    key.data[0], key.size = keyspace.number, 1
    add_number(key, first)
    add_number(key, second)
    add_number(key, third)


cdef uint64_t _stamp(Rows rows, uint64_t room, uint64_t message) except? 0:
    cdef Totals totals = _cached(rows, room, message)
    if totals is not None:
        return totals.stamp
    cdef Reader reader = rows.reader()
    cdef uint64_t newest = 0, replies = 0
    cdef Packed start, stop
    reader.seek(room, message, 0, message)
    while reader.has_row and replies < REPLIES_READ_MAX:
        newest = max(newest, reader.row.stamp)
        replies += reader.row.tag == REPLY
        reader.step()
    if reader.has_row:
        # The last reply is the newest, so the rest of a long thread is read from its end.
        _pack(&start, rows.rows, room, message, REPLY)
        _pack(&stop, rows.rows, room, message, ANY)
        reader.cursor.seek_back(start.data, start.size, stop.data, stop.size)
        while reader.cursor.previous():
            reader.take(True)
            newest = max(newest, reader.row.stamp)
            if reader.row.tag == REPLY:
                break
    return newest


cdef int _put(Rows rows, Row row, bint is_new) except -1:
    """Write a row and list its message under the new stamp. `is_new`: the row is known not to exist."""
    cdef uint64_t before = _stamp(rows, row.room, row.message) if row.stamp else 0
    cdef Packed key, value
    cdef Entry found
    cdef Totals totals = _cached(rows, row.room, row.message)
    _pack(&key, rows.rows, row.room, row.message, row.tag)
    add_number(&key, row.other)
    value.size = 0
    add_number(&value, row.stamp)
    is_new = is_new or not rows.rows.table.get(key.data, key.size, &found)
    rows.add(row.tag, is_new)
    rows.rows.table.put(key.data, key.size, value.data, value.size)
    if totals is not None and row.stamp >= totals.stamp:
        totals.stamp = row.stamp
        totals.add(row.tag, is_new)
    elif totals is not None:
        del rows.totals[row.message]    # It may have replaced the row with the highest stamp.
    return rows._restamp(row.room, row.message, before, row.stamp) if row.stamp > before else 0


cdef void _let_threads_run() noexcept:
    with nogil:
        pass


@cython.final
cdef class Rows:
    def __init__(self, Table table not None):
        self.rows, self.by_stamp = Keyspace(table, Space.CONVERSATION), Keyspace(table, Space.CONVERSATION_BY_STAMP)
        self.counts, self.totals = {}, {}

    def __len__(self):
        return self.count

    def __reduce__(self):
        return Rows, (self.rows.table,), self.counts

    def __setstate__(self, counts):
        self.load_counts(counts)

    def load_counts(self, counts):
        for tag, count in counts.items():
            self.add(tag, count)

    cdef int add(self, uint64_t tag, Py_ssize_t count) except -1:
        self.count += count
        return _count(self.counts, tag, count)

    cdef Reader reader(self):
        cdef Reader reader = Reader.__new__(Reader)
        reader.keyspace, reader.cursor = self.rows, self.rows.table.cursor()
        return reader

    # Finding

    def has(self, room, message, tag, other):
        return self.rows.get(room, message, tag, other) is not None

    def others(self, uint64_t room, uint64_t message, uint64_t tag):
        cdef Reader reader = self.reader()
        found = array.array("Q")
        reader.seek(room, message, tag, message)
        while reader.has_row and reader.row.tag == tag:
            found.append(reader.row.other)
            reader.step()
        return found

    def reactions(self, uint64_t room, uint64_t message):
        cdef Totals totals = _totals(self, room, message)
        return totals.reactions, sorted(totals.by_tag)

    def stamp(self, uint64_t room, uint64_t message):
        return _stamp(self, room, message)

    def changed(self, after_stamp, after_message, Py_ssize_t limit, wanted, Py_ssize_t look_max=2 * STEP_ROWS):
        cdef Cursor cursor = self.rows.table.cursor()
        cdef Packed low, high
        cdef const uint8_t *at
        cdef const uint8_t *end
        cdef uint64_t stamp, message, room
        cdef dict is_wanted = {}
        cdef list found = []
        self.by_stamp.pack(&low, (), (after_stamp, after_message), True)
        self.by_stamp.pack(&high, (), (), True)
        cursor.seek(low.data, low.size, high.data, high.size)
        while len(found) < limit and look_max and cursor.next():
            at, end = cursor.entry.key + 1, cursor.entry.value + cursor.entry.value_size
            stamp = take_number(&at, end)
            message = take_number(&at, end)
            room = take_number(&at, end)
            if room not in is_wanted:
                is_wanted[room] = wanted(room)
            look_max -= 1
            if is_wanted[room] or not look_max:
                found.append((stamp, message, room))
        return found

    def tagged(self, room, frozenset tags not None, start, stop, bint reverse, Py_ssize_t budget):
        cdef Reader reader = self.reader()
        cdef Packed low, high
        cdef uint64_t lowest = min(tags), highest = max(tags), last = 0, taken = 0
        cdef list found = []
        self.rows.pack(&low, (room,), (start,), False)
        self.rows.pack(&high, (room,), (stop,), False)
        if reverse:
            reader.cursor.seek_back(low.data, low.size, high.data, high.size)
        else:
            reader.cursor.seek(low.data, low.size, high.data, high.size)
        while reader.cursor.previous() if reverse else reader.cursor.next():
            reader.take(True)
            if budget <= 0 and reader.row.message != last:
                return found if taken == last else [*found, last]
            last, budget = reader.row.message, budget - 1
            if taken != last and lowest <= reader.row.tag <= highest and reader.row.tag in tags:
                taken = last
                found.append(last)
        return found

    # Long walks

    def messages(self, room):
        cdef Reader reader
        cdef uint64_t last = 0
        cdef int _
        for reader in _steps(self, (room,), (1,), ()):
            found = []
            for _ in range(STEP_ROWS):
                if not reader.has_row:
                    break
                if reader.row.message != last:
                    last = reader.row.message
                    found.append(last)
                reader.step()
            yield from found

    def reactions_by(self, frozenset accounts not None, tuple start not None, Py_ssize_t budget):
        cdef Reader reader
        cdef Row last = Row(ANY, 0, 0, 0, 0)
        cdef uint64_t lowest = min(accounts), highest = max(accounts)
        cdef Py_ssize_t spent = 0, rows = 0
        cdef int _
        found = []
        for reader in _steps(self, (), start, ()):
            for _ in range(STEP_ROWS):
                if not reader.has_row:
                    break
                if spent >= budget and (reader.row.message != last.message or reader.row.room != last.room):
                    return found, spent, (reader.row.room, reader.row.message)
                last, rows = reader.row, rows + 1
                spent += rows % READS_PER_CHANGE == 0
                if last.tag >= FIRST_EMOJI and lowest <= last.other <= highest and last.other in accounts:
                    found.append((last.room, last.message, last.tag, last.other))
                    spent += CHANGES_PER_REACTION
                reader.step()
        return found, spent, None

    def replies_to(self, room, frozenset roots not None, first_id, last_id):
        cdef Reader reader
        cdef uint64_t highest = max(roots)
        cdef int _
        cdef dict found = {}
        for reader in _steps(self, (room,), (first_id,), (last_id + 1,)):
            for _ in range(STEP_ROWS):
                if not reader.has_row:
                    break
                if reader.row.tag == THREAD and reader.row.other <= highest and reader.row.other in roots:
                    found.setdefault(reader.row.other, []).append(reader.row.message)
                reader.step()
        return found

    # Changing

    def put(self, uint64_t room, uint64_t message, uint64_t tag, uint64_t other, uint64_t stamp):
        _put(self, Row(room, message, tag, other, stamp), False)

    def add_reply(self, uint64_t room, uint64_t root, uint64_t reply, uint64_t stamp):
        _put(self, Row(room, root, REPLY, reply, stamp), True)
        _put(self, Row(room, reply, THREAD, root, 0), True)

    def cut(self, room, message, tuple start not None, tuple stop not None):
        removed = list(self.rows.scan(room, message, start=start, stop=stop))
        cdef Totals totals = _cached(self, room, message)
        if removed:
            before = self.stamp(room, message)
            for tag, _, stamp in removed:
                self.add(tag, -1)
                if totals is not None:
                    totals.add(tag, -1)
                    if stamp == before:
                        self.totals.pop(message, None)  # Only the rows know the next highest stamp.
            self.rows.cut(room, message, start=start, stop=stop)
            self._restamp(room, message, before, self.stamp(room, message))

    def cut_messages(self, uint64_t room, uint64_t below, Py_ssize_t budget):
        cdef Reader reader = self.reader()
        cdef uint64_t message, newest
        cdef Py_ssize_t spent = 0, rows
        cdef list stamps = []
        reader.seek(room, 1, 0, below - 1)
        while reader.has_row and spent < budget:
            message, newest, rows = reader.row.message, 0, 0
            while reader.has_row and reader.row.message == message:
                newest, rows = max(newest, reader.row.stamp), rows + 1
                self.add(reader.row.tag, -1)
                reader.step()
            spent += 1 + rows // READS_PER_CHANGE
            stamps.append((message, newest))
        # Only now, because a reader does not outlast a change.
        self.rows.cut(room, start=(1,), stop=(reader.row.message if reader.has_row else below,))
        for message, newest in stamps:
            self.totals.pop(message, None)
            self._restamp(room, message, newest, 0)
        return spent

    cdef int _restamp(self, uint64_t room, uint64_t message, uint64_t before, uint64_t after) except -1:
        cdef Packed key
        if before and before != after:
            _pack(&key, self.by_stamp, before, message, room)
            self.by_stamp.table.remove(key.data, key.size)
        if after and before != after:
            _pack(&key, self.by_stamp, after, message, room)
            self.by_stamp.table.put(key.data, key.size, key.data, 0)
        return 0

    # Snapshots below feature level 3

    def pieces(self):
        cdef Reader reader
        cdef bytearray piece
        cdef uint64_t *fields
        cdef uint8_t *at
        cdef int rows, field, place
        for reader in _steps(self, (), (), ()):
            piece, rows = bytearray(min(self.count, STEP_ROWS) * ROW_BYTES), 0
            at, fields = piece, <uint64_t *>&reader.row
            while reader.has_row and rows * ROW_BYTES < len(piece):
                for field in range(5):
                    for place in range(_WIDTHS[field] - 1, -1, -1):
                        at[0] = fields[field] >> 8 * place & 0xFF
                        at += 1
                rows += 1
                reader.step()
            if not rows:
                raise RuntimeError("there are more rows than were counted")
            yield bytes(piece[:rows * ROW_BYTES])

    def load(self, const uint8_t[::1] data not None):
        cdef Row row, last = Row(0, 0, 0, 0, 0)
        cdef uint64_t *fields = <uint64_t *>&row
        cdef uint64_t newest = 0
        cdef Packed key, value
        cdef Py_ssize_t at = 0
        cdef int field, _
        if len(data) % ROW_BYTES:
            raise ValueError("the last row is cut off")
        while at < len(data):
            if at and memcmp(&data[at - ROW_BYTES], &data[at], ROW_BYTES - 6) >= 0:
                raise ValueError("the rows are not in order")
            key.data[0], key.size, value.size = self.rows.number, 1, 0
            for field in range(5):
                fields[field] = 0
                for _ in range(_WIDTHS[field]):
                    fields[field] = fields[field] << 8 | data[at]
                    at += 1
                add_number(&key if field < 4 else &value, fields[field])
            if row.message != last.message or row.room != last.room:
                self._restamp(last.room, last.message, 0, newest)
                newest = 0
            self.rows.table.put(key.data, key.size, value.data, value.size)
            self.add(row.tag, 1)
            last, newest = row, max(newest, row.stamp)
        self._restamp(last.room, last.message, 0, newest)
