"""The advice at a permission error never takes a file from a node."""

import os
import tempfile
from pathlib import Path

import pytest

from raftchat.common import permissions
from raftchat.datadir.errors import explain_os_error

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
UIDS = {"root": 0, "raft-chat": 61001, "alice": 61002, "chat": 61003, "61004": 61004}


@pytest.fixture
def folder(monkeypatch):
    monkeypatch.setattr(permissions, "user_name", {uid: name for name, uid in UIDS.items()}.get)
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        yield Path(folder)


@pytest.mark.parametrize(
    ("user", "owner", "parent", "advice"),
    [
        ("alice", "raft-chat", "root", "run this command with sudo"),
        ("alice", "chat", "alice", "run this command with sudo"),
        ("alice", "root", "root", "run this command with sudo"),
        ("61004", "raft-chat", "root", "run this command with sudo"),
        ("alice", "root", "alice", "`chown -R alice "),
        ("raft-chat", "root", "root", "`chown -R raft-chat "),
        ("61004", "root", "root", "`chown -R 61004 "),
    ],
)
def test_chown_is_advised_only_to_the_user_who_should_own_the_directory(folder, user, owner, parent, advice):
    (data := folder / "data").mkdir(mode=0o700)
    os.chown(data, UIDS[owner], -1)
    os.chown(folder, UIDS[parent], -1)
    os.seteuid(UIDS[user])
    try:
        with pytest.raises(PermissionError) as error:
            (data / "identity").read_bytes()
        text = explain_os_error(error.value, str(data))
    finally:
        os.seteuid(0)
    assert text.partition("; ")[2].startswith(advice)


@pytest.mark.parametrize("owner", ["raft-chat", "root"])
def test_advice_to_close_a_file_of_roots_also_gives_it_to_the_node(folder, owner):
    (key := folder / "key").touch()
    os.chown(key, UIDS[owner], -1)
    assert ("its owner" in permissions.to_close(str(key))) == (owner == "root")
