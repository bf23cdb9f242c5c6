"""The journal of the chat state, and the order of a slice's subscribers."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from pathlib import Path

import pytest

from raftchat.chat import apply
from raftchat.chat.accounts.accounts import AccountChanged
from raftchat.chat.audit.audit import Audited
from raftchat.chat.cluster.feature_level import LevelRaised
from raftchat.chat.rooms.access import AccessChanged
from raftchat.chat.rooms.lines import LineWritten
from raftchat.chat.rooms.topics import TopicChanged, set_topic
from raftchat.chat.state import ChatState
from raftchat.server.core.services.applying.applied import Slice, Stage
from tests.support.server.people import FAST
from tests.support.server.worker import running
from tests.unit.server.social_team import People


@pytest.fixture
def team(tmp_path: Path) -> Iterator[People]:
    with running(tmp_path, config=FAST) as worker:
        team = People(worker)
        team.say("hall", "hello")
        yield team


def test_subscribers_get_a_slice_by_stage_and_before_the_sockets_get_its_messages(team: People) -> None:
    services, calls = team.worker.server._services, []

    def note(stage: Stage, applied: Slice) -> None:
        calls.append((stage, applied.events(TopicChanged), applied.events(AccessChanged), services.hub.delivered))

    def topic_and_post() -> None:
        for stage in reversed(Stage):
            services.replica.subscribe(partial(note, stage), stage)
        team.worker.raft.append(services.pack(*set_topic(b"hall", "new")))
        team.worker.raft.post("hall", "after the topic")

    with team.socket(team.yan) as stream:
        team.wait_subscribed(1)
        team.worker.call(topic_and_post)
        assert len(team.told(stream, "Post")) == 1
    assert calls == [(stage, [TopicChanged(b"hall")], [], 0) for stage in Stage]


def test_plain_posts_reach_a_subscriber_only_while_its_collection_is_not_empty(team: People) -> None:
    waiting: list[str] = []
    slices: list[Slice] = []
    team.worker.call(lambda: team.worker.server._replica.subscribe(slices.append, posts_too=waiting))
    team.say("hall", "skipped")
    team.worker.call(lambda: waiting.append("something"))
    team.say("hall", "told")
    assert [each.first_index for each in team.worker.call(slices.copy)] == [team.state.applied_index]


def test_subscriber_that_names_its_events_gets_no_other_slice(team: People) -> None:
    replica = team.worker.server._replica
    topics: list[Slice] = []
    rights: list[Slice] = []
    team.worker.call(lambda: replica.subscribe(topics.append, only=(AccountChanged, TopicChanged)))
    team.worker.call(lambda: replica.subscribe(rights.append, only=(AccessChanged,)))
    team.commit(set_topic(b"hall", "new"))
    assert team.worker.call(lambda: (len(topics), len(rights))) == (1, 0)


@pytest.mark.parametrize("is_on", [False, True])
def test_a_journal_holds_events_only_if_it_is_on_and_none_for_plain_posts(team: People, is_on: bool) -> None:
    team.commit(set_topic(b"hall", "new"))
    state, reader = ChatState(), team.worker.server._replica.reader
    if is_on:
        state.journal.turn_on()

    def events() -> set[type]:
        team.ask("GET", "/rooms")
        team.worker.call(lambda: apply.advance(state, reader, state.applied_index + 1, team.state.applied_index))
        return set(map(type, state.journal.take()))

    of_the_past = {AccessChanged, AccountChanged, Audited, LevelRaised, LineWritten, TopicChanged}
    assert events() == (of_the_past if is_on else set())
    team.say("hall", "plain")
    assert not events()
