"""The .deb in dist/, other versions made from it by repacking, and the packages and wheels of releases."""

from __future__ import annotations

import fcntl
import re
import shutil
import sys
import zlib
from collections.abc import Mapping
from pathlib import Path

import pytest

from raftchat import __version__
from tests.packaging.installing import run
from tests.support.released import FIFTH, FOURTH, LATEST, Release
from tests.support.repository import ROOT

CANNOT_START = {"supervisor/supervisor.py": "Supervisor.__init__ = lambda *arguments, **named: 1 / 0"}
HAS_NO_WORKER = {"server/server.py": "WorkerServer.__init__ = lambda *arguments, **named: 1 / 0"}
CANNOT_BE_IMPORTED = {"__init__.py": "raise ImportError('planted')"}


def built(architecture: str = "") -> Path:
    """Return the package that `make release` has left, by default for this machine. Skips the test if there is none."""
    for package in ROOT.glob(f"dist/raft-chat_*_{architecture or run('dpkg', '--print-architecture').strip()}.deb"):
        return package
    pytest.skip("dist/ has no such .deb: make release")


def _python_of_debian_12() -> str:
    """Return the path of this machine's Python 3.11. Skips the test if its headers are not installed."""
    if not Path("/usr/include/python3.11/Python.h").exists():
        pytest.skip("earlier releases are built for Debian 12: apt-get install python3.11-dev")
    return "/usr/bin/python3.11"


def released(release: Release = LATEST) -> Path:
    """Return a release's .deb for Debian 12, built by that release's script and cached until `make clean`."""
    home = ROOT / "build/released" / f"{release.commit}-deb"
    home.mkdir(parents=True, exist_ok=True)
    with (home / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not list(home.glob("dist/*.deb")):
            run("sh", "-c", f'git archive {release.commit} | tar -x -C "$0"', home, cwd=ROOT)
            run("sh", "scripts/prerequisites", "deb", cwd=home)
            python = _python_of_debian_12()
            build = ["scripts/deb.py"] if release == FIFTH else ["-m", "scripts.release", "deb", "--pythons", python]
            run("env", f"PYTHONPATH={home / 'src'}", sys.executable, *build, "--quick", cwd=home)
    (package,) = home.glob("dist/*.deb")
    return package


def rename_version(tree: Path, version: str, build: str) -> Path:
    """Give a package's unpacked files another version. Return the folder of raft-chat's code."""
    home = tree / "usr/lib/raft-chat/packaged"
    code = home / "lib/site-packages/raftchat"
    (code / "__init__.py").write_text((code / "__init__.py").read_text().replace(__version__, version))
    (home / "build").write_text(build)
    return code


def repacked(directory: Path, version: str, appended: Mapping[str, str] = {}, feature_level: int = 0) -> Path:
    """Return a package of another version, with lines appended to some files, or claiming another feature level."""
    build = f"{version}-{zlib.crc32(repr((appended, feature_level)).encode()):08x}"
    (folder := directory / build).mkdir()
    run("dpkg-deb", "--raw-extract", built(), tree := folder / "tree")
    home = tree / "usr/lib/raft-chat/packaged"
    code = rename_version(tree, version, build)
    for path in (tree / "DEBIAN/control", tree / "DEBIAN/postinst"):
        path.write_text(path.read_text().replace(__version__, version))
    for name, line in appended.items():
        (code / name).write_text(f"{(code / name).read_text()}\n{line}\n")
    if feature_level:
        (home / "feature-level").write_text(str(feature_level))
        preinst = tree / "DEBIAN/preinst"
        preinst.write_text(re.sub(r"admit \d+", f"admit {feature_level}", preinst.read_text()))
    run("dpkg-deb", "-Znone", "--build", tree, folder)
    shutil.rmtree(tree)
    (package,) = folder.iterdir()
    return package


def write_released_dist(release: Release, dist: Path) -> None:
    """Create `dist` with a release's wheel for Debian 12's Python, and its constraints.txt."""
    if release != FOURTH:  # The build of its package has left both.
        shutil.copytree(released(release).parent, dist, ignore=shutil.ignore_patterns("*.deb", "*.tar.gz"))
        return
    (source := dist / "source").mkdir(parents=True)
    run("sh", "-c", f'git archive {release.commit} | tar -x -C "$0"', source, cwd=ROOT)
    pins = shutil.copy(source / "constraints.txt", dist)
    pip = (sys.executable, "-m", "pip", "--python", _python_of_debian_12())
    run(*pip, "wheel", "--no-deps", "--build-constraint", pins, "--wheel-dir", dist, source)
    shutil.rmtree(source)
