"""Builds the tables of one run of a term index, and looks terms up in them (docs/dev/log-format.md, "Term index").

Does not know files or the run's header (`index_file.py`).
"""

cimport cython
from cpython.bytes cimport PyBytes_AS_STRING
from libc.stdint cimport uint8_t, uint32_t, uint64_t
from libc.stdlib cimport free, qsort
from libc.string cimport memchr, memcmp, memcpy, memset, strlen
from posix.mman cimport MAP_ANONYMOUS, MAP_FAILED, MAP_PRIVATE, PROT_READ, PROT_WRITE, mmap, munmap
from posix.resource cimport PRIO_PROCESS, getpriority, setpriority

from raftchat.log.kept cimport holds_text
from raftchat.log.record cimport (
    FINE, KIND_EDIT_, TOO_LARGE, Fault, HashFunction, Record, Salt, hash_function, reason_of, record_fault,
    record_size, salt_start
)
from raftchat.search._terms cimport EACH_BYTE, TOP_BITS, Terms, memmem, read_terms, trailing_zeros

import os
from collections import namedtuple

from raftchat.log.header import CorruptLog

cdef extern from "<pthread.h>" nogil:
    ctypedef unsigned long pthread_t
    int pthread_create(pthread_t *thread, const void *attributes, void *(*run)(void *) noexcept nogil, void *argument)
    int pthread_join(pthread_t thread, void **result)

cdef extern from * nogil:
    uint64_t byte_swapped "__builtin_bswap64"(uint64_t value)
    int leading_zeros "__builtin_clz"(unsigned int value)
    void prefetch "__builtin_prefetch"(const void *place)

cdef enum:
    KEY_MAX = 15
    KEY_KEPT = 12                       # bytes of a longer term; a hash of the term follows them
    BLOCK_TERMS = 128
    STEP = 8
    AHEAD = 32                          # terms whose cache misses overlap
    CACHED_TERMS = 1024                 # a table up to this size needs no prefetching
    RECORDS_MAX = 1 << 17
    # A run ends early at half of these two, which bounds the memory. The other half is enough for any one record.
    TERMS_MAX = 1 << 18
    POSTINGS_MAX = 1 << 21
    PILES = 1 << 16
    SLOT_BITS = 19
    SLOTS = 1 << SLOT_BITS
    BLOCKS_MAX = TERMS_MAX // BLOCK_TERMS
    STEPS_MAX = RECORDS_MAX // STEP
    BLOCKS_MAX_BYTES = 24 * TERMS_MAX + 3 * POSTINGS_MAX
    GRAM_BYTES = 4
    FILTER_BITS = 11                    # of a bit's number in a block's filter
    FILTER_BYTES = 1 << (FILTER_BITS - 3)
    ROOTS_MAX_BYTES = 16 + 16 * RECORDS_MAX
    CHECKSUM_BYTES = 8
    LONG_WORDS_BYTES = 1 << 22
    NOT_KEPT = LONG_WORDS_BYTES + 1
    JUDGED_MAX = 1000                   # words of a run that one look-up shows to Python; further ones are candidates
    OPENED_MAX = 64                     # blocks that one look-up keeps
    # Not the lowest priority: a killed process keeps its ports until each of its threads has run once more.
    NICE = 10

STEP_RECORDS = STEP
EXACT_TERM_MAX_BYTES = KEY_MAX - 1
Tables = namedtuple("Tables", "records last_index last_offset end directory steps blocks")

cdef HashFunction hash_of = hash_function()
cdef bytes PADDING = bytes(32)
cdef bytes ROOM_FIELD = b":r" + PADDING

cdef union Key:
    char text[16]                       # padded with zeros
    uint64_t halves[2]

cdef struct Term:
    Key key
    uint32_t count
    uint32_t last_record                # + 1

# Where the next posting of a term goes: bits in `blocks`.
cdef struct Cursor:
    uint32_t low_at
    uint32_t high_at
    uint32_t low_bits

cdef packed struct Block:
    char first_key[16]
    uint32_t end
    uint32_t checksum

cdef struct Build:
    const char *data
    size_t offset, end, last_offset
    Salt salt
    Fault fault
    bint no_memory
    Terms text
    uint32_t records, term_count, posting_count, block_count, blocks_bytes
    uint32_t slots[SLOTS]               # open addressing: number of a term + 1
    Term terms[TERMS_MAX]
    Cursor cursors[TERMS_MAX]
    uint32_t piles[PILES]
    Term *ordered[TERMS_MAX]
    uint32_t postings[POSTINGS_MAX]     # numbers of terms, record after record
    uint32_t posting_ends[RECORDS_MAX]
    uint32_t steps[STEPS_MAX]
    Block directory[BLOCKS_MAX]
    uint8_t blocks[BLOCKS_MAX_BYTES + BLOCKS_MAX * FILTER_BYTES + ROOTS_MAX_BYTES + 2 * CHECKSUM_BYTES]
    uint64_t thread                     # of the current record
    uint64_t first_index, last_index
    uint64_t skipped[RECORDS_MAX]       # the indexes between the first record and this one that have no record
    uint64_t distances[RECORDS_MAX]     # back to the first message of a record's conversation
    uint32_t long_words_bytes
    uint32_t long_word_at[TERMS_MAX]    # where a term's whole word is in `long_words`, + 1; or NOT_KEPT
    char long_words[LONG_WORDS_BYTES + 8]


class Damaged(Exception):
    pass


cdef inline Key key_of(const char *term, size_t size) noexcept nogil:
    """Reads 16 bytes, whatever the size."""
    cdef Key key
    memcpy(key.text, term, 16)
    if size < 8:
        key.halves[0] &= (1ULL << 8 * size) - 1
        key.halves[1] = 0
    elif size <= KEY_MAX:
        key.halves[1] &= (1ULL << 8 * (size - 8)) - 1
    else:
        key.halves[1] = <uint32_t>key.halves[1] | (hash_of(term, size) & 0xFFFFFF | 0x808080) << 32
    return key


# Postings are in Elias-Fano code. Their size follows from their number, so they can be skipped, and written in place.

cdef inline size_t low_bits(uint32_t count, uint32_t records) noexcept nogil:
    """The logarithm of `records // count`. A division would be the slowest part of a look-up."""
    cdef int shift = leading_zeros(count) - leading_zeros(records)
    return shift - (count << shift > records)


cdef inline size_t postings_bytes(uint32_t count, uint32_t records) noexcept nogil:
    cdef size_t low = low_bits(count, records)
    return (count * (low + 1) + ((records - 1) >> low) + 7) // 8


cdef inline void set_bits(uint8_t *bits, size_t at, uint32_t value) noexcept nogil:
    cdef uint32_t word
    memcpy(&word, bits + at // 8, 4)
    word |= value << (at % 8)
    memcpy(bits + at // 8, &word, 4)


# Each block has a Bloom filter of all four consecutive bytes in its words, for searches inside words. Its first bit
# is kept for ASCII. Otherwise a Latin part would by chance make candidates of all long words in a Cyrillic block.

cdef void add_grams(uint8_t *bits, const char *word, size_t size) noexcept nogil:
    cdef uint32_t gram
    cdef uint64_t hashed
    cdef size_t end, bit
    for end in range(GRAM_BYTES, size + 1):
        memcpy(&gram, word + end - GRAM_BYTES, GRAM_BYTES)
        bits[0] |= not gram & 0x80808080U
        hashed = gram * 0x9E3779B97F4A7C15ULL
        for _ in range(2):
            bit = hashed >> 64 - FILTER_BITS or 1
            bits[bit // 8] |= 1 << (bit % 8)
            hashed <<= FILTER_BITS


# Building

cdef inline uint64_t decimal(const char *at, const char *end) noexcept nogil:
    cdef uint64_t number = 0
    while at < end and c'0' <= at[0] <= c'9':
        number = 10 * number + at[0] - c'0'
        at += 1
    return number


cdef inline size_t slot_of(Key key) noexcept nogil:
    return (key.halves[0] + key.halves[1] * 0xC2B2AE3D27D4EB4FULL) * 0x9E3779B97F4A7C15ULL >> 64 - SLOT_BITS


cdef inline uint32_t number_of(Build *build, Key key, size_t slot) noexcept nogil:
    """The term's number. A new term is added."""
    cdef const Key *known
    while build.slots[slot]:
        known = &build.terms[build.slots[slot] - 1].key
        if known.halves[0] == key.halves[0] and known.halves[1] == key.halves[1]:
            return build.slots[slot] - 1
        slot = (slot + 1) % SLOTS
    build.terms[build.term_count].key = key
    build.term_count += 1
    build.slots[slot] = build.term_count
    return build.term_count - 1


cdef inline size_t term_size(const char *term) noexcept nogil:
    """The distance to the next space. May read seven bytes beyond it."""
    cdef uint64_t eight, spaces
    cdef size_t size = 0
    while True:
        memcpy(&eight, term + size, 8)
        eight ^= EACH_BYTE * c' '
        spaces = (eight - EACH_BYTE) & ~eight & TOP_BITS    # Its lowest bit marks the first byte that is now zero.
        if spaces:
            return size + <size_t>trailing_zeros(spaces) // 8
        size += 8


cdef void keep_long_word(Build *build, uint32_t number, const char *word) noexcept nogil:
    """Keep a word for the filter, because its key has only its start."""
    cdef size_t size = term_size(word) + 1, at = build.long_word_at[number]
    if not at and build.long_words_bytes + size <= LONG_WORDS_BYTES:
        memcpy(build.long_words + build.long_words_bytes, word, size)
        build.long_word_at[number] = build.long_words_bytes + 1
        build.long_words_bytes += size
    elif not at or at - 1 + size > LONG_WORDS_BYTES or memcmp(build.long_words + at - 1, word, size):
        build.long_word_at[number] = NOT_KEPT   # There is no space, or two words share the key.


cdef bint add_terms(Build *build) noexcept nogil:
    """The current record has the terms in `text`. False: there is no space for them."""
    cdef const char *at = build.text.data + 1
    cdef const char *end = build.text.data + build.text.size
    cdef Key keys[AHEAD]
    cdef uint32_t slots[AHEAD]
    cdef const char *long_words[AHEAD]
    cdef size_t count, position, size, postings = build.posting_count
    cdef uint32_t number, mark = build.records + 1
    cdef Term *term
    while at < end:
        if build.term_count + AHEAD > TERMS_MAX or postings + AHEAD > POSTINGS_MAX:
            return False
        count = 0
        while at < end and count < AHEAD:
            size = term_size(at)
            if at[0] == c':' and at[1] == c't':
                build.thread = decimal(at + 2, end) or build.thread
            if size > 1 or at[0] != c':':
                keys[count] = key_of(at, size)
                long_words[count] = at if size > KEY_MAX and at[0] != c':' else NULL
                slots[count] = slot_of(keys[count])
                prefetch(&build.slots[slots[count]])
                count += 1
            at += size + 1
        if build.term_count > CACHED_TERMS:
            for position in range(count):
                prefetch(&build.terms[max(1u, build.slots[slots[position]]) - 1])
        for position in range(count):
            number = number_of(build, keys[position], slots[position])
            if long_words[position] != NULL:
                keep_long_word(build, number, long_words[position])
            term = &build.terms[number]
            if term.last_record != mark:
                term.last_record = mark
                term.count += 1
                build.postings[postings] = number
                postings += 1
    build.posting_count = postings
    return True


cdef uint64_t edited_id(const Record *edit) noexcept nogil:
    cdef const char *body = <const char *>(edit + 1)
    cdef const char *end = body + edit.body_size
    cdef const char *value = body + edit.key_size + edit.meta_size
    cdef const char *name = <const char *>memmem(value, end - value, b'"ID":', 5)
    return 0 if name == NULL else decimal(name + 5, end)


cdef void add_root(Build *build, const Record *record) noexcept nogil:
    """Note the record's index, and the first message of its conversation, for the table of roots."""
    cdef uint64_t root = build.thread or (edited_id(record) if record.kind == KIND_EDIT_ else 0)
    if not build.records:
        build.first_index = record.index
    build.skipped[build.records] = record.index - build.first_index - build.records
    build.distances[build.records] = record.index - root if 0 < root < record.index else 0
    build.thread, build.last_index = 0, record.index


cdef bint collect(Build *build) noexcept nogil:
    """Add the terms of the record at `offset`, and advance. False: see `fault` and `no_memory`."""
    cdef const Record *record = <const Record *>(build.data + build.offset)
    build.fault = record_fault(record, build.end - build.offset, &build.salt, 0, 0, 0)
    if build.fault != FINE:
        return False
    if holds_text(record.kind):
        if not read_terms(&build.text, record, True):
            build.no_memory = True
            return False
        if not add_terms(build):
            build.fault = TOO_LARGE
            return False
    add_root(build, record)
    if build.records % STEP == 0:
        build.steps[build.records // STEP] = build.offset >> 3
    build.posting_ends[build.records] = build.posting_count
    build.records += 1
    build.last_offset = build.offset
    build.offset += record_size(record)
    return True


cdef int compare(const void *one, const void *other) noexcept nogil:
    cdef const uint64_t *left = (<Term **>one)[0].key.halves
    cdef const uint64_t *right = (<Term **>other)[0].key.halves
    cdef int half = left[0] == right[0]
    cdef uint64_t first = byte_swapped(left[half]), second = byte_swapped(right[half])
    return (first > second) - (first < second)


cdef inline size_t pile_of(const Term *term) noexcept nogil:
    return byte_swapped(term.key.halves[0]) >> 48


cdef void sort_terms(Build *build) noexcept nogil:
    """First into piles by two bytes, which fit into the cache."""
    cdef size_t number, start = 0
    for number in range(build.term_count):
        build.piles[pile_of(&build.terms[number])] += 1
    for number in range(PILES):
        build.piles[number], start = start, start + build.piles[number]
    for number in range(build.term_count):
        build.ordered[build.piles[pile_of(&build.terms[number])]] = &build.terms[number]
        build.piles[pile_of(&build.terms[number])] += 1
    start = 0
    for number in range(PILES):
        if build.piles[number] > start:
            qsort(build.ordered + start, build.piles[number] - start, sizeof(Term *), compare)
            start = build.piles[number]


cdef void write_terms(Build *build) noexcept nogil:
    """Write the terms in order, each with space for its postings."""
    cdef size_t number, at = 0, shared, size, low
    cdef uint32_t count
    cdef Term *term
    sort_terms(build)
    for number in range(build.term_count):
        term = build.ordered[number]
        shared = 0
        if number % BLOCK_TERMS == 0:
            memcpy(build.directory[build.block_count].first_key, term.key.text, 16)
            build.block_count += 1
        else:
            while term.key.text[shared] == build.ordered[number - 1].key.text[shared]:
                shared += 1
        size = strlen(term.key.text) - shared
        build.blocks[at] = shared << 4 | size
        memcpy(build.blocks + at + 1, term.key.text + shared, size)
        at += 1 + size
        count = term.count
        while count:
            build.blocks[at] = (count & 127) | (128 if count > 127 else 0)
            count >>= 7
            at += 1
        low = low_bits(term.count, build.records)
        build.cursors[term - build.terms] = Cursor(8 * at, 8 * at + term.count * low, low)
        at += postings_bytes(term.count, build.records)
        build.directory[build.block_count - 1].end = at
    build.blocks_bytes = at


cdef void write_postings(Build *build) noexcept nogil:
    cdef size_t record, at = 0, end, high_at, number
    cdef Cursor *place
    cdef Cursor cursor
    for record in range(build.records):
        end = build.posting_ends[record]
        while at < end:
            prefetch(&build.cursors[build.postings[(at + AHEAD) % POSTINGS_MAX]])
            place = &build.cursors[build.postings[at]]
            cursor = place[0]
            place.low_at, place.high_at = cursor.low_at + cursor.low_bits, cursor.high_at + 1
            if cursor.low_bits:
                set_bits(build.blocks, cursor.low_at, record & ((1 << cursor.low_bits) - 1))
            high_at = cursor.high_at + (record >> cursor.low_bits)
            build.blocks[high_at // 8] |= 1 << (high_at % 8)
            at += 1
    at = 0
    for number in range(build.block_count):
        build.directory[number].checksum = <uint32_t>hash_of(build.blocks + at, build.directory[number].end - at)
        at = build.directory[number].end


cdef void finish_table(Build *build, size_t size) noexcept nogil:
    """Add a checksum to the `size` bytes that were written after the blocks, and count both among their bytes."""
    cdef uint64_t checksum = hash_of(build.blocks + build.blocks_bytes, size)
    memcpy(build.blocks + build.blocks_bytes + size, &checksum, CHECKSUM_BYTES)
    build.blocks_bytes += size + CHECKSUM_BYTES


cdef void write_filters(Build *build) noexcept nogil:
    cdef uint8_t *filters = build.blocks + build.blocks_bytes
    cdef uint8_t *bits
    cdef size_t number, at
    cdef Term *term
    for number in range(build.term_count):
        term, bits = build.ordered[number], filters + number // BLOCK_TERMS * FILTER_BYTES
        at = build.long_word_at[term - build.terms]
        if at == NOT_KEPT:
            memset(bits, 0xFF, FILTER_BYTES)
        elif at:
            add_grams(bits, build.long_words + at - 1, term_size(build.long_words + at - 1))
        elif term.key.text[0] != c':':
            add_grams(bits, term.key.text, strlen(term.key.text))
    finish_table(build, build.block_count * FILTER_BYTES)


cdef size_t write_column(uint8_t *to, const uint64_t *numbers, size_t count) noexcept nogil:
    """Write a width in bytes, and then the numbers in that width. Return the bytes that this takes."""
    cdef uint64_t bits = 0
    cdef size_t at, width = 0
    for at in range(count):
        bits |= numbers[at]
    while bits:
        bits >>= 8
        width += 1
    to[0] = width
    for at in range(count):
        memcpy(to + 1 + at * width, &numbers[at], 8)
    return 1 + count * width


cdef void write_roots(Build *build) noexcept nogil:
    cdef uint8_t *table = build.blocks + build.blocks_bytes
    cdef size_t size = sizeof(build.first_index)
    memcpy(table, &build.first_index, size)
    size += write_column(table + size, build.skipped, build.records)
    size += write_column(table + size, build.distances, build.records)
    finish_table(build, size)


cdef void *build_at_low_priority(void *argument) noexcept nogil:
    cdef Build *build = <Build *>argument
    setpriority(PRIO_PROCESS, 0, getpriority(PRIO_PROCESS, 0) + NICE)   # On Linux, of this thread only.
    while (
        build.offset < build.end and build.records < RECORDS_MAX and build.term_count < TERMS_MAX // 2
        and build.posting_count < POSTINGS_MAX // 2
    ):
        if not collect(build):
            return NULL
    write_terms(build)
    write_postings(build)
    write_filters(build)
    write_roots(build)
    return NULL


def build_tables(segment, size_t offset, size_t end):
    cdef const uint8_t[::1] data = segment.data
    cdef pthread_t thread
    cdef int error
    if not offset < end <= <size_t>data.shape[0]:
        raise ValueError("a run lies in its segment and has a record")
    # Unlike calloc, this takes only the pages that are used, and surely gives them back.
    cdef Build *build = <Build *>mmap(NULL, sizeof(Build), PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)
    if <void *>build == MAP_FAILED:
        raise MemoryError
    try:
        build.data, build.offset, build.end = <const char *>&data[0], offset, end
        salt_start(&build.salt, hash_of, segment.segment_id)
        # A thread of its own: a Python thread of low priority would keep the interpreter's lock while it is preempted.
        with nogil:
            error = pthread_create(&thread, NULL, build_at_low_priority, build)
            if not error:
                pthread_join(thread, NULL)
        if error:
            raise OSError(error, os.strerror(error))
        if build.no_memory:
            raise MemoryError
        if build.fault != FINE:
            raise CorruptLog(segment.path, build.offset, reason_of(build.fault))
        return Tables(
            build.records, build.last_index, build.last_offset, build.offset,
            (<char *>build.directory)[:build.block_count * sizeof(Block)],
            (<char *>build.steps)[:(build.records + STEP - 1) // STEP * sizeof(uint32_t)],
            (<char *>build.blocks)[:build.blocks_bytes],
        )
    finally:
        free(build.text.data)
        with nogil:
            munmap(build, sizeof(Build))


# Looking up

cdef size_t blocks_up_to(bytes directory, const char *key, size_t size) noexcept:
    """The number of blocks whose first key, cut to that size, is not above the key."""
    cdef const Block *blocks = <const Block *>PyBytes_AS_STRING(directory)
    cdef size_t low = 0, high = len(directory) // sizeof(Block), middle
    while low < high:
        middle = (low + high) // 2
        if memcmp(blocks[middle].first_key, key, size) <= 0:
            low = middle + 1
        else:
            high = middle
    return low


cdef bint intersect(uint8_t *bits, const uint8_t *others, size_t size) noexcept:
    """Clear the bits that the others lack. False: none is left."""
    cdef uint8_t left = 0
    cdef size_t at
    for at in range(size):
        bits[at] &= others[at]
        left |= bits[at]
    return left != 0


cdef void unite(uint8_t *bits, const uint8_t *others, size_t size) noexcept:
    cdef size_t at
    for at in range(size):
        bits[at] |= others[at]


cdef int mark_postings(const uint8_t *bits, uint32_t count, uint32_t records, uint8_t *found) except -1:
    cdef size_t low = low_bits(count, records), byte, at, number = 0, record
    cdef uint32_t word, left
    for byte in range(count * low // 8, postings_bytes(count, records)):
        left = bits[byte] & (0xFF << count * low % 8 if byte == count * low // 8 else 0xFF)
        while left:
            at = 8 * byte + trailing_zeros(left)
            left &= left - 1
            memcpy(&word, bits + number * low // 8, 4)
            record = (at - count * low - number) << low | (word >> (number * low % 8) & ((1 << low) - 1))
            if record >= records or number == count:
                raise Damaged("a posting lies outside its run")
            found[record // 8] |= 1 << (record % 8)
            number += 1
    return 0


# Walks through the terms of a block.
cdef struct Walk:
    const uint8_t *data
    size_t at, end
    char key[48]                        # padded with zeros
    size_t key_size
    uint32_t count
    const uint8_t *postings


cdef inline bint next_term(Walk *walk, uint32_t records) except -1:
    if walk.at >= walk.end:
        return False
    cdef size_t shared = walk.data[walk.at] >> 4, size = walk.data[walk.at] & 15
    cdef int shift
    memcpy(walk.key + shared, walk.data + walk.at + 1, 16)
    memset(walk.key + shared + size, 0, 16)
    walk.at += 1 + size
    walk.key_size, walk.count = shared + size, 0
    for shift in range(0, 21, 7):
        walk.count |= (walk.data[walk.at] & 127) << shift
        walk.at += 1
        if walk.data[walk.at - 1] < 128:
            break
    if not 0 < walk.count <= records or walk.at + postings_bytes(walk.count, records) > walk.end:
        raise Damaged("postings lie outside their block")
    walk.postings = walk.data + walk.at
    walk.at += postings_bytes(walk.count, records)
    return True


cdef inline int order_of(const char *one, const char *other, size_t size) noexcept:
    """Like `memcmp`, whose call costs more than these few bytes."""
    cdef size_t at
    for at in range(size):
        if one[at] != other[at]:
            return <uint8_t>one[at] - <uint8_t>other[at]
    return 0


cdef inline bint key_has(const Walk *walk, const char *part, size_t size) noexcept:
    cdef size_t end
    for end in range(size, walk.key_size + 1):
        if order_of(walk.key + end - size, part, size) == 0:
            return True
    return False


cdef bint may_correct(const char *key, size_t size, bint is_cut, bytes typo, size_t letter_bytes) noexcept:
    """Whether a key has the rest of a mistyped word, from two letters after their first difference on."""
    cdef const char *word = PyBytes_AS_STRING(typo)
    cdef size_t at = 0, end = len(typo)
    if is_cut:
        size, end = KEY_KEPT, min(end, KEY_KEPT - letter_bytes)
    elif size + letter_bytes < end:
        return False
    while at < end and at < size and key[at] == word[at]:
        at += 1
    at += 2 * letter_bytes
    return at >= end or memmem(key, size, word + at, end - at) != NULL


def sorted_keys(terms):
    cdef Key key
    cdef bytes padded
    keys = []
    for term in terms:
        padded = term + PADDING
        key = key_of(padded, len(term))
        keys.append(key.text[:sizeof(Key)])
    return b"".join(sorted(keys))


@cython.final
cdef class Lookup:
    cdef bytes directory, filters
    cdef object read
    cdef size_t start, size, block_count
    cdef uint32_t records
    cdef dict opened                    # the blocks that the current look-up has read, by their numbers

    def __init__(self, bytes directory not None, read, size_t start, size_t size, uint32_t records):
        if records > RECORDS_MAX:
            raise Damaged("a run has too many records")
        self.directory, self.read, self.start, self.size, self.records = directory, read, start, size, records
        self.block_count, self.opened = len(directory) // sizeof(Block), {}

    def having(self, patterns, variants):
        cdef bytearray found = self.no_records()
        self.opened.clear()
        for pattern in patterns:
            self.mark_pattern(pattern, found)
        for each in variants:
            self.mark_variants(each, found)
        return found

    def in_rooms(self, bytes keys not None):
        cdef bytearray found = self.no_records()
        cdef uint8_t *bits = found
        cdef size_t at
        self.opened.clear()
        # Each text has one room, so the postings of the smaller side are enough.
        if 2 * self.mark_rooms(keys, True, NULL) < self.records:
            self.mark_rooms(keys, True, bits)
        else:
            self.mark_rooms(keys, False, bits)
            for at in range(<size_t>len(found)):
                bits[at] = ~bits[at] & ((1 << min(8u, self.records - 8 * at)) - 1)
        return found

    def roots(self):
        cdef size_t start = self.start_of(self.block_count) + self.block_count * FILTER_BYTES + CHECKSUM_BYTES
        if start + CHECKSUM_BYTES > self.size:
            raise Damaged("a run has no table of roots")
        return self.table(start, self.size - start - CHECKSUM_BYTES)

    def verify(self):
        for number in range(self.block_count):
            self.opened.clear()
            self.mark_block(number, b"", 0, self.no_records())
        self.read_filters()
        self.roots()

    cdef bytearray no_records(self):
        return bytearray((self.records + 7) // 8)

    cdef inline size_t start_of(self, size_t block) noexcept:
        return (<const Block *>PyBytes_AS_STRING(self.directory))[block - 1].end if block else 0

    cdef bytes table(self, size_t start, size_t size):
        """Read and check a table that follows the blocks. The result ends with its checksum."""
        cdef bytes table = self.read(self.start + start, size + CHECKSUM_BYTES)
        if <size_t>len(table) == size + CHECKSUM_BYTES:
            if hash_of(<char *>table, size) == int.from_bytes(table[size:], "little"):
                return table
        raise Damaged("the checksum of a table does not match")

    cdef int read_filters(self) except -1:
        if self.filters is None:
            self.filters = self.table(self.start_of(self.block_count), self.block_count * FILTER_BYTES)
        return 0

    cdef int open_block(self, size_t number, Walk *walk) except -1:
        """Read and check a block, and start a walk, which may last until the next block is opened."""
        cdef const Block *listed = <const Block *>PyBytes_AS_STRING(self.directory) + number
        cdef size_t start = self.start_of(number), size = listed.end - start
        cdef bytes block = self.opened.get(number)
        if block is None:
            if not start < listed.end <= BLOCKS_MAX_BYTES:
                raise Damaged("a block lies outside its run")
            block = self.read(self.start + start, size)
            if <size_t>len(block) != size or <uint32_t>hash_of(<char *>block, size) != listed.checksum:
                raise Damaged("the checksum of a block does not match")
            if len(self.opened) == OPENED_MAX:
                self.opened.clear()
            self.opened[number] = block = block + PADDING   # So one check of the bounds is enough for a term.
        memset(walk, 0, sizeof(Walk))
        walk.data, walk.end = block, size
        return 0

    cdef object blocks_with(self, Key key, size_t compared):
        """The numbers of the blocks that may have a term whose first `compared` bytes are the key's."""
        cdef size_t first = max(1, blocks_up_to(self.directory, key.text, 16)) - 1
        return range(first, blocks_up_to(self.directory, key.text, compared))

    cdef list blocks_containing(self, bytes part):
        """The numbers of the blocks that may have a word with this part."""
        cdef uint8_t wanted[FILTER_BYTES]
        cdef uint8_t places[FILTER_BYTES]
        cdef size_t number, at, count = 0
        self.read_filters()
        cdef const uint8_t *bits = self.filters
        memset(wanted, 0, FILTER_BYTES)
        add_grams(wanted, part, len(part))
        for at in range(FILTER_BYTES):
            if wanted[at]:
                places[count] = at
                count += 1
        numbers = []
        for number in range(self.block_count):
            for at in range(count):
                if wanted[places[at]] & ~bits[number * FILTER_BYTES + places[at]]:
                    break
            else:
                numbers.append(number)
        return numbers

    cdef bint mark_block(self, size_t number, const char *key, size_t compared, bytearray found) except -1:
        """Mark the records of a block's terms whose first `compared` bytes are the key's. False: there is none."""
        cdef Walk walk
        cdef bint any_found = False
        cdef int order
        self.open_block(number, &walk)
        while next_term(&walk, self.records):
            order = order_of(walk.key, key, compared)
            if order > 0:
                break
            if order == 0:
                mark_postings(walk.postings, walk.count, self.records, found)
                any_found = True
        return any_found

    cdef bint mark_term(self, bytes term, bytearray found) except -1:
        """Mark the records with a term, or with its beginning if it does not end in a space. False: there is none."""
        cdef bint is_whole = term.endswith(b" "), any_found = False
        cdef size_t size = len(term) - 1 if is_whole else min(len(term), <Py_ssize_t>KEY_KEPT)
        cdef size_t compared = sizeof(Key) if is_whole else size
        cdef bytes padded = term + PADDING
        cdef Key key = key_of(padded, size)
        for number in self.blocks_with(key, compared):
            any_found |= self.mark_block(number, key.text, compared, found)
        return any_found

    cdef bint mark_pattern(self, bytes pattern, bytearray found) except -1:
        """Mark the records that have all terms of a pattern, in whatever order. False: there is none."""
        if pattern.find(b" ", 1, -1) < 0:
            return self.mark_term(pattern[1:], found)
        *words, prefix = pattern[1:].split(b" ")
        # Long words are rare, and end the work early.
        terms = sorted({word + b" " for word in words}, key=len, reverse=True) + ([prefix] if prefix else [])
        cdef bytearray left = None, having
        for term in terms:
            having = self.no_records()
            if not self.mark_term(term, having) or (left is not None and not intersect(having, left, len(left))):
                return False
            left = having
        unite(found, left, len(left))
        return True

    cdef int mark_variants(self, variants, bytearray found) except -1:
        cdef size_t compared, judged = 0, max_bytes = variants.max_bytes
        cdef bytes needle, part, padded, typo = variants.typo
        cdef bint is_cut
        cdef int order
        cdef Walk walk
        accepts = variants.accepts
        for needle in variants.needles:
            part = needle.lstrip(b" ")
            padded, compared = part + PADDING, min(len(part), <Py_ssize_t>KEY_KEPT) if part != needle else 0
            numbers = self.blocks_with(key_of(padded, compared), compared) if compared else self.blocks_containing(part)
            for number in numbers:
                self.open_block(number, &walk)
                while next_term(&walk, self.records):
                    order = order_of(walk.key, part, compared)
                    if order > 0:
                        break
                    if order or walk.key[0] == c':' or walk.key_size > max_bytes:
                        continue
                    is_cut = walk.key[KEY_MAX - 1] & 0x80
                    if typo and not may_correct(walk.key, walk.key_size, is_cut, typo, max_bytes - len(typo)):
                        continue
                    # A key that ends in a hash does not tell its word, so the records must.
                    if not is_cut:
                        if not key_has(&walk, part, len(part)):
                            continue
                        judged += 1
                        if judged <= JUDGED_MAX and not accepts(walk.key[:walk.key_size]):
                            continue
                    mark_postings(walk.postings, walk.count, self.records, found)
        return 0

    cdef Py_ssize_t mark_rooms(self, bytes keys, bint among_keys, uint8_t *found) except -1:
        """Count the records whose room is among the sorted keys, or else is not. Mark them unless `found` is NULL."""
        cdef const char *key = keys
        cdef const char *end = key + len(keys)
        cdef Py_ssize_t count = 0
        cdef Walk walk
        for number in self.blocks_with(key_of(ROOM_FIELD, 2), 2):
            self.open_block(number, &walk)
            while next_term(&walk, self.records):
                if order_of(walk.key, ROOM_FIELD, 2):
                    continue
                while key < end and order_of(key, walk.key, sizeof(Key)) < 0:
                    key += sizeof(Key)
                if among_keys == (key < end and memcmp(key, walk.key, sizeof(Key)) == 0):
                    count += walk.count
                    if found != NULL:
                        mark_postings(walk.postings, walk.count, self.records, found)
        return count
