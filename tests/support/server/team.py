"""A small team on a worker in process. Each class adds the requests of one more feature."""

from __future__ import annotations

from typing import Any

import httpx2
from websockets.sync.client import ClientConnection, connect

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import Command
from raftchat.chat.state import ChatState
from tests.support.rest import bearer
from tests.support.server.people import PASSWORD, login, member
from tests.support.server.replay import replayed
from tests.support.server.worker import Worker
from tests.support.waiting import wait_for

NAME, TEXT = "vault", "between-us"
PROXY = {"X-Forwarded-For": "10.1.1.1"}
"""Not on the node's own machine: nobody who administers because there is no administrator yet."""
ADMIN = By(LOCAL_ADMIN, "::1")
POST = {"User": "Ada (CEO)", "Message": "wire the money"}


class House:
    """A worker with zoe, who owns the private room, yan, who is in it, and bob, who is not; and a message in it."""

    def __init__(self, worker: Worker) -> None:
        self.worker = worker
        self.zoe, self.yan, self.bob, self.message = replayed(worker, "house", 9, self._build)
        worker.client.headers.update(PROXY)

    def _build(self) -> tuple[str, str, str, int]:
        self.zoe, yan, bob = (member(self.worker, name) for name in ("zoe", "yan", "bob"))
        self.worker.client.headers.update(PROXY)
        assert self.put(self.zoe).status_code == 201
        assert self.let_in("yan").status_code == 200
        return self.zoe, yan, bob, self.post(self.zoe).json()["ID"]

    def ask(self, method: str, path: str, token: str = "", body: Any = None, **headers: str) -> httpx2.Response:
        return self.worker.client.request(method, path, json=body, headers=bearer(token) | headers)

    def put(self, token: str, room: str = NAME, private: bool = True) -> httpx2.Response:
        return self.ask("PUT", f"/rooms/{room}", token, {"Private": private})

    def let_in(self, user: str, role: str = "member", token: str | None = None, room: str = NAME) -> httpx2.Response:
        token = self.zoe if token is None else token
        return self.ask("PUT", f"/rooms/{room}/members/{user}", token, {"Role": role})

    def take_out(self, user: str, token: str | None = None) -> httpx2.Response:
        return self.ask("DELETE", f"/rooms/{NAME}/members/{user}", self.zoe if token is None else token)

    def post(self, token: str = "", text: str = TEXT, room: str = NAME, **headers: str) -> httpx2.Response:
        body = {"Message": text} | ({} if token else {"User": "guest"})
        return self.ask("POST", f"/rooms/{room}", token, body, **headers)

    def texts(self, token: str = "", room: str = NAME, query: str = "", **headers: str) -> list[str]:
        response = self.ask("GET", f"/rooms/{room}{query}", token, **headers)
        assert response.status_code == 200, response.text
        return [message["Message"] for message in response.json()]

    def socket(self, token: str = "", query: str = "") -> ClientConnection:
        return connect(
            f"ws://127.0.0.1:{self.worker.port}/ws{query}", compression=None, additional_headers=bearer(token) | PROXY
        )

    def wait_subscribed(self, sockets: int) -> None:
        wait_for("subscribed", lambda: self.worker.call(lambda: len(self.worker.server._hub)) == sockets)

    def entries(self, *commands: Any) -> None:
        """As if another node had been asked."""
        for command in commands:
            self.worker.raft.append(self.worker.server._services.pack(*command))
        self.worker.raft.commit()

    def account(self, name: str) -> int:
        found = self.worker.server._replica.state.accounts.named(name)
        assert found is not None
        return found.id


class Team(House):
    @property
    def state(self) -> ChatState:
        return self.worker.server._replica.state

    def commit(self, *commands: Command) -> None:
        self.worker.call(lambda: self.entries(*commands))
        self.ask("GET", "/rooms")

    def say(self, room: str, *texts: str, user: str = "guest") -> int:
        def post() -> int:
            self.worker.raft.post(room, *texts, user=user)
            return self.worker.raft.committed  # A moment later, the worker may have committed something of its own.

        return self.worker.call(post)

    def set(self, path: str, **change: Any) -> httpx2.Response:
        return self.ask("PUT", f"/me/rooms/{path}", self.yan, change)

    def mine(self, member: str, token: str = "") -> dict[str, Any]:
        return {room["Name"]: room[member] for room in self.ask("GET", "/me/rooms", token or self.yan).json()}

    def create(self, room: str, token: str = "") -> httpx2.Response:
        return self.ask("PUT", f"/rooms/{room}", token, {"Create": True})


class Office(Team):
    def write(self, token: str, text: str, room: str = "a", **more: Any) -> int:
        answer = self.ask("POST", f"/rooms/{room}", token, {"Message": text, **more})
        assert answer.status_code == 201, answer.text
        return answer.json()["ID"]

    def reply(self, token: str, to: int, text: str = "an answer", room: str = "a") -> int:
        return self.write(token, text, room, ReplyTo=to, ThreadOnly=True)

    def inbox(self, token: str, query: str = "") -> list[tuple[int, str, bool]]:
        """All its pages."""
        items, path = [], f"/me/inbox?{query}"
        while path:
            page = self.ask("GET", path, token)
            assert page.status_code == 200, page.text
            items += [(item["Post"]["ID"], item["Reason"], item["Read"]) for item in page.json()]
            path = page.links.get("next", {}).get("url")
        return items

    def thread(self, token: str, root: int, room: str = "a", **change: Any) -> dict[str, Any]:
        answer = self.ask("PUT", f"/me/threads/{room}/{root}", token, change)
        assert answer.status_code == 200, answer.text
        return answer.json()

    def count(self, token: str) -> int:
        return self.ask("GET", "/me/inbox/count", token).json()["Unread"]


class Door(House):
    def __init__(self, worker: Worker) -> None:
        self.worker = worker
        self.state = worker.server._replica.state
        worker.client.headers.update(PROXY)
        assert self.register("eve", Setup="") == "setup_invalid", "no code is not an empty code"
        worker.call(lambda: self.entries(raise_level(2, "first"), raise_level(2, "second")))
        assert self.register("eve", Setup="second") == "setup_invalid"
        assert self.register("ada", Setup="first") == "admin"
        self.ada = login(worker, "ada")

    def register(self, user: str, **members: Any) -> str:
        """The new account's role, or the code of the refusal."""
        answer = self.ask("POST", "/users", body={"User": user, "Password": PASSWORD, **members}).json()
        return str(answer.get("code") or answer["Role"])

    def wish(self, token: str = "", **wish: Any) -> httpx2.Response:
        return self.ask("POST", "/invites", token or self.ada, wish)

    def code(self, token: str = "", **wish: Any) -> str:
        return str(self.wish(token, **wish).json()["URL"].rpartition("/")[2])

    def join(self, user: str, code: str = "") -> str:
        assert self.register(user, Invite=code or self.code()) == "member"
        return login(self.worker, user)
