"""Assembles the files that the .deb and the .rpm both install.

They hold one virtual environment for several Pythons of the system. That works because compiled modules and bytecode
have their Python's version in their names. The dependencies are those that constraints.txt pins.
"""

from __future__ import annotations

import filecmp
import gzip
import hashlib
import os
import platform
import shutil
import sys
import zipfile
from collections.abc import Mapping, Sequence
from pathlib import Path

from raftchat import __version__
from raftchat.config import FEATURE_LEVEL

from . import licences, wheels
from .building import GLIBC_MINOR, PROJECT, ROOT, checksums, files_in, kept_folder, pip_install, progress, run, write
from .pythons import Python

SCRIPTS = ROOT / "deploy/package"
HOME = "usr/lib/raft-chat"
DOCUMENTS = "usr/share/doc/raft-chat"
_PACKAGES = f"{HOME}/packaged/lib/site-packages"
_UNITS = "usr/lib/systemd/system"
_PLACES = {
    "raft-chat": "usr/bin/raft-chat",
    "python": f"{HOME}/python",
    "manage": f"{HOME}/manage",
    "raft-chat-upgrade.service": f"{_UNITS}/raft-chat-upgrade.service",
}
"""Where the files of deploy/package go that both formats have."""
_UNNEEDED = ("*.pyx", "*.px[di]", "*.[ch]", ".*")


def maintainer() -> str:
    # Both formats want an address. The project has none, and `.invalid` is reserved for saying so.
    name, address = os.environ.get("DEBFULLNAME", "raft-chat contributors"), os.environ.get("DEBEMAIL")
    return f"{name} <{address or 'nobody@raft-chat.invalid'}>"


def dependencies(python: Python, machine: str) -> Path:
    """Return a folder with the pinned dependencies for that Python and processor."""
    needed = PROJECT["project"]["dependencies"]
    folder = kept_folder("dependencies", python.version, machine, needed)
    if not folder.exists():
        progress(f"downloading the dependencies for Python {python.version} on {machine}")
        shutil.rmtree(partial := folder.with_suffix(".incomplete"), ignore_errors=True)
        tags = ["manylinux1", "manylinux2014", *(f"manylinux_2_{minor}" for minor in range(5, GLIBC_MINOR + 1))]
        platforms = [f"--platform={tag}_{machine}" for tag in tags]
        pip_install(python.path, "--no-compile", "--only-binary=:all:", *platforms, "--target", partial, *needed)
        shutil.rmtree(partial / "bin", ignore_errors=True)
        # These 30 MB describe AWS's services to botocore's client, which raft-chat does not use.
        shutil.rmtree(partial / "botocore/data")
        partial.rename(folder)
    return folder


def _copy_new(source: str, target: str) -> None:
    """Copy a dependency's file, unless the build for another Python has brought it. Exits if the two differ."""
    if not os.path.exists(target):
        shutil.copy2(source, target)
    elif ".dist-info/" not in target and not filecmp.cmp(source, target, shallow=False):
        sys.exit(f"{source} differs between versions of Python, so one folder cannot serve them all")


class Tree:
    def __init__(self, root: Path, pythons: Sequence[Python], machine: str) -> None:
        self.root, self.machine = root, machine
        self._pythons = sorted(pythons, key=lambda each: list(map(int, each.version.split("."))), reverse=True)
        self.python_names = [f"python{each.version}" for each in self._pythons]
        """From the newest on."""

    def assemble(self) -> None:
        """Create the files, from the wheels in dist/."""
        self._add_environment()
        self._add_documents()
        (wanted := self.root / _UNITS / "multi-user.target.wants").mkdir(parents=True)
        (wanted / "raft-chat-upgrade.service").symlink_to("../raft-chat-upgrade.service")

    def script(self, name: str, values: Mapping[str, str]) -> str:
        """Return a file of deploy/package, with its placeholders filled."""
        text = (SCRIPTS / name).read_text()
        own = {
            "VERSION": __version__,
            "FEATURE_LEVEL": str(FEATURE_LEVEL),
            "MAINTAINER": maintainer(),
            "PYTHONS": " ".join(self.python_names),
            "OLDEST_PYTHON": self._pythons[-1].version,
            "NEWEST_PYTHON": self._pythons[0].version,
            "GLIBC": f"2.{GLIBC_MINOR}",
        }
        for key, value in {**values, **own}.items():
            text = text.replace(f"@{key}@", value)
        return text

    def copy_with(self, target: Path, places: Mapping[str, str], values: Mapping[str, str]) -> None:
        """Copy the tree by hard links, and add the common scripts and those in `places`."""
        run("cp", "-al", self.root, target)
        for name, place in {**_PLACES, **places}.items():
            write(target / place, self.script(name, values))

    def third_party(self) -> str:
        """Return the list of the bundled libraries."""
        head = f"raft-chat {__version__} bundles the following software. In the packages, the\npaths of the licences"
        return f"{head} begin at /{_PACKAGES}.\n{licences.listed(self.root / _PACKAGES)}"

    def _add_environment(self) -> None:
        home, packages = self.root / HOME / "packaged", self.root / _PACKAGES
        write(home / "pyvenv.cfg", "home = /usr/bin\ninclude-system-site-packages = false\n")
        unneeded = shutil.ignore_patterns(*_UNNEEDED)
        for python in self._pythons:
            needed = dependencies(python, self.machine)
            shutil.copytree(needed, packages, ignore=unneeded, copy_function=_copy_new, dirs_exist_ok=True)
            with zipfile.ZipFile(wheels.built(python.version, self.machine)) as wheel:
                own = [name for name in wheel.namelist() if name.startswith("raftchat/")]
                wheel.extractall(packages, [name for name in own if not any(map(Path(name).match, _UNNEEDED))])
        for path in files_in(home):
            path.chmod(0o644)
        write(home / "bin/python", self.script("choose-python", {}))
        write(home / "feature-level", f"{FEATURE_LEVEL}\n")
        # The content is part of the name, because two builds may have the same version number.
        write(home / "build", f"{__version__}-{hashlib.sha256(checksums(home, 'md5').encode()).hexdigest()[:8]}\n")

        progress(f"compiling the bytecode for {self.machine}")
        for python, name in zip(self._pythons, self.python_names, strict=True):
            (home / "bin" / name).symlink_to(f"/usr/bin/{name}")
            # Not a link: 0.5.0 has a folder of this name, and dpkg never replaces a folder by a link.
            write(home / "lib" / name / "site-packages/raft-chat.pth", "../../site-packages\n")
            # On a server, the node's account cannot write bytecode. `-s` leaves this machine's paths out.
            run(python.path, "-I", "-m", "compileall", "-q", "-j0", "-s", packages, packages)
            if self.machine == platform.machine():
                run(python.path, "-SBc", "import raftchat.cli.serve", cwd=packages)

    def _add_documents(self) -> None:
        shutil.copytree(ROOT / "docs", self.root / DOCUMENTS / "docs")
        unneeded = shutil.ignore_patterns("package", "compose*", "*.test.yml", ".*")
        shutil.copytree(ROOT / "deploy", self.root / "usr/share/raft-chat", ignore=unneeded)
        write(self.root / DOCUMENTS / "copyright", f"{(ROOT / 'LICENSE').read_text()}\n{self.third_party()}")
        write(self.root / DOCUMENTS / "NEWS.gz", gzip.compress((ROOT / "CHANGELOG.md").read_bytes(), mtime=0))
        for path in files_in(self.root / "usr/share"):
            write(path, path.read_bytes())
        for folder, _, _ in os.walk(self.root):
            os.chmod(folder, 0o755)
