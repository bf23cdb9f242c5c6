"""A node with an empty directory finds its existing cluster, reports obstacles, and never leaves or
starts a cluster.
"""

from __future__ import annotations

import asyncio
from collections.abc import Mapping

import pytest

from raftchat.datadir import identity
from raftchat.datadir.cluster_view import ClusterView
from raftchat.datadir.identity import Identity
from raftchat.node.membership import existing_cluster
from raftchat.node.membership.existing_cluster import ExistingCluster, choose_cluster
from tests.support.cluster_views import cluster_view

A, B, C, D = (f"http://{host}:12379" for host in ("alpha", "beta", "gamma", "delta"))
MINE = identity.bootstrap(3, [A, B, C])
"""Node 3 of a cluster that is to begin."""


def view(
    members: Mapping[int, str], *, at: int = 5, cluster: str = "c1", epoch: int = 1, is_new: bool = False
) -> ClusterView:
    return cluster_view(cluster, epoch, at, dict(members), "http://127.0.0.1:12380", is_new)


HAS_ME = {1: A, 3: C, 4: D}


def test_it_belongs_to_the_cluster_that_has_it_at_its_url() -> None:
    """Of several that tell, the one that knows the latest membership counts."""
    latest = view(HAS_ME, at=9)
    assert choose_cluster(MINE, {A: view({1: A, 3: C}), B: latest}) == (latest, "")


def test_a_restored_cluster_has_another_epoch() -> None:
    restored = view(MINE.members, cluster=MINE.cluster_id, epoch=1743240913)
    assert choose_cluster(MINE, {A: restored}) == (restored, "")


@pytest.mark.parametrize("is_new", [True, False])
def test_its_own_cluster_is_none_to_join(is_new: bool) -> None:
    """Whether it begins, or has begun and this member lost its directory: it is of it already."""
    assert choose_cluster(MINE, {A: view(MINE.members, cluster=MINE.cluster_id, is_new=is_new)}) == (None, "")


def test_nobody_answers() -> None:
    assert choose_cluster(MINE, {}) == (None, "")


IN_THE_WAY = {
    "not added": (
        {A: view({1: A, 2: B})},
        f"raft-chat member add 3 {C}, on a machine where one of its nodes runs. To begin a new",
    ),
    "its id is taken": ({A: view({1: A, 3: D})}, f"node 3 is a member at {D}, and --cluster has it at {C}"),
    "its URL is taken": ({A: view({1: A, 2: C})}, f"{C} is registered as node 2, and this is node 3"),
    "two clusters have it": ({A: view(HAS_ME), B: view(HAS_ME, cluster="c2")}, "are in different clusters, and each"),
    "another list": (
        {A: view({1: A, 2: B, 3: D}, at=0, is_new=True)},
        f"{A} was started with --cluster {A},{B},{D}, and this one with --cluster {A},{B},{C}: a new",
    ),
}


@pytest.mark.parametrize(("told", "words"), IN_THE_WAY.values(), ids=IN_THE_WAY.keys())
def test_what_is_in_the_way_is_told_with_the_remedy(told: dict[str, ClusterView], words: str) -> None:
    found, problem = choose_cluster(MINE, told)
    assert found is None
    assert words in problem


def looked(
    answers: list[dict[str, ClusterView]], monkeypatch: pytest.MonkeyPatch, patience: int = 100
) -> list[Identity]:
    """What is joined when the others answer with one of these after the other."""
    monkeypatch.setattr(existing_cluster, "ASK_INTERVAL_S", 0)
    joined: list[Identity] = []
    rounds = iter(answers)
    now: dict[str, ClusterView] = {}
    left = patience

    def ask(url: str) -> ClusterView:
        nonlocal now
        if url == A:
            now = next(rounds, now)
        if url not in now:
            raise ConnectionRefusedError(url)
        return now[url]

    def goes_on() -> bool:
        nonlocal left
        left -= 1
        return left > 0

    asyncio.run(ExistingCluster(MINE, ask).find(goes_on, joined.append))
    return joined


def test_it_joins_as_soon_as_it_is_added(monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture) -> None:
    without = {A: view({1: A, 2: B})}
    (mine,) = looked([{}, without, without, {B: view(HAS_ME, at=9, epoch=7)}], monkeypatch)
    assert mine == identity.joined(3, C, "c1", 7, 9)
    assert caplog.text.count("does not have this node") == 1


def test_it_does_not_join_once_its_own_cluster_has_begun(monkeypatch: pytest.MonkeyPatch) -> None:
    assert looked([{}, {}, {A: view(HAS_ME)}], monkeypatch, patience=4) == []
