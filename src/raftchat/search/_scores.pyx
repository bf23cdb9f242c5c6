"""Scores conversations by the words in their passages: BM25F, with the first message and the replies as its fields.

The constants above `REPLIES` were chosen with `bench/bench_relevance.py`. Its threads have no rooms, files or
reactions, and all have ten replies, so the others are estimates. `_scores.pyi` describes the functions.
"""

cimport cython
from libc.math cimport exp2, pow
from libc.stdint cimport uint64_t
from libc.string cimport memset

from raftchat.search._passages cimport WORDS_MAX, Passage
from raftchat.search._terms cimport trailing_zeros

cdef double SATURATION = 1.2            # BM25's k1
cdef double LENGTH = 0.4                # BM25's b, for each text by itself
cdef double USUAL_WORDS = 40
cdef double SHORT_WORDS = 10            # A shorter text is no better for it.
cdef double VARIANT = 0.6               # of an occurrence of the word as it was typed
cdef double OPENING = 1.5               # further occurrences, for a word with which a conversation begins
cdef double REPLY = 0.5                 # of an occurrence in the first message
cdef double FIRST = 0.3                 # The first message is also scored alone.
cdef double NEAR = 0.4                  # of the weight of the more common of two neighbours
cdef double COVERAGE = 0.4              # the power of the share of the weight that a conversation has
cdef double REPLIES = 10                # More count less each: a long thread has many words by chance.
cdef double FILE = 1
cdef double FILE_WORDS = 400            # the usual length of a file's text
cdef double OWN_ROOM = 0.15
cdef double FRESH = 0.15
cdef double HALF_LIFE_MS = 90 * 24 * 3600 * 1000.0


def by_conversation(list passages not None):
    cdef Passage passage
    cdef dict found = {}
    for passage in passages:
        root = passage.thread or passage.id
        known = found.get(root)
        if known is None:
            found[root] = [passage]
        else:
            (<list>known).append(passage)
    return found


cpdef uint64_t words_in(list passages) except? 0:
    cdef Passage passage
    cdef uint64_t words = 0
    for passage in passages:
        if passage.counts:
            words |= passage.words
    return words


def frequencies(dict conversations not None):
    cdef Py_ssize_t counts[WORDS_MAX]
    cdef uint64_t left
    memset(counts, 0, sizeof(counts))
    for passages in conversations.values():
        left = words_in(passages)
        while left:
            counts[trailing_zeros(left)] += 1
            left &= left - 1
    return counts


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
    cdef uint64_t newest_ms
    cdef frozenset own_rooms

    def __init__(self, weights, uint64_t newest_ms, frozenset own_rooms not None):
        if len(weights) > WORDS_MAX:
            raise ValueError("too many words")
        for word, weight in enumerate(weights):
            self.weights[word] = weight
        self.total, self.newest_ms, self.own_rooms = sum(weights), newest_ms, own_rooms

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
        memset(first, 0, sizeof(first))
        memset(others, 0, sizeof(others))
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

    def candidates(self, conversations, uint64_t required):
        cdef list passages
        return [
            (-self.score(passages, len(passages) - 1), -root)
            for root, passages in conversations
            if not required & ~words_in(passages)
        ]
