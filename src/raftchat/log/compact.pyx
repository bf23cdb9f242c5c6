"""Compaction: copies the live records of adjacent sealed segments to one file (docs/dev/log-format.md, "Compacted
segment").

Opens its inputs itself, so it can run in any thread. The caller chooses the segments, and calls `Log.install`.
"""

cimport cython
from cpython cimport array
from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_GET_SIZE
from cpython.exc cimport PyErr_SetFromErrno
from libc.stdint cimport uint64_t
from libc.stdlib cimport calloc, free, malloc, realloc
from libc.string cimport memcmp, memcpy, memset

from raftchat.log.header cimport COMPACTED_HEADER_SIZE, pack_header, segment_path
from raftchat.log.index cimport index_path
from raftchat.log.kept cimport holds_text
from raftchat.log.mapping cimport Descriptor, hold
from raftchat.log.record cimport (
    FINE, HEADER_BYTES, INDEX, KIND_EDIT_, KIND_POST_, Fault, HashFunction, Record, Salt, hash_function, reason_of,
    record_fault, record_hash, record_size, salt_of, salt_start
)
from raftchat.log.segment cimport Segment, open_file

import array
import contextlib
import os
from collections import namedtuple

from raftchat.log import ballast_parts
from raftchat.log.header import CorruptLog, Header, LogError

cdef extern from "unistd.h" nogil:
    ssize_t pwrite(int fd, const void *data, size_t size, long long offset)
    int fdatasync(int fd)

cdef extern from * nogil:
    """
    #include <errno.h>
    #include <fcntl.h>
    #include <unistd.h>

    /* Have the disk write a part of a file, and wait for that; durable is what `fdatasync` says afterwards. Unlike that
       it costs no transaction of the file system's journal, where there is such a call. */
    static int write_out(int fd, long long offset, long long size)
    {
    #ifdef SYNC_FILE_RANGE_WRITE
        unsigned int all = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
        if (sync_file_range(fd, offset, size, all) == 0)
            return 0;
        if (errno != ENOSYS)
            return -1;
    #endif
        return fdatasync(fd);
    }
    """
    int write_out(int fd, long long offset, long long size)

Compacted = namedtuple(
    "Compacted", "path sequence base_index revision last_index segment_id records size_bytes", module="raftchat._log"
)

# What is left of a post's value, before the spaces that keep its size.
cdef const char *BLANK = b'"User":"","Message":""'
cdef size_t BLANK_BYTES = 22
# The size of each write to the disk. A concurrent flush waits for it. With 1 MiB, one flush in twenty took over 20 ms;
# with 128 KiB one in a hundred, the same as without compaction.
cdef size_t BUFFER_BYTES = 128 * 1024
# Written bytes stay in the device's cache, and a concurrent flush would have to wait for all of them.
cdef size_t UNFLUSHED_MAX_BYTES = 1024 * 1024
SPAN_MAX_ENTRIES = 2**32                # postings count from the first index in 32 bits
cdef size_t STEP_BYTES = 1024 * 1024    # bytes read between progress reports


cdef struct Floor:
    const char *key                     # NULL: the slot is free
    size_t size
    uint64_t index


@cython.final
cdef class Floors:
    """The floor of each room, for look-ups without the GIL."""

    cdef Floor *slots                   # open addressing
    cdef size_t mask
    cdef HashFunction hash
    cdef dict floors                    # holds the keys

    def __init__(self, floors):
        cdef size_t count = 0
        self.floors = dict(floors)
        self.hash = hash_function()
        self.mask = 63
        while self.mask < 2 * <size_t>len(self.floors):
            self.mask = 2 * self.mask + 1
        self.slots = <Floor *>calloc(self.mask + 1, sizeof(Floor))
        if self.slots == NULL:
            raise MemoryError
        for key, index in self.floors.items():
            self.add(key, index)
            count += 1
            if count % 4096 == 0:
                with nogil:             # Let other threads run.
                    pass

    cdef int add(self, bytes key, uint64_t index) except -1:
        cdef const char *data = PyBytes_AS_STRING(key)
        cdef size_t size = PyBytes_GET_SIZE(key), at = self.hash(data, size) & self.mask
        while self.slots[at].key != NULL:
            at = (at + 1) & self.mask
        self.slots[at] = Floor(data, size, index)
        return 0

    cdef bint is_live(self, const Record *record) noexcept nogil:
        """Whether a post is at or above its room's floor."""
        cdef const char *key = <const char *>record + HEADER_BYTES
        cdef size_t size = record.key_size, at
        cdef Floor *floor
        at = self.hash(key, size) & self.mask
        while self.slots[at].key != NULL:
            floor = &self.slots[at]
            if floor.size == size and memcmp(floor.key, key, size) == 0:
                return record.index >= floor.index
            at = (at + 1) & self.mask
        return False

    def __dealloc__(self):
        free(self.slots)


@cython.final
cdef class Indexes:
    """A sorted set of indexes, to be queried in ascending order."""

    cdef array.array indexes
    cdef size_t at

    def __init__(self, indexes):
        self.indexes = array.array("Q", indexes)
        self.at = 0

    cdef bint contains(self, uint64_t index) noexcept nogil:
        cdef const uint64_t *indexes = <const uint64_t *>self.indexes.data.as_voidptr
        while self.at < <size_t>self.indexes.ob_size and indexes[self.at] < index:
            self.at += 1
        return self.at < <size_t>self.indexes.ob_size and indexes[self.at] == index


@cython.final
cdef class Writer:
    """Writes the new file: buffers records, salts them for it, and writes them in large pieces."""

    cdef Descriptor file
    cdef Salt salt
    cdef uint64_t synced                # of every record: all that came before this file is durable
    cdef char *data
    cdef size_t used
    cdef size_t room
    cdef size_t offset                  # the buffer's offset in the file
    cdef uint64_t records
    cdef uint64_t edits

    def __cinit__(self):
        self.room = BUFFER_BYTES
        self.data = <char *>malloc(self.room)
        if self.data == NULL:
            raise MemoryError
        self.offset = COMPACTED_HEADER_SIZE

    def __dealloc__(self):
        free(self.data)

    cdef bint take(self, const Record *source, size_t size, Salt *senders) noexcept nogil:
        """Buffer a record. False: the buffer is full."""
        cdef Record *record = <Record *>(self.data + self.used)
        if size > self.room - self.used:
            return False
        memcpy(record, source, size)
        record.checksum ^= salt_of(senders, record.synced) ^ salt_of(&self.salt, self.synced)
        record.synced = self.synced
        self.used += size
        self.records += 1
        self.edits += record.kind == KIND_EDIT_
        return True

    cdef void blank_last(self, size_t size) noexcept nogil:
        """Erase the text and the principal of the last buffered post, whose record has `size` bytes."""
        cdef Record *record = <Record *>(self.data + self.used - size)
        cdef size_t start = HEADER_BYTES + <size_t>record.key_size + record.meta_size
        cdef size_t left = HEADER_BYTES + <size_t>record.body_size - start
        cdef char *value = <char *>record + start
        cdef size_t principal_size = record.meta_size - (24 if record.meta_size >= 24 else 0)
        if principal_size <= 8:
            memset(value - principal_size, 0, principal_size)
        memset(value, b" ", left)
        if left >= BLANK_BYTES:
            memcpy(value, BLANK, BLANK_BYTES)
        record.checksum = record_hash(record, self.salt.hash) ^ salt_of(&self.salt, self.synced)

    cdef int flush(self, size_t needed) except -1:
        """Write the buffer, and grow it to at least `needed` bytes. Raises OSError."""
        cdef void *grown
        cdef int failed
        self.write(self.data, self.used, self.offset)
        with nogil:
            failed = write_out(self.file.fd, self.offset, self.used)
            if not failed and self.offset % UNFLUSHED_MAX_BYTES + self.used >= UNFLUSHED_MAX_BYTES:
                failed = fdatasync(self.file.fd)
        if failed:
            PyErr_SetFromErrno(OSError)
        self.offset += self.used
        self.used = 0
        if needed > self.room:
            grown = realloc(self.data, needed)
            if grown == NULL:
                raise MemoryError
            self.data = <char *>grown
            self.room = needed
        return 0

    cdef int write(self, const char *data, size_t size, size_t offset) except -1:
        cdef ssize_t written
        while size:
            with nogil:
                written = pwrite(self.file.fd, data, size, offset)
            if written < 0:
                PyErr_SetFromErrno(OSError)
            data += written
            size -= written
            offset += written
        return 0

    cdef int sync(self) except -1:
        cdef int failed
        with nogil:
            failed = fdatasync(self.file.fd)
        if failed:
            PyErr_SetFromErrno(OSError)
        return 0


cdef int copy_live(
    Segment source, uint64_t last_index, Floors floors, Indexes blanked, Indexes edits, Writer writer, on_progress
) except -1:
    """Check a segment's records up to `last_index`, and copy the live ones. `on_progress(bytes)`."""
    cdef const Record *record
    cdef Fault fault = FINE
    cdef Salt salt = source.salt
    cdef bint compacted = source.revision != 0, full
    cdef uint64_t index = source.base_index, term = source.prev_term, found = 0
    cdef size_t offset = source.start, size = 0, pause = STEP_BYTES
    while index <= last_index and not (compacted and offset == source.size):
        full = False
        with nogil:
            while index <= last_index and offset < pause and not (compacted and offset == source.size):
                record = <const Record *>(source.data + offset)
                fault = record_fault(record, source.size - offset, &salt, 0 if compacted else index, term, 0)
                if fault == FINE and not index <= record.index <= last_index:
                    fault = INDEX
                if fault != FINE:
                    break
                size = record_size(record)
                if record.kind == KIND_POST_:
                    if floors.is_live(record):
                        if not writer.take(record, size, &salt):
                            full = True
                            break
                        if blanked.contains(record.index):
                            writer.blank_last(size)
                elif holds_text(record.kind) and edits.contains(record.index) and not writer.take(record, size, &salt):
                    full = True
                    break
                term = record.term
                index = record.index + 1
                offset += size
                found += 1
        if fault != FINE:
            raise CorruptLog(source.path, offset, reason_of(fault))
        if full:
            writer.flush(size)
        elif offset >= pause:
            pause = offset + STEP_BYTES
            if on_progress is not None:
                on_progress(offset)
    if compacted and (offset != source.size or found != source.records):
        raise CorruptLog(source.path, None, f"it holds {found} records, its header says {source.records}")
    return 0


def compact(str directory, segments, floors, *, new_segment_id, blanked=(), edits=(), on_progress=None, size_bytes=0):
    """Write the live records of adjacent sealed segments to one flushed `.tmp` file. In any thread, mostly without the
    GIL.

    A post is live if `floors` has its key and its index is not below that floor. Posts in `blanked` lose their text. Of
    the edits and texts of files, only those in `edits` are kept. Both are ascending indexes. `size_bytes`: the most
    that the file will have, if known. It may then be made from a part of the ballast.

    `on_progress(bytes done, bytes in all)` is called every MiB and may sleep or raise. Raises CorruptLog, OSError, and
    ValueError for 2**32 entries or more; then no file remains.
    """
    cdef Segment source
    cdef Floors known = Floors(floors)
    cdef Indexes without_text = Indexes(blanked), kept = Indexes(edits)
    cdef Writer writer = Writer()
    segments = list(segments)
    sources = open_sources(segments)
    segment_id = new_segment_id()
    if not 1 <= segment_id <= 0xFFFFFFFFFFFFFFFF:
        raise ValueError(f"segment id is {segment_id}, must be 1 to 2**64 - 1")
    salt_start(&writer.salt, hash_function(), segment_id)
    writer.synced = segments[0].base_index - 1
    path = f"{directory}/compact-{segment_id:016x}.tmp"
    writer.file = hold(ballast_parts.create_compacted(path, size_bytes))
    try:
        done, total = 0, sum([source.size for source in sources])
        for source, info in zip(sources, segments):
            progress = None if on_progress is None else lambda part: on_progress(done + part, total)
            copy_live(source, info.last_index, known, without_text, kept, writer, progress)
            done += source.size
        writer.flush(0)
        header = header_of(sources, segments, segment_id, writer.offset, writer.records, writer.edits)
        packed = pack_header(header)
        writer.write(PyBytes_AS_STRING(packed), PyBytes_GET_SIZE(packed), 0)
        ballast_parts.free_rest(writer.file.fd, header.size_bytes)
        writer.sync()
        if on_progress is not None:
            on_progress(total, total)
    except BaseException:
        with contextlib.suppress(OSError):
            os.unlink(path)
        raise
    return Compacted(path, header.sequence, header.base_index, header.revision, header.last_index, segment_id,
                     header.records, header.size_bytes)


def place(str directory, compacted):
    """Rename a compacted segment, after its index if it has one, to its final name. Its inputs remain. In any thread.

    Durable on return, so that `Log.install` need not wait for the disk. Raises OSError if the rename failed. Raises
    LogError if it may not be durable: then the log's owner must stop.
    """
    path = segment_path(directory, compacted.sequence, compacted.base_index, compacted.revision)
    with contextlib.suppress(FileNotFoundError):
        os.rename(index_path(compacted.path), index_path(path))
    os.rename(compacted.path, path)
    try:
        fd = os.open(directory, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
        try:
            os.fsync(fd)
        finally:
            os.close(fd)
    except OSError as error:
        raise LogError(path, None, f"whether it has this name is not certain: {error}") from error
    return compacted._replace(path=path)


cdef list open_sources(list segments):
    """Raises ValueError unless the segments are adjacent, CorruptLog if a file does not match its description."""
    cdef Segment source
    sources = []
    for info in segments:
        source = open_file(info.path, False)
        its = (source.sequence, source.base_index, source.revision, source.segment_id)
        if its != (info.sequence, info.base_index, info.revision, info.segment_id) or (
            source.revision and source.last_index != info.last_index
        ):
            raise CorruptLog(info.path, 0, "it is another segment than it was")
        if sources and (source.prev_sequence, source.base_index) != (
            (<Segment>sources[-1]).sequence, segments[len(sources) - 1].last_index + 1
        ):
            raise ValueError(f"{info.path} does not follow the one before it")
        sources.append(source)
    if not sources:
        raise ValueError("no segments")
    is_empty = len(sources) == 1 and source.revision and not source.records
    if segments[-1].last_index - segments[0].base_index >= SPAN_MAX_ENTRIES and not is_empty:
        raise ValueError(f"a compacted segment cannot stand for {SPAN_MAX_ENTRIES} entries and more")
    return sources


cdef object header_of(list sources, list segments, segment_id, size_bytes, records, edits):
    cdef Segment first = sources[0], last = sources[-1]
    cdef const Record *record
    cdef uint64_t last_index = segments[-1].last_index, last_term = last.last_term, last_time_ms = last.last_time_ms
    if last.revision == 0:
        record = last.record(last_index)
        last_term = record.term
        last_time_ms = record.time_ms
    return Header(
        segment_id, last.sequence, first.prev_sequence, first.base_index, first.prev_term, first.prev_time_ms,
        size_bytes, last_index, last_term, last_time_ms, max([(<Segment>known).revision for known in sources]) + 1, records, edits,
    )
