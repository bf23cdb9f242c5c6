"""`--join`: a node waits until the others list it as a member, and logs what it is waiting for."""

from __future__ import annotations

import logging
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from raftchat.config import Config
from raftchat.console.exits import CANNOT_START, NodeFailed
from raftchat.datadir import identity, ownership, removed
from raftchat.datadir.cluster_view import ClusterView, latest
from raftchat.datadir.errors import CorruptFile
from raftchat.node.open_directory import open_directory
from raftchat.peers import cluster_info
from raftchat.peers.cluster_info import wait_until_member
from raftchat.raft import Membership
from tests.support.cluster_views import cluster_view

URLS = [f"http://127.0.0.1:{port}" for port in (12379, 22379, 32379, 42379)]
THREE = dict(enumerate(URLS[:3], start=1))
FOUR = dict(enumerate(URLS, start=1))


def view(members: dict[int, str], at: int = 5, cluster: str = "c1") -> ClusterView:
    return cluster_view(cluster, 1, at, members, "http://127.0.0.1:12380")


class Patience(Exception):
    """The test has waited long enough."""


def waits(answers: dict[str, list[ClusterView | Exception]], node: int = 4, urls: list[str] = URLS) -> ClusterView:
    """Each node answers with one after the other, and with the last for ever."""
    turns: dict[str, Iterator[ClusterView | Exception]] = {url: iter(told) for url, told in answers.items()}
    last: dict[str, ClusterView | Exception] = {}
    slept = 0

    def ask(url: str) -> ClusterView:
        last[url] = next(turns[url], last.get(url, OSError("never")))
        answer = last[url]
        if isinstance(answer, Exception):
            raise answer
        return answer

    def sleep(_: float) -> None:
        nonlocal slept
        slept += 1
        if slept > 10:
            raise Patience

    return wait_until_member(node, urls, ask, sleep, lambda: 0.0)


def test_it_is_let_in_once_one_of_the_others_knows(caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level(logging.INFO)
    behind: list[ClusterView | Exception] = [view(THREE)]
    told = waits(
        {URLS[0]: [OSError("refused"), view(THREE), view(FOUR, 9)], URLS[1]: behind, URLS[2]: [OSError("down")]}
    )
    assert told == view(FOUR, 9)
    said = [record.message for record in caplog.records if "Waiting" in record.message]
    assert said == [
        f"Waiting to be added to the cluster c1: raft-chat member add 4 {URLS[3]} --url http://127.0.0.1:12380"
    ]


def test_ids_that_are_gone_are_not_asked() -> None:
    told = view({1: URLS[0], 4: URLS[3]})
    assert waits({URLS[0]: [told]}, urls=[URLS[0], "", "", URLS[3]]) == told
    with pytest.raises(NodeFailed, match="at least one other node"):
        waits({}, urls=["", "", "", URLS[3]])


def test_it_waits_for_somebody_to_answer(caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level(logging.INFO)
    down: list[ClusterView | Exception] = [OSError(111, "Connection refused")]
    with pytest.raises(Patience):
        waits(dict.fromkeys(URLS[:3], down))
    assert "Waiting for a node of the cluster to answer" in caplog.text
    assert "Connection refused" in caplog.text


def test_two_that_join_wait_for_a_member() -> None:
    """One that waits itself answers, and knows nobody."""
    with pytest.raises(Patience):
        waits({url: [view({})] for url in URLS[:3]})


@pytest.mark.parametrize(
    ("members", "words"),
    [
        (THREE | {4: "http://10.0.0.4:1"}, "node 4 is a member at http://10.0.0.4:1.*the id is taken"),
        (THREE | {7: URLS[3]}, "registered as node 7.*--id 7"),
    ],
)
def test_what_waiting_would_not_change_ends_it(members: dict[int, str], words: str) -> None:
    answers: list[ClusterView | Exception] = [view(members)]
    with pytest.raises(NodeFailed, match=words) as failed:
        waits(dict.fromkeys(URLS[:3], answers))
    assert failed.value.code == CANNOT_START


def test_one_that_is_new_is_of_no_other_cluster() -> None:
    """It was started with the list that it is to join by, and waits as well."""
    new = cluster_view("c2", 1, 0, FOUR, "http://127.0.0.1:1", is_new=True)
    assert waits({URLS[0]: [view(FOUR)], URLS[1]: [new], URLS[2]: [OSError("down")]}) == view(FOUR)


def test_nodes_of_two_clusters_are_not_joined() -> None:
    with pytest.raises(NodeFailed, match="different clusters"):
        waits({URLS[0]: [view(THREE)], URLS[1]: [view(THREE, cluster="c2")], URLS[2]: [view(THREE)]})


def test_alone_nobody_can_be_joined() -> None:
    with pytest.raises(NodeFailed, match="without --join"):
        waits({}, node=1, urls=URLS[:1])


@pytest.mark.parametrize("data", [b"", b"[]", b"{}", b'{"Members":[]}', b'{"Members":{"x":"y"}}', b"<html>"])
def test_answers_that_are_no_nodes(data: bytes) -> None:
    with pytest.raises(ValueError, match="not the answer of a node"):
        cluster_info.decode(data)
    assert cluster_info.decode(cluster_info.encode(view(FOUR))) == view(FOUR)


# The directory of one that joined


@pytest.fixture
def joined(tmp_path: Path) -> str:
    data_dir = str(tmp_path)
    ownership.join(data_dir, identity.joined(4, URLS[3], "c1", 2, 9))
    return data_dir


def test_it_begins_with_no_members(joined: str) -> None:
    mine = ownership.examine(joined, 4, URLS)
    assert mine is not None
    assert (mine.cluster_id, mine.epoch, mine.own_url, mine.joined_at) == ("c1", 2, URLS[3], 9)
    opened = open_directory(Config(), joined)
    assert opened.history == [(0, Membership())]


def test_it_may_be_started_again_with_other_peers_but_not_as_somebody_else(joined: str) -> None:
    assert ownership.examine(joined, 4, ["http://a:1", "http://b:1", "http://c:1", URLS[3]])
    with pytest.raises(NodeFailed, match="belongs to node 4"):
        ownership.examine(joined, 3, URLS)


def test_one_that_was_removed_does_not_start_again(joined: str) -> None:
    removed.store(joined, 57)
    with pytest.raises(NodeFailed, match="as of entry 57") as failed:
        ownership.examine(joined, 4, URLS)
    assert failed.value.code == CANNOT_START


def test_the_note_of_removal_is_read_strictly(tmp_path: Path) -> None:
    assert removed.load(str(tmp_path)) is None
    removed.store(str(tmp_path), 3)
    assert removed.load(str(tmp_path)) == 3
    for bad in (b"", b"[]", b'{"Index":"3"}'):
        (tmp_path / removed.FILE_NAME).write_bytes(bad)
        with pytest.raises(CorruptFile):
            removed.load(str(tmp_path))


def test_a_bootstrapped_identity_is_written_as_before() -> None:
    mine = identity.bootstrap(1, URLS[:3])
    assert b"JoinedAt" not in identity.encode(mine)
    assert identity.decode(identity.encode(mine), "x") == mine
    assert mine.own_url == URLS[0]


THREE = dict(enumerate(URLS[:3], start=1))


@pytest.mark.parametrize(
    ("views", "initial"),
    [
        ([replace(view(THREE, 0), founders=THREE)], THREE),
        ([view(THREE, 9), replace(view(THREE, 5), founders=THREE)], THREE),
        ([view(THREE, 9), view(THREE, 0)], THREE),
        ([replace(view(THREE, 9), founders={1: URLS[0]})], {}),
    ],
    ids=["unchanged", "the latest has joined itself", "older versions", "grown from this node"],
)
def test_founders_are_stored_only_while_they_are_the_members(views: list[ClusterView], initial: dict[int, str]) -> None:
    sent = [cluster_info.decode(cluster_info.encode(each)) for each in views]
    own = identity.joined_by(latest(sent), 1)
    assert (own.members, own.own_url, own.joined_at) == (initial, URLS[0], views[0].members_at)
