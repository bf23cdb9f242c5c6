"""Log lines about leadership and members: each change once, and lasting problems periodically and when they end."""

from __future__ import annotations

from dataclasses import replace

import pytest

from raftchat.config import Config
from raftchat.node.event_logger import REPEAT_INTERVAL_MS, EventLogger, format_duration
from raftchat.raft import FollowerStatus, Role

CONFIG = Config()
TIMEOUT_MS = CONFIG.election_timeout_ms


def follower(last_contact_ms: float) -> FollowerStatus:
    return FollowerStatus(0, 1, "probe", 0, 0, last_contact_ms, False, False, True, 0, 0.0, 0.0)


def lines(caplog: pytest.LogCaptureFixture) -> list[tuple[str, str]]:
    found = [(record.levelname, record.getMessage()) for record in caplog.records]
    caplog.clear()
    return found


def watch(caplog: pytest.LogCaptureFixture) -> EventLogger:
    caplog.set_level("INFO")
    return EventLogger(CONFIG, 1, 0.0)


def test_each_change_of_role_and_leader_is_told_once(caplog: pytest.LogCaptureFixture) -> None:
    w = watch(caplog)
    for now_ms in (1, 2):
        w.check(now_ms, Role.FOLLOWER, 3, 3, dict)
    assert lines(caplog) == [("INFO", "Leader is 3")]
    for now_ms in (3, 4):
        w.check(now_ms, Role.PRECANDIDATE, 3, 0, dict)
    w.check(5, Role.CANDIDATE, 4, 0, dict)
    for now_ms in (5.1, 5.2, 5.3):  # Refused, and again.
        w.check(now_ms, Role.FOLLOWER, 4, 0, dict)
        w.check(now_ms, Role.PRECANDIDATE, 4, 0, dict)
    assert lines(caplog) == [("INFO", "Standing for election")]
    for now_ms in (6, 7):
        w.check(now_ms, Role.LEADER, 4, 1, dict)
    assert [(r.getMessage(), r.term, r.node) for r in caplog.records] == [("Became leader", 4, 1)]  # type: ignore[attr-defined]
    caplog.clear()
    w.check(8, Role.FOLLOWER, 5, 2, dict)
    assert lines(caplog) == [("INFO", "Stepped down"), ("INFO", "Leader is 2")]


def test_no_leader_for_two_election_timeouts_is_a_warning_and_its_end_is_told(caplog: pytest.LogCaptureFixture) -> None:
    w = watch(caplog)
    w.check(TIMEOUT_MS, Role.FOLLOWER, 1, 0, dict)
    assert w.deadline_ms == 2 * TIMEOUT_MS
    assert lines(caplog) == []
    for now_ms in (2 * TIMEOUT_MS, 9 * TIMEOUT_MS):
        w.check(now_ms, Role.FOLLOWER, 1, 0, dict)
    assert [level for level, _ in lines(caplog)] == ["WARNING"]
    assert w.deadline_ms == 2 * TIMEOUT_MS + REPEAT_INTERVAL_MS
    w.check(10 * TIMEOUT_MS, Role.FOLLOWER, 2, 2, dict)
    assert lines(caplog) == [("INFO", "Leader is 2"), ("INFO", "There is a leader again")]
    assert w.deadline_ms == float("inf")


def test_who_reads_the_last_hour_of_a_long_outage_finds_it(caplog: pytest.LogCaptureFixture) -> None:
    w = watch(caplog)
    for minute in range(3 * 60 + 1):
        w.check(minute * 60_000.0, Role.FOLLOWER, 1, 0, dict)
    said = [text for _, text in lines(caplog)]
    assert len(said) == 18
    assert said[-1].startswith("No leader for 2 h 51 min: ")
    w = EventLogger(CONFIG, 1, 0.0)
    for beat in range(3 * 3600):
        w.check(beat * 1000.0, Role.LEADER, 1, 1, lambda: {2: follower(0)})
    said = [text for level, text in lines(caplog) if level == "WARNING"]
    assert len(said) == 18
    assert said[-1].startswith("A member has been silent for 2 h 50 min: ")


@pytest.mark.parametrize(
    ("ms", "text"),
    [
        (2_500, "2.5 s"),
        (119_900, "119.9 s"),
        (120_000, "2 min"),
        (600_000, "10 min"),
        (3_600_000, "1 h"),
        (3_660_000, "1 h 1 min"),
        (180_000_000, "50 h"),
    ],
)
def test_times_are_told_without_units_of_which_there_are_none(ms: int, text: str) -> None:
    """It said: no leader for 0 h 10 min."""
    assert format_duration(ms) == text


def test_a_new_member_is_not_silent_for_the_time_before_it_was_added(caplog: pytest.LogCaptureFixture) -> None:
    w = watch(caplog)
    for beat in range(120):
        w.check(beat * 100.0, Role.LEADER, 1, 1, dict if beat < 100 else lambda: {2: follower(float("-inf"))})
    assert [text for level, text in lines(caplog) if level == "WARNING"] == []


def test_a_silent_member_is_told_once_by_the_leader_and_when_it_is_back(caplog: pytest.LogCaptureFixture) -> None:
    w = watch(caplog)
    heard = {2: float("-inf"), 3: 0.0}
    for beat in range(60):
        now_ms = beat * 100.0
        heard[3] = now_ms
        w.check(now_ms, Role.LEADER, 1, 1, lambda: {n: follower(at) for n, at in heard.items()})
    warnings = [r for r in caplog.records if r.levelname == "WARNING"]
    assert [r.member for r in warnings] == [2]  # type: ignore[attr-defined]
    caplog.clear()
    for beat in range(60, 80):
        heard[2] = heard[3] = beat * 100.0
        w.check(beat * 100.0, Role.LEADER, 1, 1, lambda: {n: follower(at) for n, at in heard.items()})
    assert lines(caplog) == [("INFO", "A member answers again")]


def test_a_member_that_lacked_what_it_acknowledged_is_told_once(caplog: pytest.LogCaptureFixture) -> None:
    w = watch(caplog)
    for beat in range(40):
        now_ms = beat * 100.0
        lost_entries = replace(follower(now_ms), lost_index=17 if beat > 10 else 0)
        w.check(now_ms, Role.LEADER, 1, 1, lambda lost_entries=lost_entries: {2: lost_entries})  # type: ignore[misc]
    errors = [r for r in caplog.records if r.levelname == "ERROR"]
    assert [(r.member, r.acknowledged_index) for r in errors] == [(2, 17)]  # type: ignore[attr-defined]


def test_a_leader_that_stood_still_itself_accuses_nobody(caplog: pytest.LogCaptureFixture) -> None:
    w = watch(caplog)
    w.check(0, Role.LEADER, 1, 1, lambda: {2: follower(0)})
    caplog.clear()
    w.check(100 * TIMEOUT_MS, Role.LEADER, 1, 1, lambda: {2: follower(0)})
    assert lines(caplog) == []


def test_a_node_that_contradicts_this_one_is_named_with_the_remedy_now_and_then(
    caplog: pytest.LogCaptureFixture,
) -> None:
    w = watch(caplog)
    what = {3: "its entry 7 is of term 5, and here one of term 1 is committed"}
    w.check(1, Role.FOLLOWER, 1, 0, dict)
    for now_ms in (2, 3, REPEAT_INTERVAL_MS):
        w.check(now_ms, Role.FOLLOWER, 1, 0, dict, what)
    told = [text for level, text in lines(caplog) if level == "ERROR"]
    assert len(told) == 1
    assert f"Node 3 contradicts this node: {what[3]}. " in told[0]
    assert "`raft-chat status` names the one to replace. Keep its directory" in told[0]
    w.check(REPEAT_INTERVAL_MS + 2, Role.FOLLOWER, 1, 0, dict, what)
    assert [level for level, _ in lines(caplog)] == ["ERROR"]
