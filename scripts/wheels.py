"""Builds the packages of a release: an sdist, and from it wheels for x86-64 and aarch64 that need glibc 2.28 or later.

    python scripts/wheels.py                          for this Python
    python scripts/wheels.py python3.11 python3.13    for these

Zig's C compiler carries the C library's headers and symbol lists for every target. So any 64-bit Linux machine builds
both wheels, without a container. auditwheel then checks that each needs no more than its name promises.
"""

from __future__ import annotations

import argparse
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import tomllib
from importlib.resources import files
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
PINS = ROOT / "constraints.txt"
GLIBC_MINOR = 28
MACHINES = ("x86_64", "aarch64")


def run(*command: object, cwd: Path | None = None, **environment: str) -> str:
    """Return the command's output. If it fails, show the output and exit."""
    words = [str(word) for word in command]
    done = subprocess.run(words, cwd=cwd, env=os.environ | environment, capture_output=True, text=True)
    if done.returncode:
        sys.exit(f"{done.stdout}{done.stderr}\nfailed: {shlex.join(words)}")
    return done.stdout.strip()


class Builder:
    """A virtual environment of one Python, with the tools that pyproject.toml names for building."""

    def __init__(self, python: str, directory: Path) -> None:
        run(python, "-m", "venv", "--without-pip", directory)
        self._python = directory / "bin/python"
        tools = tomllib.loads((ROOT / "pyproject.toml").read_text())["build-system"]["requires"]
        run(sys.executable, "-m", "pip", "--python", self._python, "install", "-c", PINS, "build", *tools)
        # One pyconfig.h serves both machines: they agree in byte order and in the sizes of all types.
        headers = Path(self._setting("INCLUDEPY"))
        self._headers = shutil.copytree(headers, directory / "headers")
        # Debian's only includes the real one, from a directory that a cross compiler does not search.
        real = headers.parent / self._setting("MULTIARCH") / headers.name / "pyconfig.h"
        if real.exists():
            shutil.copy(real, self._headers)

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
            SETUPTOOLS_EXT_SUFFIX=f".cpython-{abi}-{machine}-linux-gnu.so",
            _PYTHON_HOST_PLATFORM=f"linux-{machine}",
        )
        (wheel,) = made.iterdir()
        return wheel


def audit(wheel: Path, machine: str) -> None:
    report = run(sys.executable, "-m", "auditwheel", "show", wheel)
    found = re.search(rf'platform\s+tag:\s+"manylinux_2_(\d+)_{machine}"', report)
    if found is None or int(found[1]) > GLIBC_MINOR:
        sys.exit(f"{report}\n{wheel.name} needs more than glibc 2.{GLIBC_MINOR}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("pythons", nargs="*", metavar="PYTHON", default=[sys.executable])
    pythons = parser.parse_args().pythons
    if missing := [python for python in pythons if shutil.which(python) is None]:
        parser.error(f"not found: {', '.join(missing)}")
    dist = ROOT / "dist"
    dist.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="raft-chat-wheels-") as temporary:
        work = Path(temporary)
        # All tools are installed first: Cython would translate again if its own files were newer than the C files.
        builders = [Builder(python, work / f"python-{number}") for number, python in enumerate(pythons)]
        sdist = builders[0].sdist(work)
        run("tar", "-xf", sdist, cwd=work)
        for older in dist.glob("raft_chat-*"):
            older.unlink()
        print(shutil.copy(sdist, dist), flush=True)
        print(shutil.copy(PINS, dist), flush=True)
        for builder in builders:
            for machine in MACHINES:
                wheel = builder.wheel(work / sdist.name.removesuffix(".tar.gz"), machine)
                audit(wheel, machine)
                print(shutil.copy(wheel, dist), flush=True)


if __name__ == "__main__":
    main()
