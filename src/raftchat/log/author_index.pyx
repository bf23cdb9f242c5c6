"""Builds and opens the author index of a sealed segment (docs/dev/log-format.md, "Author index").

It has the *byline* of each post and edit: who wrote it and whom it mentions. A room's records lie far apart, so reading
each costs a miss of the CPU's caches, or a read from the disk. Here, a room's posts are neighbours.
"""

cimport cython
from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize
from libc.stdint cimport UINT32_MAX
from libc.string cimport memcmp, memcpy, memset, strlen

from raftchat.log.index cimport IndexHeader, open_index
from raftchat.log.mapping cimport map_file
from raftchat.log.record cimport (
    FINE, HEADER_BYTES, KIND_EDIT_, KIND_POST_, HashFunction, hash_function, record_fault, record_size, sizes_fault
)
from raftchat.log.segment cimport open_file

import contextlib
import logging
import os

# Older versions delete any `.idx` without a segment, so after a downgrade no names outlive their messages.
AUTHORS_SUFFIX = ".authors.idx"

cdef enum:
    CHECKSUM_BYTES = 8
    SLOTS = 1 << 16                     # of the table that finds equal bylines
    PROBES = 8
    AUTHORS_MAX = 1 << 14               # a worker keeps 4 bytes for each while the file is open
    SEGMENT_SHARE = 8                   # bylines take at most an eighth of their segment's size

cdef struct Header:
    char magic[8]                       # with the version
    uint64_t index_checksum
    uint32_t posts
    uint32_t edit_slots
    uint64_t authors

# An author index that is being built in memory.
cdef struct Image:
    char *data
    size_t size
    size_t capacity
    uint32_t *slots                     # codes of bylines, by their hash
    uint32_t *authors
    size_t author_count

cdef const char *MAGIC = b"\x01rc-aut\n"
cdef HashFunction hash_of = hash_function()


def author_index_path(str segment_path):
    return segment_path.removesuffix(".log") + AUTHORS_SUFFIX


# Bylines in records

cdef const Record *checked_post(Segment segment, const Posting *posting) noexcept nogil:
    """Return the record of a posting, or NULL if it is damaged."""
    cdef size_t offset = <size_t>posting.offset << 3
    cdef uint64_t index = segment.base_index + posting.index
    cdef const Record *record = <const Record *>(segment.data + offset)
    if offset > segment.size or record_fault(record, segment.size - offset, &segment.salt, index, 0, 0) != FINE:
        return NULL
    return record if record.kind == KIND_POST_ else NULL


cdef const char *end_of_name(const char *at, const char *end) noexcept nogil:
    """Return the closing quote of the JSON string at `at`, or NULL if there is no string or it has an escape."""
    if at >= end or at[0] != c'"':
        return NULL
    at += 1
    while at < end and at[0] != c'\\':
        if at[0] == c'"':
            return at
        at += 1
    return NULL


cdef inline const char *after_member(const char *at, const char *end) noexcept nogil:
    """Where the next member of an object begins, or `end`."""
    cdef int depth = 0
    cdef bint in_string = False
    while at < end:
        if in_string:
            in_string = at[0] != c'"'
            at += at[0] == c'\\'
        elif at[0] == c',' and depth == 0:
            return at + 1
        else:
            in_string = at[0] == c'"'
            depth += (at[0] == c'[' or at[0] == c'{') - (at[0] == c']' or at[0] == c'}')
        at += 1
    return end


cdef inline bint begins(const char *at, const char *end, const char *text) noexcept nogil:
    return <size_t>(end - at) >= strlen(text) and memcmp(at, text, strlen(text)) == 0


cdef Known parse_byline(const Record *record, Byline *byline) noexcept nogil:
    """Parse a record's author and mentions into `byline`, and return BYLINE, or HIDDEN for a thread-only reply.

    Return NOTHING if `record` is NULL, a name has an escape, or the fields are not as `chat/messages/message.py` writes
    them.
    """
    if record == NULL:
        return NOTHING
    cdef const char *at = <const char *>record + HEADER_BYTES + record.key_size + record.meta_size
    cdef const char *end = <const char *>record + HEADER_BYTES + record.body_size
    cdef const char *closing
    byline.mentions, byline.mentions_size = at, 0
    at += record.kind == KIND_EDIT_ and at < end        # Skip the opening brace, which only an edit has.
    while not begins(at, end, b'"User":'):
        if at >= end:
            return NOTHING
        if begins(at, end, b'"ThreadOnly":'):
            return HIDDEN
        if begins(at, end, b'"Mentions":'):
            at += 11
            byline.mentions = at
            while begins(at, end, b'["') or begins(at, end, b',"'):
                closing = end_of_name(at + 1, end)
                if closing == NULL:
                    return NOTHING
                at = closing + 1
            if not begins(at, end, b"],"):
                return NOTHING
            byline.mentions_size = at - byline.mentions
            at += 2
        else:
            at = after_member(at, end)
    closing = end_of_name(at + 7, end)
    if closing == NULL:
        return NOTHING
    byline.author, byline.author_size = at + 8, closing - at - 8
    return BYLINE


# Building

cdef uint32_t add_byline(Image *image, const Record *record) noexcept nogil:
    """Append a record's byline unless an equal one is found. Return its code."""
    cdef Byline byline
    cdef Known known = parse_byline(record, &byline)
    if known != BYLINE:
        return known
    cdef char *added = image.data + image.size
    cdef size_t size = SIZES_BYTES + <size_t>byline.author_size + byline.mentions_size, hashed, probe, offset
    cdef uint32_t *slot
    if image.size + size > min(image.capacity, <size_t>UINT32_MAX):
        return NOTHING
    memcpy(added, &byline, SIZES_BYTES)
    memcpy(added + SIZES_BYTES, byline.author, byline.author_size)
    memcpy(added + SIZES_BYTES + byline.author_size, byline.mentions, byline.mentions_size)
    hashed = hash_of(added, size)
    for probe in range(<size_t>PROBES):
        slot = &image.slots[(hashed + probe) % SLOTS]
        if slot[0] == 0:
            break
        offset = image.authors[slot[0]] if slot[0] < image.author_count else slot[0]
        if memcmp(image.data + offset, added, size) == 0:
            return slot[0]
    slot[0] = image.size
    if byline.mentions_size == 0 and image.author_count < AUTHORS_MAX:
        image.authors[image.author_count], slot[0] = image.size, image.author_count
        image.author_count += 1
    image.size += size
    return slot[0]


cdef const Record *next_edit(Segment segment, uint64_t last_index, size_t *offset) noexcept nogil:
    """Return the first intact edit from `offset` on, or NULL if none is found. Advance `offset` past the edit."""
    cdef const Record *record
    while offset[0] < segment.size:
        record = <const Record *>(segment.data + offset[0])
        if sizes_fault(record, segment.size - offset[0]) != FINE or record.index > last_index:
            break
        offset[0] += record_size(record)
        if record.kind == KIND_EDIT_ and record_fault(record, record_size(record), &segment.salt, 0, 0, 0) == FINE:
            return record
    return NULL


cdef void fill(Image *image, Header *header, Segment segment, Index index) noexcept nogil:
    cdef uint32_t *posts = <uint32_t *>(image.data + sizeof(Header))
    cdef Posting *edits = <Posting *>(posts + header.posts)
    cdef Posting *slot
    cdef const Record *edit
    cdef size_t at, offset = segment.start
    for at in range(header.posts):
        posts[at] = add_byline(image, checked_post(segment, first_posting(index) + at))
    memset(edits, 0, header.edit_slots * sizeof(Posting))
    edit = next_edit(segment, index.last_index, &offset)
    while edit != NULL:
        slot = slot_of_edit(edits, header.edit_slots, edit.index - segment.base_index)
        if slot != NULL:
            slot.index, slot.offset = edit.index - segment.base_index, add_byline(image, edit)
        edit = next_edit(segment, index.last_index, &offset)
    header.authors = image.author_count
    memcpy(image.data, header, sizeof(Header))
    while image.size % sizeof(uint32_t):
        image.data[image.size] = 0
        image.size += 1
    memcpy(image.data + image.size, image.authors, image.author_count * sizeof(uint32_t))
    image.size += image.author_count * sizeof(uint32_t)
    cdef uint64_t checksum = hash_of(image.data, image.size)
    memcpy(image.data + image.size, &checksum, CHECKSUM_BYTES)


def build_author_index(str segment_path, uint64_t last_index):
    cdef Segment segment = open_file(segment_path, False)
    cdef Index index = open_index(segment, last_index)
    cdef Header header
    cdef Image image
    cdef size_t offset = segment.start
    cdef uint32_t room = 0
    if index is None or not index.tables_valid():
        return None
    memcpy(header.magic, MAGIC, sizeof(header.magic))
    header.index_checksum, header.posts, header.edit_slots = checksum_in(index), count_postings(index), 0
    with nogil:
        while room < index.rooms and index.check(room):
            room += 1
        while next_edit(segment, last_index, &offset) != NULL:
            header.edit_slots += 2
    if room < index.rooms:
        return None
    image.size = bylines_offset(&header)
    image.capacity = image.size + segment.size // SEGMENT_SHARE
    cdef bytes content = PyBytes_FromStringAndSize(NULL, image.capacity + (1 + AUTHORS_MAX) * 4 + CHECKSUM_BYTES)
    cdef bytearray slots = bytearray(SLOTS * sizeof(uint32_t)), authors = bytearray(AUTHORS_MAX * sizeof(uint32_t))
    image.data, image.slots = PyBytes_AS_STRING(content), <uint32_t *><char *>slots
    image.authors, image.author_count = <uint32_t *><char *>authors, BYLINE
    with nogil:
        fill(&image, &header, segment, index)
    return memoryview(content)[:image.size + CHECKSUM_BYTES]


# Reading

cdef inline uint64_t checksum_in(Index index) noexcept:
    return (<const IndexHeader *>index.data).checksum


cdef inline const Posting *first_posting(Index index) noexcept nogil:
    return <const Posting *>(index.data + index.tables_end)


cdef inline size_t count_postings(Index index) noexcept:
    return (index.size - index.tables_end) // sizeof(Posting)


cdef inline size_t bylines_offset(const Header *header) noexcept:
    return sizeof(Header) + header.posts * sizeof(uint32_t) + header.edit_slots * sizeof(Posting)


cdef inline Posting *slot_of_edit(const Posting *edits, size_t slots, uint64_t above_base) noexcept nogil:
    """Return the slot that has an edit, or the empty one where it belongs. NULL: there is neither."""
    cdef size_t at = home_of_edit(above_base, slots), _probe
    for _probe in range(slots):
        if edits[at].index == above_base or edits[at].offset == NOTHING:
            return <Posting *>&edits[at]
        at = at + 1 if at + 1 < slots else 0
    return NULL


def is_intact(bytes data not None):
    return is_whole(<const Header *>PyBytes_AS_STRING(data), len(data))


cdef bint is_whole(const Header *header, size_t size) noexcept:
    cdef uint64_t checksum
    if size < sizeof(Header) + CHECKSUM_BYTES:
        return False
    size -= CHECKSUM_BYTES
    memcpy(&checksum, <const char *>header + size, CHECKSUM_BYTES)
    return (
        memcmp(header.magic, MAGIC, sizeof(header.magic)) == 0
        and BYLINE <= header.authors <= AUTHORS_MAX
        and bylines_offset(header) + header.authors * sizeof(uint32_t) <= size
        and hash_of(header, size) == checksum
    )


@cython.final
cdef class AuthorIndex:

    def is_intact(self):
        return is_whole(<const Header *>self.mapping.data, self.mapping.size)

    cdef const uint32_t *beside(self, Index index, const Posting *postings) noexcept:
        """Return the codes for a room's postings, or NULL if this file was not built from `index`."""
        if index is None or checksum_in(index) != self.index_checksum:
            return NULL
        return self.posts + (postings - first_posting(index))

    cdef uint32_t of_edit(self, uint64_t above_base) noexcept:
        """Return an edit's code."""
        cdef const Posting *slot = slot_of_edit(self.edits, self.edit_slots, above_base)
        return slot.offset if slot != NULL else <uint32_t>NOTHING


cdef AuthorIndex open_author_index(str path, Index index):
    """Map and verify a segment's author index. Return None if it is unusable, and delete it if it is damaged."""
    cdef AuthorIndex found = AuthorIndex.__new__(AuthorIndex)
    cdef const Header *header
    try:
        with open(path, "rb", 0) as file:
            found.mapping = map_file(file.fileno(), os.fstat(file.fileno()).st_size, False)
    except OSError:
        return None                     # Mostly, the process lacks descriptors, or the segment has just been deleted.
    header = <const Header *>found.mapping.data
    if is_whole(header, found.mapping.size) and (
        header.index_checksum == checksum_in(index) and header.posts == count_postings(index)
    ):
        found.index_checksum, found.edit_slots = header.index_checksum, header.edit_slots
        found.posts = <const uint32_t *>(header + 1)
        found.edits = <const Posting *>(found.posts + header.posts)
        found.author_count = header.authors
        found.authors = <const uint32_t *>(found.mapping.data + found.mapping.size - CHECKSUM_BYTES) - header.authors
        return found
    logging.getLogger(__name__).warning("An author index is damaged, and will be rebuilt", extra={"path": path})
    with contextlib.suppress(OSError):
        os.unlink(path)
    return None
