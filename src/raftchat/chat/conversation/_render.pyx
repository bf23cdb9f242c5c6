"""Adds `Pinned`, `Replies`, `LastReplyID` and `Reactions` to rendered messages."""

from cpython.bytes cimport PyBytes_FromStringAndSize
from libc.stdint cimport uint64_t
from libc.stdlib cimport free, realloc
from libc.string cimport memchr, memcmp, memcpy

from raftchat.chat.conversation._rows cimport FIRST_EMOJI, PINNED, REPLY, Reader, Rows

cdef enum:
    EMOJI_MAX = 50

EMOJI_PER_MESSAGE_MAX = EMOJI_MAX

# The reactions of one message with one emoji.
cdef struct Group:
    uint64_t tag
    Py_ssize_t first                    # in the list of the message's accounts
    uint64_t count
    uint64_t oldest_stamp

cdef struct Output:
    char *data
    size_t size
    size_t capacity


cdef inline int _put(Output *output, const char *data, size_t size) except -1:
    cdef void *grown
    if output.size + size > output.capacity:
        output.capacity = 2 * (output.size + size) + 16384
        grown = realloc(output.data, output.capacity)
        if grown == NULL:
            raise MemoryError
        output.data = <char *>grown
    memcpy(output.data + output.size, data, size)
    output.size += size
    return 0


cdef inline int _add(Output *output, bytes text) except -1:
    return _put(output, text, len(text))


cdef int _add_number(Output *output, uint64_t value) except -1:
    cdef char digit = 48 + value % 10
    if value > 9:
        _add_number(output, value // 10)
    return _put(output, &digit, 1)


cdef const char *_end_of_message(const char *at, const char *end) noexcept:
    """Its closing brace. Strings have their quotation marks escaped, and no array in a message has objects with IDs."""
    while True:
        at = <const char *>memchr(at, c"}", end - at)
        if at == NULL or end - at == 2 or (end - at > 8 and memcmp(at, b'},{"ID":', 8) == 0):
            return at
        at += 1


cdef inline bint _is_of(Reader reader, uint64_t message) noexcept:
    return reader.has_row and reader.row.message == message


cdef int _add_pin_and_replies(Output *output, Reader reader, uint64_t message) except -1:
    cdef uint64_t replies = 0, last = 0
    while _is_of(reader, message) and reader.row.tag < FIRST_EMOJI:
        if reader.row.tag == PINNED:
            _add(output, b',"Pinned":true')
        elif reader.row.tag == REPLY:
            replies, last = replies + 1, reader.row.other
        reader.step()
    if replies:
        _add(output, b',"Replies":')
        _add_number(output, replies)
        _add(output, b',"LastReplyID":')
        _add_number(output, last)
    return 0


cdef int _group(Group *groups, list accounts, Reader reader, uint64_t message, set deleted) except -1:
    """Fill `groups`, the one with the oldest reaction first, and return their number."""
    cdef int count = 0, at
    cdef Group group
    while _is_of(reader, message) and count < EMOJI_MAX:
        group = Group(reader.row.tag, len(accounts), 0, <uint64_t>-1)
        while _is_of(reader, message) and reader.row.tag == group.tag:
            if not deleted or reader.row.other not in deleted:
                group.count += 1
                group.oldest_stamp = min(group.oldest_stamp, reader.row.stamp)
                accounts.append(reader.row.other)
            reader.step()
        if not group.count:
            continue
        at = count
        while at and groups[at - 1].oldest_stamp > group.oldest_stamp:
            groups[at] = groups[at - 1]
            at -= 1
        groups[at] = group
        count += 1
    return count


cdef int _add_reactions(Output *output, Reader reader, uint64_t message, dict emoji, name_of, set deleted) except -1:
    cdef Group groups[EMOJI_MAX]
    cdef list accounts = []
    cdef int at, count = _group(groups, accounts, reader, message, deleted)
    cdef Py_ssize_t user
    for at in range(count):
        _add(output, b']},{"Emoji":' if at else b',"Reactions":[{"Emoji":')
        _add(output, emoji[groups[at].tag])
        _add(output, b',"Count":')
        _add_number(output, groups[at].count)
        for user in range(<Py_ssize_t>groups[at].count):
            _add(output, b"," if user else b',"Users":[')
            _add(output, name_of(accounts[groups[at].first + user]))
    if count:
        _add(output, b"]}]")
    return 0


def decorated(bytes page not None, Rows rows not None, uint64_t room, dict emoji not None, name_of, set deleted not None):
    cdef const char *copied = page
    cdef const char *end = copied + len(page)
    cdef const char *at = copied        # before a message's opening brace
    cdef uint64_t message, previous = <uint64_t>-1
    cdef Reader reader = rows.reader()
    cdef Output output = Output(NULL, 0, 0)
    try:
        while end - at > 8:
            at += 7                     # [{"ID":
            message = 0
            while c"0" <= at[0] <= c"9":
                message = message * 10 + at[0] - 48
                at += 1
            at = _end_of_message(at, end)
            if at == NULL:
                raise ValueError("not a page of messages")
            # On a usual page, the reader already stands at the next message that has rows.
            if message <= previous or (reader.has_row and reader.row.message < message):
                reader.seek(room, message, 0, <uint64_t>-1)
            if _is_of(reader, message):
                _put(&output, copied, at - copied)
                copied = at
                _add_pin_and_replies(&output, reader, message)
                _add_reactions(&output, reader, message, emoji, name_of, deleted)
            previous = message
            at += 1
        if not output.size:
            return page
        _put(&output, copied, end - copied)
        return PyBytes_FromStringAndSize(output.data, output.size)
    finally:
        free(output.data)
