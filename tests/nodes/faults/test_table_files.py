"""Real nodes whose table is flushed and merged all the time: copies, transfers, damage and a full disk."""

from __future__ import annotations

import contextlib
import gc
import subprocess
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from random import Random

import httpx2
import pytest

from raftchat import _log
from raftchat.backup.copies import Copy
from raftchat.backup.directory_writer import NewCluster
from raftchat.backup.restore import restore
from raftchat.chat.accounts.account_commands import register
from raftchat.chat.apply import advance
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.conversation.commands import react
from raftchat.chat.state import ChatState
from raftchat.datadir import snapshot
from tests.support.nodes.cluster import Cluster, Node, command, raft_chat, with_limits
from tests.support.nodes.people import account, asked
from tests.support.nodes.small_disk import TEXT, fill_all, mounted
from tests.support.nodes.starts import run_command
from tests.support.rest import bearer
from tests.support.storage.data_dir import DataDir, new_segment_id
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.deep, pytest.mark.timeout(300)]

Shown = dict[int, tuple[str, bool]]
"""ID → text, and whether it has a reaction."""


def merging(cluster: Cluster, grace: str = "1s") -> Cluster:
    for node in cluster:
        node.command = [*node.command, "--segment-size", "260KiB", "--delete-grace", grace, "--workers", "1"]
        with_limits(node, table_memory_max_bytes=0, table_changes_max=20, roll_interval_ms=100)
    return cluster


class Talker:
    """One change at a time, so each copy must show the room as it was after one of them."""

    def __init__(self, node: Node) -> None:
        self.token = account(node, "ann")
        self.client = httpx2.Client(base_url=f"{node.url}/rooms", headers=bearer(self.token), timeout=30)
        self.history: list[Shown] = [{}]
        self._random = Random(37)

    def step(self) -> None:
        now, dice, text = dict(self.history[-1]), self._random.random(), f"text {len(self.history)}"
        number = self._random.choice(list(now)) if now else 0
        path = f"/talk/messages/{number}"
        if dice < 0.25 or not now:
            answer = self.client.post("/talk", json={"Message": text})
            now[answer.json()["ID"]] = text, False
        elif dice < 0.6:
            answer, now[number] = self.client.patch(path, json={"Message": text}), (text, now[number][1])
        elif dice < 0.92:
            text, reacted = now[number]
            answer = self.client.request("DELETE" if reacted else "PUT", f"{path}/reactions/👍")
            now[number] = text, not reacted
        else:
            answer = self.client.delete(path)
            del now[number]
        assert answer.is_success, answer.text
        self.history.append(now)

    def until(self, what: str, probe: Callable[[], object]) -> None:
        def after_some() -> object:
            for _ in range(5):
                self.step()
            return probe()

        wait_for(what, after_some, 120)

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        stop = threading.Event()
        with ThreadPoolExecutor(1) as pool:
            work = pool.submit(lambda: [self.step() for _ in iter(lambda: stop.wait(0.01), True)])
            try:
                yield
            finally:
                stop.set()
                work.result()


def shown(node: Node) -> Shown:
    messages = (one for one in node.history("talk") if not one.get("Deleted"))
    return {one["ID"]: (one["Message"], bool(one.get("Reactions"))) for one in messages}


def merges(node: Node) -> float:
    return node.metrics()["raftchat_table_merges_total"]


def is_compacted(node: Node) -> bool:
    return any((node.data_dir / "log").glob("00000001-*-0*.log")) or not any((node.data_dir / "log").glob("00000001-*"))


def named(node: Node) -> list[Path]:
    """The files of the newest snapshot."""
    directory = node.data_dir / "snapshots"
    return [directory / table.name for table in snapshot.tables_of(snapshot.paths(str(directory))[0])]


def restored(new_cluster: Callable[..., Cluster], source: Path, *flags: str) -> Shown:
    cluster = new_cluster(1, "--workers", "1")
    command("restore", source, "--data-dir", cluster[1].data_dir, "--cluster", cluster.peers[0], *flags)
    found = shown(cluster.start()[1])
    assert cluster[1].stop() == 0
    return found


def state_hash(node: Node, index: int) -> str:
    """Of a stopped node."""
    copy = Copy(str(node.data_dir))
    candidate = next(each for each in copy.candidates() if each.snapshot_index <= index)
    state = ChatState.decode(*snapshot.load_state(candidate.snapshot_path))
    assert state.table.runs
    if state.applied_index < index:
        with candidate.tail_reader(copy.log_directory) as reader:
            advance(state, reader, state.applied_index + 1, index)
    return state.state_hash()


def spoil(node: Node) -> None:
    """Each page but the header, in all files, in place: the node has them mapped."""
    for path in node.data_dir.glob("snapshots/*.table"):
        with contextlib.suppress(FileNotFoundError), path.open("r+b") as file:
            for offset in range(4096, path.stat().st_size, 4096):
                file.seek(offset + 4000)
                file.write(b"rot")


def test_copies_under_edits_and_reactions_are_restored(new_cluster: Callable[..., Cluster], tmp_path: Path) -> None:
    node = merging(new_cluster(1), "4s").start()[1]
    talker, bounds = Talker(node), {}
    talker.until("merges and compaction", lambda: merges(node) >= 2 and is_compacted(node))
    assert node.get("/raft").json()["Store"]["TableBytes"] == node.metrics()["raftchat_store_table_bytes"] > 0
    with talker.running():
        for source in (tmp_path / "cp", tmp_path / "backups/latest", tmp_path / "cp again"):
            first = len(talker.history) - 1
            if source.name == "latest":
                command("backup", source.parent, "--keep", "1", "--data-dir", node.data_dir)
            else:
                # Files that were obsolete before it began may vanish under it.
                subprocess.run(["cp", "-a", node.data_dir, source], capture_output=True)
            bounds[source] = slice(first, len(talker.history) + 1)
            command("verify", source)
        command("verify", node.data_dir)
        command("export", tmp_path / "export.jsonl", "--data-dir", node.data_dir)
    node.stop()
    for source, between in bounds.items():
        assert list(source.glob("snapshots/*.table"))
        assert restored(new_cluster, source) in talker.history[between], source


def test_a_member_with_a_damaged_table_repairs_it_while_the_others_merge_and_compact(
    new_cluster: Callable[..., Cluster],
) -> None:
    cluster = merging(new_cluster(3, "--election-timeout", "3s")).start()
    leader, member = cluster.leader(), cluster.followers()[0]
    talker = Talker(leader)
    talker.until("merges and compaction", lambda: all(merges(node) and is_compacted(node) for node in cluster))
    talker.until("its restart", lambda: "for a repair" in member.said() or spoil(member))
    talker.until("its repair", lambda: "Installed the received snapshot" in member.said() and member.ready())
    assert ".table, byte" in member.said()
    for node in cluster:
        assert shown(node) == talker.history[-1]
    index = leader.must_post("other", "last")
    for node in cluster:
        assert node.texts("other") == ["last"]
    for node in cluster:
        node.kill()
    assert len({state_hash(node, index) for node in cluster}) == 1
    command("verify", member.data_dir)


def test_a_single_node_refuses_damage_and_is_salvaged(new_cluster: Callable[..., Cluster]) -> None:
    node = merging(new_cluster(1)).start()[1]
    talker = Talker(node)
    talker.until("merges and compaction", lambda: merges(node) >= 2 and is_compacted(node))
    expected = talker.history[-1]
    wait_for(
        "the end of all upkeep",
        lambda: len(named(node)) == 1 and not node.metrics()["raftchat_store_retired_bytes"],
        60,
    )
    (lost,) = named(node)
    content = lost.read_bytes()
    lost.unlink()
    wait_for("the removed file is back", lambda: "The file is back" in node.tail(), 60)
    assert lost.read_bytes() == content
    assert node.stop() == 0

    node.start()
    node.wait_ready()
    workers = node.wait_processes().workers
    spoil(node)
    for path in ("/rooms/talk", f"/rooms/talk/messages/{min(expected)}", "/rooms/talk/pins"):
        answer = wait_for(
            path,
            lambda path=path: (
                (got := node.get(path, limit=7) if path == "/rooms/talk" else node.get(path)).is_error and got
            ),
            30,
        )
        assert (answer.status_code, answer.json()["code"]) == (503, "unreadable")
    assert node.processes().workers == workers
    assert "corrupt record" not in node.tail(1000)
    node.kill()

    node.start()
    assert node.process is not None
    assert node.process.wait(60) == 4
    assert ".table, byte" in node.tail(1)
    assert "raft-chat restore" in node.tail(1)
    checked = run_command([*raft_chat(), "verify", node.data_dir])
    assert (checked.returncode, ".table, byte 4096" in checked.stdout) == (4, True)
    found = restored(new_cluster, node.data_dir, "--up-to-fault")
    assert {number: text for number, (text, _) in found.items()} == {n: text for n, (text, _) in expected.items()}


def test_a_full_disk_is_emptied(new_cluster: Callable[..., Cluster]) -> None:
    cluster = merging(new_cluster(1), "1h")
    node = cluster[1]
    with mounted(node.data_dir):
        try:
            cluster.start()
            talker = Talker(node)
            for _ in range(300):
                talker.step()
            fill_all(cluster, [node.data_dir])
            assert named(node)
            assert shown(node) == talker.history[-1]
            assert asked(node, "DELETE", "/rooms/general", talker.token).is_success
            wait_for("posts again", lambda: node.post("after", TEXT).status_code == 201, 60, 0.5)
            before = merges(node)
            talker.until("merges again", lambda: merges(node) > before)
            assert shown(node) == talker.history[-1]
            command("verify", node.data_dir)
        finally:
            node.kill()


def test_a_disk_that_the_table_has_filled_is_emptied(new_cluster: Callable[..., Cluster], tmp_path: Path) -> None:
    """The removed room has few and short messages, but 2 MiB of reactions."""
    made = DataDir(tmp_path / "made", segment_size_bytes=16 << 20)
    made.log.append(_log.pack(*raise_level(3)), made.term, 1)
    accounts = [made.log.append(_log.pack(*register(f"u{n}", "x")), made.term, 1)[0] for n in range(50)]
    made.post("liked", 2500, size=1)
    for number in made.posts["liked"]:
        records = (_log.pack(*react(b"liked", number, each, "👍")) for each in accounts)
        made.log.append(b"".join(records), made.term, made.log.last_time_ms)
    made.sync()
    made.close()
    cluster = merging(new_cluster(1), "1h")
    node = cluster[1]
    with mounted(node.data_dir, 6 << 20):
        try:
            new = NewCluster(1, cluster.peers, lambda old: old + 1, new_segment_id, 260 << 10)
            restore(str(made.path), str(node.data_dir), new)
            gc.collect()  # Otherwise this process keeps the table mapped, and its space on the disk.
            cluster.start()
            assert named(node)[0].stat().st_size > 3 << 19
            fill_all(cluster, [node.data_dir])
            kept = len(node.history("general"))
            assert asked(node, "DELETE", "/rooms/liked").is_success
            for _ in range(15):
                wait_for("a post", lambda: node.post("after", TEXT).status_code == 201, 60, 0.2)
            assert node.metrics()["raftchat_store_table_bytes"] < 100_000
            assert len(node.history("general")) == kept
        finally:
            node.kill()
