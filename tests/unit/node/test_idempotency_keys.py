"""A leader's look-up of idempotency keys on a real log: in its entries, after truncation, and from a snapshot."""

from __future__ import annotations

import itertools
from pathlib import Path

import pytest

from raftchat import _log
from raftchat.chat.messages.keys import Keys, meta_of
from raftchat.config import Config
from raftchat.ipc.frames import Accepted, Refusal
from raftchat.node.idempotency_keys import KeyTable

CONFIG = Config(keys_max=100)
TIME_MS = 1_700_000_000_000


def post(key: str | None, text: str = "text", room: str = "room") -> bytes:
    value = b'"User":"u","Message":"%b"' % text.encode()
    meta = meta_of(key.encode(), room.encode(), value) if key is not None else b""
    return _log.pack(_log.KIND_POST, room.encode(), value, meta)


class Node:
    def __init__(self, directory: Path) -> None:
        ids = itertools.count(1)
        self.log = _log.Log(str(directory), new_segment_id=lambda: next(ids), segment_size_bytes=4096)
        self.committed = 0
        self.table = self.begin(b"", 0)

    def begin(self, keys: bytes, index: int) -> KeyTable:
        self.table = KeyTable(
            CONFIG,
            Keys.decode([keys], CONFIG),
            index,
            self.log,  # type: ignore[arg-type]
            _log.keyed,
            lambda: self.committed,
        )
        return self.table

    def find_repeat(self, records: bytes) -> Accepted | Refusal | None:
        return self.table.find_repeat(records)

    def append(self, *records: bytes, term: int = 1) -> None:
        self.log.append(b"".join(records), term, TIME_MS + self.log.last_index)


@pytest.fixture
def node(tmp_path: Path) -> Node:
    return Node(tmp_path)


def test_a_key_is_known_from_the_moment_its_post_is_in_the_log(node: Node) -> None:
    assert node.find_repeat(post("a")) is None
    node.append(post("x"), post("a"), post(None))
    assert node.find_repeat(post("a")) == Accepted(0, 2, 1, TIME_MS)
    node.committed = 2
    assert node.find_repeat(post("a")) == Accepted(0, 2, 0, TIME_MS)
    assert node.find_repeat(post("a", "other")) is Refusal.KEY_REUSED
    assert node.find_repeat(post("a", room="other")) is Refusal.KEY_REUSED
    assert node.find_repeat(post("b")) is None
    assert node.find_repeat(post(None)) is None


def test_a_batch_with_a_known_key_or_the_same_key_twice_is_to_come_one_by_one(node: Node) -> None:
    node.append(post("a"))
    assert node.find_repeat(post("a") + post("b")) is Refusal.ONE_BY_ONE
    assert node.find_repeat(post(None) + post("a")) is Refusal.ONE_BY_ONE
    assert node.find_repeat(post("b") + post("b")) is Refusal.ONE_BY_ONE
    assert node.find_repeat(post("b") + post("c") + post(None)) is None


def test_what_was_cut_from_the_log_is_forgotten_and_what_took_its_place_is_known(node: Node) -> None:
    node.append(post("a"), post("b"), post("c"))
    node.table.follow()
    node.committed = 1
    node.log.truncate_suffix(2)
    node.append(post("d"), post("e"), term=2)
    for key, index in (("a", 1), ("b", 2), ("d", 3), ("e", 4)):
        found = node.find_repeat(post(key))
        assert isinstance(found, Accepted), key
        assert found.first_index == index
    assert node.find_repeat(post("c")) is None
    assert len(node.table) == 4


def test_what_was_cut_is_forgotten_although_what_took_its_place_is_committed_already(node: Node) -> None:
    """Both within one iteration: a lost post was acknowledged to who asked again under its key."""
    node.append(post("a"), post("b"), post("c"))
    node.table.follow()
    node.log.truncate_suffix(1)
    node.append(post("d"), post("e"), term=2)
    node.committed = 3
    assert node.find_repeat(post("b")) is None
    assert node.find_repeat(post("c")) is None
    assert node.find_repeat(post("d")) == Accepted(0, 2, 0, TIME_MS + 1)
    assert len(node.table) == 3


def test_the_log_is_followed_in_large_steps_unless_somebody_asks(node: Node) -> None:
    node.append(post("a"))
    node.table.keep_up()
    assert len(node.table) == 0
    for _ in range(60):
        node.append(post(None) * 10)
        node.table.keep_up()
    assert len(node.table) == 1
    node.append(post("b"))
    assert node.table.forgotten_early == 0
    assert len(node.table) == 2


def test_a_snapshot_holds_the_keys_up_to_its_entry_and_the_log_the_rest(node: Node) -> None:
    for number in range(100):  # Several segments.
        node.append(post(f"k{number}"))
    held = b"".join(node.table.encode(60))
    node.begin(held, 60)
    assert len(node.table) == 60
    for number in range(100):
        found = node.find_repeat(post(f"k{number}"))
        assert isinstance(found, Accepted), number
        assert found.first_index == number + 1
    assert b"".join(node.table.encode(100)) == b"".join(node.begin(b"", 0).encode(100))


def test_no_post_is_refused_for_the_keys_of_others(node: Node, caplog: pytest.LogCaptureFixture) -> None:
    """A hundred count, and none goes in its first ten minutes: more than that are kept then."""
    for number in range(150):
        assert node.find_repeat(post(f"k{number}")) is None
        node.append(post(f"k{number}"))
    assert isinstance(node.find_repeat(post("k0")), Accepted)
    assert len(node.table) == 150
    assert not caplog.records
    node.log.append(post("later"), 1, TIME_MS + CONFIG.key_age_min_ms + 1000)
    assert node.find_repeat(post("k0")) is None
    assert isinstance(node.find_repeat(post("k149")), Accepted)
    assert len(node.table) == 100
    assert node.table.forgotten_early == 51
    for number in range(3):
        node.append(post(f"n{number}"))
        node.table.follow()
    assert sum("forgotten early" in record.message for record in caplog.records) == 1
