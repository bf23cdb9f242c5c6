"""Proposes the conversations of a whole history in which a query's words may come together, from the index alone.

The index knows which records may have a word, and the conversation of each record. It does not know whether a text
still exists, so a proposal is only an upper bound. `_proposals.pyi` describes the classes.
"""

cimport cython
from cpython.mem cimport PyMem_Calloc, PyMem_Free, PyMem_Realloc
from libc.stdint cimport uint8_t, uint32_t, uint64_t
from libc.string cimport memcpy, memset

from raftchat.search._passages cimport WORDS_MAX, Passage
from raftchat.search._terms cimport trailing_zeros

from raftchat.search._runs import Damaged

cdef enum:
    ID_BITS = 1 << 23
    CHECKSUM_BYTES = 8

cdef struct Column:
    const uint8_t *data
    size_t width
    uint64_t mask

# A run's table of roots (docs/dev/log-format.md, "Term index").
cdef struct Roots:
    uint64_t first_index
    Column skipped, distances

cdef struct Hit:
    uint64_t root, entry, words
    uint32_t previous                   # the hit before it in the same conversation, + 1

cdef struct Proposal:
    uint64_t root, words
    uint32_t weight                     # While hits are added, that of the best one.
    uint32_t last_hit                   # + 1


cdef Py_ssize_t read_column(Column *column, bytes table, size_t at, size_t records) except -1:
    """Point a column at its place in a table. Return where it ends."""
    cdef const uint8_t *data = table
    cdef size_t size = len(table)
    # A number is read as eight bytes, so the table's checksum must follow.
    if at >= size or data[at] > 8 or at + 1 + data[at] * records + CHECKSUM_BYTES > size:
        raise Damaged("the table of roots is too short")
    column[0] = Column(data + at + 1, data[at], ~0ULL >> 64 - 8 * data[at] if data[at] else 0)
    return at + 1 + column.width * records


cdef int read_roots(Roots *roots, bytes table, size_t records) except -1:
    read_column(&roots.distances, table, read_column(&roots.skipped, table, sizeof(uint64_t), records), records)
    memcpy(&roots.first_index, <const char *>table, sizeof(uint64_t))
    return 0


cdef inline uint64_t number_at(const Column *column, size_t record) noexcept:
    cdef uint64_t eight
    memcpy(&eight, column.data + record * column.width, 8)
    return eight & column.mask


cdef inline uint64_t index_at(const Roots *roots, size_t record) noexcept:
    return roots.first_index + record + number_at(&roots.skipped, record)


cdef inline uint64_t bits_at(const uint8_t *bits, size_t size, size_t at) noexcept:
    """Return the bits of eight bytes. Those after the end are zero."""
    cdef uint64_t eight = 0
    if at + 8 <= size:
        memcpy(&eight, bits + at, 8)
    else:
        memcpy(&eight, bits + at, size - at)
    return eight


cdef const uint8_t *sized(object bits, size_t size) except NULL:
    """Return the bytes of a set of a run's records."""
    if <size_t>len(bits) != size:
        raise ValueError("the sets of a run's records must have one size")
    return <const uint8_t *>bits


cdef void *resized(void *memory, size_t size) except NULL:
    memory = PyMem_Realloc(memory, max(size, 1))
    if memory == NULL:
        raise MemoryError
    return memory


@cython.final
cdef class ListedIds:
    cdef uint8_t *bits

    def __cinit__(self):
        self.bits = <uint8_t *>PyMem_Calloc(ID_BITS // 8, 1)
        if self.bits == NULL:
            raise MemoryError

    def __dealloc__(self):
        PyMem_Free(self.bits)

    def add(self, messages):
        cdef uint64_t id, count = 0
        for id, _ in messages:
            self.bits[id % ID_BITS // 8] |= 1 << id % 8
            count += 1
        return count

    cdef inline bint has(self, uint64_t id) noexcept:
        return self.bits[id % ID_BITS // 8] >> id % 8 & 1

    def in_run(self, bytes table not None, size_t records):
        cdef bytearray found = bytearray((records + 7) // 8)
        cdef uint8_t *bits = found
        cdef size_t record
        cdef uint64_t index
        cdef Roots roots
        read_roots(&roots, table, records)
        for record in range(records):
            index = index_at(&roots, record)
            bits[record // 8] |= (self.has(index) | self.has(index - number_at(&roots.distances, record))) << record % 8
        return found


def any_of(sets, bytes allowed not None):
    cdef size_t at, size = len(allowed)
    cdef bytearray found = bytearray(size)
    cdef uint8_t *bits = found
    cdef const uint8_t *wanted = allowed
    cdef const uint8_t *others
    for each in sets:
        others = sized(each, size)
        for at in range(size):
            bits[at] |= others[at] & wanted[at]
    return bytes(found)


cdef inline bint is_before(const Proposal *one, const Proposal *other) noexcept:
    return one.root > other.root if one.weight == other.weight else one.weight > other.weight


@cython.final
cdef class Proposals:
    cdef uint32_t weights[WORDS_MAX]
    cdef uint64_t required
    cdef readonly uint64_t words
    cdef Hit *hits
    cdef size_t capacity
    cdef readonly size_t hit_count
    cdef Hit *gathered                  # the hits of the proposals
    cdef Proposal *heap
    cdef size_t heap_size

    def __init__(self, dict weights not None, uint64_t required):
        cdef size_t word
        for word, weight in weights.items():
            if word >= WORDS_MAX:
                raise ValueError("too many words")
            self.weights[word] = weight
            self.words |= 1ULL << word
        self.required = required & self.words

    def __dealloc__(self):
        PyMem_Free(self.hits)
        PyMem_Free(self.gathered)
        PyMem_Free(self.heap)

    cpdef uint32_t weight_of(self, uint64_t words) noexcept:
        cdef uint32_t weight = 0
        while words:
            weight += self.weights[trailing_zeros(words)]
            words &= words - 1
        return weight

    cpdef bint is_combination(self, uint64_t words) noexcept:
        words &= self.words
        return words & (words - 1) and not self.required & ~words

    cdef inline int add_hit(self, uint64_t root, uint64_t entry, uint64_t words) except -1:
        if self.hit_count == self.capacity:
            self.hits = <Hit *>resized(self.hits, (2 * self.capacity + 1024) * sizeof(Hit))
            self.capacity = 2 * self.capacity + 1024
        self.hits[self.hit_count] = Hit(root, entry, words, 0)
        self.hit_count += 1
        return 0

    def add(self, list passages not None):
        cdef Passage passage
        for passage in passages:
            if passage.words & self.words:
                self.add_hit(passage.thread or passage.id, passage.entry, passage.words & self.words)

    def add_run(self, bytes table not None, size_t records, dict having not None, bytes allowed not None):
        cdef const uint8_t *sets[WORDS_MAX]
        cdef uint64_t words[64]         # of each of 64 records
        cdef uint64_t index, marked, left = self.words
        cdef size_t at, record, size = (records + 7) // 8
        cdef Roots roots
        read_roots(&roots, table, records)
        while left:
            sets[trailing_zeros(left)] = sized(<bytearray?>having[left & -left], size)
            left &= left - 1
        cdef const uint8_t *wanted = sized(allowed, size)
        memset(words, 0, sizeof(words))
        for at in range(0, size, 8):
            marked = self.spread(sets, size, at, bits_at(wanted, size, at), words)
            while marked and 8 * at + trailing_zeros(marked) < records:
                record = 8 * at + trailing_zeros(marked)
                index = index_at(&roots, record)
                self.add_hit(index - number_at(&roots.distances, record), index, words[record % 64])
                words[record % 64] = 0
                marked &= marked - 1

    cdef inline uint64_t spread(
        self, const uint8_t **sets, size_t size, size_t at, uint64_t allowed, uint64_t *words
    ) noexcept:
        """Fill in the words of the 64 records from byte `at` of the sets on. Return the records that have any."""
        cdef uint64_t bits, marked = 0, left = self.words
        while left:
            bits = bits_at(sets[trailing_zeros(left)], size, at) & allowed
            marked |= bits
            while bits:
                words[trailing_zeros(bits)] |= left & -left
                bits &= bits - 1
            left &= left - 1
        return marked

    def gather(self, uint64_t first_root, uint32_t least_weight):
        cdef size_t at, count = 0, kept = 0
        self.heap_size = 0
        self.gathered = <Hit *>resized(self.gathered, self.hit_count * sizeof(Hit))
        self.heap = <Proposal *>resized(self.heap, self.hit_count * sizeof(Proposal))
        for at in range(self.hit_count):
            if self.hits[at].root >= first_root:
                self.gathered[count] = self.hits[at]
                count += 1
            else:
                self.hits[kept] = self.hits[at]
                kept += 1
        self.hit_count = kept
        for at in range(self.group(count)):
            if self.is_combination(self.heap[at].words):
                self.heap[at].weight += self.weight_of(self.heap[at].words)
                if self.heap[at].weight >= least_weight:
                    self.heap[self.heap_size] = self.heap[at]
                    self.heap_size += 1
        for at in range(self.heap_size // 2, 0, -1):
            self.sift_down(at - 1)

    cdef Py_ssize_t group(self, size_t hit_count) except -1:
        """Fill `heap` with a proposal for each conversation of the gathered hits, unordered. Return their number."""
        cdef size_t at, slot, count = 0, slot_bits = 1
        cdef Hit *hit
        cdef Proposal *proposal
        while 1ULL << slot_bits < 2 * hit_count:
            slot_bits += 1
        cdef uint32_t *slots = <uint32_t *>PyMem_Calloc(1ULL << slot_bits, sizeof(uint32_t))
        if slots == NULL:
            raise MemoryError
        for at in range(hit_count):
            hit = &self.gathered[at]
            slot = hit.root * 0x9E3779B97F4A7C15ULL >> 64 - slot_bits
            while slots[slot] and self.heap[slots[slot] - 1].root != hit.root:
                slot = (slot + 1) & ((1ULL << slot_bits) - 1)
            if not slots[slot]:
                self.heap[count] = Proposal(hit.root, 0, 0, 0)
                count += 1
                slots[slot] = count
            proposal = &self.heap[slots[slot] - 1]
            proposal.words |= hit.words
            proposal.weight = max(proposal.weight, self.weight_of(hit.words))
            hit.previous, proposal.last_hit = proposal.last_hit, at + 1
        PyMem_Free(slots)
        return count

    cdef void sift_down(self, size_t at) noexcept:
        cdef size_t child = 2 * at + 1
        while child < self.heap_size:
            child += child + 1 < self.heap_size and is_before(&self.heap[child + 1], &self.heap[child])
            if not is_before(&self.heap[child], &self.heap[at]):
                return
            self.heap[at], self.heap[child] = self.heap[child], self.heap[at]
            at, child = child, 2 * child + 1

    def pop(self):
        if not self.heap_size:
            return None
        cdef Proposal best = self.heap[0]
        cdef uint32_t number = best.last_hit
        self.heap_size -= 1
        self.heap[0] = self.heap[self.heap_size]
        self.sift_down(0)
        hits = []
        while number:
            hits.append((self.gathered[number - 1].entry, self.gathered[number - 1].words))
            number = self.gathered[number - 1].previous
        hits.sort()
        return best.weight, best.root, hits
