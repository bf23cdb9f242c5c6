"""IPC frames round-trip however the stream is split. Anything else is a BadFrame."""

from __future__ import annotations

import contextlib
import random
from collections.abc import Callable

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raftchat.ipc import frames
from raftchat.ipc.frames import (
    Accepted,
    BadFrame,
    FrameReader,
    FrameType,
)
from tests.support.frame_samples import CASES


@pytest.mark.parametrize(("kind", "data", "decode", "value"), CASES, ids=[case[0].name for case in CASES])
def test_round_trip(kind: FrameType, data: bytes, decode: Callable[[memoryview], object], value: object) -> None:
    ((got, body),) = FrameReader(1000).feed(data)
    assert got == kind
    assert decode(body) == value


def test_every_type_has_a_case() -> None:
    assert {case[0] for case in CASES} | {FrameType.BEGIN, FrameType.SERVING} == set(FrameType)
    assert FrameReader(10).feed(frames.encode_serving()) == [(FrameType.SERVING, b"")]


def test_a_stream_cut_anywhere_gives_the_same_frames() -> None:
    stream = b"".join(case[1] for case in CASES)
    whole = [(kind, bytes(body)) for kind, body in FrameReader(1000).feed(stream)]
    assert [kind for kind, _ in whole] == [case[0] for case in CASES]
    for step in range(1, len(stream)):
        reader = FrameReader(1000)
        got = [frame for at in range(0, len(stream), step) for frame in reader.feed(stream[at : at + step])]
        assert [(kind, bytes(body)) for kind, body in got] == whole


def test_a_frame_in_one_chunk_is_not_copied() -> None:
    chunk = frames.encode_propose(1, [b"x" * 100])
    ((_, body),) = FrameReader(1000).feed(chunk)
    assert body.obj is chunk


@pytest.mark.parametrize("size", [0, 1001, 2**32 - 1])
def test_empty_and_oversized_frames_are_refused_by_their_size_alone(size: int) -> None:
    with pytest.raises(BadFrame):
        FrameReader(1000).feed(frames.SIZE.pack(size))


@pytest.mark.slow
@given(st.sampled_from(CASES), st.binary(max_size=60))
def test_a_body_of_anything_is_decoded_or_refused(
    case: tuple[FrameType, bytes, Callable[[memoryview], object], object], body: bytes
) -> None:
    with contextlib.suppress(BadFrame):
        case[2](memoryview(body))


@given(st.binary(max_size=200), st.randoms(use_true_random=False))
def test_any_stream_is_split_or_refused(stream: bytes, rng: random.Random) -> None:
    reader = FrameReader(64)
    try:
        while stream:
            size = rng.randint(1, len(stream))
            reader.feed(stream[:size])
            stream = stream[size:]
    except BadFrame:
        pass


def test_a_time_that_no_post_can_have_is_refused() -> None:
    """It ended the worker in the middle of a frame, with the post neither answered nor given up."""
    accepted = Accepted(1, 2, 3, frames.TIME_LIMIT_MS)
    with pytest.raises(BadFrame):
        frames.decode_accepted(memoryview(frames.encode_accepted(accepted))[5:])
