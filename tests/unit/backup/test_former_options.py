"""A restored node reports the options it lacks, no node starts on a backup, and an empty chat is not copied offsite."""

import pytest

from raftchat.datadir import ownership, saved_options
from tests.support.command_line import invoke
from tests.unit.backup.edited_directory import Node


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
