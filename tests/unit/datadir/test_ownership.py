"""Ownership of a directory, and how opening handles a commit hint beyond the end of the log."""

from __future__ import annotations

import re
from importlib.resources import files
from pathlib import Path

import pytest

from raftchat import _log
from raftchat.config import Config
from raftchat.console.exits import CANNOT_START, CORRUPT, NodeFailed
from raftchat.datadir import incarnation, removed
from raftchat.datadir.ownership import Ask, bootstrap, examine
from raftchat.node.open_directory import open_directory
from tests.support.cluster_views import cluster_view
from tests.support.storage.data_dir import DataDir

THREE = [f"http://127.0.0.1:{port}" for port in (1, 2, 3)]


def ahead(path: Path, urls: list[str], why: str) -> tuple[str, int]:
    """A directory whose hard state knows of five committed entries more than its log: where, and the last one."""
    directory = DataDir(path, urls)
    directory.post("a", 10)
    last_index = directory.log.last_index
    directory.close(last_index + 5)
    incarnation.begin(str(path), why)
    return str(path), last_index


def test_what_a_copy_lacks_comes_from_the_others(tmp_path: Path) -> None:
    path, last_index = ahead(tmp_path / "node", THREE, incarnation.COPIED)
    opened = open_directory(Config(), path)
    assert (opened.log.last_index, opened.hard_state.commit) == (last_index, last_index)
    assert opened.life.recovering == incarnation.COPIED
    opened.log.close()


@pytest.mark.parametrize(
    ("urls", "why"),
    [(THREE, incarnation.NOT_RECOVERING), (THREE[:1], incarnation.COPIED), (THREE[:1], incarnation.NOT_RECOVERING)],
)
def test_an_original_that_has_lost_entries_is_refused_and_a_copy_that_has_nobody_to_ask(
    tmp_path: Path, urls: list[str], why: str
) -> None:
    path, last_index = ahead(tmp_path / "node", urls, why)
    with pytest.raises(NodeFailed, match=f"entry {last_index + 5} was committed here") as refused:
        open_directory(Config(), path)
    assert refused.value.code == CORRUPT


@pytest.mark.parametrize("is_installed_unit", [False, True])
def test_removed_member_exits_with_4_in_the_installed_unit_and_otherwise_with_3(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, is_installed_unit: bool
) -> None:
    monkeypatch.setenv("NOTIFY_SOCKET", "")
    unit = (files("raftchat.cli.systemd") / "raft-chat.service").read_text()
    for name, value in re.findall(r"(?m)^Environment=(\w+)=(.*)", unit) if is_installed_unit else ():
        monkeypatch.setenv(name, value)
    directory = DataDir(tmp_path / "node", THREE)
    directory.close()
    assert examine(str(directory.path), 1, THREE) == directory.identity
    removed.store(str(directory.path), 57)
    with pytest.raises(NodeFailed, match=r"(?s)entry 57.*systemctl disable.*mv -T.*member invite") as refused:
        examine(str(directory.path), 1, THREE)
    assert "member add" not in str(refused.value)  # Its id may be another server's by now.
    assert refused.value.code == (CORRUPT if is_installed_unit else CANNOT_START)


# Which node's, and where


def asked(cluster_id: str, members: dict[int, str], at: int = 9, epoch: int = 1) -> Ask:
    """Everybody else says this."""
    return lambda url: cluster_view(cluster_id, epoch, at, members, "http://127.0.0.1:12380", is_new=False)


@pytest.mark.slow
def test_a_directory_of_which_nothing_came_is_anybodys(tmp_path: Path) -> None:
    """What was wrong in the flags of a first start is corrected, and that is all there is to do."""
    path = str(tmp_path / "node")
    for node, urls in ((1, THREE[:2]), (1, THREE), (2, THREE)):
        assert examine(path, node, urls) is None
        mine = bootstrap(path, node, urls)
        assert examine(path, node, urls) == mine
        open_directory(Config(), path).log.close()


@pytest.mark.parametrize("mark", ["a term", "an entry", "a vote for itself", "another life"])
def test_one_that_took_part_in_something_is_its_nodes(tmp_path: Path, mark: str) -> None:
    path = str(tmp_path / "node")
    bootstrap(path, 1, THREE)
    opened = open_directory(Config(), path)
    if mark == "a term":
        opened.hard_state_file.write(1, 0, 0)
    elif mark == "an entry":
        opened.log.append(_log.pack(_log.KIND_NOOP, b"", b""), 1, 0)
    elif mark == "a vote for itself":
        opened.hard_state_file.write(1, 1, 0)
    else:
        incarnation.begin(path, incarnation.NOT_RECOVERING)
    opened.log.close()
    with pytest.raises(NodeFailed, match="belongs to node 1") as refused:
        examine(path, 2, THREE)
    assert refused.value.code == CANNOT_START
    assert examine(path, 1, THREE[:2]) == opened.identity


def test_a_member_that_its_cluster_has_at_another_url_is_there(tmp_path: Path) -> None:
    directory = DataDir(tmp_path / "node", THREE)
    directory.close()
    path, mine, elsewhere = str(directory.path), directory.identity, "http://127.0.0.1:9"
    urls = [elsewhere, *THREE[1:]]
    for ask in (
        asked(mine.cluster_id, dict(enumerate(THREE, start=1))),
        asked(mine.cluster_id, {2: elsewhere}),
        asked("another", {1: elsewhere}),
        asked(mine.cluster_id, {1: elsewhere}, epoch=2),
    ):
        assert examine(path, 1, urls, ask) == mine
    moved = examine(path, 1, urls, asked(mine.cluster_id, {1: elsewhere}, at=57))
    assert moved is not None
    assert (moved.own_url, moved.joined_at) == (elsewhere, 57)
    assert examine(path, 1, urls) == moved


def test_next_start_completes_the_discarding_of_a_log(tmp_path: Path) -> None:
    bootstrap(str(tmp_path), 1, THREE[:1])
    (segment := tmp_path / "log" / "00000001-00000000000000000001.log").touch()
    (tmp_path / "identity").rename(tmp_path / "discarding")
    assert examine(str(tmp_path), 1, THREE[:1]) is None
    assert not segment.exists()
    assert not (tmp_path / "discarding").exists()
