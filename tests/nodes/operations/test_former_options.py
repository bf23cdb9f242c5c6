"""A restored node reports the options that it had before, and lacks now."""

from raftchat.datadir import saved_options
from tests.support.nodes.administrator import Admin
from tests.support.nodes.cluster import command, raft_chat
from tests.support.nodes.starts import run_command
from tests.support.waiting import wait_for


def test_restored_node_reports_missing_options_until_former_options_toml_is_deleted(new_cluster, tmp_path):
    (node,), copy = new_cluster(1, "--allow-origins", "https://wiki.example.org").start(), new_cluster(1)
    node.must_post("ops", "hello")
    command("backup", tmp_path / "backups", "--keep", 1, "--data-dir", node.data_dir)
    node.stop()
    latest = tmp_path / "backups" / "latest"
    refused = run_command([*raft_chat(), "--port", "0", "--data-dir", latest])
    assert (refused.returncode, "is a backup" in refused.stderr) == (3, True)
    said = command("restore", latest, "--data-dir", copy[1].data_dir, "--cluster", copy.peers[0])
    assert "  --allow-origins https://wiki.example.org\n" in said
    admin = Admin(copy.start())
    (problem,) = wait_for("the problem", lambda: admin.health()["Problems"])
    assert (problem["Code"], problem["Detail"].endswith(": --allow-origins.")) == ("options_lost", True)
    (copy[1].data_dir / saved_options.FORMER).unlink()
    wait_for("its end", lambda: not admin.health()["Problems"])
