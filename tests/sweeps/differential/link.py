"""The frames that a worker's link encodes and decodes in C, beside `ipc/frames.py`."""

from __future__ import annotations

from collections import Counter
from itertools import pairwise
from random import Random
from types import SimpleNamespace
from typing import Any

from raftchat.common.units import rfc3339
from raftchat.config import Config
from raftchat.ipc import frames
from raftchat.ipc.outcome import Posted
from raftchat.server.core.services.link.pending import PendingPosts
from raftchat.server.core.services.link.raft_link import RaftLink
from tests.support.frame_samples import DEAF

_TERM = 2**63 + 5


def fuzz(seed: int) -> Counter[str]:
    random, cases, pending = Random(seed), Counter[str](), PendingPosts()
    written: list[bytes] = []
    told: list[object] = []

    def ignore(*_: object, **__: object) -> None:
        pass

    loop: Any = SimpleNamespace(time=lambda: 0, call_later=ignore)
    transport: Any = SimpleNamespace(write=written.append, set_write_buffer_limits=ignore)
    link = RaftLink(Config(), loop, pending, DEAF._replace(commit=told.append, signal=told.append))
    link.connection_made(transport)
    for batch in range(1, 200):
        records = [random.randbytes(random.randrange(100)) for _ in range(random.randint(1, 4))]
        key_size = random.choice((0, frames.KEY_SIZE_BYTES))
        others = [random.randbytes(key_size) for _ in records]
        link._propose(records, [told.append] * len(records), others, sum(map(len, records)))
        assert written.pop() == (
            frames.encode_propose_keyed(batch, records, others) if key_size else frames.encode_propose(batch, records)
        )

        first, time_ms = random.randrange(1, 2**63), random.randrange(frames.TIME_LIMIT_MS)
        ids = range(first, first + len(records))
        decoy = frames.encode_commit(1)  # A chunk may begin with it, in the middle of a frame.
        parts = [
            (frames.encode_accepted(frames.Accepted(batch, first, _TERM, time_ms)), None),
            (frames.encode_commit(ids[-1]), ids[-1]),
            (frames.encode_signal(decoy), decoy),
        ]
        random.shuffle(parts)
        data = b"".join(frame for frame, _ in parts)
        cuts = sorted(random.sample(range(1, len(data)), random.randrange(4)))
        for start, stop in pairwise([0, *cuts, len(data)]):
            link.data_received(data[start:stop])
        pending.decide(ids[-1], lambda _: _TERM)
        assert told == [*(value for _, value in parts if value), *(Posted(id, rfc3339(time_ms)) for id in ids)]
        told.clear()
        cases["cut" if cuts else "whole"] += 1
    return cases
