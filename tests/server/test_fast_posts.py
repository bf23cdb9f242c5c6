"""The C fast path for posts builds the same record as Python, and never accepts what Python refuses."""

from __future__ import annotations

import json
from collections.abc import Callable
from random import Random
from typing import Any

import orjson
import pytest

from raftchat import _log
from raftchat.chat.accounts import Session
from raftchat.chat.commands import KIND_POST
from raftchat.chat.errors import Refused
from raftchat.chat.message import post_value
from raftchat.config import Config
from raftchat.ipc.outcome import Failure, Outcome, Posted
from raftchat.server.fast_path.request_head_cache import CachedHead
from raftchat.server.services._fast_connection import FastConnection
from raftchat.server.services._fast_posts import FastPost, FastPosts, Outbox, PostHead

KEY = "général".encode()
CONFIG = Config(message_size_max_bytes=40, name_size_max_bytes=12)
HEAD = b"HEAD\r\n\r\n"
POSTED_AT = b"2024-01-01T00:00:00.000Z"


class State:
    commands = 0
    applied_index = 7


class Transport:
    def __init__(self) -> None:
        self.written: list[bytes] = []

    def write(self, data: bytes) -> None:
        self.written.append(data)

    def is_closing(self) -> bool:
        return False


class ServerState:
    default_headers = ((b"date", b"now"),)
    total_requests = 0


class Loop:
    @staticmethod
    def time() -> float:
        return 3.0


class Flow:
    read_paused = write_paused = False


class Cycle:
    """What Python does with a request."""

    body = b""
    more_body = response_complete = True

    def __init__(self) -> None:
        self.ran = 0

    def run(self) -> None:
        self.ran += 1


class Connection(FastConnection):
    """The part of the HTTP protocol that is used."""

    server_state = ServerState()
    default_lines = b"date: now\r\n"
    loop = Loop()

    def __init__(self) -> None:
        self.transport = Transport()
        self.flow = Flow()
        self.cycle: Any = None
        self.arriving_since_s: float | None = None
        self.idle_since_s = 0.0
        self.pipeline: list[object] = []
        self.went_on = 0

    def start_next(self) -> None:
        self.went_on += 1


class Desk:
    """What `FastPosts` asks, and what it was told."""

    def __init__(self) -> None:
        self.proposed: list[tuple[bytes, Callable[[Outcome], None]]] = []
        self.ended: list[Outcome] = []
        self.asked: list[bytes] = []
        self.state = State()
        self.caught_up = True
        self.session: Session | None = None
        self.outbox = Outbox()
        self.heads: dict[bytes, CachedHead] = {}
        self.posts = FastPosts(
            self.heads.get,
            self,  # type: ignore[arg-type]
            lambda credential: self.session,
            self._may_post,
            lambda head, keep_alive, protocol, began_s, outcome: self.ended.append(outcome),
            lambda seconds: None,
            lambda: 0.0,
            self,
            None,
            CONFIG.message_size_max_bytes,
            b"x: y\r\n",
        )
        self.head = PostHead(b"g%C3%A9n%C3%A9ral", True, None, KEY, lambda *arguments: Cycle())  # type: ignore[arg-type,return-value]

    def propose(self, record: bytes, resolve: Callable[[Outcome], None]) -> None:
        self.proposed.append((record, resolve))

    def _may_post(self, session: Session | None, key: bytes, name: bytes) -> bool:
        assert key == KEY
        self.asked.append(name)
        try:
            post_value({"User": name.decode(), "Message": "m"}, CONFIG)
        except (UnicodeDecodeError, Refused):
            return False
        return name != b"taken"

    def take(self, body: bytes, connection: Any = None) -> bytes | None:
        """The record that was made of it; None: it was left to Python."""
        before, connection = len(self.proposed), connection or Connection()
        self.heads[HEAD] = CachedHead(self.head, len(body))
        assert self.posts.begin(connection, HEAD + body)
        if len(self.proposed) > before:
            return self.proposed[-1][0]
        assert (connection.cycle.body, connection.cycle.more_body, connection.cycle.ran) == (body, False, 1)
        return None


def expected(body: bytes) -> bytes | None:
    """The record that Python makes of a body; None: it refuses it."""
    try:
        return _log.pack(KIND_POST, KEY, post_value(orjson.loads(body), CONFIG))
    except (orjson.JSONDecodeError, Refused):
        return None


PIECES = [
    *(b'{"Message":"hi","User":"u"}', b'"Message"', b'"User"', b'"Other"', b'"message"', b"{", b"}", b":", b",", b'"'),
    *(b" ", b"\n", b"\t", b"\r", b"\x00", b"\x7f", b"\\", b"\\n", b'\\"', b"\\u0041", b"x" * 41, b"a", b"1", b"null"),
    *("é".encode(), "👋".encode(), "\u3000".encode(), "\u200b".encode(), b"\xff", b"\xed\xa0\x80", b"[", b"]", b"//"),
]


def body(random: Random) -> bytes:
    """Mostly an object of the two members; sometimes with something else in it, or cut."""
    text = b"a b" + b"".join(random.choice(PIECES) for _ in range(random.randrange(3)))
    name = b"".join(random.choice([b"u", *PIECES]) for _ in range(random.randrange(1, 3)))
    if random.random() < 0.5:
        text, name = random.choice([text, b"", b" ", "\u3000".encode()]), b"u"
    members = [b'"Message":"%b"' % text, b'"User" : "%b"' % name]
    if random.random() < 0.2:
        members.append(random.choice([*members, b'"Other":1']))
    random.shuffle(members)
    data = b"{%b}" % b", ".join(members)
    for _ in range(random.choice([0, 0, 0, 1, 2])):
        at = random.randrange(len(data) + 1)
        data = data[:at] + random.choice(PIECES) + data[at + random.randrange(2) :]
    return data


def test_a_usual_post_is_the_record_that_python_makes() -> None:
    random = Random(5)
    desk = Desk()
    taken = 0
    for _ in range(30_000):
        data = body(random)
        record = desk.take(data)
        if record is not None:
            taken += 1
            assert record == expected(data), data
    assert taken > 1000


@pytest.mark.parametrize("text", ["hello", "a/b", " spaces ", "ünï→👋", "x" * 40], ids=ascii)
def test_what_people_write_is_usual(text: str) -> None:
    for members in ({"Message": text, "User": "zoë"}, {"User": "u", "Message": text}):
        for data in (json.dumps(members, ensure_ascii=False), json.dumps(members, ensure_ascii=False, indent=2)):
            assert Desk().take(data.encode()) == expected(data.encode()) is not None


def test_who_may_post_is_asked_again_once_a_command_was_applied() -> None:
    desk = Desk()
    for name in (b"u", b"u", b"v", b"taken", b"taken"):
        desk.take(b'{"Message":"m","User":"%b"}' % name)
    assert desk.asked == [b"u", b"v", b"taken", b"taken"]
    desk.state.commands += 1
    desk.take(b'{"Message":"m","User":"u"}')
    assert desk.asked[-1] == b"u"
    assert len(desk.proposed) == 4


def test_posts_are_answered_in_one_go_and_others_told_as_ever() -> None:
    desk = Desk()
    connections = [Connection() for _ in range(3)]
    for connection in connections:
        assert desk.take(b'{"Message":"m","User":"u"}', connection)
        assert isinstance(connection.cycle, FastPost)
        assert not connection.cycle.response_complete
    told: list[Outcome] = []
    connections[1].cycle.disconnected = True
    connections[2].cycle.keep_alive = False
    desk.posts.resolve_posts([told.append, *(resolve for _, resolve in desk.proposed)], 41, POSTED_AT)
    assert told == [Posted(41, POSTED_AT)]
    assert [connection.idle_since_s for connection in connections] == [3, 0, 0]
    (answer,) = connections[0].transport.written
    head, _, text = answer.partition(b"\r\n\r\n")
    assert head.split(b"\r\n") == [
        *(b"HTTP/1.1 201 Created", b"date: now", b"x: y", b"location: /rooms/g%C3%A9n%C3%A9ral?around=42&limit=1"),
        *(b"x-raft-index: 7", b"content-length: %d" % len(text)),
    ]
    assert json.loads(text) == {"ID": 42, "PostedAt": POSTED_AT.decode()}
    assert desk.ended == [Posted(44, POSTED_AT)], "a connection that is to be closed is answered in Python"
    assert all(connection.cycle.response_complete for connection in connections)


def test_an_outcome_that_is_not_usual_is_answered_in_python() -> None:
    desk = Desk()
    desk.take(b'{"Message":"m","User":"u"}')
    desk.proposed[0][1](Failure.NO_LEADER)
    assert desk.ended == [Failure.NO_LEADER]


def test_what_is_no_request_of_a_known_head_between_two_others_is_parsed() -> None:
    desk, body = Desk(), b'{"Message":"m","User":"u"}'
    desk.heads[HEAD] = CachedHead(desk.head, len(body))
    arriving, clogged, waiting = Connection(), Connection(), Connection()
    arriving.arriving_since_s = 1.0
    clogged.flow.write_paused = True
    assert desk.posts.begin(waiting, HEAD + body)
    for connection in (arriving, clogged, waiting):
        assert not desk.posts.begin(connection, HEAD + body)
    for data in (b"", HEAD, HEAD + body[:-1], HEAD + body + b" ", b"x" + HEAD + body, b"\r\n\r\n" + body, body):
        assert not desk.posts.begin(Connection(), data), data
    assert len(desk.proposed) == 1


def test_posts_of_one_turn_gather_without_asking_the_link_as_long_as_there_is_room() -> None:
    desk, body = Desk(), b'{"Message":"m","User":"u"}'
    record = desk.take(body)
    assert record is not None
    desk.outbox.open_bytes = len(record) + 1
    for _ in range(3):
        assert desk.posts.begin(Connection(), HEAD + body)
    records, waiting = desk.outbox.empty()
    assert records == [record, record]
    assert all(isinstance(post, FastPost) for post in waiting)
    assert len(desk.proposed) == 2
    assert (len(desk.outbox), desk.outbox.size_bytes, desk.outbox.open_bytes) == (0, 0, 0)


def test_a_connection_with_more_to_do_goes_on() -> None:
    desk, piped, paused = Desk(), Connection(), Connection()
    piped.pipeline.append(None)
    paused.flow.read_paused = True
    for connection in (piped, paused):
        assert desk.take(b'{"Message":"m","User":"u"}', connection)
    desk.posts.resolve_posts([resolve for _, resolve in desk.proposed], 1, POSTED_AT)
    assert (piped.went_on, paused.went_on) == (1, 1)
