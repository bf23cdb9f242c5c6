"""The segmented log, in Cython. Specified in `docs/dev/log-format.md`; `tests/support/reference_log` is its model.

One process owns a directory (`Log`); any number may read committed entries (`LogReader`). Neither class is thread-safe,
except for `SyncPoint.wait` and where a method says so. Does not know Raft's rules, rooms, processes or clocks.
"""

from array import array
from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Final, NamedTuple, final

from raftchat.log.authors import Names
from raftchat.log.sync import SyncPoint as SyncPoint
from raftchat.log.sync import SyncThread as SyncThread

Buffer = bytes | bytearray | memoryview

RECORD_HEADER_BYTES: Final[int]
SEGMENT_HEADER_BYTES: Final[int]
TERMS_SUFFIX: Final[str]
"""Replaces `.log` in the name of a segment's term index. The log deletes that file with the segment."""
KIND_NOOP: Final[int]
KIND_MEMBERSHIP: Final[int]
KIND_POST: Final[int]
KIND_TRIM: Final[int]
KIND_REMOVE_ROOM: Final[int]
KIND_RETENTION: Final[int]

class LogError(Exception):
    """What is wrong with a log, and where: `path`, `offset` (bytes, None if the whole file) and `reason`."""

    path: str
    offset: int | None
    reason: str

suspects: Final[set[str]]
"""The paths of all `CorruptLog` errors of this process. Whoever checks a file takes it out."""

class CorruptLog(LogError): ...
class ForeignFile(LogError): ...
class NewerFormat(LogError): ...

class BadBatch(ValueError):
    """Invalid records from a peer or a worker."""

class Entry(NamedTuple):
    index: int  # type: ignore[assignment]  # hides tuple.index
    term: int
    time_ms: int
    kind: int
    key: bytes
    meta: bytes
    value: bytes

class Segment(NamedTuple):
    sequence: int
    base_index: int
    segment_id: int
    path: str
    revision: int
    """0: a plain segment; above: compacted."""
    last_index: int
    """The segment's last valid index. For the active segment, the log's last index."""
    size_bytes: int
    """The file's size."""

class Recovery(NamedTuple):
    """The active segment at opening: where its records end, and how far non-zero bytes extend beyond that.

    `torn`: that tail never became durable (or the file was too short), and was cut.
    """

    torn: bool
    path: str
    offset: int
    dropped_bytes: int

@final
class Batch:
    """Consecutive entries of one term from one segment; a membership entry is always alone in its batch.

    `data` is a view of the mapped log, or of the frame it came in: whole records, checksummed under `segment_id`.
    """

    first_index: int
    last_index: int
    term: int
    segment_id: int
    data: memoryview
    membership: bytes | None

def pack(kind: int, key: Buffer, value: Buffer, meta: Buffer = b"") -> bytes:
    """One unstamped record. Raises ValueError for kind 0, key over 64 KiB - 1 or meta over 255 bytes."""

def parse_batch(data: Buffer, segment_id: int, first_index: int) -> Batch:
    """Check records that a peer sent. Raises BadBatch unless whole, in order, of one term, and every checksum right."""

def keyed(data: Buffer, meta_size_bytes: int) -> tuple[int, list[tuple[int, int, bytes]]]:
    """How many records these are, and (index, time_ms, meta) of those whose meta has that size.

    Only posts, edits, deletes and commands about the schedule count.

    Index and time are 0 where they are unstamped. Checksums are not looked at. Raises BadBatch.
    """

def check_unstamped(data: Buffer, record_size_max_bytes: int) -> int:
    """How many unstamped records `data` is made of. Raises BadBatch unless whole, of kind ≥ 16 and within the size."""

@final
class Log:
    first_index: int
    """The first index after the last compacted segment; no gaps follow. `last_index + 1` when empty."""
    last_index: int
    last_term: int
    last_time_ms: int
    synced_index: int
    """Everything up to here is durable."""
    generation: int
    """Number of tail cuts since opening: an index means the same entry only within one generation."""
    active_sequence: int
    active_used_bytes: int
    """How far the active segment is filled, its header included."""
    size_bytes: int
    """The total size of the segment files, as of their opening or creation."""
    failed: bool
    """A sync failed or an append was partial, so the log refuses further writes."""
    recovery: Recovery | None
    """None: the log is new."""
    def __init__(
        self,
        directory: str,
        *,
        new_segment_id: Callable[[], int],
        segment_size_bytes: int,
        durable_hint: int = 0,
    ) -> None:
        """Open or create (docs/dev/log-format.md, "Opening"). Raises CorruptLog, ForeignFile, NewerFormat, OSError."""

    def append(self, records: Buffer, term: int, time_ms: int) -> tuple[int, int]:
        """Stamp unstamped records and append them: first and last index. One pass, no copy but into the mapping.

        `time_ms` below `last_time_ms` is raised to it. Raises OSError (ENOSPC) when no segment can be made; then,
        unless `failed`, nothing was appended. Raises BadBatch if `records` are not whole records, or one is larger
        than a segment.
        """

    def append_batch(self, batch: Batch, from_index: int) -> None:
        """Append the records of a checked batch from `from_index`, which must be `last_index + 1`, as they are.

        Raises BadBatch if term or time would go back, OSError as `append` does.
        """

    def begin_sync(self) -> SyncPoint:
        """A sync point for all entries so far. The log may append, and even roll, while it is flushed."""

    def end_sync(self, point: SyncPoint) -> None:
        """Advance `synced_index` to the point's, unless the tail was cut since. Raises ValueError before `wait`."""

    def term_at(self, index: int) -> int:
        """Term of an entry; also of `first_index - 1`; 0 for index 0. Raises IndexError elsewhere."""

    def slice(self, first_index: int, max_bytes: int) -> Batch | None:
        """The longest batch from `first_index` within `max_bytes`, but at least one entry; None past the end. No copy.

        It ends before an entry that is corrupt; only if that is the first, CorruptLog is raised.
        """

    def entries(self, first_index: int, last_index: int, max_bytes: int = ...) -> list[Entry]:
        """The entries of a range, as many as fit into `max_bytes` of log, but at least one. Raises IndexError."""

    def find_kind(self, kind: int, first_index: int = 0) -> list[Entry]:
        """All entries of one kind from an index on (walks every header there: for opening, and kinds that are rare)."""

    def roll(self) -> None:
        """Seal the active segment, unless it is empty, and begin a new one. Raises OSError; then nothing changed."""

    def prepare(self) -> None:
        """Preallocate the next segment's file, so that a roll need not wait for it. In any thread. Raises OSError."""

    def install(self, compacted: Compacted) -> list[Segment]:
        """Replace the inputs of a compaction by its result, placed or not. Returns the retired inputs. Durable.

        Raises ValueError if the inputs are no longer live, OSError if the rename fails. Then the log is unchanged, and
        the compacted file is removed.
        """

    def retired(self) -> list[Segment]:
        """Files that were found at open or left by `install` and `drop_prefix`, and not unlinked yet."""

    def unlink(self, retired: Sequence[Segment]) -> None:
        """Remove retired files and their indexes, the oldest first, each durably. In any thread, one at a time.

        Raises OSError, ValueError if one is not retired, or older ones must go before it.
        """

    def truncate_suffix(self, last_index: int) -> None:
        """Keep up to `last_index`: a new segment is made, nothing is shrunk. Durable on return.

        Raises IndexError outside first_index - 1 to last_index, OSError if no segment can be made; then nothing is cut.
        """

    def drop_prefix(self, first_index: int) -> list[Segment]:
        """Retire and return the sealed segments that end before `first_index`. Their files remain."""

    def reset(self, last_index: int, last_term: int, last_time_ms: int) -> None:
        """Forget everything and continue after `last_index` (an installed snapshot)."""

    def segments(self) -> list[Segment]: ...
    def verify(self, on_progress: Callable[[int, int], None] | None = None) -> tuple[int, list[LogError]]:
        """Check all records: the number of valid ones, and each fault. `on_progress(bytes done, bytes in all)`."""

    def close(self) -> None:
        """Batches that were handed out stay readable. Nothing is synced."""

class Compacted(NamedTuple):
    """A compacted segment that is complete and durable under a temporary name."""

    path: str
    sequence: int
    base_index: int
    revision: int
    last_index: int
    segment_id: int
    records: int
    size_bytes: int

def compact(
    directory: str,
    segments: Sequence[Segment],
    floors: Mapping[bytes, int],
    *,
    new_segment_id: Callable[[], int],
    blanked: Collection[int] = (),
    edits: Collection[int] = (),
    on_progress: Callable[[int, int], None] | None = None,
    size_bytes: int = 0,
) -> Compacted:
    """Write the live records of adjacent sealed segments to one flushed `.tmp` file. In any thread, mostly without the
    GIL.

    A post is live if `floors` has its key and its index is not below that floor. Posts in `blanked` lose their text. Of
    the other records only those in `edits` are kept. Both are ascending indexes. `size_bytes`: the most that the
    file will have, if known. It may then be made from a part of the ballast.

    `on_progress(bytes done, bytes in all)` is called every MiB and may sleep or raise. Raises CorruptLog, OSError, and
    ValueError for 2**32 entries or more; then no file remains.
    """

def place(directory: str, compacted: Compacted) -> Compacted:
    """Rename a compacted segment, after its index if it has one, to its final name. Its inputs remain. In any thread.

    Durable on return, so that `Log.install` need not wait for the disk. Raises OSError if the rename failed. Raises
    LogError if it may not be durable: then the log's owner must stop.
    """

def write_index(segment: Segment | Compacted) -> int:
    """Make the `.idx` file of a sealed segment, mostly without the GIL, in any thread: its size. Raises OSError,
    CorruptLog."""

def has_index(segment: Segment) -> bool:
    """Whether the segment has an intact `.idx` of this version. Skips the postings, so it reads only a few pages."""

class Trim(NamedTuple):
    """A room's new floor, and the amount that it removes."""

    floor: int
    """First message that stays, or the bound if none does."""
    messages: int
    bytes: int
    first_id: int
    """0: no message stays."""

class KeyRun(NamedTuple):
    """Entries of one kind and key within a scanned range."""

    kind: int
    key: bytes
    indexes: array[int]
    """Type 'Q', ascending."""
    bytes: int
    """Their size in the log, headers and padding included."""
    last_time_ms: int
    rich: tuple[int, ...]
    """Those of `indexes` that are posts whose value begins with another member than `User`."""
    referring: tuple[int, ...]
    """Those of `rich` with a member other than `Mentions`, `Bot` and `Guest`."""
    principals: list[int]
    """Those that its posts have (`chat/principals.py`), in order. One that repeats the one before is left out."""

class Mapped(NamedTuple):
    """The bytes of a segment. They stay readable for as long as they are referenced."""

    path: str
    segment_id: int
    base_index: int
    last_index: int
    """Later records do not count, and must not be read."""
    start: int
    """Offset of the first record."""
    data: memoryview

@final
class LogReader:
    """Committed entries for other processes, from read-only mappings. Every record read is checked.

    Reading raises IndexError below the first segment known, CorruptLog where a record is bad or there is none yet, and
    FileNotFoundError in a segment that was unlinked before it was added.
    """

    def __init__(self, directory: str) -> None: ...
    def add_segment(self, sequence: int, base_index: int, revision: int = 0) -> list[object]:
        """Add a new segment. It replaces known ones with a sequence up to its own and a base index from its own on.

        Returns the replaced segments, which stay mapped while referenced. Unmapping 64 MiB that were read takes 2 ms,
        so a caller that must not stall drops them one at a time. Only a compacted segment may have a lower sequence
        than a known one. A missing file is no error until it is read, as retention may be ahead of the reader. Raises
        ValueError, or as opening a log does.
        """

    def drop_prefix(self, first_index: int) -> list[object]:
        """Forget and return the segments that end before `first_index`, after the owner has retired them.

        Their space is freed once the caller drops them, as with `add_segment`.
        """

    def use_index(self, sequence: int) -> bool:
        """Use this sealed segment's index file, and free the postings in memory. False: the file is unusable."""

    def bad_indexes(self) -> list[int]:
        """The sequences of segments whose index is unusable. Rebuild each, then call `use_index` again."""

    def expire_checks(self) -> bool:
        """Check each index again at its next use: the kernel may have read it from the disk again since.

        Return whether an author index was damaged while it was open. Then results of `authors` may have been wrong.
        """

    def mapped(self, last_index: int) -> list[Mapped]:
        """The segments with entries up to `last_index`, oldest first, except those that were gone when added."""

    def scan(self, first_index: int, last_index: int) -> list[KeyRun]:
        """Group a range by (kind, key), in order of first appearance. Collects postings for segments without index.

        Ranges follow each other, and may come again; the first may begin anywhere. Compacted segments cannot be
        scanned (IndexError).
        """

    def below(self, key: bytes, index: int, limit: int, floor: int) -> array[int]:
        """The last `limit` posts of a room with floor ≤ ID < index: IDs ('Q'), ascending.

        What lies below `index` must be committed.
        """

    def authors(
        self,
        key: bytes,
        index: int,
        wanted: int,
        floor: int,
        max_bytes: int,
        changes: Callable[[bytes, int, int], array[int]] | None,
        names: Names,
    ) -> tuple[int, array[int], array[int], list[int]]:
        """Like `below`, with who wrote each post and whom it mentions.

        Reading stops after `wanted` messages that the room shows, after 1.25 times `wanted` posts, or after about
        `max_bytes`. `changes` is `ChangeRows.flat_between`, or None if the room has no edits or deletions. That
        callback must not use this reader.

        Returns the index from which no post is missing, the rows (`log/authors.pxd`) of authors and of mentions, and
        the IDs whose rows may be wrong, because a record is damaged or a name has a JSON escape.
        """

    def posts(self, key: bytes, ids: Sequence[int]) -> list[Entry]:
        """The entries of a room's posts with these ascending IDs. Leaves out those that are damaged or compacted away.

        The lookup uses the room's postings, and so is faster than `entries`. It raises the same errors.
        """

    def above(self, key: bytes, index: int, limit: int, last_index: int) -> array[int]:
        """The first `limit` posts of a room with index < ID ≤ last_index: IDs ('Q'), ascending."""

    def trim(
        self, key: bytes, floor: int, last_index: int, *, messages: int, bytes: int, before_ms: int, below: int
    ) -> Trim:
        """The lowest floor that removes enough of a room's posts from `floor` to `last_index`.

        Enough is at least `messages` and `bytes`, all posts older than `before_ms`, and all below index `below`. Whole
        segments are counted from their index; records are read only in the segment of the new floor.
        """

    def live_bytes(self, floors: Mapping[bytes, int], base_index: int, last_index: int) -> int:
        """The size of the live posts up to `last_index` in the segment at `base_index`; mostly without the GIL.

        Live: in a room that `floors` has, and not below its floor. Raises IndexError if there is no such segment.
        """

    def nth_oldest(self, floors: Mapping[bytes, int], last_index: int, *, messages: int, bytes: int) -> int:
        """The lowest index that has at least `messages` live posts and `bytes` of them below it, over all rooms.

        Live: in a room that `floors` has, not below its floor, up to `last_index`. `last_index` + 1 if there are fewer.
        """

    def entries(self, first_index: int, last_index: int, max_bytes: int = ...) -> list[Entry]:
        """The entries of a range, as many as fit into `max_bytes` of log, but at least one. Raises IndexError.

        What a compacted segment left out is skipped, here and in `frames`.
        """

    def term_at(self, index: int) -> int:
        """Term of an entry. Raises IndexError, also if a compacted segment left it out."""

    def page(self, indexes: Sequence[int]) -> bytes:
        """A JSON array of these posts, rendered straight from the mapping. ValueError if one is not a post, or gone."""

    def frames(
        self,
        first_index: int,
        last_index: int,
        names: Mapping[bytes, bytes] | None,
        floor_of: Callable[[bytes], int | None] | None = None,
    ) -> list[tuple[bytes, bytes]]:
        """(key, `{"RoomName":…,"Post":{…}}`) for each post in the range, in order.

        `names` maps a key to its JSON string; posts of other keys are skipped. None: all keys. With `floor_of`, posts
        below their room's floor are skipped, as are rooms whose floor is None and posts that compaction removed.
        """

    def close(self) -> None: ...
