"""Finds which of many phrases a text has, in a time that grows only with the text plus the phrases.

A text becomes one 64-bit hash for each word. A post is hashed straight from its JSON, because writing its folded text
first takes longer than the whole search. That loop avoids branches on word ends, which a processor cannot predict.

The hashes then run through an Aho-Corasick automaton, whose trie is a hash table of the runs of words that begin a
phrase. A Bloom filter of these runs keeps most words out of the automaton. A phrase's text is not kept, only its
label, so that the many forms of a keyword take no Python objects.
"""

cimport cython
from cpython cimport array
from libc.stdint cimport uint8_t, uint32_t, uint64_t
from libc.stdlib cimport calloc, free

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
    NODES_MIN = 1024
    NODES_PER_BLOCK = 4                 # A small filter stays in the cache.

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

# A run of words that begins a phrase, or is one.
cdef struct Node:
    uint64_t hashed
    uint64_t word                       # the hash of its last word
    uint64_t linked                     # the revision for which `fallback` and `match` hold
    uint64_t found                      # the number of the last search that reported it
    uint32_t parent
    uint32_t fallback                   # the longest other node that it ends with
    uint32_t match                      # the longest phrase that it is, or ends with; 0: none
    bint is_phrase

cdef Character KNOWN[CHARACTERS]
cdef uint64_t BYTE_HASH[256]
cdef uint64_t IN_WORD[256]              # all bits are set, unless the byte separates words
cdef uint64_t POWER[256]                # the powers of BASE
cdef uint64_t BITS[BIT_PATTERNS]        # the bits that a node can have in a block of the filter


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

cdef inline uint64_t bits_of(uint64_t hashed) noexcept nogil:
    return BITS[hashed >> 54]


cdef inline uint64_t word_bits(uint64_t hashed) noexcept nogil:
    """The further bits of a word that is a phrase by itself."""
    return bits_of(hashed) << 1 | bits_of(hashed) >> 63


@cython.final
cdef class Phrases:
    cdef list labels                    # for each node, a tuple of the labels that have it as a phrase
    cdef array.array blocks, slots, scratch
    cdef Node *nodes                    # the first is the root
    cdef size_t mask, block_mask, node_count
    cdef bint by_byte
    cdef uint64_t revision, searches

    def __cinit__(self, *, bint by_byte=False):
        self.labels, self.scratch, self.by_byte = [()], array.array("Q"), by_byte
        self.refill(0)

    def __dealloc__(self):
        free(self.nodes)

    cdef int refill(self, size_t wanted) except -1:
        """Make a trie and a filter with room for `wanted` more nodes. They no longer have the discarded phrases."""
        cdef array.array numbers = array.clone(array.array("I"), self.node_count + 1, True)
        cdef unsigned int *kept = numbers.data.as_uints  # by old number: first whether it stays, then its new number
        cdef Node *old = self.nodes
        cdef size_t at, size = NODES_MIN, old_count = self.node_count
        cdef list labels = [()]
        # A node comes after its parent.
        for at in reversed(range(1, old_count)):
            if kept[at] or old[at].is_phrase:
                kept[at] = kept[old[at].parent] = True
                wanted += 1
        labels += [self.labels[at] for at in range(1, old_count) if kept[at]]
        while size < wanted + wanted // 4 + 2:
            size *= 2
        blocks = array.clone(array.array("Q"), size // NODES_PER_BLOCK, True)
        slots = array.clone(array.array("I"), 2 * size, True)
        cdef Node *nodes = <Node *>calloc(size, sizeof(Node))
        if nodes == NULL:
            raise MemoryError
        self.nodes, self.blocks, self.slots, self.mask, self.node_count = nodes, blocks, slots, size - 1, 1
        self.block_mask, self.labels, kept[0] = len(blocks) - 1, labels, 0
        self.revision += 1
        for at in range(1, old_count):
            if kept[at]:
                kept[at] = self.child_of(kept[old[at].parent], old[at].word)
                if old[at].is_phrase:
                    self.end_phrase(kept[at])
        free(old)
        return 0

    cdef uint64_t *space_for(self, Py_ssize_t text_bytes) except NULL:
        """Return `scratch`, large enough for the hashes of a text and for `find_starts` behind them."""
        if len(self.scratch) < 2 * (text_bytes + 1):
            array.resize(self.scratch, 2 * (text_bytes + 1))
        return <uint64_t *>self.scratch.data.as_voidptr

    cdef Py_ssize_t hash_folded(self, bytes folded) except -1:
        """Hash the words of a result of `words_of`, or else each byte, into `scratch`. Return their number."""
        cdef Words words = Words(self.space_for(len(folded)), 0, 0)
        cdef uint8_t byte
        for byte in folded:
            if self.by_byte:
                words.current = mixed(mixed(byte + 1))
                end_word(&words)
            else:
                add_byte(&words, byte)
        end_word(&words)
        return words.count

    cdef uint64_t hash_run(self, size_t count) noexcept:
        """Return the hash of the `count` words in `scratch` together."""
        cdef uint64_t hashed = 0
        for at in range(count):
            hashed = mixed(hashed + self.scratch.data.as_ulonglongs[at])
        return hashed

    cdef inline uint32_t *slot_of(self, uint64_t hashed) noexcept:
        """Return the slot with the number of the node that has this hash, or the free slot for it."""
        cdef uint32_t *slots = <uint32_t *>self.slots.data.as_voidptr
        cdef size_t mask = 2 * self.mask + 1, at = hashed >> 24 & mask
        while slots[at] and self.nodes[slots[at]].hashed != hashed:
            at = (at + 1) & mask
        return slots + at

    cdef uint32_t child_of(self, uint32_t node, uint64_t word) noexcept:
        """Return the node for a node's words and this one. There must be room to add it."""
        cdef uint64_t hashed = mixed(self.nodes[node].hashed + word)
        cdef uint32_t *slot = self.slot_of(hashed)
        if not slot[0]:
            self.nodes[self.node_count] = Node(hashed, word, 0, 0, node, 0, 0, False)
            self.blocks.data.as_ulonglongs[hashed >> 32 & self.block_mask] |= bits_of(hashed)
            slot[0] = self.node_count
            self.node_count += 1
        return slot[0]

    cdef void end_phrase(self, uint32_t node) noexcept:
        cdef uint64_t hashed = self.nodes[node].hashed
        self.nodes[node].is_phrase = True
        if not self.nodes[node].parent:
            self.blocks.data.as_ulonglongs[hashed >> 32 & self.block_mask] |= word_bits(hashed)

    def add(self, label, phrases=None):
        cdef tuple alone = (label,), others
        cdef size_t at, count
        cdef uint32_t node
        self.revision += 1
        for phrase in alone if phrases is None else phrases:
            count, node = self.hash_folded(phrase), 0
            if self.node_count + count > self.mask:
                self.refill(count)
            for at in range(count):
                node = self.child_of(node, self.scratch.data.as_ulonglongs[at])
            while <size_t>len(self.labels) < self.node_count:
                self.labels.append(())
            others = self.labels[node]
            if node and label not in others:
                self.labels[node] = others + alone if others else alone
                self.end_phrase(node)

    def discard(self, label, phrases=None):
        cdef uint32_t node
        self.revision += 1
        for phrase in (label,) if phrases is None else phrases:
            node = self.slot_of(self.hash_run(self.hash_folded(phrase)))[0]
            self.labels[node] = tuple([each for each in self.labels[node] if each != label])
            self.nodes[node].is_phrase = bool(self.labels[node])

    cdef inline uint32_t step(self, uint32_t node, uint64_t word) noexcept:
        """Return the node of the longest run that ends with a linked node's words and this one. 0: there is none."""
        cdef uint64_t hashed
        cdef uint32_t child
        while True:
            hashed = mixed(self.nodes[node].hashed + word)
            if not bits_of(hashed) & ~self.blocks.data.as_ulonglongs[hashed >> 32 & self.block_mask]:
                child = self.slot_of(hashed)[0]
                # Comparing both keeps each fallback shorter than its node, even if two hashes collide.
                if child and self.nodes[child].parent == node and self.nodes[child].word == word:
                    return child
            if not node:
                return 0
            node = self.nodes[node].fallback

    cdef void link(self, uint32_t number) noexcept:
        """Bring a node's `fallback` and `match` up to date, and those of the shorter nodes that they depend on.

        Only nodes that a text reaches are linked, so a change of one phrase does not cost a walk over all.
        """
        cdef Node *node = self.nodes + number
        if not number or node.linked == self.revision:
            return
        self.link(node.parent)
        node.fallback = self.step(self.nodes[node.parent].fallback, node.word) if node.parent else 0
        self.link(node.fallback)
        node.match = number if node.is_phrase else self.nodes[node.fallback].match
        node.linked = self.revision

    cdef size_t find_starts(self, size_t count) noexcept:
        """List behind the `count` words in `scratch` the places at which a phrase may begin. Return their number."""
        cdef const uint64_t *words = <uint64_t *>self.scratch.data.as_voidptr
        cdef uint64_t *starts = <uint64_t *>self.scratch.data.as_voidptr + count
        cdef const unsigned long long *blocks = self.blocks.data.as_ulonglongs
        cdef size_t at, start, left = 0, kept = 0, mask = self.block_mask
        cdef uint64_t one, two
        # Between two batches the filter leaves the cache. This loop lets all its reads wait together.
        for at in range(count):
            prefetch(blocks + (mixed(words[at]) >> 32 & mask))
        for at in range(count):
            one = mixed(words[at])
            starts[left] = at
            left += not bits_of(one) & ~blocks[one >> 32 & mask]
        for at in range(left):
            start = starts[kept] = starts[at]
            one = mixed(words[start])
            two = mixed(one + words[start + 1]) if start + 1 < count else one
            kept += (not word_bits(one) & ~blocks[one >> 32 & mask]) | (not bits_of(two) & ~blocks[two >> 32 & mask])
        return kept

    cdef bint search(self, size_t count, set found) except -1:
        """Add the labels of the phrases among `count` words in `scratch` to `found`. None: return if there is any."""
        cdef const uint64_t *words = <uint64_t *>self.scratch.data.as_voidptr
        cdef size_t number, at = 0
        cdef uint32_t node, match
        self.searches += 1
        for number in range(self.find_starts(count)):
            if words[count + number] < at:
                continue
            node, at = 0, words[count + number]
            while at < count:
                node = self.step(node, words[at])
                at += 1
                if not node:
                    break
                self.link(node)
                match = self.nodes[node].match
                if match and found is None:
                    return True
                # A phrase that was found before has had its shorter ones reported too.
                while match and self.nodes[match].found != self.searches:
                    self.nodes[match].found = self.searches
                    found.update(self.labels[match])
                    match = self.nodes[self.nodes[match].fallback].match
        return False

    def find(self, bytes words not None):
        cdef set found = set()
        self.search(self.hash_folded(words), found)
        return found

    def candidates(self, entries):
        cdef bytes value, name = b'"Message":"'
        cdef const uint8_t *start
        cdef const uint8_t *text
        cdef Py_ssize_t count
        cdef list indexes = []
        for entry in entries:
            value = entry.value
            start = value
            text = <const uint8_t *>memmem(start, len(value), <const char *>name, len(name))
            if text == NULL:
                continue
            count = hash_json(text + len(name), start + len(value), self.space_for(len(value)))
            if count < 0 or self.search(count, None):
                indexes.append(entry.index)
        return indexes
