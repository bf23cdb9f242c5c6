"""Which checkers and which faults take part, and a run of one seed. New ones are added to these lists."""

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
from .checkers.linearizable import Linearizable
from .checkers.log_matching import LogMatching
from .checkers.membership import Memberships
from .checkers.messages import Messages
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
from .faults.noise import Noise
from .faults.partition import Partition
from .faults.pause import Pause
from .faults.relay import LeaderChurn
from .faults.rivals import Rivals
from .faults.scarce_disk import ScarceDisk
from .faults.slow_disk import SlowDisk
from .faults.stray import DivergedLeader
from .faults.transfer import Transfer
from .record_cache import remembered_checks
from .simulation import Result, Simulation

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
"""What a user of the cluster could come to feel."""
CHECKERS: tuple[type[Checker], ...] = (*OUTSIDE, HardStates, Durability, Promises, Memberships)
"""These also know what each node must have on its disk before it speaks."""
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
)


def run_seed(
    seed: int,
    tell: Callable[[str], None] | None = None,
    checkers: tuple[type[Checker], ...] = CHECKERS,
    faults: tuple[type[Fault], ...] = FAULTS,
) -> Result:
    """`tell` gets the lines of the story. The same seed gives the same `Result`."""
    with _undisturbed(), remembered_checks():
        return Simulation(seed, tell).run((*checkers, Coverage), faults)


@contextmanager
def _undisturbed() -> Iterator[None]:
    """What goes wrong here is meant to, so nobody is told. A run is short: its garbage is collected behind it."""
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
    """What to type to see a failing seed again, told as a story."""
    return f"python -m tests.sim --seed {seed} --trace" + (f" --mutant {mutant}" if mutant else "")
