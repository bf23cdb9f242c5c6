"""A restored node reports the options it lacks, no node starts on a backup, and an empty chat is not copied offsite."""

import subprocess

import pytest

from raftchat.datadir import ownership, saved_options
from tests.backup.edited_directory import Node
from tests.support.command_line import invoke
from tests.support.nodes.administrator import Admin
from tests.support.nodes.cluster import command, raft_chat
from tests.support.waiting import wait_for


@pytest.mark.process
def test_restored_node_reports_missing_options_until_former_options_toml_is_deleted(new_cluster, tmp_path):
    (node,), copy = new_cluster(1, "--allow-origins", "https://wiki.example.org").start(), new_cluster(1)
    node.must_post("ops", "hello")
    command("backup", tmp_path / "backups", "--keep", 1, "--data-dir", node.data_dir)
    node.stop()
    latest = tmp_path / "backups" / "latest"
    refused = subprocess.run([*raft_chat(), "--port", "0", "--data-dir", latest], capture_output=True, text=True)
    assert (refused.returncode, "is a backup" in refused.stderr) == (3, True)
    said = command("restore", latest, "--data-dir", copy[1].data_dir, "--cluster", copy.peers[0])
    assert "  --allow-origins https://wiki.example.org\n" in said
    admin = Admin(copy.start())
    (problem,) = wait_for("the problem", lambda: admin.health()["Problems"])
    assert (problem["Code"], problem["Detail"].endswith(": --allow-origins.")) == ("options_lost", True)
    (copy[1].data_dir / saved_options.FORMER).unlink()
    wait_for("its end", lambda: not admin.health()["Problems"])


def test_only_absent_feature_options_are_reported_after_a_restore(tmp_path):
    (old := tmp_path / "old").mkdir()
    saved_options.store(str(old), {"workers": 4, "domain": "a.example.org", "oidc-scopes": ["openid"], "ping-url": "u"})
    saved_options.copy(str(old), str(tmp_path), saved_options.FORMER)
    saved_options.store(str(tmp_path), {"domain": "b.example.org", "ping-url": ""})
    assert saved_options.missed(str(tmp_path)) == ["oidc-scopes", "ping-url"]
    (tmp_path / saved_options.FORMER).write_bytes(b"\xff[")
    assert saved_options.missed(str(tmp_path)) == []


def test_restored_node_reports_missing_auth_and_tls_options(tmp_path):
    (old := tmp_path / "old").mkdir()
    saved_options.store(str(old), {"auth": "required", "tls-cert": "/etc/chat.pem", "workers": 4})
    saved_options.copy(str(old), str(tmp_path), saved_options.FORMER)
    saved_options.store(str(tmp_path), {"port": 12380})
    assert saved_options.missed(str(tmp_path)) == ["auth", "tls-cert"]


@pytest.mark.parametrize("is_used", [False, True])
def test_empty_chat_is_not_copied_off_the_machine(tmp_path, is_used):
    if is_used:
        Node(tmp_path / "data", lambda node: node.post("c"))
    else:
        ownership.bootstrap(str(tmp_path / "data"), 1, ["http://127.0.0.1:1"])
    options = "--data-dir", str(tmp_path / "data"), "--after-backup", f"touch {tmp_path}/copied"
    result = invoke("backup", str(tmp_path / "backup"), *options)
    assert (result.exit_code, (tmp_path / "copied").exists()) == (0, is_used), result.output
    assert ("the chat is empty" in result.output) != is_used
