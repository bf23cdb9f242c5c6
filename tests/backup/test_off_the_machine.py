"""Other programs save `latest` with all its files, and what they bring back can be restored."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest
from click.testing import CliRunner

from raftchat.cli import main
from tests.support.storage.data_dir import DataDir, contents

MANUAL = Path(__file__).parents[2] / "docs/backup.md"


def run(*arguments: object) -> None:
    result = CliRunner().invoke(main, list(map(str, arguments)), catch_exceptions=False)
    assert result.exit_code == 0, result.output


def check(folder: Path, script: str, copy: str) -> None:
    """Two nights, after each of which the script has to leave the newest backup at `copy`."""
    node = DataDir(folder / "node")
    environment = os.environ | {"XDG_CACHE_HOME": str(folder), "PATH": f"{Path(sys.executable).parent}:{os.defpath}"}
    for night in range(2):
        node.post("a", 50)
        node.seal()
        run("backup", folder / "backups", "--keep", 1, "--data-dir", node.path)
        subprocess.run(["sh", "-ec", script], cwd=folder, check=True, env=environment)
        run("restore", folder / copy, "--data-dir", folder / str(night))
        assert contents(folder / str(night))["a"].keys() == node.posts["a"].keys()


@pytest.mark.parametrize(
    "line",
    [
        "cp -a backups/latest away",
        "tar -cC backups latest | tar -xC away",
        pytest.param("rsync -a --checksum --delete backups/latest away", marks=pytest.mark.deep),
    ],
)
def test_a_tool_that_follows_no_links_copies_latest(tmp_path: Path, line: str) -> None:
    check(tmp_path, f"mkdir -p away; {line}", "away/latest")


@pytest.mark.deep
def test_the_manuals_recipe_for_restic(tmp_path: Path) -> None:
    section = MANUAL.read_text().partition("### Copies off the machine")[2].partition("\n##")[0]
    section = re.sub(r"sftp:\S+", "repository", section).replace("/var/backups/raft-chat", f"{tmp_path}/backups")
    prepare, unit, fetch = re.findall(r"```\w+\n(.*?)```", re.sub("/etc/|/var/cache/", "./", section), re.DOTALL)
    subprocess.run(["sh", "-ec", prepare.replace("apt-get", "true")], cwd=tmp_path, check=True)
    nightly = unit.replace("[Service]", "").replace("Environment=", "export ").replace("ExecStartPost=+", "")
    check(tmp_path, f"FOLDER={tmp_path}/backups; (\n{nightly}); rm -rf back\n{fetch}", f"back{tmp_path}/backups/latest")


def test_the_link_of_an_older_version_is_replaced(tmp_path: Path) -> None:
    (tmp_path / "backups/monday/log").mkdir(parents=True)
    (tmp_path / "backups/latest").symlink_to("monday")
    check(tmp_path, "test ! -L backups/latest; test -d backups/monday/log", "backups/latest")
