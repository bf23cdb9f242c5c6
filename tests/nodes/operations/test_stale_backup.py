"""The backup of a node that is cut off fails, and replaces no good one."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

from click.testing import CliRunner, Result

from raftchat.backup.verify import verify
from raftchat.cli import main
from tests.support.nodes.cluster import Cluster


def test_a_stale_backup_is_set_aside(new_cluster: Callable[..., Cluster], tmp_path: Path) -> None:
    cluster = new_cluster(2).start()
    leader, (node,), folder = cluster.leader(), cluster.followers(), tmp_path / "backups"

    def back_up() -> Result:
        return CliRunner().invoke(main, ["backup", str(folder), "--keep", "1", "--data-dir", str(node.data_dir)])

    leader.must_post("a", "first")
    assert back_up().exit_code == 0
    (good,) = folder.glob("*Z")
    second = leader.must_post("a", "second")
    leader.kill()
    result = back_up()
    assert (result.exit_code, "may be stale" in result.stderr) == (1, True)
    (stale,) = folder.glob("*Z-stale")
    assert list(folder.glob("*Z")) == [good]
    assert verify(str(folder / "latest")).last_index < second <= verify(str(stale)).last_index

    leader.start()
    node.wait_ready()
    result = back_up()
    assert (result.exit_code, "not checked" in result.stderr, stale.exists()) == (0, False, False)
    node.stop()
    result = back_up()
    assert (result.exit_code, "not checked" in result.stderr) == (0, True)
