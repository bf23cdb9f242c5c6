"""Decides whether a node may take over its cluster, from what the other nodes have answered. No I/O, no clock."""

from __future__ import annotations

from collections.abc import Container, Iterable, Mapping
from enum import Enum
from typing import NamedTuple

from raftchat.config import RELEASE_OLDEST
from raftchat.datadir.cluster_view import ClusterView, Standing
from raftchat.datadir.identity import Identity
from raftchat.raft import Membership
from raftchat.raft.quorum import majority


class Place(NamedTuple):
    """Another node, and the peer URL at which it is expected."""

    node: int
    url: str

    def __str__(self) -> str:
        return f"Node {self.node} at {self.url}"


class Sign(NamedTuple):
    """A sign of life: an answer from another node at one of the chat's public addresses."""

    node: int
    """The member that is expected at the address. 0: all members share the address."""
    url: str
    is_serving: bool
    """Whether the node that answered has a leader."""


class NoView(Enum):
    """Why a node has not described itself. Each value completes a sentence that begins with the node."""

    DARK = "cannot be reached"
    STOPPED = "does not run, although its machine answers"
    BROKEN = "does not answer as a working node"
    HANGS = "accepts connections, but does not answer"
    LOCKED = "has another cluster key or certificate"
    TOO_OLD = f"runs a version before {RELEASE_OLDEST}"


Answer = ClusterView | NoView
_MAY_BE_ALIVE = {
    NoView.HANGS: "It may only be slow, or starting",
    NoView.LOCKED: "Compare those of both nodes",
    NoView.TOO_OLD: "Upgrade it first",
}
"""The failures to answer after which a node may still be alive, each with the advice for the operator."""


class Verdict:
    """Collects the answers of several rounds. A node that once seemed alive counts as alive if it falls silent."""

    def __init__(self, own: Identity, membership: Membership, standing: Standing, lost: Container[int] = ()) -> None:
        """`lost`: the nodes that the operator declares lost, although something answers at their addresses."""
        self._own = own
        self._voters = membership.voters.keys()
        self.standing = standing
        self._lost = lost
        self._answers: dict[Place, Answer] = {}
        self._signs: set[Sign] = set()

    def note_signs(self, signs: Iterable[Sign]) -> None:
        self._signs.update(signs)

    def note(self, answers: Mapping[Place, Answer]) -> None:
        for place, answer in answers.items():
            before = self._answers.get(place, NoView.DARK)
            seemed_alive = before in _MAY_BE_ALIVE if isinstance(before, NoView) else place in self.members()
            if isinstance(answer, ClusterView) or not seemed_alive:
                self._answers[place] = answer

    def _views(self) -> dict[Place, ClusterView]:
        return {
            place: answer
            for place, answer in self._answers.items()
            if isinstance(answer, ClusterView) and answer.cluster_id == self._own.cluster_id and not answer.is_new
        }

    def members(self) -> dict[Place, ClusterView]:
        """Return the nodes that have answered with data of this cluster and epoch."""
        return {place: view for place, view in self._views().items() if view.epoch == self._own.epoch}

    def described(self) -> list[str]:
        """Return one sentence for each node."""
        return [f"{place} {self._state_of(place)}." for place in sorted(self._answers)]

    def _state_of(self, place: Place) -> str:
        if isinstance(answer := self._answers[place], NoView):
            sign = min((each for each in self._signs if each.node == place.node), default=None)
            if sign is None or answer in (NoView.LOCKED, NoView.TOO_OLD):
                return answer.value
            return f"answers at {sign.url}, but not at its peer port"
        return "runs" if place in self.members() else "runs, but without this chat's data"

    def warning(self) -> str:
        """Return advice if a node is stopped on a machine that answers, or else an empty string."""
        refusing = {place.node for place, answer in self._answers.items() if answer is NoView.STOPPED}
        stopped = sorted(refusing - {sign.node for sign in self._signs})
        if not stopped:
            return ""
        return (
            f"the machine of node {' and of node '.join(map(str, stopped))} answers. If the data is still there, it "
            "may be more recent: start that node first."
        )

    def early_refusal(self) -> str:
        """Return a reason against the takeover that more waiting would not remove, or an empty string."""
        for place, view in self._views().items():
            if self._own.epoch in view.ended_epochs:
                return f"{place} has the chat, which was recovered already. Start this node: its log says how to join."
        members = self.members()
        able = {place.node for place, view in members.items() if not view.standing.is_recovering}
        able |= set() if self.standing.is_recovering else {self._own.member_id}
        if (count := len(able & self._voters)) >= majority(len(self._voters)):
            return (
                f"The majority is not lost: {count} of {len(self._voters)} voters are there. `raft-chat status` says "
                "what else is needed. If this node is stopped, start it first."
            )
        ends = [(view.standing.log_end, place) for place, view in members.items()]
        if ends and max(ends)[0] > self.standing.log_end:
            return f"{max(ends)[1]} has a more recent copy. Run `raft-chat recover` there, unless it has a leader."
        return self._refusal_by_signs(is_serving=True)

    def _refusal_by_signs(self, *, is_serving: bool) -> str:
        """Return why the signs of life forbid a takeover, or "". Nodes that answered at their peer port are skipped."""
        unseen = {place.node for place in self._answers} - {
            place.node for place, answer in self._answers.items() if isinstance(answer, ClusterView)
        }
        for sign in sorted(self._signs, reverse=True):
            suspects = sorted(node for node in unseen if sign.node in (0, node) and node not in self._lost)
            if sign.is_serving == is_serving and suspects:
                who, flags = f"Node {sign.node}" if sign.node else "A node", (f"--lost {node}" for node in suspects)
                state = "The majority is not lost. " * is_serving + f"{who} {'serves' if is_serving else 'runs'}"
                return (
                    f"{state} at {sign.url}, and only its peer port cannot be reached. Check the firewalls and the "
                    f"network between the servers. If that is another chat, repeat this command with {' '.join(flags)}."
                )
        return ""

    def refusal(self) -> str:
        """Return the reason against the takeover once the waiting is over, or an empty string."""
        if reason := self.early_refusal():
            return reason
        for place, view in self.members().items():
            if view.standing.has_leader:
                return f"The majority is not lost. {place} has a leader, so check this server's network."
        for place, answer in self._answers.items():
            if isinstance(answer, NoView) and answer in _MAY_BE_ALIVE and place.node not in self._lost:
                cure = _MAY_BE_ALIVE[answer]
                return (
                    f"{place} {self._state_of(place)}. {cure}. If it is lost for good, switch it off, or repeat this "
                    f"command with --lost {place.node}."
                )
        return self._refusal_by_signs(is_serving=False)
