"""The wire format of messages between nodes:

    u32 size of what follows | u64 XXH3-64 of what follows | u8 type | body        (little-endian)

The records of an AppendEntries or a Forward end the body, in log format. Encoding and decoding pass views of them and
copy nothing. A frame does not name its sender: the connection identifies it.

Decoding checks each field's range, so that no value alone can fail an assertion of the core. A peer that violates a
range loses its connection. Indexes, terms, rounds and incarnations are below 2^62, so derived values fit into the log's
63 bits. Terms are at least 1, except in a refused vote. An entry's index and term are both 0, or neither is. An entry's
term is at most the message's, and below it in a RequestVote. Times are before the year 10000, and flags are 0 or 1. A
membership has a voter, ids from 1, and URLs that can be dialled.

Does not know sockets, nor what a message means.

Cython twin: `peers/_fast_codec.pyx`.
"""

from __future__ import annotations

from collections.abc import Callable
from enum import IntEnum
from struct import Struct
from typing import Any
from urllib.parse import urlsplit

import msgspec
import xxhash

from raftchat.chat.accounts.attempts import LoginSource
from raftchat.ipc.frames import TIME_LIMIT_MS, WHO_SIZE_BYTES, BadFrame, Buffer, Refusal
from raftchat.ipc.membership_requests import (
    Change,
    ChangeResult,
    decode_change,
    decode_result,
    encode_change,
    encode_result,
)
from raftchat.peers.member_fields import decode_members, encode_members
from raftchat.raft.membership import Membership
from raftchat.raft.messages import (
    AppendEntries,
    AppendReply,
    Batch,
    InstallSnapshot,
    PeerMessage,
    ReadIndexReply,
    ReadIndexRequest,
    Recovered,
    RequestVote,
    RolledBack,
    TimeoutNow,
    VoteReply,
)

LIMIT = 1 << 62
"""Exclusive upper bound of indexes, terms, rounds and incarnations."""

Fields = tuple[Any, ...]
ParseBatch = Callable[[memoryview, int, int], Batch]
"""(data, segment id, first index) → checked batch; raises ValueError. `_log.parse_batch`."""


class Forward(msgspec.Struct, frozen=True):
    """A follower's clients' proposals, for the leader to append."""

    request: int
    records: Buffer


class ForwardAccepted(msgspec.Struct, frozen=True):
    """The leader appended the forwarded records. They are not committed yet."""

    request: int
    first_index: int
    term: int
    time_ms: int


class ForwardRefused(msgspec.Struct, frozen=True):
    """The forwarded records were not appended and never will be."""

    request: int
    reason: Refusal


class ChangeRequest(msgspec.Struct, frozen=True):
    """A membership change, forwarded to the leader."""

    request: int
    change: Change


class ChangeAnswer(msgspec.Struct, frozen=True):
    """The result of a `ChangeRequest`."""

    request: int
    result: ChangeResult


class ViewRequest(msgspec.Struct, frozen=True):
    """Asks the leader for the members' replication progress."""

    request: int


class ViewAnswer(msgspec.Struct, frozen=True):
    """What the sender knows of the members (`node/member_reports.py`): a follower only of itself."""

    request: int
    members: dict[str, dict[str, Any]]
    """Node id in decimal → its fields (`member_fields.py`)."""


class AttemptEvent(IntEnum):
    """The stage of a login attempt."""

    ASKED = 0
    """Asks the leader to allow the attempt, and to count it if so."""
    COUNTED = 1
    """The attempt was allowed."""
    RIGHT = 2
    """The password was correct."""


class Attempt(msgspec.Struct, frozen=True):
    """A login attempt, shared between nodes for rate limiting (`node/login_attempts.py`)."""

    request: int
    """Repeated in the answer to ASKED."""
    event: AttemptEvent
    who: LoginSource


class AttemptAnswer(msgspec.Struct, frozen=True):
    request: int
    wait_ms: int
    """0: the attempt is allowed, and was counted."""


class Signal(msgspec.Struct, frozen=True):
    """Bytes from one worker for all others (`signal_relay.py`)."""

    ordered: bool
    """The receiver, as the leader, passes it on to all nodes."""
    payload: bytes


ClientMessage = Forward | ForwardAccepted | ForwardRefused | ChangeRequest | ChangeAnswer
CLIENT_MESSAGES = (Forward, ForwardAccepted, ForwardRefused, ChangeRequest, ChangeAnswer)
"""Forwarded client requests and their answers. Every other WireMessage goes to the core."""
WireMessage = PeerMessage | ClientMessage
AnyMessage = WireMessage | ViewRequest | ViewAnswer | Attempt | AttemptAnswer | Signal
"""The driver handles only WireMessage."""


class WireType(IntEnum):
    REQUEST_VOTE = 1
    VOTE_REPLY = 2
    APPEND_ENTRIES = 3
    APPEND_REPLY = 4
    INSTALL_SNAPSHOT = 5
    TIMEOUT_NOW = 6
    READ_INDEX_REQUEST = 7
    READ_INDEX_REPLY = 8
    RECOVERED = 9
    ROLLED_BACK = 10
    FORWARD = 32
    FORWARD_ACCEPTED = 33
    FORWARD_REFUSED = 34
    CHANGE_REQUEST = 35
    CHANGE_ANSWER = 36
    VIEW_REQUEST = 37
    VIEW_ANSWER = 38
    ATTEMPT = 39
    ATTEMPT_ANSWER = 40
    SIGNAL = 41


HEADER_SIZE_BYTES = 12
_SIZE_AND_HASH = Struct("<IQ")
_HASH = Struct("<Q")

_REQUEST_VOTE = Struct("<BQQQBB")
_VOTE_REPLY = Struct("<BQBB")
_APPEND_ENTRIES = Struct("<BQQQQQQ")
"""type, term, prev index, prev term, commit index, round, segment id (0: no batch)"""
_APPEND_REPLY = Struct("<BQBQQQQQQBB")
_INSTALL_SNAPSHOT = Struct("<BQQQQQ")
_TIMEOUT_NOW = Struct("<BQ")
_READ_INDEX_REQUEST = Struct("<BQQB")
_READ_INDEX_REPLY = Struct("<BQQQ")
_RECOVERED = _ROLLED_BACK = Struct("<BQQQ")
_FORWARD = Struct("<BQ")
_FORWARD_ACCEPTED = Struct("<BQQQQ")
_FORWARD_REFUSED = Struct("<BQB")
_CHANGE = Struct("<BQ")
"""type, request; then JSON (ipc/membership_requests.py)"""
_VIEW = Struct("<BQ")
"""type, request; an answer goes on with JSON"""
_ATTEMPT = Struct(f"<BQBB{WHO_SIZE_BYTES}s{WHO_SIZE_BYTES}s")
_ATTEMPT_ANSWER = Struct("<BQI")
_SIGNAL = Struct("<BB")


def encode(message: AnyMessage) -> list[Buffer]:
    """One frame, as buffers to be written one after the other. Log bytes are not copied."""
    match message:
        case AppendEntries(_, term, prev_index, prev_term, commit_index, round, batch):
            if batch is None:
                return _frame(
                    _APPEND_ENTRIES.pack(WireType.APPEND_ENTRIES, term, prev_index, prev_term, commit_index, round, 0)
                )
            # The receiver takes this as the index of the first record.
            assert batch.first_index == prev_index + 1
            segment_id: int = batch.segment_id  # type: ignore[attr-defined]  # both logs' batches have it
            return _frame(
                _APPEND_ENTRIES.pack(
                    WireType.APPEND_ENTRIES, term, prev_index, prev_term, commit_index, round, segment_id
                ),
                batch.data,
            )
        case AppendReply(
            _, term, success, match, round, conflict, hint_index, hint_term, incarnation, recovering, full
        ):
            return _frame(
                _APPEND_REPLY.pack(
                    WireType.APPEND_REPLY,
                    term,
                    success,
                    match,
                    round,
                    conflict,
                    hint_index,
                    hint_term,
                    incarnation,
                    recovering,
                    full,
                )
            )
        case ReadIndexRequest(_, term, context, recovering):
            return _frame(_READ_INDEX_REQUEST.pack(WireType.READ_INDEX_REQUEST, term, context, recovering))
        case ReadIndexReply(_, term, context, index):
            return _frame(_READ_INDEX_REPLY.pack(WireType.READ_INDEX_REPLY, term, context, index))
        case Forward(request, records):
            return _frame(_FORWARD.pack(WireType.FORWARD, request), records)
        case ForwardAccepted(request, first_index, term, time_ms):
            return _frame(_FORWARD_ACCEPTED.pack(WireType.FORWARD_ACCEPTED, request, first_index, term, time_ms))
        case ForwardRefused(request, reason):
            return _frame(_FORWARD_REFUSED.pack(WireType.FORWARD_REFUSED, request, reason))
    return _encode_infrequent(message)


def _encode_infrequent(message: AnyMessage) -> list[Buffer]:
    """The messages that no post and no read needs."""
    match message:
        case ChangeRequest(request, change):
            return _frame(_CHANGE.pack(WireType.CHANGE_REQUEST, request), encode_change(change))
        case ChangeAnswer(request, result):
            return _frame(_CHANGE.pack(WireType.CHANGE_ANSWER, request), encode_result(result))
        case ViewRequest(request):
            return _frame(_VIEW.pack(WireType.VIEW_REQUEST, request))
        case ViewAnswer(request, members):
            return _frame(_VIEW.pack(WireType.VIEW_ANSWER, request), encode_members(members))
        case Attempt(request, event, who):
            return _frame(_ATTEMPT.pack(WireType.ATTEMPT, request, event, who.near, who.account, who.address))
        case AttemptAnswer(request, wait_ms):
            return _frame(_ATTEMPT_ANSWER.pack(WireType.ATTEMPT_ANSWER, request, wait_ms))
        case Signal(ordered, payload):
            return _frame(_SIGNAL.pack(WireType.SIGNAL, ordered), payload)
        case RequestVote(_, term, last_index, last_term, pre, transfer):
            return _frame(_REQUEST_VOTE.pack(WireType.REQUEST_VOTE, term, last_index, last_term, pre, transfer))
        case VoteReply(_, term, granted, pre):
            return _frame(_VOTE_REPLY.pack(WireType.VOTE_REPLY, term, granted, pre))
        case Recovered(_, term, incarnation, index):
            return _frame(_RECOVERED.pack(WireType.RECOVERED, term, incarnation, index))
        case RolledBack(_, term, incarnation, index):
            return _frame(_ROLLED_BACK.pack(WireType.ROLLED_BACK, term, incarnation, index))
        case TimeoutNow(_, term):
            return _frame(_TIMEOUT_NOW.pack(WireType.TIMEOUT_NOW, term))
        case InstallSnapshot(_, term, last_index, last_term, last_time_ms, membership, round):
            head = _INSTALL_SNAPSHOT.pack(WireType.INSTALL_SNAPSHOT, term, last_index, last_term, last_time_ms, round)
            return _frame(head, membership)
    raise AssertionError(f"no wire form for {message!r}")


def _frame(head: bytes, tail: Buffer | None = None) -> list[Buffer]:
    if tail is None:
        return [_SIZE_AND_HASH.pack(_HASH.size + len(head), xxhash.xxh3_64_intdigest(head)) + head]
    digest = xxhash.xxh3_64(head)
    digest.update(tail)
    return [_SIZE_AND_HASH.pack(_HASH.size + len(head) + len(tail), digest.intdigest()) + head, tail]


def decode(frame: memoryview, sender: int, parse_batch: ParseBatch) -> AnyMessage:
    """Inverse of `encode`, for what `FrameSplitter` cut out of the stream: the frame without its size.

    Raises BadFrame for anything that `encode` does not make, and for log bytes that `parse_batch` refuses.
    """
    if len(frame) <= _HASH.size:
        raise BadFrame(f"frame of {len(frame)} bytes")
    body = frame[_HASH.size :]
    if _HASH.unpack_from(frame)[0] != xxhash.xxh3_64_intdigest(body):
        raise BadFrame("checksum does not match")
    kind = body[0]
    if kind == WireType.APPEND_ENTRIES:
        return _decode_append_entries(body, sender, parse_batch)
    decoder = _DECODERS.get(kind)
    if decoder is None:
        raise BadFrame(f"unknown type {kind}")
    layout, has_tail, make = decoder
    if len(body) < layout.size or (len(body) > layout.size and not has_tail):
        raise BadFrame(f"{WireType(kind).name} of {len(body)} bytes")
    try:
        return make(sender, layout.unpack_from(body), body[layout.size :])
    except ValueError as error:
        raise BadFrame(f"{WireType(kind).name}: {error}") from None


def _decode_append_entries(body: memoryview, sender: int, parse_batch: ParseBatch) -> AppendEntries:
    if len(body) < _APPEND_ENTRIES.size:
        raise BadFrame(f"APPEND_ENTRIES of {len(body)} bytes")
    _, term, prev_index, prev_term, commit_index, round, segment_id = _APPEND_ENTRIES.unpack_from(body)
    data = body[_APPEND_ENTRIES.size :]
    if not (
        0 < term < LIMIT
        and prev_index < LIMIT
        and prev_term <= term
        and (prev_index == 0) == (prev_term == 0)
        and commit_index < LIMIT
        and round < LIMIT
    ):
        raise BadFrame(f"APPEND_ENTRIES out of range: {_APPEND_ENTRIES.unpack_from(body)[1:]}")
    if not segment_id:
        if data:
            raise BadFrame("APPEND_ENTRIES with records of no segment")
        return AppendEntries(sender, term, prev_index, prev_term, commit_index, round)
    try:
        batch = parse_batch(data, segment_id, prev_index + 1)
        if batch.membership is not None:
            _check_membership(batch.membership)
    except (ValueError, OverflowError) as error:
        raise BadFrame(f"APPEND_ENTRIES: {error}") from None
    if not (prev_term <= batch.term <= term and batch.last_index < LIMIT):
        raise BadFrame(f"APPEND_ENTRIES of term {term} after term {prev_term} with records of term {batch.term}")
    return AppendEntries(sender, term, prev_index, prev_term, commit_index, round, batch)


def _require(holds: bool, fields: Fields) -> None:
    if not holds:
        raise ValueError(f"out of range: {fields[1:]}")


def _is_entry(index: int, term: int) -> bool:
    """Whether index and term are in range, and either both are 0 or neither is."""
    return index < LIMIT and term < LIMIT and (index == 0) == (term == 0)


def _check_membership(data: bytes | memoryview) -> None:
    """Raises ValueError if the membership is malformed, or unusable for the core or the transport."""
    membership = Membership.decode(data)
    if not membership.voters or max(membership.members) >= LIMIT:
        raise ValueError("a membership without a voter, or with an id out of range")
    for url in membership.members.values():
        parts = urlsplit(url)
        if parts.scheme not in ("http", "https") or not parts.hostname or parts.port == 0:
            raise ValueError(f"a member has an invalid URL: {url[:100]!r}")


def _request_vote(sender: int, f: Fields, _: memoryview) -> PeerMessage:
    _, term, last_index, last_term, pre, transfer = f
    _require(0 < term < LIMIT and _is_entry(last_index, last_term) and last_term < term and pre + transfer <= 1, f)
    return RequestVote(sender, term, last_index, last_term, pre == 1, transfer == 1)


def _vote_reply(sender: int, f: Fields, _: memoryview) -> PeerMessage:
    _, term, granted, pre = f
    _require(granted <= 1 and pre <= 1 and granted <= term < LIMIT, f)
    return VoteReply(sender, term, granted == 1, pre == 1)


def _append_reply(sender: int, f: Fields, _: memoryview) -> PeerMessage:
    _, term, success, match_index, round, conflict_index, hint_index, hint_term, incarnation, recovering, full = f
    _require(
        0 < term < LIMIT
        and success <= 1
        and recovering <= 1
        and full <= 1
        and recovering <= incarnation < LIMIT
        and match_index < LIMIT
        and round < LIMIT
        and hint_index <= conflict_index < LIMIT
        and hint_term <= term
        and _is_entry(hint_index, hint_term)
        and not (success and conflict_index),
        f,
    )
    return AppendReply(
        sender,
        term,
        success == 1,
        match_index,
        round,
        conflict_index,
        hint_index,
        hint_term,
        incarnation,
        recovering == 1,
        full == 1,
    )


def _install_snapshot(sender: int, f: Fields, tail: memoryview) -> PeerMessage:
    _, term, last_index, last_term, last_time_ms, round = f
    _require(
        0 < last_term <= term < LIMIT and 0 < last_index < LIMIT and last_time_ms < TIME_LIMIT_MS and round < LIMIT, f
    )
    _check_membership(tail)
    return InstallSnapshot(sender, term, last_index, last_term, last_time_ms, bytes(tail), round)


def _timeout_now(sender: int, f: Fields, _: memoryview) -> PeerMessage:
    _require(0 < f[1] < LIMIT, f)
    return TimeoutNow(sender, f[1])


def _read_index_request(sender: int, f: Fields, _: memoryview) -> PeerMessage:
    _, term, context, recovering = f
    _require(0 < term < LIMIT and recovering <= 1, f)
    return ReadIndexRequest(sender, term, context, recovering == 1)


def _read_index_reply(sender: int, f: Fields, _: memoryview) -> PeerMessage:
    _require(0 < f[1] < LIMIT and f[3] < LIMIT, f)
    return ReadIndexReply(sender, f[1], f[2], f[3])


def _recovered(sender: int, f: Fields, _: memoryview) -> PeerMessage:
    _require(all(0 < field < LIMIT for field in f[1:]), f)
    return Recovered(sender, f[1], f[2], f[3])


def _rolled_back(sender: int, f: Fields, _: memoryview) -> PeerMessage:
    _require(all(0 < field < LIMIT for field in f[1:]), f)
    return RolledBack(sender, f[1], f[2], f[3])


def _forward_accepted(_: int, f: Fields, __: memoryview) -> WireMessage:
    _, request, first_index, term, time_ms = f
    _require(0 < first_index < LIMIT and 0 <= term < LIMIT and time_ms < TIME_LIMIT_MS, f)
    return ForwardAccepted(request, first_index, term, time_ms)


def _view_answer(_: int, f: Fields, tail: memoryview) -> AnyMessage:
    return ViewAnswer(f[1], decode_members(tail))


def _attempt(_: int, f: Fields, __: memoryview) -> AnyMessage:
    _, request, event, near, account, address = f
    _require(near <= 1, f)
    return Attempt(request, AttemptEvent(event), LoginSource(account, address, bool(near)))


def _signal(_: int, f: Fields, tail: memoryview) -> AnyMessage:
    _require(f[1] <= 1, f)
    return Signal(f[1] == 1, bytes(tail))


_Make = Callable[[int, Fields, memoryview], AnyMessage]

# type → layout, whether a tail follows, constructor from (sender, fields with the type first, tail)
_DECODERS: dict[int, tuple[Struct, bool, _Make]] = {
    WireType.REQUEST_VOTE: (_REQUEST_VOTE, False, _request_vote),
    WireType.VOTE_REPLY: (_VOTE_REPLY, False, _vote_reply),
    WireType.APPEND_REPLY: (_APPEND_REPLY, False, _append_reply),
    WireType.INSTALL_SNAPSHOT: (_INSTALL_SNAPSHOT, True, _install_snapshot),
    WireType.TIMEOUT_NOW: (_TIMEOUT_NOW, False, _timeout_now),
    WireType.READ_INDEX_REQUEST: (_READ_INDEX_REQUEST, False, _read_index_request),
    WireType.READ_INDEX_REPLY: (_READ_INDEX_REPLY, False, _read_index_reply),
    WireType.RECOVERED: (_RECOVERED, False, _recovered),
    WireType.ROLLED_BACK: (_ROLLED_BACK, False, _rolled_back),
    WireType.FORWARD: (_FORWARD, True, lambda _, f, tail: Forward(f[1], tail)),
    WireType.FORWARD_ACCEPTED: (_FORWARD_ACCEPTED, False, _forward_accepted),
    WireType.FORWARD_REFUSED: (_FORWARD_REFUSED, False, lambda _, f, __: ForwardRefused(f[1], Refusal(f[2]))),
    WireType.CHANGE_REQUEST: (_CHANGE, True, lambda _, f, tail: ChangeRequest(f[1], decode_change(tail))),
    WireType.CHANGE_ANSWER: (_CHANGE, True, lambda _, f, tail: ChangeAnswer(f[1], decode_result(tail))),
    WireType.VIEW_REQUEST: (_VIEW, False, lambda _, f, __: ViewRequest(f[1])),
    WireType.VIEW_ANSWER: (_VIEW, True, _view_answer),
    WireType.ATTEMPT: (_ATTEMPT, False, _attempt),
    WireType.ATTEMPT_ANSWER: (_ATTEMPT_ANSWER, False, lambda _, f, __: AttemptAnswer(f[1], f[2])),
    WireType.SIGNAL: (_SIGNAL, True, _signal),
}
