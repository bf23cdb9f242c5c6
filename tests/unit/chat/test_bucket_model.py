"""Random histories of a bucket, in which the puts, commits and deletions of former leaders arrive at any later time."""

from functools import partial
from itertools import groupby
from random import Random

import pytest

from raftchat.chat.files.bucket import MoveOut, NoteLost, NoteObjects
from raftchat.chat.files.objects import BucketObject
from tests.support.chat.bucket_story import KEEP_MS, PERIOD_MS, SIZE_BYTES, BucketStory

DIGESTS = [digit * 64 for digit in "12345"]


class World(BucketStory):
    def __init__(self, seed):
        super().__init__()
        self.random = Random(seed)
        self.listed, self.messages, self.late = set(), [], []
        self.relied_ms = {}
        """When a backup could last have left each file out."""
        self.deleted = 0
        self.claim()

    def sometime(self, act):
        """Mostly at once, else up to twice the keep later."""
        if self.random.random() < 0.7:
            act()
        else:
            self.late.append((self.now_ms + self.random.randrange(2 * KEEP_MS), act))

    def put(self, stored):
        self.listed.add(stored)
        self.sometime(partial(self.commit, NoteObjects([stored])))

    def sweep(self):
        for _, copies in groupby(sorted(self.listed), lambda each: each.digest):
            for each in self.surplus(*copies):
                self.deleted += 1
                self.sometime(partial(self.listed.discard, each))

    def step(self):
        random, files = self.random, self.state.files
        chance, digest = random.random(), random.choice(DIGESTS)
        if chance < 0.1:
            self.messages.append(self.post(digest))
        elif chance < 0.25 and self.messages:
            self.delete(self.messages.pop(random.randrange(len(self.messages))))
        elif chance < 0.6 and digest in files.references and not files.objects.get(digest):
            self.sometime(partial(self.put, BucketObject(digest, self.state.bucket.period, SIZE_BYTES)))
        elif 0.6 < chance < 0.62 and (stored := files.objects.get(digest)):
            self.sometime(partial(self.commit, NoteLost([stored[:2]])))  # A false alarm.
        elif 0.62 < chance < (0.625 if files.objects else 0.7):
            self.commit(MoveOut()) if files.objects else self.claim()
        elif chance > 0.7:
            self.now_ms += random.choice((1, 1, 3)) * PERIOD_MS
            self.sometime(partial(self.commit, self.next_period()))
            self.sweep()
        while due := [each for each in self.late if each[0] <= self.now_ms]:
            self.late.remove(due[0])
            due[0][1]()

    def check(self):
        recorded = set(self.state.files.objects.each())
        assert recorded <= self.listed, "a node may have dropped this file"
        assert len(recorded) == self.state.files.objects.count
        self.relied_ms |= {each.digest: self.now_ms for each in recorded}
        needed = {digest for digest, time_ms in self.relied_ms.items() if self.now_ms < time_ms + KEEP_MS}
        assert needed <= {each.digest for each in self.listed}, "a backup needs this file"


def check_seed(seed):
    world = World(seed)
    for _ in range(1000):
        world.step()
        world.check()
    assert world.deleted
    for message in world.messages:
        world.delete(message)
    while world.late:
        world.late.pop()[1]()
    world.pass_periods()
    assert all(world.surplus(each) for each in world.listed), "a deleted file outstays its deadline"


@pytest.mark.parametrize("seed", range(4))
def test_no_needed_object_is_deleted_and_no_other_stays(seed):
    check_seed(seed)


@pytest.mark.deep
def test_no_needed_object_is_deleted_and_no_other_stays_on_many_seeds():
    for seed in range(4, 200):
        check_seed(seed)
