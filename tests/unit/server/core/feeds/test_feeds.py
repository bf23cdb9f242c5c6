"""Feeds, by stand-ins that are declared as a new one would be. `test_recorded_day.py` has the real ones."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from raftchat.chat.rooms.my_rooms import RecordChanged
from raftchat.chat.rooms.topics import TopicChanged
from raftchat.server.core.feeds import feed
from raftchat.server.core.feeds.feed import AccountFeed, Feed, RoomFeed, declared_feeds
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http import api
from raftchat.server.core.services.feature import FEATURES
from raftchat.server.drivers.routing import declared_routes
from scripts.clients import protocol_types
from tests.support.server.people import FAST
from tests.support.server.team import NAME
from tests.support.server.worker import running
from tests.support.waiting import wait_for
from tests.unit.server.social_team import People


class MarkedFrame(Frame):
    meaning = "a record changed."
    marked: str


class RenamedFrame(Frame):
    meaning = "a topic changed."
    room_name: str
    renamed: bool


@pytest.fixture
def declarations() -> Iterator[None]:
    """Undoes those of the test."""
    declared_routes()
    features, names, shapes = list(FEATURES), set(feed._NAMES), set(api.SHAPES)
    yield
    FEATURES[:] = [each for each in FEATURES if each in features or each.__module__ != __name__]
    feed._NAMES.intersection_update(names)
    for name in api.SHAPES.keys() - shapes:
        if api.SHAPES[name][0].__module__ == __name__:
            del api.SHAPES[name]


@pytest.fixture
def team(tmp_path: Path, declarations: None) -> Iterator[People]:
    class Marks(AccountFeed):
        flag, frames = "marks", (MarkedFrame,)

        def applied(self, applied):
            for key, account in applied.events(RecordChanged):
                self.send(account, MarkedFrame(key.decode()), room=None if key == b"any" else key)

    class Renames(RoomFeed):
        flag, frames = "renames", (RenamedFrame,)

        def applied(self, applied):
            for event in applied.events(TopicChanged):
                self.send(event.key, RenamedFrame(event.key.decode(), True))

    with running(tmp_path, config=FAST) as worker:
        team = People(worker)
        team.say("hall", "hello")
        yield team


def test_account_feed_reaches_only_that_account_in_rooms_that_it_may_see(team: People) -> None:
    team.say("any", "a frame about this room names none")
    limited = team.ask("POST", "/me/tokens", team.yan, {"Label": "bot", "Rooms": ["hall"]}).json()["Token"]
    with (
        team.socket(team.yan, "?marks=true") as asked,
        team.socket(team.yan, "?saved=true") as unasked,
        team.socket(team.yan, f"?marks=true&room={NAME}") as one_room,
        team.socket(limited, "?marks=true&room=hall") as bot,
        team.socket(team.zoe, "?marks=true") as zoe,
    ):
        team.wait_subscribed(5)
        for room in ("hall", NAME, "any"):
            assert team.set(room, Starred=True).is_success
        told = [team.told(each, "Marked") for each in (asked, unasked, one_room, bot, zoe)]
    assert told == [["hall", NAME, "any"], [], [NAME, "any"], ["hall"], []]


def test_account_feed_follows_the_last_login(team: People) -> None:
    with team.socket("", "?marks=true") as stream:
        for token, expected in ((team.yan, ["hall"]), (team.zoe, [])):
            stream.send(json.dumps({"Token": token}))
            assert team.told(stream, "Login")
            assert team.set("hall", Starred=bool(expected)).is_success
            assert team.told(stream, "Marked") == expected


def test_room_feed_reaches_only_readers_that_watch_the_room(team: People) -> None:
    with (
        team.socket(team.yan, "?renames=true") as member,
        team.socket(team.yan, f"?renames=true&room={NAME}") as one_room,
        team.socket(team.yan) as unasked,
        team.socket(team.bob, "?renames=true") as other,
        team.socket("", "?renames=true") as guest,
    ):
        team.wait_subscribed(5)
        for room in ("hall", NAME):
            assert team.topic(team.zoe, room, "new").is_success
        told = [team.told(each, "RoomName") for each in (member, one_room, unasked, other, guest)]
    assert told == [["hall", NAME], [NAME], [], ["hall"], ["hall"]]


def test_no_feed_keeps_a_closed_socket(team: People) -> None:
    feeds = [each.of(team.worker.server._services) for each in declared_feeds()]

    def sizes() -> list[int]:
        values = (each for one in feeds for value in vars(one).values() for each in (value, *dicts_in(value)))
        return [len(value) for value in values if isinstance(value, dict) and any(map(is_socket, value))]

    def dicts_in(value: object) -> list[object]:
        return list(value.values()) if isinstance(value, dict) else []

    def is_socket(key: object) -> bool:
        return isinstance(key, feed.Subscription) or hasattr(key, "drained")

    query = "?" + "&".join({f"{each.flag}=true" for each in feeds})
    with team.socket(team.yan, query) as stream:
        stream.send(json.dumps({"Token": team.zoe}))
        assert team.told(stream, "Login")
        assert len(team.worker.call(sizes)) >= len(feeds)
    wait_for("the socket is forgotten", lambda: not team.worker.call(sizes))


@pytest.mark.slow
def test_flag_schema_reference_and_type_follow_from_the_declaration(team: People) -> None:
    document = team.ask("GET", "/openapi.json").json()
    stream = document["paths"]["/ws"]["get"]
    assert {each["name"]: each["description"] for each in stream["parameters"]}["renames"] == "`true`: also `Renamed`."
    assert '| `{"RoomName":…,"Renamed":…}` | With `renames`: a topic changed. |' in stream["description"]
    assert document["components"]["schemas"]["RenamedFrame"]["required"] == ["RoomName", "Renamed"]
    types = protocol_types.render(document, [])
    assert "renames: {\n    Renamed: RenamedFrame;\n  };" in types
    assert "type RenamedFrame = {\n  RoomName: string;\n  Renamed: boolean;\n};" in types


class SecondTopicFrame(Frame):
    renamed: bool
    topic: str


class SecondPostFrame(Frame):
    post: str


@pytest.mark.parametrize(
    ("flag", "frame", "taken"),
    [
        ("saved", MarkedFrame, "saved"),
        ("since", MarkedFrame, "since"),
        ("new", SecondTopicFrame, "Topic"),
        ("new", SecondPostFrame, "Post"),
    ],
)
def test_name_that_is_taken_does_not_load(declarations: None, flag: str, frame: type[Frame], taken: str) -> None:
    with pytest.raises(ValueError, match=f"already has {taken}"):
        type("Second", (Feed,), {"flag": flag, "frames": (frame,)})
