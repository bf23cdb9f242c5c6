"""Builds an sdist, and from it wheels that need glibc 2.28 or later.

Zig's C compiler carries the C library's headers and symbol lists for every target. So any 64-bit Linux machine builds
for both processors, without a container. auditwheel then checks that each wheel needs no more than its name promises.
"""

from __future__ import annotations

import re
import shlex
import shutil
import sys
from collections.abc import Sequence
from importlib.resources import files
from pathlib import Path

from . import cpython
from .building import (
    DIST,
    GLIBC_MINOR,
    KEPT,
    PINS,
    PROJECT,
    PYTHON,
    PYTHON_VERSION,
    ROOT,
    kept_folder,
    pip_install,
    progress,
    publish,
    run,
)

_ABI = PYTHON_VERSION.replace(".", "")


class Builder:
    """A virtual environment with the tools that pyproject.toml names for building."""

    def __init__(self) -> None:
        tools, python = ["build", *PROJECT["build-system"]["requires"]], cpython.interpreter()
        directory = kept_folder("tools", python, tools)
        self._python = directory / "bin/python"
        # One pyconfig.h serves both machines: they agree in byte order and in the sizes of all types.
        self._headers = python.parents[1] / "include" / PYTHON
        if not (directory / "complete").exists():
            run(python, "-m", "venv", "--clear", "--without-pip", directory)
            pip_install(self._python, *tools)
            (directory / "complete").touch()

    def sdist(self, directory: Path) -> Path:
        run(self._python, "-m", "build", "--sdist", "--no-isolation", "--outdir", directory, ROOT)
        (made,) = directory.glob("*.tar.gz")
        return made

    def wheel(self, sources: Path, machine: str) -> Path:
        """Return the wheel, which lies below `sources`."""
        compiler = shlex.join([str(files("ziglang") / "zig"), "cc", "-target", f"{machine}-linux-gnu.2.{GLIBC_MINOR}"])
        made = sources / "dist" / machine
        run(
            *(self._python, "-m", "build", "--wheel", "--no-isolation", "--outdir", made),
            f"-C--build-option=--plat-name=manylinux_2_{GLIBC_MINOR}_{machine}",
            cwd=sources,
            CC=compiler,
            LDSHARED=f"{compiler} -shared -s",
            CFLAGS=f"-O3 -g0 -DNDEBUG -fwrapv -I{shlex.quote(str(self._headers))}",
            CYTHON_CACHE_DIR=str(KEPT / "translated"),
            SETUPTOOLS_EXT_SUFFIX=f".cpython-{_ABI}-{machine}-linux-gnu.so",
            _PYTHON_HOST_PLATFORM=f"linux-{machine}",
        )
        (wheel,) = made.iterdir()
        return wheel


def _audit(wheel: Path, machine: str) -> None:
    report = run(sys.executable, "-m", "auditwheel", "show", wheel)
    found = re.search(rf'platform\s+tag:\s+"manylinux_2_(\d+)_{machine}"', report)
    if found is None or int(found[1]) > GLIBC_MINOR:
        sys.exit(f"{report}\n{wheel.name} needs more than glibc 2.{GLIBC_MINOR}")


def _pattern(machine: str) -> str:
    return f"raft_chat-*-manylinux_*_{machine}.whl"


def built(machine: str) -> Path:
    """Return the wheel that `build` has left for this processor."""
    (wheel,) = DIST.glob(_pattern(machine))
    return wheel


def build(machines: Sequence[str]) -> None:
    """Put the sdist and these wheels into dist/. The wheel for another processor stays."""
    builder = Builder()
    shutil.rmtree(sources := KEPT / "sources", ignore_errors=True)
    progress("packing the sources")
    run("tar", "--strip-components=1", "-xf", sdist := builder.sdist(sources), cwd=sources)
    publish(sdist, "raft_chat-*.tar.gz")
    shutil.copy(PINS, DIST)
    for machine in machines:
        progress(f"compiling for {machine}")
        _audit(wheel := builder.wheel(sources, machine), machine)
        publish(wheel, _pattern(machine))
