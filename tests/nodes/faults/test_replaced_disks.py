"""Disks are replaced and directories are copied as the manual says, and every file stays."""

from __future__ import annotations

import os
import shutil
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from hashlib import sha256
from pathlib import Path

import httpx2
import pytest

from raftchat.datadir.file_store import FileStore
from tests.nodes.steady_load import Steady
from tests.support.nodes.cluster import Cluster, Node, command, raft_chat
from tests.support.nodes.files import FLAGS, Person, code, path_of, stored
from tests.support.nodes.namespaces import AVAILABLE, NetworkCluster
from tests.support.nodes.starts import run_command
from tests.support.waiting import wait_for

FILES = int(os.environ.get("REPLACED_FILES", "60"))
"""Of 1 MB each."""


def status(node: Node, *flags: str, timeout_s: float = 60) -> str:
    arguments = [*raft_chat(), "status", "--url", node.url, *flags]
    return run_command(arguments, timeout=timeout_s, check=True).stdout


def wipe(node: Node) -> None:
    node.kill()
    shutil.rmtree(node.data_dir)


def test_a_wiped_voter_votes_at_once_but_is_recovering_until_it_has_its_files(
    new_cluster: Callable[..., Cluster],
) -> None:
    cluster = new_cluster(3, *FLAGS).start()
    first, second, wiped = cluster
    with Person(first) as person:
        for data in (b"kept", b"lost"):
            person.share("a", data)
        status(first, "--wait")
        wipe(wiped)
        wiped.data_dir.mkdir()
        (slow_link := wiped.data_dir / "files").symlink_to("nowhere")
        wiped.start()
        wiped.wait_ready()
        recovery = {"Reason": "files are missing", "Waiting": "it has 2 files left to fetch"}
        wait_for("it lacks only its files", lambda: wiped.get("/raft").json()["Recovery"] == recovery, 60)
        for node in cluster:
            members = node.get("/raft").json()["Members"]
            assert [bool(member.get("Recovering")) for member in members] == [False, False, True]
        assert "   3  recovering" in status(second)
        assert code(person.delete("/raft/2")) == (409, "files_not_copied")

        second.kill()
        wait_for("the chat goes on", lambda: first.post("a", "with the vote of node 3").is_success, 60)
        second.start()
        for node in (first, second):
            FileStore(node.data_dir).remove(sha256(b"lost").hexdigest())
        slow_link.unlink()
        assert "recovering" not in status(wiped, "--wait")
        assert stored(wiped) == {sha256(b"kept").hexdigest()}
        assert wiped.metrics()["raftchat_files_gone"] == 1
        gone = person.get(path_of(b"lost"))
        assert (*code(gone), gone.json()["retryable"]) == (410, "file_gone", False)

        (second.data_dir / "files" / sha256(b"lost").hexdigest()).write_bytes(b"lost")
        assert person.sees(b"lost"), "it was put back from a backup"
        command("member", "remove", 2, "--force", "--url", first.url)


@contextmanager
def uploading(nodes: list[Node], size_bytes: int, pause_s: float) -> Iterator[list[str]]:
    """The digests of the files that were posted so far, through whichever node is up."""
    digests: list[str] = []
    stopping = threading.Event()

    def upload() -> None:
        while not stopping.wait(pause_s):
            data = os.urandom(size_bytes)
            with Person(nodes[data[0] % len(nodes)]) as person, suppress(httpx2.TransportError):
                if person.post("/rooms/files", files={"file": data}).is_success:
                    digests.append(sha256(data).hexdigest())

    with ThreadPoolExecutor(1) as pool:
        running = pool.submit(upload)
        try:
            yield digests
        finally:
            stopping.set()
        running.result()


@pytest.mark.deep
@pytest.mark.skipif(not AVAILABLE, reason="needs root and iproute2")
@pytest.mark.parametrize("by", ["--wait", "reading the table"])
def test_three_disks_are_replaced_in_turn_over_a_slow_link(by: str, figure: Callable[[str], None]) -> None:
    with NetworkCluster(3, *FLAGS) as cluster:
        cluster.start()
        old = [os.urandom(1_000_000) for _ in range(FILES)]
        with Person(cluster[1]) as person:
            for data in old:
                person.share("old", data)
        for node in cluster:
            cluster.limit_rate(node, "100mbit")
        posts, took_s = Steady(cluster.nodes, 30, lambda _: "a", 100), []
        with posts.running(may_fail=True), uploading(cluster.nodes, 100_000, 0.1) as new:
            for node in cluster:
                began_s, other = time.monotonic(), cluster[node.id % 3 + 1]
                wipe(node)
                node.start()
                node.wait_ready()
                if by == "--wait":
                    status(node, "--wait", timeout_s=60 + FILES)
                else:
                    wait_for("it has recovered", lambda other=other: "recovering" not in status(other), 60 + FILES)
                took_s.append(round(time.monotonic() - began_s))
        status(cluster[1], "--wait")
        for node in cluster:
            assert stored(node) >= {*new, *(sha256(data).hexdigest() for data in old)}
            assert all(map(FileStore(node.data_dir).is_intact, stored(node)))
        acknowledged = [post for post in posts.sent if post.id]
        assert {post.id for post in acknowledged} <= {message["ID"] for message in cluster[1].history("a")}
        waits_ms = sorted(round(1000 * post.took_s) for post in acknowledged)
        figure(
            f"{FILES} MB and {len(new)} new files, {took_s} s a disk; {len(waits_ms)} posts took "
            f"{waits_ms[len(waits_ms) // 2]} ms (median), {waits_ms[len(waits_ms) * 99 // 100]} ms (99 %)"
        )


def copy_files_first(source: Path, target: Path, uploads: list[str]) -> None:
    """What any tool does if the log takes long, or comes later in the directory."""
    target.mkdir()
    subprocess.run(["cp", "-a", source / "files", target], check=False)  # A temporary file may vanish under it.
    count = len(uploads)
    wait_for("more uploads", lambda: len(uploads) > count + 3, 60)
    subprocess.run(["cp", "-a", *(path for path in source.iterdir() if path.name != "files"), target], check=False)


TOOLS = {
    "cp": "cp -a {} {}",
    "rsync": "rsync -a {}/ {}",
    "tar": "mkdir {1} && tar -c -C {0} . | tar -x -C {1}",
}


@pytest.mark.parametrize("tool", ["files first", *(pytest.param(name, marks=pytest.mark.deep) for name in TOOLS)])
def test_a_copy_of_a_busy_node_restores_whole(new_cluster: Callable[..., Cluster], tmp_path: Path, tool: str) -> None:
    cluster = new_cluster(1, *FLAGS).start()
    node, copies = cluster[1], {}
    with uploading([node], 1000, 0) as uploads:
        wait_for("some uploads", lambda: len(uploads) > 10, 60)
        for number in range(5 if tool in TOOLS else 1):
            copies[copy := tmp_path / f"copy-{number}"] = set(uploads)
            if tool in TOOLS:
                subprocess.run(TOOLS[tool].format(node.data_dir, copy), shell=True, check=False)
            else:
                copy_files_first(node.data_dir, copy, uploads)
    for copy, acknowledged in copies.items():
        wipe(node)
        command("restore", copy, "--cluster", cluster.peers[0], "--data-dir", node.data_dir)
        cluster.start()
        shown = {file["Hash"] for message in node.history("files") for file in message["Files"]}
        assert acknowledged <= shown == stored(node)


@pytest.mark.deep
def test_a_copy_without_its_newest_file_keeps_the_messages_after_it(
    new_cluster: Callable[..., Cluster], tmp_path: Path
) -> None:
    cluster = new_cluster(1, *FLAGS).start()
    node, copy = cluster[1], tmp_path / "copy"
    with Person(node) as person:
        person.share("a", b"too large")
    node.must_post("a", "later")
    status(node, "--wait")
    shutil.copytree(
        node.data_dir, copy, ignore=shutil.ignore_patterns("ballast", "*.tmp", sha256(b"too large").hexdigest())
    )
    wipe(node)
    command("restore", copy, "--cluster", cluster.peers[0], "--data-dir", node.data_dir)
    cluster.start()
    assert node.texts("a") == ["", "later"]
    assert code(node.get(path_of(b"too large"))) == (410, "file_gone")
