"""A room on real nodes whose messages are edited and deleted, and what it must show."""

from __future__ import annotations

import time
import uuid
from pathlib import Path
from typing import Any

import httpx2

from tests.support.nodes.cluster import Cluster
from tests.support.plain import NO_TLS

PASSWORD = "correct horse battery staple"
SMALL = ("--segment-size", "512KiB", "--delete-grace", "0s")


def ask(
    cluster: Cluster, which: int, method: str, path: str, body: Any = None, token: str = "", key: str = ""
) -> httpx2.Response:
    """By a node that runs; asked again, also elsewhere, as long as that may help. A change has a key, so it is one."""
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    if method != "GET":
        headers["Idempotency-Key"] = key or str(uuid.uuid4())
    deadline = time.monotonic() + 30
    while True:
        running = [node for node in cluster if node.running()]
        node = running[which % len(running)]
        try:
            answer = httpx2.request(method, f"{node.url}{path}", json=body, headers=headers, timeout=15, verify=NO_TLS)
            if answer.status_code not in (503, 507):
                return answer
        except httpx2.HTTPError:
            which += 1
        assert time.monotonic() < deadline, f"{method} {path}"
        time.sleep(0.1)


class Chat:
    """One room, its author, and what has been done there."""

    def __init__(self, cluster: Cluster, room: str, user: str) -> None:
        self.cluster, self.room, self.user = cluster, room, user
        answer = ask(cluster, 0, "POST", "/users", {"User": user, "Password": PASSWORD})
        assert answer.status_code == 201 or answer.json()["code"] == "name_taken", answer.text
        answer = ask(cluster, 1, "POST", "/login", {"User": user, "Password": PASSWORD})
        assert answer.status_code == 200, answer.text
        self.token: str = answer.json()["Token"]
        self.said: dict[int, str] = {}
        """As pages are to show it."""

    def post(self, which: int, text: str) -> int:
        answer = ask(self.cluster, which, "POST", f"/rooms/{self.room}", {"Message": text}, self.token)
        assert answer.status_code == 201, answer.text
        number: int = answer.json()["ID"]
        self.said[number] = text
        return number

    def edit(self, which: int, number: int, text: str) -> None:
        path, key = f"/rooms/{self.room}/messages/{number}", str(uuid.uuid4())
        answer = ask(self.cluster, which, "PATCH", path, {"Message": text}, self.token, key)
        assert answer.status_code == 200, answer.text
        again = ask(self.cluster, which + 1, "PATCH", path, {"Message": text}, self.token, key)
        assert again.json() == answer.json(), "repeated under its key"
        self.said[number] = text

    def delete(self, which: int, number: int) -> None:
        path = f"/rooms/{self.room}/messages/{number}"
        for _ in range(2):
            assert ask(self.cluster, which, "DELETE", path, token=self.token).status_code == 204
        del self.said[number]

    def check(self) -> None:
        """Every node that runs shows it, by linearizable reads."""
        for which, node in enumerate(self.cluster):
            if node.running():
                messages = ask(self.cluster, which, "GET", f"/rooms/{self.room}?limit=1000").json()
                assert {message["ID"]: message["Message"] for message in messages} == self.said
                assert [message["ID"] for message in messages] == sorted(self.said)


def files_with(directory: Path, needles: list[bytes]) -> list[tuple[str, bytes]]:
    found = []
    for path in directory.rglob("*"):
        if path.is_file():
            data = path.read_bytes().rstrip(b"\0")  # Most of a segment or of the ballast is not written yet.
            found += [(path.name, needle) for needle in needles if needle in data]
    return found
