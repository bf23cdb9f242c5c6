"""One worker with people, a bot, a public and a private room, and Slack's own client for it."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from slack_sdk import WebClient
from slack_sdk.errors import SlackApiError

from raftchat.server.core.services.link.raft_link import RaftLink
from raftchat.server.drivers.slack import ids
from tests.support.bots import make_bot
from tests.support.server.files import Archive
from tests.support.server.people import FAST
from tests.support.server.team import NAME, PROXY
from tests.support.server.worker import Worker, running


def slack_client(url: str, token: str) -> WebClient:
    """As from another machine: on the node's own, everybody administers until there is an administrator."""
    return WebClient(token, base_url=f"{url}/slack/api/", headers=dict(PROXY), retry_handlers=[])


def error_of(call: Callable[..., Any], **arguments: Any) -> str:
    """The name of the error with which Slack's client fails."""
    with pytest.raises(SlackApiError) as raised:
        call(**arguments)
    assert raised.value.response.status_code == 200
    return raised.value.response["error"]


class Workspace(Archive):
    def __init__(self, worker: Worker) -> None:
        super().__init__(worker)
        self.url = f"http://127.0.0.1:{worker.port}"
        self.made = self.as_operator(lambda: make_bot(worker.client, "robot"))
        self.bot = self.client(self.made.token)
        self.hall, self.vault = self.room("hall"), self.channel(NAME)

    def as_operator(self, ask: Callable[[], Any]) -> Any:
        for name in PROXY:
            del self.worker.client.headers[name]
        try:
            return ask()
        finally:
            self.worker.client.headers.update(PROXY)

    def set_options(self, **options: Any) -> None:
        answer = self.as_operator(lambda: self.ask("PATCH", "/team/bots/robot", body=options))
        assert answer.is_success, answer.text

    def client(self, token: str) -> WebClient:
        return slack_client(self.url, token)

    def token(self, **limits: Any) -> WebClient:
        """With an API token of zoe."""
        return self.client(self.ask("POST", "/me/tokens", self.zoe, limits).json()["Token"])

    def room(self, name: str) -> str:
        assert self.create(name, self.zoe).status_code == 201
        return self.channel(name)

    def channel(self, name: str) -> str:
        return ids.channel_id(self.state, name.encode())

    def user(self, name: str) -> str:
        return ids.user_id(self.account(name))

    def latest(self, room: str = "hall") -> dict[str, Any]:
        """As REST serves it to zoe."""
        return self.ask("GET", f"/rooms/{room}?limit=1", self.zoe).json()[0]


@contextmanager
def running_workspace(directory: Path, **settings: Any) -> Iterator[Workspace]:
    with running(directory, config=replace(FAST, **settings)) as worker, pytest.MonkeyPatch.context() as monkeypatch:
        workspace = Workspace(worker)
        monkeypatch.setattr(RaftLink, "files", workspace.answer)
        yield workspace
        workspace.worker.check_snapshot()
