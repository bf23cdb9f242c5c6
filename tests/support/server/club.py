"""A small closed team on one worker, for the tests of what members and owners may do."""

from __future__ import annotations

from typing import Any

import httpx2

from tests.support.server.team import Door, Team
from tests.support.server.worker import Worker

OK = "ok"


def outcome(answer: httpx2.Response) -> str:
    return OK if answer.is_success else str(answer.json()["code"])


class Club(Door):
    """A closed team with the administrator ada, the members bob and cat, and bob's public room `chess`."""

    commit, create = Team.commit, Team.create

    def __init__(self, worker: Worker) -> None:
        super().__init__(worker)
        self.bob, self.cat = self.join("bob"), self.join("cat")
        self.administer("PUT", "/team/profile", {"Closed": True})
        assert self.create("chess", self.bob).is_success

    def administer(self, method: str, path: str, body: Any = None) -> httpx2.Response:
        answer = self.ask(method, path, self.ada, body)
        assert answer.is_success, answer.text
        return answer

    def switch(self, **switches: bool) -> Any:
        return self.administer("PUT", "/team/member-rights", switches).json()

    def change(self, token: str, room: str = "chess", **settings: Any) -> str:
        return outcome(self.ask("PUT", f"/rooms/{room}/settings", token, settings))

    def owners(self, room: str = "chess") -> list[str]:
        members = self.administer("GET", f"/rooms/{room}/members").json()
        return [member["User"] for member in members if member["Role"] == "owner"]
