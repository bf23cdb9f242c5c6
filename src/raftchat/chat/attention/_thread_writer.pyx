"""Writes the rows that `thread_rows.py` reads: threads, each account's `Place` in them, and its lists of threads.

`_thread_writer.pyi` describes the methods. `tests/sweeps/differential/replies.py` compares the rows with a model in Python.
"""

cimport cython
from libc.stdint cimport uint8_t, uint64_t
from libc.string cimport memcmp, memcpy

from raftchat.table.keyspace cimport BYTES, Packed, add_end, add_number, take_number
from raftchat.table.page cimport Entry
from raftchat.table.table cimport Cursor, Table

from raftchat.chat.keyspaces import Space

# These structs mirror the named tuples in `thread_rows.py`.
cdef struct Thread:
    uint64_t last_reply, last_shared, last_quiet, is_begun, listed_at

cdef struct Place:
    uint64_t following, since, read_id

cdef uint8_t THREADS = Space.THREAD, PLACES = Space.THREAD_PLACE, BY_END = Space.THREADS_BY_END
cdef uint8_t LISTED = Space.THREADS_OF_ACCOUNT, NEWS = Space.THREADS_WITH_NEWS
cdef uint8_t ROOMS = Space.THREAD_ROOMS_OF_ACCOUNT, ACCOUNTS = Space.THREAD_ACCOUNTS_IN_ROOM


cdef inline bint _has_quiet_news(const Thread *thread, const Place *place) noexcept:
    return place.following and place.since < thread.last_quiet > place.read_id


cdef inline void _take_numbers(const uint8_t *at, int size, void *fields, size_t fields_size) noexcept:
    cdef const uint8_t *end = at + size
    cdef size_t field
    for field in range(fields_size // sizeof(uint64_t)):
        (<uint64_t *>fields)[field] = take_number(&at, end)


@cython.final
cdef class ThreadWriter:
    cdef Table table
    cdef object bound_ahead
    # The thread that is being written:
    cdef bytes room
    cdef uint64_t root
    cdef Thread thread
    cdef bint is_stored
    cdef Packed key                     # the key of the row that `get` reads and `put` writes

    def __init__(self, Table table not None, bound_ahead):
        self.table, self.bound_ahead = table, bound_ahead

    def __reduce__(self):
        return ThreadWriter, (self.table, self.bound_ahead)

    def store(self, bytes room not None, uint64_t root, thread, places):
        cdef Place old
        self.load(room, root)
        self.store_thread(Thread(thread[0], thread[1], thread[2], thread[3], thread[4]), 0)
        for account, (following, since, read_id) in places.items():
            self.store_place(account, &old if self.get_place(account, &old) else NULL, Place(following, since, read_id))

    def add_reply(
        self, bytes room not None, uint64_t root, uint64_t reply, bint is_quiet, list followers not None, uint64_t reader
    ):
        cdef Place old, new
        cdef uint64_t account
        self.load(room, root)
        cdef Thread thread = self.thread
        thread.last_reply = reply
        if is_quiet:
            thread.last_quiet = reply
        else:
            thread.last_shared = reply
        self.store_thread(thread, reader)
        for account in followers:
            has_place = self.get_place(account, &old)
            new = Place(True, old.since if old.following else reply - 1, reply if account == reader else old.read_id)
            self.store_place(account, &old if has_place else NULL, new)
        return thread.last_shared

    cdef int load(self, bytes room, uint64_t root) except -1:
        if len(room) > 255:
            raise OverflowError("the room's name does not fit into a row")
        self.room, self.root = room, root
        self.key_in_room(THREADS, root)
        self.is_stored = self.get(&self.thread, sizeof(Thread))
        return 0

    cdef int store_thread(self, Thread thread, uint64_t reader) except -1:
        """Write the thread's row, and update its accounts' lists of threads.

        `reader`: an account whose read mark is about to cover all replies, and which so needs no NEWS row; or 0.
        """
        cdef Thread old = self.thread
        cdef Place place
        cdef uint64_t account
        if thread.last_reply > thread.listed_at:
            thread.listed_at = self.bound_ahead(self.root, thread.last_reply)
        self.thread = thread
        if not self.is_stored or memcmp(&thread, &old, sizeof(Thread)):
            self.key_in_room(THREADS, self.root)
            self.put(&thread, sizeof(Thread))
        if not self.is_stored:
            self.key_in_room(BY_END, max(self.root, thread.last_reply))
            add_number(&self.key, self.root)
            self.put(NULL, 0)
        elif thread.listed_at != old.listed_at:
            for account in self.accounts(NULL):
                self.get_place(account, &place)
                self.set_lists(account, &old, &place, False)
                self.set_lists(account, &thread, &place, True)
        elif thread.last_quiet != old.last_quiet:
            # Only accounts that had read all quiet replies get a row, so these writes do not outnumber read marks.
            for account in self.accounts(&old):
                if account != reader:
                    self.set_list(NEWS, account, &thread, True)
        return 0

    cdef list accounts(self, const Thread *before):
        """Return the accounts with a `Place` in the thread.

        With `before`, an earlier state of the thread, return only those for which `_has_quiet_news` has become true.
        """
        cdef Cursor cursor = self.table.cursor()
        cdef Place place
        cdef const uint8_t *at
        cdef list found = []
        self.key_in_room(PLACES, self.root)
        cdef int prefix_size = self.key.size
        add_end(&self.key)
        cursor.seek(self.key.data, prefix_size, self.key.data, self.key.size)
        while cursor.next():
            _take_numbers(cursor.entry.value, cursor.entry.value_size, &place, sizeof(Place))
            if before == NULL or (_has_quiet_news(&self.thread, &place) and not _has_quiet_news(before, &place)):
                at = cursor.entry.key + prefix_size
                found.append(take_number(&at, cursor.entry.value))
        return found

    cdef bint get_place(self, uint64_t account, Place *place) except -1:
        self.key_of_place(account)
        return self.get(place, sizeof(Place))

    cdef int store_place(self, uint64_t account, const Place *old, Place place) except -1:
        """Write an account's `Place`, and update its lists of threads. `old`: the previous `Place`, or NULL."""
        cdef bint has_news = _has_quiet_news(&self.thread, &place)
        if old == NULL:
            self.set_lists(account, &self.thread, &place, True)
            self.key_of_account(ROOMS, account)
            if not self.get(NULL, 0):
                self.put(NULL, 0)
                self.key_in_room(ACCOUNTS, account)
                self.put(NULL, 0)
        elif memcmp(&place, old, sizeof(Place)) == 0:
            return 0
        elif not has_news or not _has_quiet_news(&self.thread, old):
            self.set_list(NEWS, account, &self.thread, has_news)
        self.key_of_place(account)
        return self.put(&place, sizeof(Place))

    cdef int set_lists(self, uint64_t account, const Thread *thread, const Place *place, bint is_in) except -1:
        self.set_list(LISTED, account, thread, is_in)
        return self.set_list(NEWS, account, thread, is_in) if _has_quiet_news(thread, place) else 0

    cdef int set_list(self, uint8_t space, uint64_t account, const Thread *thread, bint is_in) except -1:
        """Add the thread to one of the account's lists, or remove it."""
        self.key_of_account(space, account)
        add_number(&self.key, thread.listed_at)
        add_number(&self.key, self.root)
        return self.put(NULL, 0) if is_in else self.table.remove(self.key.data, self.key.size)

    # Rows, packed as a `Keyspace` packs them

    cdef void key_in_room(self, uint8_t space, uint64_t number) noexcept:
        self.key.data[0], self.key.size = space, 1
        self.add_room()
        add_number(&self.key, number)

    cdef void key_of_place(self, uint64_t account) noexcept:
        self.key_in_room(PLACES, self.root)
        add_number(&self.key, account)

    cdef void key_of_account(self, uint8_t space, uint64_t account) noexcept:
        self.key.data[0], self.key.size = space, 1
        add_number(&self.key, account)
        self.add_room()

    cdef void add_room(self) noexcept:
        cdef uint8_t *at = self.key.data + self.key.size
        at[0], at[1] = BYTES, len(self.room)
        memcpy(at + 2, <const char *>self.room, at[1])
        self.key.size += 2 + at[1]

    cdef bint get(self, void *fields, size_t size) except -1:
        """Read the row's numbers into a struct. Without a row, they are 0 and the result is False."""
        cdef Entry found
        if not self.table.get(self.key.data, self.key.size, &found):
            _take_numbers(self.key.data, 0, fields, size)
            return False
        _take_numbers(found.value, found.value_size, fields, size)
        return True

    cdef int put(self, const void *fields, size_t size) except -1:
        cdef Packed value
        cdef size_t field
        value.size = value.data[0] = 0
        for field in range(size // sizeof(uint64_t)):
            add_number(&value, (<const uint64_t *>fields)[field])
        return self.table.put(self.key.data, self.key.size, value.data, value.size)
