"""A node that runs as its own user, on an ext4 whose reserve root has used up. Freed blocks do not come back."""

from __future__ import annotations

import contextlib
import os
import subprocess
import tempfile
from pathlib import Path

import httpx2
import pytest

from raftchat.datadir import ballast, incarnation, segment_files
from raftchat.datadir.files import write_durably
from raftchat.datadir.lock import DirectoryLock
from raftchat.log import ballast_parts
from tests.support.nodes.cluster import command, raft_chat
from tests.support.nodes.small_disk import NODE_USER, TEXT, fill_as_root, mounted_ext4, use_up_inodes
from tests.support.waiting import wait_for

MIB = 1 << 20
SEGMENT_BYTES = 2 * MIB
# The sources may lie where only root can read.
AS_USER = (
    *("setpriv", f"--reuid={NODE_USER}", f"--regid={NODE_USER}", "--clear-groups"),
    *("--inh-caps=+dac_read_search", "--ambient-caps=+dac_read_search"),
)


@pytest.fixture
def disk():
    """Yield a mounted ext4 whose reserve for root is larger than the ballast and all that the tests remove."""
    with tempfile.TemporaryDirectory(prefix="raft-chat-test-") as scratch:
        os.chmod(scratch, 0o755)
        with mounted_ext4(Path(scratch), 96 * MIB, 40) as directory:
            yield directory


@contextlib.contextmanager
def as_user(disk):
    os.seteuid(NODE_USER)
    try:
        yield str(disk / "node")
    finally:
        os.seteuid(0)


def make_ballast(data_dir):
    assert ballast.make(data_dir, 3 * SEGMENT_BYTES, 0)
    ballast.divide(data_dir, SEGMENT_BYTES)
    assert ballast.size_bytes(data_dir) == 3 * SEGMENT_BYTES


def test_directory_can_be_locked_again_on_a_full_disk(disk):
    with as_user(disk) as data_dir:
        DirectoryLock(data_dir).close()
    fill_as_root(disk)
    with as_user(disk) as data_dir:
        DirectoryLock(data_dir).close()
    assert (disk / "node" / "LOCK").read_text().startswith(f"{os.getpid()} ")


def test_empty_lock_file_on_a_full_disk_spends_the_ballast_or_fails_with_advice(disk):
    """Version 0.5.0 leaves an empty lock file when it fails to start."""
    (disk / "node" / "LOCK").touch()
    ballast.make(str(disk / "node"), MIB, 0)
    fill_as_root(disk)
    DirectoryLock(str(disk / "node")).close()
    assert ballast.size_bytes(str(disk / "node")) == ballast.SPENT_BYTES
    os.truncate(disk / "node" / "LOCK", 0)
    fill_as_root(disk)
    with pytest.raises(OSError, match=r"until `df` shows it as available.*LOCK"):
        DirectoryLock(str(disk / "node"))


def test_dividing_the_ballast_takes_no_more_space_and_can_be_repeated(disk):
    with as_user(disk) as data_dir:
        make_ballast(data_dir)
        parts = ballast_parts.listed(data_dir)
        make_ballast(data_dir)
        assert ballast_parts.listed(data_dir) == parts
    assert parts[-1][0] == SEGMENT_BYTES
    assert sum(each.stat().st_blocks * 512 for each in (disk / "node").rglob("*")) < 3.05 * SEGMENT_BYTES


def test_spending_the_ballast_deletes_its_parts_if_the_node_can_use_the_freed_space(disk):
    with as_user(disk) as data_dir:
        make_ballast(data_dir)
        ballast.spend(data_dir)
        assert (ballast.size_bytes(data_dir), ballast_parts.listed(data_dir)) == (ballast.SPENT_BYTES, [])


@pytest.mark.parametrize("exhaust", [fill_as_root, use_up_inodes])
def test_identity_may_use_ballast_parts_at_once_but_snapshots_only_after_spending(disk, exhaust):
    with as_user(disk) as data_dir:
        make_ballast(data_dir)
        os.mkdir(f"{data_dir}/snapshots")
    exhaust(disk)
    with as_user(disk) as data_dir:
        write_durably(f"{data_dir}/identity", b"small")
        with pytest.raises(OSError, match="No space"):
            write_durably(f"{data_dir}/snapshots/one", b"x" * 100_000)
        assert ballast.make_room(data_dir)
        write_durably(f"{data_dir}/snapshots/one", b"x" * 100_000, read_back=True)
    assert (disk / "node" / "identity").read_bytes() == b"small"


@pytest.mark.parametrize("user", ["nobody", "a reader", "a backup"])
def test_compaction_reuses_a_retired_segment_only_if_it_is_neither_open_nor_linked(disk, user):
    with as_user(disk) as data_dir:
        make_ballast(data_dir)
        os.mkdir(f"{data_dir}/log")
        write_durably(old := f"{data_dir}/log/old.log", b"x" * SEGMENT_BYTES)
    fill_as_root(disk)
    with as_user(disk) as data_dir, contextlib.ExitStack() as stack:
        ballast.spend(data_dir)
        ballast_parts.keep_retired(old)
        if user == "a reader":
            stack.enter_context(open(old, "rb"))
        elif user == "a backup":
            os.link(old, f"{data_dir}/backup.log")
        inode = os.stat(old).st_ino
        os.unlink(old)
        stack.callback(os.close, fd := ballast_parts.create_compacted(f"{data_dir}/log/new.tmp", MIB))
        assert os.pwrite(fd, b"y" * MIB, 0) == MIB
        ballast_parts.free_rest(fd, MIB)
        assert (os.fstat(fd).st_size, os.fstat(fd).st_ino == inode) == (MIB, user == "nobody")


def test_root_leaves_no_temporary_file_that_the_node_could_not_replace(disk):
    (disk / "node" / "hard-state").touch()
    incarnation.begin(str(disk / "node"), incarnation.COPIED)
    fill_as_root(disk)
    assert incarnation.trust(str(disk / "node"))
    assert sorted(os.listdir(disk / "node")) == ["hard-state", "life"]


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


@pytest.mark.process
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


@pytest.mark.process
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


@pytest.mark.process
@pytest.mark.deep
def test_without_free_inodes_the_node_restarts_and_health_reports_the_shortage(node, disk):
    use_up_inodes(disk)
    assert "The node is ready." in restart(disk).stdout
    wait_for("the problem", lambda: "hardly any inodes" in node.get("/team/health").text)


@pytest.mark.process
@pytest.mark.deep
@pytest.mark.parametrize("flags", [[], ["--now"]])
def test_restart_leaves_a_node_running_whose_file_system_has_become_read_only(node, disk, flags):
    # A remount is refused while files are open for writing.
    subprocess.run(["mount", "-o", "bind,ro", disk / "node", disk / "node"], check=True)
    done = restart(disk, *flags)
    subprocess.run(["umount", "-l", disk / "node"], check=True)
    assert (done.returncode, "would not start again" in done.stdout) == (1, True), done.stdout
    assert node.running()
