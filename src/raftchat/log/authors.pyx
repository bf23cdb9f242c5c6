"""Who wrote a room's posts and whom they mention, as rows. Nothing is rendered.

The rows come from each segment's author index (`author_index.pyx`). Posts that no author index covers are read from
their records, whose checksums are verified.
"""

cimport cython
from cpython cimport array
from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize, PyBytes_GET_SIZE
from cpython.object cimport Py_SIZE
from libc.stdint cimport uint32_t, uint64_t
from libc.string cimport memcmp, memcpy

from raftchat.log.author_index cimport (
    BYLINE, HIDDEN, NOTHING, AuthorIndex, Byline, Known, checked_post, end_of_name, home_of_edit, open_author_index,
    parse_byline, stored_byline
)
from raftchat.log.part cimport Part, Parts
from raftchat.log.postings cimport Posting, Posts, lower_bound
from raftchat.log.record cimport KIND_EDIT_, HashFunction, Record, hash_function, record_size

import array
import os

from raftchat.log.author_index import author_index_path
from raftchat.log.header import CorruptLog

cdef extern from *:
    """
    /* Without the empty statement, GCC may drop a function that only prefetches. */
    #define rc_prefetch(address) do { __builtin_prefetch(address); __asm__ volatile(""); } while (0)
    """
    void prefetch "rc_prefetch"(const void *address) noexcept nogil

cdef struct Change:
    uint64_t message
    uint64_t entry
    uint64_t deletes

cdef array.array NUMBERS = array.array("Q")
cdef HashFunction hash_of = hash_function()
cdef size_t AHEAD = 8                   # posts; those of one room lie far apart, so each is a miss of the CPU's cache
cdef size_t POSTS_WORTH_OPENING = 8     # for fewer, reading the records beats checking a whole author index
cdef size_t CHECK_SPEEDUP = 8           # how much faster a byte of an author index is checked than one of a record


@cython.final
cdef class Names:
    """Maps names to numbers, by a hash table in two flat arrays. A dict would need an object for each lookup."""

    cdef frozenset everybody
    cdef array.array words              # STRANGER, then for each name: its number, its size, and its padded bytes
    cdef array.array slots              # positions in `words`, or 0; open addressing in a power of two
    cdef Py_ssize_t count
    cdef object version                 # another object after each change

    def __cinit__(self, frozenset everybody not None):
        self.everybody, self.words, self.slots = everybody, array.array("I", [STRANGER]), array.array("I", [0] * 4)
        self.version = object()

    cdef inline unsigned int *slot_of(self, const char *name, size_t size) noexcept:
        """Return the slot that has a name, or the empty one where it belongs."""
        cdef size_t at = hash_of(name, size) & (Py_SIZE(self.slots) - 1)
        cdef unsigned int *slots = self.slots.data.as_uints
        cdef const unsigned int *words = self.words.data.as_uints
        while slots[at] and (words[slots[at] + 1] != size or memcmp(words + slots[at] + 2, name, size) != 0):
            at = (at + 1) & (Py_SIZE(self.slots) - 1)
        return &slots[at]

    cdef inline uint64_t number_of(self, const char *name, size_t size) noexcept:
        return self.words.data.as_uints[self.slot_of(name, size)[0]]

    cdef array.array numbers_in(self, AuthorIndex index):
        """Return an array that maps each author's code in an author index to the number of that author's name."""
        cdef array.array numbers = array.clone(self.slots, index.author_count, False)
        cdef Byline byline
        cdef size_t code
        for code in range(index.author_count):
            numbers.data.as_uints[code] = STRANGER
            if stored_byline(index.mapping.data, index.mapping.size, index.authors[code], &byline) == BYLINE:
                numbers.data.as_uints[code] = self.number_of(byline.author, byline.author_size)
        numbers.data.as_uints[<int>HIDDEN] = SKIPPED
        return numbers

    def number(self, bytes name not None):
        return self.number_of(name, len(name))

    def add(self, bytes name not None):
        cdef Py_ssize_t at = len(self.words), size = len(name)
        if self.number_of(name, size) != STRANGER:
            return
        array.resize_smart(self.words, at + 2 + (size + 3) // 4)
        cdef unsigned int *words = self.words.data.as_uints
        # Names beyond the capacity of a row share the last number but one.
        words[at], words[at + 1] = min(FIRST_NAME + self.count, (1 << NAME_BITS) - 2), size
        memcpy(words + at + 2, PyBytes_AS_STRING(name), size)
        self.count, self.version = self.count + 1, object()
        if 4 * self.count > len(self.slots):
            self.slots, at = array.clone(self.slots, 2 * len(self.slots), True), 1
        while at < len(self.words):
            size = words[at + 1]
            self.slot_of(<char *>(words + at + 2), size)[0] = at
            at += 2 + (size + 3) // 4


@cython.final
@cython.no_gc
cdef class _Span:
    """Consecutive posts of a room in one segment."""

    cdef Part part
    cdef const Posting *postings
    cdef size_t count


cdef list spans_below(Parts parts, bytes key, uint64_t index, size_t limit, uint64_t floor):
    """Return the posts of `LogReader.below`, the newest segment first."""
    cdef Part part
    cdef Posts posts
    cdef _Span span
    cdef uint64_t last
    cdef size_t low, high
    cdef Py_ssize_t at
    cdef list spans = []
    for at in range(parts.at(index - 1), -1, -1):
        part = parts.known[at]
        last = min(part.last_index, index - 1)
        if last < floor or limit == 0:
            break
        if not part.look_up(PyBytes_AS_STRING(key), PyBytes_GET_SIZE(key), last, &posts):
            continue
        low = lower_bound(posts.at, posts.count, part.above_base(floor))
        high = lower_bound(posts.at, posts.count, part.above_base(last) + 1)
        if low < high:
            span = _Span.__new__(_Span)
            span.part, span.count = part, min(high - low, limit)
            span.postings = posts.at + high - span.count
            limit -= span.count
            spans.append(span)
    return spans


cdef const Record *checked_edit(Parts parts, uint64_t index) except? NULL:
    """NULL if it is damaged, or compaction has dropped it."""
    cdef const Record *record
    try:
        record = parts.next(&index, index)
    except (IndexError, CorruptLog):
        return NULL
    return record if record != NULL and record.kind == KIND_EDIT_ else NULL


@cython.final
cdef class _Rows:
    """Collects the rows of one call, from the newest post to the oldest."""

    cdef Parts parts
    cdef dict indexes                   # the reader's open author indexes, by part; None for an unusable one
    cdef Names names
    cdef const Change *changes
    cdef size_t changes_left
    cdef array.array authors            # filled from its end
    cdef size_t left                    # the number of unused items in `authors`
    cdef Py_ssize_t wanted              # how many more visible messages to collect
    cdef list mentions, unknown
    cdef uint64_t read_bytes, max_bytes

    cdef AuthorIndex index_of(self, Part part, size_t posts):
        """Return a segment's author index, or None. The file is opened only if `posts` reaches POSTS_WORTH_OPENING."""
        if part not in self.indexes and part.index is not None and posts >= POSTS_WORTH_OPENING:
            path = author_index_path(part.path)
            if os.access(path, os.F_OK):
                self.indexes[part] = open_author_index(path, part.index)
        cdef AuthorIndex index = self.indexes.get(part)
        if index is not None and index.numbered_by is not self.names.version:
            index.numbers, index.numbered_by = self.names.numbers_in(index), self.names.version
            self.read_bytes += index.mapping.size // CHECK_SPEEDUP
        return index

    cdef inline const Change *change_of(self, uint64_t number) noexcept:
        """Return a message's last change, or NULL. The IDs of successive calls must descend."""
        while self.changes_left and self.changes[self.changes_left - 1].message >= number:
            self.changes_left -= 1
            if self.changes[self.changes_left].message == number:
                return &self.changes[self.changes_left]
        return NULL

    cdef inline bint is_full(self) noexcept:
        return self.left == 0 or self.wanted == 0 or self.read_bytes >= self.max_bytes

    cdef inline void add(self, uint64_t number, uint64_t author) noexcept:
        self.left -= 1
        self.wanted -= author != SKIPPED
        self.authors.data.as_ulonglongs[self.left] = number << NAME_BITS | author

    cdef int add_byline(self, uint64_t message, const Byline *byline) except -1:
        self.add(message, self.names.number_of(byline.author, byline.author_size))
        cdef const char *at = byline.mentions
        cdef const char *end = at + byline.mentions_size
        cdef const char *closing = end_of_name(at + 1, end)
        cdef uint64_t number, row = message << NAME_BITS
        while closing != NULL:
            if PyBytes_FromStringAndSize(at + 2, closing - at - 2) in self.names.everybody:
                self.mentions.append(row | EVERYONE)
            number = self.names.number_of(at + 2, closing - at - 2)
            if number != STRANGER:
                self.mentions.append(row | number)
            at = closing + 1
            closing = end_of_name(at + 1, end)
        self.read_bytes += byline.mentions_size
        return 0

    cdef int add_record(self, uint64_t number, const Record *record) except -1:
        """Add a message by its post or its last edit. NULL stands for one that cannot be read."""
        cdef Byline byline
        cdef Known known = parse_byline(record, &byline)
        if record != NULL:
            self.read_bytes += record_size(record)
        if known == BYLINE:
            return self.add_byline(number, &byline)
        self.add(number, SKIPPED if known == HIDDEN else STRANGER)
        if known == NOTHING:
            self.unknown.append(number)
        return 0

    cdef inline bint add_code(self, uint64_t number, AuthorIndex index, uint32_t code) except -1:
        """Collect a message's author and mentions from an author index. Return False if the index lacks them."""
        cdef Byline byline
        if NOTHING < code < index.author_count:
            self.add(number, (<array.array>index.numbers).data.as_uints[code])
        elif stored_byline(index.mapping.data, index.mapping.size, code, &byline) == BYLINE:
            self.add_byline(number, &byline)
        else:
            return False
        return True

    cdef int add_changed(self, const Change *change, Part part, AuthorIndex index) except -1:
        """Add an edited or deleted message. `part` and `index` are those of its post."""
        if change.deletes:
            self.add(change.message, SKIPPED)
            return 0
        if change.entry > part.last_index:
            part = self.parts.known[self.parts.at(change.entry)]
            index = self.index_of(part, 1)
        if index is None or not self.add_code(change.message, index, index.of_edit(change.entry - part.base_index)):
            self.add_record(change.message, checked_edit(self.parts, change.entry))
        return 0

    cdef size_t add_usual(self, _Span span, size_t count, AuthorIndex index, const uint32_t *codes) noexcept:
        """Add a span's first `count` posts, newest first, and return how many are left.

        Stop when no more are wanted, or at a post that is edited or deleted, or whose code is not just an author.
        """
        cdef const unsigned int *numbers = (<array.array>index.numbers).data.as_uints
        cdef const Posting *postings = span.postings
        cdef unsigned long long *rows = self.authors.data.as_ulonglongs
        cdef uint64_t changed = self.changes[self.changes_left - 1].message if self.changes_left else 0
        cdef uint64_t base_index = span.part.base_index, number
        cdef size_t left = self.left, author_count = index.author_count, code
        cdef Py_ssize_t wanted = self.wanted
        while count and wanted:
            number, code = base_index + postings[count - 1].index, codes[count - 1]
            if number <= changed or not NOTHING < code < author_count:
                break
            count, left, wanted = count - 1, left - 1, wanted - (code != HIDDEN)
            rows[left] = number << NAME_BITS | numbers[code]
        self.left, self.wanted = left, wanted
        return count

    cdef void prefetch_span(self, _Span span, AuthorIndex index, const uint32_t *codes) noexcept:
        """Prefetch what a span needs of its author index, so that the misses of the CPU's cache overlap."""
        cdef const unsigned int *numbers = (<array.array>index.numbers).data.as_uints
        cdef uint64_t base_index = span.part.base_index
        cdef size_t at = self.changes_left
        while at and self.changes[at - 1].message >= base_index:
            at -= 1
            prefetch(index.edits + home_of_edit(self.changes[at].entry - base_index, index.edit_slots))
        for at in range(span.count):
            if codes[at] < index.author_count:
                prefetch(numbers + codes[at])
            else:
                prefetch(index.mapping.data + codes[at])

    cdef int add_span(self, _Span span) except -1:
        """Add a span's posts, the last one first, until a limit is reached. At least one is added."""
        cdef Part part = span.part
        cdef AuthorIndex index = self.index_of(part, span.count)
        cdef const uint32_t *codes = index.beside(part.index, span.postings) if index is not None else NULL
        cdef const Change *change
        cdef size_t count = span.count, fetched = count, line
        cdef uint64_t number
        if codes != NULL:
            self.prefetch_span(span, index, codes)
        while count:
            count -= 1
            while codes == NULL and fetched and fetched + AHEAD > count:
                fetched -= 1
                for line in range(4):
                    prefetch(part.segment.data + (<size_t>span.postings[fetched].offset << 3) + 64 * line)
            number = part.base_index + span.postings[count].index
            change = self.change_of(number)
            if change != NULL:
                self.add_changed(change, part, index)
            elif codes == NULL or not self.add_code(number, index, codes[count]):
                self.add_record(number, checked_post(part.segment, &span.postings[count]))
            if codes != NULL:
                count = self.add_usual(span, count, index, codes)
            if self.is_full():
                break
        return 0


def _authors_below(
    Parts parts not None, dict indexes not None, bytes key not None, uint64_t index, Py_ssize_t wanted, uint64_t floor,
    uint64_t max_bytes, changes_between, Names names not None
):
    """`LogReader.authors`."""
    if index <= floor or wanted <= 0:
        return index, array.array("Q"), array.array("Q"), []
    if index >> 64 - NAME_BITS:
        raise OverflowError("the IDs do not fit into rows")
    cdef _Rows rows = _Rows.__new__(_Rows)
    cdef _Span span
    cdef array.array changes
    rows.parts, rows.indexes, rows.names, rows.wanted, rows.max_bytes = parts, indexes, names, wanted, max_bytes
    rows.left = min(<uint64_t>wanted + wanted // 4, index - floor)
    rows.authors, rows.mentions, rows.unknown = array.clone(NUMBERS, rows.left, False), [], []
    cdef list spans = spans_below(parts, key, index, rows.left, floor)
    if spans and changes_between is not None:
        span = spans[-1]
        changes = changes_between(key, span.part.base_index + span.postings[0].index, index - 1)
        if changes is None or changes.ob_descr.typecode != c'Q':
            raise TypeError("the changes must be an array of type Q")
        rows.changes, rows.changes_left = <const Change *>changes.data.as_voidptr, len(changes) // 3
    for span in spans:
        rows.add_span(span)
        if rows.is_full():
            floor = rows.authors.data.as_ulonglongs[rows.left] >> NAME_BITS
            break
    return floor, rows.authors[rows.left:], array.array("Q", sorted(rows.mentions)), rows.unknown
