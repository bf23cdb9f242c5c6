"""Builds the released version from this repository's history, for tests and benchmarks that run it beside this one.

The build uses the packages installed in this environment.
"""

from __future__ import annotations

import fcntl
import os
import shutil
import subprocess
import sys
from pathlib import Path

COMMIT = "2bee769"
ROOT = Path(__file__).resolve().parents[1]


def build(*, optimized: bool = False) -> Path:
    """The folder that has `raftchat` in it. Other processes wait for the first build.

    That takes half a minute, or several if `optimized`, which only benchmarks need.
    """
    home = ROOT / "build" / "released" / (COMMIT if optimized else f"{COMMIT}-unoptimized")
    home.mkdir(parents=True, exist_ok=True)
    with (home / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (home / "built").exists():
            shutil.rmtree(home / "source", ignore_errors=True)
            (home / "source").mkdir()
            archive = subprocess.Popen(
                ["git", "archive", COMMIT, "src", "web", "setup.py", "pyproject.toml", "README.md", "LICENSE"],
                cwd=ROOT,
                stdout=-1,
            )
            subprocess.run(["tar", "-x", "-C", home / "source"], stdin=archive.stdout, check=True)
            assert archive.wait() == 0, f"this checkout has no commit {COMMIT}: fetch its whole history"
            # Not `pip install`: it would take the place of the program under test.
            command = [sys.executable, "setup.py", "-q", "build_ext", "--inplace"]
            flags = {} if optimized else {"CFLAGS": "-O0 -g0"}
            subprocess.run(command, cwd=home / "source", env=os.environ | flags, check=True, capture_output=True)
            (home / "built").touch()
    return home / "source" / "src"


def command(*, optimized: bool = False) -> list[str]:
    """`raft-chat` of that release."""
    return [
        "env",
        f"PYTHONPATH={build(optimized=optimized)}{os.pathsep}{os.environ.get('PYTHONPATH', '')}",
        sys.executable,
        "-m",
        "raftchat",
    ]
