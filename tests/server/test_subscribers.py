"""The journal of the chat state, the order of a slice's subscribers, and a stand-in feature that uses both."""

from __future__ import annotations

import json
from collections.abc import Iterator
from functools import partial
from pathlib import Path

import pytest

from raftchat.chat import apply
from raftchat.chat.accounts.accounts import AccountChanged
from raftchat.chat.feature_level import raise_level
from raftchat.chat.rooms.access import AccessChanged
from raftchat.chat.rooms.my_rooms import RecordChanged
from raftchat.chat.rooms.topics import TopicChanged, set_topic
from raftchat.chat.state import ChatState
from raftchat.server.services import subscribers
from raftchat.server.services.applying.applied import Slice, Stage
from raftchat.server.services.services import Services
from raftchat.server.services.sockets.account_frames import ACCOUNT_FRAMES, AccountFrame
from tests.server.social_team import People
from tests.support.server.people import FAST
from tests.support.server.team import NAME
from tests.support.server.worker import running
from tests.support.waiting import wait_for


@pytest.fixture
def team(tmp_path: Path) -> Iterator[People]:
    """With a feature that tells an account of each room whose record changed."""
    marked, unused = AccountFrame("marks", "Marked", "a record changed."), AccountFrame("other", "Other", "never.")

    @subscribers.subscriber
    def tell(services: Services, applied: Slice) -> None:
        for key, account in applied.events(RecordChanged):
            if account is not None:
                services.account_sockets.send(marked, account, key.decode(), room=None if key == b"any" else key)

    try:
        with running(tmp_path, config=FAST) as worker:
            team = People(worker)
            team.commit(raise_level(2))
            team.say("hall", "hello")
            yield team
    finally:
        subscribers._DECLARED.remove(tell)
        del ACCOUNT_FRAMES[marked.flag], ACCOUNT_FRAMES[unused.flag]


def test_an_account_frame_reaches_only_sockets_of_that_account_that_asked_and_may_see_the_room(team: People) -> None:
    team.say("any", "a frame about this room names none")
    limited = team.ask("POST", "/me/tokens", team.yan, {"Name": "bot", "Rooms": ["hall"]}).json()["Token"]
    with (
        team.socket(team.yan, "?marks=true") as asked,
        team.socket(team.yan, "?other=true") as unasked,
        team.socket(team.yan, f"?marks=true&room={NAME}") as one_room,
        team.socket(limited, "?marks=true&room=hall") as bot,
        team.socket(team.zoe, "?marks=true") as zoe,
    ):
        team.wait_subscribed(5)
        for room in ("hall", NAME, "any"):
            assert team.set(room, Starred=True).is_success
        told = [team.told(each, "Marked") for each in (asked, unasked, one_room, bot, zoe)]
    assert told == [["hall", NAME, "any"], [], [NAME, "any"], ["hall"], []]
    sockets = team.worker.server._services.account_sockets
    wait_for("the closed sockets to be forgotten", lambda: not sockets._accounts and not sockets._wishes)
    stream = team.ask("GET", "/openapi.json").json()["paths"]["/ws"]["get"]
    assert "marks" in [parameter["name"] for parameter in stream["parameters"]]
    assert "With `marks`: a record changed." in stream["description"]


def test_account_frames_follow_the_last_login_of_a_socket(team: People) -> None:
    with team.socket("", "?marks=true") as stream:
        for token, expected in ((team.yan, ["hall"]), (team.zoe, [])):
            stream.send(json.dumps({"Token": token}))
            assert team.told(stream, "Login")
            assert team.set("hall", Starred=bool(expected)).is_success
            assert team.told(stream, "Marked") == expected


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

    assert events() == ({AccessChanged, AccountChanged, TopicChanged} if is_on else set())
    team.say("hall", "plain")
    assert not events()
