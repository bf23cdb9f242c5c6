"""`raft-chat service install` joins a real node by a token, below a temporary directory."""

from __future__ import annotations

import sys
from pathlib import Path
from typing import Any

import pytest

from raftchat.cli import service, systemd
from tests.support.service_command import commands, invoke, options_of_the_node

__all__ = ["commands"]

PYTHON = sys.executable


def test_a_token_installs_an_ordinary_member_and_the_command_can_be_repeated(
    new_cluster: Any, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(service, "_require_installable", lambda: None)
    invoke("key new k")
    with monkeypatch.context() as real:
        real.setattr("sys.executable", PYTHON)
        node = new_cluster(1, "--cluster-key-file", str(tmp_path / "k"), "--auth", "required").start()[1]
    line = invoke(f"member invite --url {node.url}").stdout.removeprefix("raft-chat ")
    invoke("service install --id 1 --workers 3 --auth open")
    assert "using up the token" in invoke(f"{line} --dry-run", 2).output
    assert "node 2 of the cluster" in invoke(f"{line} --port 7").output
    expected = {"node_id": 2, "join": True, "auth": "required", "port": 7, "workers": 3, "join_token": None}
    assert options_of_the_node().items() >= (expected | {"cluster_key_file": str(systemd.KEY)}).items()
    assert (systemd.KEY.read_text(), systemd.KEY.stat().st_mode & 0o777) == (Path("k").read_text(), 0o600)
    node.kill()
    before = systemd.CONFIG.read_text()
    invoke(line)
    assert "which --peer-url cannot change" in invoke(f"{line} --peer-url http://127.0.0.1:1", 1).output
    assert systemd.CONFIG.read_text() == before
