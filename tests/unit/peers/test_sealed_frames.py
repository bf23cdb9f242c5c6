"""Frames sealed with a MAC: they arrive unchanged or not at all."""

from __future__ import annotations

import random

import pytest

from raftchat.ipc.frames import BadFrame
from raftchat.peers.key_proof import Mac
from raftchat.peers.sealed_frames import RECORD_FULL_BYTES, Buffer, Opener, seal

KEY = b"k" * 32


def sealed(*iterations: list[Buffer]) -> list[bytes]:
    mac = Mac(KEY)
    return [b"".join(seal(mac, iteration)) for iteration in iterations]


def opened(*wire: bytes, buffer_max_bytes: int = 1 << 20) -> list[bytes]:
    opener = Opener(Mac(KEY), buffer_max_bytes)
    return [bytes(record) for data in wire for record in opener.feed(data)]


@pytest.mark.parametrize("step", [1, 5, 20, 21, 4096, 1 << 22])
def test_what_went_in_comes_out_however_it_is_cut(step: int) -> None:
    rng = random.Random(step)
    iterations: list[list[Buffer]] = [
        [rng.randbytes(rng.randrange(1, 60)) for _ in range(rng.randrange(1, 5))] for _ in range(40)
    ]
    wire = b"".join(sealed(*iterations))
    pieces = [wire[at : at + step] for at in range(0, len(wire), step)]
    assert opened(*pieces) == [b"".join(iteration) for iteration in iterations], "one record for each iteration"


def test_a_backlog_goes_in_several_records_and_no_buffer_is_cut() -> None:
    buffers: list[Buffer] = [bytes([number]) * 100_000 for number in range(30)]
    mac = Mac(KEY)
    parts = seal(mac, buffers)
    assert [part for part in parts if len(part) == 100_000] == buffers
    assert all(any(part is buffer for buffer in buffers) for part in parts if len(part) > 20), "nothing is copied"
    records = opened(b"".join(parts), buffer_max_bytes=100_000)
    assert b"".join(records) == b"".join(buffers)
    assert 5 < len(records) < 15
    assert max(map(len, records)) < RECORD_FULL_BYTES + 100_000


def test_no_bit_can_be_changed() -> None:
    (wire,) = sealed([b"head", b"tail"])
    for bit in range(len(wire) * 8):
        bad = bytearray(wire)
        bad[bit // 8] ^= 1 << bit % 8
        try:
            assert opened(bytes(bad)) == [], f"bit {bit}"
        except BadFrame:
            continue


@pytest.mark.parametrize("order", [[0, 0], [1], [0, 2], [1, 0], [2, 1, 0]])
def test_records_cannot_be_repeated_left_out_or_exchanged(order: list[int]) -> None:
    wire = sealed([b"one"], [b"two"], [b"three"])
    opener = Opener(Mac(KEY), 100)
    came: list[bytes] = []

    def feed() -> None:
        for at in order:
            came.extend(bytes(record) for record in opener.feed(wire[at]))

    with pytest.raises(BadFrame, match="key of this session"):
        feed()
    assert came in ([], [b"one"])


def test_what_claims_to_be_endless_is_refused_before_it_is_there() -> None:
    with pytest.raises(BadFrame, match="allowed"):
        opened((1 << 30).to_bytes(4, "little"), buffer_max_bytes=1000)
    with pytest.raises(BadFrame, match="key of this session"):
        opened((3).to_bytes(4, "little") + b"abc")
