"""The layout of a page and of its entries (docs/dev/log-format.md, "Table file")."""

from libc.stdint cimport uint8_t, uint64_t
from libc.string cimport memcmp

cdef enum:
    PAGE_BYTES = 4096
    CHECKED_BYTES = 4088                # of a page in a file; its checksum follows
    FIELD_MAX = 640                     # of a key, and of a value
    SIZE_MASK = 0x3FF
    HIDES = 0x8000                      # beside the key's size
    STAMP_BYTES = 8                     # follow each entry in memory

cdef enum Kind:
    ROW                                 # a key and its value
    GONE                                # the key has no row
    RANGE                               # no key from this one to below `value` has a row

cdef struct Entry:
    const uint8_t *key
    const uint8_t *value
    int key_size
    int value_size
    Kind kind
    uint64_t stamp


cdef inline int u16(const uint8_t *at) noexcept nogil:
    return at[0] | at[1] << 8


cdef inline void put_u16(uint8_t *at, int value) noexcept nogil:
    at[0] = value & 0xFF
    at[1] = value >> 8


cdef inline int compare(const uint8_t *one, int one_size, const uint8_t *other, int other_size) noexcept nogil:
    cdef int order = memcmp(one, other, min(one_size, other_size))
    return order if order else one_size - other_size


cdef inline Kind kind_of(int head, int value_size) noexcept nogil:
    return ROW if not head & HIDES else RANGE if value_size else GONE


cdef inline int count_of(const uint8_t *page) noexcept nogil:
    return max(1, u16(page) & SIZE_MASK)


cdef inline void read_entry(const uint8_t *page, int slot, int stamp_bytes, Entry *entry) noexcept nogil:
    """Stays within the page even if it is damaged."""
    cdef int start = min(u16(page + 2 + 2 * slot), CHECKED_BYTES)
    cdef int size = max(0, min(u16(page + 4 + 2 * slot), CHECKED_BYTES) - start - 2 - stamp_bytes)
    cdef int head = u16(page + start)
    entry.key = page + start + 2
    entry.key_size = min(head & SIZE_MASK, size)
    entry.value = entry.key + entry.key_size
    entry.value_size = min(size - entry.key_size, SIZE_MASK)
    entry.kind = kind_of(head, entry.value_size)
