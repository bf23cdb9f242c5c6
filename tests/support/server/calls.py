"""A team with built-in calls on one worker, and sockets that take part as pages do."""

from __future__ import annotations

import asyncio
import json
from contextlib import ExitStack, contextmanager

import pytest

from raftchat.chat.accounts import account_commands
from raftchat.chat.team.built_in_calls import SetBuiltInCalls
from raftchat.server.core.calls.rosters import EXPIRY_S, Rosters
from raftchat.server.drivers.websocket.calls import BuiltInCallsFeed
from raftchat.server.jobs import call_lines
from tests.support.server.fake_raft import TIME_MS
from tests.support.server.team import ADMIN
from tests.support.waiting import wait_for

TURN, STUN, SECRET = "turn:turn.example.org:3478", "stun:turn.example.org", "a-secret-of-coturn"


class Tab:
    """A socket with the flag, and the frames that it has not looked at."""

    def __init__(self, office, token, flags=""):
        self.office, self.id, self.unseen = office, "", []
        self.stream = office.sockets.enter_context(office.team.socket(token, f"?built_in_calls=true{flags}"))

    def send(self, name, **members):
        self.stream.send(json.dumps({name: members}))
        self.catch_up()

    def catch_up(self):
        """The first answer shows that the socket's frames were taken, the read that their signals are back."""
        for _ in range(2):
            self.office.team.ask("GET", "/rooms")
            self.stream.send("{}")
            while "Error" not in (frame := json.loads(self.stream.recv(timeout=20))):
                self.unseen.append(frame)

    def got(self, name):
        self.catch_up()
        found, self.unseen = (
            [each[name] for each in self.unseen if name in each],
            [e for e in self.unseen if name not in e],
        )
        return found

    def join(self, room="vault"):
        self.send("JoinCall", RoomName=room)
        (self.admission,) = self.got("CallJoined")
        self.id = self.admission["ID"]
        return self

    def refusal(self, room="vault"):
        self.send("JoinCall", RoomName=room)
        assert self.got("CallJoined") == []
        return self.ends()

    def stay(self, *peers):
        self.send("InCall", ID=self.id, Peers=[peer.id for peer in peers])

    def leave(self):
        self.send("LeaveCall", ID=self.id)

    def ends(self):
        return [each["Code"] for each in self.got("CallLeft")]

    def dropped(self):
        return [id for each in self.got("CallDropped") for id in each["IDs"]]

    def lists(self):
        return [[each["User"] for each in call["Participants"]] for call in self.got("Call")]


class Office:
    def __init__(self, team, sockets):
        self.team, self.sockets, self.services = team, sockets, team.worker.server._services

    def tab(self, name):
        return Tab(self, getattr(self.team, name, name))

    def set(self, **change):
        return self.team.ask("PUT", "/team/calls", self.team.zoe, change)

    def wait(self, seconds, *staying):
        """Let time pass, while these tabs repeat that they are in their call."""
        for passed in range(0, seconds, EXPIRY_S - 1):
            for tab in staying:
                tab.stay()
            self.team.clock.now_s += min(EXPIRY_S - 1, seconds - passed)
            for feature in (Rosters, BuiltInCallsFeed):
                self.team.worker.call(feature.of(self.services).tick)

    def lines(self, room="vault"):
        messages = self.team.ask("GET", f"/rooms/{room}", self.team.zoe).json()
        return [each for each in messages if "BuiltInCall" in each]

    def last_line(self, room="vault"):
        wait_for("no line is open", lambda: not self.team.state.built_in_calls.lines)
        (line,) = self.lines(room)
        return line

    def noted(self, people):
        lines = self.team.state.built_in_calls.lines
        wait_for("the line knows them", lambda: [len(each.accounts) for each in list(lines.values())] == [people])

    def direct(self):
        return self.team.ask("POST", "/direct", self.team.zoe, {"Users": ["yan"]}).json()["Name"]

    def states(self, room="vault"):
        return [each["BuiltInCall"]["State"] for each in self.lines(room)]

    def looked(self):
        """Wait for a whole round of the job that writes the lines."""
        before = self.job.rounds
        wait_for("the job has looked", lambda: self.job.rounds > before + 1)

    def lead(self, node):
        self.team.worker.call(lambda: self.team.worker.raft.lead(node))
        self.team.ask("GET", "/rooms")
        self.looked()

    def lose_secret(self):
        """As a restore or an import leaves the settings."""
        username = self.team.state.built_in_calls.settings.username or None
        self.team.commit(SetBuiltInCalls(secret="", username=username).command())

    def restart(self, after_s=0):
        """As far as calls go."""

        def forget():
            self.team.clock.now_s += after_s
            lists = Rosters.of(self.services)
            lists._since_s = self.team.clock.now_s
            for each in (*vars(lists).values(), self.job._followed):
                if type(each) is dict:
                    each.clear()

        self.looked()
        self.team.worker.call(forget)


@pytest.fixture(autouse=True)
def quick_looks(monkeypatch):
    class Counted(asyncio.Event):
        def __init__(self, job):
            super().__init__()
            self.job, job.rounds = job, 0

        def clear(self):
            super().clear()
            self.job.rounds += 1

    async def run(job, run=call_lines.CallLines.run):
        job._has_news = Counted(job)
        monkeypatch.setattr(Office, "job", job, raising=False)
        await run(job)

    monkeypatch.setattr(call_lines, "_LOOK_S", 0.02)
    monkeypatch.setattr(call_lines.CallLines, "run", run)


@pytest.fixture
def office(team):
    """With the clock of `team`, which the test moves."""
    start_s = team.clock.now_s
    team.worker.server._time._wall_ms = lambda: TIME_MS + int(team.clock.now_s - start_s) * 1000
    with calling(team) as office:
        yield office


@contextmanager
def calling(team):
    """Turn built-in calls on. zoe administers."""
    team.commit(account_commands.set_role(team.account("zoe"), account_commands.Role.ADMIN, ADMIN))
    with ExitStack() as sockets:
        office = Office(team, sockets)
        assert office.set(BuiltIn=True).json() == {"URL": "", "BuiltIn": True}
        yield office
    assert team.worker.raft.faults == []
