"""Search on real nodes: a killed leader, compaction, a lost disk, a restored copy, and the released program."""

from __future__ import annotations

import contextlib
import shutil
from pathlib import Path

from raftchat._log import TERMS_SUFFIX
from tests.nodes.edited_room import SMALL, files_with
from tests.support.nodes.cluster import Cluster, Node, command
from tests.support.nodes.people import account, asked
from tests.support.waiting import wait_for


def found(node: Node, query: str, token: str = "") -> list[int]:
    return [row["Post"]["ID"] for row in asked(node, "GET", f"/search?q={query}", token).raise_for_status().json()]


def fill(node: Node, segments: int) -> None:
    for _ in range(18 * segments):
        asked(node, "POST", "/rooms/filler", body={"User": "guest", "Message": "hay " * 7500}).raise_for_status()


def holders(node: Node, word: bytes) -> list[str] | None:
    """The files with that word. None: one has vanished meanwhile."""
    with contextlib.suppress(FileNotFoundError):
        return [name for name, _ in files_with(node.data_dir, [word])]
    return None


def wait_indexed(node: Node, word: bytes) -> None:
    wait_for("a term index", lambda: any(name.endswith(TERMS_SUFFIX) for name in holders(node, word) or ()), 60, 0.2)


def test_every_node_finds_the_same_and_forgets_the_same(tmp_path: Path) -> None:
    with Cluster(3, *SMALL) as cluster, Cluster(1, *SMALL) as restored:
        leader = cluster.start().leader()
        first, second = (node for node in cluster if node is not leader)
        zoe = account(first, "zoe")
        asked(first, "PUT", "/rooms/vault", zoe, {"Private": True}).raise_for_status()
        ids: list[int] = []
        for room, word in (("hall", "kept"), ("hall", "xylophone"), ("hall", "quagmire"), ("vault", "private")):
            ids.insert(0, asked(first, "POST", f"/rooms/{room}", zoe, {"Message": f"needle {word}"}).json()["ID"])
            assert [found(node, "needle", zoe) for node in cluster] == [ids] * 3, "at once"
        private, edited, deleted, kept = ids
        fill(first, 1)
        for node in cluster:
            wait_indexed(node, b"xylophone")

        def check(node: Node) -> None:
            results = [found(node, word) for word in ("needle", "fixed", "xylo*", "quagmire")]
            assert results == [[edited, kept], [edited], [], []]

        leader.kill()
        assert found(first, "needle", zoe) == ids
        asked(first, "DELETE", f"/rooms/hall/messages/{deleted}", zoe).raise_for_status()
        asked(first, "PATCH", f"/rooms/hall/messages/{edited}", zoe, {"Message": "needle fixed"}).raise_for_status()
        check(second)
        command("backup", tmp_path / "backup", "--data-dir", first.data_dir)
        fill(first, 4)
        for node in (first, second):
            wait_for("erasure", lambda n=node: holders(n, b"xylophone") == holders(n, b"quagmire") == [], 90, 0.3)

        shutil.rmtree(leader.data_dir)  # The others have compacted, so it gets a snapshot.
        leader.start()
        command("restore", tmp_path / "backup", "--data-dir", restored[1].data_dir, "--cluster", restored.peers[0])
        for node in (*restored.start(), *cluster):
            wait_indexed(node, b"kept")
            check(node)
        assert found(leader, "private", zoe) == [private]
        assert second.stop() == 0
        command("verify", second.data_dir)
