"""The cluster key file: valid contents, required permissions, and error messages."""

from __future__ import annotations

import os
from pathlib import Path

import pytest
from click.testing import CliRunner

from raftchat.cli import main
from raftchat.console.exits import CANNOT_START, NodeFailed
from raftchat.peers import key_file
from raftchat.peers.key_proof import ClusterKey

ONE, TWO = "ab" * 32, "0123456789ABCDEF" * 4


def write(path: Path, text: str, mode: int = 0o600) -> str:
    path.write_text(text)
    path.chmod(mode)
    return str(path)


def test_the_first_is_used_and_all_are_accepted(tmp_path: Path) -> None:
    keys = key_file.load(write(tmp_path / "k", f"# of May\n{ONE}\n\n  {TWO}  \n"))
    assert keys.first.prove(b"r", b"w") == ClusterKey(bytes.fromhex(ONE)).prove(b"r", b"w")
    assert keys.proved(ClusterKey(bytes.fromhex(TWO)).prove(b"r", b"w"), b"r", b"w") is not None


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "cp1252"])
def test_a_file_that_windows_saved_has_the_same_keys(tmp_path: Path, encoding: str) -> None:
    """Also if it was put behind another one, and whatever a comment is written in."""
    data = f"# für alle\r\n{ONE}  \r\n\r\n".encode(encoding)
    path = tmp_path / "k"
    path.write_bytes(data if encoding.startswith("utf-16") else data + f"{TWO}\r\n".encode(encoding))
    path.chmod(0o600)
    keys = key_file.load(str(path))
    assert keys.first.prove(b"r", b"w") == ClusterKey(bytes.fromhex(ONE)).prove(b"r", b"w")


def test_what_systemd_hands_to_a_unit_may_have_an_access_list(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    path = write(tmp_path / "cluster.key", ONE, 0o440)
    with pytest.raises(NodeFailed, match="open to other users"):
        key_file.load(path)
    monkeypatch.setenv("CREDENTIALS_DIRECTORY", str(tmp_path))
    key_file.load(path)
    os.chmod(path, 0o444)
    with pytest.raises(NodeFailed, match="open to other users"):
        key_file.load(path)


@pytest.mark.parametrize(
    ("text", "mode", "words"),
    [
        (ONE, 0o644, "open to other users (mode 0644): chmod 600"),
        (ONE, 0o640, "chmod 600"),
        ("", 0o600, "0 keys"),
        (f"{ONE}\n" * 5, 0o600, "5 keys: 1 to 4"),
        ("secret", 0o600, "64 hexadecimal digits, as `raft-chat key new` makes them"),
        (ONE[:-1], 0o600, "64 hexadecimal digits"),
        (f"{ONE}\n" * 100, 0o600, "64 hexadecimal digits"),
        ("\xff\xfe", 0o600, "64 hexadecimal digits"),
    ],
)
def test_what_is_wrong_is_said_with_the_remedy_and_without_the_key(
    tmp_path: Path, text: str, mode: int, words: str
) -> None:
    path = write(tmp_path / "k", text, mode)
    with pytest.raises(NodeFailed) as failed:
        key_file.load(path)
    assert failed.value.code == CANNOT_START
    assert words in str(failed.value)
    assert path in str(failed.value)
    assert ONE[:8] not in str(failed.value)


def test_a_file_that_is_not_there_is_to_be_copied_and_one_that_is_none_is_named(tmp_path: Path) -> None:
    """To make one on each node would be to make different ones."""
    with pytest.raises(NodeFailed, match=r"No such file.*copy this file from a node that has it.*first.*key new"):
        key_file.load(str(tmp_path / "nowhere"))
    with pytest.raises(NodeFailed, match="directory"):
        key_file.load(str(tmp_path))


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_a_file_of_somebody_else_is_refused(tmp_path: Path) -> None:
    path = write(tmp_path / "k", ONE)
    os.chown(path, 12345, 12345)
    with pytest.raises(
        NodeFailed, match=r"belongs to another user \(12345\).*If no node runs as that user: chown root "
    ):
        key_file.load(path)


def test_the_command_makes_a_file_for_its_owner_that_can_be_used_and_never_overwrites_one(tmp_path: Path) -> None:
    path = tmp_path / "cluster.key"
    before = os.umask(0)
    try:
        assert CliRunner().invoke(main, ["key", "new", str(path)]).exit_code == 0
    finally:
        os.umask(before)
    assert path.stat().st_mode & 0o777 == 0o600
    key_file.load(str(path))
    text = path.read_text()
    again = CliRunner().invoke(main, ["key", "new", str(path)])
    assert again.exit_code == 1
    assert "File exists" in again.output
    assert path.read_text() == text
    printed = [CliRunner().invoke(main, ["key", "new"]).output for _ in range(2)]
    assert len({*printed, text}) == 3
    key_file.load(write(tmp_path / "other", printed[0]))
