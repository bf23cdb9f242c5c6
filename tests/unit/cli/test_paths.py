"""Path arguments: `~` is the home directory, and an empty path (usually an unset variable) names no directory."""

from __future__ import annotations

from pathlib import Path

import click
import pytest
from click.testing import CliRunner

from raftchat.cli import COMMANDS, main
from raftchat.cli.param_types import GivenPath, expand_home


@pytest.mark.parametrize(
    "command",
    [
        ["backup", ""],
        ["backup", "copy", "--data-dir", ""],
        ["serve", "--data-dir", ""],
        ["--data-dir", ""],
        ["--cluster-key-file", ""],
        ["key", "new", ""],
        ["--config", ""],
    ],
    ids=" ".join,
)
def test_an_empty_path_is_refused(command: list[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "raft-chat-1").mkdir()
    result = CliRunner().invoke(main, command)
    assert result.exit_code == 2
    assert "is empty" in result.output
    assert [path.name for path in tmp_path.rglob("*")] == ["raft-chat-1"]


@pytest.fixture
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The home, beside the current directory."""
    home = tmp_path / "home"
    home.mkdir()
    (tmp_path / "here").mkdir()
    monkeypatch.chdir(tmp_path / "here")
    monkeypatch.setenv("HOME", str(home))
    return home


def test_the_home_is_meant_in_flags_environment_and_file(home: Path) -> None:
    """No shell expands `--option=~/x`."""

    def said(*arguments: str, **environment: str) -> str:
        return CliRunner().invoke(main, ["backup", "copy", *arguments], env=environment).output

    assert f"there is no directory {home}/x;" in said("--data-dir=~/x")
    assert f"there is no directory {home}/x;" in said(RAFTCHAT_DATA_DIR="~/x")
    (home / "node.toml").write_text('cluster-key-file = "~/cluster.key"')
    assert f"{home}/cluster.key cannot be read" in CliRunner().invoke(main, ["--config=~/node.toml"]).output


def test_a_directory_that_is_called_like_the_home_is_still_found(home: Path) -> None:
    """Nodes that were started with `--data-dir=~/x` have made it, and have their data there."""
    assert expand_home("~/x") == f"{home}/x"
    Path("~/x").mkdir(parents=True)
    assert expand_home("~/x") == "~/x"


def parameters() -> list[click.Parameter]:
    commands = [main.get_command(click.Context(main), name) for name in COMMANDS]
    commands += [sub for command in commands for sub in getattr(command, "commands", {}).values()]
    return [parameter for command in commands if command is not None for parameter in command.params]


def test_all_paths_are_read_by_the_same_rules() -> None:
    paths = [parameter for parameter in parameters() if isinstance(parameter.type, click.Path)]
    assert len(paths) > 15
    assert all(isinstance(parameter.type, GivenPath) for parameter in paths)
    others = [p.name for p in parameters() if not isinstance(p.type, click.Path) and p.name is not None]
    assert not [name for name in others if name.endswith(("_file", "_dir", "_cert", "_key", "_ca"))]
