"""Downloads the Pythons that a release is built for, from conda-forge.

They give the headers, pick the dependencies and compile the bytecode. No part of them is shipped.
"""

from __future__ import annotations

import asyncio
import shutil
import sys
from pathlib import Path
from typing import NamedTuple

import rattler

from .building import KEPT, progress, run


class Python(NamedTuple):
    version: str
    """Such as "3.11"."""
    path: Path


def downloaded(version: str) -> Python:
    prefix = KEPT / f"python{version}"
    if not (prefix / "complete").exists():
        progress(f"downloading Python {version}")
        shutil.rmtree(prefix, ignore_errors=True)
        asyncio.run(_install(version, prefix))
        (prefix / "complete").touch()
    return Python(version, prefix / "bin" / f"python{version}")


def installed(command: str) -> Python:
    """Return a Python of this machine. Exits if there is no such command."""
    if (path := shutil.which(command)) is None:
        sys.exit(f"PYTHONS names {command!r}, which is not there.")
    return Python(run(path, "-c", "import sys; print('%d.%d' % sys.version_info[:2])"), Path(path))


async def _install(version: str, prefix: Path) -> None:
    # Without "python-gil", the newest build may be a free-threaded one, whose modules fit no system's Python.
    wanted = [f"python {version}.*", *(["python-gil"] if tuple(map(int, version.split("."))) >= (3, 13) else [])]
    records = await rattler.solve(["conda-forge"], wanted, virtual_packages=rattler.VirtualPackage.detect())
    await rattler.install(records, prefix, cache_dir=KEPT / "conda", show_progress=False)
