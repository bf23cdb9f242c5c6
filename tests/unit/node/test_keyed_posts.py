"""A post repeated with its idempotency key is answered from the log by any leader, and not appended again."""

from __future__ import annotations

from pathlib import Path

import pytest

from raftchat import _log
from raftchat.chat.messages.keys import meta_of
from raftchat.ipc.frames import Accepted, Refusal
from raftchat.peers.codec import Forward, ForwardAccepted, ForwardRefused
from raftchat.raft.messages import AppendEntries
from tests.support.raft.driver import Node


def keyed(key: str, text: str = "hello") -> bytes:
    return _log.pack(16, b"general", text.encode(), meta_of(key.encode(), b"general", text.encode()))


@pytest.fixture
def leader(tmp_path: Path) -> Node:
    """With one post, in the log and committed, under the key `k`."""
    node = Node(tmp_path, 1)
    node.lead()
    node.driver.propose(node, 1, keyed("k"))
    node.settle()
    return node


def test_it_has_the_id_and_the_time_of_the_first(leader: Node) -> None:
    first = leader.told[0]
    assert isinstance(first, Accepted)
    last_index = leader.log.last_index
    leader.driver.propose(leader, 2, keyed("k"))
    leader.driver.propose(leader, 3, keyed("k", "other"))
    leader.iterate(1000)
    assert leader.told[-2:] == [Accepted(2, first.first_index, 0, first.time_ms), (3, Refusal.KEY_REUSED)]
    assert leader.log.last_index == last_index


def test_it_may_come_twice_before_the_first_is_committed(leader: Node) -> None:
    for batch in (2, 3):
        leader.driver.propose(leader, batch, keyed("another"))
    leader.iterate()
    second, third = leader.told[-2:]
    assert second._replace(batch=3) == third
    assert third.term == 1, "its fate is that of the entry"
    leader.settle()
    assert leader.log.last_index == third.first_index


def test_it_may_come_through_a_follower(leader: Node) -> None:
    first = leader.told[0]
    last_index = leader.log.last_index
    leader.driver.receive(2, Forward(8, keyed("k")))
    leader.driver.receive(2, Forward(9, keyed("k", "other")))
    leader.driver.receive(2, Forward(10, keyed("k") + keyed("new")))
    leader.iterate()
    assert [message for _, message in leader.sent] == [
        ForwardAccepted(8, first.first_index, 0, first.time_ms),
        ForwardRefused(9, Refusal.KEY_REUSED),
        ForwardRefused(10, Refusal.ONE_BY_ONE),
    ]
    assert leader.log.last_index == last_index


def test_a_follower_asks_the_leader_although_it_has_the_key_in_its_own_log(tmp_path: Path) -> None:
    """What it has may be cut off yet."""
    node = Node(tmp_path, 3)
    node.lead()
    node.driver.propose(node, 1, keyed("k"))
    node.settle()
    node.driver.receive(2, AppendEntries(2, 2, 0, 0, 0))
    node.settle()
    node.told.clear()
    node.sent.clear()
    node.driver.propose(node, 2, keyed("k"))
    node.iterate()
    assert [bytes(message.records) for _, message in node.sent if isinstance(message, Forward)] == [keyed("k")]
    assert not [told for told in node.told if isinstance(told, Accepted)]


def test_iterations_read_the_keys_of_a_growing_log_before_anybody_asks(leader: Node) -> None:
    """Otherwise the first post with a key would wait for a scan of the whole log."""
    keys = leader.driver._keys
    assert keys is not None
    assert len(keys) == 0
    for batch in range(2, 62):
        leader.driver.propose(leader, batch, _log.pack(16, b"general", b"hello") * 10)
        leader.settle()
    assert len(keys) == 1
