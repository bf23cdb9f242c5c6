"""A team's day brings every kind of frame. Each has its declared shape, and goes only to sockets that may see it."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any
from unittest.mock import patch

import jsonschema_rs
import pytest
from websockets.exceptions import ConnectionClosed
from websockets.sync.client import ClientConnection, connect

from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By, Role, SessionKind
from raftchat.chat.attention.quiet import SetQuiet
from raftchat.chat.attention.read_before import ReadAll
from raftchat.chat.attention.threads import mark_thread
from raftchat.chat.bots.bots import Tokens, create_bot
from raftchat.chat.bots.options import Options
from raftchat.chat.commands import Command, remove_room
from raftchat.chat.files.commands import set_picture
from raftchat.chat.messages.saved import save
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.rooms.topics import set_topic
from raftchat.chat.schedule.commands import Add, Content
from raftchat.chat.team.built_in_calls import SetBuiltInCalls
from raftchat.chat.team.emoji import SetEmoji
from raftchat.chat.urgent.messages import Ring
from raftchat.config import Config
from raftchat.ipc.frames import encode_signal
from raftchat.server import server
from raftchat.server.core.access.identity import digest_of, new_token
from raftchat.server.core.calls.rosters import Rosters
from raftchat.server.core.feeds.feed import declared_feeds
from raftchat.server.core.feeds.interactions import InteractionsFeed, View
from raftchat.server.drivers.openapi import document
from raftchat.server.drivers.websocket.call_frames import SIGNAL_MAX_BYTES
from raftchat.server.drivers.websocket.frames import FROM_NODE
from raftchat.server.jobs.call_lines import CallLines
from raftchat.server.jobs.urgent import Ringing
from tests.support.server.fake_raft import TIME_MS
from tests.support.server.worker import Worker, running

FLAGS = "tasks conversation settings presence pictures team people me saved threads inbox ephemeral lines own_lines"
EVERYTHING = "&".join(f"{flag}=true" for flag in FLAGS.split())
TEXT = 'a "quoted" \\ / ü \U0001f600'
TOKENS = {name: new_token(name.encode().ljust(32)) for name in ("ada", "bob", "script", "robot")}


class Day:
    def __init__(self, worker: Worker, closing: ExitStack) -> None:
        self.worker, self.services, self.closing = worker, worker.server._services, closing
        self.sockets: dict[str, ClientConnection] = {}
        self.lines: list[str] = []

    def account(self, name: str) -> int:
        return self.services.replica.state.accounts.named(name).id

    def commit(self, *commands: Command) -> None:
        def append() -> None:
            for command in commands:
                self.worker.raft.append(self.services.pack(*command))
            self.worker.raft.commit()

        self.worker.call(append)
        self.note("commands")

    def log_in(self, token: str, user: str, kind: SessionKind, rooms: list[str] | None = None) -> None:
        digest = digest_of(TOKENS[token].encode())
        self.commit(accounts.begin_session(self.account(user), digest, kind, lifetime_ms=10**12, rooms=rooms))

    def ask(self, user: str, request: str, **body: Any) -> Any:
        headers = {"Authorization": f"Bearer {TOKENS[user]}"}
        response = self.worker.client.request(*request.split(), json=body or None, headers=headers)
        assert response.is_success, response.text
        self.note(f"{user}: {request}")
        return response.json() if response.content else None

    def open(self, name: str, user: str, query: str) -> None:
        headers = {"Authorization": f"Bearer {TOKENS[user]}"} if user else {}
        url = f"ws://127.0.0.1:{self.worker.port}/ws?{query}"
        self.sockets[name] = self.closing.enter_context(connect(url, additional_headers=headers))
        self.note(f"{name} opens")

    def send(self, name: str, *, answers: int = 0, **frame: Any) -> None:
        """`answers`: how many frames to wait for, because a timer holds them back."""
        self.sockets[name].send(json.dumps(frame))
        awaited = [f"{name} {self.sockets[name].recv(timeout=20)}" for _ in range(answers)]
        self.note(f"{name} sends {next(iter(frame))}", *awaited)

    def tick(self) -> None:
        self.worker.call(self.worker.server.tick)
        self.note("a second passes")

    def note(self, step: str, *awaited: str) -> None:
        frames: dict[str, list[str]] = {name: [] for name in self.sockets}
        # A client's frame is taken in the first round, committed in the second, and told in the third.
        for _ in range(3):
            self.worker.client.get("/rooms")
            for name, socket in self.sockets.items():
                with suppress(ConnectionClosed):
                    socket.send('{"Key":"end"}')
                with suppress(ConnectionClosed):
                    while not (frame := socket.recv(timeout=20)).endswith('"Key":"end"}'):
                        frames[name].append(frame)
        self.lines += [f"# {step}", *awaited, *(f"{name} {frame}" for name in frames for frame in frames[name])]


@pytest.fixture
def day(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Day]:
    monkeypatch.setattr(server, "_SWEEP_INTERVAL_S", 3600)
    monkeypatch.setattr(server.WorkerServer, "_send_heartbeats", server.WorkerServer._sweep)
    with running(tmp_path, clock_s=lambda: 1000.0) as worker, ExitStack() as closing:
        yield Day(worker, closing)


def live(day: Day) -> None:
    ada = accounts.register("ada", "hash", Role.ADMIN, By(LOCAL_ADMIN, "::1"))
    day.commit(ada, accounts.register("bob", "hash"))
    day.log_in("ada", "ada", SessionKind.LOGIN)
    day.log_in("bob", "bob", SessionKind.LOGIN)
    day.log_in("script", "bob", SessionKind.API, ["hall"])
    root = day.ask("ada", "POST /rooms/hall", Message=TEXT)["ID"]
    day.open("page", "ada", f"{EVERYTHING}&compact=true")
    day.open("old-page", "bob", EVERYTHING)
    day.open("script", "script", f"{EVERYTHING}&room=hall")
    day.open("guest", "", EVERYTHING)
    day.open("plain", "ada", "")
    day.tick()
    day.send("page", Typing={"RoomName": "hall"})
    day.send("old-page", RoomName="hall", Message="@ada a reply", ReplyTo=root, Key="k")
    reply = day.services.replica.applied_index
    day.send("page", Read={"RoomName": "hall", "ID": root}, answers=1)
    day.send("page", Read={"RoomName": "hall"})
    day.ask("bob", f"PUT /rooms/hall/messages/{root}/reactions/👍")
    day.ask("ada", f"PUT /rooms/hall/pins/{root}")
    day.ask("ada", f"PATCH /rooms/hall/messages/{root}", Message="edited")
    day.ask("ada", "PUT /rooms/hall/topic", Topic=TEXT)
    day.ask("ada", "PUT /rooms/hall/note", Text="- [ ] a box", Base="")
    day.ask("ada", "PUT /rooms/hall/settings", Title=TEXT)
    day.ask("bob", f"PUT /me/saved/hall/{root}")
    day.ask("bob", f"PUT /rooms/hall/messages/{root}/task", Assignee="bob")
    day.ask("bob", f"PUT /me/threads/hall/{root}", Following=False)
    day.ask("bob", "PUT /me/settings", QuietFrom="19:00", QuietTo="07:00")
    day.ask("ada", "POST /me/read")
    day.ask("ada", "PUT /rooms/vault", Private=True)
    day.ask("ada", "PUT /rooms/vault/topic", Topic="only for members")
    day.ask("ada", "PUT /rooms/vault/members/bob", Role="member")
    day.send("old-page", Typing={"RoomName": "vault"})
    secret = day.ask("bob", "POST /rooms/vault", Message="secret")["ID"]
    day.ask("bob", f"DELETE /rooms/vault/messages/{secret}")
    day.ask("ada", "DELETE /rooms/vault/members/bob")
    day.ask("ada", "PUT /rooms/vault/settings", Announcements=True)
    for thread in (0, root):
        message = {"RoomName": "hall", "User": "bot", "Text": TEXT} | ({"Thread": thread} if thread else {})
        signal = json.dumps(["ephemeral message", 0, day.account("bob"), message]).encode()
        day.worker.call(lambda signal=signal: day.worker.raft.send(encode_signal(signal)))
        day.note("a bot shows a message to bob")
    day.ask("bob", "PUT /me/profile", DisplayName="Bob B.")
    day.tick()
    day.commit(set_picture(day.account("bob"), "a" * 64, 10))
    day.tick()
    bob = day.account("bob")
    day.commit(  # In one slice.
        save(b"hall", reply, bob),
        SetQuiet(bob, paused_until_ms=5).command(),
        mark_thread(b"hall", root, bob, True, None),
        ReadAll(bob, reply).command(),
        ChangeSettings(title="together").command(b"hall"),
        set_topic(b"hall", "together"),
    )
    day.commit(accounts.begin_session(bob, bytes(32), SessionKind.API, lifetime_ms=1000, by=By(LOCAL_ADMIN, "::1")))
    day.ask("ada", "PUT /users/bob/role", Role="admin")
    day.ask("ada", "PUT /team/profile", Name=TEXT)
    day.send("guest", Token=TOKENS["bob"])
    day.send("guest", Token=TOKENS["ada"])
    day.ask("ada", f"PUT /me/saved/hall/{root}")
    day.ask("ada", "DELETE /rooms/vault")
    day.ask("ada", "PUT /rooms/vault", Private=False)
    day.open("resumed", "ada", f"{EVERYTHING}&compact=true&since={root}&epoch=1")
    day.open("restored", "bob", f"since={root}&epoch=2")
    day.open("stranger", "", "team=true")
    day.ask("ada", "PUT /team/profile", Closed=True)
    day.open("habits", "ada", "groups=true&emoji=true&calls=true&previews=true")
    day.commit(Add(day.account("ada"), 2**47, Content(TEXT)).command())
    day.ask("ada", "PUT /team/groups/design", Users=["bob"])
    day.ask("ada", "PUT /team/calls", URL="https://meet.example.org/{id}")
    day.commit(SetEmoji("ship-it", ("b" * 64, 10)).command())
    day.tick()
    day.ask("ada", "PUT /me/rooms/hall", Joined=False)
    day.open("focused", "ada", "focus=true&claims=true&presence=true")
    day.send("focused", Show={"Rooms": ["hall"], "People": ["bob", "nobody"]})
    last = day.ask("bob", "POST /rooms/hall", Message="@ada again")["ID"]
    day.send("focused", Claim={"RoomName": "hall", "ID": last}, answers=1)
    use_a_bot(day)
    day.open("removals", "ada", "")
    day.ask("ada", "DELETE /rooms/hall")
    day.open("retention", "ada", "retention=true")
    day.ask("ada", "PUT /rooms/attic", Create=True)
    last = day.ask("ada", "POST /rooms/attic", Message="dust")["ID"]
    day.ask("ada", "PUT /rooms/attic/retention", MaxMessages=1)
    day.commit(remove_room(b"attic", last))
    day.open("sections", "ada", "room=lab&sections=true")
    day.ask("ada", "PUT /me/rooms/lab", Section="Projects")
    day.open("members", "bob", "rights=true&writing=true")
    day.ask("ada", "PUT /team/member-rights", Emoji=True)
    day.ask("bob", "PUT /me/writing", Marks="slack")
    day.open("notifications", "bob", "notifications=true")
    day.ask("bob", "PUT /me/settings", Keywords=["outage"], Sound="chime")
    day.open("commands", "robot", "room=lab&commands=true")
    day.ask("ada", "PATCH /team/bots/robot", Commands=["/go"])
    day.ask("ada", "POST /rooms/lab/commands", Command="/go", Text=TEXT)
    day.open("on-call", "bob", "room=lab&urgent=true")
    day.send("on-call", Audible={"On": True})
    with patch.object(Ringing, "look"):  # The leader would order the ring in its own time.
        day.ask("ada", "POST /rooms/lab", Message="@bob wake up", Urgent=True)
        day.commit(Ring([(bob, True)]).command())
    take_part_in_a_call(day)


def take_part_in_a_call(day: Day) -> None:
    """Without the call's line, which the leader writes in its own time."""
    day.commit(SetBuiltInCalls("a" * 64, is_on=True).command())
    ids = {}
    with (
        patch.object(CallLines, "look"),
        patch.object(day.worker.server._time, "_wall_ms", lambda: TIME_MS),
    ):
        for name in ("ada", "bob"):
            day.open(f"{name}-calls", name, "room=lab&built_in_calls=true")
            day.send(f"{name}-calls", JoinCall={"RoomName": "lab"})
            ids[name] = list(Rosters.of(day.services).participants)[-1]
        day.send("ada-calls", CallSignal={"To": ids["bob"], "Data": TEXT})
        day.send("ada-calls", CallSignal={"To": ids["bob"], "Data": "x" * (SIGNAL_MAX_BYTES + 1)})
        day.send("bob-calls", LeaveCall={"ID": ids["bob"]})
        day.send("ada-calls", InCall={"ID": ids["ada"], "Peers": [ids["bob"]]})
        day.send("bob-calls", JoinCall={"RoomName": "lab\n"})
        day.send("ada-calls", LeaveCall={"ID": ids["ada"]})


def use_a_bot(day: Day) -> None:
    tokens = Tokens(digest_of(TOKENS["robot"].encode()).hex(), "c" * 64)
    day.commit(create_bot("robot", [], tokens, By(day.account("ada"), ""), Options(home=True)))
    day.open("with-bots", "ada", "room=lab&answers=true&interactions=true")
    day.open("robot", "robot", "room=lab&interactions=true")
    day.ask("ada", "PUT /rooms/lab", Create=True)
    day.ask("robot", "POST /rooms/lab/hints", Status="is thinking", Prompts=[{"Label": "More", "Text": TEXT}])
    layout = [{"Type": "controls", "Controls": [{"Type": "button", "Name": "go", "Label": TEXT}]}]
    with patch("raftchat.server.core.feeds.answers._PACE_S", 0):
        id = day.ask("robot", "POST /rooms/lab/answers", Text=TEXT)["ID"]
        day.ask("robot", f"POST /rooms/lab/answers/{id}", Text=" more")
    day.tick()
    feed, view = (
        InteractionsFeed.of(day.services),
        View("V1", "robot", "open", "tab", TEXT, "Send", "", False, False, layout, "1.a"),
    )
    day.worker.call(lambda: (feed.show(day.account("ada"), view), feed.withdraw(day.account("ada"), "1")))
    day.note("a form")
    day.ask(
        "ada",
        f"POST /rooms/lab/messages/{day.ask('robot', 'POST /rooms/lab', Message=TEXT, Layout=layout)['ID']}/clicks",
        Control="go",
    )


def closed(schema: Any) -> Any:
    """The schema, with no fields allowed beyond those that it names."""
    if not isinstance(schema, dict):
        return schema
    inner = {key: closed(value) for key, value in schema.items()}
    return inner | {"additionalProperties": False} if "properties" in schema else inner


@pytest.mark.slow
def test_each_frame_has_one_declared_shape_and_the_day_has_each(day: Day) -> None:
    live(day)
    components = {"schemas": closed(document(Config())["components"]["schemas"])}
    shapes = {
        frame.__name__: jsonschema_rs.validator_for(
            {"$ref": f"#/components/schemas/{frame.__name__}", "components": components}
        )
        for frame in (*FROM_NODE, *(frame for feed in declared_feeds() for frame in feed.frames))
    }
    # The day has no heartbeats, because they come by the clock, and no domain.
    lines = [*day.lines, 'any {"Heartbeat":1}', 'any {"Nodes":["https://n1.a.example"]}']
    frames = [json.loads(line.partition(" ")[2]) for line in lines if not line.startswith("#")]
    found = [[name for name, shape in shapes.items() if shape.is_valid(frame)] for frame in frames]
    assert [frame for frame, names in zip(frames, found, strict=True) if len(names) != 1] == []
    assert {name for (name,) in found} == set(shapes)


@pytest.mark.slow
def test_private_rooms_frames_reach_only_its_members_sockets(day: Day) -> None:
    live(day)

    def receivers(text: str) -> set[str]:
        return {line.split()[0] for line in day.lines if text in line}

    assert receivers('"Message":"secret"') == receivers('"vault","Deleted"') == {"page", "old-page", "plain"}
    assert receivers('"Typing":{"RoomName":"vault"') == {"page", "old-page"}
    assert receivers("only for members") == receivers('"vault","Settings"') == {"page"}
