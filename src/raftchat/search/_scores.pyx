"""Scores conversations by the words in their passages: BM25F, with the first message and the replies as its fields.

The constants above `REPLIES` were chosen with `bench/bench_relevance.py`. Its threads have no rooms, files or
reactions, and all have ten replies, so the others are estimates. `_scores.pyi` describes the classes.
"""

cimport cython
from libc.math cimport exp2, pow
from libc.stdint cimport uint64_t
from libc.stdlib cimport free, malloc, qsort
from libc.string cimport memset

from raftchat.search._passages cimport WORDS_MAX, Passage
from raftchat.search._terms cimport trailing_zeros

cdef double SATURATION = 1.2            # BM25's k1
cdef double LENGTH = 0.4                # BM25's b, for each text by itself
cdef double USUAL_WORDS = 40
cdef double SHORT_WORDS = 10            # A shorter text counts as this long.
cdef double VARIANT = 0.6               # what a variant counts, if the typed word counts 1
cdef double OPENING = 1.5               # the occurrences that a word gains by beginning a conversation
cdef double REPLY = 0.5                 # what a word counts in a reply, if it counts 1 in the first message
cdef double FIRST = 0.3                 # the share of the first message's own score that is added
cdef double NEAR = 0.4                  # the share of the lighter word's weight that two neighbours add
cdef double COVERAGE = 0.4              # A score is multiplied by its share of all weights, to this power.
cdef double REPLIES = 10                # More replies count less each: a long thread has many words by chance.
cdef double FILE = 1
cdef double FILE_WORDS = 400            # the usual length of a file's text
cdef double OWN_ROOM = 0.15
cdef double FRESH = 0.15
cdef double HALF_LIFE_MS = 90 * 24 * 3600 * 1000.0


cdef struct Place:
    uint64_t root
    Py_ssize_t number                   # of a passage

cdef struct Candidate:
    double score
    uint64_t root


cpdef uint64_t words_in(list passages) except? 0:
    cdef Passage passage
    cdef uint64_t words = 0
    for passage in passages:
        if passage.counts:
            words |= passage.words
    return words


cdef inline double saturated(double count) noexcept:
    return count / (count + SATURATION)


cdef void add_occurrences(Passage passage, double factor, double usual_words, double *counts) noexcept:
    cdef uint64_t left = passage.words, opening = 0 if passage.thread or passage.is_file else passage.opening
    cdef double count
    cdef int word
    factor /= 1 - LENGTH + LENGTH * max(<double>passage.length, SHORT_WORDS) / usual_words
    while left:
        word = trailing_zeros(left)
        left &= left - 1
        count = passage.occurrences[word] + OPENING * (opening >> word & 1)
        counts[word] += count * factor * (1 if passage.as_typed >> word & 1 else VARIANT)


@cython.final
cdef class Scorer:
    cdef double weights[WORDS_MAX]
    cdef double total
    cdef size_t words
    cdef uint64_t newest_ms
    cdef frozenset own_rooms

    def __init__(self, weights, uint64_t newest_ms, frozenset own_rooms not None):
        if len(weights) > WORDS_MAX:
            raise ValueError("too many words")
        for word, weight in enumerate(weights):
            self.weights[word] = weight
        self.words, self.total, self.newest_ms, self.own_rooms = len(weights), sum(weights), newest_ms, own_rooms

    cpdef double weight_of(self, uint64_t words) noexcept:
        cdef double weight = 0
        while words:
            weight += self.weights[trailing_zeros(words)]
            words &= words - 1
        return weight

    cdef double of_text(self, list passages, Py_ssize_t replies) except -1:
        cdef double first[WORDS_MAX]
        cdef double others[WORDS_MAX]
        cdef double score = 0, of_reply = REPLY * min(1.0, REPLIES / max(1, replies))
        cdef uint64_t words = words_in(passages), left = words, near = 0
        cdef Passage passage
        cdef int word
        memset(first, 0, self.words * sizeof(double))
        memset(others, 0, self.words * sizeof(double))
        for passage in passages:
            if not passage.counts:
                continue
            near |= passage.near
            if passage.is_file:
                add_occurrences(passage, FILE, FILE_WORDS, others)
            elif passage.thread:
                add_occurrences(passage, of_reply, USUAL_WORDS, others)
            else:
                add_occurrences(passage, 1, USUAL_WORDS, first)
        while left:
            word = trailing_zeros(left)
            left &= left - 1
            score += self.weights[word] * (saturated(first[word] + others[word]) + FIRST * saturated(first[word]))
            if near >> word & 1:
                score += NEAR * min(self.weights[word], self.weights[word - 1])
        return score * pow(self.weight_of(words) / self.total, COVERAGE) if words else 0

    cpdef double score(self, list passages, Py_ssize_t replies) except -1:
        cdef Passage passage = None
        cdef uint64_t time_ms = 0
        if not passages:
            return 0
        for passage in passages:
            if passage.counts and passage.words and not passage.is_file:
                time_ms = max(time_ms, passage.time_ms)
        cdef double freshness = exp2(min(0.0, <double>time_ms - <double>self.newest_ms) / HALF_LIFE_MS)
        return self.of_text(passages, replies) * (1 + FRESH * freshness + OWN_ROOM * (passage.key in self.own_rooms))


cdef int by_root(const void *one, const void *other) noexcept nogil:
    cdef const Place *left = <const Place *>one
    cdef const Place *right = <const Place *>other
    return (left.root > right.root) - (left.root < right.root) if left.root != right.root else left.number - right.number


cdef int best_first(const void *one, const void *other) noexcept nogil:
    cdef const Candidate *left = <const Candidate *>one
    cdef const Candidate *right = <const Candidate *>other
    return 1 if (left.root < right.root if left.score == right.score else left.score < right.score) else -1


@cython.final
cdef class Conversations:
    cdef list passages                  # those of a conversation follow each other
    cdef Place *places
    cdef Py_ssize_t count
    cdef Py_ssize_t counts[WORDS_MAX]
    cdef readonly uint64_t newest_id, newest_ms
    cdef readonly set keys

    def __init__(self, list passages not None):
        cdef Passage passage
        cdef Py_ssize_t at
        self.keys, self.places = set(), <Place *>malloc((len(passages) + 1) * sizeof(Place))
        if self.places == NULL:
            raise MemoryError
        for at, passage in enumerate(passages):
            self.places[at] = Place(passage.thread or passage.id, at)
            self.newest_id, self.newest_ms = max(self.newest_id, passage.id), max(self.newest_ms, passage.time_ms)
            self.keys.add(passage.key)
        qsort(self.places, len(passages), sizeof(Place), by_root)
        self.passages = [passages[self.places[at].number] for at in range(len(passages))]
        self.count_words()

    def __dealloc__(self):
        free(self.places)

    cdef int count_words(self) except -1:
        cdef Py_ssize_t at = 0
        cdef uint64_t left
        while at < len(self.passages):
            passages = self.starting_at(at)
            at += len(passages)
            self.count += 1
            left = words_in(passages)
            while left:
                self.counts[trailing_zeros(left)] += 1
                left &= left - 1
        return 0

    cdef list starting_at(self, Py_ssize_t start):
        cdef Py_ssize_t stop = start + 1
        while stop < len(self.passages) and self.places[stop].root == self.places[start].root:
            stop += 1
        return self.passages[start:stop]

    def __len__(self):
        return self.count

    def frequencies(self):
        return self.counts

    def of(self, uint64_t root):
        cdef Py_ssize_t low = 0, high = len(self.passages), middle
        while low < high:
            middle = (low + high) // 2
            low, high = (middle + 1, high) if self.places[middle].root < root else (low, middle)
        if low == len(self.passages) or self.places[low].root != root:
            raise KeyError(root)
        return self.starting_at(low)

    def ordered(self, Scorer scorer not None, uint64_t required):
        cdef Candidate *candidates = <Candidate *>malloc((self.count + 1) * sizeof(Candidate))
        cdef Py_ssize_t at = 0, count = 0
        if candidates == NULL:
            raise MemoryError
        try:
            while at < len(self.passages):
                passages = self.starting_at(at)
                if not required & ~words_in(passages):
                    candidates[count] = Candidate(scorer.score(passages, len(passages) - 1), self.places[at].root)
                    count += 1
                at += len(passages)
            qsort(candidates, count, sizeof(Candidate), best_first)
            return [candidates[at].root for at in range(count)]
        finally:
            free(candidates)
