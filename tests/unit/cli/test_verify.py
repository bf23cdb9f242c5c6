"""The output and exit code of `verify` for an incomplete directory."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from raftchat.cli import main
from raftchat.datadir import identity
from tests.support.storage.data_dir import DataDir, as_copy


def verify(*arguments: str) -> Result:
    return CliRunner().invoke(main, ["verify", *arguments])


@pytest.fixture
def stopped(tmp_path: Path) -> DataDir:
    directory = DataDir(tmp_path / "node")
    for _ in range(3):
        directory.post("a", 10)
        directory.seal()
    directory.post("a", 10)
    directory.close()
    return directory


def test_a_missing_oldest_segment_is_a_fault(stopped: DataDir) -> None:
    oldest = min((stopped.path / "log").glob("*.log"))
    oldest.unlink()
    result = verify(str(stopped.path))
    assert result.exit_code == 4
    assert f"their segments are missing ({oldest.name}) (put the file back" in result.stdout


def test_a_copy_that_ends_early_is_not_said_to_be_well(stopped: DataDir, tmp_path: Path) -> None:
    copy = as_copy(stopped, tmp_path)
    assert verify(str(copy)).stdout.endswith("up to entry 40 of term 3: all is well\n")
    max((copy / "log").glob("*.log")).unlink()
    result = verify(str(copy))
    assert result.exit_code == 0
    assert "warning: " in result.stdout
    assert result.stdout.endswith("up to entry 30 of term 3: no fault, but something is missing: see the warnings\n")
    document = json.loads(verify("--json", str(copy)).stdout)
    assert (document["OK"], document["LastIndex"], len(document["Warnings"])) == (True, 30, 1)


@pytest.mark.parametrize("marker", [identity.IMPORTING, identity.RESTORING])
@pytest.mark.parametrize("has_log", [False, True])
def test_an_interrupted_import_or_restore_is_named(tmp_path: Path, marker: str, has_log: bool) -> None:
    (tmp_path / marker).touch()
    if has_log:
        (tmp_path / "log").mkdir()
    result = verify(str(tmp_path))
    assert result.exit_code != 0
    assert f"into {tmp_path} was broken off" in result.output
