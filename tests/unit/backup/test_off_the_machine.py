"""Other programs save `latest` with all its files, and what they bring back can be restored."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from click.testing import CliRunner

from raftchat.cli import main
from tests.support.repository import ROOT
from tests.support.storage.data_dir import DataDir, contents

MANUAL = ROOT / "docs/admin/one-server.md"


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
def test_last_nights_copy_by_the_manuals_recipe_for_restic_is_restored_on_an_empty_machine(tmp_path: Path) -> None:
    """Directories stand for the machines and the vault. tests/packaging/test_manual.py has SSH and systemd too."""
    old, new, stand_ins = tmp_path / "old", tmp_path / "new", tmp_path / "bin"
    for directory in (old / "etc/raft-chat", old / "var/cache/raft-chat", new, stand_ins):
        directory.mkdir(parents=True)
    for program in ("apt-get", "ssh-keygen", "ssh-copy-id", "chown"):
        (stand_ins / program).symlink_to("/bin/true")

    def type_on(machine: Path, lines: str) -> str:
        environment = {"HOME": str(machine), "PATH": f"{stand_ins}:{Path(sys.executable).parent}:{os.defpath}"}
        return subprocess.check_output(["unshare", "-rn", "sh", "-ec", lines], cwd=machine, env=environment, text=True)

    section = MANUAL.read_text().partition("### Copies with restic")[2].partition("\n## ")[0]
    section = re.sub(r"sftp:\S+", f"{tmp_path}/vault", re.sub("/etc/|/var/", rf"{old}\g<0>", section))
    prepare, script, turn_on, fetch, _ = re.findall(r"```sh\n(.*?)```", section, re.DOTALL)
    type_on(old, prepare)
    (old / "etc/raft-chat/offsite.sh").write_text(script)
    node = DataDir(old / "node")
    for _ in range(2):
        node.post("a", 50)
        node.seal()
        type_on(old, turn_on.splitlines()[0].replace("service install", "backup nightly --keep 1 --data-dir node"))
    shutil.copy(old / "etc/raft-chat/restic/password", new)
    shutil.rmtree(old)
    type_on(new, f"{fetch}raft-chat restore ./best --data-dir data")
    assert contents(new / "data")["a"].keys() == node.posts["a"].keys()
    snapshots = json.loads(type_on(new, "restic -r ../vault -p password snapshots --json"))
    assert snapshots[-1]["parent"], "unchanged files were not read again"
    assert {each["paths"][0] for each in snapshots} == {f"{old}/var/cache/raft-chat/backup"}, "one group for `forget`"


def test_the_link_of_an_older_version_is_replaced(tmp_path: Path) -> None:
    (tmp_path / "backups/monday/log").mkdir(parents=True)
    (tmp_path / "backups/latest").symlink_to("monday")
    check(tmp_path, "test ! -L backups/latest; test -d backups/monday/log", "backups/latest")
