"""An invalid segment size is refused before anything is created."""

from __future__ import annotations

from pathlib import Path

import pytest
from click.testing import CliRunner

from raftchat.cli import main


@pytest.mark.parametrize("size", ["100GiB", "32GiB", "256KiB", "0", "1048577"])
def test_the_limits_are_told_and_nothing_is_made(size: str, tmp_path: Path) -> None:
    result = CliRunner().invoke(main, ["--segment-size", size, "--data-dir", str(tmp_path / "new")])
    assert result.exit_code == 2
    assert "--segment-size" in result.output
    assert "less than 32 GiB" in " ".join(result.output.split())
    assert not (tmp_path / "new").exists()
