"""Helpers that install raft-chat: sources without a checkout, and separate virtual environments."""

from __future__ import annotations

import os
import subprocess
import sys
import sysconfig
from importlib.metadata import distribution, distributions
from pathlib import Path
from typing import NamedTuple

import pytest
from packaging.requirements import Requirement

from tests.support.fresh import FRESH
from tests.support.repository import ROOT, listed

OF_THIS_RUN = {"PYTHONPATH", "MAKEFLAGS", "MAKELEVEL"}
ENVIRONMENT = {name: value for name, value in os.environ.items() if name not in OF_THIS_RUN}
ENVIRONMENT["CFLAGS"] = "-O0 -g0"  # Nobody is in a hurry with what is compiled here, but with the compiler.
PINS = () if FRESH else ("--constraint", ROOT / "constraints.txt")


def run(*command: object, cwd: Path | None = None, **environment: str) -> str:
    """What it says. Raises AssertionError with that if it fails."""
    done = subprocess.run(
        list(map(str, command)),
        cwd=cwd,
        env=ENVIRONMENT | environment,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    )
    assert done.returncode == 0, f"{command}: exit code {done.returncode}\n{done.stdout}"
    return done.stdout


def unpack(directory: Path) -> None:
    """The project's files as Windows, and some programs that unpack archives, leave them: a link is a text file with
    its target, and nothing is executable."""
    for path in listed("*"):
        copy = directory / path.relative_to(ROOT)
        copy.parent.mkdir(parents=True, exist_ok=True)
        copy.write_bytes(os.readlink(path).encode() if path.is_symlink() else path.read_bytes())


def install(directory: Path, *what: object, **environment: str) -> Path:
    """Into a new virtual environment. Returns its `raft-chat`."""
    run(sys.executable, "-m", "venv", "--without-pip", directory)
    pip = (sys.executable, "-m", "pip", "--python", directory / "bin/python")
    run(*pip, "install", "-q", "--no-compile", *PINS, *what, cwd=directory, **environment)
    return directory / "bin/raft-chat"


def link_requirements(directory: Path) -> None:
    """Link the packages that the environment's raft-chat requires, directly or not, from the tests' own environment.

    That takes no download, and a package that raft-chat imports without requiring it is still missing.
    """
    site = Path(sysconfig.get_path("purelib", "venv", {"base": str(directory)}))
    waiting = [(installed, "") for installed in distributions(name="raft-chat", path=[str(site)])]
    seen = set()
    for dependent, extra in waiting:
        for required in map(Requirement, dependent.requires or ()):
            if str(required) in seen or (required.marker and not required.marker.evaluate({"extra": extra})):
                continue
            seen.add(str(required))
            found = distribution(required.name)
            assert required.specifier.contains(found.version), f"{required} is not met by {found.version}"
            waiting += [(found, name) for name in ("", *required.extras)]
            for name in {file.parts[0] for file in found.files or ()} - {"..", "__pycache__", *os.listdir(site)}:
                (site / name).symlink_to(str(found.locate_file(name)))


def released_wheel(machine: str) -> Path:
    """As `make wheels` left it. Skips the test if there is none."""
    for wheel in ROOT.glob(f"dist/*-manylinux*_{machine}.whl"):
        return wheel
    pytest.skip(f"dist/ has no wheel for {machine}: make wheels")


class Packages(NamedTuple):
    sdist: Path
    wheel: Path
    reuse: dict[str, str]
    """The environment in which another build takes the translated and compiled files of this one."""
