"""scripts/prerequisites refuses a Python or Node.js that is too old, and does not install Debian's in its place."""

import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.nodejs import NODEJS
from tests.support.repository import ROOT


def refusal(folder: Path, step: str, python: str, programs: dict[str, str]) -> str:
    """Run the script with only `programs` in PATH, and return its error. It must fail without calling apt-get."""
    for name, body in {**programs, "apt-get": f": >{folder}/called", "id": "echo 0"}.items():
        (folder / name).write_text(f"#!/bin/sh\n{body}\n")
        (folder / name).chmod(0o755)
    command = ["/bin/sh", ROOT / "scripts/prerequisites", step]
    done = subprocess.run(command, env={"PATH": str(folder), "PYTHON": python}, capture_output=True, text=True)
    assert (done.returncode, (folder / "called").exists()) == (1, False)
    return done.stderr


# These run the script's own checks in real interpreters, which claim the last version that is too old.
OLD_PYTHON = f"""[ "$1" != --version ] || {{ echo Python 3.13.9; exit; }}
exec {sys.executable} -c "import sys; sys.version_info = (3, 13, 9); $2"
"""
OLD_NODE = f"""[ "$1" != --version ] || {{ echo v25.9.0; exit; }}
exec {NODEJS} -e "Object.defineProperty(process.versions, 'node', {{ value: '25.9.0' }}); $2"
"""


@pytest.mark.parametrize(("programs", "found"), [({"python3": OLD_PYTHON}, "3.13.9"), ({}, "not there")])
def test_old_or_missing_python_is_refused_with_a_remedy(tmp_path: Path, programs: dict[str, str], found: str) -> None:
    said = refusal(tmp_path, "build", "python3", programs)
    assert found in said
    assert "uv python install 3.14" in said


@pytest.mark.parametrize(("programs", "found"), [({"node": OLD_NODE}, "v25.9.0"), ({}, "not there")])
def test_old_or_missing_node_is_refused_with_a_remedy(tmp_path: Path, programs: dict[str, str], found: str) -> None:
    said = refusal(tmp_path, "quick-test", sys.executable, programs | {"npm": "echo 9"})
    assert f"Node.js 26 or later with npm, but 'node' is {found}" in said
