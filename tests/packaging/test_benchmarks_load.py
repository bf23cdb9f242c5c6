"""The benchmarks borrow from the tests and are run by hand only, so a change to a test could break them unnoticed."""

from __future__ import annotations

import subprocess
import sys

from tests.support.repository import ROOT


def test_every_benchmark_finds_its_imports_and_fixtures() -> None:
    unused = "-p", "no:cacheprovider", "-p", "no:schemathesis", "--assert=plain"
    command = [sys.executable, "-m", "pytest", "-q", *unused, "--setup-plan", "bench"]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, timeout=240)
    assert done.returncode == 0, done.stdout + done.stderr
