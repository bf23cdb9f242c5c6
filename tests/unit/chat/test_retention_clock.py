"""A wrong clock neither makes retention remove too much nor stops it unnoticed."""

import pytest

from raftchat.chat.retention.retention_clock import Doubt, RetentionClock

MINUTE_MS, DAY_MS, YEAR_MS = 60_000, 86_400_000, 365 * 86_400_000
WALL_MS = 1_700_000_000_000


@pytest.fixture
def clock():
    return RetentionClock(WALL_MS, 5000, clock_leap_max_ms=MINUTE_MS)


def test_it_is_log_time_while_all_clocks_agree(clock):
    assert clock.read(WALL_MS + 10, 5010, WALL_MS - 70) == (WALL_MS + 10, None)
    assert clock.read(WALL_MS + 10, 5010, WALL_MS + 90) == (WALL_MS + 90, None)


@pytest.mark.parametrize("direction", [-1, 1])
def test_a_clock_that_is_corrected_slowly_is_believed(clock, direction):
    """500 ppm for a month are 22 minutes."""
    passed_ms = 30 * DAY_MS
    wall_ms = WALL_MS + passed_ms + direction * passed_ms // 2000
    assert clock.read(wall_ms, 5000 + passed_ms, WALL_MS) == (wall_ms, None)


def test_small_steps_are_believed(clock):
    for step_ms in (-MINUTE_MS, MINUTE_MS):
        assert clock.read(WALL_MS + step_ms, 5000, 0) == (WALL_MS + step_ms, None)


def test_a_leap_forward_removes_nothing_early(clock):
    """Also when posts were stamped by it meanwhile; and when it is set right again all is well."""
    assert clock.read(WALL_MS + YEAR_MS, 6000, WALL_MS) == (WALL_MS + 1000, Doubt.LEAPT_FORWARD)
    assert clock.read(WALL_MS + YEAR_MS, 6000, WALL_MS + YEAR_MS) == (WALL_MS + 1000, Doubt.LEAPT_FORWARD)
    assert clock.read(WALL_MS + 2000, 7000, WALL_MS) == (WALL_MS + 2000, None)


def test_a_leap_back_removes_nothing_early_and_is_told(clock):
    assert clock.read(WALL_MS - YEAR_MS, 6000, WALL_MS) == (WALL_MS - YEAR_MS, Doubt.LEAPT_BACK)


def test_a_log_from_the_future_is_told_and_old_messages_still_go(clock):
    assert clock.read(WALL_MS + 1000, 6000, WALL_MS + YEAR_MS) == (WALL_MS + 1000, Doubt.LOG_AHEAD)


def test_every_doubt_says_what_follows_from_it():
    assert all("stay" in doubt.value for doubt in Doubt)


SETTLE_MS = 10 * MINUTE_MS


def started(wall_ms, log_time_ms):
    return RetentionClock(
        wall_ms, 5000, clock_leap_max_ms=MINUTE_MS, clock_settle_ms=SETTLE_MS, log_time_ms=log_time_ms
    )


def test_a_node_that_starts_with_its_clock_far_ahead_gives_time_to_set_it_right():
    """A restart was all it took to have a wrong clock believed; its own first entries bear it out at once."""
    clock = started(WALL_MS + YEAR_MS, WALL_MS)
    for passed_ms in (0, 1000, SETTLE_MS - 1):
        wall_ms = WALL_MS + YEAR_MS + passed_ms
        assert clock.read(wall_ms, 5000 + passed_ms, wall_ms) == (WALL_MS + passed_ms, Doubt.NOT_SETTLED)
    # It is set right in time: what follows goes by it.
    wall_ms = WALL_MS + SETTLE_MS
    assert clock.read(wall_ms, 5000 + SETTLE_MS, WALL_MS + YEAR_MS) == (wall_ms, Doubt.LOG_AHEAD)


def test_a_node_that_was_off_for_a_week_goes_on_after_the_hold():
    clock = started(WALL_MS, WALL_MS - 7 * DAY_MS)
    assert clock.read(WALL_MS, 5000, WALL_MS).doubt is Doubt.NOT_SETTLED
    wall_ms = WALL_MS + SETTLE_MS
    assert clock.read(wall_ms, 5000 + SETTLE_MS, WALL_MS) == (wall_ms, None)


def test_a_node_that_was_off_shortly_or_is_new_need_not_wait():
    assert started(WALL_MS, WALL_MS - MINUTE_MS).read(WALL_MS, 5000, WALL_MS) == (WALL_MS, None)
    assert started(WALL_MS, 0).read(WALL_MS, 5000, WALL_MS) == (WALL_MS, None)


@pytest.mark.parametrize("quiet_ms", [2 * MINUTE_MS, 5 * MINUTE_MS, 9 * MINUTE_MS])
def test_a_node_that_was_quiet_for_some_minutes_waits_no_longer_than_that_and_warns_of_nothing(quiet_ms):
    """Each start of an idle node warned of a clock that was right, and kept messages for ten minutes."""
    clock = started(WALL_MS, WALL_MS - quiet_ms)
    for passed_ms in (0, quiet_ms - 1):
        reading = clock.read(WALL_MS + passed_ms, 5000 + passed_ms, WALL_MS)
        assert reading == (WALL_MS - quiet_ms + passed_ms, Doubt.WAS_QUIET)
        assert clock.settles_ms == 5000 + quiet_ms
    assert clock.read(WALL_MS + quiet_ms, 5000 + quiet_ms, WALL_MS) == (WALL_MS + quiet_ms, None)
    assert clock.settles_ms is None


def test_hours_are_a_reason_to_wait_and_days_one_to_warn():
    for quiet_ms, doubt in ((180 * MINUTE_MS, Doubt.WAS_QUIET), (DAY_MS, Doubt.NOT_SETTLED)):
        clock = started(WALL_MS, WALL_MS - quiet_ms)
        for passed_ms in (0, SETTLE_MS - 1):
            assert clock.read(WALL_MS + passed_ms, 5000 + passed_ms, WALL_MS).doubt is doubt
            assert clock.settles_ms == 5000 + SETTLE_MS
        assert clock.read(WALL_MS + SETTLE_MS, 5000 + SETTLE_MS, WALL_MS).doubt is None


def test_a_leap_does_not_settle_by_itself():
    clock = started(WALL_MS, WALL_MS)
    assert clock.read(WALL_MS + YEAR_MS, 6000, WALL_MS).doubt is Doubt.LEAPT_FORWARD
    assert clock.settles_ms is None


def test_a_clock_that_is_set_far_back_during_the_hold_is_not_passed_by():
    clock = started(WALL_MS, WALL_MS - DAY_MS)
    assert clock.read(WALL_MS, 5000, WALL_MS).doubt is Doubt.NOT_SETTLED
    assert clock.read(WALL_MS - YEAR_MS, 6000, WALL_MS) == (WALL_MS - YEAR_MS, Doubt.LEAPT_BACK)


def test_no_doubt_invites_to_a_restart():
    assert all("until this node is restarted" not in doubt.value for doubt in Doubt)


class Follower:
    """A clock, and the true time: of the leader, which stamps what is committed."""

    def __init__(self, offset_ms, log_time_ms=WALL_MS):
        self.offset_ms, self.passed_ms = offset_ms, 0
        self.clock = started(WALL_MS + offset_ms, log_time_ms)

    @property
    def now_ms(self):
        return WALL_MS + self.passed_ms

    def follow(self, log_time_ms=None, *, after_ms=0):
        """The doubt once another entry is applied; None: it is stamped right now."""
        self.clock.stop_leading()
        self.passed_ms += after_ms
        stamped_ms = self.now_ms if log_time_ms is None else log_time_ms
        return self.clock.follow(self.now_ms + self.offset_ms, 5000 + self.passed_ms, stamped_ms)

    def hear_from_others(self):
        """For longer than a minute: what this node stamped itself could not go on for so long."""
        return {self.follow(after_ms=MINUTE_MS) for _ in range(3)}

    def lead(self, *, after_ms=0, log_time_ms=0):
        self.passed_ms += after_ms
        return self.clock.read(self.now_ms + self.offset_ms, 5000 + self.passed_ms, log_time_ms)


def test_a_follower_whose_clock_is_ahead_warns_and_gives_time_from_when_it_leads():
    """The time was over before anybody had been told."""
    node = Follower(YEAR_MS)
    doubts = [node.follow(after_ms=1000) for _ in range(660)]
    assert doubts[:59] == [None] * 59
    assert set(doubts[60:]) == {Doubt.AHEAD_OF_LEADER}
    for after_ms in (0, SETTLE_MS - 1):
        assert node.lead(after_ms=after_ms, log_time_ms=node.now_ms + YEAR_MS) == (node.now_ms, Doubt.NOT_SETTLED)
    assert node.lead(after_ms=1) == (node.now_ms + YEAR_MS, None)


def test_a_node_that_leads_again_gives_the_time_again():
    """The operator did as told, and had another node lead: an hour later this one removed what was a day old."""
    node = Follower(YEAR_MS)
    assert node.lead().doubt is Doubt.NOT_SETTLED
    for _ in range(60):
        node.follow(after_ms=MINUTE_MS)
    assert node.lead(after_ms=1000) == (node.now_ms, Doubt.NOT_SETTLED)
    assert node.lead(after_ms=SETTLE_MS) == (node.now_ms + YEAR_MS, None)


def test_a_clock_that_was_believed_stays_so_when_others_lead_for_a_while():
    """After three days without a cluster, messages stayed three days too long each time that it led again."""
    node = Follower(0, WALL_MS - 3 * DAY_MS)
    assert node.lead().doubt is Doubt.NOT_SETTLED
    assert node.lead(after_ms=SETTLE_MS) == (node.now_ms, None)
    for _ in range(120):
        assert node.follow(after_ms=MINUTE_MS) is None
    assert node.lead(after_ms=1000) == (node.now_ms, None)


@pytest.mark.parametrize("times", [1.1, 1.5, 2, 10])
def test_a_follower_that_catches_up_slowly_does_not_doubt_its_clock(times):
    """It said that a clock that was right was wrong, until it was restarted."""
    behind_ms = 2 * 60 * MINUTE_MS
    node = Follower(0, WALL_MS - behind_ms)
    while (log_time_ms := WALL_MS - behind_ms + int(times * (node.passed_ms + 1000))) < node.now_ms + 1000:
        assert node.follow(log_time_ms, after_ms=1000) is None
    assert node.hear_from_others() == {None}
    assert node.lead(after_ms=MINUTE_MS) == (node.now_ms, None)


def test_a_quiet_clusters_follower_knows_the_time_from_when_something_was_posted():
    for offset_ms, doubt in ((0, None), (YEAR_MS, Doubt.NOT_SETTLED)):
        node = Follower(offset_ms)
        node.follow(after_ms=1000)
        assert node.lead(after_ms=30 * DAY_MS) == (node.now_ms, doubt)


def test_a_clock_that_is_set_right_while_it_follows_is_believed():
    node = Follower(YEAR_MS)
    node.follow(after_ms=MINUTE_MS)
    assert node.follow(after_ms=MINUTE_MS) is Doubt.AHEAD_OF_LEADER
    node.offset_ms = 0
    assert node.follow(after_ms=1000) is None
    assert node.lead(after_ms=1000) == (node.now_ms, None)
    node.offset_ms = YEAR_MS
    assert node.lead(after_ms=1000) == (node.now_ms, Doubt.LEAPT_FORWARD)


def test_old_entries_that_a_follower_catches_up_with_say_nothing_about_its_clock():
    """A week's, in ten minutes."""
    node = Follower(0, WALL_MS - 7 * DAY_MS)
    for second in range(600):
        assert node.follow(WALL_MS - 7 * DAY_MS + second * 7 * DAY_MS // 600, after_ms=1000) is None
    assert node.hear_from_others() == {None}
    assert node.lead(after_ms=MINUTE_MS) == (node.now_ms, None)


def test_a_log_that_takes_long_to_apply_at_the_start_says_nothing_about_the_clock():
    """Nor does it that the others' entries begin to come after that."""
    node = Follower(0, WALL_MS - 10 * MINUTE_MS)
    assert node.follow(WALL_MS - DAY_MS, after_ms=5 * MINUTE_MS) is None
    assert node.follow(WALL_MS - 9 * MINUTE_MS, after_ms=1000) is None
    assert node.hear_from_others() == {None}
    assert node.lead(after_ms=MINUTE_MS) == (node.now_ms, None)


def test_a_node_without_a_log_learns_the_time_from_what_it_is_sent():
    for offset_ms in (0, YEAR_MS):
        node = Follower(offset_ms, 0)
        node.follow(WALL_MS - YEAR_MS, after_ms=1000)
        node.hear_from_others()
        now_ms, doubt = node.lead()
        if offset_ms:
            assert now_ms <= node.now_ms
            assert doubt is Doubt.NOT_SETTLED
        else:
            assert (now_ms, doubt) == (node.now_ms, None)


def test_a_leader_whose_clock_is_behind_costs_its_heir_no_more_than_the_time_to_look():
    node = Follower(0, WALL_MS - DAY_MS)
    doubts = [node.follow(node.now_ms - DAY_MS, after_ms=MINUTE_MS) for _ in range(5)]
    assert doubts[-1] is Doubt.AHEAD_OF_LEADER
    assert node.lead().doubt is Doubt.NOT_SETTLED
    assert node.lead(after_ms=SETTLE_MS) == (node.now_ms, None)


@pytest.mark.parametrize("leapt", [False, True])
def test_what_a_doubted_clock_stamped_does_not_bear_it_out(leapt):
    """Log time does not go back, so the next leader's entries bear the same."""
    node = Follower(0 if leapt else YEAR_MS)
    node.follow(after_ms=1000)
    node.offset_ms = YEAR_MS
    doubt = node.lead().doubt
    assert doubt is (Doubt.LEAPT_FORWARD if leapt else Doubt.NOT_SETTLED)
    for _ in range(3):
        node.follow(WALL_MS + YEAR_MS + 1000, after_ms=MINUTE_MS)
    assert node.lead() == (node.now_ms, doubt)


def test_a_clock_that_was_ahead_of_the_leaders_is_not_borne_out_by_a_sudden_leap_of_the_log():
    """It was elected, appended an entry, and another node led before that was committed."""
    node = Follower(YEAR_MS)
    for _ in range(3):
        node.follow(after_ms=MINUTE_MS)
    node.follow(node.now_ms + YEAR_MS, after_ms=1000)
    assert node.lead() == (node.now_ms, Doubt.NOT_SETTLED)


def test_a_new_leader_whose_clock_leapt_can_follow_another():
    """Nothing is known of others' clocks then; it ended the node."""
    clock = RetentionClock(WALL_MS, 5000, clock_leap_max_ms=MINUTE_MS, clock_settle_ms=10 * MINUTE_MS)
    assert clock.read(WALL_MS + YEAR_MS, 6000, WALL_MS).doubt is Doubt.LEAPT_FORWARD
    assert clock.follow(WALL_MS + YEAR_MS, 7000, WALL_MS + 2000) is None


@pytest.mark.parametrize("posts", [1, 120])
def test_a_wrong_clock_that_was_believed_is_doubted_again_once_others_stamps_stay_behind_it(posts):
    """All that another leader had taken in a month was removed, the newest a minute old."""
    node = Follower(YEAR_MS)
    assert node.lead().doubt is Doubt.NOT_SETTLED
    assert node.lead(after_ms=SETTLE_MS) == (node.now_ms + YEAR_MS, None)
    stamped_ms = node.now_ms + YEAR_MS
    doubts = [node.follow(stamped_ms, after_ms=30 * DAY_MS // posts) for _ in range(posts)]
    assert doubts[-1] is (Doubt.AHEAD_OF_LEADER if posts > 1 else None)
    for after_ms in (MINUTE_MS, SETTLE_MS - 1):
        assert node.lead(after_ms=after_ms) == (node.now_ms, Doubt.NOT_SETTLED)
    assert node.lead(after_ms=1) == (node.now_ms + YEAR_MS, None)


def test_a_restart_does_not_have_a_wrong_clock_believed_that_others_stamps_stay_behind():
    """The log bears the time of that clock, which is why they stay."""
    node = Follower(YEAR_MS, WALL_MS + YEAR_MS)
    assert node.follow(WALL_MS + YEAR_MS, after_ms=1000) is None
    node.follow(WALL_MS + YEAR_MS, after_ms=30 * DAY_MS)
    now_ms, doubt = node.lead(after_ms=MINUTE_MS)
    assert (now_ms, doubt) == (WALL_MS + YEAR_MS + MINUTE_MS, Doubt.NOT_SETTLED)


def test_after_others_bore_out_a_clock_it_is_compared_with_what_they_stamped_last():
    """It was said to be wrong for as long as the process lived, since it had been off for three days."""
    node = Follower(0, WALL_MS - 3 * DAY_MS)
    node.lead()
    node.lead(after_ms=SETTLE_MS)
    assert {node.follow(after_ms=MINUTE_MS) for _ in range(5 * 24 * 60)} == {None}
    node.offset_ms = 2 * DAY_MS
    assert node.lead(after_ms=1000) == (node.now_ms, Doubt.LEAPT_FORWARD)


def test_what_it_stamped_itself_and_others_committed_does_not_bear_out_a_clock():
    node = Follower(YEAR_MS)
    node.lead()
    node.lead(after_ms=5 * MINUTE_MS)
    last_ms = node.now_ms + YEAR_MS
    for behind_ms in range(5 * MINUTE_MS, -1, -1000):
        node.follow(last_ms - behind_ms, after_ms=10)
    assert node.lead(after_ms=1000) == (node.now_ms, Doubt.NOT_SETTLED)


@pytest.mark.parametrize("knows_others", [True, False])
@pytest.mark.parametrize("days", [1, 100])
def test_however_long_a_node_leads_it_believes_no_larger_leap(days, knows_others):
    """After a month it was three quarters of an hour, and nobody was told."""
    node = Follower(0, WALL_MS if knows_others else 0)
    for _ in range(days * 24):
        assert node.lead(after_ms=60 * MINUTE_MS) == (node.now_ms, None)
    node.offset_ms = 2 * MINUTE_MS
    assert node.lead(after_ms=1000) == (node.now_ms, Doubt.LEAPT_FORWARD)


def test_old_entries_that_come_haltingly_after_a_while_apart_are_no_reason_to_warn():
    node = Follower(0)
    node.follow(after_ms=MINUTE_MS)
    old_ms = node.now_ms
    for number in range(1, 10):
        assert node.follow(old_ms + number, after_ms=2 * MINUTE_MS) is None
    assert node.hear_from_others() == {None}
    assert node.lead(after_ms=1000) == (node.now_ms, None)


def test_a_node_that_leads_as_soon_as_it_has_caught_up_waits_no_longer_than_the_hold():
    node = Follower(0, WALL_MS - 7 * DAY_MS)
    assert node.follow(after_ms=1000) is None
    assert node.lead().doubt is Doubt.NOT_SETTLED
    assert node.lead(after_ms=SETTLE_MS) == (node.now_ms, None)


@pytest.mark.parametrize("found_ms", [WALL_MS, 0])
def test_a_node_that_led_for_a_moment_after_its_start_does_not_bear_out_its_own_clock(found_ms):
    """All was removed that was too old by a clock a year ahead, without a warning: its first entry bore that time, and
    came back as another leader's. Nothing had been posted since."""
    node = Follower(YEAR_MS, found_ms)
    node.follow(after_ms=1000)
    node.follow(node.now_ms + YEAR_MS, after_ms=1000)
    assert node.lead(after_ms=DAY_MS) == (node.now_ms, Doubt.NOT_SETTLED)


def test_an_end_of_the_log_that_was_never_committed_does_not_keep_a_node_from_hearing_others():
    """It started with what it had stamped itself, a year ahead, and took all that came for its own old entries."""
    node = Follower(YEAR_MS, WALL_MS + YEAR_MS)
    doubts = [node.follow(after_ms=MINUTE_MS) for _ in range(5)]
    assert doubts[-1] is Doubt.AHEAD_OF_LEADER
    assert node.lead(after_ms=1000) == (node.now_ms, Doubt.NOT_SETTLED)
    node.offset_ms = 0
    assert node.lead(after_ms=1000, log_time_ms=node.now_ms) == (node.now_ms, None)


def test_a_single_node_whose_clock_was_set_right_warns_until_the_time_has_come_that_its_log_bears():
    """It went on for months: by its own counting the clock stayed behind."""
    node = Follower(120 * MINUTE_MS, WALL_MS + 120 * MINUTE_MS)
    assert node.lead(log_time_ms=WALL_MS) == (WALL_MS + 120 * MINUTE_MS, None)
    node.offset_ms = 0
    assert node.lead(after_ms=119 * MINUTE_MS).doubt is Doubt.LEAPT_BACK
    assert node.lead(after_ms=MINUTE_MS) == (node.now_ms, None)
    assert node.lead(after_ms=DAY_MS) == (node.now_ms, None)
