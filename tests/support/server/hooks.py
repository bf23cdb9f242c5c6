"""A team with incoming and outgoing hooks, on a worker in process."""

from __future__ import annotations

from typing import Any

from tests.support.server.team import Team
from tests.support.stand_ins.hook_receiver import Receiver
from tests.support.waiting import wait_for


class Office(Team):
    root: str
    receiver: Receiver

    def hook(self, room: str = "ops", token: str = "", **body: Any) -> dict[str, Any]:
        return self.ask("POST", f"/rooms/{room}/hooks", token or self.yan, body).json()

    def outgoing(self, **body: Any) -> dict[str, Any]:
        self.policy(Allowed=[self.receiver.url])
        return self.hook(Target=f"{self.receiver.url}/secret?a=b", **body)

    def policy(self, **body: Any) -> None:
        assert self.ask("PUT", "/hooks/outgoing", self.root, body).status_code == 200

    def hooks(self, room: str = "ops", token: str = "") -> list[dict[str, Any]]:
        return self.ask("GET", f"/rooms/{room}/hooks", token or self.yan).json()

    def send(self, hook: dict[str, Any], **payload: Any) -> dict[str, Any]:
        """The message that results."""
        assert self.ask("POST", hook["URL"], body=payload).content == b"ok"
        return self.ask("GET", "/rooms/ops").json()[-1]

    def arrives(self, text: str) -> None:
        wait_for(text, lambda: text in self.receiver.texts)
