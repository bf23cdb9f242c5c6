"""The directory of a log: finds the live segments, and creates, replaces and unlinks files in a crash-safe order.

See "The directory" in docs/dev/log-format.md. Does not know what is appended, nor the log's last index.
"""

cimport cython
from libc.stdint cimport uint64_t

from raftchat.log.header cimport SEGMENT_HEADER_SIZE, parse_segment_name, segment_path
from raftchat.log.mapping cimport Descriptor, hold
from raftchat.log.record cimport INDEX_MAX, Record, record_size
from raftchat.log.segment cimport Segment, make_segment, open_file, open_segment
from raftchat.log.sync cimport SyncLock

import contextlib
import errno
import os
import threading

from raftchat.log import ballast_parts
from raftchat.log.author_index import AUTHORS_SUFFIX
from raftchat.log.header import CorruptLog, Header
from raftchat.log.record import BadBatch

# Versions without search delete such a file as an index without a segment. Else its words would outlive their text.
TERMS_SUFFIX = ".terms.idx"


@cython.final
cdef class Directory:

    def __init__(self, str path, new_segment_id, size_t segment_size_bytes):
        self.syncing = SyncLock()
        self.preparing = threading.Lock()
        self.path = path
        self.new_segment_id = new_segment_id
        self.segment_size_bytes = segment_size_bytes
        self.live = []
        self.retired = []
        self.dead = []

    cdef bint open(self) except -1:
        """Steps 1 and 2 of "Opening": whether there is a log. Raises OSError, CorruptLog, ForeignFile, NewerFormat."""
        if not os.path.isdir(self.path):
            os.mkdir(self.path)
            sync_directory(os.path.dirname(os.path.abspath(self.path)))
        names = set(os.listdir(self.path))
        for name in names:
            if name.endswith(".tmp"):
                unlink(self.path, f"{self.path}/{name}")
            elif name.endswith(".idx") and name.partition(".")[0] + ".log" not in names:
                os.unlink(f"{self.path}/{name}")
        found = sorted([parse_segment_name(self.path, name) for name in names if name.endswith(".log")], key=_order)
        files = [open_segment(self.path, key[0], key[1], key is found[-1] and not key[2], key[2]) for key in found]
        # A rename by a process that crashed may not be durable yet.
        sync_directory(self.path)
        if files:
            live, self.retired, self.dead = chain(files)
            self._live_is(live)
            self.sequence = self.active.sequence
        return bool(files)

    cdef int _live_is(self, list live) except -1:
        cdef Segment segment
        self.live = live
        self.active = live[-1]
        self.first = self.active
        for segment in reversed(live):
            if segment.revision:
                break
            self.first = segment
        return 0

    cdef Segment holder(self, uint64_t index, uint64_t *last_index):
        """The segment of an entry, which must not be below the first. Lowers `last_index` to its last valid index."""
        cdef Segment segment
        cdef Py_ssize_t at
        for at in range(len(self.live) - 1, -1, -1):
            segment = <Segment>self.live[at]
            if segment.base_index <= index:
                return segment
            last_index[0] = segment.base_index - 1
        raise AssertionError(f"entry {index} is below the first")

    cdef list place(self, const char *data, size_t data_size, uint64_t last_index):
        """Distribute records over the active segment and new ones: (records, bytes) for each.

        A batch that fits into one segment is not split, so a single roll precedes it. A larger batch is split, and all
        its files are allocated beforehand.
        """
        cdef size_t capacity = self.segment_size_bytes - SEGMENT_HEADER_SIZE
        cdef size_t left = 0, offset = 0, size, count = 0, used = 0
        rooms = []
        if last_index < self.active.base_index:  # An empty segment is as good as a new one.
            left = self.active.size - self.active.end
        while offset < data_size:
            size = record_size(<const Record *>(data + offset))
            if size > capacity:
                raise BadBatch(f"a record of {size} bytes does not fit into a segment")
            if size > left:
                rooms.append((count, used))
                count = used = 0
                left = capacity
            count += 1
            used += size
            left -= size
            offset += size
        rooms.append((count, used))
        return rooms

    # Creating

    def spare_without_batch(self):
        """Like `spares(1)`, for a segment that no batch waits for. On a full disk it may be a short one."""
        path, size_bytes = f"{self.path}/spare.tmp", ballast_parts.short_segment_bytes(self.segment_size_bytes)
        try:
            return self.spares(1) if self.prepared else [make_spare(path, self.segment_size_bytes, False)]
        except OSError as error:
            if error.errno != errno.ENOSPC or not ballast_parts.is_spent(os.path.dirname(self.path)):
                raise
            if not ballast_parts.listed(os.path.dirname(self.path)):
                raise
        return [make_spare(path, size_bytes, True)]

    cdef list spares(self, size_t count):
        """Allocate `count` files, all or none: (path, Descriptor) of each. A full disk fails here, before any
        change."""
        spares = []
        if count and self.prepared is not None:
            spares.append(self.prepared)
            self.prepared = None
        try:
            for number in range(len(spares), count):
                name = f"spare-{number}.tmp" if number else "spare.tmp"
                spares.append(make_spare(f"{self.path}/{name}", self.segment_size_bytes, True))
        except OSError:
            self.discard(spares, 0)
            raise
        return spares

    cdef int discard(self, list spares, Py_ssize_t first) except -1:
        """Remove spares that are not needed, from that number on."""
        for path, _ in spares[first:]:
            with contextlib.suppress(OSError):
                unlink(self.path, path)
        return 0

    cdef int prepare(self) except -1:
        """Make the spare that will be needed next, durably, unless it is there."""
        if not self.preparing.acquire(blocking=False):
            return 0
        try:
            if self.prepared is None and self.failure is None and not self.closed:
                self.prepared_count += 1
                # A unique name: the previous spare may be about to be renamed.
                spare = make_spare(f"{self.path}/prepared-{self.prepared_count}.tmp", self.segment_size_bytes, False)
                try:
                    os.fdatasync((<Descriptor>spare[1]).fd)
                except OSError:
                    self.discard([spare], 0)
                    raise
                self.prepared = spare
        finally:
            self.preparing.release()
        return 0

    cdef int reserve_active(self) except -1:
        """Allocate the blocks of a reopened active segment before writing to it. Raises OSError."""
        if not self.active.reserved:
            os.posix_fallocate(self.active.file.fd, 0, self.active.size)
            self.active.reserved = True
        return 0

    cdef int continue_after(
        self, uint64_t last_index, uint64_t last_term, uint64_t last_time_ms, list spares, size_t number, bint keep
    ) except -1:
        """Turn a spare into the active segment, which goes on after `last_index`.

        The superseded segments become dead; all older ones, unless `keep`. On OSError or ValueError before the rename,
        the log is unchanged and the spares from `number` on are removed.
        """
        cdef Segment segment
        cdef Descriptor file
        live = [known for known in self.live if keep and known.base_index <= last_index]
        segment_id, sequence = self.new_segment_id(), self.sequence + 1
        prev_sequence = live[-1].sequence if live else 0
        path = segment_path(self.path, sequence, last_index + 1)
        try:
            require_id(segment_id)
            spare, file = spares[number]
            size_bytes = os.fstat(file.fd).st_size
            header = Header(segment_id, sequence, prev_sequence, last_index + 1, last_term, last_time_ms, size_bytes)
            segment = make_segment(path, file, header)
            os.fdatasync(file.fd)
            if self.active is not None and self.active.file is not None:
                with self.errors_are_fatal():
                    os.fdatasync(self.active.file.fd)
            os.rename(spare, path)
        except (OSError, ValueError):
            self.discard(spares, number)
            raise
        with self.errors_are_fatal():
            sync_directory(self.path)
        self.dead += self.live[len(live):]
        if not keep:
            self.dead += [known for known, _ in self.retired]
            self.retired = []
        self.sequence = sequence
        if self.active is not None:
            self.active.file = None
        self._live_is([*live, segment])
        return 0

    @contextlib.contextmanager
    def errors_are_fatal(self):
        """An OSError in this block leaves the disk's state unknown, so the log refuses all later writes.

        Holds the sync lock, because the kernel reports a failed write only once per open file. Of two concurrent syncs
        the second would succeed, and a segment with a hole would be sealed.
        """
        with self.syncing:
            if self.failure is None and self.syncing.failure:
                self.failure = OSError(self.syncing.failure, os.strerror(self.syncing.failure))
            if self.failure is not None:
                raise OSError(self.failure.errno, "the log cannot go on after a failed sync") from self.failure
            try:
                yield
            except OSError as error:
                self.fail(error)
                raise

    def fail(self, error):
        """Refuse all further writes."""
        with self.syncing:
            if self.failure is None:
                self.failure = error
            self.syncing.failure = error.errno or errno.EIO

    cdef list install(self, object compacted):
        """Replace the inputs of a compaction by its result, placed or not. Returns them with their last indexes."""
        cdef Segment segment, known
        path = segment_path(self.path, compacted.sequence, compacted.base_index, compacted.revision)
        try:
            first, after = self._replaced_by(compacted)
            segment = open_file(compacted.path, False)
            its = (segment.sequence, segment.base_index, segment.revision, segment.last_index, segment.segment_id)
            if its != (compacted.sequence, compacted.base_index, compacted.revision, compacted.last_index,
                       compacted.segment_id) or segment.prev_sequence != (<Segment>self.live[first]).prev_sequence:
                raise ValueError(f"{compacted.path} is not what was compacted")
            if compacted.path != path:
                os.rename(compacted.path, path)
        except (OSError, ValueError):
            with contextlib.suppress(OSError):
                unlink(self.path, compacted.path)
            raise
        if compacted.path != path:
            with self.errors_are_fatal():
                sync_directory(self.path)
        segment.path = path
        replaced = []
        for at in range(first, after):
            known = self.live[at]
            replaced.append((known, (<Segment>self.live[at + 1]).base_index - 1))
        self.retired = [*self.retired, *replaced]
        self._live_is([*self.live[:first], segment, *self.live[after:]])
        return replaced

    def _replaced_by(self, compacted):
        """The range in `live` of a compacted segment's inputs. Raises ValueError."""
        firsts = [at for at, known in enumerate(self.live) if known.base_index == compacted.base_index]
        lasts = [at for at, known in enumerate(self.live[:-1]) if known.sequence == compacted.sequence]
        if firsts and lasts and firsts[0] <= lasts[0]:
            first, after = firsts[0], lasts[0] + 1
            revision = max([known.revision for known in self.live[first:after]])
            if revision < compacted.revision and self.live[after].base_index - 1 == compacted.last_index:
                return first, after
        raise ValueError(f"what {compacted.path} was made of is not live")

    # Removing

    cdef int unlink_dead(self) except -1:
        while self.dead:
            unlink(self.path, (<Segment>self.dead.pop()).path)
        return 0

    cdef list drop_prefix(self, uint64_t first_index):
        """Retire sealed segments that hold nothing from `first_index` on: (Segment, last entry)."""
        dropped = []
        while len(self.live) > 1 and (<Segment>self.live[1]).base_index <= first_index:
            dropped.append((self.live[0], (<Segment>self.live[1]).base_index - 1))
            self._live_is(self.live[1:])
        self.retired = [*self.retired, *dropped]
        return dropped

    cdef int unlink_retired(self, list paths) except -1:
        """Remove retired files, oldest first. Raises ValueError if one is not retired, or would revive an older one."""
        going = sorted([pair for pair in self.retired if pair[0].path in paths], key=lambda pair: _order_of(pair[0]))
        if len(going) != len(set(paths)):
            raise ValueError("not all of these files are retired")
        staying = [pair[0] for pair in self.retired if pair not in going]
        others = [*self.live, *[pair[0] for pair in self.retired]]
        for known, _ in going:
            # At the next open, older files that nothing replaces would be live again, or separated from the log by a
            # gap.
            if not any([replaces(other, known) for other in others]) and any(
                [_order_of(other) < _order_of(known) for other in staying]
            ):
                raise ValueError(f"older files than {known.path} must be unlinked before it")
        for pair in going:
            try:
                unlink(self.path, pair[0].path)
            except FileNotFoundError:       # Somebody else removed it.
                sync_directory(self.path)
            self.retired = [other for other in self.retired if other is not pair]
        return 0

    cdef int close(self) except -1:
        self.closed = True
        self.live, self.retired = [], []
        self.active = self.first = None
        self.prepared = None
        return 0

    def verify(self, uint64_t last_index, on_progress):
        """Check all records: the number of valid ones, and each fault. `on_progress(bytes done, bytes in all)`."""
        cdef Segment segment
        good, done, faults = 0, 0, []
        live = list(self.live)
        total = sum([(<Segment>known).size for known in live])
        bounds = [known.base_index - 1 for known in live[1:]] + [last_index]
        for segment, last in zip(live, bounds):
            progress = None if on_progress is None else lambda part: on_progress(done + part, total)
            found, bad = segment.verify(last, progress)
            good += found
            faults += bad
            done += segment.size
            if on_progress is not None:
                on_progress(done, total)
        return good, faults


cdef tuple make_spare(str path, size_t size_bytes, bint may_take_ballast):
    """(path, Descriptor) of a file with all its blocks reserved. On OSError there is none."""
    is_part = may_take_ballast and ballast_parts.take(path, size_bytes)
    file = hold(os.open(path, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC | (0 if is_part else os.O_TRUNC), 0o600))
    try:
        os.posix_fallocate(file.fd, 0, size_bytes)
    except OSError:
        with contextlib.suppress(OSError):
            os.unlink(path)
        raise
    return path, file


cdef int require_id(segment_id) except -1:
    if not 1 <= segment_id <= 0xFFFFFFFFFFFFFFFF:
        raise ValueError(f"segment id is {segment_id}, must be 1 to 2**64 - 1")
    return 0


cdef int unlink(str directory, path) except -1:
    """Remove a file and its indexes. The term and author indexes go last, because a thread may be writing them."""
    if path.endswith(".log"):
        with contextlib.suppress(FileNotFoundError):
            os.unlink(f"{path[:-4]}.idx")
    try:
        os.unlink(path)
    finally:
        for suffix in (TERMS_SUFFIX, AUTHORS_SUFFIX):
            if path.endswith(".log") and os.path.exists(path[:-4] + suffix):
                with contextlib.suppress(FileNotFoundError):
                    os.unlink(path[:-4] + suffix)
    return sync_directory(directory)


cdef int sync_directory(path) except -1:
    fd = os.open(path, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    try:
        os.fsync(fd)
    finally:
        os.close(fd)
    return 0


def _order(key):
    return key[0], key[2], key[1]


def _order_of(segment):
    return segment.sequence, segment.revision


cdef bint replaces(Segment one, Segment other) except -1:
    """Whether `one` is a compacted segment that covers `other`."""
    return (
        one.revision != 0
        and _order_of(one) > _order_of(other)
        and one.base_index <= other.base_index <= one.last_index
    )


cdef list live_chain(list files):
    """The live segments in order, found by following `prev_sequence` from the last file. Raises CorruptLog."""
    cdef Segment segment, previous
    by_sequence = {}
    for segment in files:
        previous = by_sequence.get(segment.sequence)
        if previous is not None and (previous.revision == segment.revision or segment.base_index > previous.base_index):
            raise CorruptLog(segment.path, None, "another segment has the same sequence")
        by_sequence[segment.sequence] = segment
    live = [files[-1]]
    while True:
        segment = live[-1]
        previous = by_sequence.get(segment.prev_sequence)
        if previous is None:
            break
        if previous.base_index >= segment.base_index:
            raise CorruptLog(segment.path, 0, "its base index is not above that of the segment before it")
        if previous.revision and previous.last_index + 1 != segment.base_index:
            raise CorruptLog(segment.path, 0, "it does not begin where the compacted segment before it ends")
        live.append(previous)
    live.reverse()
    return live


cdef tuple chain(list files):
    """Classify the sorted segments as (live, retired, dead). Retired ones come with their last valid index.

    Raises CorruptLog for two of one sequence and revision, and for a segment that is neither live nor overridden.
    """
    cdef Segment segment
    live = live_chain(files)
    counts = {_order_of(known) for known in live}
    compacted = [known for known in live if known.revision]
    oldest = live[0].sequence
    starts_here = live[0].prev_sequence == 0
    retired, dead, override, bounds = [], [], INDEX_MAX, []
    for segment in reversed(files):
        if _order_of(segment) in counts:
            override = segment.base_index
            bounds.append(segment)
            continue
        standing = [known for known in compacted if replaces(known, segment)]
        if standing:
            last_index = min([standing[0].last_index] + [
                known.base_index - 1 for known in bounds if known.base_index > segment.base_index
            ])
            retired.append((segment, last_index))
            bounds.append(segment)
        elif (starts_here and segment.sequence < oldest) or segment.base_index >= override:
            dead.append(segment)
        else:
            raise CorruptLog(segment.path, None, "a segment is missing between this one and the next")
    retired.reverse()
    return live, retired, dead
