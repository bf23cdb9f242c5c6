"""A team with a bot on one worker, and a bare client of Socket Mode."""

from __future__ import annotations

import json
from typing import Any

from websockets.sync.client import connect

from raftchat.chat.bots.bot_places import Place
from raftchat.server.drivers.slack import ids
from tests.support.bots import make_bot
from tests.support.rest import bearer
from tests.support.server.replay import administrator
from tests.support.server.team import Team
from tests.support.server.worker import Worker
from tests.support.waiting import wait_for

Json = dict[str, Any]


class Socket:
    def __init__(self, url: str) -> None:
        self.raw = connect(url, proxy=None, max_queue=None).__enter__()
        self.hello = self.next()

    def __enter__(self) -> Socket:
        return self

    def __exit__(self, *_: object) -> None:
        self.raw.close()

    def next(self, timeout_s: float = 20) -> Json:
        return json.loads(self.raw.recv(timeout_s))

    def ack(self, envelope: Json, **payload: Any) -> None:
        self.raw.send(json.dumps({"envelope_id": envelope["envelope_id"], "payload": payload}))

    def until(self, text: str, *, ack: bool = True) -> list[Json]:
        """The envelopes before that of the message with this text, which is always acknowledged."""
        found = []
        while event_of(envelope := self.next()).get("text") != text:
            found.append(envelope)
            if ack:
                self.ack(envelope)
        self.ack(envelope)
        return found


def event_of(envelope: Json) -> Json:
    return envelope["payload"]["event"]


def gists(envelopes: list[Json]) -> list[str]:
    """Each event's type, and its text or emoji."""
    found = []
    for event in map(event_of, envelopes):
        about = event.get("message", event).get("text", event.get("reaction", ""))
        found.append(f"{event.get('subtype', event['type'])} {about}".strip())
    return found


class Office(Team):
    """The bot has `/deploy`, and is in `hall`, but not in zoe's and yan's private room."""

    def __init__(self, worker: Worker) -> None:
        self.admin = administrator(worker, "ada")
        super().__init__(worker)
        self.bot = make_bot(worker.client, "robot", "/deploy", token=self.admin)
        self.create("hall", self.zoe)
        assert self.ask("PUT", "/me/rooms/hall", self.bot.token, {"Joined": True}).is_success
        self.hall = ids.channel_id(self.state, b"hall")

    @property
    def place(self) -> Place:
        return self.state.bot_places.by_bot[self.bot.id]

    def slack(self, method: str, token: str = "", **arguments: Any) -> Json:
        headers = bearer(token or self.bot.token)
        return self.worker.client.post(f"/slack/api/{method}", json=arguments, headers=headers).json()

    def set_options(self, **options: Any) -> None:
        answer = self.ask("PATCH", "/team/bots/robot", self.admin, options)
        assert answer.is_success, answer.text

    def url(self) -> str:
        return self.slack("apps.connections.open", self.bot.app_token)["url"]

    def connect(self) -> Socket:
        return Socket(self.url())

    def wait_closed(self) -> None:
        wait_for("the last report", lambda: self.place.holder == 0)

    def begin(self) -> None:
        """Give the bot its place, and leave it disconnected."""
        self.connect().raw.close()
        self.wait_closed()

    def write(self, text: str, room: str = "hall", **members: Any) -> int:
        answer = self.ask("POST", f"/rooms/{room}", self.zoe, {"Message": text, **members})
        assert answer.status_code == 201, answer.text
        return answer.json()["ID"]

    def change(self, method: str, path: str, body: Json | None = None, room: str = "hall") -> None:
        answer = self.ask(method, f"/rooms/{room}/messages/{path}", self.zoe, body)
        assert answer.is_success, answer.text
