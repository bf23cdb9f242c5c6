"""The C fast path for posts: turns request bytes into a record, and a committed entry into the response.

It takes a post whose head is cached (`server/fast_path/request_head_cache.py`) and whose body is a JSON object of
Message and User without escapes or mentions. `PostCycle` handles the others in Python, and tests give the same streams
to both. Access rights are checked through callbacks.
"""

cimport cython
from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize, PyBytes_GET_SIZE
from cpython.unicode cimport PyUnicode_DecodeUTF8
from libc.stdint cimport uint64_t
from libc.string cimport memchr, memcmp, memcpy, memset

cdef extern from "string.h" nogil:
    void *memmem(const void *haystack, size_t size, const void *needle, size_t needle_size)

from raftchat.log.record cimport HEADER_BYTES, KIND_POST_, Record
from raftchat.server.services._fast_connection cimport FastConnection
from raftchat.server.services._fast_reads cimport PageHead

from raftchat.ipc.outcome import Posted

ALLOWED_MAX = 1024

cdef enum:
    AROUND_BYTES = 22                   # "User":"","Message":""
    AROUND_ID_BYTES = 21                # {"ID":,"PostedAt":""}
    DIGITS_MAX = 20                     # of 2⁶⁴ - 1
    POSTED_AT_MAX = 40
    TAIL_BYTES = 3 * DIGITS_MAX + 80 + POSTED_AT_MAX

cdef struct Text:
    const char *at
    size_t size
    bint is_ascii


cdef const char *_skip_space(const char *at, const char *end) noexcept nogil:
    while at < end and (at[0] == b" " or at[0] == b"\n" or at[0] == b"\r" or at[0] == b"\t"):
        at += 1
    return at


cdef const char *_string(const char *at, const char *end, Text *text) noexcept nogil:
    """Parse the JSON string at `at` and return its end. NULL if there is none, or it cannot be copied verbatim."""
    cdef unsigned char byte
    if at == end or at[0] != b'"':
        return NULL
    at += 1
    text.at = at
    text.is_ascii = True
    while at < end:
        byte = at[0]
        if byte == b'"':
            text.size = at - text.at
            return at + 1
        if byte < 0x20 or byte == b"\\":
            return NULL
        if byte >= 0x80:
            text.is_ascii = False
        at += 1
    return NULL


cdef bint _plain(const char *at, const char *end, Text *message, Text *user) noexcept nogil:
    """Whether this is a JSON object of Message and optionally User, each once. Without User, `user.at` is NULL."""
    cdef Text name
    cdef Text *value
    message.at = user.at = NULL
    at = _skip_space(at, end)
    if at == end or at[0] != b"{":
        return False
    while True:
        at = _string(_skip_space(at + 1, end), end, &name)
        if at == NULL:
            return False
        if name.size == 7 and memcmp(name.at, b"Message", 7) == 0:
            value = message
        elif name.size == 4 and memcmp(name.at, b"User", 4) == 0:
            value = user
        else:
            return False
        at = _skip_space(at, end)
        if value.at != NULL or at == end or at[0] != b":":
            return False
        at = _string(_skip_space(at + 1, end), end, value)
        if at == NULL:
            return False
        at = _skip_space(at, end)
        if at == end:
            return False
        if at[0] == b"}":
            return message.at != NULL and _skip_space(at + 1, end) == end
        if at[0] != b",":
            return False


cdef bint _is_valid_text(const Text *text, size_t size_max):
    """The rule of `check_text`."""
    cdef size_t at
    if not 0 < text.size <= size_max:
        return False
    if text.is_ascii:
        for at in range(text.size):
            if text.at[at] != b" ":
                return True
        return False
    try:
        return not PyUnicode_DecodeUTF8(text.at, text.size, NULL).isspace()
    except UnicodeDecodeError:
        return False


cdef bint _may_mention(const Text *text) noexcept nogil:
    """True wherever `mentions.may_mention` is. A mail address mentions nobody."""
    cdef const char *end = text.at + text.size
    cdef const char *at = <const char *>memchr(text.at, c"@", text.size)
    while at != NULL:
        if at == text.at or not (c"a" <= at[-1] <= c"z" or c"0" <= at[-1] <= c"9"):
            return True
        at = <const char *>memchr(at + 1, c"@", end - at - 1)
    return False


cdef inline char *_put(char *at, const char *data, size_t size) noexcept:
    memcpy(at, data, size)
    return at + size


cdef inline size_t _decimal(uint64_t number, char *at) noexcept:
    """Write the number at `at` and return its digit count."""
    cdef char digits[DIGITS_MAX]
    cdef size_t first = DIGITS_MAX
    while True:
        first -= 1
        digits[first] = <char>(48 + number % 10)
        number //= 10
        if number == 0:
            break
    memcpy(at, digits + first, DIGITS_MAX - first)
    return DIGITS_MAX - first


cdef bytes _record(bytes key, const Text *user, const Text *message):
    """The unstamped record of a post. Equal to `_log.pack` of `post_value`."""
    cdef size_t key_size = PyBytes_GET_SIZE(key)
    cdef size_t size = key_size + user.size + message.size + AROUND_BYTES
    cdef bytes packed = PyBytes_FromStringAndSize(NULL, HEADER_BYTES + ((size + 7) & ~<size_t>7))
    cdef char *at = PyBytes_AS_STRING(packed)
    cdef Record *record = <Record *>at
    memset(at, 0, HEADER_BYTES)
    record.body_size = size
    record.kind = KIND_POST_
    record.key_size = key_size
    at = _put(at + HEADER_BYTES, PyBytes_AS_STRING(key), key_size)
    at = _put(at, b'"User":"', 8)
    at = _put(at, user.at, user.size)
    at = _put(at, b'","Message":"', 13)
    at = _put(at, message.at, message.size)
    at = _put(at, b'"', 1)
    memset(at, 0, -size & 7)
    assert at + (-size & 7) == PyBytes_AS_STRING(packed) + PyBytes_GET_SIZE(packed)
    return packed


@cython.final
cdef class PostHead:
    """A cached request head of a post. Calling it with the protocol creates the request's `PostCycle`."""
    cdef readonly bytes segment         # raw path segment that names the room
    cdef readonly bint keep_alive
    cdef readonly object credential     # None for a guest
    cdef object make
    cdef bytes key                      # None if the room's name is invalid
    cdef bytes lines, answer            # header lines, and the start of the response built from them
    cdef dict allowed                   # name that guests may use here → count of applied commands at that check

    def __init__(self, bytes segment, bint keep_alive, credential, bytes key, make):
        self.segment = segment
        self.keep_alive = keep_alive
        self.credential = credential
        self.key = key
        self.make = make
        self.allowed = {}

    def __call__(self, protocol):
        return self.make(self.segment, self.keep_alive, self.credential, protocol)


@cython.final
@cython.freelist(64)
cdef class FastPost:
    """A post that `FastPosts` took. To the protocol it is a cycle. Calling it passes the outcome to `end`."""
    cdef readonly object message_event
    cdef public bint keep_alive
    cdef public bint disconnected
    cdef readonly bint response_started
    cdef readonly bint response_complete
    cdef PostHead head
    cdef FastConnection protocol
    cdef object end
    cdef double began_s

    more_body = False
    body = b""

    def __call__(self, outcome):
        self.response_started = self.response_complete = True
        if not self.disconnected:
            self.end(self.head, self.keep_alive, self.protocol, self.began_s, outcome)


@cython.final
cdef class Outbox:
    """The records of the next batch, and their callbacks."""
    cdef readonly list records, waiting
    cdef readonly size_t size_bytes
    cdef public size_t open_bytes       # up to this size, posts may be added without asking the link

    def __init__(self):
        self.records, self.waiting = [], []

    def __len__(self):
        return len(self.records)

    def add(self, bytes record not None, resolve):
        self.records.append(record)
        self.waiting.append(resolve)
        self.size_bytes += PyBytes_GET_SIZE(record)

    def empty(self):
        """Remove and return the records and their callbacks."""
        records, waiting = self.records, self.waiting
        self.records, self.waiting = [], []
        self.size_bytes = self.open_bytes = 0
        return records, waiting


@cython.final
cdef class FastPosts:
    """The fast path of one worker. `_fast_posts.pyi` describes the arguments."""
    cdef object find, link, identify, may_post, end, observe, clock_s, replica, message_event
    cdef Outbox outbox
    cdef size_t text_max
    cdef bytes created                  # header lines of every 201
    cdef object default_headers         # the source of `lines`; the server replaces it once a second
    cdef bytes lines

    def __init__(
        self, find, link, identify, may_post, end, observe, clock_s, replica, message_event, size_t text_max,
        bytes created
    ):
        self.find = find
        self.link = link
        self.outbox = link.outbox
        self.identify = identify
        self.may_post = may_post
        self.end = end
        self.observe = observe
        self.clock_s = clock_s
        self.replica = replica
        self.message_event = message_event
        self.text_max = text_max
        self.created = created

    def begin(self, FastConnection protocol not None, bytes data not None):
        """Handle `data` if it is exactly one request with a cached head. False: the caller must parse it."""
        cdef const char *start = PyBytes_AS_STRING(data)
        cdef const char *end
        cdef Py_ssize_t body_at
        cdef object cycle = protocol.cycle
        # No other request may be arriving or unanswered. A connection's first request is always parsed.
        if type(cycle) is FastPost:
            if not (<FastPost>cycle).response_complete:
                return False
        elif cycle is not None and not cycle.response_complete:
            return False
        if protocol.arriving_since_s is not None or protocol.flow.write_paused:
            return False
        end = <const char *>memmem(start, PyBytes_GET_SIZE(data), b"\r\n\r\n", 4)
        if end == NULL:
            return False
        body_at = end + 4 - start
        known = self.find(PyBytes_FromStringAndSize(start, body_at))
        if known is None:
            return False
        make, body_size_bytes = <tuple>known
        if <Py_ssize_t>body_size_bytes != PyBytes_GET_SIZE(data) - body_at:
            return False
        if type(make) is PageHead and (<PageHead>make).join(protocol):
            return True
        if type(make) is not PostHead or not self._take(protocol, <PostHead>make, data, body_at):
            # Skip the parser: its result is cached, and it would end in the same state, between two messages.
            protocol.cycle = cycle = make(protocol)
            cycle.body = data[body_at:]
            cycle.more_body = False
            cycle.run()
        return True

    cdef bint _take(self, FastConnection protocol, PostHead head, bytes data, Py_ssize_t body_at) except -1:
        """Propose the post in `data`. False: it needs a `PostCycle`, and nothing was done."""
        cdef const char *start = PyBytes_AS_STRING(data)
        cdef Text message, user
        cdef FastPost post
        cdef bytes name
        cdef object session = None, replica = self.replica
        cdef object commands
        if head.key is None or not head.keep_alive or not replica.caught_up:
            return False
        if not _plain(start + body_at, start + PyBytes_GET_SIZE(data), &message, &user):
            return False
        if not _is_valid_text(&message, self.text_max) or _may_mention(&message):
            return False
        if head.credential is not None:
            session = self.identify(head.credential)
            if session is None:
                return False
        if user.at == NULL:
            if session is None:
                return False
            name = session.account.name.encode()
            if b'"' in name or b"\\" in name:
                return False
            user.at = PyBytes_AS_STRING(name)
            user.size = PyBytes_GET_SIZE(name)
        else:
            name = PyBytes_FromStringAndSize(user.at, user.size)
        # Only commands change who may post where.
        commands = replica.state.commands
        if session is not None or head.allowed.get(name) != commands:
            if not self.may_post(session, head.key, name):
                return False
            if session is None:
                if len(head.allowed) >= ALLOWED_MAX:
                    head.allowed.clear()
                head.allowed[name] = commands
        post = FastPost.__new__(FastPost)
        post.message_event = self.message_event
        post.keep_alive = True
        post.head = head
        post.protocol = protocol
        post.end = self.end
        post.began_s = self.clock_s()
        protocol.cycle = post
        record = _record(head.key, &user, &message)
        if self.outbox.size_bytes < self.outbox.open_bytes:
            self.outbox.add(record, post)
        else:
            self.link.propose(record, post)
        return True

    def resolve_posts(self, list waiting, uint64_t index, bytes posted_at not None):
        """Answer the waiters of consecutive committed entries, starting at `index`."""
        assert PyBytes_GET_SIZE(posted_at) <= POSTED_AT_MAX
        cdef FastPost post = None
        cdef uint64_t applied_index = self.replica.state.applied_index
        cdef double now_s = self.clock_s()
        cdef list seconds = []
        cdef double loop_s = 0
        for resolve in waiting:
            if type(resolve) is FastPost and (<FastPost>resolve).keep_alive:
                post = <FastPost>resolve
                post.response_started = post.response_complete = True
                if not post.disconnected:
                    if not seconds:
                        loop_s = post.protocol.loop.time()
                        self._renew_lines(post.protocol)
                    seconds.append(now_s - post.began_s)
                    self._answer(post, index, posted_at, applied_index, loop_s)
            else:
                resolve(Posted(index, posted_at))
            index += 1
        if seconds:
            post.protocol.server_state.total_requests += len(seconds)
        self.observe(seconds)

    cdef _renew_lines(self, protocol):
        headers = protocol.server_state.default_headers
        if headers is not self.default_headers:
            self.default_headers = headers
            self.lines = protocol.default_lines + self.created

    cdef _answer(self, FastPost post, uint64_t index, bytes posted_at, uint64_t applied_index, double loop_s):
        cdef char tail[TAIL_BYTES]
        cdef char number[DIGITS_MAX]
        cdef size_t digits, prefix_size
        cdef char *at = tail
        cdef bytes answer
        cdef PostHead head = post.head
        if post.protocol.transport.is_closing():
            return
        if head.lines is not self.lines:
            head.lines = self.lines
            head.answer = b"HTTP/1.1 201 Created\r\n%blocation: /rooms/%b?around=" % (self.lines, head.segment)
        digits = _decimal(index, number)
        at = _put(at, number, digits)
        at = _put(at, b"&limit=1\r\nx-raft-index: ", 24)
        at += _decimal(applied_index, at)
        at = _put(at, b"\r\ncontent-length: ", 18)
        at += _decimal(AROUND_ID_BYTES + digits + PyBytes_GET_SIZE(posted_at), at)
        at = _put(at, b'\r\n\r\n{"ID":', 10)
        at = _put(at, number, digits)
        at = _put(at, b',"PostedAt":"', 13)
        at = _put(at, PyBytes_AS_STRING(posted_at), PyBytes_GET_SIZE(posted_at))
        at = _put(at, b'"}', 2)
        prefix_size = PyBytes_GET_SIZE(head.answer)
        answer = PyBytes_FromStringAndSize(NULL, prefix_size + (at - tail))
        _put(_put(PyBytes_AS_STRING(answer), PyBytes_AS_STRING(head.answer), prefix_size), tail, at - tail)
        post.protocol.answer(answer, loop_s)
