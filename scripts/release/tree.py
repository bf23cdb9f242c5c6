"""Assembles the files that the .deb and the .rpm both install.

They hold Python, and one virtual environment that serves both that Python and the system's, if it has the same version.
The dependencies are those that constraints.txt pins.
"""

from __future__ import annotations

import gzip
import hashlib
import os
import platform
import shutil
import zipfile
from collections.abc import Mapping
from pathlib import Path

from raftchat import __version__
from raftchat.config import FEATURE_LEVEL

from . import cpython, licences, wheels
from .building import (
    GLIBC_MINOR,
    PROJECT,
    PYTHON,
    PYTHON_VERSION,
    ROOT,
    checksums,
    files_in,
    kept_folder,
    pip_install,
    progress,
    run,
    write,
)

SCRIPTS = ROOT / "deploy/package"
HOME = "usr/lib/raft-chat"
DOCUMENTS = "usr/share/doc/raft-chat"
_PACKAGED = f"{HOME}/packaged"
_UNITS = "usr/lib/systemd/system"
_PLACES = {
    "raft-chat": "usr/bin/raft-chat",
    "python": f"{HOME}/python",
    "manage": f"{HOME}/manage",
    "raft-chat-upgrade.service": f"{_UNITS}/raft-chat-upgrade.service",
}
"""Where the files of deploy/package go that both formats have."""
_UNNEEDED = ("*.pyx", "*.px[di]", "*.[ch]", ".*")
_INTERPRETERS = {
    PYTHON: f"/usr/bin/{PYTHON}",
    "python-bundled": f"../{cpython.FOLDER}/bin/{PYTHON}",
    "python-openssl": f"../{cpython.FOLDER}/{cpython.WITH_OPENSSL}/bin/{PYTHON}",
}
"""The links among which deploy/package/choose-python chooses."""
VENV_SETTINGS = "include-system-site-packages = false\n"
"""The text of pyvenv.cfg. It has no `home`, so each interpreter uses the standard library beside its own binary."""


def maintainer() -> str:
    # Both formats want an address. The project has none, and `.invalid` is reserved for saying so.
    name, address = os.environ.get("DEBFULLNAME", "raft-chat contributors"), os.environ.get("DEBEMAIL")
    return f"{name} <{address or 'nobody@raft-chat.invalid'}>"


def dependencies(machine: str) -> Path:
    """Return a folder with the pinned dependencies for that processor."""
    needed = PROJECT["project"]["dependencies"]
    folder = kept_folder("dependencies", PYTHON, machine, needed)
    if not folder.exists():
        progress(f"downloading the dependencies for {machine}")
        shutil.rmtree(partial := folder.with_suffix(".incomplete"), ignore_errors=True)
        tags = ["manylinux1", "manylinux2014", *(f"manylinux_2_{minor}" for minor in range(5, GLIBC_MINOR + 1))]
        platforms = [f"--platform={tag}_{machine}" for tag in tags]
        options = ("--no-compile", "--only-binary=:all:", *platforms, "--target", partial)
        pip_install(cpython.interpreter(), *options, *needed)
        shutil.rmtree(partial / "bin", ignore_errors=True)
        # These 30 MB describe AWS's services to botocore's client, which raft-chat does not use.
        shutil.rmtree(partial / "botocore/data")
        partial.rename(folder)
    return folder


class Tree:
    def __init__(self, root: Path, machine: str) -> None:
        self.root, self.machine = root, machine
        self._home = root / _PACKAGED
        self._packages = self._home / "lib/site-packages"
        self._of_interpreter: list[licences.Library] = []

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
            "PYTHON_VERSION": PYTHON_VERSION,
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
        return f"{head} begin at /{_PACKAGED}.\n{licences.listed(self._home, self._packages, self._of_interpreter)}"

    def _add_environment(self) -> None:
        home, packages = self._home, self._packages
        shutil.copytree(dependencies(self.machine), packages, ignore=shutil.ignore_patterns(*_UNNEEDED))
        with zipfile.ZipFile(wheels.built(self.machine)) as wheel:
            own = [name for name in wheel.namelist() if name.startswith("raftchat/")]
            wheel.extractall(packages, [name for name in own if not any(map(Path(name).match, _UNNEEDED))])
        self._of_interpreter = cpython.copy_trimmed(self.machine, home / cpython.FOLDER)
        for path in files_in(home):
            path.chmod(0o755 if path.name == PYTHON else 0o644)
        write(home / "pyvenv.cfg", VENV_SETTINGS)
        write(home / "bin/python", self.script("choose-python", {}))
        for name, target in _INTERPRETERS.items():
            (home / "bin" / name).symlink_to(target)
        # Not a link: earlier packages have a folder of this name, and dpkg never replaces a folder by a link.
        write(home / "lib" / PYTHON / "site-packages/raft-chat.pth", "../../site-packages\n")
        write(home / "feature-level", f"{FEATURE_LEVEL}\n")
        # The content is part of the name, because two builds may have the same version number.
        write(home / "build", f"{__version__}-{hashlib.sha256(checksums(home, 'md5').encode()).hexdigest()[:8]}\n")

        progress(f"compiling the bytecode for {self.machine}")
        # On a server, the node's account cannot write bytecode. `-s` leaves this machine's paths out.
        run(cpython.interpreter(), "-I", "-m", "compileall", "-q", "-j0", "-s", home, home)
        if self.machine == platform.machine():
            run(home / "bin/python-openssl", "-IBc", "import raftchat.cli.serve, raftchat.import_export.importing")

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
