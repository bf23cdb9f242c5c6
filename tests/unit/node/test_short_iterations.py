"""Each condition of a short iteration: an input that it would take is declined when one thing is unusual.

`tests/sweeps/differential/replication.py` checks the results of those that are taken.
"""

from __future__ import annotations

import copy
import dataclasses
from unittest.mock import Mock

import pytest
from msgspec.structs import replace

from raftchat import _log
from raftchat.chat.messages.keys import KEY_SIZE_BYTES, meta_of
from raftchat.raft import HardState, Membership, Persisted
from raftchat.raft.messages import AppendEntries, AppendReply, InstallSnapshot, ReadIndexReply, ReadIndexRequest
from raftchat.raft.progress import Flow
from tests.support.raft.driver import CONFIG, Node, lead_with_two_followers, plain, post

SMALL = dataclasses.replace(CONFIG, append_size_max_bytes=CONFIG.record_size_max_bytes, segment_size_bytes=1 << 20)
URLS = {n: f"http://n{n}" for n in (1, 2, 3)}


@pytest.fixture
def leader(tmp_path):
    node = Node(tmp_path, 3, config=SMALL, on_short_iteration=lambda *_: None)
    lead_with_two_followers(node)
    return node


@pytest.fixture
def follower(tmp_path):
    """Has two entries of term 1, and node 2, which leads term 2, has confirmed the first."""
    node = Node(tmp_path, 3, on_short_iteration=lambda *_: None)
    node.log.append(post() * 2, 1, 0)
    node.driver.receive(2, AppendEntries(2, 2, 1, 1, 1))
    node.settle()
    node.settle()
    (request,) = [message for _, message in node.sent if type(message) is ReadIndexRequest]
    node.driver.receive(2, ReadIndexReply(2, 2, request.context, 1))
    node.settle()
    return node


def propose(node, records=None, others=b"", leap_ms=0):
    wall_ms = 1_000_000 + int(node.now_ms) + leap_ms
    return node.driver.short.propose(node, 7, records or post(), others, node.now_ms, wall_ms)


def step(node, message):
    return node.driver.short.step(message, node.now_ms)


def assert_declined(take, node, *arguments, **keywords):
    before = copy.deepcopy(plain(node.raft._s)), node.log.last_index, len(node.sent), len(node.told)
    assert not take(node, *arguments, **keywords)
    assert (plain(node.raft._s), node.log.last_index, len(node.sent), len(node.told)) == before


def test_a_post_is_committed_without_a_whole_iteration_once_a_majority_has_flushed(leader):
    iterations = leader.driver.iterations
    assert propose(leader)
    assert step(leader, AppendReply(2, 1, True, 2))
    assert leader.raft.commit_index == 1
    assert not leader.write(leader.now_ms)
    assert leader.told[1:] == [("commit", 2)]
    assert leader.driver.iterations == iterations


def test_a_learner_counts_for_no_commit(leader):
    leader.raft._s.history[0] = 0, Membership(URLS).demote(3)
    assert propose(leader)
    assert not leader.write(leader.now_ms)
    assert step(leader, AppendReply(3, 1, True, 2))
    assert leader.raft.commit_index == 1


def test_a_batch_beyond_the_size_of_one_message_is_sent_whole(leader):
    count = SMALL.append_size_max_bytes // 1000 + 1
    assert propose(leader, post("x" * 1000) * count)
    first, second = [message.batch for to, message in leader.sent if to == 2]
    assert (first.first_index, second.first_index, second.last_index) == (2, first.last_index + 1, count + 1)


@pytest.mark.parametrize(
    ("owner", "name", "value"),
    [
        ("state", "durable_hard", HardState()),
        ("state", "hint", 1),
        ("state", "full", True),
        ("state", "history", [(0, Membership(URLS))] * 2),
        ("state", "history", [(0, Membership(URLS).demote(1))]),
        ("lead", "transfer_to", 2),
        ("lead", "term_start_index", 2),
        ("lead", "uncommitted_bytes", CONFIG.uncommitted_max_bytes),
        ("lead", "new_reads", [(1, 9)]),
        ("progress", "full", True),
        ("progress", "recovering", True),
        ("progress", "lost_entries", True),
        ("raft", "has_ready", True),
        ("driver", "stopping", True),
        ("log", "full", True),
    ],
)
def test_a_leader_in_an_unusual_state_declines_a_post(leader, owner, name, value):
    state = leader.raft._s
    owners = {"state": state, "lead": state.lead, "progress": state.lead.progress[3]} | vars(leader)
    setattr(owners[owner], name, value)
    assert_declined(propose, leader)


@pytest.mark.parametrize("odd", [{"leap_ms": 10**9}, {"leap_ms": -(10**5)}, {"records": post()[:-8]}])
def test_a_malformed_post_or_a_leap_of_the_clock_is_declined(leader, odd):
    assert_declined(propose, leader, **odd)


def test_a_post_for_the_next_index_is_declined_after_any_other_entry(leader):
    def after(node, last_index):
        return node.driver.short.propose(node, 7, post(), b"", node.now_ms, 1_000_000 + int(node.now_ms), last_index)

    assert after(leader, 1)
    leader.write(leader.now_ms)
    assert_declined(after, leader, 1)
    assert after(leader, 2)


def test_a_post_is_declined_while_a_read_waits_for_its_round(leader):
    leader.driver.read(leader, 9)
    leader.settle()
    assert_declined(propose, leader)
    assert_declined(step, leader, AppendReply(2, 1, True, 1, leader.raft._s.lead.round))


def test_a_post_that_reaches_the_reserve_of_its_segment_is_declined(leader):
    record = post("x" * 1000)
    fitting = (leader.driver._full_disk.usable_bytes - leader.log.active_used_bytes) // len(record)
    assert_declined(propose, leader, record * (fitting + 1))
    assert propose(leader, record * fitting)


def test_a_post_is_declined_while_the_sender_of_a_large_batch_is_expected_back(leader):
    leader.driver.propose(Mock(), 6, post() * SMALL.post_return_min_posts)
    leader.settle()
    assert step(leader, AppendReply(2, 1, True, leader.log.last_index))
    assert_declined(propose, leader)
    leader.now_ms += SMALL.group_commit_max_ms
    assert propose(leader)


@pytest.mark.parametrize("cause", ["its entries are dropped", "a snapshot is faster"])
def test_a_follower_that_needs_a_snapshot_gets_no_entries(leader, cause):
    state, progress = leader.raft._s, leader.raft._s.lead.progress[3]
    state.snapshot = InstallSnapshot(1, 1, 2, 1, 0, b"")
    if cause == "its entries are dropped":
        leader.log.first_index, state.lead.progress[2].next_index = 3, 3
    else:
        state.snapshot_better_below, progress.target_index, progress.takes_snapshot = 3, 2, True
    assert propose(leader)
    assert [type(message) for to, message in leader.sent if to == 3] == [InstallSnapshot]


def test_a_post_does_not_overtake_one_that_is_queued(leader):
    leader.driver.propose(leader, 6, post())
    assert_declined(propose, leader)


def test_a_known_idempotency_key_is_declined_in_either_form(leader):
    metas = [meta_of(key, b"general", b"hi") for key in (b"one", b"other")]
    one, other = (_log.pack(16, b"general", b"hi", meta) for meta in metas)
    assert propose(leader, one)
    leader.write(leader.now_ms)
    assert_declined(propose, leader, one)
    assert_declined(propose, leader, other, metas[0][:KEY_SIZE_BYTES])
    assert propose(leader, other)


def test_an_unusual_acknowledgement_or_flush_is_declined(leader):
    assert propose(leader)
    reply = AppendReply(2, 1, True, 2)
    odd = {
        "term": 2,
        "sender": 9,
        "success": False,
        "match_index": 3,
        "incarnation": 8,
        "recovering": True,
        "full": True,
    }
    for name, value in odd.items():
        assert_declined(step, leader, replace(reply, **{name: value}))
    assert_declined(step, leader, Persisted(None, 2, leader.log.generation + 1))
    assert_declined(step, leader, Persisted(HardState(1, 1, 1), 2, leader.log.generation))
    assert step(leader, reply)
    leader.raft._s.lead.progress[3].flow = Flow.PROBE
    assert_declined(step, leader, replace(reply, sender=3))


@pytest.mark.parametrize(
    "odd", [{"term": 1}, {"term": 3}, {"sender": 3}, {"prev_index": 1}, {"prev_index": 3}, {"prev_term": 2}]
)
def test_a_follower_declines_what_does_not_continue_its_log_from_its_leader(follower, odd):
    heartbeat = AppendEntries(2, 2, 2, 1, 2)
    assert_declined(step, follower, replace(heartbeat, **odd))
    assert step(follower, heartbeat)
    assert follower.raft.commit_index == 2


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("recovering", True),
        ("durable_hard", HardState(1)),
        ("contradictions", {2: ("its log differs", 0)}),
        ("snapshot_wanted", InstallSnapshot(2, 2, 9, 2, 0, b"")),
    ],
)
def test_a_follower_in_an_unusual_state_declines_entries(follower, name, value):
    setattr(follower.raft._s, name, value)
    assert_declined(step, follower, AppendEntries(2, 2, 2, 1, 2))


@pytest.mark.parametrize(("name", "value"), [("fits", False), ("acked_index", -1)])
def test_a_follower_that_has_refused_entries_declines_the_next(follower, name, value):
    setattr(follower.raft._s.following, name, value)
    assert_declined(step, follower, AppendEntries(2, 2, 2, 1, 2))


@pytest.mark.parametrize("is_membership", [False, True])
def test_a_follower_declines_a_change_of_the_members(follower, tmp_path_factory, is_membership):
    log = Node(tmp_path_factory.mktemp("leader"), 3).log
    log.append(post() * 2, 1, 0)
    change = _log.pack(_log.KIND_MEMBERSHIP, b"", Membership(URLS).demote(3).encode())
    log.append(change if is_membership else post(), 2, 0)
    is_taken = step(follower, AppendEntries(2, 2, 2, 1, 2, 0, log.slice(3, 1000)))
    assert (is_taken, follower.log.last_index) == ((False, 2) if is_membership else (True, 3))
