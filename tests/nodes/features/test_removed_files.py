"""Files deleted from a running node's directory: the node notices, and no data is lost."""

from __future__ import annotations

from collections.abc import Callable

from tests.support.nodes.cluster import Cluster
from tests.support.waiting import wait_for


def test_what_a_running_node_writes_to_is_removed(new_cluster: Callable[..., Cluster]) -> None:
    node = new_cluster(1).start()[1]
    node.must_post("general", "before")
    for path in [*node.data_dir.glob("log/*"), node.data_dir / "hard-state"]:
        path.unlink()
    node.must_post("general", "after")
    assert node.process is not None
    assert node.process.wait(60) == 4
    wait_for("no orphan", lambda: not node.leftovers(), 60)
    assert "removed or replaced while this node ran" in node.tail()
    node.start()
    node.wait_ready()
    assert node.texts("general") == ["before", "after"]
