"""Fault: a node that is added again has another URL, and the only voter restarts at another URL.

In these runs a message arrives only if its sender dials the right URL, by the production `AddressBook`. Handshakes take
no time and ignore cuts. As in the transport, a connection carries one announcement, made when it was opened.
"""

from __future__ import annotations

from random import Random

from raftchat.peers.address_book import AddressBook, Announcement

from ..node import SimNode
from ..scheduler import MS
from ..simulation import Simulation
from . import Fault

POLL_US = 100 * MS


class Moves(Fault):
    def __init__(self, simulation: Simulation, random: Random) -> None:
        super().__init__(simulation, random)
        self._joined_at = dict.fromkeys(simulation.nodes, 0)
        self._used = {node.url for node in simulation.nodes.values()}
        self._books: dict[int, AddressBook] = {}
        self.connections: set[tuple[int, int]] = set()
        """(who dialled, who accepted)"""
        if simulation.plan.changing:
            simulation.moves = self

    def start(self) -> None:
        if self.simulation.moves:
            self._operate()

    def _operate(self) -> None:
        """What the operator does. A node that was added is started at its URL also after the faults."""
        simulation = self.simulation
        for leader in simulation.leaders()[:1]:
            index, membership = leader.raft.committed_membership
            for node, url in membership.members.items():
                if url not in self._used:
                    self._move(simulation.nodes[node], url, index, "member moved")
            alone = all(each.voters.keys() == {leader.id} for each in leader.raft.memberships)
            if alone and simulation.faulty and self.random.random() < 0.03:
                url = f"http://alone:{len(self._used)}"
                self._move(leader, url, leader.view.last_index + 1, "only voter moved")
        simulation.scheduler.after(POLL_US, self._operate)

    def _move(self, node: SimNode, url: str, index: int, what: str) -> None:
        self.simulation.say(f"node {node.id} moves to {url}")
        self.simulation.trace.reached[what] += 1
        node.crash(power_lost=False)
        node.url, self._joined_at[node.id] = url, index
        self._used.add(url)
        self.simulation.restart_later(node, MS)

    def refresh(self) -> None:
        """A node has started or stopped, or its memberships have changed."""
        up = {node.id: node for node in self.simulation.up()}
        self._books = {id: self._books.get(id) or _new_book(node) for id, node in up.items()}
        while (dialled := self._dialled(up)) != self.connections:
            for source, target in dialled - self.connections:
                self._books[target].announce(source, self._announcement(up[source]))
            for source, target in sorted(self.connections - dialled):
                self.simulation.connection_broke(source, target)
            self.connections = dialled
            for id, book in self._books.items():
                book.retain({source for source, target in dialled if target == id})

    def _dialled(self, up: dict[int, SimNode]) -> set[tuple[int, int]]:
        return {
            (source, target)
            for source, book in self._books.items()
            for target, url in book.urls().items()
            if target != source and target in up and up[target].url == url and self._accepts(up[target], up[source])
        }

    def _accepts(self, target: SimNode, source: SimNode) -> bool:
        is_guest = self._announcement(source).index > target.raft.committed_membership[0]
        return source.id in self._books[target.id].urls() or (
            is_guest and (source.id, target.id) not in self.connections
        )

    def _announcement(self, node: SimNode) -> Announcement:
        return Announcement(node.url, max(node.raft.committed_membership[0], self._joined_at[node.id]))


def _new_book(node: SimNode) -> AddressBook:
    return AddressBook(lambda: node.raft.possible_members, lambda: node.raft.committed_membership[0])
