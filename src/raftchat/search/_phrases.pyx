"""Finds which of many phrases a text has, in a time that does not depend on their number.

A text becomes one 64-bit hash for each word. A post is hashed straight from its JSON, because writing its folded text
first takes longer than the whole search. A Bloom filter knows each phrase, and each run of words that begins one, so
few hashes are looked up in Python. The loops avoid branches on word ends, which a processor cannot predict.
"""

cimport cython
from cpython cimport array
from libc.stdint cimport uint8_t, uint32_t, uint64_t

from raftchat.search._terms cimport memmem

import array

from raftchat.search._terms import words_of

cdef extern from * nogil:
    bint likely(bint condition)
    bint unlikely(bint condition)
    void prefetch "__builtin_prefetch"(const void *address)

cdef enum:
    BASE = 9                            # a word's hash is a polynomial in this, so that it can be built from parts
    CHARACTERS = 0x40000                # the planes above have no letters
    BIT_PATTERNS = 1024
    BLOCKS_MIN = 1024

# What a character does to the words around it.
cdef enum:
    UNKNOWN                             # it was not met yet
    LETTER                              # continues a word
    ALONE                               # is a word by itself, or only separates words
    SUFFIX                              # joins the word before it and ends that, as a Thai vowel sign does
    IRREGULAR                           # anything else, such as the two words of ½

cdef struct Character:
    uint64_t hashed                     # the hash of its folded bytes
    uint8_t size                        # their number
    uint8_t role

# The hashes of a text's words, while it is read.
cdef struct Words:
    uint64_t *hashes
    size_t count
    uint64_t current                    # the hash of the unfinished word; 0 between words

cdef Character KNOWN[CHARACTERS]
cdef uint64_t BYTE_HASH[256]
cdef uint64_t IN_WORD[256]              # all bits are set, unless the byte separates words
cdef uint64_t POWER[256]                # the powers of BASE
cdef uint64_t BITS[BIT_PATTERNS]        # the bits that a phrase can have in a block of the filter


cdef inline uint64_t mixed(uint64_t value) noexcept nogil:
    return (value ^ value >> 32) * 0x9E3779B97F4A7C15ULL


cdef int fill_tables() except -1:
    cdef int at, shift
    cdef bytes folded
    for at in range(256):
        folded = words_of(chr(at)).strip() if at < 128 else bytes([at])
        if folded:
            BYTE_HASH[at], IN_WORD[at] = mixed(mixed(mixed(folded[0]))), ~0ULL
        POWER[at] = POWER[at - 1] * BASE if at else 1
    for at in range(BIT_PATTERNS):
        for shift in range(40, 64, 6):
            BITS[at] |= 1ULL << (mixed(mixed(at + 1)) >> shift & 63)
    return 0


fill_tables()


# Hashing words

cdef int learn(uint32_t code) except -1:
    """Fill in a character of KNOWN by trying it in `words_of`, so that the rules of folding stay in one place."""
    cdef uint8_t byte
    cdef uint64_t hashed = 0
    text = " " if 0xD800 <= code < 0xE000 else chr(code)
    cdef bytes folded = words_of(text).strip()
    for byte in folded:
        hashed = hashed * BASE + BYTE_HASH[byte]
    roles = {
        (b"a" + folded + b"b", folded + b"c"): LETTER,
        (b"a" + folded, b"b" + folded, b"c"): SUFFIX,
        tuple(filter(None, (b"a", folded, b"b", folded, b"c"))): ALONE,
    }
    KNOWN[code] = Character(hashed, len(folded), roles.get(tuple(words_of(f"a{text}b {text}c").split()), IRREGULAR))
    return 0


cdef inline void end_word(Words *words) noexcept nogil:
    words.hashes[words.count] = words.current
    words.count += words.current != 0
    words.current = 0


cdef inline void add_byte(Words *words, uint8_t byte) noexcept nogil:
    """Add an ASCII character, or any byte of a text that is already folded."""
    cdef uint64_t in_word = IN_WORD[byte]
    words.hashes[words.count] = words.current
    words.count += words.current > in_word
    words.current = (words.current * BASE + BYTE_HASH[byte]) & in_word


cdef inline void add_character(Words *words, Character character) noexcept nogil:
    if character.role == ALONE:
        end_word(words)
    elif character.role == SUFFIX and words.count and not words.current:
        words.count -= 1
        words.current = words.hashes[words.count]
    words.current = words.current * POWER[character.size] + character.hashed
    if character.role != LETTER:
        end_word(words)


cdef Py_ssize_t hash_json(const uint8_t *at, const uint8_t *end, uint64_t *hashes) except -2:
    """Hash the words in JSON text, and return their number. Return -1 at a rare character that needs `words_of`."""
    cdef Words words = Words(hashes, 0, 0)
    cdef uint32_t code
    while at < end:
        code = at[0]
        if likely(code < 0x80 and code != c'\\'):
            add_byte(&words, code)
            at += 1
            continue
        if end - at < 2:
            return -1
        if code == c'\\':
            if at[1] == c'u':
                return -1
            code = c' '                 # No short escape stands for a letter.
            at += 2
        elif code < 0xE0:
            code = (code & 0x1F) << 6 | (at[1] & 0x3F)
            at += 2
        elif code < 0xF0 and end - at >= 3:
            code = (code & 0x0F) << 12 | (at[1] & 0x3F) << 6 | (at[2] & 0x3F)
            at += 3
        elif code == 0xF0 and end - at >= 4:
            code = (at[1] & 0x3F) << 12 | (at[2] & 0x3F) << 6 | (at[3] & 0x3F)
            at += 4
        else:
            return -1
        if unlikely(KNOWN[code].role == UNKNOWN):
            learn(code)
        if KNOWN[code].role == IRREGULAR:
            return -1
        add_character(&words, KNOWN[code])
    end_word(&words)
    return words.count


# Finding phrases

cdef inline uint64_t phrase_bits(uint64_t hashed) noexcept nogil:
    return BITS[hashed >> 54]


cdef inline uint64_t beginning_bits(uint64_t hashed) noexcept nogil:
    return phrase_bits(hashed) << 1 | phrase_bits(hashed) >> 63


@cython.final
cdef class Phrases:
    cdef dict known                     # tuples of phrases, by their hash
    cdef array.array blocks, scratch
    cdef size_t mask, marked

    def __cinit__(self):
        self.known, self.scratch = {}, array.array("Q")
        self.refill()

    cdef int refill(self) except -1:
        """Make a filter with room to grow. It no longer has the bits of discarded phrases."""
        cdef list phrases = [phrase for same in self.known.values() for phrase in same]
        cdef size_t size = BLOCKS_MIN, words = sum([self.hash_folded(phrase) for phrase in phrases])
        while size < words:
            size *= 2
        self.blocks, self.mask, self.marked = array.clone(array.array("Q"), size, True), size - 1, 0
        for phrase in phrases:
            self.hash_phrase(phrase, True)
        return 0

    cdef uint64_t *space_for(self, Py_ssize_t text_bytes) except NULL:
        """Return `scratch`, large enough for the hashes of a text and for the two lists of `search` behind them."""
        if len(self.scratch) < 3 * (text_bytes + 1):
            array.resize(self.scratch, 3 * (text_bytes + 1))
        return <uint64_t *>self.scratch.data.as_voidptr

    cdef Py_ssize_t hash_folded(self, bytes folded) except -1:
        """Hash the words of a result of `words_of` into `scratch`, and return their number."""
        cdef Words words = Words(self.space_for(len(folded)), 0, 0)
        cdef uint8_t byte
        for byte in folded:
            add_byte(&words, byte)
        end_word(&words)
        return words.count

    cdef object hash_phrase(self, bytes phrase, bint marks):
        """Return a phrase's hash. With `marks`, also enter the phrase and its beginnings into the filter."""
        cdef Py_ssize_t at, count = self.hash_folded(phrase)
        cdef uint64_t hashed = 0, bits
        for at in range(count):
            hashed = mixed(hashed + (<uint64_t *>self.scratch.data.as_voidptr)[at])
            if marks:
                bits = phrase_bits(hashed) if at == count - 1 else beginning_bits(hashed)
                self.blocks.data.as_ulonglongs[hashed >> 32 & self.mask] |= bits
                self.marked += 1
        return hashed

    def add(self, bytes phrase not None):
        hashed = self.hash_phrase(phrase, False)
        if phrase not in (same := self.known.get(hashed, ())):
            self.known[hashed] = (*same, phrase)
            self.hash_phrase(phrase, True)
            if self.marked > 2 * self.mask:
                self.refill()

    def discard(self, bytes phrase not None):
        hashed = self.hash_phrase(phrase, False)
        if others := [each for each in self.known.pop(hashed, ()) if each != phrase]:
            self.known[hashed] = tuple(others)

    cdef int search(self, size_t count, set found) except -1:
        """Add the phrases among the `count` words in `scratch` to `found`.

        Each round extends by one word all runs of words that may still become a phrase.
        """
        cdef uint64_t *words = <uint64_t *>self.scratch.data.as_voidptr
        cdef uint64_t *runs = words + count
        cdef uint64_t *next_words = runs + count
        cdef const unsigned long long *blocks = self.blocks.data.as_ulonglongs
        cdef size_t at, word, kept, left = count, mask = self.mask
        cdef uint64_t hashed, missing
        for at in range(count):
            runs[at], next_words[at] = 0, at
        while left:
            # Between two batches the filter leaves the cache. This loop lets all its reads wait together.
            for at in range(left):
                runs[at] = mixed(runs[at] + words[next_words[at]])
                prefetch(blocks + (runs[at] >> 32 & mask))
            kept = 0
            for at in range(left):
                hashed, word = runs[at], next_words[at]
                missing = ~blocks[hashed >> 32 & mask]
                if unlikely(not phrase_bits(hashed) & missing) and hashed in self.known:
                    found.update(self.known[hashed])
                runs[kept], next_words[kept] = hashed, word + 1
                kept += not beginning_bits(hashed) & missing
            left = kept - (kept > 0 and next_words[kept - 1] == count)
        return 0

    def find(self, bytes words not None):
        cdef set found = set()
        self.search(self.hash_folded(words), found)
        return found

    def candidates(self, entries):
        cdef bytes value, name = b'"Message":"'
        cdef const uint8_t *start
        cdef const uint8_t *text
        cdef Py_ssize_t count
        cdef set found = set()
        cdef list indexes = []
        for entry in entries:
            value = entry.value
            start = value
            text = <const uint8_t *>memmem(start, len(value), <const char *>name, len(name))
            if text == NULL:
                continue
            count = hash_json(text + len(name), start + len(value), self.space_for(len(value)))
            if count > 0:
                self.search(count, found)
            if found or count < 0:
                indexes.append(entry.index)
                found.clear()
        return indexes
