"""The kinds of records that compaction can keep (docs/dev/log-format.md, "Compacted segment")."""

from libc.stdint cimport uint8_t

from raftchat.log.record cimport KIND_EDIT_, KIND_POST_

cdef enum:
    KIND_FILE_TEXT_ = 150


cdef inline bint holds_text(uint8_t kind) noexcept nogil:
    """Whether records of this kind hold the text of a message, or of one of its files."""
    return kind == KIND_POST_ or kind == KIND_EDIT_ or kind == KIND_FILE_TEXT_
