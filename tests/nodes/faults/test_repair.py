"""Bits flip under real nodes, and the cluster repairs itself: no command is given, and no wrong byte is served."""

from __future__ import annotations

import contextlib
import shutil
import socket
import time
from functools import partial
from pathlib import Path
from random import Random

import httpx2
import pytest

from bench import history
from raftchat.backup.verify import verify
from raftchat.datadir import snapshot
from tests.nodes.edited_room import Chat, files_with
from tests.nodes.faults.repairing import PADDING, SMALL, assert_healthy, fill, read_until_repaired, with_tables
from tests.support.certificates import Authority
from tests.support.nodes import aged
from tests.support.nodes.cluster import Node, command, new_key, raft_chat, tell_the_same, with_limits
from tests.support.nodes.people import account, asked
from tests.support.nodes.rot import flip, live_segments, spoil_table, spoil_text, tables
from tests.support.nodes.starts import run_command
from tests.support.waiting import wait_for

pytestmark = pytest.mark.timeout(200)

ROUNDS = 20
HEADER_OFFSETS = {"a version": 0, "a magic": 3, "a sequence": 20}


def test_an_old_message_on_the_leader_is_repaired_in_place_when_it_is_read(new_cluster, tmp_path):
    cluster = new_cluster(3, *SMALL, "--cluster-key-file", new_key(tmp_path)).start()
    fill(cluster)
    leader = cluster.leader()
    expected, processes = leader.history("general"), leader.processes()
    spoil_text(leader, "<7> ")
    assert leader.get("/search", q="7").status_code in (200, 503)
    read_until_repaired(leader, "general", expected)
    assert len(leader.get("/search", q="7").json()) == 1
    wait_for("it is counted", lambda: leader.metrics()["raftchat_repairs_total"] == 1)
    assert len(PADDING) < leader.metrics()["raftchat_repair_bytes_total"] < 2 * len(PADDING)
    assert leader.processes() == processes
    assert_healthy(cluster)


@pytest.mark.sampled(2, group="repairs")
def test_a_compacted_segment_is_rewritten_and_removed_text_does_not_return(new_cluster):
    """Only the damaged node has compacted, so the others send it the text that it has erased."""
    cluster = new_cluster(3, *SMALL)
    node, usual = cluster[2], cluster[2].command
    token = account(cluster.start()[1], "ann")
    _, secret, _ = (
        asked(node, "POST", "/rooms/talk", token, {"Message": text}).json()["ID"] for text in ("<a>", "<secret>", "<b>")
    )
    assert asked(node, "DELETE", f"/rooms/talk/messages/{secret}", token).is_success
    expected = node.history("talk")
    assert node.stop() == 0
    node.command = [*usual, "--delete-grace", "0s"]
    with_limits(node, roll_interval_ms=100, compaction_turn_ms=2)
    node.start()
    wait_for("it is compacted", lambda: "Compacted segments" in node.said(), 60)
    assert node.stop() == 0
    path = live_segments(node)[0]
    start, stop = (path.read_bytes().index(text) for text in (b"<a>", b"<b>"))
    with path.open("r+b") as file:
        file.seek(start)
        file.write(bytes(stop + 1 - start))
    node.command = usual
    node.start()
    read_until_repaired(node, "talk", expected)
    wait_for("the damaged file is gone", lambda: not path.exists())
    assert b"<secret>" not in live_segments(node)[0].read_bytes()
    assert_healthy(cluster)
    assert not files_with(node.data_dir, [b"<secret>"])


@pytest.mark.sampled(2, group="repairs")
def test_a_plain_segment_whose_entries_the_others_have_compacted_is_rewritten(new_cluster):
    cluster = new_cluster(3, *SMALL)
    node, *others = cluster
    for other in others:
        other.command = [*other.command, "--delete-grace", "0s"]
        with_limits(other, roll_interval_ms=100, compaction_turn_ms=2)
    cluster.start()[1].must_post("kept", "<kept>")
    fill(cluster)
    assert asked(node, "DELETE", "/rooms/general").is_success
    for other in others:
        wait_for("compaction", lambda other=other: other.get("/raft").json()["FirstIndex"] > 300, 60)
    expected = node.history("kept")
    path = spoil_text(node, "<kept>")
    assert path.name.count("-") == 1
    read_until_repaired(node, "kept", expected)
    wait_for("the damaged file is gone", lambda: not path.exists())
    assert_healthy(cluster)


def wait_for_another_table(node: Node) -> None:
    wait_for("the repair", lambda: asked(node, "GET", "/rooms/talk") and "Replacing the snapshots" in node.said(), 60)


def test_a_follower_with_a_damaged_table_takes_the_table_of_another(new_cluster):
    cluster = new_cluster(3, *SMALL)
    manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    manager.bind(str(cluster.directory / "notify"))
    for node in cluster:
        node.environment["NOTIFY_SOCKET"] = manager.getsockname()
    token, number = with_tables(cluster)
    leader, follower = cluster.leader(), cluster.followers()[0]
    segments = {path: path.stat().st_ino for path in live_segments(follower)}
    spoil_table(follower)
    assert asked(leader, "PUT", f"/rooms/talk/messages/{number}/reactions/🎉", token).is_success
    wait_for_another_table(follower)
    read_until_repaired(follower, "talk", leader.history("talk"))
    with manager:
        manager.settimeout(60)
        assert {manager.recv(1000).split()[0] for _ in range(4)} == {b"READY=1"}, "systemd would kill a stopping node"
    assert segments == {path: path.stat().st_ino for path in segments}
    command("restore", follower.data_dir, "--data-dir", cluster.directory / "restored")
    assert_healthy(cluster)


MEETS_DAMAGE = """
from pathlib import Path
from raftchat._log import CorruptLog
from raftchat.server.server import WorkerServer

def tick(server):
    for path in Path(__file__).parent.glob("*.table"):
        path.unlink()
        raise CorruptLog(str(path), 0, "planted damage")

WorkerServer.tick = tick
"""
"""Ends a worker at each table file beside this module. No repair finds the file, as when a merge has replaced it."""


@pytest.mark.deep
def test_after_a_repair_that_found_nothing_only_the_same_table_file_ends_the_node(new_cluster, tmp_path):
    (tmp_path / "sitecustomize.py").write_text(MEETS_DAMAGE)
    cluster = new_cluster(3)
    node = cluster[1]
    node.environment["PYTHONPATH"] = str(tmp_path)
    cluster.start()

    def is_back_or_has_ended(restarts):
        return not node.running() or node.output.read_text().count("is ready on") > restarts

    for restarts, (name, survives) in enumerate([("a.table", True), ("b.table", True), ("b.table", False)], 1):
        (tmp_path / name).touch()
        wait_for("a restart or the end", partial(is_back_or_has_ended, restarts), 90)
        assert node.running() == survives, f"damage {restarts}: {node.tail()}"
    assert node.process.returncode == 4


@pytest.mark.sampled(2, group="repairs")
def test_two_damaged_tables_and_a_deleted_account(new_cluster):
    cluster = new_cluster(3, *SMALL)
    with_tables(cluster)
    leader, (follower, intact) = cluster.leader(), cluster.followers()
    for node in (leader, follower):
        spoil_table(node)
    assert asked(intact, "DELETE", "/users/ann").status_code in (200, 204, 404)
    expected = asked(intact, "GET", "/rooms/talk").json()
    for node in (leader, follower):
        wait_for_another_table(node)
        read_until_repaired(node, "talk", expected)
    assert_healthy(cluster)


@pytest.mark.sampled(2, group="repairs")
def test_a_new_disk_recovers_although_both_other_nodes_have_a_damaged_segment(new_cluster):
    cluster = new_cluster(3, "--segment-size", "1MiB")
    ends_ms = int(time.time() * 1000)
    for node in cluster:
        history.make(
            node.data_dir, messages=30_000, rooms=20, size_bytes=130, urls=cluster.peers, node_id=node.id,
            ends_ms=ends_ms, segment_size_bytes=2**20,
        )  # fmt: skip
    for node in cluster.start():
        wait_for("a snapshot", lambda node=node: node.get("/raft").json()["Store"]["SnapshotIndex"], 60)
    replaced = cluster.followers()[0]
    assert replaced.stop() == 0
    shutil.rmtree(replaced.data_dir)
    for node, offset in zip((node for node in cluster if node is not replaced), (400_000, 500_000), strict=True):
        flip(live_segments(node)[1], offset)
    replaced.start()
    replaced.wait_ready(120)

    def serves_all(node: Node) -> bool:
        """The member that was never asked for its snapshot meets its damage only now."""
        with contextlib.suppress(AssertionError):
            return all(node.history(history.room_name(number)) for number in range(20))
        return False

    for node in cluster:
        wait_for("it is repaired", partial(serves_all, node), 60)
    assert_healthy(cluster)


@pytest.mark.sampled(2, group="repairs")
@pytest.mark.parametrize("security", ["key", pytest.param("TLS", marks=pytest.mark.deep)])
def test_members_that_all_cannot_start_repair_each_other(new_cluster, tmp_path, security):
    """Each has another entry of its active segment damaged, and they come up one by one, as after a power cut."""
    if security == "key":
        cluster = new_cluster(3, "--cluster-key-file", new_key(tmp_path)).start()
    else:
        cluster = new_cluster(3, *Authority(tmp_path).issue().peer_flags, scheme="https").start()
    for number in range(5):
        cluster[1].must_post("general", f"<{number}>")
    tell_the_same(cluster.nodes)
    for node in cluster:
        assert node.stop() == 0
        spoil_text(node, f"<{node.id}>")
    lives = [(node.data_dir / "life").read_bytes() for node in cluster]
    cluster[1].start()
    wait_for("it waits", lambda: "Cannot repair this node yet" in cluster[1].said())
    assert asked(cluster[1], "GET", "/livez").status_code == 200
    for node in cluster.nodes[1:]:
        node.start()
    for node in cluster:
        node.wait_ready()
    assert [(node.data_dir / "life").read_bytes() for node in cluster] == lives, "they have forgotten nothing"
    assert_healthy(cluster)


@pytest.mark.sampled(2, group="repairs")
@pytest.mark.parametrize(
    "lost",
    [
        "entries that the others have compacted",
        "the active segment's header",
        *(pytest.param(each, marks=pytest.mark.deep) for each in (*HEADER_OFFSETS, "the oldest segment")),
    ],
)
def test_a_log_that_cannot_be_filled_is_replaced_by_a_snapshot(new_cluster, lost):
    cluster = new_cluster(3, *SMALL, "--delete-grace", "0s")
    for node in cluster:
        with_limits(node, roll_interval_ms=100, compaction_turn_ms=2)
    fill(cluster.start())
    cluster[1].must_post("kept", "<kept>")
    cluster[1].must_post("kept", "<next>")
    tell_the_same(cluster.nodes)
    node, *others = cluster
    assert node.stop() == 0
    life = (node.data_dir / "life").read_bytes()
    if lost in HEADER_OFFSETS:
        flip(live_segments(node)[1], HEADER_OFFSETS[lost])
    elif lost == "the oldest segment":
        live_segments(node)[0].unlink()
    elif lost == "the active segment's header":
        flip(live_segments(node)[-1], 20)
    else:
        spoil_text(node, "<kept>")
        assert asked(others[0], "DELETE", "/rooms/general").is_success
        for other in others:
            wait_for("compaction", lambda other=other: other.get("/raft").json()["FirstIndex"] > 306, 60)
    node.start()
    node.wait_ready()
    assert "Receiving a snapshot" in node.said()
    has_recovered = (node.data_dir / "life").read_bytes() != life
    assert has_recovered == (lost == "the active segment's header")
    assert_healthy(cluster)


@pytest.mark.sampled(2, group="repairs")
def test_a_node_that_still_serves_is_not_restarted_while_the_cluster_needs_it(new_cluster):
    cluster = new_cluster(3, *SMALL)
    with_tables(cluster, scrub_period_ms=2000)
    node, away = cluster.followers()
    assert away.stop() == 0
    wait_for("it knows", lambda: not node.get("/raft").json()["Members"][away.id - 1]["Connected"])
    # A node that needs a damaged page to apply an entry cannot go on, and restarts at once.
    wait_for("all is applied", lambda: node.get("/raft").json()["Store"]["Lag"] == 0)
    processes = node.processes()
    spoil_table(node)
    wait_for("it waits", lambda: "the other voters are no majority" in node.said())
    assert node.ready()
    assert (node.processes(), node.metrics()["raftchat_store_damaged_files"] > 0) == (processes, True)
    away.start()
    wait_for("the repair", lambda: "Replacing the snapshots and the table" in node.said(), 60)
    away.wait_ready()
    assert_healthy(cluster)


def test_a_node_that_nobody_can_help_ends_with_file_and_offset(new_cluster):
    cluster = new_cluster(2).start()
    for number in range(5):
        cluster[1].must_post("general", f"<{number}>")
    for node in cluster:
        assert node.stop() == 0
    node = cluster[1]
    path = spoil_text(node, "<2>")
    with_limits(node, repair_patience_ms=500)
    node.start()
    assert node.process.wait(60) == 4
    assert f"{path}, byte " in node.tail(1)
    assert node.said().count("Restarting the node's processes for a repair") == 1


def test_what_a_backup_or_verify_finds_is_repaired(new_cluster, tmp_path):
    cluster = new_cluster(3, *SMALL).start()
    fill(cluster)
    node = cluster[1]
    backup = ["backup", tmp_path, "--keep", "7", "--data-dir", node.data_dir]
    for number, arguments in enumerate((backup, ["verify", node.data_dir]), 1):
        spoil_text(node, "<7> ")
        assert run_command([*raft_chat(), *arguments]).returncode == 4
        wait_for("the repair", lambda number=number: node.metrics()["raftchat_repairs_total"] == number)
        command(*arguments)


@pytest.mark.sampled(2, group="repairs")
def test_the_scrub_finds_what_nobody_reads(new_cluster):
    cluster = new_cluster(3, *SMALL)
    node = cluster[3]
    with_limits(node, scrub_period_ms=2000)
    token = account(cluster.start()[1], "ann")
    upload = httpx2.post(
        f"{node.url}/files?name=a.txt", content=b"<upload>", headers={"Authorization": f"Bearer {token}"}
    )
    assert upload.status_code == 201, upload.text
    fill(cluster)
    (stored,) = (path for path in (node.data_dir / "files").iterdir() if path.is_file())
    newest = Path(snapshot.paths(str(node.data_dir / "snapshots"))[0])
    index = live_segments(node)[1].with_suffix(".idx")
    wait_for("the index", index.exists)
    intact_index = index.read_bytes()
    spoil_text(node, "<7> ")
    for path, offset in ((stored, 0), (newest, 200), (index, len(intact_index) - 4)):
        flip(path, offset)
    wait_for("segment and snapshot", lambda: node.metrics()["raftchat_repairs_total"] == 2, 60)
    wait_for("the index", lambda: index.read_bytes() == intact_index, 60)
    wait_for("the damaged snapshot is gone", lambda: not newest.exists())
    wait_for("the upload", lambda: stored.exists() and stored.read_bytes() == b"<upload>", 60)
    assert_healthy(cluster)


@pytest.mark.deep
@pytest.mark.timeout(400)
def test_an_aged_cluster_repairs_an_imported_message_and_a_table(new_cluster):
    """The first node's identity and --cluster are from the time when it was alone."""
    cluster = aged.age(new_cluster(1))
    node, expected = cluster[1], cluster[2].history(aged.ROOM)
    spoil_text(node, aged.TEXTS[0])
    read_until_repaired(node, aged.ROOM, expected)
    assert node.stop() == 0
    for path in node.data_dir.glob("snapshots/*.table"):
        flip(path, 5000)
    node.set_option("--cluster", cluster.peers[0])
    node.start()
    node.wait_ready()
    assert "Installed the received snapshot" in node.said()
    assert node.history(aged.ROOM) == expected
    assert_healthy(cluster)


@pytest.mark.deep
@pytest.mark.timeout(900)
@pytest.mark.parametrize("seed", range(3))
def test_random_damage_under_edits_compaction_and_kills(new_cluster, figure, seed):
    """One node at a time is damaged, so an intact copy of everything remains."""
    random, cluster = Random(seed), new_cluster(3, *SMALL)
    for node in cluster:
        node.command = [*node.command, "--delete-grace", random.choice(["0s", "2s", "8s"])]
        with_limits(
            node, table_memory_max_bytes=0, roll_interval_ms=random.choice([500, 3000]), compaction_turn_ms=2,
            scrub_period_ms=2000,
        )  # fmt: skip
    chat = Chat(cluster.start(), "talk", "ann")

    def talk(steps: int) -> None:
        for _ in range(steps):
            which, dice, text = random.randrange(3), random.random(), f"{random.random()} {PADDING}"
            if dice < 0.5 or len(chat.said) < 5:
                chat.post(which, text)
            elif dice < 0.7:
                chat.edit(which, random.choice(list(chat.said)), text)
            else:
                chat.delete(which, random.choice(list(chat.said)))

    def is_intact(node: Node) -> bool:
        assert node.running(), node.tail()
        talk(2)
        return node.ready() and not verify(str(node.data_dir)).corrupt

    talk(150)
    for _ in range(ROUNDS):
        node = random.choice(cluster.nodes)
        is_killed = random.random() < 0.3
        if is_killed:
            node.kill()
            talk(random.choice([0, 60]))
        with contextlib.suppress(FileNotFoundError):  # The node has replaced the file.
            path = random.choice(random.choice([live_segments(node)] * 3 + [tables(node) or live_segments(node)]))
            # Neither a header, nor the last records, whose damage looks like a power failure.
            if (used_bytes := len(path.read_bytes().rstrip(b"\0")) - (0 if path.suffix == ".table" else 5000)) > 200:
                flip(path, random.randrange(200, used_bytes))
        if is_killed:
            node.start()
        talk(20)
        wait_for(f"node {node.id} is intact", partial(is_intact, node), 90, interval_s=0.3)
        chat.check()
    said = "".join(node.output.read_text() for node in cluster)
    kinds = "file is repaired", "file is replaced", "Repaired damaged entries", "Replacing the snap", "Receiving a snap"
    figure(", ".join(f"{kind}: {said.count(kind)}" for kind in kinds))
    assert sum(map(said.count, kinds[:-1])) > ROUNDS / 4
    assert_healthy(cluster)
