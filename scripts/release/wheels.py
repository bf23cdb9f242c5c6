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

from .building import DIST, GLIBC_MINOR, KEPT, PINS, PROJECT, ROOT, kept_folder, pip_install, progress, publish, run
from .pythons import Python


class Builder:
    """A virtual environment of one Python, with the tools that pyproject.toml names for building."""

    def __init__(self, python: Python) -> None:
        tools = ["build", *PROJECT["build-system"]["requires"]]
        directory = kept_folder("tools", python, tools)
        self._python, self._headers = directory / "bin/python", directory / "headers"
        if (directory / "complete").exists():
            return
        run(python.path, "-m", "venv", "--clear", "--without-pip", directory)
        pip_install(self._python, *tools)
        # One pyconfig.h serves both machines: they agree in byte order and in the sizes of all types.
        headers = Path(self._setting("INCLUDEPY"))
        shutil.copytree(headers, self._headers)
        # Debian's only includes the real one, from a directory that a cross compiler does not search.
        real = headers.parent / self._setting("MULTIARCH") / headers.name / "pyconfig.h"
        if real.exists():
            shutil.copy(real, self._headers)
        (directory / "complete").touch()

    def _setting(self, name: str) -> str:
        return run(self._python, "-c", f"import sysconfig; print(sysconfig.get_config_var({name!r}) or '')")

    def sdist(self, directory: Path) -> Path:
        run(self._python, "-m", "build", "--sdist", "--no-isolation", "--outdir", directory, ROOT)
        (made,) = directory.glob("*.tar.gz")
        return made

    def wheel(self, sources: Path, machine: str) -> Path:
        """Return the wheel, which lies below `sources`."""
        compiler = shlex.join([str(files("ziglang") / "zig"), "cc", "-target", f"{machine}-linux-gnu.2.{GLIBC_MINOR}"])
        abi = self._setting("SOABI").split("-")[1]
        made = sources / "dist" / f"{abi}-{machine}"
        run(
            *(self._python, "-m", "build", "--wheel", "--no-isolation", "--outdir", made),
            f"-C--build-option=--plat-name=manylinux_2_{GLIBC_MINOR}_{machine}",
            cwd=sources,
            CC=compiler,
            LDSHARED=f"{compiler} -shared -s",
            CFLAGS=f"-O3 -g0 -DNDEBUG -fwrapv -I{shlex.quote(str(self._headers))}",
            CYTHON_CACHE_DIR=str(KEPT / "translated"),
            SETUPTOOLS_EXT_SUFFIX=f".cpython-{abi}-{machine}-linux-gnu.so",
            _PYTHON_HOST_PLATFORM=f"linux-{machine}",
        )
        (wheel,) = made.iterdir()
        return wheel


def _audit(wheel: Path, machine: str) -> None:
    report = run(sys.executable, "-m", "auditwheel", "show", wheel)
    found = re.search(rf'platform\s+tag:\s+"manylinux_2_(\d+)_{machine}"', report)
    if found is None or int(found[1]) > GLIBC_MINOR:
        sys.exit(f"{report}\n{wheel.name} needs more than glibc 2.{GLIBC_MINOR}")


def _pattern(version: str, machine: str) -> str:
    return f"raft_chat-*-cp{version.replace('.', '')}-manylinux_*_{machine}.whl"


def built(version: str, machine: str) -> Path:
    """Return the wheel that `build` has left for this version of Python."""
    (wheel,) = DIST.glob(_pattern(version, machine))
    return wheel


def build(pythons: Sequence[Python], machines: Sequence[str]) -> None:
    """Put the sdist and these wheels into dist/. Wheels for other Pythons and processors stay."""
    # All tools are installed first: Cython would translate again if its own files were newer than the C files.
    builders = [Builder(python) for python in pythons]
    shutil.rmtree(sources := KEPT / "sources", ignore_errors=True)
    progress("packing the sources")
    run("tar", "--strip-components=1", "-xf", sdist := builders[0].sdist(sources), cwd=sources)
    publish(sdist, "raft_chat-*.tar.gz")
    shutil.copy(PINS, DIST)
    for python, builder in zip(pythons, builders, strict=True):
        for machine in machines:
            progress(f"compiling for Python {python.version} on {machine}")
            _audit(wheel := builder.wheel(sources, machine), machine)
            publish(wheel, _pattern(python.version, machine))
