"""Runs the programs in examples/."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

from tests.support.repository import ROOT

EXAMPLES = ROOT / "examples"


def finish(name: str | Path, *arguments: str, code: int = 0, **environment: str) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, str(EXAMPLES / name), *arguments]
    env = {**os.environ, **environment}
    done = subprocess.run(command, capture_output=True, encoding="utf-8", timeout=60, env=env)
    assert done.returncode == code, done.stderr
    return done
