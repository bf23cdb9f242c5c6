"""Gets programs out of Debian's packages. Unlike installing, unpacking needs no root and starts no service."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

UNPACKED = Path(__file__).resolve().parents[2] / "build" / "peers"


def binary(package: str, name: str) -> Path:
    """Return the program from PATH, or else out of the package. Raises as `unpack`."""
    if found := shutil.which(name):
        return Path(found)
    return next(path for path in unpack(package).glob(f"usr/*/{name}") if path.is_file())


def unpack(package: str, parts: str = "", libraries: str = "") -> Path:
    """Return a directory with the package's files. Raises RuntimeError with what to do if it cannot be had.

    Two regular expressions pick dependencies to unpack there too: `parts` always, `libraries` unless installed.
    """
    if (target := UNPACKED / package).exists():
        return target
    UNPACKED.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=UNPACKED) as work:

        def run(*command: str) -> str:
            return subprocess.check_output(command, cwd=work, text=True)

        try:
            if os.geteuid() == 0:
                run("apt-get", "update", "-qq")
            plan = run("apt-get", "install", "--simulate", "--no-install-recommends", package)
            needed = run("apt-cache", "depends", "--recurse", "--important", package)
            more = re.findall(f"(?m)^Inst ({libraries}) ", plan) + re.findall(f"(?m)^({parts})\n", needed)
            run("apt-get", "download", "-qq", "-o", "APT::Sandbox::User=root", package, *more)
            for archive in Path(work).glob("*.deb"):
                run("dpkg", "-x", archive.name, "files")
        except (OSError, subprocess.CalledProcessError) as error:
            raise RuntimeError(f"cannot download {package}: run `sudo apt-get update`, or install it") from error
        return Path(work, "files").rename(target)
