"""A run whose faults end with the loss of the majority. A survivor takes over, and the cluster grows again.

The verdict, the announced entry and the new epoch's entries are the product's. The simulator has no handshake, so the
former members return with empty disks.
"""

from __future__ import annotations

from dataclasses import replace

from raftchat.backup.recency import complete_index
from raftchat.datadir import identity
from raftchat.datadir.cluster_view import Standing
from raftchat.ipc.membership_requests import Action, Change
from raftchat.node.takeover import entries
from raftchat.node.takeover.verdict import NoView, Place, Verdict
from tests.support.cluster_views import cluster_view

from .checkers import Violation
from .disk import PowerLoss
from .node import SimNode
from .plan import HEALED_WITHIN_S, stream
from .scheduler import SECOND
from .simulation import Simulation


def _standing(node: SimNode) -> Standing:
    return Standing(node.storage.log.last_term, node.storage.log.last_index, node.storage.recovering)


def _identity(node: SimNode) -> identity.Identity:
    return identity.Identity("cluster", node.id, 1, {node.id: node.url})


def _require(holds: bool, text: str) -> None:
    if not holds:
        raise Violation("takeover", text)


class LostMajority(Simulation):
    def _heal(self) -> None:
        self._random = stream(self.plan.seed, "takeover")
        self.plan = replace(self.plan, restart_all=True)
        super()._heal()
        self._survivors = set()
        for node in self.nodes.values():
            node.crash(power_lost=self._random.random() < 0.5)
        self._wait(self.plan.patience_us + 10 * SECOND)  # No message of the old epoch is under way after that.
        for node in self._random.sample(list(self.nodes.values()), min(len(self.nodes), self._random.choice((1, 2)))):
            node.boot()
        survivor = next((node for node in self.up() if node.view.last_index and not self._refusal(node)), None)
        if survivor is not None:
            self._take_over(survivor)
        self._survivors = set(self.nodes)
        for node in self.nodes.values():
            if not node.up:
                node.boot()
        if survivor is not None:
            self._grow(survivor)
        self.plan = replace(self.plan, heal_us=self.scheduler.now_us)

    def _wait(self, duration_us: int) -> None:
        self.scheduler.run_until(self.scheduler.now_us + duration_us)

    def _refusal(self, node: SimNode) -> str:
        verdict = Verdict(_identity(node), node.raft.membership, _standing(node))
        for other in self.nodes.values():
            if other is not node:
                view = other.up and cluster_view("cluster", 1, 0, {}, "", other.raft.is_new, standing=_standing(other))
                verdict.note({Place(other.id, other.url): view or NoView.DARK})
        self.trace.reached["takeover refused"] += bool(verdict.refusal())
        return verdict.refusal()

    def _take_over(self, survivor: SimNode) -> None:
        storage, old = survivor.storage, list(self.committed.digests)
        announced = complete_index(storage.history[0][0], storage._hard.commit, storage.log.last_index)
        held = max(self._shared(node, old) for node in self.up())
        # The checkers keep a list of all entries, so the gap in the IDs is left to `tests/nodes/takeover/`.
        plan = entries.plan(storage.log, storage._hard, 0, storage.log.last_time_ms)._replace(gap=0)
        for node in self.nodes.values():
            node.crash(power_lost=False)
            if node is not survivor:
                node.storage.lose(None)
        self.observers.__init__()
        self._append_despite_power_losses(survivor, identity.taking_over(_identity(survivor), 2, plan))

        kept = self._shared(survivor, old)
        _require(kept >= min(announced, len(old) - 1), f"all up to {announced} was announced, and {kept} is kept")
        _require(kept >= held, f"a node that is left had the committed entries up to {held}, and {kept} is kept")
        _require(storage.log.last_index == plan.kept_index + 3, "entries are missing or doubled")
        self.trace.reached["takeover"] += 1
        self.trace.reached["takeover kept entries beyond its commit index"] += kept > announced
        self.trace.reached["takeover kept a deposed leader's entries"] += kept < min(plan.kept_index, len(old) - 1)
        self._begin_history(survivor, kept)

    @staticmethod
    def _shared(node: SimNode, digests: list[int]) -> int:
        """Return the last entry of that history which the node has."""
        return sum(own == other for own, other in zip(node.view.digests, digests, strict=False)) - 1

    def _append_despite_power_losses(self, survivor: SimNode, own: identity.Identity) -> None:
        storage = survivor.storage
        for operations in (*(self._random.randrange(40) for _ in range(3)), -1):
            storage.disk.operations_left = operations
            try:
                storage.recover(self.membership)
                entries.append(storage.log, storage._hard, own)
            except PowerLoss:
                self.trace.reached["takeover interrupted"] += 1
            storage.crash_while_down(power_lost=True)
        storage.recover(self.membership)
        storage.recovering = False

    def _begin_history(self, survivor: SimNode, kept: int) -> None:
        """Make the survivor's log the history. The checkers still require every acknowledged post up to `kept`."""
        committed, log = self.committed, survivor.storage.log
        committed.digests[:], committed.terms[:] = survivor.view.digests, survivor.view.terms
        committed.entries[kept + 1 :] = tail = log.entries(kept + 1, log.last_index)
        revived = {entry.value for entry in tail}
        for post in (*self.clients.posts, *self.clients.repeats):
            is_lost = post.outcome == "ok" and post.index > kept
            self.trace.reached["takeover lost an acknowledged post"] += is_lost
            if is_lost or post.value in revived:
                post.outcome = "unknown"
        self.checkers = [type(checker)(self) for checker in self.checkers]
        for checker in self.checkers:
            self.observers.add(checker)

    def _grow(self, survivor: SimNode) -> None:
        for node in [node for node in self.nodes.values() if node is not survivor][:2]:
            for second in range(HEALED_WITHIN_S):
                if node.id in survivor.raft.membership.voters:
                    break
                survivor.change(1000 * node.id + second, Change(Action.ADD, node.id, f"{node.url}:1"))
                self._wait(SECOND)
            _require(node.id in survivor.raft.membership.voters, f"node {node.id} did not become a voter again")
