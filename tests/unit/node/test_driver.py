"""The driver's iteration, with a real Raft core and log. Lists stand in for the disk, network and workers."""

from __future__ import annotations

import errno
import os
from pathlib import Path
from typing import Any

import pytest

from raftchat import _log
from raftchat.ipc.frames import Accepted, Leader, Refusal
from raftchat.node.full_disk import RESERVE_MAX_BYTES
from raftchat.peers.codec import Forward, ForwardAccepted, ForwardRefused
from raftchat.raft import Persisted, Role
from raftchat.raft.messages import (
    AppendEntries,
    AppendReply,
    ReadIndexReply,
    ReadIndexRequest,
    RolledBack,
    VoteReply,
)
from tests.support.raft.driver import CONFIG, IncarnationStore, Node, lead_with_two_followers, post


@pytest.fixture
def alone(tmp_path: Path) -> Node:
    node = Node(tmp_path, 1)
    node.lead()
    return node


@pytest.fixture
def one_of_three(tmp_path: Path) -> Node:
    return Node(tmp_path, 3)


def test_a_proposal_is_accepted_at_once_and_committed_only_when_durable(alone: Node) -> None:
    alone.driver.propose(alone, 7, post() + post())
    alone.iterate()
    assert alone.told == [Accepted(7, 2, 1, 1_000_000 + int(alone.now_ms))]
    assert alone.writing
    alone.iterate()
    assert len(alone.told) == 1, "told of a commit before the disk had it"
    alone.write()
    alone.iterate()
    assert alone.told[1:] == [("commit", 3)]


def test_an_iteration_starts_one_write_and_the_next_write_waits_for_it(alone: Node) -> None:
    for batch in range(5):
        alone.driver.propose(alone, batch, post())
    alone.iterate()
    before = alone.driver.syncs
    alone.driver.propose(alone, 9, post())
    alone.iterate()
    assert alone.driver.syncs == before
    alone.write()
    alone.iterate()
    assert alone.driver.syncs == before + 1
    assert [t for t in alone.told if isinstance(t, tuple) and t[0] == "commit"] == [("commit", 6)]


def test_log_time_never_goes_back_with_the_wall_clock(alone: Node) -> None:
    alone.driver.propose(alone, 1, post())
    alone.driver.iterate(alone.now_ms, 1_050_000)
    alone.driver.propose(alone, 2, post())
    alone.driver.iterate(alone.now_ms, 1_040_000)
    assert [t.time_ms for t in alone.told if isinstance(t, Accepted)] == [1_050_000, 1_050_000]


def test_a_leap_of_the_wall_clock_does_not_take_the_log_time_along(alone: Node) -> None:
    year_ms = 365 * 86_400_000
    alone.driver.propose(alone, 1, post())
    alone.driver.iterate(alone.now_ms, 1_000_000 + int(alone.now_ms) + year_ms)
    assert alone.told[0].time_ms == 1_000_000 + int(alone.now_ms)


def test_reads_of_an_iteration_share_a_round_and_each_is_answered(one_of_three: Node) -> None:
    node = one_of_three
    lead_with_two_followers(node)
    for context in (11, 12, 13):
        node.driver.read(node, context)
    node.iterate()
    rounds = {message.round for _, message in node.sent if isinstance(message, AppendEntries)}
    assert len(rounds) == 1
    assert node.told == []
    node.driver.receive(2, AppendReply(2, 1, True, 1, rounds.pop()))
    node.iterate()
    assert node.told == [("read", context, 1) for context in (11, 12, 13)]


def test_workers_hear_of_a_new_segment_before_the_commit_that_needs_it(alone: Node) -> None:
    for batch in range(40):
        alone.driver.propose(alone, batch, post("x" * 10_000))
        alone.settle()
    kinds = [t if t == "segments" else t[0] for t in alone.told if not isinstance(t, Accepted)]
    assert "segments" in kinds
    commits = [t[1] for t in alone.told if isinstance(t, tuple) and t[0] == "commit"]
    rolled = alone.log.segments()[1].base_index
    at = alone.told.index("segments")
    assert ("commit", rolled) in alone.told[at:]
    assert max(t[1] for t in alone.told[:at] if isinstance(t, tuple) and t[0] == "commit") < rolled
    assert commits == sorted(commits)


@pytest.mark.parametrize("records", [b"", b"garbage", post()[:-8], post() + b"\0" * 8, bytes(64)])
def test_what_is_not_made_of_records_is_refused_as_bad(alone: Node, records: bytes) -> None:
    last = alone.log.last_index
    alone.driver.propose(alone, 1, records)
    alone.iterate()
    assert alone.told == [(1, Refusal.BAD)]
    assert alone.log.last_index == last


def test_a_full_disk_refuses_posts_serves_reads_and_recovers_by_itself(
    alone: Node, caplog: pytest.LogCaptureFixture
) -> None:
    caplog.set_level("INFO")
    alone.log.full = True
    alone.driver.propose(alone, 1, post())
    alone.driver.read(alone, 5)
    alone.settle()
    assert alone.told == [(1, Refusal.DISK_FULL), ("read", 5, 1)]
    alone.log.full = False
    alone.driver.propose(alone, 2, post())
    alone.settle()
    assert alone.told[2].first_index == 2
    assert alone.told[3] == ("commit", 2)
    alone.iterate(CONFIG.full_disk_retry_ms)
    assert [r.levelname for r in caplog.records] == ["ERROR", "INFO"]


def test_at_the_end_of_the_last_segment_commands_are_taken_and_posts_are_not(
    alone: Node, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Beyond that they are once the ballast made room, and posts still are not."""

    def no_room() -> None:
        raise OSError(errno.ENOSPC, "No space left on device")

    def answer(records: bytes) -> Any:
        alone.told.clear()
        alone.driver.propose(alone, 1, records)
        alone.settle()
        return alone.told[0]

    monkeypatch.setattr(alone.log, "prepare", no_room, raising=False)
    command, refused = _log.pack(_log.KIND_REMOVE_ROOM, b"general", b""), (1, Refusal.DISK_FULL)
    kept_bytes = min(RESERVE_MAX_BYTES, CONFIG.segment_size_bytes // 16)
    monkeypatch.setattr(alone.log, "active_used_bytes", CONFIG.segment_size_bytes - kept_bytes, raising=False)
    assert [answer(records) for records in (post(), command + post())] == [refused] * 2
    assert isinstance(answer(command), Accepted)
    assert alone.driver.disk_state == (True, False)
    monkeypatch.setattr(alone.log, "active_used_bytes", CONFIG.segment_size_bytes - kept_bytes // 2, raising=False)
    assert answer(command) == refused
    assert alone.driver.disk_state == (True, True)
    alone.driver.pause_posts(True)
    assert isinstance(answer(command), Accepted)
    monkeypatch.setattr(alone.log, "active_used_bytes", 0, raising=False)
    assert answer(post()) == refused
    alone.driver.pause_posts(False)
    assert isinstance(answer(post()), Accepted)


def test_who_wins_with_a_full_disk_goes_on_and_leads_once_there_is_room(tmp_path: Path) -> None:
    """The vote that wins alone comes from the disk, not from a peer."""
    node = Node(tmp_path, 1)
    node.log.full = True
    node.iterate(2 * CONFIG.election_timeout_ms)
    node.settle()
    assert node.raft.role is Role.CANDIDATE
    node.log.full = False
    node.iterate(2 * CONFIG.election_timeout_ms)
    node.settle()
    assert node.raft.role is Role.LEADER


def test_other_errors_of_the_log_end_the_process(alone: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    def fails(*_: Any) -> tuple[int, int]:
        raise OSError(errno.EIO, "Input/output error")

    monkeypatch.setattr(alone.log, "append", fails)
    alone.driver.propose(alone, 1, post())
    with pytest.raises(OSError, match="Input/output"):
        alone.iterate()


def full_at_the_second_roll(monkeypatch: pytest.MonkeyPatch) -> None:
    rename, left = os.rename, 2

    def full(*arguments: Any) -> None:
        nonlocal left
        left -= 1
        if left == 0:
            raise OSError(errno.ENOSPC, "No space left on device")
        rename(*arguments)

    monkeypatch.setattr(os, "rename", full)


def test_a_disk_that_is_full_in_the_middle_of_a_batch_ends_the_process(
    alone: Node, monkeypatch: pytest.MonkeyPatch
) -> None:
    """What was appended stays, and may be committed: nobody can be told that nothing was."""
    full_at_the_second_roll(monkeypatch)
    alone.driver.propose(alone, 1, b"".join(post("x" * 200_000) for _ in range(4)))
    with pytest.raises(OSError, match="No space left"):
        alone.iterate()
    assert alone.log.last_index > 1
    assert alone.told == []


def test_a_follower_whose_disk_is_full_in_the_middle_of_a_batch_ends(
    one_of_three: Node, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    node = one_of_three
    node.follow()
    source = _log.Log(str(tmp_path / "leader"), new_segment_id=lambda: 500, segment_size_bytes=1 << 20)
    source.append(b"".join(post("x" * 200_000) for _ in range(4)), 1, 1000)
    full_at_the_second_roll(monkeypatch)
    node.driver.receive(2, AppendEntries(2, 1, 0, 0, 0, 0, source.slice(1, 1 << 20)))
    with pytest.raises(OSError, match="No space left"):
        node.iterate()


def test_a_follower_with_a_full_disk_takes_the_entries_later(one_of_three: Node, tmp_path: Path) -> None:
    node = one_of_three
    node.follow()
    source = _log.Log(
        str(tmp_path / "leader"), new_segment_id=lambda: 500, segment_size_bytes=CONFIG.segment_size_bytes
    )
    source.append(post(), 1, 1000)
    message = AppendEntries(2, 1, 0, 0, 0, 0, source.slice(1, 1 << 20))
    node.log.full = True
    node.driver.receive(2, message)
    node.settle()
    assert node.log.last_index == 0
    assert not [m for _, m in node.sent if isinstance(m, AppendReply) and m.match_index > 0]
    node.driver.propose(node, 1, post())
    node.iterate()
    assert (1, Refusal.DISK_FULL) in node.told, "it could not see what becomes of a post"
    assert not [m for _, m in node.sent if isinstance(m, Forward)]
    node.log.full = False
    node.driver.receive(2, message)
    node.settle()
    assert node.log.last_index == 1
    assert [m for _, m in node.sent if isinstance(m, AppendReply) and m.success and m.match_index == 1]


def test_without_a_leader_proposals_and_reads_wait_their_time_and_are_then_refused(one_of_three: Node) -> None:
    node = one_of_three
    node.driver.propose(node, 1, post())
    node.driver.read(node, 2)
    node.iterate()
    node.iterate(CONFIG.leader_wait_max_ms - 1)
    assert node.told == []
    assert node.driver.deadline_ms <= node.now_ms + 1
    node.iterate(1)
    assert node.told == [(1, Refusal.NO_LEADER), ("read", 2, 0)]


def test_proposals_that_waited_for_the_election_are_forwarded_in_order_and_reads_are_asked(one_of_three: Node) -> None:
    node = one_of_three
    batches = [post(str(n)) for n in range(4)]
    for batch, records in enumerate(batches[:3]):
        node.driver.propose(node, batch, records)
        node.iterate()
    node.driver.read(node, 9)
    node.iterate()
    node.driver.propose(node, 3, batches[3])
    node.follow()
    assert [m.records for _, m in node.sent if isinstance(m, Forward)] == batches
    request = next(m for _, m in node.sent if isinstance(m, ReadIndexRequest))
    node.driver.receive(2, ReadIndexReply(2, 1, request.context, 7))
    node.iterate()
    assert ("read", 9, 7) in node.told


def test_who_becomes_leader_appends_what_waited_for_one(one_of_three: Node) -> None:
    node = one_of_three
    node.driver.propose(node, 1, post())
    node.iterate(1)
    node.iterate(2 * CONFIG.election_timeout_ms - 2)
    for _ in range(2):
        node.settle()
        for to, message in node.sent:
            if hasattr(message, "pre"):
                node.driver.receive(to, VoteReply(to, message.term, True, message.pre))
        node.sent.clear()
    node.settle()
    assert [t.batch for t in node.told if isinstance(t, Accepted)] == [1]


def test_a_proposal_waits_for_the_connection_to_a_new_leader(one_of_three: Node) -> None:
    node = one_of_three
    node.follow()
    node.reachable = False
    node.driver.propose(node, 1, post())
    node.iterate()
    assert node.told == []
    node.reachable = True
    node.sent.clear()
    node.iterate(10)
    assert len([m for _, m in node.sent if isinstance(m, Forward)]) == 1


def test_what_the_leader_refused_because_it_leads_no_more_is_asked_again_but_not_at_once(one_of_three: Node) -> None:
    node = one_of_three
    node.follow()
    for batch in (1, 2):
        node.driver.propose(node, batch, post(str(batch)))
    node.iterate()
    first = [m for _, m in node.sent if isinstance(m, Forward)]
    node.sent.clear()
    for forward in reversed(first):
        node.driver.receive(2, ForwardRefused(forward.request, Refusal.NO_LEADER))
    node.iterate(1)
    assert not [m for _, m in node.sent if isinstance(m, Forward)], "two nodes play ball"
    assert node.now_ms < node.driver.deadline_ms <= node.now_ms + CONFIG.heartbeat_interval_ms
    node.iterate(CONFIG.heartbeat_interval_ms)
    again = [m for _, m in node.sent if isinstance(m, Forward)]
    assert [m.records for m in again] == [m.records for m in first], "in the order of their arrival"
    assert node.told == []
    node.driver.receive(2, ForwardRefused(again[1].request, Refusal.NO_LEADER))
    node.driver.receive(2, ForwardAccepted(again[0].request, 40, 1, 9))
    node.iterate(CONFIG.leader_wait_max_ms)
    assert [t for t in node.told if not isinstance(t, Leader)] == [(2, Refusal.NO_LEADER), Accepted(1, 40, 1, 9)]


def test_what_was_sent_to_a_leader_and_lost_is_never_sent_again(one_of_three: Node) -> None:
    node = one_of_three
    node.follow()
    node.driver.propose(node, 1, post())
    node.iterate()
    node.driver.broken(2)
    node.sent.clear()
    node.iterate()
    node.driver.receive(3, AppendEntries(3, 2, 0, 0, 0))
    node.settle()
    assert (1, Refusal.LOST) in node.told
    assert not [m for _, m in node.sent if isinstance(m, Forward)]


def test_more_than_may_wait_is_refused_as_overload(tmp_path: Path) -> None:
    node = Node(tmp_path, 3)
    records = post("x" * 10_000)
    fits = CONFIG.leader_wait_max_bytes // len(records)
    for batch in range(fits + 1):
        node.driver.propose(node, batch, records)
    node.iterate()
    assert node.told == [(fits, Refusal.OVERLOADED)]
    node.told.clear()
    node.iterate(CONFIG.leader_wait_max_ms)
    assert len(node.told) == fits
    node.driver.propose(node, 1, records)
    node.told.clear()
    node.iterate()
    assert node.told == [], "there is room again"


def test_a_follower_forwards_the_same_bytes_and_passes_the_answer_on(one_of_three: Node) -> None:
    node = one_of_three
    node.follow()
    records = post()
    node.driver.propose(node, 3, records)
    node.iterate()
    (forward,) = [m for to, m in node.sent if to == 2 and isinstance(m, Forward)]
    assert forward.records is records
    node.driver.receive(2, ForwardAccepted(forward.request, 40, 1, 9))
    node.iterate()
    assert Accepted(3, 40, 1, 9) in node.told


def test_a_broken_connection_to_the_leader_loses_what_was_forwarded_and_the_readiness(one_of_three: Node) -> None:
    node = one_of_three
    node.follow()
    node.driver.propose(node, 3, post())
    node.iterate()
    node.driver.broken(2)
    node.iterate()
    assert (3, Refusal.LOST) in node.told
    assert not node.driver.caught_up


def test_a_forward_whose_answer_never_comes_is_lost_in_bounded_time(one_of_three: Node, tmp_path: Path) -> None:
    """The leader had no connection to send its answer on, and came back before anybody missed it."""
    node = one_of_three
    node.follow()
    node.iterate(5_000)
    node.driver.receive(2, AppendEntries(2, 1, 0, 0, 0))
    node.driver.propose(node, 3, post())
    node.iterate()
    (forward,) = [m for to, m in node.sent if to == 2 and isinstance(m, Forward)]
    asked_ms = node.now_ms
    while (3, Refusal.LOST) not in node.told:
        assert node.now_ms < asked_ms + CONFIG.request_timeout_ms
        node.now_ms = max(node.now_ms + 1, min(node.driver.deadline_ms, node.now_ms + CONFIG.heartbeat_interval_ms))
        node.driver.receive(2, AppendEntries(2, 1, 0, 0, 0))
        node.iterate()
    assert node.now_ms == asked_ms + CONFIG.request_timeout_ms
    assert node.driver._forwards.waiting == 0
    node.driver.receive(2, ForwardAccepted(forward.request, 40, 1, 9))
    node.iterate()
    assert not [told for told in node.told if isinstance(told, Accepted)], "answered twice"


def test_a_leader_that_cannot_send_its_answer_goes_on(one_of_three: Node) -> None:
    node = one_of_three
    node.lead()
    last = node.log.last_index
    node.reachable = False
    node.driver.receive(3, Forward(77, post()))
    node.iterate()
    node.reachable = True
    node.driver.receive(3, Forward(78, post()))
    node.iterate()
    assert node.log.last_index == last + 2
    assert [m.request for _, m in node.sent if isinstance(m, ForwardAccepted)] == [78]


def test_the_leader_appends_for_a_follower_and_answers_before_it_commits(one_of_three: Node) -> None:
    node = one_of_three
    node.lead()
    for follower in (2, 3):
        node.driver.receive(follower, AppendReply(follower, 1, True, 1))
    node.settle()
    node.sent.clear()
    node.driver.receive(3, Forward(77, post()))
    node.iterate()
    answers = [m for to, m in node.sent if to == 3]
    assert isinstance(answers[0], ForwardAccepted)
    assert (answers[0].request, answers[0].first_index) == (77, 2)


def test_a_forward_to_who_does_not_lead_is_refused_not_passed_on(one_of_three: Node) -> None:
    node = one_of_three
    node.follow()
    node.driver.receive(3, Forward(77, post()))
    node.iterate()
    assert (3, ForwardRefused(77, Refusal.NO_LEADER)) in node.sent
    assert not [m for to, m in node.sent if isinstance(m, Forward)]


def test_a_node_that_is_stopping_takes_nothing_new(alone: Node) -> None:
    alone.driver.stopping = True
    alone.driver.propose(alone, 1, post())
    alone.iterate()
    assert alone.told == [(1, Refusal.SHUTTING_DOWN)]


def test_ready_means_having_what_was_committed_when_the_leader_was_asked(one_of_three: Node, tmp_path: Path) -> None:
    node = one_of_three
    node.follow()
    node.iterate()
    assert not node.driver.caught_up
    node.driver.receive(2, AppendEntries(2, 1, 0, 0, 0))
    node.iterate(CONFIG.heartbeat_interval_ms)
    requests = [m for _, m in node.sent if isinstance(m, ReadIndexRequest)]
    node.driver.receive(2, ReadIndexReply(2, 1, requests[-1].context, 1))
    node.iterate()
    assert not node.driver.caught_up, "one entry was committed, and it is not here"
    source = _log.Log(
        str(tmp_path / "leader"), new_segment_id=lambda: 500, segment_size_bytes=CONFIG.segment_size_bytes
    )
    source.append(post(), 1, 1000)
    node.driver.receive(2, AppendEntries(2, 1, 0, 0, 1, 0, source.slice(1, 1 << 20)))
    node.settle()
    assert node.driver.caught_up
    assert Leader(2, 1, True) in node.told


def test_a_follower_with_a_full_disk_is_not_ready_and_says_that_it_is_behind(
    one_of_three: Node, tmp_path: Path
) -> None:
    node = one_of_three
    source = _log.Log(str(tmp_path / "other"), new_segment_id=lambda: 500, segment_size_bytes=1 << 20)
    source.append(post(), 1, 1000)
    node.driver.receive(2, AppendEntries(2, 1, 0, 0, 1, 0, source.slice(1, 1 << 20)))
    node.settle()
    (request,) = [m for _, m in node.sent if isinstance(m, ReadIndexRequest)]
    node.driver.receive(2, ReadIndexReply(2, 1, request.context, 1))
    node.settle()
    assert node.told[-1] == Leader(2, 1, True)
    source.append(post(), 1, 1000)
    node.log.full = True
    node.driver.receive(2, AppendEntries(2, 1, 1, 1, 1, 0, source.slice(2, 1 << 20)))
    node.settle()
    assert node.told[-1] == Leader(2, 1, False, True)
    node.log.full = False
    node.iterate(CONFIG.full_disk_retry_ms)
    assert node.told[-1] == Leader(2, 1, True)


def test_a_follower_that_does_not_get_what_is_committed_is_behind_after_a_while(
    one_of_three: Node, tmp_path: Path
) -> None:
    node = one_of_three
    node.follow()
    node.driver.read(node, 5)
    node.iterate()
    for request in [m for _, m in node.sent if isinstance(m, ReadIndexRequest)]:
        node.driver.receive(2, ReadIndexReply(2, 1, request.context, 1))
    node.iterate()
    assert ("read", 5, 1) in node.told
    patience_ms = CONFIG.leader_wait_max_ms
    for passed_ms in range(100, patience_ms + 100, 100):
        assert not [leader for leader in node.told if isinstance(leader, Leader)], passed_ms
        assert node.driver.deadline_ms <= patience_ms + 1
        node.driver.receive(2, AppendEntries(2, 1, 0, 0, 0, passed_ms))
        node.iterate(100)
    assert node.told[-1] == Leader(2, 1, False, True)
    source = _log.Log(str(tmp_path / "other"), new_segment_id=lambda: 500, segment_size_bytes=1 << 20)
    source.append(post(), 1, 1000)
    node.driver.receive(2, AppendEntries(2, 1, 0, 0, 1, patience_ms + 100, source.slice(1, 1 << 20)))
    node.settle()
    assert Leader(2, 1, True) in node.told


def test_an_idle_leader_is_due_no_more_often_than_its_heartbeat(one_of_three: Node) -> None:
    node = one_of_three
    node.lead()
    iterations = 0
    end = node.now_ms + 2000
    while node.driver.deadline_ms < end:
        node.now_ms = max(node.now_ms + 0.01, node.driver.deadline_ms)  # a clock always moves
        for follower in (2, 3):
            node.driver.receive(follower, AppendReply(follower, 1, True, 1, node.raft._s.lead.round))  # type: ignore[union-attr]
        node.iterate()
        if node.writing:
            node.write()
        iterations += 1
    assert iterations <= 2000 / CONFIG.heartbeat_interval_ms + 5


def test_a_new_member_takes_part_once_all_others_are_new(tmp_path: Path) -> None:
    lives = IncarnationStore()
    node = Node(tmp_path, 3, lives)
    node.iterate()
    assert node.raft.recovering
    lives.new_cluster, lives.writable = True, False
    node.iterate()
    assert node.raft.recovering, "not before that is durable"
    lives.writable = True
    node.iterate()
    assert not node.raft.recovering
    node.iterate()
    assert lives.ended == 1


def test_who_heard_of_a_term_waits_for_the_leader(tmp_path: Path) -> None:
    lives = IncarnationStore()
    node = Node(tmp_path, 3, lives)
    lives.new_cluster = True
    node.driver.receive(2, AppendEntries(2, 1, 0, 0, 0))
    node.iterate()
    assert node.raft.recovering


def test_who_is_told_that_its_disk_was_put_back_begins_another_life(tmp_path: Path) -> None:
    lives = IncarnationStore()
    node = Node(tmp_path, 3, lives)
    lives.new_cluster = True
    node.follow()
    lives.writable = False
    node.driver.receive(2, RolledBack(2, 1, 7, 5))
    node.iterate()
    assert node.raft.rolled_back
    assert node.raft.recovering
    lives.writable = True
    node.sent.clear()
    node.driver.receive(2, AppendEntries(2, 1, 5, 1, 0, 9))
    node.iterate()
    node.driver.receive(2, AppendEntries(2, 1, 5, 1, 0, 10))
    node.iterate()
    lives_told = [(m.incarnation, m.recovering) for _, m in node.sent if isinstance(m, AppendReply)]
    assert lives_told == [(7, True), (8, True)]


def test_a_reply_after_the_majoritys_needs_no_iteration(one_of_three: Node) -> None:
    """It would find nothing to do, and cost as much as one that does."""
    node = one_of_three
    lead_with_two_followers(node)
    node.driver.propose(node, 1, post())
    node.iterate()
    assert not node.driver.persisted(Persisted(node.written, 2, node.log.generation)), "one of three"
    assert node.driver.receive(2, AppendReply(2, 1, True, 2, 0)), "two of three"
    node.iterate()
    assert node.told[1:] == [("commit", 2)]
    assert not node.driver.receive(3, AppendReply(3, 1, True, 2, 0)), "three of three"
    assert node.driver.deadline_ms < node.now_ms + 2 * CONFIG.heartbeat_interval_ms
    node.iterate()
    assert {p.match_index for p in node.raft._s.lead.progress.values()} == {2}  # type: ignore[union-attr]


def test_a_finished_write_needs_an_iteration_if_more_entries_wait(one_of_three: Node) -> None:
    node = one_of_three
    lead_with_two_followers(node)
    for batch in range(2):
        node.driver.propose(node, batch, post())
        node.iterate()
    assert node.driver.persisted(Persisted(node.written, 2, node.log.generation))


def test_a_follower_hears_of_a_commit_with_the_next_entries_or_soon(one_of_three: Node) -> None:
    node = one_of_three
    lead_with_two_followers(node)
    node.driver.propose(node, 1, post())
    node.settle()
    node.sent.clear()
    node.driver.receive(2, AppendReply(2, 1, True, 2, 0))
    node.iterate()
    assert node.sent == []
    assert node.driver.deadline_ms == node.now_ms + CONFIG.commit_notice_interval_ms
    node.iterate(CONFIG.commit_notice_interval_ms)
    assert [(to, m.commit_index) for to, m in node.sent if isinstance(m, AppendEntries)] == [(2, 2), (3, 2)]


def test_a_follower_that_forwarded_a_post_hears_of_its_commit_at_once(one_of_three: Node) -> None:
    node = one_of_three
    lead_with_two_followers(node)
    node.driver.receive(3, Forward(5, post()))
    node.settle()
    node.sent.clear()
    node.driver.receive(2, AppendReply(2, 1, True, 2, 0))
    node.iterate()
    assert [(to, m.commit_index) for to, m in node.sent if isinstance(m, AppendEntries)] == [(3, 2)]


def test_who_goes_still_gets_what_was_said_to_it(alone: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    """Its connection is let go of when the membership changes: what waits for it is written before."""
    done: list[str] = []
    monkeypatch.setattr(alone, "flush", lambda: done.append("flush"))
    monkeypatch.setattr(alone, "refresh", lambda: done.append("refresh"))
    both = alone.raft.membership.add(2, "http://n2", learner=True)
    for membership in (both, alone.raft.membership):
        alone.raft.propose_membership(membership, 0)
        done.clear()
        alone.iterate()
        assert done.index("flush") < done.index("refresh")
        alone.settle()


def entries_sent(node: Node) -> list[tuple[int, int]]:
    """Since the last call: to whom, and up to which index."""
    sent, node.sent[:] = list(node.sent), []
    return [(to, m.batch.last_index) for to, m in sent if isinstance(m, AppendEntries) and m.batch is not None]


def post_after_both_have_answered(node: Node) -> None:
    """Node 3 answers first."""
    lead_with_two_followers(node)
    node.iterate(CONFIG.commit_notice_interval_ms)
    entries_sent(node)
    node.driver.propose(node, 1, post())
    node.settle()
    assert entries_sent(node) == [(2, 2), (3, 2)]
    for follower in (3, 2):
        node.driver.receive(follower, AppendReply(follower, 1, True, 2, 0))
        node.iterate(1)
    for batch in (2, 3):
        node.driver.propose(node, batch, post())
        node.settle()
    assert entries_sent(node) == [(3, 3), (3, 4)]


def test_a_spare_voter_gets_close_batches_together_and_replaces_one_that_stalls(one_of_three: Node) -> None:
    post_after_both_have_answered(node := one_of_three)
    assert node.driver.deadline_ms <= node.now_ms + CONFIG.commit_notice_interval_ms
    node.iterate(CONFIG.commit_notice_interval_ms)
    assert entries_sent(node) == [(2, 4)]
    node.driver.receive(2, AppendReply(2, 1, True, 4, 0))
    node.driver.propose(node, 4, post())
    node.settle()
    assert (node.raft.commit_index, entries_sent(node)) == (4, [(2, 5)])


@pytest.mark.parametrize("request_of_it", [Forward(5, post()), ReadIndexRequest(2, 1, 7, False)], ids=["post", "read"])
def test_a_voter_whose_clients_wait_is_not_spare(one_of_three: Node, request_of_it: Forward | ReadIndexRequest) -> None:
    post_after_both_have_answered(node := one_of_three)
    assert node.driver.receive(2, request_of_it, node.now_ms)
    node.settle()
    assert (2, node.log.last_index) in entries_sent(node)
