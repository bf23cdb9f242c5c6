"""The C fast path for linearizable reads: identical requests in one round share one rendered response.

It takes a read whose head is cached (`request_head_cache.py`), so that the response depends only on
the head and the current state. `PageCycle` handles the others. Callbacks check the rights and render the page.

Python twin: `server/drivers/fast_path/pages.py`.
"""

cimport cython


@cython.final
cdef class PageHead:
    """A cached request head of a read. Calling it with the protocol creates the request's `PageCycle`."""

    def __init__(self, make, may_ask, answer, link, message_event):
        self.make = make
        self.may_ask = may_ask
        self.answer = answer
        self.link = link
        self.waiting = link.waiting
        self.message_event = message_event

    def __call__(self, protocol):
        return self.make(protocol)

    cdef bint join(self, FastConnection protocol) except -1:
        """Add a complete request to the next round. False: it needs a `PageCycle`, and nothing was done."""
        cdef FastRead read
        if self.may_ask is not None and not self.may_ask():
            return False
        read = FastRead.__new__(FastRead)
        read.message_event = self.message_event
        read.keep_alive = True
        read.head = self
        read.protocol = protocol
        protocol.cycle = read
        if self.waiting.deadline_ms:
            self.waiting.reads.append((self.waiting.deadline_ms, read))
        else:
            self.link.read(read)
        return True

    cdef int answer_all(self, list asking, index) except -1:
        cdef FastRead read = asking[0]
        cdef double loop_s
        cdef size_t answered = 0
        answer = self.answer(read.protocol.default_lines, index, len(asking))
        if answer is None:
            for read in asking:
                read.fall_back(index)
            return 0
        server_state, loop_s = read.protocol.server_state, read.protocol.loop.time()
        for read in asking:
            if not read.protocol.transport.is_closing():
                read.response_started = read.response_complete = True
                read.protocol.answer(answer, loop_s)
                answered += 1
        server_state.total_requests += answered
        return 0


@cython.final
@cython.freelist(64)
cdef class FastRead:
    """One request that waits for its round: to the protocol, a cycle whose body has arrived."""
    cdef readonly object message_event
    cdef public bint keep_alive
    cdef public bint disconnected
    cdef readonly bint response_started
    cdef readonly bint response_complete
    cdef PageHead head
    cdef FastConnection protocol

    more_body = False
    body = b""

    def __call__(self, index):
        self.fall_back(index)

    cdef int fall_back(self, index) except -1:
        """Hand the request to a `PageCycle`, together with this round's index."""
        if self.disconnected:
            return 0
        cycle = self.head.make(self.protocol)
        cycle.keep_alive = self.keep_alive
        cycle.more_body = False
        cycle.read_index = index
        if self.protocol.cycle is self:  # and not that of a request that came after it
            self.protocol.cycle = cycle
        cycle.run()
        return 0


def resolve_reads(list reads not None, index):
    """Answer the reads of a round. `index` must be applied first; 0 means that no leader confirmed one."""
    cdef dict asking = {}
    for _, resolve in reads:
        if index and type(resolve) is FastRead and (<FastRead>resolve).keep_alive:
            if not (<FastRead>resolve).disconnected:
                asking.setdefault((<FastRead>resolve).head, []).append(resolve)
        else:
            resolve(index)
    for head, those in asking.items():
        (<PageHead>head).answer_all(those, index)
