"""Cluster membership: voters and learners with their URLs, and the allowed single-step changes (chapter 4).

Knows neither how far anybody's log is (`progress.py`) nor what an address means: URLs are opaque strings.
"""

from __future__ import annotations

from collections.abc import Mapping, Set
from dataclasses import dataclass, field

import orjson


@dataclass(frozen=True, slots=True)
class Membership:
    """One configuration. Immutable; every change makes a new one. Never mutate the mappings."""

    voters: Mapping[int, str] = field(default_factory=dict)
    """Node id → URL. A majority of these elects and commits."""
    learners: Mapping[int, str] = field(default_factory=dict)
    """Node id → URL. Learners get every entry but count in no majority (4.2.1)."""
    promoting: Set[int] = frozenset()
    """Learners that the leader promotes automatically once they have caught up (`promotion.py`)."""

    def __post_init__(self) -> None:
        if any(node < 1 for node in self.members):
            raise ValueError("node ids start at 1")
        both = self.voters.keys() & self.learners.keys()
        if both:
            raise ValueError(f"node {min(both)} cannot be voter and learner")
        others = self.promoting - self.learners.keys()
        if others:
            raise ValueError(f"node {min(others)} is to be promoted and is not a learner")

    @property
    def members(self) -> dict[int, str]:
        """Voters, then learners: node id → URL."""
        return {**self.voters, **self.learners}

    def __contains__(self, node: object) -> bool:
        return node in self.voters or node in self.learners

    def add(self, node: int, url: str, *, learner: bool = False, promoting: bool = False) -> Membership:
        """With one node more: a voter at once, a learner, or a learner that is `promoting`.

        Raises ValueError if it is a member already.
        """
        if node in self:
            raise ValueError(f"node {node} is a member already")
        if promoting:
            return Membership(self.voters, {**self.learners, node: url}, self.promoting | {node})
        if learner:
            return Membership(self.voters, {**self.learners, node: url}, self.promoting)
        return Membership({**self.voters, node: url}, self.learners, self.promoting)

    def remove(self, node: int) -> Membership:
        """Without one node. Raises ValueError if it is no member, or the last voter."""
        if node not in self:
            raise ValueError(f"node {node} is not a member")
        voters, learners = _without(self.voters, node), _without(self.learners, node)
        return Membership(voters, learners, self.promoting - {node})._with_a_voter()

    def promote(self, node: int) -> Membership:
        """A learner becomes a voter. Raises ValueError if it is not a learner."""
        if node not in self.learners:
            raise ValueError(f"node {node} is not a learner")
        voters = {**self.voters, node: self.learners[node]}
        return Membership(voters, _without(self.learners, node), self.promoting - {node})

    def demote(self, node: int) -> Membership:
        """Make a voter a learner, or cancel a learner's pending promotion.

        Raises ValueError if it is neither, or the last voter.
        """
        if node in self.promoting:
            return Membership(self.voters, self.learners, self.promoting - {node})
        if node not in self.voters:
            raise ValueError(f"node {node} is not a voter")
        learners = {**self.learners, node: self.voters[node]}
        return Membership(_without(self.voters, node), learners, self.promoting)._with_a_voter()

    def is_single_step(self, to: Membership) -> bool:
        """Whether any majority of this and any majority of `to` share a node: at most one voter differs (4.1)."""
        return len(self.voters.keys() ^ to.voters.keys()) <= 1

    def encode(self) -> bytes:
        """JSON; equal memberships give equal bytes, in whatever order they were built."""
        fields: dict[str, object] = {"Voters": _by_text(self.voters), "Learners": _by_text(self.learners)}
        if self.promoting:
            fields["Promoting"] = sorted(self.promoting)
        return orjson.dumps(fields, option=orjson.OPT_SORT_KEYS)

    @classmethod
    def decode(cls, data: bytes | bytearray | memoryview) -> Membership:
        """Inverse of `encode`. Raises ValueError for anything else."""
        fields = orjson.loads(data)
        if not isinstance(fields, dict) or fields.keys() - {"Promoting"} != {"Voters", "Learners"}:
            raise ValueError("a membership must have Voters and Learners, and may have Promoting")
        promoting = _ascending(fields["Promoting"]) if "Promoting" in fields else frozenset[int]()
        return cls(_by_number(fields["Voters"]), _by_number(fields["Learners"]), promoting)

    def _with_a_voter(self) -> Membership:
        if not self.voters:
            raise ValueError("the last voter cannot go")
        return self


def _without(nodes: Mapping[int, str], node: int) -> dict[int, str]:
    return {other: url for other, url in nodes.items() if other != node}


def _by_text(nodes: Mapping[int, str]) -> dict[str, str]:
    return {str(node): url for node, url in nodes.items()}


def _by_number(nodes: object) -> dict[int, str]:
    if not isinstance(nodes, dict) or not all(isinstance(url, str) for url in nodes.values()):
        raise ValueError("expected a JSON object that maps node ids to URLs")
    return {int(node): url for node, url in nodes.items()}


def _ascending(nodes: object) -> frozenset[int]:
    if not isinstance(nodes, list) or not nodes or not all(type(node) is int for node in nodes):
        raise ValueError("Promoting must be a list of node ids, or left out if there is none")
    if nodes != sorted(set(nodes)):
        raise ValueError("Promoting must be ascending")
    return frozenset(nodes)
