"""Runs `raft-chat service` in this process, below a temporary directory and without systemd."""

from __future__ import annotations

import os
import pwd
import shutil
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner, Result

from raftchat.cli import main, service, systemd
from raftchat.cli.serve import serve


@pytest.fixture(autouse=True)
def commands(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> list[tuple[str, ...]]:
    """Return the list of the commands that would have been run."""
    asked: list[tuple[str, ...]] = []
    for name in ("UNIT_DIRECTORY", "CONFIG", "KEY", "DNS_ENV", "BUCKET_KEYS", "DATA", "BACKUPS"):
        monkeypatch.setattr(systemd, name, tmp_path / getattr(systemd, name).relative_to("/"))
    monkeypatch.setattr(systemd, "run", lambda *command: asked.append(command))
    monkeypatch.setattr(systemd, "account", lambda: pwd.getpwuid(os.geteuid()))
    monkeypatch.setattr(systemd, "is_running", lambda: False)
    monkeypatch.setattr(service, "_require_root_and_systemd", lambda: None)
    monkeypatch.setattr("sys.executable", shutil.which("true"))
    monkeypatch.chdir(tmp_path)
    return asked


def invoke(line: str, code: int = 0) -> Result:
    result = CliRunner().invoke(main, line, catch_exceptions=False)
    assert result.exit_code == code, result.output
    return result


def options_of_the_node() -> dict[str, Any]:
    return serve.make_context("serve", ["--config", str(systemd.CONFIG)]).params
