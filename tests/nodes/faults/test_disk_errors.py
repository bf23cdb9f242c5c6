"""A failed fdatasync, injected by strace: the node exits, no longer counts its own disk, and recovers."""

from __future__ import annotations

import contextlib
import shutil
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

import httpx2
import pytest

from tests.support.nodes.cluster import Cluster, Node
from tests.support.plain import NO_TLS
from tests.support.waiting import wait_for

pytestmark = [
    pytest.mark.skipif(shutil.which("strace") is None, reason="strace is not installed"),
]


def break_fdatasync(node: Node, trace: Path, after: int) -> subprocess.Popen[bytes]:
    """From the `after`th fdatasync of each thread of the Raft process on, the disk says EIO after 0.3 s."""
    raft = node.wait_processes().raft
    assert raft is not None
    inject = ["-e", "trace=fdatasync", "-e", f"inject=fdatasync:error=EIO:delay_exit=300000:when={after}+"]
    tracer = subprocess.Popen(
        ["strace", "-f", "-ttt", "-o", str(trace), *inject, "-p", str(raft.pid)],
        stdin=subprocess.DEVNULL,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.PIPE,
    )
    assert tracer.stderr is not None
    said = tracer.stderr.readline().decode()  # "… attached", or why not
    if "attached" not in said:
        tracer.wait()
        pytest.skip(f"strace may not attach here: {said}")
    return tracer


def first_error(trace: Path) -> float:
    """When the first fdatasync that failed began: seconds since the epoch."""
    lines = [line.split() for line in trace.read_text().splitlines() if "EIO" in line]
    return float(lines[0][1])


@pytest.mark.parametrize(
    ("size", "down", "after"),
    [(1, 0, 4), (3, 1, 1)]
    + [pytest.param(*case, marks=pytest.mark.sampled(1)) for case in ((1, 0, 1), (3, 1, 4), (3, 0, 4))],
)
def test_a_failed_fdatasync_ends_the_node_unacknowledged(
    new_cluster: Callable[..., Cluster], tmp_path: Path, size: int, down: int, after: int
) -> None:
    """Two followers are a majority without the leader's disk. So one is `down` where that disk must decide."""
    cluster = new_cluster(size).start()
    leader = cluster.leader()
    acknowledged = [f"before {n}" for n in range(3)]
    for text in acknowledged:
        leader.must_post("general", text)
    stopped = cluster.followers()[:down]
    for node in stopped:
        node.stop()
    trace = tmp_path / "strace"
    tracer = break_fdatasync(leader, trace, after)
    posts: list[tuple[float, str]] = []
    try:
        with httpx2.Client(timeout=15, verify=NO_TLS) as client:
            deadline = time.monotonic() + 30
            while leader.running():
                assert time.monotonic() < deadline, "the node goes on with a disk that fails"
                began, text = time.time(), f"during {len(posts)}"
                with contextlib.suppress(httpx2.TransportError):
                    response = client.post(f"{leader.url}/rooms/general", json={"Message": text, "User": "tester"})
                    if response.status_code == 201:
                        posts.append((began, text))
    finally:
        tracer.terminate()
        tracer.wait(10)
    assert leader.process is not None
    assert leader.process.wait(60) == 1
    assert "fdatasync" in leader.tail() or "Input/output error" in leader.tail()
    if size == 1 or down:
        failed_at = first_error(trace)
        late = [text for began, text in posts if began > failed_at]
        assert not late, "acknowledged by the node whose disk had failed before they were posted"
    wanted = acknowledged + [text for _, text in posts]
    for node in stopped:
        node.start()
        node.wait_ready()
    if size == 3:
        other = next(node for node in cluster if node is not leader)
        wait_for("the others go on", lambda: other.post("elsewhere", "meanwhile").status_code == 201, 60)
        assert set(wanted) <= set(other.texts("general"))
    leader.start()
    leader.wait_ready()
    texts = leader.texts("general")
    assert [text for text in texts if text in set(wanted)] == wanted
    assert len(texts) == len(set(texts))
