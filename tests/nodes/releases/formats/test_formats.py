"""Data directories, backups and exports that released versions have made open whole.

`N/directory.tar.xz` was made by the first version that wrote data format N, `N/told.json` is what it told of each
public room: the number of messages, the first one and the last three as ID, user, beginning of the text, and whether
edited. From format 2 on, `N/answers.json` has its answers to the administrator bob, by path, and the secrets of a hook
and an invite. Sample 2 has replies, reactions, pins and files both in its snapshot and after it. Sample 3 also has
a compacted segment, a file of the table, bots, a device, reset links, and tokens that bob made for ann. Sample 4 has
buttons, streamed answers, threads whose first message is deleted, a scheduled message, a group, an external account,
ann's second factor, a room in the trash, and cy's pause that ends after the year 9999. Sample 5 is
sample 4 after an upgrade, with polls, keywords, sections, link previews, members' rights and a repeating reminder.
Sample 6 was begun by 0.5.0, so it has a legacy hook, and its administrator never chose to open or close the team. Both
in its snapshot and after it, it has mail, default rooms, a built-in call, a closed poll, a late preview, a voice note,
a new hook, a bot's subscriptions, an assistant's post, and ordered sections. Its files were in a bucket for a while.

`N/backup.tar.xz` and `N/export.tar.xz` are what release 0.N.0 made of that directory. 0.1.0 had no export, and that of
0.4.0 failed until cy's pause was ended.
"""

from __future__ import annotations

import contextlib
import json
import subprocess
from collections.abc import Callable
from hashlib import sha256
from pathlib import Path
from typing import Any

import httpx2
import pytest

from raftchat.config import FEATURE_LEVEL
from raftchat.datadir import snapshot
from raftchat.search import index_file
from tests.support.nodes.cluster import Cluster, Node, command, with_limits
from tests.support.released import RELEASES
from tests.support.rest import bearer
from tests.support.waiting import wait_for

FORMATS = sorted(path.parent for path in Path(__file__).parent.glob("*/directory.tar.xz"))


def unpack(made: Path, new_cluster: Callable[..., Cluster]) -> Cluster:
    cluster = new_cluster(1, "--segment-size", "1MiB")
    subprocess.run(["tar", "-xJf", made / "directory.tar.xz", "-C", cluster.directory], check=True)
    command("trust", cluster[1].data_dir)
    return cluster


def extracted(made: Path, name: str, cluster: Cluster) -> Path:
    subprocess.run(["tar", "-xJf", made / f"{name}.tar.xz", "-C", cluster.directory], check=True)
    return cluster.directory / name


def log_in(node: Node, user: str, **more: str) -> httpx2.Response:
    return httpx2.post(f"{node.url}/login", json={"User": user, "Password": "battery staple", **more}, timeout=15)


def as_bob(node: Node) -> httpx2.Client:
    """Log in once the node has the newest feature level, whose migrations must lose nothing either."""
    admin = log_in(node, "bob").json()
    if admin["Role"] != "admin":  # In the first sample.
        admin = log_in(node, "alice", Password="correct horse").json()
    with httpx2.Client(base_url=node.url, headers=bearer(admin["Token"]), timeout=30) as client:
        wait_for("the new level", lambda: client.get("/raft").json()["FeatureLevel"] == FEATURE_LEVEL, 30)
    return httpx2.Client(base_url=node.url, headers=bearer(log_in(node, "bob").json()["Token"]), timeout=30)


def restart(node: Node) -> None:
    assert node.stop() == 0
    node.start()
    node.wait_ready()


def told(bob: httpx2.Client) -> dict[str, Any]:
    rooms = {}
    for name in (room["Name"] for room in bob.get("/rooms?details=true").json() if not room.get("Private")):
        messages = []
        while page := bob.get(f"/rooms/{name}?limit=1000&after={messages[-1]['ID'] if messages else 0}").json():
            messages += page
        shown = [[m["ID"], m["User"], m["Message"][:40], "EditedAt" in m] for m in messages]
        rooms[name] = [len(shown), shown[:1] + shown[-3:]]
    return rooms


def has_all(found: Any, expected: Any) -> bool:
    """Later versions may add members to an answer."""
    if isinstance(expected, dict):
        return all(name in found and has_all(found[name], member) for name, member in expected.items())
    if isinstance(expected, list):
        return len(found) == len(expected) and all(map(has_all, found, expected, strict=True))
    return bool(found == expected)


def check_answers(bob: httpx2.Client, made: Path) -> None:
    assert told(bob) == json.loads((made / "told.json").read_text())
    assert [message["Message"] for message in bob.get("/rooms/board").json()] == ["secret"]
    if made.name == "1":
        return
    kept = json.loads((made / "answers.json").read_bytes())
    kept["Answers"].get("/team/member-rights", {}).pop("Rooms", None)  # Owners have replaced this switch.
    for path, expected in kept["Answers"].items():
        assert has_all(bob.get(path).json(), expected), path
    for hook in filter(None, (kept["Hook"], kept.get("NewHook"))):
        assert httpx2.post(bob.base_url.join(hook), json={"text": "still here"}, timeout=15).text == "ok"
    checked = bob.post("/team/check", json={"Invite": kept["Invite"]}).json()
    assert checked.get("InvitedBy") == "bob" or checked["code"] == "invite_expired"
    if "BotToken" in kept:
        assert bob.post("/rooms/trips", json={"Message": "me too"}, headers=bearer(kept["BotToken"])).is_success


def check_private_room_and_files(bob: httpx2.Client, made: Path) -> None:
    assert [message["Message"] for message in bob.get("/rooms/board").json()] == ["secret"]
    shown = [
        file["Hash"]
        for name in told(bob)
        for message in bob.get(f"/rooms/{name}?limit=1000").json()
        for file in message.get("Files", ())
    ]
    assert shown or made.name == "1"
    for digest in shown:
        assert sha256(bob.get(f"/files/{digest}/name").raise_for_status().content).hexdigest() == digest


def check_level_4(node: Node, bob: httpx2.Client, kept: dict[str, Any]) -> None:
    assert log_in(node, "ann").json()["code"] == "code_required"
    assert log_in(node, "ann", Code=kept["RecoveryCode"]).status_code == 200
    settings = bob.get("/me/settings", headers=bearer(log_in(node, "cy").json()["Token"]))
    assert settings.json()["PausedUntil"].startswith("9999-12-31T23:59:59")
    assert not bob.put("/rooms/old", json={"Create": True}).is_success, "the trash holds its name"
    command("export", node.data_dir.with_name("export.jsonl"), "--data-dir", node.data_dir)


@pytest.mark.parametrize("made", FORMATS, ids=lambda path: path.name)
def test_a_directory_of_an_earlier_version_opens_whole(new_cluster: Callable[..., Cluster], made: Path) -> None:
    node = unpack(made, new_cluster).start()[1]
    with as_bob(node) as bob:
        check_answers(bob, made)
        if made.name == "4":
            check_level_4(node, bob, json.loads((made / "answers.json").read_bytes()))
        # It goes on from there, and a restart finds both.
        expected = told(bob)
        bob.put("/rooms/new", json={"Create": True}).raise_for_status()
        new = bob.post("/rooms/new", json={"Message": "hello"}).json()["ID"]
        restart(node)
        assert told(bob) == {**expected, "new": [1, [[new, "bob", "hello", False]] * 2]}


def test_each_release_has_a_sample_of_its_stored_data() -> None:
    assert [made.name for made in FORMATS] == [str(release.feature_level) for release in RELEASES]


@pytest.mark.sampled(2, group="released backups")
@pytest.mark.parametrize("made", FORMATS, ids=lambda path: path.name)
def test_a_backup_of_an_earlier_version_is_restored_whole(new_cluster: Callable[..., Cluster], made: Path) -> None:
    cluster = new_cluster(1, "--segment-size", "1MiB")
    command("verify", backup := extracted(made, "backup", cluster))
    command("restore", backup, "--data-dir", cluster[1].data_dir, "--cluster", cluster.peers[0])
    with as_bob(cluster.start()[1]) as bob:
        assert told(bob) == json.loads((made / "told.json").read_text())
        check_private_room_and_files(bob, made)


@pytest.mark.sampled(2, group="released exports")
@pytest.mark.parametrize("made", FORMATS[1:], ids=lambda path: path.name)
def test_an_export_of_an_earlier_version_is_imported_whole(new_cluster: Callable[..., Cluster], made: Path) -> None:
    def without_ids(rooms: dict[str, Any]) -> dict[str, Any]:
        return {name: [count, [shown[1:] for shown in some]] for name, (count, some) in rooms.items()}

    cluster = new_cluster(1)
    export = extracted(made, "export", cluster).with_suffix(".jsonl")
    command("import", "jsonl", export, "--data-dir", cluster[1].data_dir, "--cluster", cluster.peers[0], "--strict")
    with as_bob(cluster.start()[1]) as bob:
        assert without_ids(told(bob)) == without_ids(json.loads((made / "told.json").read_text()))
        check_private_room_and_files(bob, made)


def test_search_works_while_an_index_of_an_earlier_version_is_rebuilt(new_cluster: Callable[..., Cluster]) -> None:
    cluster = unpack(FORMATS[3], new_cluster)
    paths = list(cluster[1].data_dir.glob("log/*.terms.idx"))
    assert {path.read_bytes()[0] for path in paths} == {3}
    for path in paths:
        index_file.IndexFile.of_bytes(path.read_bytes()).verify()  # An earlier version is no damage.

    current = bytes([index_file.VERSION])

    def is_rebuilt() -> bool:
        assert bob.get("/search?q=*unch").json() == bob.get("/search?q=lunch").json() != []
        with contextlib.suppress(FileNotFoundError):
            return {path.read_bytes()[:1] for path in node.data_dir.glob("log/*.terms.idx")} == {current}
        return False

    node = cluster.start()[1]
    with as_bob(node) as bob:
        wait_for("the indexes are rebuilt", is_rebuilt)
    wait_for("its segments have author indexes", lambda: any(node.data_dir.glob("log/*.authors.idx")))


@pytest.mark.deep
@pytest.mark.parametrize("made", FORMATS, ids=lambda path: path.name)
def test_its_rows_move_into_files_of_the_table(new_cluster: Callable[..., Cluster], made: Path) -> None:
    cluster = unpack(made, new_cluster)
    with_limits(cluster[1], table_memory_max_bytes=0, table_changes_max=1, roll_interval_ms=100)
    node = cluster.start()[1]
    directory = str(node.data_dir / "snapshots")
    wait_for("a snapshot with files", lambda: any(map(snapshot.tables_of, snapshot.paths(directory)[:1])), 60)
    restart(node)
    with as_bob(node) as bob:
        check_answers(bob, made)
