"""The loop that counts an account's unread messages in the rows of a room's tail (`tails.py`)."""

from cpython cimport array
from libc.stdint cimport uint64_t

from raftchat.log.authors cimport EVERYONE, NAME_BITS, SKIPPED

cdef uint64_t NAME = (1 << NAME_BITS) - 1


cdef inline const unsigned long long *rows_of(array.array column) except? NULL:
    if column is None or column.ob_descr.typecode != c'Q':
        raise TypeError("the columns of a tail are arrays of type Q")
    return column.data.as_ulonglongs


cdef inline Py_ssize_t up_to(const unsigned long long *rows, Py_ssize_t count, uint64_t number) noexcept nogil:
    """How many of the ascending rows have an ID of at most `number`."""
    cdef Py_ssize_t low = 0, middle
    while low < count:
        middle = (low + count) // 2
        if rows[middle] >> NAME_BITS <= number:
            low = middle + 1
        else:
            count = middle
    return low


def tally(
    tail, uint64_t read_id, uint64_t last_id, uint64_t name, uint64_t account, bint has_joined,
    Py_ssize_t unread_max, Py_ssize_t examined_max
):
    cdef array.array author_column = tail.authors, mention_column = tail.mentions
    cdef const unsigned long long *authors = rows_of(author_column)
    cdef const unsigned long long *mentioned = rows_of(mention_column)
    cdef Py_ssize_t end = up_to(authors, len(author_column), last_id), at = end, unread = 0, mentions = 0
    cdef Py_ssize_t start = max(up_to(authors, end, read_id), end - examined_max), row
    cdef uint64_t last_personal = 0, counted = 0, number, author
    cdef bint by_name

    while at > start and unread < unread_max:
        at -= 1
        author = authors[at] & NAME
        # Before there was the account, others may have posted under its name.
        if author == name and authors[at] >> NAME_BITS > account:
            last_personal = max(last_personal, authors[at] >> NAME_BITS)
        else:
            unread += author != SKIPPED
    if at == end:
        return 0, 0, 0, False

    row = up_to(mentioned, len(mention_column), last_id)
    while row > 0 and mentioned[row - 1] >> NAME_BITS >= authors[at] >> NAME_BITS:
        row -= 1
        number = mentioned[row] >> NAME_BITS
        by_name = mentioned[row] & NAME == name and number > account
        if not (by_name or (has_joined and mentioned[row] & NAME == EVERYONE)):
            continue
        if number > account and authors[at + up_to(authors + at + 1, end - at - 1, number)] & NAME == name:
            continue
        mentions += number != counted
        counted = number
        if by_name:
            last_personal = max(last_personal, number)
    return unread, mentions, last_personal, unread == unread_max or end - at == examined_max


def naming(tail, uint64_t read_id, uint64_t name):
    cdef array.array column = tail.mentions
    cdef const unsigned long long *rows = rows_of(column)
    cdef Py_ssize_t row
    return [
        rows[row] >> NAME_BITS
        for row in range(up_to(rows, len(column), read_id), len(column))
        if rows[row] & NAME == name or rows[row] & NAME == EVERYONE
    ]
