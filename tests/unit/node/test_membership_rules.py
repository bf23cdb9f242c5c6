"""Membership rules: which step a request leads to, and why a request is refused."""

from __future__ import annotations

from dataclasses import replace

import pytest

from raftchat.ipc.membership_requests import DONE, Action, Change, ChangeResult
from raftchat.node.membership import rules
from raftchat.raft import Membership, Role, Status
from tests.unit.node.statuses import NOW_MS, follower, status, url

TIMEOUT_MS = 1000.0


def step(told: Status, change: Change) -> Membership | str:
    """The membership, or the code of the refusal."""
    found = rules.step(told, change, NOW_MS, TIMEOUT_MS)
    return found.code if isinstance(found, ChangeResult) else found


def test_a_new_voter_begins_as_a_learner_that_is_to_be_promoted() -> None:
    told = status()
    assert step(told, Change(Action.ADD, 4, url(4))) == told.membership.add(4, url(4), promoting=True)
    assert step(told, Change(Action.ADD, 4, url(4), learner=True)) == told.membership.add(4, url(4), learner=True)


@pytest.mark.parametrize(
    ("change", "code"),
    [
        (Change(Action.ADD, 2, "http://new:1"), "member_exists"),
        (Change(Action.ADD, 9, url(2)), "url_in_use"),
        (Change(Action.ADD, 9, "ftp://x:1"), "url_invalid"),
        (Change(Action.REMOVE, 9), "member_not_found"),
        (Change(Action.PROMOTE, 9), "member_not_found"),
        (Change(Action.DEMOTE, 9), "member_not_found"),
        (Change(Action.PROMOTE, 2), "already_voter"),
        (Change(Action.DEMOTE, 4), "already_learner"),
    ],
)
def test_refusals(change: Change, code: str) -> None:
    assert step(status(learners=1), change) == code


def test_a_change_waits_for_the_one_before_it() -> None:
    """A leader may have found its own demotion in its log: it knows nothing of itself that a promotion would ask for
    (simulator, seed 13541). And what is not committed may be undone, so that no answer follows from it."""
    demoted = replace(status(), membership=status().membership.demote(1), membership_index=10)
    assert step(demoted, Change(Action.PROMOTE, 1)) == "change_in_progress"
    assert step(demoted, Change(Action.DEMOTE, 1)) == "change_in_progress"
    gone = replace(status(), membership=status().membership.remove(3), membership_index=10)
    assert step(gone, Change(Action.REMOVE, 3)) == "change_in_progress"
    assert step(replace(gone, commit_index=10), Change(Action.REMOVE, 3)) == "member_not_found"


def test_the_last_voter_stays_whatever_learners_there_are() -> None:
    assert step(status(voters=1, learners=2), Change(Action.REMOVE, 1)) == "last_voter"
    assert step(status(voters=1, learners=2), Change(Action.DEMOTE, 1)) == "last_voter"


def test_a_learner_is_promoted_when_it_has_caught_up() -> None:
    told = status(learners=1)
    assert step(told, Change(Action.PROMOTE, 4)) == told.membership.promote(4)
    behind = status(learners=1, n4=follower(learner=True, caught_up=False))
    assert step(behind, Change(Action.PROMOTE, 4)) == "not_caught_up"


def test_one_that_was_to_be_promoted_can_be_told_to_stay_a_learner() -> None:
    told = status()
    marked = told.membership.add(4, url(4), promoting=True)
    told = replace(told, membership=marked, followers={**told.followers, 4: follower(learner=True, caught_up=False)})
    assert step(told, Change(Action.DEMOTE, 4)) == Membership(marked.voters, marked.learners)


def test_a_step_to_voters_that_do_not_answer_is_refused() -> None:
    """With 2 of 3 there, taking one of the two away would leave nobody who can commit, the removal of it included."""
    told = status(n2=follower(heard_ms=NOW_MS - TIMEOUT_MS))
    assert step(told, Change(Action.REMOVE, 3)) == "would_lose_quorum"
    assert step(told, Change(Action.DEMOTE, 3)) == "would_lose_quorum"
    assert step(told, Change(Action.REMOVE, 2)) == told.membership.remove(2), "the dead one may go"
    assert step(told, Change(Action.ADD, 4, url(4))) == told.membership.add(4, url(4), promoting=True)


def test_heirs_are_voters_that_answer() -> None:
    told = status(learners=1, n2=follower(5), n3=follower(9, heard_ms=0), n4=follower(9, learner=True))
    assert rules.successor(told, NOW_MS, TIMEOUT_MS) == 2
    assert rules.successor(status(voters=1, learners=1), NOW_MS, TIMEOUT_MS) == 0


def test_a_member_can_be_spared_if_the_others_are_a_majority() -> None:
    def spared(told: Status, node: int = 3) -> bool:
        return rules.can_spare(told, node, 9, NOW_MS, TIMEOUT_MS)

    silent, recovering = follower(heard_ms=NOW_MS - TIMEOUT_MS), replace(follower(), recovering=True)
    assert spared(status())
    assert not spared(status(n2=silent))
    assert not spared(status(n2=recovering))
    assert not spared(status(n2=follower(8))), "it may want to be spared as well"
    assert not spared(status(voters=2), 2)
    assert spared(status(voters=5, n2=silent, n3=silent))
    assert not spared(status(voters=5, n2=silent, n4=recovering))
    assert spared(status(voters=2, learners=1)), "a learner always"
    assert not spared(replace(status(), role=Role.FOLLOWER))


def test_targets_of_a_transfer() -> None:
    told = status(learners=1, n2=follower(5), n3=follower(9, heard_ms=0))

    def target(to: int) -> int | str:
        found = rules.transfer_target(told, to, NOW_MS, TIMEOUT_MS)
        return found.code if isinstance(found, ChangeResult) else found

    assert rules.transfer_target(told, 1, NOW_MS, TIMEOUT_MS) == DONE
    assert [target(to) for to in (0, 2, 3, 4, 9)] == [2, 2, "transfer_failed", "not_a_voter", "member_not_found"]


@pytest.mark.parametrize(
    "url", ["http://node4", "https://node4:1", "HTTP://node4:1", "http://node4:1/", "http://node4:01"]
)
def test_a_url_that_no_border_let_pass_is_refused(url: str) -> None:
    """Members are told apart by their URLs, byte for byte."""
    assert step(status(), Change(Action.ADD, 4, url)) == "url_invalid"
