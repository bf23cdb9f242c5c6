"""A simulated node: the production driver and Raft core on a simulated disk, restarted through the real recovery.

Replaces the event loop and the transport of the Raft process. Does not know why it is paused or crashed (`faults/`), or
what is checked (`checkers/`).
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from raftchat import _log
from raftchat.chat.messages.keys import Keys
from raftchat.ipc.membership_requests import Change
from raftchat.node.catch_up import CatchUp
from raftchat.node.driver import Driver
from raftchat.node.idempotency_keys import KeyTable
from raftchat.peers.codec import ChangeAnswer, ChangeRequest, Forward, ForwardAccepted, ForwardRefused, WireMessage
from raftchat.peers.snapshot_protocol import Manifest
from raftchat.raft import Membership, NotLeader, Persisted, Raft, Role
from raftchat.raft.messages import AppendEntries, AppendReply, InstallSnapshot
from tests.support.reference_log.log import KIND_MEMBERSHIP, KIND_NOOP, pack

from . import trace as t
from .disk import PowerLoss
from .install import Receiver
from .maintenance import SimMaintenance
from .plan import stream
from .scheduler import MS, NodeClock
from .storage import Storage
from .view import View
from .worker import Reading, Request, SimWorker

if TYPE_CHECKING:
    from .repair import SimRepair
    from .simulation import Simulation

FORWARDS = frozenset({Forward, ForwardAccepted, ForwardRefused, ChangeRequest, ChangeAnswer})
FREQUENT = frozenset({AppendEntries, AppendReply})


class SimNode:
    """Implements the driver's `Network`. `storage` is the driver's `Disk`, `worker` its `Clients` and only `Client`."""

    def __init__(self, simulation: Simulation, node_id: int, clock: NodeClock) -> None:
        self.id = node_id
        self.url = f"http://node-{node_id}"
        self.clock = clock
        self.up = False
        self.paused = self._deaf = False
        self.life = 0
        """Number of starts. What was scheduled in an earlier life is void."""
        self.storage = Storage(simulation, self)
        self.role, self.term, self.leader, self.commit_index = Role.FOLLOWER, 0, 0, 0
        """As of the last iteration."""
        self._simulation = simulation
        self._scheduler = simulation.scheduler
        self._see = simulation.observers
        self._trace = simulation.trace
        self.repair: SimRepair | None = None
        """Only in seeds with rot."""
        self.raft: Raft
        self.driver: Driver
        self.worker: SimWorker

    # Start and end

    def boot(self) -> None:
        assert not self.up
        self.life += 1
        if self.repair is not None and not self.repair.before_start():
            self._simulation.restart_later(self, 500 * MS)
            return
        try:
            self._recover()
        except PowerLoss:
            self.machine_stops()
            return
        self.up = True
        self.role, self.term, self.leader, self.commit_index = self.raft.role, self.raft.term, 0, 0
        self._iteration_is_due = False
        self._timer = 0
        self._timer_deadline_ms = float("inf")
        self._state: tuple[Role, int, int, int] | None = None
        """What checkers saw last."""
        for see in self._see.booted:
            see(self)
        storage = self.storage
        storage.recovered()
        view = storage.view
        self._trace.event(self._scheduler.now_us, t.BOOT, self.id, view.last_index, view.digests[-1])
        if self._trace.readable:
            torn = ", a torn tail was cut" if storage.log.recovery and storage.log.recovery.torn else ""
            self.say(f"starts: {storage.recovered_hard_state}, log to {view.last_index}{torn}")
        self.refresh()
        self.wake()

    def _recover(self) -> None:
        plan, storage = self._simulation.plan, self.storage
        # Who is added later begins with no members at all, as `--join` has it.
        first = self._simulation.membership
        storage.recover(first if self.id in first else Membership())
        self.raft = Raft(
            plan.config,
            self.id,
            storage.log,
            storage.recovered_hard_state,
            storage.history,
            stream(plan.seed, f"raft/{self.id}/{self.life}"),
            noop=pack(KIND_NOOP, b"", b""),
            pack_membership=lambda value: pack(KIND_MEMBERSHIP, b"", value),
            now_ms=self.clock.monotonic_ms(),
            incarnation=storage.incarnation,
            recovering=storage.recovering,
        )
        found = storage.found
        self.keys = KeyTable(
            plan.config,
            found.keys or Keys(plan.config),
            found.state.applied_index,
            storage.log,
            _log.keyed,
            lambda: self.raft.commit_index,
        )
        self.maintenance = SimMaintenance(self, self._simulation)
        self._attempts = 0
        self._catch_up: CatchUp = CatchUp(self._fetch, self.raft.needs_snapshot, self._begin_anew)
        self.worker = SimWorker(self, self._simulation)
        self.driver = Driver(
            plan.config,
            self.id,
            self.raft,
            storage.log,
            storage,
            self,
            self._catch_up,
            self.worker,
            _log.check_unstamped,
            request=stream(plan.seed, f"requests/{self.id}/{self.life}").getrandbits(62),
            keys=self.keys,
            incarnations=storage,
            own_url=self.url if self._simulation.moves else "",
            on_short_iteration=self._after_short_iteration if plan.short_iterations else None,
        )
        self._disk_was = self.driver.disk_state

    def crash(self, *, power_lost: bool) -> None:
        """`power_lost`: what was not synced may be gone. Otherwise only the process dies."""
        if not self.up:
            return
        self.up = self.paused = self._deaf = False
        self.storage.crash(power_lost=power_lost)
        self._trace.event(self._scheduler.now_us, t.FAULT, self.id, power_lost)
        if self._trace.readable:
            self.say("loses power" if power_lost else "is killed")
        for see in self._see.crashed:
            see(self, power_lost)
        self.refresh()

    def machine_stops(self) -> None:
        """Power was lost in the middle of a disk operation."""
        self._simulation.trace.reached["power lost within a disk operation"] += 1
        if self.up:
            self.crash(power_lost=True)
        else:
            self.storage.crash_while_down(power_lost=True)
        self._simulation.restart_later(self)

    def pause(self, *, deaf: bool) -> None:
        """`deaf`: what others send meanwhile is lost."""
        self.paused, self._deaf = True, deaf

    def resume(self) -> None:
        self.paused = self._deaf = False
        if self.up:
            self.wake()

    def say(self, text: str) -> None:
        self._trace.say(self._scheduler.now_us, self.id, text)

    @property
    def view(self) -> View:
        """What the log holds; while the node is down, what it held."""
        return self.storage.view

    # What arrives. A node that is down loses it, a paused one finds it later.

    def receive(self, source: int, message: WireMessage) -> None:
        if not self.up or self._deaf:
            return
        if self._trace.readable:
            self.say(f"◀ {source}: {message}")
        if type(message) is AppendEntries and message.batch is not None:
            message = _checked(message)
        if not self._hand_to(self._is_declined, message):
            return
        fast_path_inputs = self.driver.fast_path_inputs
        if self.driver.receive(source, message, None if self.paused else self.clock.monotonic_ms()):
            self.wake()
        elif self.driver.fast_path_inputs > fast_path_inputs:
            self._trace.reached["read needed no iteration"] += 1

    def _is_declined(self, message: WireMessage | Persisted) -> bool:
        return self.paused or not self.driver.short.step(message, self.clock.monotonic_ms())

    def _hand_to(self, take: Callable[..., bool], *arguments: Any) -> bool:
        """Return whether the input needs an iteration. A short iteration may append it at once, and lose power over
        that."""
        try:
            return take(*arguments)
        except PowerLoss:
            self.machine_stops()
            return False

    def connection_broke(self, peer: int) -> None:
        if self.up:
            self.driver.broken(peer)
            self.wake()

    def wrote(self, persisted: Persisted) -> None:
        """The disk has done what the driver asked for."""
        if not self._is_declined(persisted):
            return
        fast_path_inputs = self.driver.fast_path_inputs
        if self.driver.persisted(persisted, None if self.paused else self.clock.monotonic_ms()):
            self.wake()
        elif self.driver.fast_path_inputs > fast_path_inputs:
            self._trace.reached["durable without an iteration"] += 1

    def submit(self, asked: Request | Reading) -> bool:
        """From a client. False: there is nobody to connect to."""
        if not self.up:
            return False
        if isinstance(asked, Request):
            if not self._hand_to(self.worker.propose, asked):
                return True
        else:
            self.worker.readings[asked.number] = asked
            if not self.driver.read(self.worker, asked.number, None if self.paused else self.clock.monotonic_ms()):
                return True
        self.wake()
        return True

    def change(self, number: int, change: Change) -> None:
        """Somebody wants the members changed."""
        if self.up:
            self.driver.change(self.worker, number, change)
            self.wake()

    def hand_over(self, to: int) -> bool:
        """False if it does not lead."""
        if not self.up or self.paused:
            return False
        try:
            self.raft.transfer_leadership(to)
        except NotLeader, ValueError:
            return False
        self.wake()
        return True

    # The loop

    def wake(self) -> None:
        if not self._iteration_is_due and not self.paused:
            self._iteration_is_due = True
            self._scheduler.after(self._simulation.plan.iteration_us, self._iterate, self.life)

    def _iterate(self, life: int) -> None:
        if life != self.life or not self.up:
            return
        self._iteration_is_due = False
        if self.paused:
            return
        try:
            self.driver.iterate(*self.clock.read_ms())
        except PowerLoss:
            self.machine_stops()
            return
        self._after_iteration(self.driver.deadline_ms)

    def _after_short_iteration(self, now_ms: float, deadline_ms: float, has_committed: bool) -> None:
        self._trace.reached["short iteration"] += 1
        self._after_iteration(deadline_ms)

    def _after_iteration(self, deadline_ms: float) -> None:
        if self.driver.disk_state != self._disk_was:
            self._disk_was = self.driver.disk_state
            self.maintenance.wake()
        if self.driver.clock.has_leapt:
            self._trace.reached["clock leap not followed"] += 1
        raft = self.raft
        # Nobody lies here, so the code would.
        assert not raft.contradictions, raft.contradictions
        self.role, self.term, self.leader, self.commit_index = raft.role, raft.term, raft.leader, raft.commit_index
        digest = self.storage.view.digests[-1]
        state = (self.role, self.term, self.commit_index, digest)
        if state != self._state:
            self._state = state
            for see in self._see.turned:
                see(self)
        self._trace.event(self._scheduler.now_us, t.ITERATION, self.id, self.term, self.commit_index, digest)
        self._set_timer(deadline_ms)

    def _set_timer(self, deadline_ms: float) -> None:
        """At most one timer counts; one that proves too early sets the next."""
        if deadline_ms < self._timer_deadline_ms:
            self._timer_deadline_ms = deadline_ms
            self._timer += 1
            # A deadline that has passed takes an iteration, and time goes on between two iterations.
            delay_us = max(1, self.clock.true_us_until(deadline_ms))
            self._scheduler.after(delay_us, self._on_timer, self.life, self._timer)

    def _on_timer(self, life: int, timer: int) -> None:
        if life != self.life or timer != self._timer or not self.up:
            return
        self._timer_deadline_ms = float("inf")
        deadline_ms = self.driver.deadline_ms
        if deadline_ms != float("inf") and self.clock.true_us_until(deadline_ms) == 0:
            self.wake()
        else:
            self._set_timer(deadline_ms)

    def set_clock_rate(self, rate_ppm: int) -> None:
        self.clock.set_rate(rate_ppm)
        self._look_at_clock()

    def leap(self, by_ms: int) -> None:
        self.clock.leap(by_ms)
        self._look_at_clock()

    def _look_at_clock(self) -> None:
        if self.up:
            self._timer_deadline_ms = float("inf")
            self._set_timer(self.driver.deadline_ms)

    # Snapshots

    def _fetch(self, wanted: InstallSnapshot, on_received: Callable[[Manifest], None]) -> Any:
        self._attempts += 1
        self._trace.reached["snapshot transfer begun"] += 1
        return Receiver(self, self._simulation, wanted, self._attempts, on_received)

    def snapshot_asked(self, peer: int) -> None:
        """As `RaftProcess._snapshot_asked`: who begins again and again gets entries, if they are here."""
        attempts = self.maintenance.attempts
        attempts[peer] = attempts.get(peer, 0) + 1
        if attempts[peer] > self._simulation.plan.config.transfer_attempts_max:
            del attempts[peer]
            self._trace.reached["snapshot given up for entries"] += 1
            self.raft.snapshot_failed(peer)
            self.wake()

    def _begin_anew(self, index: int) -> None:
        """Installing is a restart: nothing is appended between here and the end."""
        self.storage.complete(index)
        if self._trace.readable:
            self.say(f"has the snapshot of {index} and starts anew")
        self.crash(power_lost=False)
        # The supervisor starts it again at once; under faults something may come in between.
        self._simulation.restart_later(self, None if self._simulation.faulty else 5 * MS)

    # The driver's network

    def send(self, to: int, message: WireMessage) -> bool:
        if self._trace.readable:
            self.say(f"▶ {to}: {message}")
        network = self._simulation.network
        if type(message) in FORWARDS:
            if not self.connected(to):
                return False
            network.send(self.id, to, message, once=True)
        else:
            for see in self._see.sending:
                see(self, to, message)
            if not self.dials(to):
                return False
            # Log bytes stay as they are on their way: the reference log hands out copies.
            network.send(self.id, to, message, rare=type(message) not in FREQUENT)
        return True

    def connected(self, peer: int) -> bool:
        """A cut is not noticed, a dead process is."""
        return self._simulation.nodes[peer].up and self.dials(peer)

    def dials(self, peer: int) -> bool:
        """Whether it has the peer's present URL."""
        moves = self._simulation.moves
        return moves is None or (self.id, peer) in moves.connections

    def flush(self) -> None:
        """What was sent has left."""

    def refresh(self) -> None:
        if self._simulation.moves:
            self._simulation.moves.refresh()


def _checked(message: AppendEntries) -> AppendEntries:
    """Who receives log bytes checks them, as the transport does."""
    batch = message.batch
    assert batch is not None
    parsed = _log.parse_batch(batch.data, batch.segment_id, batch.first_index)  # type: ignore[attr-defined]
    return AppendEntries(
        message.sender,
        message.term,
        message.prev_index,
        message.prev_term,
        message.commit_index,
        message.round,
        parsed,
    )
