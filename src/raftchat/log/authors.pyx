"""Who wrote a room's posts and whom they mention, read at the positions that its postings give. Nothing is rendered.

Every record that is read is checked. It reads the members before `User` as `chat/messages/message.py` writes them, and
leaves anything else to the caller.
"""

from cpython cimport array
from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize, PyBytes_GET_SIZE
from libc.string cimport memcmp, strlen

from raftchat.log.part cimport Part, Parts
from raftchat.log.postings cimport Posts, lower_bound
from raftchat.log.record cimport FINE, HEADER_BYTES, KIND_EDIT_, KIND_POST_, Record, record_fault, record_size
from raftchat.log.segment cimport Segment

import array

from raftchat.log.header import CorruptLog

cdef extern from *:
    void __builtin_prefetch(const void *address) noexcept nogil

cdef array.array NUMBERS = array.array("Q")
cdef size_t AHEAD = 8                   # posts; those of one room lie far apart, so each is a miss of the CPU's cache


cdef inline const Record *checked_post(Segment segment, size_t offset, uint64_t index) noexcept:
    """NULL if it is damaged."""
    cdef const Record *record = <const Record *>(segment.data + offset)
    if offset > segment.size or record_fault(record, segment.size - offset, &segment.salt, index, 0, 0) != FINE:
        return NULL
    return record if record.kind == KIND_POST_ else NULL


cdef inline const char *end_of_name(const char *at, const char *end) noexcept nogil:
    """The closing quotation mark of the string that begins here. NULL: none begins, or it has an escape."""
    if at >= end or at[0] != c'"':
        return NULL
    at += 1
    while at < end and at[0] != c'\\':
        if at[0] == c'"':
            return at
        at += 1
    return NULL


cdef inline const char *after_member(const char *at, const char *end) noexcept nogil:
    """Where the next member of an object begins, or `end`."""
    cdef int depth = 0
    cdef bint in_string = False
    while at < end:
        if in_string:
            in_string = at[0] != c'"'
            at += at[0] == c'\\'
        elif at[0] == c',' and depth == 0:
            return at + 1
        else:
            in_string = at[0] == c'"'
            depth += (at[0] == c'[' or at[0] == c'{') - (at[0] == c']' or at[0] == c'}')
        at += 1
    return end


cdef inline bint begins(const char *at, const char *end, const char *text) noexcept nogil:
    return <size_t>(end - at) >= strlen(text) and memcmp(at, text, strlen(text)) == 0


cdef int read_fields(
    const Record *record, uint64_t row, dict numbers, frozenset everybody, array.array mentions
) except -2:
    """The number of the author of a post or an edit. Appends a row for each mention. -1: it is left to the caller."""
    cdef const char *at = <const char *>record + HEADER_BYTES + record.key_size + record.meta_size
    cdef const char *end = <const char *>record + HEADER_BYTES + record.body_size
    cdef const char *closing
    cdef uint64_t mention
    at += record.kind == KIND_EDIT_     # Its value has braces.
    while not begins(at, end, b'"User":'):
        if at >= end:
            return -1
        if begins(at, end, b'"ThreadOnly":'):
            return SKIPPED
        if begins(at, end, b'"Mentions":'):
            at += 11
            while begins(at, end, b'["') or begins(at, end, b',"'):
                closing = end_of_name(at + 1, end)
                if closing == NULL:
                    return -1
                name = PyBytes_FromStringAndSize(at + 2, closing - at - 2)
                if name in everybody:
                    mention = row | EVERYONE
                    array.extend_buffer(mentions, <char *>&mention, 1)
                if name in numbers:
                    mention = row | <uint64_t>numbers[name]
                    array.extend_buffer(mentions, <char *>&mention, 1)
                at = closing + 1
            if not begins(at, end, b"],"):
                return -1
            at += 2
        else:
            at = after_member(at, end)
    closing = end_of_name(at + 7, end)
    return -1 if closing == NULL else numbers.get(PyBytes_FromStringAndSize(at + 8, closing - at - 8), STRANGER)


cdef const Record *checked_edit(Parts parts, uint64_t index) except? NULL:
    """NULL if it is damaged, or compaction has dropped it."""
    cdef const Record *record
    try:
        record = parts.next(&index, index)
    except (IndexError, CorruptLog):
        return NULL
    return record if record != NULL and record.kind == KIND_EDIT_ else NULL


cdef object authors_below(
    Parts parts, bytes key, uint64_t index, Py_ssize_t limit, uint64_t floor, uint64_t max_bytes, dict changes,
    dict numbers, frozenset everybody
):
    """`LogReader.authors`."""
    cdef array.array rows, mentions = array.clone(NUMBERS, 0, False)
    cdef Part part
    cdef Segment segment
    cdef Posts posts
    cdef const Record *record
    cdef const char *value
    cdef uint64_t last, number, read_bytes = 0
    cdef size_t low, high, fetched
    cdef int author
    cdef Py_ssize_t at, left
    cdef list others = []
    if index <= floor or limit <= 0:
        return index, array.array("Q"), mentions, others
    if index >> 64 - NAME_BITS:
        raise OverflowError("the IDs do not fit into rows")
    limit = left = min(<uint64_t>limit, index - floor)
    rows = array.clone(NUMBERS, limit, False)
    at = parts.at(index - 1)
    while at >= 0:
        part = parts.known[at]
        last = min(part.last_index, index - 1)
        if last < floor:
            break
        at -= 1
        if not part.look_up(PyBytes_AS_STRING(key), PyBytes_GET_SIZE(key), last, &posts):
            continue
        segment = part.segment
        low = lower_bound(posts.at, posts.count, part.above_base(floor))
        high = lower_bound(posts.at, posts.count, part.above_base(last) + 1)
        fetched = high
        while high > low:
            high -= 1
            while fetched > low and fetched + AHEAD > high:
                fetched -= 1
                value = segment.data + (<size_t>posts.at[fetched].offset << 3)
                __builtin_prefetch(value)
                __builtin_prefetch(value + 64)
                __builtin_prefetch(value + 128)
            number, author = part.base_index + posts.at[high].index, -1
            change = changes.get(number) if changes else None
            if change is None:
                record = checked_post(segment, <size_t>posts.at[high].offset << 3, number)
            elif change[1]:
                record, author = NULL, SKIPPED
            else:
                record = checked_edit(parts, change[0])
            if record != NULL:
                author = read_fields(record, number << NAME_BITS, numbers, everybody, mentions)
                read_bytes += record_size(record)
            if author < 0:
                author = STRANGER
                others.append(number)
            left -= 1
            rows.data.as_ulonglongs[left] = number << NAME_BITS | author
            if left == 0 or read_bytes >= max_bytes:
                floor, at = number, -1
                break
    return floor, rows[left:], array.array("Q", sorted(mentions)), others
