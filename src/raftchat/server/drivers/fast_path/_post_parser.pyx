"""Splits a post's request into what a client repeats, and what is new in each post. Does not know rights or records.

Only the new parts are checked here: room segment, body size, idempotency key, text and `ReplyTo`. The rest is returned as
bytes, which Python judges once: the *shape* of the head, and the *skeleton* of the body. Whatever is unusual is declined,
never refused. `tests/sweeps/differential/` compares these functions with the parsers that Python uses.
"""

from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize, PyBytes_GET_SIZE
from cpython.unicode cimport Py_UNICODE_ISSPACE
from libc.stdint cimport uint32_t, uint64_t
from libc.string cimport memchr, memcmp, memcpy

cdef enum:
    START_BYTES = 12                    # POST /rooms/
    LENGTH_DIGITS_MAX = 7
    ID_DIGITS_MAX = 18
    INVALID = 0x110000                  # no code point


# The head

cdef inline bint _is_visible(char byte) noexcept:
    return c"!" <= byte <= c"~"


cdef inline bint _is_field(const char *line, size_t size, const char *name, size_t name_size) noexcept:
    """Whether the line begins with `name`, which is in lower case. `strncasecmp` would depend on the locale."""
    cdef size_t at
    if size < name_size:
        return False
    for at in range(name_size):
        if line[at] != name[at] and not (c"A" <= line[at] <= c"Z" and line[at] + 32 == name[at]):
            return False
    return True


cdef bint _take_value(const char *at, const char *end, Span *value) noexcept:
    """Whether this is one space and visible characters, in a field that did not come before.

    Python twin: `server/core/http/idempotency.py::is_key`.
    """
    if value.at != NULL or end - at < 2 or at[0] != c" ":
        return False
    value[0] = Span(at + 1, end - at - 1)
    for byte in value.at[:value.size]:
        if not _is_visible(byte):
            return False
    return True


cdef uint64_t _positive_number(const Span *digits, size_t digits_max) noexcept:
    """0 if it is none, or not in its shortest form."""
    cdef uint64_t number = 0
    if not 0 < digits.size <= digits_max or digits.at[0] == c"0":
        return 0
    for byte in digits.at[:digits.size]:
        if not c"0" <= byte <= c"9":
            return 0
        number = 10 * number + (byte - c"0")
    return number


cdef bytes parse_head(const char *start, size_t size, Head *head):
    """The shape of a post's head, or None. It lacks the parts in `head` and the empty line, so it equals no head."""
    cdef char shape[HEAD_MAX_BYTES]
    cdef const char *end = start + min(size, <size_t>HEAD_MAX_BYTES)
    cdef const char *at
    cdef const char *line_end
    cdef size_t shape_size = 0, kept
    cdef Span length = Span(NULL, 0)
    if size < START_BYTES or memcmp(start, b"POST /rooms/", START_BYTES) != 0:
        return None
    head.segment.at = at = start + START_BYTES
    while at < end and _is_visible(at[0]) and at[0] not in b"/?#":
        at += 1
    head.segment.size = at - head.segment.at
    head.key = Span(NULL, 0)
    if at == end or at[0] != c" " or not head.segment.size:
        return None
    while True:
        line_end = <const char *>memchr(at, c"\r", end - at)
        if line_end == NULL or end - line_end < 2 or line_end[1] != c"\n":
            return None
        kept = line_end - at
        if not kept:
            break
        if shape_size and at[0] in b" \t":  # It would continue the value before.
            return None
        if _is_field(at, kept, b"content-length:", 15):
            kept = 15
            if not _take_value(at + kept, line_end, &length):
                return None
        elif _is_field(at, kept, b"idempotency-key:", 16):
            kept = 16
            if not _take_value(at + kept, line_end, &head.key):
                return None
        memcpy(shape + shape_size, at, kept)
        shape[shape_size + kept] = c"\r"
        shape_size += kept + 1
        at = line_end + 2
    head.size = at + 2 - start
    head.body_size = _positive_number(&length, LENGTH_DIGITS_MAX)
    return PyBytes_FromStringAndSize(shape, shape_size) if head.body_size else None


cpdef tuple split_command(bytes head):
    """The shape and the path of a head. The shape lacks the path and the last line end, so it equals no head."""
    cdef Py_ssize_t start = head.find(b" ") + 1, end = head.find(b" ", start)
    return head[:start] + head[end:-2], head[start:end]


# The body

cdef const char *_skip_space(const char *at, const char *end) noexcept:
    while at < end and at[0] in b" \n\r\t":
        at += 1
    return at


cdef const char *_skip_string(const char *at, const char *end, Span *inside) noexcept:
    """The end of the JSON string at `at`; NULL if there is none. What is `inside` is not checked."""
    if at == end or at[0] != c'"':
        return NULL
    inside.at = at = at + 1
    while at < end and at[0] != c'"':
        at += 2 if at[0] == c"\\" and end - at > 1 else 1
    inside.size = at - inside.at
    return at + 1 if at < end else NULL


cdef const char *_skip_value(const char *at, const char *end) noexcept:
    """The end of a string, or of a value without strings, commas and objects. NULL for other values."""
    cdef Span inside
    if at < end and at[0] == c'"':
        return _skip_string(at, end, &inside)
    while at < end and at[0] not in b',}"{':
        at += 1
    return at


cdef char *_copy_replacing(char *out, const char **at, const Span *part, char stand_in) noexcept:
    """Copy from `at` to the end of `part`, with one character in place of the part. Moves `at`; returns the new `out`."""
    cdef size_t size = part.at - at[0]
    memcpy(out, at[0], size)
    out[size] = stand_in
    at[0] = part.at + part.size
    return out + size + 1


cdef bytes parse_body(const char *start, size_t size, Span *text, uint64_t *parent):
    """The skeleton of a flat JSON object with one string `Message`, or None.

    The skeleton has `x` in place of the message, and 1 in place of the ID in `ReplyTo`. `text` is set to the message,
    and `parent` to that ID, or to 0 if there is no `ReplyTo`.
    """
    cdef char skeleton[SKELETON_MAX_BYTES]
    cdef char *out = skeleton
    cdef const char *end = start + size
    cdef const char *at = _skip_space(start, end)
    cdef Span name, digits = Span(NULL, 0)
    text.at, parent[0] = NULL, 0
    if at == end or at[0] != c"{":
        return None
    while True:
        at = _skip_string(_skip_space(at + 1, end), end, &name)
        # With escapes, the name could be a second Message.
        if at == NULL or memchr(name.at, c"\\", name.size) != NULL:
            return None
        at = _skip_space(at, end)
        if at == end or at[0] != c":":
            return None
        at = _skip_space(at + 1, end)
        if name.size == 7 and memcmp(name.at, b"Message", 7) == 0:
            at = _skip_string(at, end, text) if text.at == NULL else NULL
        elif name.size == 7 and memcmp(name.at, b"ReplyTo", 7) == 0:
            if parent[0]:
                return None
            digits.at = at
            while at < end and c"0" <= at[0] <= c"9":
                at += 1
            digits.size = at - digits.at
            parent[0] = _positive_number(&digits, ID_DIGITS_MAX)
            if not parent[0]:
                return None
        else:
            at = _skip_value(at, end)
        if at == NULL:
            return None
        at = _skip_space(at, end)
        if at == end or at[0] != c",":
            break
    if at == end or at[0] != c"}" or text.at == NULL or size - text.size >= SKELETON_MAX_BYTES:
        return None
    at = start
    if parent[0] and digits.at < text.at:
        out = _copy_replacing(out, &at, &digits, c"1")
    out = _copy_replacing(out, &at, text, c"x")
    if parent[0] and digits.at > text.at:
        out = _copy_replacing(out, &at, &digits, c"1")
    memcpy(out, at, end - at)
    return PyBytes_FromStringAndSize(skeleton, (out - skeleton) + (end - at))


# The text. Each reader returns a code point or INVALID, and moves `cursor` past it.

cdef uint32_t _read_hex(const unsigned char **cursor, const unsigned char *end) noexcept:
    """Of `\\uXXXX`."""
    cdef const unsigned char *at = cursor[0]
    cdef uint32_t code = 0
    cdef int place
    if end - at < 6 or at[0] != c"\\" or at[1] != c"u":
        return INVALID
    for place in range(2, 6):
        if c"0" <= at[place] <= c"9":
            code = code << 4 | (at[place] - c"0")
        elif c"a" <= at[place] | 32 <= c"f":
            code = code << 4 | ((at[place] | 32) - c"a" + 10)
        else:
            return INVALID
    cursor[0] += 6
    return code


cdef const char *SHORT_NAMES = b'"\\bfnrt/'
cdef const char *SHORT_CODES = b'"\\\b\f\n\r\t/'


cdef uint32_t _read_escape(const unsigned char **cursor, const unsigned char *end) noexcept:
    cdef const char *short_name
    cdef uint32_t code, low
    if end - cursor[0] < 2:
        return INVALID
    short_name = <const char *>memchr(SHORT_NAMES, cursor[0][1], 8)
    if short_name != NULL:
        cursor[0] += 2
        return SHORT_CODES[short_name - SHORT_NAMES]
    code = _read_hex(cursor, end)
    if not 0xD800 <= code <= 0xDFFF:
        return code
    low = _read_hex(cursor, end)
    if code > 0xDBFF or not 0xDC00 <= low <= 0xDFFF:
        return INVALID
    return 0x10000 + ((code - 0xD800) << 10) + (low - 0xDC00)


cdef inline int _utf8_size(uint32_t code) noexcept:
    return 1 if code < 0x80 else 2 if code < 0x800 else 3 if code < 0x10000 else 4


cdef uint32_t _read_utf8(const unsigned char **cursor, const unsigned char *end) noexcept:
    """Of a sequence of two to four bytes (RFC 3629)."""
    cdef const unsigned char *at = cursor[0]
    cdef int size = 2 if at[0] < 0xE0 else 3 if at[0] < 0xF0 else 4
    cdef uint32_t code = at[0] & (0x7F >> size)
    cdef int place
    if not 0xC0 <= at[0] <= 0xF4 or end - at < size:
        return INVALID
    for place in range(1, size):
        if at[place] & 0xC0 != 0x80:
            return INVALID
        code = code << 6 | (at[place] & 0x3F)
    cursor[0] += size
    return INVALID if _utf8_size(code) != size or 0xD800 <= code <= 0xDFFF or code > 0x10FFFF else code


cdef char *_write_character(uint32_t code, char *out) noexcept:
    """As orjson writes it, which is never longer than another spelling."""
    cdef const char *short_code = <const char *>memchr(SHORT_CODES, code, 7) if code < 0x80 else NULL
    cdef int size = _utf8_size(code), place
    if short_code != NULL:
        out[0], out[1] = c"\\", SHORT_NAMES[short_code - SHORT_CODES]
        return out + 2
    if code < 0x20:
        memcpy(out, b"\\u00", 4)
        out[4], out[5] = c"0" + (code >> 4), (<const char *>b"0123456789abcdef")[code & 15]
        return out + 6
    for place in range(size - 1, 0, -1):
        out[place] = <char>(0x80 | (code & 0x3F))
        code >>= 6
    out[0] = <char>(code if size == 1 else code | (0xF00 >> size))
    return out + size


cdef inline bint _silences_at(uint32_t before) noexcept:
    """A mail address mentions nobody, nor does an escaped or doubled `@`.

    Python twin: `chat/conversation/mentions.py::may_mention`.
    """
    return c"a" <= before | 32 <= c"z" or c"0" <= before <= c"9" or before == c"\\" or before == c"@"


cdef Py_ssize_t write_text(const Span *text, size_t size_max, char *out, bint *may_mention) noexcept:
    """Write the inside of a JSON string as `encode_post` does, and return its size, which is at most `text.size`.

    -1 if `check_text` would refuse it. `may_mention`: as the function of that name says.

    Python twins: `chat/text.py::check_text`, `chat/messages/message.py::encode_post`.
    """
    cdef const unsigned char *at = <const unsigned char *>text.at
    cdef const unsigned char *end = at + text.size
    cdef char *start = out
    cdef uint32_t code = 0, before
    cdef size_t size = 0
    cdef bint is_blank = True, follows_at = False
    may_mention[0] = False
    while at < end:
        before, code = code, at[0]
        if 0x20 <= code < 0x80 and code != c"\\":
            out[0] = <char>code
            out += 1
            at += 1
            size += 1
        else:
            code = _read_escape(&at, end) if code == c"\\" else _read_utf8(&at, end)
            if code == 0 or code == INVALID:
                return -1
            out = _write_character(code, out)
            size += _utf8_size(code)
        if (is_blank or follows_at) and not Py_UNICODE_ISSPACE(code):
            is_blank = False
            may_mention[0] |= follows_at
        follows_at = code == c"@" and not _silences_at(before)
    return -1 if is_blank or size > size_max else out - start


# For Python

def shape_of(bytes request not None):
    """The shape of the head of a post that begins `request`; None if it has none."""
    cdef Head head
    return parse_head(PyBytes_AS_STRING(request), PyBytes_GET_SIZE(request), &head)


def split_body(bytes body not None, size_t text_max_bytes):
    """Split a post's body, or return None if the fast path declines it.

    Returns the skeleton, the text as a record stores it, whether the text may have a mention, and `ReplyTo` or 0.
    """
    cdef uint64_t parent
    cdef Span text
    cdef bint may_mention
    cdef bytes skeleton = parse_body(PyBytes_AS_STRING(body), PyBytes_GET_SIZE(body), &text, &parent)
    if skeleton is None:
        return None
    cdef bytes written = PyBytes_FromStringAndSize(NULL, text.size)
    cdef Py_ssize_t size = write_text(&text, text_max_bytes, PyBytes_AS_STRING(written), &may_mention)
    return None if size < 0 else (skeleton, written[:size], may_mention, parent)
