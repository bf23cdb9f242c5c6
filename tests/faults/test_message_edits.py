"""Message edits and deletions on three real nodes, with the leader killed between the steps.

Every node shows the same, a resumed stream gets every change, and the old text ends up in no file of any node.
"""

from __future__ import annotations

import json
import time
import uuid
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import httpx2
import pytest
from websockets.sync.client import connect

from tests.support.nodes.cluster import Cluster, Node, command, wait_for
from tests.support.plain import NO_TLS

pytestmark = pytest.mark.process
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


def steps(chat: Chat) -> Iterator[None]:
    """Each yield is a moment at which the leader may die."""
    ids = [chat.post(number, f"text-{number}") for number in range(5)]
    yield
    chat.edit(0, ids[1], "better-1")
    yield
    chat.delete(1, ids[3])
    yield
    chat.edit(2, ids[1], "best-1")
    chat.check()
    yield
    answer = ask(chat.cluster, 1, "PATCH", f"/rooms/{chat.room}/messages/{ids[3]}", {"Message": "late"}, chat.token)
    assert answer.json()["code"] == "message_not_found"
    chat.check()
    assert resumed(chat, 0, 0) == chat.said


def resumed(chat: Chat, which: int, since: int) -> dict[int, str]:
    """What a stream from `since` on tells of the room, as a client would keep it: ID → text. Posts what ends it."""
    running = [node for node in chat.cluster if node.running()]
    url = running[which % len(running)].url.replace("http", "ws", 1)
    said: dict[int, str] = {}
    last, behind = chat.post(which, "the end"), since
    with connect(f"{url}/ws?room={chat.room}&since={since}", open_timeout=15) as socket:
        while last not in said:
            frame = json.loads(socket.recv(timeout=30))
            assert "Reset" not in frame
            if "Post" in frame or "Edited" in frame:
                message = frame.get("Post") or frame["Edited"]
                said[message["ID"]] = message["Message"]
            elif "Deleted" in frame:
                said.pop(frame["Deleted"]["ID"], None)
            position = frame.get("Index") or frame.get("Post", {}).get("ID", 0)
            assert not position or position > behind, "in order, each once"
            behind = max(behind, position)
    return said


def test_the_leader_may_die_between_any_two_steps(three_nodes: Cluster) -> None:
    for moment in range(4):
        dead: Node | None = None
        for number, _ in enumerate(steps(Chat(three_nodes, f"room{moment}", f"user{moment}x"))):
            if number == moment:
                dead = three_nodes.leader()
                dead.kill()
        assert dead is not None
        dead.start()
        dead.wait_ready()


def files_with(directory: Path, needles: list[bytes]) -> list[tuple[str, bytes]]:
    found = []
    for path in directory.rglob("*"):
        if path.is_file():
            data = path.read_bytes()
            found += [(path.name, needle) for needle in needles if needle in data]
    return found


def eventually(what: str, probe: Callable[[], bool]) -> None:
    wait_for(what, probe, 90, 0.5)


def test_the_old_text_is_in_no_file_of_any_node_and_copies_show_what_is_left(tmp_path: Path) -> None:
    with Cluster(3, *SMALL) as cluster:
        cluster.start()
        chat = Chat(cluster, "general", "zoe")
        ids = [chat.post(number, f"secret-{number}-" + "x" * 3000) for number in range(60)]
        for number in ids[:10]:
            chat.edit(number, number, f"draft-{number}")
            chat.edit(number, number, f"final-{number}")
        for number in ids[10:20]:
            chat.delete(number, number)
        # One that was away gets it like the others.
        away = cluster.followers()[0]
        away.stop()
        for number in ids[20:30]:
            chat.edit(0, number, f"draft-{number}")
            chat.delete(0, number)
        away.start()
        away.wait_ready()
        chat.check()
        # So that it is sealed, and covered by two snapshots, without the time that this takes where nothing is posted.
        for number in range(80):
            assert cluster[1 + number % 3].post("filler", "f" * 30_000).status_code == 201
        old = [b"secret-%d-" % number for number in range(30)] + [b"draft-%d" % number for number in ids[:30]]

        def gone() -> bool:
            return not any(files_with(node.data_dir, old) for node in cluster)

        eventually("the old text is gone", gone)
        for node in cluster:
            assert files_with(node.data_dir, [b"secret-30-"]), "and nothing else is"
            assert files_with(node.data_dir, [b"final-%d" % ids[0]])
        chat.check()
        for which in range(3):
            assert resumed(chat, which, 0) == chat.said
            told = resumed(chat, which, ids[-1])
            assert {id for id, text in told.items() if text != "the end"} == set(ids[:10]), "the edits alone"
        # All of it again after a start, and from a backup.
        leader = cluster.leader()
        leader.kill()
        leader.start()
        leader.wait_ready()
        chat.check()
        backup = tmp_path / "backup"
        command("backup", backup, "--data-dir", leader.data_dir)
        command("verify", backup)
        assert not files_with(backup, old)
        restored = tmp_path / "restored"
        command("restore", backup, "--data-dir", restored)
        command("verify", restored)
        assert not files_with(restored, old)
        assert files_with(restored, [b"final-%d" % ids[9]])
