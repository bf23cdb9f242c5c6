"""Counts the words of a query in records, in one pass over the terms of each. `_passages.pyi` describes the classes.

Does not know whether a message still exists.
"""

cimport cython
from cpython.bytes cimport PyBytes_AS_STRING
from libc.stdint cimport uint16_t
from libc.stdlib cimport calloc, free, strtoull
from libc.string cimport memchr, memcmp, memcpy, memset

from raftchat.log.kept cimport KIND_FILE_TEXT_
from raftchat.log.record cimport (
    FINE, HEADER_BYTES, KIND_EDIT_, KIND_POST_, HashFunction, Record, hash_function, sizes_fault
)
from raftchat.search._match cimport Matcher, conditions_of
from raftchat.search._terms cimport read_terms

from raftchat.search.variants import JUDGED_MAX

cdef enum:
    OPENING_WORDS = 12
    NEAR_WORDS = 3
    WORDS_PER_COST = 32                 # A text uses 1 of a quota, and 1 more for so many words.
    FILE_COST = 100                     # A file uses this instead of the 1, because its message is read too.
    LANES_MAX = WORDS_MAX + 2
    PAIR_BITS = 12

cdef HashFunction hash_of = hash_function()

cdef struct Needle:
    const char *text
    size_t size
    uint32_t following                  # the next one whose two first bytes have the same hash, + 1
    uint32_t word
    int variants                        # its place in `judges`, or -1 for a pattern


cdef inline size_t pair_at(const char *text) noexcept:
    """Return a hash of two bytes."""
    cdef uint16_t pair
    memcpy(&pair, text, 2)
    return <uint32_t>(pair * 0x9E3779B1U) >> 32 - PAIR_BITS


@cython.final
@cython.no_gc
cdef class Passage:
    @property
    def root(self):
        return self.thread or self.id


@cython.final
cdef class Quotas:
    cdef uint64_t lanes[LANES_MAX]
    cdef Py_ssize_t left[LANES_MAX]
    cdef int count

    def __init__(self, dict quotas not None):
        if len(quotas) > LANES_MAX:
            raise ValueError("too many sets of words")
        for lane, quota in quotas.items():
            self.lanes[self.count], self.left[self.count] = lane, quota
            self.count += 1

    def open(self):
        return [self.lanes[at] for at in range(self.count)]

    cdef inline bint wants(self, uint64_t words) noexcept:
        cdef int at
        for at in range(self.count):
            if not self.lanes[at] & ~words:
                return True
        return False

    def take(self, list passages not None):
        cdef Passage passage
        cdef int at
        taken = []
        for passage in passages:
            if self.wants(passage.words):
                taken.append(passage)
            for at in range(self.count - 1, -1, -1):
                if not self.lanes[at] & ~passage.words:
                    self.left[at] -= (FILE_COST if passage.is_file else 1) + passage.length // WORDS_PER_COST
                    if self.left[at] <= 0:
                        self.count -= 1
                        self.lanes[at], self.left[at] = self.lanes[self.count], self.left[self.count]
        return taken


@cython.final
cdef class WordCounter(Matcher):
    cdef list words, exclusions, judges
    cdef dict floors
    cdef Quotas quotas
    cdef uint64_t combined              # the words that are wanted even without a quota
    cdef object wants_file              # None if messages are looked for
    cdef Passage passage                # the next to be filled
    cdef const char *author_term        # in the terms that were read last
    cdef Needle *needles
    cdef uint32_t needle_count
    # By the hash of two bytes: the first needle that begins with them, + 1, and a bit for each third byte, modulo 32.
    cdef uint32_t first_needles[1 << PAIR_BITS]
    cdef uint32_t third_bytes[1 << PAIR_BITS]
    cdef uint32_t last_places[WORDS_MAX]
    cdef Py_ssize_t judged[WORDS_MAX]

    def __init__(self, words, filters, exclusions):
        if len(words) > WORDS_MAX:
            raise ValueError("too many words")
        Matcher.__init__(self, filters, 0, 0)
        self.with_words, self.words, self.exclusions, self.judges = True, list(words), conditions_of(exclusions), []
        self.floors, self.quotas = {}, Quotas({})
        count = sum([len(word.patterns) + sum([len(each.needles) for each in word.variants]) for word in self.words])
        self.needles = <Needle *>calloc(count + 1, sizeof(Needle))
        if self.needles == NULL:
            raise MemoryError
        for number, word in enumerate(self.words):
            for variants in word.variants:
                for needle in variants.needles:
                    self.add_needle(needle, number, len(self.judges))
                self.judges.append((variants.accepts, variants.max_bytes))
            # The last are tried first, which spares judging the typed form as a variant.
            for pattern in word.patterns:
                self.add_needle(pattern, number, -1)

    def __dealloc__(self):
        free(self.needles)

    cdef int add_needle(self, bytes text, uint32_t word, int variants) except -1:
        if len(text) < 2:
            raise ValueError("a pattern has at least two bytes")
        cdef size_t pair = pair_at(text)
        self.third_bytes[pair] |= 1U << (text[2] & 31) if len(text) > 2 else ~0U
        self.needles[self.needle_count] = Needle(text, len(text), self.first_needles[pair], word, variants)
        self.needle_count += 1
        self.first_needles[pair] = self.needle_count
        return 0

    def look_for(self, Quotas quotas not None, dict floors not None, ids, uint64_t combined, wants_file):
        self.quotas, self.floors, self.combined, self.wants_file = quotas, floors, combined, wants_file
        self.first_id, self.last_id = ids.start, ids.stop - 1

    def read(self, bytes record not None, uint64_t entry, uint64_t id, uint64_t time_ms):
        if sizes_fault(<const Record *>PyBytes_AS_STRING(record), len(record)) != FINE:
            raise ValueError("not a record")
        cdef const Record *given = <const Record *>PyBytes_AS_STRING(record)
        self.count_words(given)
        cdef Passage passage = self.finish(given, record[HEADER_BYTES:HEADER_BYTES + given.key_size])
        passage.entry, passage.id, passage.time_ms = entry, id, time_ms
        return passage

    cdef int examine(self, const Record *record, list hits) except -1:
        cdef bint is_post = record.kind == KIND_POST_ and self.first_id <= record.index <= self.last_id
        cdef bint of_files = self.wants_file is not None
        if not (record.kind == KIND_FILE_TEXT_ if of_files else is_post or record.kind == KIND_EDIT_):
            return 0
        key = (<const char *>record + HEADER_BYTES)[:record.key_size]
        floor = self.floors.get(key)
        if floor is not None and record.index >= <uint64_t>floor and (not of_files or self.wants_file(record.index)):
            self.count_words(record)
            if self.passage.words & self.combined or self.quotas.wants(self.passage.words):
                passage = self.finish(record, key)
                if passage.counts and not passage.is_excluded:
                    hits.append(passage)
        return 0

    cdef Passage finish(self, const Record *record, bytes key):
        """Complete the passage whose words were just counted, and hand it over."""
        cdef Passage passage = self.passage
        self.passage = None
        passage.key, passage.entry, passage.time_ms = key, record.index, record.time_ms
        passage.id = record.index if record.kind == KIND_POST_ else 0
        passage.author = self.author()
        passage.is_file = record.kind == KIND_FILE_TEXT_
        passage.counts = passage.is_file or self.satisfies(self.clauses)
        passage.is_excluded = not self.satisfies(self.exclusions)
        return passage

    cdef uint64_t author(self) noexcept:
        cdef const char *end = self.terms.data + self.terms.size
        cdef const char *start = self.author_term
        return 0 if start == NULL else hash_of(start, <const char *>memchr(start + 1, c' ', end - start - 1) - start)

    cdef int count_words(self, const Record *record) except -1:
        if not read_terms(&self.terms, record, True):
            raise MemoryError
        if self.passage is None or self.passage.words:
            self.passage = Passage.__new__(Passage)
        cdef const char *terms = self.terms.data
        cdef size_t at, pair
        cdef uint32_t place = 0
        cdef bint is_space, is_field
        self.passage.thread, self.author_term = 0, NULL
        memset(self.judged, 0, len(self.words) * sizeof(Py_ssize_t))
        for at in range(self.terms.size - 1):
            is_space = terms[at] == c' '
            is_field = is_space & (terms[at + 1] == c':')
            place += is_space ^ is_field
            if is_field:
                self.note_field(terms + at)
            pair = pair_at(terms + at)
            if self.third_bytes[pair] >> (terms[at + 2] & 31) & 1:
                self.try_needles(self.first_needles[pair], at, place)
        self.passage.length = place
        return 0

    cdef inline void note_field(self, const char *term) noexcept:
        if term[2] == c'u':
            self.author_term = term
        elif term[2] == c't' and c'0' <= term[3] <= c'9':
            self.passage.thread = strtoull(term + 3, NULL, 10)

    cdef int try_needles(self, uint32_t number, size_t at, uint32_t place) except -1:
        cdef const Needle *needle
        cdef const char *text = self.terms.data + at
        cdef size_t left = self.terms.size - at
        while number:
            needle = &self.needles[number - 1]
            number = needle.following
            if needle.size > left or text[needle.size - 1] != needle.text[needle.size - 1]:
                continue
            if memcmp(text, needle.text, needle.size):
                continue
            if needle.variants < 0:
                # A pattern without a last space is the beginning of a word.
                self.note(needle.word, place, text[needle.size - 1] == c' ' or text[needle.size] == c' ')
            elif not self.is_noted(needle.word, place) and self.is_variant(needle, at):
                self.note(needle.word, place, False)
        return 0

    cdef bint is_variant(self, const Needle *needle, size_t at) except -1:
        """Whether the word that has a needle at this offset is accepted."""
        cdef const char *start = self.terms.data + at + 1
        cdef const char *end = <const char *>memchr(start, c' ', self.terms.size - at - 1)
        accepts, max_bytes = <tuple>self.judges[needle.variants]
        cdef Py_ssize_t most = max_bytes
        while start[-1] != c' ' and end - start <= most:
            start -= 1
        if start[0] == c':' or end - start > most or self.judged[needle.word] >= <Py_ssize_t>JUDGED_MAX:
            return False
        self.judged[needle.word] += 1
        return accepts(start[:end - start])

    cdef inline bint is_noted(self, uint32_t word, uint32_t place) noexcept:
        return self.passage.words >> word & 1 and self.last_places[word] == place

    cdef inline bint is_near(self, uint32_t word, uint32_t place) noexcept:
        return word < WORDS_MAX and self.passage.words >> word & 1 and 0 < place - self.last_places[word] <= NEAR_WORDS

    cdef void note(self, uint32_t word, uint32_t place, bint is_as_typed) noexcept:
        cdef Passage passage = self.passage
        if not self.is_noted(word, place) and passage.occurrences[word] < 255:
            passage.occurrences[word] += 1
        passage.as_typed |= <uint64_t>is_as_typed << word
        passage.opening |= <uint64_t>(place <= OPENING_WORDS) << word
        passage.near |= <uint64_t>self.is_near(word - 1, place) << word
        passage.near |= <uint64_t>self.is_near(word + 1, place) << word << 1
        passage.words |= 1ULL << word
        self.last_places[word] = place
