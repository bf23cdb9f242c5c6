"""A node with a flipped bit in a file repairs it, or refuses to start and names it. It never serves wrong data."""

from __future__ import annotations

import shutil
from collections.abc import Callable
from pathlib import Path

import httpx2

from tests.support.nodes.cluster import Cluster, command
from tests.support.nodes.rot import flip
from tests.support.waiting import wait_for


def test_a_node_heals_refuses_by_name_or_serves_what_is_whole(new_cluster: Callable[..., Cluster]) -> None:
    node = new_cluster(1, "--segment-size", "260KiB").start()[1]
    for number in range(90):
        node.must_post("general", f"{number} ".ljust(12_000, "m"))
        if number == 44:  # Segments that are sealed within a moment share one snapshot.
            wait_for("a first snapshot", lambda: any((node.data_dir / "snapshots").glob("*.snapshot")), 60)
    # The newest is to rot, and the one before it to be what the node begins from.
    wait_for("snapshots", lambda: len(list((node.data_dir / "snapshots").glob("*.snapshot"))) >= 2, 60)
    wait_for("indexes", lambda: len(list((node.data_dir / "log").glob("*[0-9].idx"))) > 2, 60)
    history = node.history("general")
    assert len(history) == 90
    assert node.stop() == 0
    untouched = node.directory / "untouched"
    shutil.copytree(node.data_dir, untouched)
    log = sorted((node.data_dir / "log").glob("*.log"))
    snapshot = sorted((node.data_dir / "snapshots").glob("*.snapshot"))[-1]

    def rot(path: Path, offset: int) -> None:
        shutil.rmtree(node.data_dir)
        shutil.copytree(untouched, node.data_dir)
        command("trust", node.data_dir)
        flip(path, offset, 3)
        node.start()

    # It heals.
    for path, offset in (
        (node.data_dir / "hard-state", 20),
        (log[0].with_suffix(".idx"), 70),
        (log[1].with_suffix(".idx"), log[1].with_suffix(".idx").stat().st_size - 4),
        (snapshot, 200),
    ):
        rot(path, offset)
        node.wait_ready()
        assert node.history("general") == history, path
        assert node.stop() == 0

    # It refuses.
    for path, offset in ((node.data_dir / "identity", 60), (log[-1], 200), (log[1], 20)):
        rot(path, offset)
        assert node.process is not None
        assert node.process.wait(60) == 4, path
        said = node.output.read_text().rpartition("--- start ")[2]
        assert str(path) in said
        assert "Traceback" not in said

    # A record in the middle of a sealed segment: it may end, or say that it cannot read, but what it serves is right.
    rot(log[1], 100_000)
    node.wait_ready()
    told = 0
    known = {message["ID"]: message for message in history}
    for id in known:
        try:
            answer = node.get("/rooms/general", around=id, limit=1)
        except httpx2.TransportError:
            answer = None
        if answer is None or answer.status_code != 200:
            told += 1
        else:
            assert answer.json() == [known[id]]
    assert 0 < told < len(history)
    assert str(log[1]) in node.output.read_text().rpartition("--- start ")[2]
