"""Model test of the retention clock: random histories of three nodes, one of whose clocks is sometimes ahead.

- A node whose clock is right never removes a message that is too young by the true time.
- Nor does the other one while something it knows speaks against its clock: the log that it started with, what others
  stamped since, or the machine's own counting. Unless it has led for the whole hold since, of which it warned.
- Once all clocks are right, and past what the log bears, all are believed, and nobody is warned.

A node that starts again with a wrong clock finds its own stamps in the log. What was posted before that start is
promised nothing then, for nothing that it knows tells the true time.
"""

from bisect import bisect_left
from operator import itemgetter
from random import Random

import pytest

from raftchat.chat.retention.retention_clock import RetentionClock

SECOND_MS, MINUTE_MS, HOUR_MS, DAY_MS = 1000, 60_000, 3_600_000, 86_400_000
LEAP_MAX_MS, SETTLE_MS = MINUTE_MS, 10 * MINUTE_MS
SLACK_MS = 5 * MINUTE_MS
"""The leap that is allowed, and by how much clocks may part within the longest step, a day."""


class Node:
    def __init__(self, random, true_ms, log_time_ms):
        self.rate = 1 + random.choice([-2e-4, 0, 2e-4])
        self.offset_ms = 0
        self.start(true_ms, log_time_ms)

    def wall_ms(self, true_ms):
        return true_ms + self.offset_ms

    def boot_ms(self, true_ms):
        return round((true_ms - self.started_ms) * self.rate)

    def start(self, true_ms, log_time_ms):
        self.started_ms, self.led_from_ms = true_ms, None
        self.clock = RetentionClock(
            self.wall_ms(true_ms),
            0,
            clock_leap_max_ms=LEAP_MAX_MS,
            clock_settle_ms=SETTLE_MS,
            log_time_ms=log_time_ms,
        )
        self.knows_true_time = 0 < log_time_ms <= true_ms
        self.started_right = self.offset_ms == 0
        """So there is a time to count on from, should it leap."""
        self.contradicted = log_time_ms > 0 and self.wall_ms(true_ms) - log_time_ms > SLACK_MS

    def follow(self, true_ms, log_time_ms):
        self.led_from_ms = None
        self.clock.stop_leading()
        self.contradicted |= self.wall_ms(true_ms) - log_time_ms > SLACK_MS
        return self.clock.follow(self.wall_ms(true_ms), self.boot_ms(true_ms), log_time_ms)

    def lead(self, true_ms, log_time_ms):
        if self.led_from_ms is None:
            self.led_from_ms = true_ms
        if true_ms - self.led_from_ms >= SETTLE_MS - SECOND_MS:
            self.contradicted = False
        return self.clock.read(self.wall_ms(true_ms), self.boot_ms(true_ms), log_time_ms)

    def safe_from_ms(self):
        """What was posted since then must not go too early. None: all may."""
        if self.offset_ms == 0 or (self.started_right and self.knows_true_time):
            return 0
        if self.contradicted:
            # What was posted in that very moment came before.
            return 0 if self.knows_true_time else self.started_ms + 1
        return None


class World:
    def __init__(self, seed):
        self.random = Random(seed)
        self.true_ms = self.log_time_ms = 1_700_000_000_000
        self.nodes = [Node(self.random, self.true_ms, self.log_time_ms) for _ in range(3)]
        self.leader = self.random.choice(self.nodes)
        self.max_age_ms = self.random.choice([HOUR_MS, 7 * DAY_MS, 200 * DAY_MS])
        self.posts = []
        """When each was posted, and what it was stamped with."""
        self.spared = 0
        """How often a wrong clock would have taken what was too young."""

    def step(self, passed_ms):
        """Somebody posts, all hear of it, and the leader removes what is too old: what it and the others warn of."""
        self.true_ms += passed_ms
        self.log_time_ms = max(self.log_time_ms, self.leader.wall_ms(self.true_ms))
        self.posts.append((self.true_ms, self.log_time_ms))
        doubts = [node.follow(self.true_ms, self.log_time_ms) for node in self.nodes if node is not self.leader]
        now_ms, doubt = self.leader.lead(self.true_ms, self.log_time_ms)
        safe_from_ms = self.leader.safe_from_ms()
        if safe_from_ms is not None:
            # Log time does not go back, so the oldest of them is the first to go.
            young_from_ms = max(safe_from_ms, self.true_ms - self.max_age_ms + SLACK_MS)
            _, stamped_ms = self.posts[bisect_left(self.posts, (young_from_ms, 0))]
            assert stamped_ms >= now_ms - self.max_age_ms
            self.spared += stamped_ms < self.leader.wall_ms(self.true_ms) - self.max_age_ms
        del self.posts[: bisect_left(self.posts, now_ms - self.max_age_ms, key=itemgetter(1))]
        return {doubt, *doubts}

    def change(self):
        """Of the clocks only the first node's is ever wrong."""
        random, wrong = self.random, self.nodes[0]
        if not wrong.started_right and wrong is not self.leader and random.random() < 0.3:
            # It leads for a moment, and stamps an entry before its keeper takes notice.
            self.log_time_ms = max(self.log_time_ms, wrong.wall_ms(self.true_ms))
        what = random.randrange(8)
        if what < 4:
            self.leader = random.choice(self.nodes)
        elif what < 6:
            node = random.choice(self.nodes)
            if node is wrong:
                node.offset_ms = random.choice([0, node.offset_ms, HOUR_MS, 3 * DAY_MS, 365 * DAY_MS])
            self.true_ms += random.choice([0, SECOND_MS, HOUR_MS])
            node.start(self.true_ms, self.log_time_ms)
        elif wrong.offset_ms:
            wrong.offset_ms = 0
        else:
            wrong.offset_ms = random.choice([HOUR_MS, 365 * DAY_MS])


@pytest.mark.deep
@pytest.mark.parametrize("block", range(5))
def test_one_wrong_clock_of_three_removes_nothing_too_early_and_right_ones_are_believed_in_the_end(block):
    spared = 0
    for seed in range(block * 100, block * 100 + 100):
        world = World(seed)
        for _ in range(30):
            world.change()
            every_ms = world.random.choice([SECOND_MS, 20 * SECOND_MS, MINUTE_MS, HOUR_MS, DAY_MS])
            for _ in range(world.random.randrange(1, 20)):
                world.step(every_ms)
        spared += world.spared

        world.nodes[0].offset_ms = 0
        world.true_ms = max(world.true_ms, world.log_time_ms)
        for leader in (*world.nodes[1:], *world.nodes):
            world.leader = leader
            for _ in range(15):
                doubts = world.step(MINUTE_MS)
            assert doubts == {None}, seed
        for leader in world.nodes:
            world.leader = leader
            assert world.step(SECOND_MS) == {None}, seed
    assert spared > 0
