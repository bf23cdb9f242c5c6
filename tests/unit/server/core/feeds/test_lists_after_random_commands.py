"""Events update the lists of people and of avatars. After any command, they must equal lists built from scratch.

So a command that changes an account, a profile or an avatar without noting its event fails here.
"""

from __future__ import annotations

import json
from random import Random
from types import SimpleNamespace
from unittest.mock import patch

import pytest

from raftchat.chat.apply import advance
from raftchat.chat.state import ChatState
from raftchat.config import Config
from raftchat.server.core.feeds.directory import PeopleFeed
from raftchat.server.core.feeds.feed import Subscription
from raftchat.server.core.feeds.pictures import PictureFeed
from raftchat.server.core.services.visibility import Visibility
from raftchat.server.core.views.directory import Directory
from tests.support.chat.full_story import FullStory
from tests.support.server.faults import strict_faults


class Socket:
    """A fake socket that builds the lists of people and of avatars from the frames it gets, as a client would."""

    def __init__(self) -> None:
        self.people, self.version, self.avatars, self.logo = {}, None, {}, None

    def write(self, data: bytes) -> None:
        ((kind, said),) = json.loads(data[2 if data[1] < 126 else 4 :]).items()
        if kind == "People":
            kept = {} if "All" in said else self.people
            self.people = {user: row for user, row in kept.items() if user not in said.get("Removed", ())}
            self.people |= {row["User"]: row for row in said.get("All") or said.get("Changed", ())}
            self.version = said["Version"]
        else:
            avatars = ({} if kind == "Pictures" else self.avatars) | said["Avatars"]
            self.avatars, self.logo = {user: digest for user, digest in avatars.items() if digest}, said["Logo"]


class Worker:
    """A stand-in for a worker that has only the feeds of people and of avatars."""

    def __init__(self, state: ChatState) -> None:
        self._subscribers, faults = [], strict_faults()
        replica = SimpleNamespace(state=state, replayed=True, applied_index=0, subscribe=self._subscribe)
        visibility = Visibility(replica, "required")
        services = SimpleNamespace(config=Config(), replica=replica, faults=faults, visibility=visibility, features={})
        self._faults, self.feeds = faults, (PeopleFeed(services), PictureFeed(services))

    def _subscribe(self, subscriber, stage, **_) -> None:
        self._subscribers = sorted([*self._subscribers, (stage, subscriber)], key=lambda each: each[0])

    def follow(self, events: list[object]) -> None:
        for _, subscriber in self._subscribers:
            subscriber(SimpleNamespace(events=lambda kind: [each for each in events if type(each) is kind]))

    def connect(self, account) -> Subscription:
        login = SimpleNamespace(session=SimpleNamespace(account=account, rooms=None))
        subscription = Subscription(Socket(), login, None, 0, is_compact=True, history=None, faults=self._faults)
        for feed in self.feeds:
            feed.attach(subscription)
            feed.logged_in(subscription, login.session)
        return subscription


def check_seed(seed: int) -> None:
    story, random = FullStory(seed), Random(seed)
    state, worker, connected = story.state, Worker(story.state), dict[int, Subscription]()
    state.journal.turn_on()
    for entry in story.entries(600):
        advance(state, story.log, entry.index, entry.index)
        for id in connected.keys() - state.accounts.by_id.keys():
            subscription = connected.pop(id)
            for feed in worker.feeds:
                feed.detach(subscription)
        worker.follow(state.journal.take())
        connected |= {id: worker.connect(each) for id, each in state.accounts.by_id.items() if id not in connected}
        if random.random() < 0.25:  # Tick only sometimes, so that several changes share a frame.
            for feed in worker.feeds:
                feed.tick()
            anew = Worker(state)
            for id, subscription in connected.items():
                assert vars(subscription.socket) == vars(anew.connect(state.accounts.by_id[id]).socket), entry
            with patch.object(Directory, "part", side_effect=AssertionError("rows are read although none changed")):
                worker.feeds[0].tick()


@pytest.mark.slow
@pytest.mark.parametrize("seed", [7, 34])
def test_a_socket_that_followed_all_changes_knows_the_same_people_and_avatars_as_a_new_one(seed: int) -> None:
    check_seed(seed)
