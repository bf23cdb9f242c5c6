"""Plants the counterparts of `planted.py`'s bugs in a copy of `raft/_steady.pyx`, which repeats those rules in Cython.

`python -m tests.sim.mutants.twins` prints what finds each, and fails if one is missed. A bug that drops a guard shows
only in a rare state, which the tests of short iterations set up. The differential fuzzer has to find the others.

The copy is compiled once, with all bugs in it. Its global `BUG` says which one is active.
"""

from __future__ import annotations

import importlib.util
import io
import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, redirect_stdout
from pathlib import Path
from types import ModuleType
from unittest.mock import patch

import pytest

from raftchat.raft import core

from . import StaleMutant

ROOT = Path(__file__).parents[3]
SOURCE = ROOT / "src/raftchat/raft/_steady.pyx"
FINDERS = (
    [f"{ROOT}/tests/unit/node/test_short_iterations.py"],
    [f"{ROOT}/tests/sweeps/differential/test_seeds.py", "-k", "replication"],
)
"""pytest's arguments for each set of tests that may find a planted bug, the cheaper set first."""
_MODULE = "steady_with_bugs"

TWIN_MUTANTS = {
    "old-term-committed-by-count": ("s.commit_index < lead.term_start_index", "False"),
    "old-term-votes-counted": ("m.term != self.term", "m.term > self.term"),
    "prev-term-unchecked": ("m.prev_term != log.last_term", "False"),
    "unverified-tail-committed": ("m.prev_index != log.last_index", "m.prev_index > log.last_index"),
    "ack-before-fsync": ("min(f.verified_index, self.s.durable_index)", "f.verified_index"),
    "leader-counts-itself-before-fsync": (
        "durable.append(self.s.durable_index)",
        "durable.append(self.log.last_index)",
    ),
    "sync-of-a-cut-tail-believed": ("m.generation != self.generation", "False"),
    "learners-counted": ("node in voters", "True"),
    "recovering-member-counted": ("not p.counts", "False"),
}
"""By the name of the bug in Python: an expression of the twin, and the wrong one that takes its place."""
WITHOUT_COUNTERPART = {"pre-vote-refusal-keeps-the-term": "the twin takes no votes"}
"""The bugs in a Python function that has a twin, which cannot be made in that twin, and why."""


def source_with_bugs() -> str:
    source = SOURCE.read_text()
    for name, (right, wrong) in TWIN_MUTANTS.items():
        if source.count(right) != 1:
            raise StaleMutant(f"{SOURCE.name} has {right!r} {source.count(right)} times, not once")
        source = source.replace(right, f"(({wrong}) if BUG == {name!r} else ({right}))")
    return f"{source}\n\nBUG = None\n"


def compiled(folder: Path) -> ModuleType:
    """Build the copy in `folder`, without optimisation, and import it."""
    (folder / f"{_MODULE}.pyx").write_text(source_with_bugs())
    command = [sys.executable, "-m", "Cython.Build.Cythonize", "-3", "--quiet", "--inplace", f"{_MODULE}.pyx"]
    subprocess.run(["env", "CFLAGS=-O0 -g0", *command], cwd=folder, check=True)
    spec = importlib.util.spec_from_file_location(_MODULE, next(folder.glob(f"{_MODULE}*.so")))
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


@contextmanager
def planted(copy: ModuleType, name: str | None) -> Iterator[None]:
    """Nodes that start within this block use the copy, with this bug or with none."""
    with patch.object(core, "SteadyState", copy.SteadyState), patch.object(copy, "BUG", name):
        yield


class _Failures(list):
    """A plugin of pytest that collects the names of failed tests."""

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.failed:
            self.append(report.nodeid.partition("::")[2])


def finder_of(copy: ModuleType, name: str | None) -> str | None:
    """Return the first test that fails with this bug, or None."""
    for arguments in FINDERS:
        failures = _Failures()
        with planted(copy, name), redirect_stdout(io.StringIO()) as output:
            code = pytest.main([*arguments, "-x", "--tb=no", "-p", "no:cacheprovider"], plugins=[failures])
        if failures:
            return failures[0]
        assert code == pytest.ExitCode.OK, output.getvalue()
    return None


def main() -> int:
    with tempfile.TemporaryDirectory() as folder:
        copy = compiled(Path(folder))
    os.environ.setdefault("SAMPLE", "twins")  # As few seeds as a run of CI has.
    test = finder_of(copy, None)
    assert test is None, f"{test} fails without a planted bug"
    found = 0
    for name in TWIN_MUTANTS:
        finder = finder_of(copy, name)
        found += finder is not None
        print(f"{name:45}{finder or 'missed'}", flush=True)
    print(f"{found} of {len(TWIN_MUTANTS)} found in {SOURCE.name}")
    return 0 if found == len(TWIN_MUTANTS) else 1


if __name__ == "__main__":
    sys.exit(main())
