"""Commands report a folder that the user may not read. `Path.exists` and `rglob` would treat its files as missing."""

from __future__ import annotations

import os
import re
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest
from click.testing import CliRunner

from raftchat.backup import rotation
from raftchat.cli import emoji, main, systemd
from raftchat.common import permissions
from raftchat.datadir.errors import StorageError
from raftchat.import_export.archive import Archive
from tests.support.nodes.own_machine import as_user

NOBODY = 65534

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root")


@pytest.fixture
def closed() -> Iterator[Path]:
    """A folder with mode 644: other users can list its file, but not open it. They could not even reach `tmp_path`."""
    with tempfile.TemporaryDirectory() as directory:
        os.chmod(directory, 0o755)
        (folder := Path(directory, "closed")).mkdir()
        (folder / "file").write_text("")
        folder.chmod(0o644)
        yield folder


@pytest.mark.parametrize("line", ["backup copy", "restore . --installed"])
def test_a_command_asks_for_sudo_if_it_cannot_see_the_installed_node(
    closed: Path, monkeypatch: pytest.MonkeyPatch, line: str
) -> None:
    monkeypatch.setattr(systemd, "CONFIG", closed / "file")
    monkeypatch.chdir(closed.parent)
    CliRunner().invoke(main, line)  # Imports the modules as root, since NOBODY may be unable to read them.
    with as_user(NOBODY):
        assert "run this command with sudo" in CliRunner().invoke(main, line).output


@pytest.mark.parametrize("mode", [0o644, 0o700], ids=["may not enter", "may not list"])
def test_an_import_does_not_leave_out_files_that_it_may_not_read(closed: Path, mode: int) -> None:
    closed.chmod(mode)
    with as_user(NOBODY), pytest.raises(PermissionError):
        Archive(str(closed.parent))


@pytest.mark.parametrize("name", ["lost+found", ".Trashes"])
def test_an_import_ignores_unreadable_folders_of_the_file_system(closed: Path, name: str) -> None:
    closed.rename(closed.with_name(name)).chmod(0o700)
    (closed.parent / "users.json").write_text("[]")
    with as_user(NOBODY):
        assert Archive(str(closed.parent)).names == ["users.json"]


@pytest.mark.parametrize(
    ("folder", "said", "remedy"),
    [
        ("new", "/new cannot be created by user nobody", "`install -d -o nobody -m 700 {}/new`"),
        ("empty", "/empty/.lock cannot be created by user nobody", "`chown -R nobody {}/empty`"),
        ("locked", "/locked/.lock cannot be written by user nobody", "`chown -R nobody {}/locked`"),
        ("", "/.lock cannot be created by user nobody", ""),
    ],
)
def test_backup_says_that_it_cannot_write_to_its_folder(
    closed: Path, monkeypatch: pytest.MonkeyPatch, folder: str, said: str, remedy: str
) -> None:
    monkeypatch.setattr(permissions, "SERVICE_USER", "nobody")
    for name in ("empty", "locked"):
        (closed.parent / name).mkdir(0o755)
    (closed.parent / "locked/.lock").touch(0o644)
    with as_user(NOBODY), pytest.raises(StorageError) as raised, rotation.staged("/absent", closed.parent / folder):
        pass
    assert said in str(raised.value)
    assert re.findall("`.*`", str(raised.value)) == [remedy.format(closed.parent)] * bool(remedy)


def test_adding_an_emoji_says_that_its_picture_may_not_be_read(closed: Path) -> None:
    with as_user(NOBODY):
        assert emoji._add("", "file", closed / "file", None, replace=False) == "Permission denied"
