"""The loop that counts an account's unread messages in the rows of a room's tail (`tails.py`)."""

from cpython cimport array
from libc.stdint cimport uint64_t

cdef enum:
    SKIPPED_ = 0
    EVERYONE_ = 1

SKIPPED = SKIPPED_
EVERYONE = EVERYONE_


cdef inline const unsigned long long *numbers(array.array column, Py_ssize_t size) except? NULL:
    if column.ob_descr.typecode != c'Q' or len(column) != size:
        raise ValueError("the columns of a tail do not fit")
    return column.data.as_ulonglongs


cdef inline Py_ssize_t up_to(const unsigned long long *ids, Py_ssize_t count, uint64_t number) noexcept nogil:
    """How many of the ascending IDs are at most `number`."""
    cdef Py_ssize_t low = 0, middle
    while low < count:
        middle = (low + count) // 2
        if ids[middle] <= number:
            low = middle + 1
        else:
            count = middle
    return low


def tally(
    tail, uint64_t read_id, uint64_t last_id, uint64_t name, uint64_t account, bint has_joined,
    Py_ssize_t unread_max, Py_ssize_t examined_max
):
    cdef array.array id_column = tail.ids, author_column = tail.authors
    cdef array.array mention_column = tail.mention_ids, mentioned_column = tail.mentioned
    if id_column is None or author_column is None or mention_column is None or mentioned_column is None:
        raise TypeError("the columns of a tail are arrays")
    cdef Py_ssize_t rows = len(id_column), mention_rows = len(mention_column)
    cdef const unsigned long long *ids = numbers(id_column, rows)
    cdef const unsigned long long *authors = numbers(author_column, rows)
    cdef const unsigned long long *mention_ids = numbers(mention_column, mention_rows)
    cdef const unsigned long long *mentioned = numbers(mentioned_column, mention_rows)
    cdef Py_ssize_t end = up_to(ids, rows, last_id), at = end, unread = 0, mentions = 0
    cdef Py_ssize_t start = max(up_to(ids, end, read_id), end - examined_max), row
    cdef uint64_t last_personal = 0, counted = 0, number, author
    cdef bint by_name

    while at > start and unread < unread_max:
        at -= 1
        author = authors[at]
        # Before there was the account, others may have posted under its name.
        if author == name and ids[at] > account:
            last_personal = max(last_personal, ids[at])
        else:
            unread += author != SKIPPED_
    if at == end:
        return 0, 0, 0, False

    row = up_to(mention_ids, mention_rows, last_id)
    while row > 0 and mention_ids[row - 1] >= ids[at]:
        row -= 1
        number = mention_ids[row]
        by_name = mentioned[row] == name and number > account
        if not (by_name or (has_joined and mentioned[row] == EVERYONE_)):
            continue
        if number > account and authors[at + up_to(ids + at + 1, end - at - 1, number)] == name:
            continue
        mentions += number != counted
        counted = number
        if by_name:
            last_personal = max(last_personal, number)
    return unread, mentions, last_personal, unread == unread_max or end - at == examined_max
