"""Simulated clients that post numbered messages, read, remove rooms and set retention policies.

Each sends one request at a time to a random node. The answers are recorded for the checkers. Edits and deletions of
messages are in `editor`.
"""

from __future__ import annotations

from collections.abc import Sequence
from random import Random
from typing import TYPE_CHECKING

from raftchat.chat.commands import remove_room, set_retention
from raftchat.chat.messages.keys import meta_of
from raftchat.chat.retention.policy import Policy
from tests.support.reference_log.log import KIND_POST, pack

from .client import Client
from .scheduler import MS
from .worker import Post, Reading, Request

if TYPE_CHECKING:
    from .simulation import Simulation

FILLER = "lorem ipsum " * 20


class Clients(Client):
    """All clients of a run that post, read and remove rooms. `posts[number - 1]` is the post with that number."""

    def __init__(self, simulation: Simulation, random: Random) -> None:
        super().__init__(simulation, random, simulation.plan.think_us)
        self.posts: list[Post] = []
        self.repeats: list[Post] = []
        """Further tries to post the same under the same key."""
        self._keyed: list[Post] = []
        self.readings: list[Reading] = []
        self.open = True

    def start(self) -> None:
        plan = self._simulation.plan
        for _ in range(plan.posters):
            self._later(self._post)
        for _ in range(plan.readers):
            self._later(self._read)
        if plan.admin_us:
            self._simulation.scheduler.after(plan.admin_us, self._administer)

    def _post(self) -> None:
        if not self.open:
            return
        random, plan = self._random, self._simulation.plan
        if self._keyed and random.random() < plan.keyed_share * plan.repeat_share:
            posts = self._repeat(random.choices(self._keyed, k=random.choice((1, 1, 3)))).posts
        else:
            posts = self.post_at(self._somebody()).posts
            if posts[0].key and random.random() < plan.repeat_share:
                self._repeat(posts)
        self._wait(posts, lambda: self._posted(posts))

    def _posted(self, posts: Sequence[Post]) -> None:
        """Who has keys goes on until all is done."""
        left = [post for post in posts if post.key and post.outcome != "ok"]
        if left and self.open:
            again = self._repeat(left).posts
            self._wait(again, lambda: self._posted(again))
        else:
            self._post()

    def _read(self) -> None:
        if self.open:
            self._wait([self.read_at(self._somebody())], self._read)

    def post_at(self, node_id: int, count: int = 0) -> Request:
        """`count` 0: as many as a client may happen to send at once."""
        plan, random = self._simulation.plan, self._random
        keyed = random.random() < plan.keyed_share
        return self._send(node_id, [self._new(keyed) for _ in range(count or random.randint(1, plan.burst_max))])

    def _new(self, keyed: bool) -> Post:
        plan, random = self._simulation.plan, self._random
        post = Post(len(self.posts) + 1)
        self.posts.append(post)
        text = FILLER[: random.randint(1, plan.text_max_bytes)]
        post.room = room = b"room-%d" % random.randrange(plan.rooms)
        post.value = value = f'"User":"u","Message":"{post.number} {text}"'.encode()
        if keyed:
            post.key = b"key-%d" % post.number
            self._keyed.append(post)
        post.record = pack(KIND_POST, room, value, meta_of(post.key, room, value) if keyed else b"")
        return post

    def _repeat(self, posts: Sequence[Post]) -> Request:
        """The same messages under the same keys, to whomever, whatever became of them."""
        again = [Post(p.number, record=p.record, key=p.key, room=p.room, value=p.value) for p in posts]
        self.repeats += again
        self._simulation.trace.reached["post repeated under its key"] += len(again)
        return self._send(self._somebody(), again)

    def _administer(self) -> None:
        """Remove a room or set a policy, and do not wait for what becomes of it."""
        if not self.open:
            return
        random, simulation = self._random, self._simulation
        room = b"room-%d" % random.randrange(simulation.plan.rooms)
        if random.random() < 0.4:
            command = remove_room(room)
        else:
            policy = Policy(max_messages=random.choice((None, 1, 5, 30)), max_age_ms=random.choice((None, 4000)))
            command = set_retention(random.choice((b"", room)), policy)
        simulation.nodes[self._somebody()].submit(Request(0, 0, [], pack(*command)))
        simulation.scheduler.after(int(random.expovariate(1.0) * simulation.plan.admin_us) + MS, self._administer)

    def remove_rooms_at(self, node_id: int) -> None:
        """All of them, one command for each."""
        for number in range(self._simulation.plan.rooms):
            command = remove_room(b"room-%d" % number)
            self._simulation.nodes[node_id].submit(Request(0, 0, [], pack(*command)))

    def read_at(self, node_id: int) -> Reading:
        simulation = self._simulation
        reading = Reading(len(self.readings) + 1, node_id=node_id)
        self.readings.append(reading)
        for see in simulation.observers.read_begins:
            see(reading)
        if not simulation.nodes[node_id].submit(reading):
            reading.settle("failed")
        self._be_patient([reading])
        return reading
