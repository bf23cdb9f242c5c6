"""The C fast path for posts: turns request bytes into a record, and a committed entry into the response.

It takes a post whose head has a cached shape (`_post_parser.pyx`), and for whose members beside the text Python has
given a `Permit`. So it knows no member but `Message` and `ReplyTo`, and no rights. `PostCycle` handles all other posts,
and `tests/sweeps/differential/` gives the same requests to both.

Python twins: `server/core/actions/posting.py`, `server/core/views/posted.py`,
`chat/messages/keys.py::forms_of`.
"""

cimport cython
from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize, PyBytes_GET_SIZE
from libc.stdint cimport uint64_t
from libc.string cimport memchr, memcpy, memset

from raftchat.log.record cimport HEADER_BYTES, KIND_POST_, Record, hash_function
from raftchat.server.drivers.fast_path._fast_connection cimport FastConnection
from raftchat.server.drivers.fast_path._fast_reads cimport PageHead
from raftchat.server.drivers.fast_path._post_parser cimport Head, Span, parse_body, parse_head, split_command, write_text
from raftchat.server.core.services.link._queues cimport Outbox

from raftchat.chat.messages.keys import bare, digest_of, other_form
from raftchat.ipc.outcome import Posted

cdef enum:
    PERMITS_MAX = 4096
    PARENTS_MAX = 4096
    DIGEST_BYTES = 16
    META_BYTES = 24
    AROUND_ID_BYTES = 21                # {"ID":,"PostedAt":""}
    DIGITS_MAX = 20                     # of 2⁶⁴ - 1
    POSTED_AT_MAX = 40
    TAIL_BYTES = 4 * DIGITS_MAX + 80 + POSTED_AT_MAX

cdef bytes NO_BYTES = b""


cdef inline char *_put(char *at, const char *data, size_t size) noexcept:
    memcpy(at, data, size)
    return at + size


cdef inline char *_put_bytes(char *at, bytes data) noexcept:
    return _put(at, PyBytes_AS_STRING(data), PyBytes_GET_SIZE(data))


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


cdef bytes _stored_digest(bytes owner, bytes key):
    """`digest_of(forms_of(owner, key)[0])`."""
    if not owner:
        return digest_of(key)
    return digest_of(owner + (bare(key) if PyBytes_AS_STRING(key)[0] == c'"' else key))


cdef bytes _other_digest(bytes owner, bytes key):
    """`digest_of(forms_of(owner, key)[1])`."""
    if owner:
        return digest_of(key)
    cdef size_t size = PyBytes_GET_SIZE(key)
    if memchr(PyBytes_AS_STRING(key), c'"', size) or memchr(PyBytes_AS_STRING(key), c"\\", size):
        return digest_of(other_form(key))
    cdef bytes quoted = PyBytes_FromStringAndSize(NULL, size + 2)
    _put(_put_bytes(_put(PyBytes_AS_STRING(quoted), b'"', 1), key), b'"', 1)
    return digest_of(quoted)


@cython.final
cdef class PostHead:
    """What all posts with one shape of head have in common."""
    cdef readonly bint keep_alive
    cdef readonly object credential
    cdef readonly object make
    cdef tuple created

    def __init__(self, bint keep_alive, credential, tuple created not None, make):
        self.keep_alive = keep_alive
        self.credential = credential
        self.created = created
        self.make = make


@cython.final
cdef class Permit:
    """The cached result of Python's checks, for all posts that differ only in text, idempotency key and `ReplyTo`."""
    cdef readonly object session
    cdef readonly bytes room
    cdef bytes principal, key_owner, reply_flags, value_start, hashed_start
    cdef double until_ms
    cdef bint must_catch_up, takes_mentions

    def __init__(
        self, session, bytes room not None, bytes value_start not None, bytes hashed_start not None, *,
        bytes principal not None, bytes key_owner not None, bytes reply_flags not None, double until_ms,
        bint must_catch_up, bint takes_mentions
    ):
        self.session = session
        self.room = room
        self.principal = principal
        self.key_owner = key_owner
        self.reply_flags = reply_flags
        self.value_start = value_start
        self.hashed_start = hashed_start
        self.until_ms = until_ms
        self.must_catch_up = must_catch_up
        self.takes_mentions = takes_mentions


@cython.final
@cython.freelist(64)
cdef class FastPost:
    """A post that `FastPosts` took. To the protocol it is a cycle. Calling it leaves the outcome to a `PostCycle`."""
    cdef readonly object message_event
    cdef public bint keep_alive
    cdef public bint disconnected
    cdef readonly bint response_started
    cdef readonly bint response_complete
    cdef PostHead head
    cdef Permit permit
    cdef FastConnection protocol
    cdef bytes segment, key             # `key` is None without one
    cdef bytes text                     # its first `text_size` bytes
    cdef size_t text_size
    cdef bint may_mention
    cdef uint64_t parent                # the ID in `ReplyTo`, or 0
    cdef bytes thread_members           # of a reply: `ReplyTo` and `Thread`
    cdef bytes value_start              # the permit's, after the members of a reply and the mentions
    cdef double began_s

    more_body = False
    body = b""

    def __call__(self, outcome):
        if not self.disconnected:
            value = b'%b%b"' % (self.value_start, self.text[:self.text_size])
            self.hand_over().end(self.permit.session, self.permit.room, value, self.began_s, outcome)
        self.finish()

    cdef object hand_over(self):
        """The `PostCycle` that takes this one's place."""
        cycle = self.head.make(self.segment, self.key, self.protocol)
        cycle.keep_alive = self.keep_alive
        cycle.disconnected = self.disconnected
        cycle.more_body = False
        if self.protocol.cycle is self:  # and not that of a request that came after it
            self.protocol.cycle = cycle
        return cycle

    cdef void finish(self) noexcept:
        self.response_started = self.response_complete = True
        self.text = NO_BYTES            # An idle connection keeps its last cycle.

    cdef char *put_value(self, char *at, bytes start) noexcept:
        return _put(_put(_put_bytes(at, start), PyBytes_AS_STRING(self.text), self.text_size), b'"', 1)

    cdef bytes record(self):
        """The unstamped record, as `actions.writing.propose` packs it."""
        cdef Permit permit = self.permit
        cdef size_t meta_size = (0 if self.key is None else META_BYTES) + PyBytes_GET_SIZE(permit.principal)
        cdef size_t room_size = PyBytes_GET_SIZE(permit.room)
        cdef size_t size = room_size + meta_size + PyBytes_GET_SIZE(self.value_start) + self.text_size + 1
        cdef bytes packed = PyBytes_FromStringAndSize(NULL, HEADER_BYTES + ((size + 7) & ~<size_t>7))
        cdef char *at = PyBytes_AS_STRING(packed)
        cdef Record *record = <Record *>at
        cdef uint64_t content
        memset(at, 0, HEADER_BYTES)
        record.body_size = size
        record.kind = KIND_POST_
        record.key_size = room_size
        record.meta_size = meta_size
        at = _put_bytes(at + HEADER_BYTES, permit.room)
        if self.key is not None:
            digest, content = _stored_digest(permit.key_owner, self.key), self.content_digest()
            at = _put(_put(at, PyBytes_AS_STRING(digest), DIGEST_BYTES), <const char *>&content, sizeof(content))
        at = self.put_value(_put_bytes(at, permit.principal), self.value_start)
        memset(at, 0, -size & 7)
        assert at + (-size & 7) == PyBytes_AS_STRING(packed) + PyBytes_GET_SIZE(packed)
        return packed

    cdef bytes other_digest(self):
        return NO_BYTES if self.key is None else _other_digest(self.permit.key_owner, self.key)

    cdef uint64_t content_digest(self) except? 0:
        """The second half of `meta_of`."""
        cdef size_t size = PyBytes_GET_SIZE(self.permit.hashed_start) + self.text_size + 1
        cdef bytes content = PyBytes_FromStringAndSize(NULL, size)
        self.put_value(PyBytes_AS_STRING(content), self.permit.hashed_start)
        return hash_function()(PyBytes_AS_STRING(content), size)


@cython.final
cdef class _CatchingUp:
    """A post that waits until the worker has caught up with the leader. It is called like a read."""
    cdef FastPosts posts
    cdef FastPost post
    cdef bytes skeleton, body
    cdef object session                 # the post's session when the request arrived

    def __call__(self, uint64_t index):
        cdef FastPost post = self.post
        replica = self.posts.replica
        if 0 < index <= replica.state.applied_index and not replica.failed and self._passes():
            self.posts.propose(post)
            return
        cycle = post.hand_over()
        cycle.body = self.body
        cycle.resume(self.session, index)
        post.finish()

    cdef int begin(self) except -1:
        """Start catching up, or propose a lone post at the leader at once.

        Such a post is appended only directly after the entries that it was checked against, so its checks are current.
        """
        cdef FastPost post = self.post
        link, replica = self.posts.link, self.posts.replica
        if link.may_propose_next and not replica.failed and self._passes():
            link.propose_next(post.record(), post, post.other_digest(), replica.state.applied_index, self)
        else:
            link.catch_up(self)
        return 0

    cdef bint _passes(self) except -1:
        cdef FastPost post = self.post
        try:
            if not self.posts.give_permit(post, self.skeleton):
                return False
            if post.may_mention:
                post.value_start = self.posts.mentions(post.permit.room, post.text[:post.text_size]) + post.value_start
            if post.parent:
                post.value_start = post.thread_members + post.permit.reply_flags + post.value_start
        except Exception:
            return False                # Here it would end the worker. The `PostCycle` meets it again and reports it.
        return True


@cython.final
cdef class FastPosts:
    """The fast path of one worker. `_fast_posts.pyi` describes the arguments."""
    cdef object find, link, replica, ask_permit, ask_thread, mentions, login_is_on, observe, clock_s, message_event
    cdef Outbox outbox
    cdef dict permits                   # (head, segment, skeleton) → Permit
    cdef set declined                   # (head, segment, skeleton) of the posts that got no permit
    cdef dict parents                   # (segment, parent) → the result of `ask_thread`
    cdef size_t head_max, key_max, body_max, text_max

    def __init__(
        self, *, find, link, replica, ask_permit, ask_thread, mentions, login_is_on, observe, clock_s, message_event,
        config, size_t body_max_bytes
    ):
        self.find = find
        self.link = link
        self.outbox = link.outbox
        self.replica = replica
        self.ask_permit = ask_permit
        self.ask_thread = ask_thread
        self.mentions = mentions
        self.login_is_on = login_is_on
        self.observe = observe
        self.clock_s = clock_s
        self.message_event = message_event
        self.permits, self.declined, self.parents = {}, set(), {}
        self.head_max = min(config.known_head_max_bytes, config.request_head_max_bytes)
        self.key_max = config.key_size_max_bytes
        self.body_max = body_max_bytes
        self.text_max = config.message_size_max_bytes

    @property
    def has_permits(self):
        return bool(self.permits)

    def forget_permits(self):
        self.permits.clear()
        self.parents.clear()

    def forget_declined(self):
        self.declined.clear()

    def begin(self, FastConnection protocol not None, bytes data not None):
        """Handle `data` if it is exactly one request with a cached head. False: the caller must parse it."""
        cdef Head head
        cdef object cycle = protocol.cycle
        # No other request may be arriving or unanswered. A connection's first request is always parsed.
        if type(cycle) is FastPost:
            if not (<FastPost>cycle).response_complete:
                return False
        elif cycle is not None and not cycle.response_complete:
            return False
        if protocol.arriving_since_s is not None or protocol.flow.write_paused:
            return False
        shape = parse_head(PyBytes_AS_STRING(data), PyBytes_GET_SIZE(data), &head)
        if shape is None:
            return self._begin_bodiless(protocol, data)
        known = self.find(shape)
        if known is None or head.size > self.head_max or head.key.size > self.key_max or head.body_size > self.body_max:
            return False
        if head.size == <size_t>PyBytes_GET_SIZE(data):
            protocol.held_head = data   # Many clients write the body separately.
            return True
        if head.size + head.body_size != <size_t>PyBytes_GET_SIZE(data):
            return False
        self._begin_post(protocol, <PostHead?>known, &head, data)
        return True

    cdef bint _begin_bodiless(self, FastConnection protocol, bytes data) except -1:
        if not data.endswith(b"\r\n\r\n") or <size_t>len(data) > self.head_max:
            return False
        make = self.find(data)
        if make is None:
            shape, path = split_command(data)
            known = self.find(shape)
            make = None if known is None else known.for_path(path)
        if make is None:
            return False
        if type(make) is not PageHead or not (<PageHead>make).join(protocol):
            _run(protocol, make(protocol), NO_BYTES)
        return True

    cdef int _begin_post(self, FastConnection protocol, PostHead known, const Head *head, bytes data) except -1:
        cdef FastPost post = FastPost.__new__(FastPost)
        cdef _CatchingUp waiter
        post.head = known
        post.segment = head.segment.at[:head.segment.size]
        post.key = None if head.key.at == NULL else head.key.at[:head.key.size]
        skeleton = self._check(post, PyBytes_AS_STRING(data) + head.size, head.body_size)
        if skeleton is None:
            return _run(protocol, known.make(post.segment, post.key, protocol), data[head.size:])
        post.message_event = self.message_event
        post.keep_alive = True
        post.protocol = protocol
        post.began_s = self.clock_s()
        protocol.cycle = post
        if not post.permit.must_catch_up and not post.may_mention:
            return self.propose(post)
        waiter = _CatchingUp.__new__(_CatchingUp)
        waiter.posts, waiter.post, waiter.skeleton, waiter.body = self, post, skeleton, data[head.size:]
        waiter.session = post.permit.session
        return waiter.begin()

    cdef bytes _check(self, FastPost post, const char *body, size_t size):
        """Give the post its text and permit, and return the body's skeleton. None: it needs a `PostCycle`."""
        cdef Span text
        cdef bytes skeleton = parse_body(body, size, &text, &post.parent)
        if skeleton is None or not post.head.keep_alive or not self.replica.caught_up:
            return None
        post.text = PyBytes_FromStringAndSize(NULL, text.size)
        cdef Py_ssize_t written = write_text(&text, self.text_max, PyBytes_AS_STRING(post.text), &post.may_mention)
        if written < 0:
            return None
        post.text_size = written
        return skeleton if self.give_permit(post, skeleton) else None

    cdef bint give_permit(self, FastPost post, bytes skeleton) except -1:
        if post.parent:
            post.thread_members = self.thread_members(post.segment, post.parent)
            if post.thread_members is None:
                return False
        post.permit = self.permit_for(post, skeleton)
        if post.permit is None or (post.may_mention and not post.permit.takes_mentions):
            return False
        post.value_start = post.permit.value_start
        return True

    cdef bytes thread_members(self, bytes segment, uint64_t parent):
        asked = segment, parent
        members = self.parents.get(asked)
        if members is None:
            members = self.ask_thread(segment, parent)
            if len(self.parents) >= PARENTS_MAX:
                self.parents.clear()
            if members is not None:
                self.parents[asked] = members
        return members

    cdef Permit permit_for(self, FastPost post, bytes skeleton):
        asked = post.head, post.segment, skeleton
        cdef Permit permit = self.permits.get(asked)
        if permit is not None and (permit.session is None or permit.until_ms > self.replica.log_time_ms):
            return permit
        if asked in self.declined:
            return None
        permit = self.ask_permit(post.head.credential, post.segment, skeleton, post.parent)
        if len(self.permits) + len(self.declined) >= PERMITS_MAX:
            self.permits.clear()
            self.declined.clear()
        if permit is None:
            self.declined.add(asked)
        else:
            self.permits[asked] = permit
        return permit

    cdef int propose(self, FastPost post) except -1:
        record, other = post.record(), post.other_digest()
        if self.outbox.size_bytes < self.outbox.open_bytes:
            self.outbox.add(record, post, other)
        else:
            self.link.propose(record, post, other)
        return 0

    def resolve_posts(self, list waiting, uint64_t index, bytes posted_at not None):
        """Answer the waiters of consecutive committed entries, starting at `index`."""
        assert PyBytes_GET_SIZE(posted_at) <= POSTED_AT_MAX
        cdef FastPost post = None
        cdef uint64_t applied_index = self.replica.state.applied_index
        cdef double now_s = self.clock_s()
        cdef list seconds = []
        cdef double loop_s = 0
        cdef bytes start = None
        cdef bint with_login = False
        removed = self.replica.state.removed_rooms or None
        for resolve in waiting:
            if type(resolve) is FastPost and _is_final(<FastPost>resolve, index, removed):
                post = <FastPost>resolve
                post.finish()
                if not post.disconnected:
                    if start is None:
                        loop_s = post.protocol.loop.time()
                        start = b"HTTP/1.1 201 Created\r\n" + post.protocol.default_lines
                        with_login = self.login_is_on()
                    seconds.append(now_s - post.began_s)
                    _answer(post, start, <bytes?>post.head.created[with_login], index, posted_at, applied_index, loop_s)
            else:
                resolve(Posted(index, posted_at))
            index += 1
        if seconds:
            post.protocol.server_state.total_requests += len(seconds)
        self.observe(seconds)


cdef int _run(FastConnection protocol, cycle, bytes body) except -1:
    """Skip the parser: its result is cached, and it would end in the same state, between two messages."""
    protocol.cycle = cycle
    cycle.body = body
    cycle.more_body = False
    cycle.run()
    return 0


cdef bint _is_final(FastPost post, uint64_t index, removed) except -1:
    """Whether `_answer` is all that is left to do for a committed post. See `actions.posting.is_final`."""
    return post.keep_alive and (post.key is None or removed is None or not removed.had(post.permit.room, index))


cdef int _answer(
    FastPost post, bytes start, bytes lines, uint64_t index, bytes posted_at, uint64_t applied_index, double loop_s
) except -1:
    cdef char tail[TAIL_BYTES]
    cdef char number[DIGITS_MAX]
    cdef size_t digits = _decimal(index, number), size
    cdef char *at = tail
    cdef bytes answer
    if post.protocol.transport.is_closing():
        return 0
    at = _put(at, b"?around=", 8)
    at = _put(at, number, digits)
    at = _put(at, b"&limit=1\r\nx-raft-index: ", 24)
    at += _decimal(applied_index, at)
    at = _put(at, b"\r\ncontent-length: ", 18)
    at += _decimal(AROUND_ID_BYTES + digits + PyBytes_GET_SIZE(posted_at), at)
    at = _put(at, b'\r\n\r\n{"ID":', 10)
    at = _put(at, number, digits)
    at = _put(at, b',"PostedAt":"', 13)
    at = _put_bytes(at, posted_at)
    at = _put(at, b'"}', 2)
    size = at - tail
    answer = PyBytes_FromStringAndSize(NULL, len(start) + len(lines) + 17 + len(post.segment) + size)
    at = _put_bytes(_put_bytes(PyBytes_AS_STRING(answer), start), lines)
    _put(_put_bytes(_put(at, b"location: /rooms/", 17), post.segment), tail, size)
    return post.protocol.answer(answer, loop_s)
