"""The disk under real nodes cannot read some sectors. They repair that, forget nothing, and tell the administrator."""

from __future__ import annotations

import contextlib
import shutil
from collections.abc import Iterator
from pathlib import Path

import httpx2
import pytest

from raftchat.backup.verify import verify
from raftchat.datadir import snapshot
from tests.nodes.faults.repairing import PADDING, SMALL, assert_healthy, fill, read_until_repaired, with_tables
from tests.support.nodes.administrator import QUICK, Admin
from tests.support.nodes.bad_disk import BadDisk, mounted
from tests.support.nodes.cluster import Cluster, Node, command, raft_chat, tell_the_same, with_limits
from tests.support.nodes.people import asked, token_of
from tests.support.nodes.posting import post_all
from tests.support.nodes.rot import live_segments, tables
from tests.support.nodes.starts import run_command
from tests.support.waiting import wait_for

pytestmark = pytest.mark.timeout(200)

RESTART = "Restarting the node's processes for a repair"


@pytest.fixture
def disk(tmp_path_factory: pytest.TempPathFactory) -> Iterator[BadDisk]:
    """Tests name it before `new_cluster`, so that it outlives their nodes."""
    with mounted(tmp_path_factory.mktemp("disk")) as disk:
        yield disk


def place_of(node: Node, text: str) -> tuple[Path, int]:
    path = next(path for path in live_segments(node) if text.encode() in path.read_bytes())
    return path, path.read_bytes().index(text.encode())


def keep_blocks(disk: BadDisk, *paths: Path) -> None:
    """Link files as a backup does. Otherwise chance decides which new file gets their bad blocks."""
    for path in paths:
        (disk.directory / path.name).hardlink_to(path)


def start_filled(cluster: Cluster, **limits: int) -> Admin:
    """Start the cluster with quick checks of its health, seal two segments, and return its administrator."""
    for node in cluster:
        with_limits(node, **QUICK | limits)
    fill(cluster.start())
    return Admin(cluster)


def run(*arguments: object) -> tuple[int, str]:
    done = run_command([*raft_chat(), *map(str, arguments)])
    assert "Traceback" not in done.stderr
    return done.returncode, done.stdout + done.stderr


def wait_until_whole(node: Node) -> None:
    def is_whole() -> bool:
        assert node.running(), node.tail()
        report = verify(str(node.data_dir))
        return not (report.corrupt or report.unreadable) and node.ready()

    wait_for(f"node {node.id} is whole", is_whole, 40, interval_s=0.3)
    wait_for("the failure is noted", (node.data_dir / "failing-disk").exists)


@pytest.mark.sampled(2, group="repairs")
def test_leader_repairs_an_old_segment_and_warns_until_its_disk_is_replaced(disk, new_cluster):
    cluster = new_cluster(3, *SMALL, within=disk.directory)
    admin = start_filled(cluster)
    node = cluster[admin.ask("GET", "/raft")["Leader"]]
    admin.node = next(each for each in cluster if each is not node)
    expected, processes = node.history("general"), node.processes()
    path, offset = place_of(node, "<60> ")
    keep_blocks(disk, path)
    disk.spoil(path, offset, 3)
    assert node.get("/search", q="60").status_code in (200, 503)
    assert asked(node, "POST", "/rooms/other", admin.token, {"Message": "meanwhile"}).status_code == 201
    read_until_repaired(node, "general", expected)
    wait_until_whole(node)
    assert len(node.get("/search", q="60").json()) == 1
    assert node.processes() == processes
    problem = admin.is_told("disk_failing", f"node {node.id} is failing: it could not read log/{path.name}")
    assert "start it with an empty directory on a new disk" in problem["Remedy"]

    assert node.stop() == 0
    node.start()
    node.wait_ready()
    admin.problem("disk_failing")

    assert node.stop() == 0
    shutil.rmtree(node.data_dir)
    node.start()
    admin.is_told_of_the_end("is failing")
    assert not admin.told(f"Node {node.id} has 1 damaged file")
    wait_for("health", lambda: not admin.health()["Problems"])
    assert node.history("general") == expected


@pytest.mark.deep
def test_scrub_finds_bad_sectors_in_each_kind_of_file(disk, new_cluster):
    cluster = new_cluster(3, *SMALL, within=disk.directory)
    digest = start_filled(cluster, scrub_period_ms=2000).post_file()
    node = cluster[1]
    first, second, *_ = live_segments(node)
    newest = Path(snapshot.paths(str(node.data_dir / "snapshots"))[0])
    small = [second.with_suffix(".idx"), second.with_suffix(".terms.idx"), newest, node.data_dir / "files" / digest]
    wait_for("the files", lambda: all(path.exists() and path.stat().st_size for path in small))
    keep_blocks(disk, first, *small)
    disk.spoil(first, 100_000)
    for path in small:
        disk.spoil(path, 0)
    for path in (first, *small):
        wait_for(f"{path.name} is replaced", lambda path=path: (disk.directory / path.name).stat().st_nlink == 1, 60)
    wait_until_whole(node)
    assert RESTART not in node.said()


@pytest.mark.deep
def test_bad_sectors_that_a_backup_or_verify_meets_are_repaired(disk, new_cluster, tmp_path):
    cluster = new_cluster(3, *SMALL, within=disk.directory).start()
    fill(cluster)
    fill(cluster, 300)
    node = cluster.followers()[0]
    backups = [["backup", folder / "backups", "--keep", "7", "--data-dir"] for folder in (disk.directory, tmp_path)]
    for path, arguments in zip(live_segments(node), [*backups, ["verify"]], strict=False):
        keep_blocks(disk, path)
        disk.spoil(path, 8192)
        code, said = run(*arguments, node.data_dir)
        assert (code, path.name in said) == (3, True), said
        wait_until_whole(node)
        command(*arguments, node.data_dir)


@pytest.mark.deep
@pytest.mark.parametrize("is_empty", [False, True])
def test_follower_catches_up_from_a_leader_with_a_bad_sector(disk, new_cluster, is_empty):
    cluster = new_cluster(3, *SMALL, within=disk.directory).start()
    cluster[3].stop()
    post_all(cluster[1], [("general", "tester", f"<{number}> {PADDING}") for number in range(300)])
    leader = cluster[cluster[1].get("/raft").json()["Leader"]]
    expected = leader.history("general")
    if is_empty:
        shutil.rmtree(cluster[3].data_dir)
        for node in (cluster[1], cluster[2]):  # After a start, old segments are mapped read-only.
            node.stop()
            node.start()
            node.wait_ready()
        leader = cluster[cluster[1].get("/raft").json()["Leader"]]
    path, offset = place_of(leader, "<60> ")
    keep_blocks(disk, path)
    disk.spoil(path, offset, 3)
    cluster[3].start()
    read_until_repaired(cluster[3], "general", expected)
    wait_until_whole(leader)
    assert leader.said().count(RESTART) <= 1
    assert_healthy(cluster)


@pytest.mark.deep
def test_upload_that_cannot_be_read_for_another_member_is_repaired(disk, new_cluster):
    cluster = new_cluster(3, *SMALL, within=disk.directory)
    admin = Admin(cluster)
    path = cluster[1].data_dir / "files" / admin.post_file()
    assert admin.run("status", "--wait").returncode == 0
    assert admin.run("member", "transfer", 2).returncode == 0, "files are fetched from a follower first"
    assert cluster[3].stop() == 0
    shutil.rmtree(cluster[3].data_dir)
    keep_blocks(disk, path)
    disk.spoil(path, 0)
    cluster[3].start()
    wait_until_whole(cluster[1])


@pytest.mark.deep
@pytest.mark.parametrize("is_running", [False, True])
@pytest.mark.parametrize("what", ["table", "header", "index", "snapshots", "active segment", "hard state"])
def test_node_repairs_a_file_that_it_cannot_run_without(disk, new_cluster, what, is_running):
    cluster = new_cluster(3, *SMALL, within=disk.directory)
    with_tables(cluster)
    post_all(cluster[1], [(f"room-{number % 200}", "tester", "short") for number in range(400)])
    fill(cluster, 600)
    node = cluster.followers()[0]
    while len(live_segments(node)[-1].read_bytes().rstrip(b"\0")) < 30_000:
        node.must_post("general", PADDING)
    expected, life = node.history("general"), (node.data_dir / "life").read_bytes()
    if not is_running:
        assert node.stop() == 0
    paths, offset = {
        "table": (tables(node), 4096),
        "header": (live_segments(node)[1:2], 0),
        "index": ([max(node.data_dir.glob("log/*[0-9].idx"), key=lambda path: path.stat().st_size)], 4096),
        "snapshots": (list(node.data_dir.glob("snapshots/*.snapshot")), 0),
        "active segment": (live_segments(node)[-1:], 8192),
        "hard state": ([node.data_dir / "hard-state"], 4096),
    }[what]
    keep_blocks(disk, *paths)
    for path in paths:
        disk.spoil(path, offset, heals=what == "hard state")
    if not is_running:
        node.start()
        node.wait_ready()
    read_until_repaired(node, "general", expected)
    if what == "hard state":
        cluster.leader().stop()  # A new term is written to both slots.
        next(each for each in cluster if not each.running()).start()
    run("verify", node.data_dir)
    wait_until_whole(node)
    assert node.said().count(RESTART) <= 1
    assert (node.data_dir / "life").read_bytes() == life, "it has forgotten nothing"
    assert_healthy(cluster)


@pytest.mark.sampled(2, group="repairs")
def test_unreadable_log_tail_is_dropped_only_once_enough_voters_run(disk, new_cluster):
    cluster = new_cluster(3, *SMALL, within=disk.directory).start()
    node, away = cluster.followers()
    hard_state = node.data_dir / "hard-state"
    before = hard_state.read_bytes()
    for number in range(10):
        cluster[1].must_post("general", f"{PADDING} <{number}>")
    tell_the_same(cluster.nodes)
    expected, life = node.history("general"), (node.data_dir / "life").read_bytes()
    node.kill()
    away.kill()
    hard_state.write_bytes(before)  # The commit hint is not flushed, so nothing proves that these posts were here.
    path, offset = place_of(node, "<9>")
    keep_blocks(disk, path)
    disk.spoil(path, offset, 2)
    node.start()
    wait_for("it waits", lambda: "too few other voters run" in node.said())
    assert path.samefile(disk.directory / path.name)
    away.start()
    read_until_repaired(node, "general", expected)
    assert (node.data_dir / "life").read_bytes() != life, "it has recovered before it votes"
    assert_healthy(cluster)


@pytest.mark.sampled(2, group="repairs")
def test_append_into_a_bad_sector_loses_no_acknowledged_post(disk, new_cluster):
    cluster = new_cluster(3, *SMALL, within=disk.directory).start()
    node = cluster.leader()
    posted = {node.must_post("general", "first")}
    path = live_segments(node)[-1]
    keep_blocks(disk, path)
    disk.spoil(path, 16384)
    while len(posted) < 20:
        assert node.running(), node.tail()
        with contextlib.suppress(httpx2.TransportError, KeyError):
            posted.add(node.post("general", PADDING).json()["ID"])
    wait_until_whole(node)
    assert node.said().count(RESTART) == 1
    assert posted <= {message["ID"] for message in node.history("general")}
    assert_healthy(cluster)


@pytest.mark.sampled(2, group="repairs")
def test_single_node_serves_the_rest_and_keeps_a_file_whose_error_passes(disk, new_cluster, tmp_path):
    cluster = new_cluster(1, *SMALL, within=disk.directory)
    admin, node = start_filled(cluster, unreadable_retry_ms=1000), cluster[1]
    expected, processes = node.history("general"), node.processes()
    path, offset = place_of(node, "<60> ")
    disk.spoil(path, offset)
    assert node.get("/rooms/general", limit=1000).status_code == 503
    node.must_post("other", "meanwhile")
    remedy = admin.is_told("disk_failing", "is failing")["Remedy"]
    assert f"`raft-chat restore OLD --data-dir NEW --cluster {cluster.peers[0]}`" in remedy
    wait_for("the reason", lambda: "there is no other member" in admin.problem("disk_failing")["Detail"])
    assert [problem["Code"] for problem in admin.health()["Problems"]] == ["damage", "disk_failing"]
    disk.recover()
    read_until_repaired(node, "general", expected)
    assert node.processes() == processes

    assert node.stop() == 0
    disk.spoil(path, offset)
    restore = ["restore", node.data_dir, "--data-dir", tmp_path / "new", "--cluster", cluster.peers[0]]
    for arguments, expected_code in (["verify", node.data_dir], 3), (restore, 4), ([*restore, "--up-to-fault"], 0):
        code, said = run(*arguments)
        assert (code, str(path) in said) == (expected_code, True), said
    node.command = [*node.command, "--data-dir", str(tmp_path / "new")]
    node.start()
    node.wait_ready()
    assert len(expected) - 3 <= len(node.history("general")) < len(expected)
    admin.token = token_of(node, "ada")
    assert "disk_failing" not in [problem["Code"] for problem in admin.health()["Problems"]]


def test_single_node_never_takes_a_bad_sector_for_the_end_of_its_log(disk, new_cluster, tmp_path):
    node = new_cluster(1, *SMALL, within=disk.directory).start()[1]
    before = (node.data_dir / "hard-state").read_bytes()
    for number in range(10):
        node.must_post("general", f"{PADDING} <{number}>")
    node.kill()
    (node.data_dir / "hard-state").write_bytes(before)
    path, offset = place_of(node, "<9>")
    disk.spoil(path, offset, 2)
    node.start()
    assert node.process.wait(60) == 4
    assert f"{path}: the disk cannot read it. This disk is failing" in node.tail(1)
    for arguments in (
        ["restore", node.data_dir, "--data-dir", tmp_path / "new"],
        ["backup", tmp_path / "copy", "--data-dir", node.data_dir],
    ):
        code, said = run(*arguments)
        assert (code, str(path) in said) == (4, True), said

    disk.recover()
    keep_blocks(disk, path)
    disk.spoil(path, 100_000)  # Behind the end, it holds nothing.
    with_limits(node, disk_failing_ms=1)
    node.start()
    wait_until_whole(node)
    assert len(node.history("general")) == 10
    assert "FailedRead" not in node.get("/raft").json()["Members"][0], "the warning ends by itself"


@pytest.mark.deep
def test_single_node_rewrites_a_segment_that_is_still_in_memory(disk, new_cluster):
    cluster = new_cluster(1, *SMALL, within=disk.directory)
    with_limits(node := cluster[1], scrub_period_ms=2000)
    fill(cluster.start())
    expected = node.history("general")
    path, offset = place_of(node, "<60> ")
    keep_blocks(disk, path)
    disk.spoil(path, offset, evicts=False)
    wait_for("the segment is replaced", lambda: not path.exists())
    assert node.history("general") == expected


@pytest.mark.deep
def test_commands_name_an_unreadable_table_and_upload(disk, new_cluster, tmp_path):
    cluster = new_cluster(1, *SMALL, within=disk.directory)
    with_tables(cluster)
    node = cluster[1]
    upload = node.data_dir / "files" / Admin(cluster).post_file()
    assert node.stop() == 0
    table = tables(node)[0]
    for path in (upload, table):
        disk.spoil(path, 0)
    restore = ["restore", node.data_dir, "--data-dir", tmp_path / "new"]
    for arguments, expected_code, named in (
        (["verify", node.data_dir], 3, [table, upload]),
        (["backup", tmp_path / "copy", "--data-dir", node.data_dir], 4, [table]),
        (restore, 4, [upload]),
        ([*restore, "--up-to-fault"], 0, [table, upload]),
    ):
        code, said = run(*arguments)
        assert (code, [path for path in named if str(path) in said]) == (expected_code, named), said
