"""Data directories that released versions have made open whole.

`N/directory.tar.xz` was made by the first version that wrote data format N, `N/told.json` is what it told of each
public room: the number of messages, the first one and the last three as ID, user, beginning of the text, and whether
edited. From format 2 on, `N/answers.json` has its answers to the administrator bob, by path, and the secrets of a hook
and an invite. Sample 2 has replies, reactions, pins and files both in its snapshot and after it. Sample 3 also has
a compacted segment, a file of the table, bots, a device, reset links, and tokens that bob made for ann. Sample 4 has
buttons, streamed answers, threads whose first message is deleted, a scheduled message, a group, an external account,
ann's second factor, a room in the trash, and cy's pause that ends after the year 9999. Sample 5 is
sample 4 after an upgrade, with polls, keywords, sections, link previews, members' rights and a repeating reminder.
"""

from __future__ import annotations

import contextlib
import json
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

import httpx2
import pytest

from raftchat.chat.state import ChatState
from raftchat.datadir import snapshot
from raftchat.search import index_file
from raftchat.search.query import parse
from tests.support.nodes.cluster import Cluster, Node, command, with_limits
from tests.support.rest import bearer
from tests.support.waiting import wait_for

FORMATS = sorted(path.parent for path in Path(__file__).parent.glob("*/directory.tar.xz"))


def told(node: Node) -> dict[str, Any]:
    rooms = {}
    for name in node.get("/rooms").json():
        shown = [[m["ID"], m["User"], m["Message"][:40], "EditedAt" in m] for m in node.history(name)]
        rooms[name] = [len(shown), shown[:1] + shown[-3:]]
    return rooms


def has_all(found: Any, expected: Any) -> bool:
    """Later versions may add members to an answer."""
    if isinstance(expected, dict):
        return all(name in found and has_all(found[name], member) for name, member in expected.items())
    if isinstance(expected, list):
        return len(found) == len(expected) and all(map(has_all, found, expected))
    return bool(found == expected)


def check_answers(node: Node, token: str, kept: dict[str, Any]) -> None:
    with httpx2.Client(base_url=node.url, headers={"Authorization": f"Bearer {token}"}, timeout=30) as bob:
        for path, expected in kept["Answers"].items():
            assert has_all(bob.get(path).json(), expected), path
        assert bob.post(kept["Hook"], json={"text": "still here"}).text == "ok"
        checked = bob.post("/team/check", json={"Invite": kept["Invite"]}).json()
        assert checked.get("InvitedBy") == "bob" or checked["code"] == "invite_expired"


def check_level_4(node: Node, kept: dict[str, Any]) -> None:
    def login(user: str, **more: str) -> httpx2.Response:
        return httpx2.post(f"{node.url}/login", json={"User": user, "Password": "battery staple", **more}, timeout=15)

    assert (login("ann").json()["code"], login("ann", Code=kept["RecoveryCode"]).status_code) == ("code_required", 200)
    settings = httpx2.get(f"{node.url}/me/settings", headers=bearer(login("cy").json()["Token"]), timeout=15)
    assert settings.json()["PausedUntil"].startswith("9999-12-31T23:59:59")
    assert not node.post("old", "its name is closed").is_success
    command("export", node.data_dir.with_name("export.jsonl"), "--data-dir", node.data_dir)


@pytest.mark.parametrize("made", FORMATS, ids=lambda path: path.name)
def test_a_directory_of_an_earlier_version_opens_whole(new_cluster: Callable[..., Cluster], made: Path) -> None:
    cluster = new_cluster(1, "--segment-size", "1MiB")
    subprocess.run(["tar", "-xJf", made / "directory.tar.xz", "-C", cluster.directory], check=True)
    node = cluster.start()[1]
    expected = json.loads((made / "told.json").read_text())
    assert told(node) == expected
    account = {"User": "bob", "Password": "battery staple"}
    token = httpx2.post(f"{node.url}/login", json=account, timeout=15).json()["Token"]
    board = httpx2.get(f"{node.url}/rooms/board", headers={"Authorization": f"Bearer {token}"}, timeout=15).json()
    assert [message["Message"] for message in board] == ["secret"]
    if made.name != "1":
        check_answers(node, token, json.loads((made / "answers.json").read_bytes()))
    if made.name == "4":
        check_level_4(node, json.loads((made / "answers.json").read_bytes()))
    # It goes on from there, and a restart finds both.
    expected, new = told(node), node.must_post("new", "hello")
    assert node.stop() == 0
    node.start()
    node.wait_ready()
    assert told(node) == {**expected, "new": [1, [[new, "tester", "hello", False]] * 2]}


def test_a_released_search_index_is_searched_until_it_is_rebuilt(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(1, "--segment-size", "1MiB")
    subprocess.run(["tar", "-xJf", FORMATS[3] / "directory.tar.xz", "-C", cluster.directory], check=True)
    paths = list(cluster[1].data_dir.glob("log/*.terms.idx"))
    assert {path.read_bytes()[0] for path in paths} == {3}
    candidates = []
    for index in (index_file.IndexFile.of_bytes(path.read_bytes()) for path in paths):
        index.verify()
        for run in index._whole_runs():
            exact, ending = (index.candidates(run, parse(text, ChatState()).clauses) for text in ("secret", "*cret"))
            assert exact & ending == exact
            candidates.append(exact)
    assert any(candidates)

    def is_rebuilt() -> bool:
        assert node.get("/search?q=*unch").json() == node.get("/search?q=lunch").json() != []
        with contextlib.suppress(FileNotFoundError):
            return {path.read_bytes()[:1] for path in node.data_dir.glob("log/*.terms.idx")} == {b"\5"}
        return False

    node = cluster.start()[1]
    wait_for("the indexes are rebuilt", is_rebuilt)
    wait_for("its segments have author indexes", lambda: any(node.data_dir.glob("log/*.authors.idx")))


@pytest.mark.deep
@pytest.mark.parametrize("made", FORMATS, ids=lambda path: path.name)
def test_its_rows_move_into_files_of_the_table(new_cluster: Callable[..., Cluster], made: Path) -> None:
    cluster = new_cluster(1, "--segment-size", "1MiB")
    subprocess.run(["tar", "-xJf", made / "directory.tar.xz", "-C", cluster.directory], check=True)
    with_limits(cluster[1], table_memory_max_bytes=0, table_changes_max=1, roll_interval_ms=100)
    node = cluster.start()[1]
    directory = str(node.data_dir / "snapshots")
    wait_for("a snapshot with files", lambda: any(map(snapshot.tables_of, snapshot.paths(directory)[:1])), 60)
    assert node.stop() == 0
    node.start()
    node.wait_ready()
    assert told(node) == json.loads((made / "told.json").read_text())
    if made.name != "1":
        token = httpx2.post(f"{node.url}/login", json={"User": "bob", "Password": "battery staple"}).json()["Token"]
        check_answers(node, token, json.loads((made / "answers.json").read_bytes()))
