"""Frames between a worker and the Raft process, over a Unix stream socket made by the supervisor.

    u32 size of what follows | u8 type | body        (little-endian)

A sender writes all frames of one event loop iteration in one call. This module does no I/O: `FrameReader` splits a byte
stream, and the functions encode and decode bodies.

| type | from | body |
|---|---|---|
| PROPOSE   | worker | u64 batch, then unstamped records (docs/dev/log-format.md) |
| PROPOSE_KEYED | worker | u64 batch, u64 count, a digest of each idempotency key's alternative form, the records |
| PROPOSE_NEXT | worker | u64 index, then as PROPOSE_KEYED: refused unless this node can append it now, at index + 1 |
| FIND_POST | worker | u64 context, a post's `meta`, its key's other digest: STATUS_IS then has `KeyTable.find_post` |
| READ      | worker | u64 context: one linearizable read, for all requests that wait |
| STATUS    | worker | u64 context |
| VIEW      | worker | u64 context: as STATUS, and a follower asks the leader how far the members are |
| COUNTERS  | worker | JSON object of numbers since start, for /metrics |
| BAD_INDEX | worker | u64 sequence: the index of this segment is corrupt and must be rebuilt |
| SUSPECT   | worker | the path of a file in which it met damage, in the file system's encoding |
| FAULT     | worker | UTF-8: the summary of an internal error that it has survived (server/core/services/faults.py) |
| CHANGE    | worker | u64 context, JSON (membership_requests.py): a membership change |
| BEGIN     | worker | nothing: the worker has started and asks for its initial state |
| SERVING   | worker | nothing: it has applied what was committed and accepts connections |
| ATTEMPT   | worker | u64 context, u8 near, 16 bytes name, 16 bytes address (digests): a password attempt |
| RIGHT     | worker | as ATTEMPT; the context is ignored: the password was right |
| SIGNAL    | both   | u8 ordered, then bytes for all workers of the cluster (peers/signal_relay.py) |
| FILES     | worker | u64 context, JSON (file_requests.py): store, read or check a file |
| JOIN_PORT | worker | u64 context: STATUS_IS then has what a join token needs (node/newcomers.py) |
| JOIN      | both   | u64 context, JSON (join_requests.py): a newcomer's request, and the worker's answer |
| HELLO     | raft   | JSON: log directory, node id, epoch, path of the snapshot to begin from (null: none) |
| SEGMENT   | raft   | u64 sequence, u64 base index, u64 revision |
| INDEXED   | raft   | u64 sequence: the index of this sealed segment can be used |
| DROPPED   | raft   | u64 index: segments that end before this entry are gone |
| COMMIT    | raft   | u64 commit index |
| LEADER    | raft   | u64 node id (0: none), u64 term, u8 ready, u8 behind |
| ACCEPTED  | raft   | u64 batch, u64 first index, u64 term, u64 time_ms: appended, **not yet committed** |
| REFUSED   | raft   | u64 batch, u8 reason |
| READ_AT   | raft   | u64 context, u64 index (0: failed) |
| STATUS_IS | raft   | u64 context, JSON |
| CHANGED   | raft   | u64 context, JSON (membership_requests.py): the result of a CHANGE |
| FILES_ARE | raft   | u64 context, u8 result, bytes (file_requests.py) |
| ATTEMPTED | raft   | u64 context, u32 milliseconds to wait before trying again; 0: allowed and counted |
| TIME      | raft   | i64 `ClusterTime.offset_ms` (cluster_time.py), or nothing for None |

Every PROPOSE gets exactly one ACCEPTED or REFUSED. An ACCEPTED comes before the COMMIT that covers it.

After BEGIN the Raft process sends HELLO, each SEGMENT in sequence order, INDEXED for those with an index, COMMIT and
LEADER. From then on it sends changes. A SEGMENT comes before the first COMMIT that needs it. A segment with a revision
above 0 is compacted. It replaces all segments whose sequence is at most its own and whose base index is at least its
own. Its INDEXED follows.

Cython twin: `server/core/services/link/_post_link.pyx`.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Sequence
from enum import IntEnum
from struct import Struct
from typing import Any, NamedTuple, cast

import orjson

from raftchat.common.units import TIME_MAX_MS
from raftchat.ipc import membership_requests
from raftchat.ipc._splitter import BadFrame as BadFrame
from raftchat.ipc._splitter import FrameReader as FrameReader
from raftchat.ipc._splitter import FrameSplitter as FrameSplitter
from raftchat.ipc.membership_requests import Change, ChangeResult

Buffer = bytes | bytearray | memoryview

WHO_SIZE_BYTES = 16
"""Size of the digest of a name or an address in ATTEMPT, RIGHT and the matching peer messages."""

KEY_SIZE_BYTES = 16
"""Size of one digest in PROPOSE_KEYED."""

TIME_LIMIT_MS = TIME_MAX_MS + 1
"""The year 10000 in milliseconds since 1970. Timestamps stay below it, because RFC 3339 cannot express it."""


class FrameType(IntEnum):
    PROPOSE = 1
    READ = 2
    STATUS = 3
    COUNTERS = 4
    SERVING = 5
    BAD_INDEX = 6
    CHANGE = 7
    VIEW = 8
    ATTEMPT = 9
    RIGHT = 10
    BEGIN = 11
    PROPOSE_KEYED = 12
    SUSPECT = 13
    JOIN_PORT = 14
    FAULT = 15
    HELLO = 16
    SEGMENT = 17
    COMMIT = 18
    LEADER = 19
    ACCEPTED = 20
    REFUSED = 21
    READ_AT = 22
    STATUS_IS = 23
    INDEXED = 24
    DROPPED = 25
    CHANGED = 26
    ATTEMPTED = 27
    TIME = 28
    SIGNAL = 40
    JOIN = 41
    FILES = 44
    FILES_ARE = 45
    PROPOSE_NEXT = 46
    FIND_POST = 47


class Refusal(IntEnum):
    """Why a batch of proposals was refused. Except with LOST, the batch was not appended and never will be."""

    NO_LEADER = 1
    """No leader is reachable now. The batch may be sent again."""
    OVERLOADED = 2
    """Too much data waits for the quorum or for the connection to the leader. The batch may be sent again later."""
    DISK_FULL = 3
    """The disk of this node is full, or those of a majority. The batch may be sent again once there is space."""
    LOST = 4
    """It was on its way to the leader when the connection broke: the outcome is unknown."""
    BAD = 5
    """The records are malformed or exceed the limits. Sending them again will not help."""
    SHUTTING_DOWN = 6
    """The batch may be sent to another node."""
    KEY_REUSED = 7
    """Its idempotency key was used for another message."""
    ONE_BY_ONE = 8
    """Some idempotency keys in the batch are already known: send each record as its own batch."""


class Hello(NamedTuple):
    log_directory: str
    node_id: int
    epoch: int
    cluster_id: str
    snapshot: str | None = None
    """Path of the snapshot to begin from; None: replay begins at the first entry."""


class Leader(NamedTuple):
    node_id: int
    """0: none known."""
    term: int
    ready: bool
    """A leader is known, and this node has reached the commit index that it last asked for and can keep up."""
    behind: bool = False
    """This node lacks committed entries and will not get them soon. Clients should ask another node."""


class Accepted(NamedTuple):
    batch: int
    first_index: int
    term: int
    """0: the batch's only record repeats an idempotency key, and is already committed at `first_index`."""
    time_ms: int


SIZE = Struct("<I")
_HEAD = Struct("<IB")
_HEAD_U64 = Struct("<IBQ")
_HEAD_2_U64 = Struct("<IBQQ")
_HEAD_ACCEPTED = Struct("<IBQQQQ")
_U64 = Struct("<Q")
_I64 = Struct("<q")
_2_U64 = Struct("<QQ")
_3_U64 = Struct("<QQQ")
_U64_U8 = Struct("<QB")
_LEADER = Struct("<QQBB")
_ACCEPTED = Struct("<QQQQ")
_ATTEMPT = Struct(f"<QB{WHO_SIZE_BYTES}s{WHO_SIZE_BYTES}s")
_ATTEMPTED = Struct("<QI")
_FIND_POST = Struct(f"<Q{KEY_SIZE_BYTES + _U64.size}s{KEY_SIZE_BYTES}s")


def _frame(kind: FrameType, body: bytes = b"") -> bytes:
    return _HEAD.pack(1 + len(body), kind) + body


def encode_numbered(kind: FrameType, number: int, tail: bytes = b"") -> bytes:
    """A frame whose body begins with a u64. The frames of posts and reads pack their own, which saves a call."""
    return _HEAD_U64.pack(1 + _U64.size + len(tail), kind, number) + tail


def encode_propose(batch: int, records: Iterable[Buffer]) -> bytes:
    """`records`: unstamped records, one or more in each buffer, in the order in which they shall be appended."""
    data = b"".join(records)
    return _HEAD_U64.pack(1 + _U64.size + len(data), FrameType.PROPOSE, batch) + data


def encode_propose_keyed(batch: int, records: Iterable[Buffer], others: Sequence[bytes]) -> bytes:
    """`others`: for each record, the digest of its key's alternative form (`chat/messages/keys.py`)."""
    data = b"".join((*others, *records))
    return _HEAD_2_U64.pack(1 + _2_U64.size + len(data), FrameType.PROPOSE_KEYED, batch, len(others)) + data


def encode_propose_next(last_index: int, batch: int, record: bytes, other: bytes) -> bytes:
    """Encode the proposal of a record that may only be appended directly after `last_index`.

    `other`: the digest of the idempotency key's alternative form; empty for a record without a key.
    """
    return encode_numbered(FrameType.PROPOSE_NEXT, last_index, _2_U64.pack(batch, bool(other)) + other + record)


def encode_find_post(context: int, meta: bytes, other: bytes) -> bytes:
    return _frame(FrameType.FIND_POST, _FIND_POST.pack(context, meta, other))


def encode_read(context: int) -> bytes:
    return _HEAD_U64.pack(1 + _U64.size, FrameType.READ, context)


def encode_status(context: int, *, view: bool = False) -> bytes:
    return encode_numbered(FrameType.VIEW if view else FrameType.STATUS, context)


def encode_counters(counters: dict[str, int | float]) -> bytes:
    return _frame(FrameType.COUNTERS, orjson.dumps(counters))


def encode_begin() -> bytes:
    return _frame(FrameType.BEGIN)


def encode_serving() -> bytes:
    return _frame(FrameType.SERVING)


def encode_hello(hello: Hello) -> bytes:
    fields = {
        "LogDirectory": hello.log_directory,
        "ID": hello.node_id,
        "Epoch": hello.epoch,
        "Snapshot": hello.snapshot,
        "ClusterID": hello.cluster_id,
    }
    return _frame(FrameType.HELLO, orjson.dumps(fields))


def encode_segment(sequence: int, base_index: int, revision: int = 0) -> bytes:
    return _frame(FrameType.SEGMENT, _3_U64.pack(sequence, base_index, revision))


def encode_indexed(sequence: int) -> bytes:
    return encode_numbered(FrameType.INDEXED, sequence)


def encode_bad_index(sequence: int) -> bytes:
    return encode_numbered(FrameType.BAD_INDEX, sequence)


def encode_fault(summary: str) -> bytes:
    return _frame(FrameType.FAULT, summary.encode())


def encode_suspect(path: str) -> bytes:
    return _frame(FrameType.SUSPECT, os.fsencode(path))


def encode_dropped(first_index: int) -> bytes:
    return encode_numbered(FrameType.DROPPED, first_index)


def encode_commit(index: int) -> bytes:
    return _HEAD_U64.pack(1 + _U64.size, FrameType.COMMIT, index)


def encode_leader(leader: Leader) -> bytes:
    return _frame(FrameType.LEADER, _LEADER.pack(*leader))


def encode_time(offset_ms: int | None) -> bytes:
    return _frame(FrameType.TIME, b"" if offset_ms is None else _I64.pack(offset_ms))


def encode_accepted(accepted: Accepted) -> bytes:
    return _HEAD_ACCEPTED.pack(1 + _ACCEPTED.size, FrameType.ACCEPTED, *accepted)


def encode_refused(batch: int, reason: Refusal) -> bytes:
    return _frame(FrameType.REFUSED, _U64_U8.pack(batch, reason))


def encode_read_at(context: int, index: int) -> bytes:
    return _HEAD_2_U64.pack(1 + _2_U64.size, FrameType.READ_AT, context, index)


def encode_status_is(context: int, status: bytes) -> bytes:
    """`status`: a JSON object, already encoded."""
    return encode_numbered(FrameType.STATUS_IS, context, status)


def encode_change(context: int, change: Change) -> bytes:
    return encode_numbered(FrameType.CHANGE, context, membership_requests.encode_change(change))


def encode_changed(context: int, result: ChangeResult) -> bytes:
    return encode_numbered(FrameType.CHANGED, context, membership_requests.encode_result(result))


def encode_attempt(context: int, account: bytes, address: bytes, *, near: bool, right: bool = False) -> bytes:
    """`account`, `address`: WHO_SIZE_BYTES each. `near`: the address belongs to the node's own machine."""
    return _frame(FrameType.RIGHT if right else FrameType.ATTEMPT, _ATTEMPT.pack(context, near, account, address))


def encode_attempted(context: int, wait_ms: int) -> bytes:
    return _frame(FrameType.ATTEMPTED, _ATTEMPTED.pack(context, wait_ms))


def encode_signal(payload: bytes, *, ordered: bool = False) -> bytes:
    return _HEAD.pack(2 + len(payload), FrameType.SIGNAL) + bytes([ordered]) + payload


# Decoders. All raise BadFrame if the body does not match its type.


def _unpack(layout: Struct, body: memoryview) -> tuple[Any, ...]:
    if len(body) != layout.size:
        raise BadFrame(f"body of {len(body)} bytes where {layout.size} belong")
    return layout.unpack(body)


def _object(body: memoryview) -> dict[str, Any]:
    try:
        value = orjson.loads(body)
    except orjson.JSONDecodeError as error:
        raise BadFrame(f"body is not JSON: {error}") from None
    if not isinstance(value, dict):
        raise BadFrame("body is not a JSON object")
    return value


def decode_propose(body: memoryview) -> tuple[int, memoryview]:
    """Batch, records."""
    if len(body) < _U64.size:
        raise BadFrame("PROPOSE without a batch number")
    return _U64.unpack_from(body)[0], body[_U64.size :]


def decode_propose_keyed(body: memoryview) -> tuple[int, memoryview, bytes]:
    """Batch, records, and the concatenated digests (`others` of `encode_propose_keyed`)."""
    if len(body) < _2_U64.size:
        raise BadFrame("PROPOSE_KEYED without a batch number")
    batch, count = _2_U64.unpack_from(body)
    start = _2_U64.size + count * KEY_SIZE_BYTES
    if len(body) < start:
        raise BadFrame(f"PROPOSE_KEYED of {len(body)} bytes for {count} keys")
    return batch, body[start:], bytes(body[_2_U64.size : start])


def decode_find_post(body: memoryview) -> tuple[int, bytes, bytes]:
    """Context, `meta`, and the digest of the key's other form."""
    return cast("tuple[int, bytes, bytes]", _unpack(_FIND_POST, body))


def decode_signal(body: memoryview) -> tuple[bool, bytes]:
    """Ordered, payload."""
    if not body or body[0] > 1:
        raise BadFrame("SIGNAL without its flag")
    return body[0] == 1, bytes(body[1:])


def decode_u64(body: memoryview) -> int:
    """Decode the body of READ, STATUS, VIEW, COMMIT, INDEXED, BAD_INDEX or DROPPED."""
    return cast("int", _unpack(_U64, body)[0])


def decode_counters(body: memoryview) -> dict[str, int | float]:
    counters = _object(body)
    if not all(isinstance(value, int | float) for value in counters.values()):
        raise BadFrame("COUNTERS must be numbers")
    return counters


def decode_hello(body: memoryview) -> Hello:
    value = _object(body)
    try:
        snapshot = value["Snapshot"]
        return Hello(
            str(value["LogDirectory"]),
            int(value["ID"]),
            int(value["Epoch"]),
            str(value["ClusterID"]),
            None if snapshot is None else str(snapshot),
        )
    except (KeyError, ValueError, TypeError) as error:
        raise BadFrame(f"HELLO: {error!r}") from None


def decode_segment(body: memoryview) -> tuple[int, int, int]:
    """Sequence, base index, revision."""
    return cast("tuple[int, int, int]", _unpack(_3_U64, body))


def decode_leader(body: memoryview) -> Leader:
    node_id, term, ready, behind = _unpack(_LEADER, body)
    return Leader(node_id, term, bool(ready), bool(behind))


def decode_time(body: memoryview) -> int | None:
    return cast("int", _unpack(_I64, body)[0]) if body else None


def decode_accepted(body: memoryview) -> Accepted:
    accepted = Accepted(*_unpack(_ACCEPTED, body))
    if accepted.time_ms >= TIME_LIMIT_MS:
        raise BadFrame(f"ACCEPTED at {accepted.time_ms} ms")
    return accepted


def decode_refused(body: memoryview) -> tuple[int, Refusal]:
    """Batch, reason."""
    batch, reason = _unpack(_U64_U8, body)
    try:
        return batch, Refusal(reason)
    except ValueError:
        raise BadFrame(f"unknown reason {reason}") from None


def decode_read_at(body: memoryview) -> tuple[int, int]:
    """Context, index (0: failed)."""
    return cast("tuple[int, int]", _unpack(_2_U64, body))


def decode_numbered(body: memoryview) -> tuple[int, memoryview]:
    """The leading u64 and the rest of the body: of STATUS_IS, the context and the JSON."""
    if len(body) < _U64.size:
        raise BadFrame("an answer without a context")
    return _U64.unpack_from(body)[0], body[_U64.size :]


def decode_change(body: memoryview) -> tuple[int, Change]:
    """Context, requested change."""
    context, tail = decode_numbered(body)
    try:
        return context, membership_requests.decode_change(tail)
    except ValueError as error:
        raise BadFrame(f"CHANGE: {error}") from None


def decode_changed(body: memoryview) -> tuple[int, ChangeResult]:
    """Context, result."""
    context, tail = decode_numbered(body)
    try:
        return context, membership_requests.decode_result(tail)
    except ValueError as error:
        raise BadFrame(f"CHANGED: {error}") from None


def decode_attempt(body: memoryview) -> tuple[int, bytes, bytes, bool]:
    """Context, account, address, near; of ATTEMPT and RIGHT."""
    context, near, account, address = _unpack(_ATTEMPT, body)
    return context, account, address, bool(near)


def decode_attempted(body: memoryview) -> tuple[int, int]:
    """Context, milliseconds to wait; 0: the attempt is allowed."""
    return cast("tuple[int, int]", _unpack(_ATTEMPTED, body))
