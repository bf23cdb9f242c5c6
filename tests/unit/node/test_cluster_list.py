"""`--cluster` compared with the membership in the data directory: what is accepted, refused with a
remedy, or logged.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from raftchat.console.exits import CANNOT_START, NodeFailed
from raftchat.datadir import identity
from raftchat.datadir.identity import Identity
from raftchat.node.membership.cluster_list import ClusterList
from raftchat.raft import Membership

A, B, C, D, ELSEWHERE = (f"http://{host}:12379" for host in ("alpha", "beta", "gamma", "delta", "elsewhere"))
ONE, THREE = [A], [A, B, C]


def settled(tmp_path: Path, mine: Identity, members: Membership, given: list[str]) -> Identity:
    return ClusterList(given, mine.member_id, str(tmp_path)).settle(mine, members, 7, recovering=False)


def refused(tmp_path: Path, mine: Identity, members: Membership, given: list[str]) -> str:
    with pytest.raises(NodeFailed) as failed:
        settled(tmp_path, mine, members, given)
    assert failed.value.code == CANNOT_START
    assert identity.load(str(tmp_path)) is None
    return str(failed.value)


@pytest.mark.parametrize(
    "given", [THREE, [A, B, C, D], [A, B], [A, "", C], [A], [A, C, B], [A, D, ELSEWHERE]], ids=",".join
)
def test_a_member_of_a_larger_cluster_goes_on_whoever_else_is_in_the_list(tmp_path: Path, given: list[str]) -> None:
    mine = identity.bootstrap(1, THREE)
    assert settled(tmp_path, mine, Membership(mine.members), given) == mine


def test_one_that_has_just_joined_goes_on(tmp_path: Path) -> None:
    mine = identity.joined(4, D, "c1", 1, 9)
    assert settled(tmp_path, mine, Membership(), [A, B, C, D]) == mine


@pytest.mark.parametrize("given", [THREE, [A, B]], ids=",".join)
def test_a_cluster_of_one_does_not_become_several_by_a_list(tmp_path: Path, given: list[str]) -> None:
    said = refused(tmp_path, identity.bootstrap(1, ONE), Membership({1: A}), given)
    assert f"start this node with\n  --cluster {A}\n" in said
    for node, url in enumerate(given[1:], start=2):
        assert f"\n  raft-chat member add {node} {url}\n" in said
        assert f"\n  raft-chat --id {node} --cluster {','.join(given)} …\n" in said
    assert "empty --data-dir" in said
    assert said.index("If the cluster has grown already") < said.index("start this node with")


def test_a_recovering_only_voter_is_not_sent_to_other_nodes(tmp_path: Path) -> None:
    """What is left of three nodes was copied to another host."""
    given = ClusterList([ELSEWHERE], 1, str(tmp_path))
    with pytest.raises(NodeFailed, match="raft-chat trust"):
        given.settle(identity.bootstrap(1, THREE), Membership({1: A}), 7, recovering=True)


def test_it_takes_the_list_once_another_was_added(tmp_path: Path) -> None:
    mine = identity.bootstrap(1, ONE)
    assert settled(tmp_path, mine, Membership({1: A}, {2: B}), [A, B]) == mine


def test_what_is_left_of_three_still_takes_the_list_that_they_began_with(tmp_path: Path) -> None:
    mine = identity.bootstrap(1, THREE)
    assert settled(tmp_path, mine, Membership({1: A}), THREE) == mine


@pytest.mark.parametrize("learners", [{}, {2: B}])
def test_the_only_voter_is_where_it_says(
    tmp_path: Path, learners: dict[int, str], caplog: pytest.LogCaptureFixture
) -> None:
    """Nobody else could know better. Who took the wrong directory is told whose it is."""
    given = [ELSEWHERE, *learners.values()]
    mine = settled(tmp_path, identity.bootstrap(1, ONE), Membership({1: A}, learners), given)
    assert mine.own_url == ELSEWHERE
    assert identity.load(str(tmp_path)) == mine
    assert f"{tmp_path} belonged to a node at {A}: from now on it is at {ELSEWHERE}" in caplog.text


@pytest.mark.parametrize(
    ("members", "way"),
    [
        (Membership({1: A, 2: B, 3: C}), "it keeps its directory"),
        (Membership({1: A, 2: B}, {3: C}), "it keeps its directory"),
        (Membership({2: B, 3: C}), "needs both voters"),
        (Membership({1: A}, {3: C}), "it keeps its directory"),
    ],
)
def test_any_other_has_to_be_moved_by_its_cluster(tmp_path: Path, members: Membership, way: str) -> None:
    """A typo in its own URL would otherwise be a member that nobody reaches."""
    said = refused(tmp_path, identity.bootstrap(3, THREE), members, [A, B, ELSEWHERE])
    assert f"belongs to node 3 at {C}, and --cluster has it at {ELSEWHERE}. If that is wrong, fix --cluster" in said
    assert f"\n  raft-chat member remove 3\n  raft-chat member add 3 {ELSEWHERE}\n" in said
    assert way in said
