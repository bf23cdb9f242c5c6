"""Runs one seed, and lists the checkers and faults that take part. Add new ones to these lists."""

from __future__ import annotations

import gc
import logging
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from .checkers import Checker
from .checkers.chat_state import ChatStates
from .checkers.durability import Durability
from .checkers.election_safety import ElectionSafety
from .checkers.hard_state import HardStates
from .checkers.history import Histories
from .checkers.keys import IdempotencyKeys
from .checkers.leader_append_only import LeaderAppendOnly
from .checkers.leader_completeness import LeaderCompleteness
from .checkers.leader_transfer import LeaderTransfer
from .checkers.linearizable import Linearizable
from .checkers.log_matching import LogMatching
from .checkers.membership import Memberships
from .checkers.messages import Messages
from .checkers.named_files import NamedFiles
from .checkers.promises import Promises
from .checkers.state_machine_safety import StateMachineSafety
from .coverage import Coverage
from .faults import Fault
from .faults.ambush import TargetedPowerLoss
from .faults.amnesia import Amnesia
from .faults.clocks import Clocks
from .faults.crash import Crash
from .faults.cut import Cut
from .faults.full_disk import FullDisk
from .faults.late_votes import LateVotes
from .faults.lost_disk import LostDisk
from .faults.members import Members
from .faults.moves import Moves
from .faults.noise import Noise
from .faults.partition import Partition
from .faults.pause import Pause
from .faults.relay import LeaderChurn
from .faults.rivals import Rivals
from .faults.rot import Rot
from .faults.scarce_disk import ScarceDisk
from .faults.slow_disk import SlowDisk
from .faults.stray import DivergedLeader
from .faults.transfer import Transfer
from .faults.turns import Turns
from .record_cache import remembered_checks
from .simulation import Result, Simulation
from .table_files import merges_at_random

OUTSIDE: tuple[type[Checker], ...] = (
    ElectionSafety,
    LeaderAppendOnly,
    LogMatching,
    StateMachineSafety,
    LeaderCompleteness,
    Linearizable,
    Histories,
    IdempotencyKeys,
    ChatStates,
    Messages,
)
"""Checkers of properties that a user of the cluster could observe."""
CHECKERS: tuple[type[Checker], ...] = (
    *OUTSIDE,
    HardStates,
    Durability,
    Promises,
    Memberships,
    LeaderTransfer,
    NamedFiles,
)
"""All checkers, including those of what must hold before a node sends a message."""
FAULTS: tuple[type[Fault], ...] = (
    Noise,
    Cut,
    Partition,
    Crash,
    Pause,
    SlowDisk,
    FullDisk,
    Clocks,
    Transfer,
    TargetedPowerLoss,
    LeaderChurn,
    Rivals,
    LateVotes,
    Members,
    LostDisk,
    Amnesia,
    DivergedLeader,
    ScarceDisk,
    Moves,
    Rot,
    Turns,
)


def run_seed(
    seed: int,
    tell: Callable[[str], None] | None = None,
    checkers: tuple[type[Checker], ...] = CHECKERS,
    faults: tuple[type[Fault], ...] = FAULTS,
    kind: type[Simulation] = Simulation,
) -> Result:
    """`tell` receives the lines of the readable trace. The same seed gives the same `Result`."""
    with _undisturbed(), remembered_checks(), merges_at_random(seed):
        return kind(seed, tell).run((*checkers, Coverage), faults)


@contextmanager
def _undisturbed() -> Iterator[None]:
    """Disables logging, as failures are intended here, and defers garbage collection until the short run ends."""
    disabled, collecting = logging.root.manager.disable, gc.isenabled()
    logging.disable(logging.CRITICAL)
    gc.disable()
    try:
        yield
    finally:
        logging.disable(disabled)
        if collecting:
            gc.enable()


def replay_command(seed: int, mutant: str | None = None) -> str:
    """The command that replays a failing seed and prints its events."""
    return f"python -m tests.sim --seed {seed} --trace" + (f" --mutant {mutant}" if mutant else "")
