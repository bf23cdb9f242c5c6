"""Fault: all nodes keep asking for the turn to restart, and restart when they get it.

The state and the rules are the real ones. The command and the members' reports are modelled, with delays between all
steps. Some commands are killed or suspended, and some nodes stay down for longer than their turn.
"""

from __future__ import annotations

from random import Random

from raftchat.chat.cluster.restart_turns import Claim, TakeTurn
from raftchat.chat.commands import Command
from raftchat.server.jobs.health.members import ClusterStatus, Files, Member
from raftchat.server.jobs.restart_turns import rules
from tests.support.reference_log.log import pack

from ..checkers import Violation
from ..node import SimNode
from ..scheduler import MS, SECOND
from ..simulation import Simulation
from ..worker import Post, Request
from . import Fault

TURN_MS = 8000
BROKEN = "broken"
"""The name of a simulated version to which every upgrade fails."""


class Turns(Fault):
    share = 0.1
    mishap_share = 0.1
    """The share of each of these: killed commands, suspended commands, broken versions, nodes that stay down."""

    def __init__(self, simulation: Simulation, random: Random) -> None:
        super().__init__(simulation, random)
        self._reached = simulation.trace.reached
        self._timers: dict[str, rules.TurnTimer] = {}
        self._asked: dict[Claim, tuple[float, list[int]]] = {}
        """For each request: when the restart must have begun, by its node's clock, and the voters that it knew."""
        self._stopped: dict[int, int] = {}
        """By node, its last life that a turn has ended."""

    def start(self) -> None:
        for node in self.simulation.nodes.values():
            self._tick(node)

    def unhealed(self) -> str:
        turns = (node.maintenance.state.restart_turns.current for node in self.simulation.leaders()[:1])
        return next((f"node {turn.claim.node} still has the turn" for turn in turns if turn), "")

    def _tick(self, node: SimNode) -> None:
        simulation = self.simulation
        if simulation.clients.open:
            simulation.scheduler.after(self.random.randrange(200, 500) * MS, self._tick, node)
        if not (node.up and not node.paused and node.driver.caught_up and node.maintenance.state.level >= 5):
            return
        turns, start_id = node.maintenance.state.restart_turns, f"{node.id}/{node.life}"
        timer = self._timers.setdefault(start_id, rules.TurnTimer(TURN_MS, start_id, lambda claim: False))
        if end := timer.due(turns, node.id, node.raft.membership.__contains__, node.clock.monotonic_ms()):
            self._reached[f"turn: {end.outcome}"] += 1
            self._propose(node, end.command())
        elif turns.current is None and simulation.faulty:
            self._ask(node, Claim(node.id, start_id, str(simulation.scheduler.now_us), BROKEN * self._has_mishap()))
        elif turns.current and turns.current.claim.start_id == start_id:
            asked = self._asked.pop(turns.current.claim, None)
            if asked and not self._has_mishap():
                suspended_us = self.random.randrange(2 * TURN_MS * MS) * self._has_mishap()
                simulation.scheduler.after(suspended_us, self._restart, node, node.life, *asked)

    def _has_mishap(self) -> bool:
        return self.random.random() < self.mishap_share

    def _ask(self, node: SimNode, claim: Claim) -> None:
        state, voters = node.maintenance.state, sorted(node.raft.membership.voters)
        status = ClusterStatus(node.id, node.leader, [self._report(self.simulation.nodes[each]) for each in voters])
        if not rules.why_needed(status, state.applied_index, self.simulation.plan.config.election_timeout_ms):
            self._asked[claim] = node.clock.monotonic_ms() + rules.USABLE_SHARE * TURN_MS, voters
            command = TakeTurn(claim, state.restart_turns.changed_at).command()
            self.simulation.scheduler.after(self.random.randrange(300 * MS), self._propose, node, command)

    def _report(self, node: SimNode) -> Member:
        if not node.up or node.paused:
            return Member(node.id, "voter", connected=node.up)
        files = Files(complete_index=node.commit_index)
        return Member(node.id, "voter", version="simulated", match_index=node.view.last_index, files=files)

    def _propose(self, node: SimNode, command: Command) -> None:
        record = pack(*command)
        node.submit(Request(0, node.id, [Post(0, outcome="unknown", record=record)], record))

    def _restart(self, node: SimNode, life: int, until_ms: float, voters: list[int]) -> None:
        if node.up and node.life == life and node.clock.monotonic_ms() < until_ms and self.simulation.faulty:
            node.hand_over(self.random.choice(voters))
            self.simulation.scheduler.after(self.random.randrange(SECOND // 2), self._stop, node, life, voters)

    def _stop(self, node: SimNode, life: int, voters: list[int]) -> None:
        simulation = self.simulation
        if not (node.up and node.life == life and simulation.faulty):
            return
        for other in (simulation.nodes[each] for each in voters):
            if not other.up and self._stopped.get(other.id) == other.life:
                raise Violation("turns", f"node {node.id} restarts while node {other.id} is down for its own turn")
        node.crash(power_lost=False)
        self._stopped[node.id] = node.life
        self._reached["turn: restart"] += 1
        simulation.restart_later(node, 2 * TURN_MS * MS if self._has_mishap() else None)
