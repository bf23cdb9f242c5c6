"""A node that runs as its own user, on an ext4 whose reserve root has used up. Freed blocks do not come back."""

from __future__ import annotations

import contextlib
import subprocess

import httpx2
import pytest

from raftchat.datadir import segment_files
from raftchat.log import ballast_parts
from tests.support.nodes.cluster import command, raft_chat
from tests.support.nodes.small_disk import NODE_USER, TEXT, disk, fill_as_root, use_up_inodes
from tests.support.waiting import wait_for

__all__ = ["disk"]

MIB = 1 << 20
# The sources may lie where only root can read.
AS_USER = (
    *("setpriv", f"--reuid={NODE_USER}", f"--regid={NODE_USER}", "--clear-groups"),
    *("--inh-caps=+dac_read_search", "--ambient-caps=+dac_read_search"),
)


@pytest.fixture
def node(new_cluster, disk):
    """A node on `disk` with several segments. The first ones hold the room `old`; `stays` has a quarter of the rest."""
    node = new_cluster(1, "--segment-size", "2MiB")[1]
    node.command = [*AS_USER, *node.command, "--data-dir", str(disk / "node")]
    node.start()
    node.wait_ready()
    with httpx2.Client(base_url=node.url, timeout=30) as client:
        for number in range(400):
            room = "old" if number < 150 else "mixed" if number % 4 else "stays"
            client.post(f"/rooms/{room}", json={"Message": f"{number} {TEXT}", "User": "ann"}).raise_for_status()
    wait_for("the ballast", lambda: len(ballast_parts.listed(str(disk / "node"))) > 90)
    return node


def restart(disk, *flags):
    words = [*AS_USER, *raft_chat(), "restart", "--data-dir", disk / "node", *flags]
    return subprocess.run(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=90)


def log_bytes(disk):
    with contextlib.suppress(FileNotFoundError):
        return sum(each.stat().st_blocks * 512 for each in (disk / "node" / "log").iterdir())
    return log_bytes(disk)


@pytest.mark.sampled(1, group="full disks")
def test_node_on_a_full_disk_restarts_serves_reads_and_frees_deleted_rooms(node, disk):
    kept, filler = node.texts("stays", limit=1000), fill_as_root(disk)
    assert "The node is ready." in restart(disk).stdout
    assert node.texts("stays", limit=1000) == kept
    for room, freed_bytes in (("old", 3 * MIB), ("mixed", 4.5 * MIB)):
        before = log_bytes(disk)
        fill_as_root(disk)  # Whatever fills the disk goes on doing so.
        assert httpx2.delete(f"{node.url}/rooms/{room}", timeout=30).status_code == 204
        wait_for(f"the space of {room}", lambda limit=before - freed_bytes: log_bytes(disk) < limit, 60)
    assert node.texts("stays", limit=1000) == kept
    filler.unlink()
    wait_for("posts again", lambda: node.post("stays", TEXT).status_code == 201, 60)
    for _ in range(5):
        node.must_post("stays", TEXT)  # These posts outgrow the short segment.
    assert not (disk / "node" / ballast_parts.FOLDER / "retired").exists()
    assert node.stop() == 0
    command("verify", disk / "node")


@pytest.mark.deep
def test_node_on_a_full_disk_starts_after_a_torn_write(node, disk):
    kept = node.texts("stays", limit=1000)
    node.kill()
    with open(segment_files.paths(str(disk / "node" / "log"))[-1], "r+b") as file:
        file.seek(len(file.read().rstrip(b"\0")) + 64)
        file.write(b"torn")
    for prepared in (disk / "node" / "log").glob("*.tmp"):
        prepared.unlink()
    fill_as_root(disk)
    node.start()
    node.wait_ready()
    assert "Cut a tail" in node.said()
    assert node.texts("stays", limit=1000) == kept


@pytest.mark.deep
def test_without_free_inodes_the_node_restarts_and_health_reports_the_shortage(node, disk):
    use_up_inodes(disk)
    assert "The node is ready." in restart(disk).stdout
    wait_for("the problem", lambda: "hardly any inodes" in node.get("/team/health").text)


@pytest.mark.deep
@pytest.mark.parametrize("flags", [[], ["--now"]])
def test_restart_leaves_a_node_running_whose_file_system_has_become_read_only(node, disk, flags):
    # A remount is refused while files are open for writing.
    subprocess.run(["mount", "-o", "bind,ro", disk / "node", disk / "node"], check=True)
    done = restart(disk, *flags)
    subprocess.run(["umount", "-l", disk / "node"], check=True)
    assert (done.returncode, "would not start again" in done.stdout) == (1, True), done.stdout
    assert node.running()
