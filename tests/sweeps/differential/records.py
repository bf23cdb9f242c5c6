"""Compares what C reads from records with plain Python: their sizes, their keys, and whether a post is rich."""

from __future__ import annotations

import itertools
import tempfile
from collections import Counter
from collections.abc import Callable
from contextlib import closing
from functools import partial
from struct import Struct

import orjson

from raftchat import _log
from raftchat.chat.commands import KIND_DELETE, KIND_EDIT
from raftchat.chat.messages.keys import META_SIZE_BYTES, Keyed, Keys, Known, digest_of, meta_of
from raftchat.chat.messages.message import encode_post, members_in
from raftchat.chat.principals import in_meta
from raftchat.chat.schedule.commands import KIND_SCHEDULE
from raftchat.config import Config
from tests.support.fuzz import Mutator

_HEADER = Struct("<QQIBBHQQQ")
_RECORD_MAX_BYTES = 120


def _walk(data: bytes) -> tuple[int, list[Keyed], bool] | None:
    """The result of `keyed`, and whether `check_unstamped` passes. None if these are not whole records."""
    count, found, at, is_proposal = 0, [], 0, True
    while at < len(data):
        if len(data) - at < _HEADER.size:
            return None
        checksum, synced, size, kind, meta_size, key_size, index, term, time_ms = _HEADER.unpack_from(data, at)
        start = at + _HEADER.size
        at = start + size + -size % 8
        if not kind or at > len(data) or key_size + meta_size > size or any(data[start + size : at]):
            return None
        has_key = META_SIZE_BYTES <= meta_size <= META_SIZE_BYTES + 8  # A principal may follow it.
        if has_key and kind in (_log.KIND_POST, KIND_EDIT, KIND_DELETE, KIND_SCHEDULE):
            found.append((index, time_ms, data[start + key_size :][:META_SIZE_BYTES]))
        is_stamped = any((checksum, synced, index, term, time_ms))
        is_proposal &= not is_stamped and kind >= _log.KIND_POST and _HEADER.size + size <= _RECORD_MAX_BYTES
        count += 1
    return count, found, is_proposal


def _unless_bad(parse: Callable[[bytes, int], object], data: bytes, number: int) -> object:
    try:
        return parse(data, number)
    except _log.BadBatch:
        return None


def fuzz_batches(seed: int) -> Counter[str]:
    mutator, cases = Mutator(seed), Counter[str]()
    random = mutator.random

    def record() -> bytes:
        meta_size = random.choice((0, META_SIZE_BYTES)) + random.choice((0, 0, 1, 8, 9))
        parts = (random.randbytes(size) for size in (random.randrange(9), random.randrange(50), meta_size))
        return _log.pack(random.choice((1, 16, 16, 21, 22, 23, KIND_SCHEDULE)), *parts)

    for _ in range(1000):
        data = mutator.one_of([b"".join(record() for _ in range(random.randrange(4)))])
        walked = _walk(data)
        assert _unless_bad(_log.keyed, data, META_SIZE_BYTES) == (walked and walked[:2]), data
        count = walked[0] if walked and walked[2] else None
        assert _unless_bad(_log.check_unstamped, data, _RECORD_MAX_BYTES) == count, data
        cases["whole" if walked else "broken"] += 1
    return cases


def fuzz_keys(seed: int) -> Counter[str]:
    """The table beside a dict. Like a leader, this adds no key that is still known."""
    random, cases = Mutator(seed).random, Counter[str]()
    config = Config(key_age_ms=400, key_age_min_ms=50, keys_max=random.choice((30, 10_000)))
    keys, index, time_ms = Keys(config), 0, 0
    model: dict[bytes, Keyed] = {}

    def key() -> bytes:
        return b"%d" % random.randrange(3000)

    for _ in range(300):
        time_ms += random.randrange(10)
        metas = [meta_of(key(), b"a", random.choice((b"", b"m"))) for _ in range(random.randrange(8))]
        posts = [(at, time_ms, meta) for at, meta in enumerate(metas, index + 1)]
        others = [digest_of(key()) for _ in posts]
        digests = [*(meta[:16] for meta in metas), *others]
        are_new = len(set(digests)) == len(digests) and model.keys().isdisjoint(digests)
        assert keys.are_new(posts, b"".join(others)) == are_new
        for meta in metas:
            row = model.get(meta[:16])
            is_known = row is not None and row[1] + config.key_age_ms >= time_ms
            assert keys.find(meta, time_ms) == (Known(*row[:2], row[2] == meta) if row and is_known else None)
        cases["new" if are_new else "repeated"] += 1
        if are_new and posts:
            keys.add_all(posts)
            model |= {post[2][:16]: post for post in posts}
            index += len(posts)
            for digest, (_, then_ms, _) in list(model.items()):
                if time_ms - then_ms > (config.key_age_min_ms if len(model) > config.keys_max else config.key_age_ms):
                    del model[digest]
        if random.random() < 0.05:
            keys.cut(index := max(0, index - random.randrange(10)))
            model = {digest: row for digest, row in model.items() if row[0] <= index}
            keys = Keys.decode(keys.encode(index), config)
        assert len(keys) == len(model)
    return cases


def fuzz_values(seed: int) -> Counter[str]:
    """Any bytes may be scanned. Of a post that a worker may have made, the scan knows the kind of members."""
    mutator = Mutator(seed)
    random = mutator.random
    names = ("ann", "]", '"', "\\", '"],"User"', "],")
    values, expected = [], {}
    for index in range(1, 501):
        members = {"Mentions": random.sample(names, random.randrange(3)), "Guest": random.random() < 0.5}
        members["Bot"] = random.random() < 0.3
        members |= random.choice(({}, {}, {"ReplyTo": 1, "Thread": 1}, {"Files": [{}]}, {"Hook": {"ID": 1}}))
        value = encode_post(random.choice(names), orjson.dumps(members).decode(), members)
        if random.random() < 0.5:
            expected[index] = members_in(value).keys()
        values.append(value if index in expected else mutator.one_of([value]))
    with tempfile.TemporaryDirectory(prefix="raft-chat-fuzz-") as name:
        log = _log.Log(name, new_segment_id=itertools.count(1).__next__, segment_size_bytes=1 << 20)
        metas = [random.randbytes(random.choice((0, 1, 3, 8, 9, 24, 25, 32, 33))) for _ in values]
        log.append(b"".join(map(partial(_log.pack, _log.KIND_POST, b"a"), values, metas, strict=True)), 1, 1)
        with closing(_log.LogReader(name)) as reader:
            for segment in log.segments():
                reader.add_segment(segment.sequence, segment.base_index)
            (run,) = reader.scan(1, len(values))
        log.close()
    assert run.principals == [each for each, _ in itertools.groupby(filter(None, map(in_meta, metas)))]
    for index, names_in_it in expected.items():
        assert (index in run.rich) == bool(names_in_it), values[index - 1]
        assert (index in run.referring) == bool(names_in_it - {"Mentions", "Bot", "Guest"}), values[index - 1]
    return Counter({"rich": len(run.rich), "plain": len(values) - len(run.rich)})
