"""Groups a range of entries by kind and key, and collects postings in the same pass. Does not know segments or
rooms.

Python twin: `chat/principals.py::in_meta`.
"""

from cpython cimport array
from cpython.bytes cimport PyBytes_FromStringAndSize
from libc.stdlib cimport calloc, free, realloc
from libc.string cimport memcmp

from raftchat.log.postings cimport NOT_THERE
from raftchat.log.record cimport (
    FINE, HEADER_BYTES, HEADER_CUT, KIND_POST_, HashFunction, Record, record_fault, record_size
)

import array
from collections import namedtuple

_new_tuple = tuple.__new__
KeyRun = namedtuple("KeyRun", "kind key indexes bytes last_time_ms rich referring principals", module="raftchat._log")

cdef array.array INDEXES = array.array("Q")
cdef uint32_t RICH = 1U << 31           # in `Groups.run_of`, beside the number of the run
cdef uint32_t REFERRING = 1U << 30
cdef uint32_t NEW_PRINCIPAL = 1U << 29

cdef enum:
    KEY_META_BYTES = 24


cdef void start_groups(Groups *groups) noexcept:
    groups[0] = Groups(NULL, NULL, 0, NULL, 0, NULL, 0)


cdef void free_groups(Groups *groups) noexcept:
    free(groups.run_of)
    free(groups.principal_of)
    free(groups.runs)
    free(groups.table)


cdef int reserve(Groups *groups, uint64_t entries) except -1:
    """Allocate space for a total of `entries`."""
    cdef void *grown = realloc(groups.run_of, entries * sizeof(uint32_t))
    if grown == NULL:
        raise MemoryError
    groups.run_of = <uint32_t *>grown
    grown = realloc(groups.principal_of, entries * sizeof(uint64_t))
    if grown == NULL:
        raise MemoryError
    groups.principal_of = <uint64_t *>grown
    return 0


cdef int grow_table(Groups *groups, HashFunction hash) noexcept nogil:
    cdef uint32_t size = groups.table_size * 2 if groups.table_size else 64
    cdef uint32_t *table = <uint32_t *>calloc(size, sizeof(uint32_t))
    cdef Run *runs = <Run *>realloc(groups.runs, (size // 2) * sizeof(Run))
    cdef uint32_t number, at
    if runs != NULL:
        groups.runs = runs
    if table == NULL or runs == NULL:
        free(table)
        return -1
    for number in range(groups.count):
        at = slot_hash(&runs[number], hash) & (size - 1)
        while table[at] != 0:
            at = (at + 1) & (size - 1)
        table[at] = number + 1
    free(groups.table)
    groups.table = table
    groups.table_size = size
    return 0


cdef inline uint32_t slot_hash(const Run *run, HashFunction hash) noexcept nogil:
    return <uint32_t>(hash(run.key, run.key_size) ^ run.kind * <uint64_t>0x9E3779B1)


cdef inline bint same_run(const Run *run, const Record *record) noexcept nogil:
    return (
        run.kind == record.kind
        and run.key_size == record.key_size
        and memcmp(run.key, <const char *>record + HEADER_BYTES, record.key_size) == 0
    )


cdef inline bint begins(const char *at, const char *end, const char *start, Py_ssize_t size) noexcept nogil:
    return end - at >= size and memcmp(at, start, size) == 0


cdef const char *skip_names(const char *at, const char *end) noexcept nogil:
    """The place after the `]` that closes a JSON array of strings, or `end`."""
    cdef bint in_string = False
    while at < end and (in_string or at[0] != c"]"):
        in_string ^= at[0] == c'"'
        at += 2 if at[0] == c"\\" and end - at > 1 else 1
    return at + (at < end)


cdef inline uint32_t marks_of(const Record *record) noexcept nogil:
    """RICH for a post with a member before `User`. Also REFERRING unless those are `Mentions`, `Bot` or `Guest`."""
    cdef const char *at = <const char *>record + HEADER_BYTES + record.key_size + record.meta_size
    cdef const char *end = <const char *>record + HEADER_BYTES + record.body_size
    if record.kind != KIND_POST_ or end - at < 6 or at[0] != c'"' or begins(at, end, b'"User"', 6):
        return 0
    if begins(at, end, b'"Mentions":[', 12):
        at = skip_names(at + 12, end)
        at += begins(at, end, b",", 1)
    if begins(at, end, b'"Bot":true,', 11):
        at += 11
    if begins(at, end, b'"Guest":true,', 13):
        at += 13
    return RICH if begins(at, end, b'"User"', 6) else RICH | REFERRING


cdef inline uint64_t principal_of(const Record *record) noexcept nogil:
    """A post's principal: the number in its meta, after the idempotency key if there is one. 0: none."""
    cdef const uint8_t *meta = <const uint8_t *>record + HEADER_BYTES + record.key_size
    cdef size_t at = record.meta_size, start = KEY_META_BYTES if at >= KEY_META_BYTES else 0
    cdef uint64_t principal = 0
    if record.kind != KIND_POST_ or at - start > sizeof(principal):
        return 0
    while at > start:
        at -= 1
        principal = principal << 8 | meta[at]
    return principal


cdef int run_number(Groups *groups, const Record *record, HashFunction hash) noexcept nogil:
    """The number of the run that an entry belongs to, made if it is the first; -1: no memory."""
    cdef Run wanted
    cdef uint32_t at
    if 2 * groups.count >= groups.table_size and grow_table(groups, hash) < 0:
        return -1
    wanted.key = <const char *>record + HEADER_BYTES
    wanted.key_size = record.key_size
    wanted.kind = record.kind
    at = slot_hash(&wanted, hash) & (groups.table_size - 1)
    while groups.table[at] != 0:
        if same_run(&groups.runs[groups.table[at] - 1], record):
            return groups.table[at] - 1
        at = (at + 1) & (groups.table_size - 1)
    wanted.room = NOT_THERE
    wanted.count = wanted.bytes = wanted.last_time_ms = wanted.principal = 0
    wanted.next_index = NULL
    groups.runs[groups.count] = wanted
    groups.count += 1
    groups.table[at] = groups.count
    return groups.count - 1


cdef Fault group(
    Groups *groups, const char *data, size_t size, Salt *salt, size_t *offset, uint64_t index, uint64_t last_index,
    MemoryPostings in_memory, bint *no_memory
) noexcept nogil:
    """Check and group one segment's entries from `offset` on. Entries that continue `in_memory` are added to it."""
    cdef const Record *record
    cdef Run *run
    cdef Fault fault
    cdef int number = -1
    cdef uint64_t principal
    cdef uint32_t at
    if offset[0] > size:                # The index file may have been corrupted since its check.
        return HEADER_CUT
    for at in range(groups.count):
        groups.runs[at].room = NOT_THERE
    while index <= last_index:
        record = <const Record *>(data + offset[0])
        fault = record_fault(record, size - offset[0], salt, index, 0, 0)
        if fault != FINE:
            return fault
        if number < 0 or not same_run(&groups.runs[number], record):
            number = run_number(groups, record, salt.hash)
            if number < 0:
                no_memory[0] = True
                return FINE
        run = &groups.runs[number]
        if in_memory is not None and in_memory.next_index == index and not in_memory.add(record, offset[0], &run.room):
            no_memory[0] = True
            return FINE
        run.count += 1
        run.bytes += record_size(record)
        run.last_time_ms = record.time_ms
        groups.run_of[groups.entries] = number | marks_of(record)
        principal = principal_of(record)
        if principal and principal != run.principal:
            groups.run_of[groups.entries] |= NEW_PRINCIPAL
            groups.principal_of[groups.entries] = run.principal = principal
        groups.entries += 1
        offset[0] += record_size(record)
        index += 1
    return FINE


cdef list collect(Groups *groups, uint64_t first_index):
    """Second pass: the indexes of each run."""
    cdef array.array indexes
    cdef Run *run
    cdef uint64_t at
    cdef uint32_t number
    cdef dict rich = {}, referring = {}
    cdef list principals = [[] for number in range(groups.count)]
    for at in range(groups.entries):
        number = groups.run_of[at] & ~(RICH | REFERRING | NEW_PRINCIPAL)
        if groups.run_of[at] & NEW_PRINCIPAL:
            (<list>principals[number]).append(groups.principal_of[at])
        if groups.run_of[at] & RICH:
            rich.setdefault(number, []).append(first_index + at)
            if groups.run_of[at] & REFERRING:
                referring.setdefault(number, []).append(first_index + at)
        groups.run_of[at] = number
    found = []
    for number in range(groups.count):
        run = &groups.runs[number]
        indexes = array.clone(INDEXES, run.count, False)
        run.next_index = <uint64_t *>indexes.data.as_voidptr
        key = PyBytes_FromStringAndSize(run.key, run.key_size)
        rich_ones = tuple(rich.get(number, ())) if rich else ()
        referring_ones = tuple(referring.get(number, ())) if referring else ()
        fields = run.kind, key, indexes, run.bytes, run.last_time_ms, rich_ones, referring_ones, principals[number]
        found.append(_new_tuple(KeyRun, fields))
    with nogil:
        for at in range(groups.entries):
            run = &groups.runs[groups.run_of[at]]
            run.next_index[0] = first_index + at
            run.next_index += 1
    return found
