"""Lists the project's files: those that git tracks, and new ones that are not ignored."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]


def listed(*patterns: str) -> list[Path]:
    """Skips the test where there is no git checkout."""
    try:
        listing = subprocess.run(
            ["git", "ls-files", "--cached", "--others", "--exclude-standard", "--", *patterns],
            cwd=ROOT,
            capture_output=True,
            text=True,
            check=True,
        )
    except OSError, subprocess.CalledProcessError:
        pytest.skip("no git checkout: which files belong to the project is not known")
    return [path for name in listing.stdout.splitlines() if os.path.lexists(path := ROOT / name)]
