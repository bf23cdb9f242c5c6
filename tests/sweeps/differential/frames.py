"""Compares the codec in C with that in Python, on frames with odd fields and damage, cut anywhere by the network."""

from __future__ import annotations

import tempfile
from collections import Counter
from random import Random

import msgspec
import xxhash

from raftchat import _log
from raftchat.ipc.frames import SIZE, BadFrame, FrameSplitter
from raftchat.peers import _fast_codec, codec
from raftchat.raft import Membership
from raftchat.raft.messages import AppendEntries, AppendReply

_NUMBERS = (0, 1, 2, 3, codec.LIMIT - 1, codec.LIMIT, 2**64 - 1)


def _message(random, log):
    if random.random() < 0.5:
        numbers = [random.randrange(1, 99) for _ in range(4)]
        success, recovering, full = (random.random() < share for share in (0.9, 0.1, 0.1))
        message = AppendReply(2, numbers[0], success, *numbers[1:3], 0, 0, 0, numbers[3], recovering, full)
        fields = "term", "match_index", "round", "incarnation"
    else:
        prev = random.randrange(log.last_index + 1)
        batch = log.slice(prev + 1, random.choice((1, 1000, 1 << 20)))
        message = AppendEntries(2, 2, prev, log.term_at(prev), random.randrange(99), random.randrange(99), batch)
        fields = "term", "prev_term", "commit_index", "round"
    odd = {name: random.choice(_NUMBERS) for name in fields if random.random() < 0.1}
    return msgspec.structs.replace(message, **odd)


def _damaged(random, frame):
    """Mostly with a right checksum, so that the fields are looked at."""
    body = bytearray(frame[codec.HEADER_SIZE_BYTES :])
    if random.random() < 0.8:
        body[random.randrange(min(len(body), 100))] = random.choice((0, 1, 2, 3, 4, 64, 255))
    else:
        body = (body + bytes(8))[: random.randrange(len(body) + 9)]
    checksum = xxhash.xxh3_64_intdigest(body) ^ (random.random() < 0.1)
    return SIZE.pack(8 + len(body)) + checksum.to_bytes(8, "little") + body


def _decoded(decode, frame):
    try:
        message = decode(frame, 2, _log.parse_batch)
    except BadFrame as error:
        return "refused", str(error)
    return "decoded", message.sender, b"".join(codec.encode(message))


def fuzz(seed):
    random, cases, splitter = Random(seed), Counter(), FrameSplitter(1 << 20)
    with tempfile.TemporaryDirectory() as directory:
        log = _log.Log(directory, new_segment_id=lambda: 7, segment_size_bytes=1 << 20)
        for term, size in (1, 5), (2, 0), (2, 70_000), (2, 100), (2, 9):
            log.append(_log.pack(_log.KIND_POST, b"general", bytes(size)), term, 0)
        for membership in Membership({1: "http://n1"}).encode(), b"none":
            log.append(_log.pack(_log.KIND_MEMBERSHIP, b"", membership), 2, 0)
        for _ in range(1000):
            message = _message(random, log)
            frame = b"".join(codec.encode(message))
            assert b"".join(_fast_codec.encode(message)) == frame, message
            frame = _damaged(random, frame) if random.random() < 0.5 else frame
            cut = random.randrange(len(frame))
            assert splitter.feed(frame[:cut]) == []
            (view,) = splitter.feed(frame[cut:])
            assert bytes(view) == frame[SIZE.size :]
            expected = _decoded(codec.decode, view)
            assert _decoded(_fast_codec.decode, view) == expected, frame[:120].hex()
            cases[expected[0]] += 1
        log.close()
    return cases
