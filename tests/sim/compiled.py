"""Compiles the code under test with mypyc, so that the simulator runs more seeds a minute with the same traces.

`python -m tests.sim.compiled DIRECTORY` copies `raftchat` there and compiles the modules that a run spends its time in.
It then compares the traces of a few seeds with those of the plain sources. To run the compiled code, put that directory
first in PYTHONPATH, as `make seeds SEEDS=…` does. Bugs cannot be planted in compiled code: `mutants` raises an error.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from pathlib import Path

SOURCES = Path(__file__).parents[2] / "src"
MODULES = {
    "raft": "*",
    "maintenance": "ballast compaction maintenance reclaim retention retry_tracker",
    "node": "driver forward full_disk group_commit idempotency_keys leader_contact log_clock proposals "
    "reads request_queue step_down",
    "node/membership": "requests rules",
    "chat": "apply",
    "chat/messages": "keys",
    "datadir": "hard_state snapshot",
}
"""Package → what of it. Not the reference log: the simulator derives its own from it, and remembers what it checked.
Nor `maintenance/tables.py`, whose choice of the files to merge the simulator replaces."""

COMPARED_SEEDS = 5

_SETUP = """
from mypyc.build import mypycify
from setuptools import setup
import sys
extensions = mypycify(sys.argv[4:], opt_level="1", debug_level="0")
setup(name="compiled", ext_modules=extensions, script_args=sys.argv[1:4])
"""
_TRACES = f"""
from tests.sim.run import run_seed
print([run_seed(seed).hash for seed in range({COMPARED_SEEDS})])
"""


def files() -> list[str]:
    """Relative to `SOURCES`. Raises FileNotFoundError if one is not there any more."""
    found = []
    for package, names in MODULES.items():
        folder = SOURCES / "raftchat" / package
        for name in names.split():
            paths = [path for path in sorted(folder.glob(f"{name}.py")) if path.stem != "__init__"]
            if not paths:
                raise FileNotFoundError(folder / f"{name}.py")
            found += paths
    return [str(path.relative_to(SOURCES)) for path in found]


def build(directory: Path) -> None:
    """Raises CalledProcessError."""
    shutil.rmtree(directory, ignore_errors=True)
    shutil.copytree(SOURCES / "raftchat", directory / "raftchat", ignore=shutil.ignore_patterns("__pycache__"))
    command = [sys.executable, "-c", _SETUP, "-q", "build_ext", "--inplace", *files()]
    # As mypyc finds modules by where they lie, nothing of the plain sources may be in its way.
    subprocess.run(command, cwd=directory, env=os.environ | {"MYPYPATH": str(directory)}, check=True)


def traces(directory: Path) -> str:
    """Of a few seeds, with `raftchat` as it is in that directory."""
    command = [sys.executable, "-c", _TRACES]
    environment = os.environ | {"PYTHONPATH": str(directory)}
    return subprocess.run(
        command, cwd=SOURCES.parent, env=environment, check=True, stdout=subprocess.PIPE, text=True
    ).stdout


def main() -> int:
    directory = Path(sys.argv[1]).absolute()
    build(directory)
    if traces(directory) != traces(SOURCES):
        print("the compiled code does not do what its sources do", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
