"""The time that a node chooses from the voters' clocks, and how it learns them."""

from random import Random
from types import SimpleNamespace

import pytest

from raftchat.config import Config
from raftchat.ipc.cluster_time import ClusterTime, boot_ms, wall_ms
from raftchat.node.clock_watch import ClockWatch
from raftchat.node.cluster_clock import ClusterClock
from raftchat.peers.codec import ViewAnswer, ViewRequest

NOW_MS = 1_800_000_000_000
HOUR_MS = 3_600_000
MONTH_MS = 30 * 24 * HOUR_MS
YEAR_MS = 366 * 24 * HOUR_MS


class Node:
    """The `ClusterClock` of node 1. Each clock is given as its offset from the true time."""

    def __init__(self, error_ms, voters=3, log_ms=-HOUR_MS):
        self.error_ms, self.log_ms, self.boot_ms = error_ms, log_ms, 0
        self.clock = ClusterClock(Config(), 1, lambda: range(1, voters + 1), lambda: NOW_MS + self.log_ms)
        self.stamp()

    def _clocks(self):
        return NOW_MS + self.boot_ms + self.error_ms, self.boot_ms

    def hears(self, *errors_ms, first=2, late_ms=0):
        for node, error_ms in enumerate(errors_ms, first):
            asked_ms = self.boot_ms - late_ms
            self.clock.heard(node, NOW_MS + asked_ms + error_ms, asked_ms, *self._clocks())
        return self

    def stamp(self):
        return self.clock.stamp(*self._clocks(), leads=True) - NOW_MS - self.boot_ms


@pytest.mark.parametrize("error_ms", [YEAR_MS, -YEAR_MS, 45_000])
def test_node_with_a_wrong_clock_stamps_the_majoritys_time_however_long_it_leads(error_ms):
    node = Node(error_ms).hears(0, 0)
    for node.boot_ms in (0, HOUR_MS, MONTH_MS):
        assert (node.stamp(), node.clock.is_wrong, node.clock.has_majority) == (0, True, True)
    node.error_ms = 0
    assert (node.stamp(), node.clock.is_wrong) == (0, False)


@pytest.mark.parametrize("voters", [2, 3])
@pytest.mark.parametrize("error_ms", [YEAR_MS, -YEAR_MS])
def test_earlier_of_two_disagreeing_clocks_is_used_unless_it_is_behind_the_log(voters, error_ms):
    wrong, right = Node(error_ms, voters).hears(0), Node(0, voters).hears(error_ms)
    assert (wrong.stamp(), wrong.clock.is_wrong, right.stamp(), right.clock.is_wrong) == (0, True, 0, False)
    assert not wrong.clock.has_majority
    assert not right.clock.has_majority


def test_last_agreed_time_is_kept_when_the_other_voters_clock_falls_behind():
    node = Node(0, voters=2, log_ms=-MONTH_MS).hears(0)
    assert node.hears(-HOUR_MS).stamp() == 0


def test_cluster_that_was_off_for_a_month_stamps_the_current_time():
    node = Node(0, log_ms=-MONTH_MS).hears(3)
    assert (node.stamp(), node.clock.is_wrong, node.clock.has_majority) == (0, False, True)
    assert Node(YEAR_MS, log_ms=-MONTH_MS).hears(0).stamp() == 0


def test_delayed_clock_answers_do_not_change_the_chosen_time():
    node = Node(0).hears(0, 0, late_ms=HOUR_MS)
    assert (node.stamp(), node.clock.is_wrong) == (0, False)
    assert Node(YEAR_MS).hears(0, 0).hears(0, 0, late_ms=HOUR_MS).stamp() == 0


def test_learners_clocks_do_not_count():
    assert Node(0, voters=1).hears(YEAR_MS, YEAR_MS).stamp() == 0


def test_leap_of_all_clocks_is_followed_only_once_a_leader_has_accepted_it():
    node = Node(0).hears(0, 0)
    node.error_ms = YEAR_MS
    assert (node.hears(YEAR_MS, YEAR_MS).stamp(), node.clock.has_leapt) == (0, True)
    node.log_ms = YEAR_MS
    assert (node.hears(YEAR_MS).stamp(), node.clock.is_wrong) == (YEAR_MS, False)


def test_clock_that_is_set_right_before_any_peer_answers_is_no_leap():
    node = Node(-YEAR_MS)
    node.error_ms = 0
    assert node.stamp() == -YEAR_MS
    assert (node.hears(0).stamp(), node.clock.is_wrong) == (0, False)


@pytest.mark.parametrize("count", [400, pytest.param(2000, marks=pytest.mark.deep)])
def test_elected_leader_stamps_the_right_time_if_a_minority_of_clocks_is_wrong(count):
    random = Random(6)
    for _ in range(count):
        voters = random.choice((3, 4, 5, 7))
        errors_ms = [random.choice((YEAR_MS, YEAR_MS, HOUR_MS, -YEAR_MS)) for _ in range((voters - 1) // 2)]
        errors_ms += [random.randint(-2000, 2000) for _ in range(voters - len(errors_ms))]
        random.shuffle(errors_ms)
        heard = errors_ms[1 : random.randint(voters // 2 + 1, voters)]
        node = Node(errors_ms[0], voters, log_ms=-random.choice((5000, MONTH_MS))).hears(*heard)
        assert abs(node.stamp()) <= 2000, (errors_ms, heard)


def test_clocks_are_learned_from_view_answers_and_published_once():
    sent, published, restarts = [], [], []
    network = SimpleNamespace(send=lambda node, message: sent.append(message), flush=lambda: None)
    clock = ClusterClock(Config(), 1, lambda: (1, 2, 3), lambda: 0)
    watch = ClockWatch(1, clock, network, lambda: (1, 2, 3), published.append, lambda: restarts.append(1))
    watch.ask(2)
    assert not watch.take(2, ViewRequest(7)), "that is for `MemberReports`"
    for member in ({}, {"TimeMs": "soon"}, {"TimeMs": 10**30}):
        assert watch.take(2, ViewAnswer(sent[0].request, {"2": member}))
    assert not published
    for node in (2, 3):
        watch.ask(node)
        watch.take(node, ViewAnswer(sent[-1].request, {str(node): {"Version": "0.5.0", "TimeMs": wall_ms() - YEAR_MS}}))
    assert published[-1] == pytest.approx(wall_ms() - YEAR_MS - boot_ms(), abs=5000)
    assert restarts == [1]


def test_node_asks_again_for_a_peers_clock_if_the_first_answer_was_lost():
    sent = []
    network = SimpleNamespace(send=lambda node, message: sent.append(message), flush=lambda: None)
    watch = ClockWatch(1, ClusterClock(Config(), 1, lambda: (1, 2, 3), lambda: 0), network, tuple, print, print)
    watch.ask(2)
    question = sent.pop()
    watch.take(2, question)
    assert [type(each) for each in sent] == [ViewAnswer, ViewRequest]
    watch.take(2, ViewAnswer(sent.pop().request, {"2": {}}))
    watch.take(2, question)
    assert [type(each) for each in sent] == [ViewAnswer, ViewAnswer], "two nodes would ask each other without end"


def test_cluster_time_is_not_moved_by_setting_the_wall_clock():
    error_ms = YEAR_MS
    time = ClusterTime(lambda: wall_ms() + error_ms)
    assert time.now_ms() > wall_ms() + MONTH_MS
    time.offset_ms = wall_ms() - int(boot_ms())
    for error_ms in (YEAR_MS, 0, -YEAR_MS):
        assert time.now_ms() == pytest.approx(wall_ms(), abs=5000), error_ms
