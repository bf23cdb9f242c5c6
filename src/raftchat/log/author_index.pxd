"""The author index of a sealed segment, which holds each message's byline: its author and its mentions."""

cimport cython
from libc.stdint cimport uint32_t, uint64_t
from libc.string cimport memcpy

from raftchat.log.index cimport Index
from raftchat.log.mapping cimport Mapping
from raftchat.log.postings cimport Posting
from raftchat.log.record cimport Record
from raftchat.log.segment cimport Segment

# What the file knows about a post or an edit. It stores one *code* for each: NOTHING, HIDDEN, a position in the table of
# authors, or, for any higher value, the offset of a byline.
cdef enum Known:
    NOTHING = 0
    HIDDEN = 1                          # the room does not show the message
    BYLINE = 2

# Who wrote a message and whom it mentions. No name has an escape.
cdef struct Byline:
    uint32_t author_size
    uint32_t mentions_size
    const char *author
    const char *mentions                # a JSON array without its closing bracket

cdef enum:
    SIZES_BYTES = 8                     # the file has a byline's two sizes before its two texts


@cython.final
cdef class AuthorIndex:
    cdef Mapping mapping
    cdef uint64_t index_checksum        # the checksum of the segment index that this file was built for
    cdef const uint32_t *posts          # codes, in the order of that index's postings
    cdef const Posting *edits           # a hash table of edits, each with its code as `offset`
    cdef size_t edit_slots
    cdef const uint32_t *authors        # by code: the offset of a byline without mentions
    cdef size_t author_count
    cdef object numbers                 # a cache for `authors.pyx`: the number that its rows use for each author
    cdef object numbered_by             # the version of the name table for which `numbers` is valid

    cdef const uint32_t *beside(self, Index index, const Posting *postings) noexcept
    cdef uint32_t of_edit(self, uint64_t above_base) noexcept


cdef inline size_t home_of_edit(uint64_t above_base, uint64_t slots) noexcept nogil:
    """Return the slot at which the search for an edit begins."""
    return (above_base * 0x9E3779B97F4A7C15ULL >> 32) * slots >> 32


cdef inline Known stored_byline(const char *data, size_t size, size_t offset, Byline *byline) noexcept nogil:
    """Read the byline at an offset of an author index. The file may have rotted since it was checked."""
    if offset < BYLINE:
        return <Known>offset
    if offset + SIZES_BYTES > size:
        return NOTHING
    memcpy(byline, data + offset, SIZES_BYTES)
    if offset + SIZES_BYTES + byline.author_size + byline.mentions_size > size:
        return NOTHING
    byline.author = data + offset + SIZES_BYTES
    byline.mentions = byline.author + byline.author_size
    return BYLINE


cdef const Record *checked_post(Segment segment, const Posting *posting) noexcept nogil
cdef const char *end_of_name(const char *at, const char *end) noexcept nogil
cdef Known parse_byline(const Record *record, Byline *byline) noexcept nogil
cdef AuthorIndex open_author_index(str path, Index index)
