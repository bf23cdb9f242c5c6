"""The peer frame codec: frames round-trip, log bytes pass through unchanged, and anything else is refused."""

from __future__ import annotations

import contextlib
from pathlib import Path

import orjson
import pytest
from hypothesis import given
from hypothesis import strategies as st

from raftchat import _log
from raftchat.ipc.frames import SIZE, BadFrame
from raftchat.peers.codec import (
    AnyMessage,
    ViewAnswer,
    WireType,
    decode,
    encode,
)
from raftchat.raft.messages import (
    AppendEntries,
)
from tests.support.frame_samples import MESSAGES


def frame_of(message: AnyMessage) -> memoryview:
    data = b"".join(encode(message))
    assert SIZE.unpack_from(data)[0] == len(data) - SIZE.size
    return memoryview(data)[SIZE.size :]


@pytest.fixture
def log(tmp_path: Path) -> _log.Log:
    return _log.Log(str(tmp_path), new_segment_id=lambda: 77, segment_size_bytes=1 << 20)


@pytest.mark.parametrize("message", MESSAGES, ids=lambda message: type(message).__name__)
def test_round_trip(message: AnyMessage) -> None:
    assert decode(frame_of(message), 7, _log.parse_batch) == message


def test_every_type_has_a_message() -> None:
    assert {frame_of(message)[8] for message in MESSAGES} == set(WireType)


def test_log_bytes_cross_verbatim_and_uncopied(log: _log.Log) -> None:
    log.append(b"".join(_log.pack(16, b"room", b"value %d" % n) for n in range(50)), 4, 1000)
    batch = log.slice(11, 100_000)
    assert batch is not None
    parts = encode(AppendEntries(7, 5, 10, 4, 9, 0, batch))
    assert parts[-1] is batch.data
    data = b"".join(parts)
    got = decode(memoryview(data)[SIZE.size :], 7, _log.parse_batch)
    assert isinstance(got, AppendEntries)
    assert got.batch is not None
    assert (got.batch.first_index, got.batch.last_index, got.batch.term) == (11, 50, 4)
    assert got.batch.data.obj is data
    assert bytes(got.batch.data) == bytes(batch.data)


def test_every_flipped_bit_is_detected(log: _log.Log) -> None:
    log.append(_log.pack(16, b"room", b"value"), 4, 1000)
    with_batch = AppendEntries(7, 5, 0, 0, 0, 0, log.slice(1, 100_000))
    for message in [with_batch, *MESSAGES]:
        frame = frame_of(message)
        for bit in range(8 * len(frame)):
            flipped = bytearray(frame)
            flipped[bit // 8] ^= 1 << bit % 8
            with pytest.raises(BadFrame):
                decode(memoryview(flipped), 7, _log.parse_batch)


def test_every_cut_is_detected() -> None:
    for message in MESSAGES:
        frame = frame_of(message)
        for size in range(len(frame)):
            with pytest.raises(BadFrame):
                decode(frame[:size], 7, _log.parse_batch)


def rehashed(body: bytes) -> memoryview:
    """A frame whose checksum is right, whatever is in it."""
    import xxhash

    return memoryview(xxhash.xxh3_64_intdigest(body).to_bytes(8, "little") + body)


@given(st.integers(0, 255), st.binary(max_size=80))
def test_a_well_hashed_frame_of_anything_is_decoded_or_refused(kind: int, rest: bytes) -> None:
    with contextlib.suppress(BadFrame):
        decode(rehashed(bytes([kind]) + rest), 7, _log.parse_batch)


VIEW = {"1": {"Lag": 0, "RemovalHeldBack": {"Reason": "a.b", "Until": None}}, "2": {"Snapshot": {"SentBytes": 5}}}


def test_objects_in_a_view_arrive_and_version_0_1_0_can_read_the_frame() -> None:
    """It closes the connection if a member's field is an object."""
    frame = frame_of(ViewAnswer(1, VIEW))
    assert decode(frame, 7, _log.parse_batch) == ViewAnswer(1, VIEW)
    assert not any(isinstance(value, dict) for member in orjson.loads(frame[17:]).values() for value in member.values())


def test_a_view_is_understood_as_version_0_1_0_sends_it() -> None:
    frame = rehashed(bytes([WireType.VIEW_ANSWER]) + bytes(8) + orjson.dumps(VIEW))
    assert decode(frame, 7, _log.parse_batch) == ViewAnswer(0, VIEW)


@pytest.mark.parametrize(
    "view",
    [
        *(b"", b"[]", b"null", b"{", b'{"1":[]}', b'{"1":{"Lag":[1]}}', b'{"1":{"Lag":{"a":{}}}}'),
        *(b'{"1":{"Lag.a":{}}}', b'{"1":{"Lag":1,"Lag.a":1}}'),
    ],
)
def test_what_is_no_view_is_refused(view: bytes) -> None:
    with pytest.raises(BadFrame):
        decode(rehashed(bytes([WireType.VIEW_ANSWER]) + bytes(8) + view), 7, _log.parse_batch)


@pytest.mark.parametrize(("told", "near"), [(3, 0), (0, 2)])
def test_what_is_no_attempt_is_refused(told: int, near: int) -> None:
    with pytest.raises(BadFrame):
        decode(rehashed(bytes([WireType.ATTEMPT]) + bytes(8) + bytes([told, near]) + bytes(32)), 7, _log.parse_batch)


def test_records_of_another_index_or_segment_are_refused(log: _log.Log) -> None:
    log.append(_log.pack(16, b"room", b"value"), 4, 1000)
    body = bytes(frame_of(AppendEntries(7, 5, 0, 0, 0, 0, log.slice(1, 100_000))))[8:]
    assert decode(rehashed(body), 7, _log.parse_batch)
    for offset in (9, 41):  # prev_index, segment id
        wrong = bytearray(body)
        wrong[offset] ^= 1
        with pytest.raises(BadFrame):
            decode(rehashed(bytes(wrong)), 7, _log.parse_batch)
