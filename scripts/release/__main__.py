"""Builds what a user can download, into dist/. `make release`, `make deb`, `make rpm` and `make wheels` call it."""

from __future__ import annotations

import argparse
import os
import platform
import shutil
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path

from . import deb, pythons, rpm, wheels
from .building import DIST, KEPT, MACHINES, PYTHON_VERSIONS, ROOT, checksums, progress, run, write
from .tree import Tree

_FORMATS = {"deb": deb.pack, "rpm": rpm.pack}


def _pack(formats: Sequence[str], chosen: Sequence[pythons.Python], machine: str, *, is_quick: bool) -> None:
    with tempfile.TemporaryDirectory(dir=KEPT) as work:
        tree = Tree(Path(work, "tree"), chosen, machine)
        write(DIST / "THIRD-PARTY.txt", tree.third_party())
        for name in formats:
            (folder := Path(work, name)).mkdir()
            _FORMATS[name](tree, folder, is_quick=is_quick)


def _arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m scripts.release", description=__doc__)
    parser.add_argument("what", nargs="+", choices=["all", "wheels", *_FORMATS])
    parser.add_argument(
        "--pythons",
        nargs="*",
        metavar="COMMAND",
        help=f"build for these; by default, {', '.join(PYTHON_VERSIONS)} are downloaded from conda-forge",
    )
    parser.add_argument(
        "--machines",
        nargs="*",
        choices=MACHINES,
        help="by default, a package is for this machine's processor, and the rest for both",
    )
    parser.add_argument("--quick", action="store_true", help="compress only a little, for tests")
    return parser.parse_args()


def main() -> None:
    given = _arguments()
    is_all = "all" in given.what
    formats = [name for name in _FORMATS if is_all or name in given.what]
    machines = given.machines or (list(MACHINES) if is_all or not formats else [platform.machine()])
    if platform.machine() not in MACHINES:
        sys.exit(f"A release is built on {' or '.join(MACHINES)}, and this machine is {platform.machine()}.")
    os.umask(0o022)
    KEPT.mkdir(parents=True, exist_ok=True)
    chosen = list(map(pythons.installed, given.pythons or ())) or list(map(pythons.downloaded, PYTHON_VERSIONS))
    if is_all:
        shutil.rmtree(DIST, ignore_errors=True)
    wheels.build(chosen, machines)
    for machine in machines if formats else ():
        _pack(formats, chosen, machine, is_quick=given.quick)
    if is_all:
        progress("packing the clients")
        run(sys.executable, ROOT / "scripts/client_packages.py")
        write(DIST / "SHA256SUMS", checksums(DIST, "sha256"))
        progress(f"dist/ has the release: {len(os.listdir(DIST))} files")


main()
