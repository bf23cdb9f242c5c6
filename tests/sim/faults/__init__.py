"""The simulator's faults, one kind per file. Each draws from its own random stream whether and how it affects a seed.

A new kind needs a new file and a line in `run.py`. The file's name is the fault's name in `--faults` and seeds its
stream, so renaming a file changes the runs. Faults decide when things go wrong; they do not know the invariants.
"""

from __future__ import annotations

from random import Random
from typing import TYPE_CHECKING, ClassVar

from ..checkers import file_of

if TYPE_CHECKING:
    from ..simulation import Simulation


class Fault:
    """Base class of the faults. `share` is the fraction of seeds that have the fault."""

    share: ClassVar[float] = 0.5

    def __init__(self, simulation: Simulation, random: Random) -> None:
        """Draws its strength. The random numbers are its own."""
        self.simulation = simulation
        self.random = random

    def start(self) -> None:
        """The cluster starts."""
        raise NotImplementedError

    def heal(self) -> None:
        """Undo what has not been undone. `simulation.faulty` is false by now; what is still scheduled does nothing."""

    def unhealed(self) -> str:
        """What the cluster has yet to repair by itself after `heal`."""
        return ""

    def again(self, mean_us: int) -> None:
        """Call `strike` after a random while, as long as there are faults at all."""
        self.simulation.scheduler.after(int(self.random.expovariate(1.0) * mean_us), self._due)

    def _due(self) -> None:
        if self.simulation.faulty:
            self.strike()

    def strike(self) -> None:
        raise NotImplementedError

    @classmethod
    def name(cls) -> str:
        return file_of(cls)

    def __str__(self) -> str:
        names = [name for name in dir(self) if not name.startswith("_") and name != "share"]
        drawn = {name: value for name in names if isinstance(value := getattr(self, name), (int, float))}
        return f"{self.name()} {drawn}"
