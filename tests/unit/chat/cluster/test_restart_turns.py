"""Who gets the turn to restart, how it ends, and what is remembered of a version that did not get ready."""

import pytest

from raftchat.chat.apply import apply_command
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.cluster.restart_turns import Claim, EndTurn, ForgetFailures, TakeTurn
from raftchat.chat.events import Restored
from raftchat.chat.state import ChatState
from raftchat.server.jobs.restart_turns.rules import TurnTimer
from tests.support.reference_log.log import Entry


class Log:
    def __init__(self):
        self.state = ChatState()
        self.apply(raise_level(5))

    @property
    def turns(self):
        return self.state.restart_turns

    def apply(self, command):
        """Return the command's refusal. Each command meets a state that has been through a snapshot."""
        self.state, index = self.state.copy(), self.state.applied_index + 1
        apply_command(self.state, Entry(index, 1, 0, command.kind, command.key, b"", command.value))
        return self.state.refusal(index)

    def take(self, node, version="", ticket="ticket"):
        return self.apply(TakeTurn(Claim(node, "before", ticket, version), self.turns.changed_at).command())

    def watch(self, node, start_id, for_ms=0, runs="old", members=(1, 2, 3)):
        """Let a ready node look at the turns twice, `for_ms` apart. Return the outcomes that it commits."""
        timer, outcomes = TurnTimer(90, start_id, lambda claim: claim.version == runs), []
        for now_ms in (1000, 1000 + for_ms):
            if end := timer.due(self.turns, node, members.__contains__, now_ms):
                self.apply(end.command())
                outcomes.append(end.outcome)
        return outcomes


@pytest.fixture
def log():
    return Log()


def test_only_the_holders_own_command_can_take_the_turn_again(log):
    assert [log.take(1), log.take(2), log.take(1, ticket="other")] == [None, "turn_unavailable", "turn_unavailable"]
    late = EndTurn(log.turns.current.id, "overdue")
    assert log.take(1) is None
    log.apply(late.command())
    assert log.take(2) == "turn_unavailable"


def test_turn_is_refused_if_another_node_has_restarted_since_the_health_check(log):
    stale = TakeTurn(Claim(2, "before", "ticket"), log.turns.changed_at)
    log.take(1)
    assert log.watch(1, "after") == ["ready"]
    assert [log.apply(stale.command()), log.take(2)] == ["turn_unavailable", None]


def test_turn_of_a_killed_command_ends_without_blaming_the_version(log):
    log.take(1, "new")
    assert [log.watch(1, "before", 59), log.watch(1, "before", 60)] == [[], ["unused"]]
    assert log.take(2, "new") is None


def test_removal_and_restore_end_a_turn(log):
    log.take(1)
    assert log.watch(2, "other", members=(2, 3)) == ["overdue"]
    assert log.take(2) is None
    log.state.tell(Restored(True))
    assert log.take(3) is None


@pytest.mark.parametrize("is_overdue", [True, False])
def test_failed_version_stays_blocked_after_the_old_one_is_back(log, is_overdue):
    log.take(1, "new")
    assert log.watch(2, "other", 90 if is_overdue else 89) == ["overdue"] * is_overdue
    assert log.watch(1, "after") == ["reverted"]
    assert [log.take(2, "new"), log.take(1, "new")] == ["version_failed", None]


def test_other_version_or_a_retry_may_follow_a_failed_one(log):
    log.take(1, "new")
    log.watch(1, "after")
    assert log.take(2, "newer") is None
    assert log.watch(2, "after", runs="newer") == ["ready"]
    assert log.take(3, "new") == "version_failed"
    log.apply(ForgetFailures().command())
    assert log.take(3, "new") is None


@pytest.mark.parametrize(("start_id", "runs"), [("after", "new"), ("before", "old")])
def test_version_is_allowed_again_if_its_node_was_only_slow_or_cut_off(log, start_id, runs):
    log.take(1, "new")
    log.watch(2, "other", 90)
    assert log.take(2, "new") == "version_failed"
    log.watch(1, start_id, runs=runs)
    assert log.take(2, "new") is None
