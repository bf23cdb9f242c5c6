"""Builds what a user can download, into dist/. `make release`, `deb`, `rpm`, `image` and `wheels` call it."""

from __future__ import annotations

import argparse
import os
import platform
import shutil
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path

from raftchat import __version__

from . import deb, image, rpm, wheels
from .building import DIST, KEPT, MACHINES, ROOT, checksums, progress, publish, run, write
from .tree import Tree

_FORMATS = {"deb": deb.pack, "rpm": rpm.pack}
_CHECKSUMS = DIST / "SHA256SUMS"


def _pack(formats: Sequence[str], machine: str, *, is_quick: bool) -> None:
    with tempfile.TemporaryDirectory(dir=KEPT) as work:
        tree = Tree(Path(work, "tree"), machine)
        tree.assemble()
        write(DIST / "THIRD-PARTY.txt", tree.third_party())
        for name in formats:
            (folder := Path(work, name)).mkdir()
            made = _FORMATS[name](tree, folder, is_quick=is_quick)
            publish(made, made.name.replace(__version__, "*"))


def _arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m scripts.release", description=__doc__)
    parser.add_argument("what", nargs="+", choices=["all", "wheels", "image", *_FORMATS])
    parser.add_argument(
        "--machines",
        nargs="*",
        choices=MACHINES,
        help="by default, a package or an image is for this machine's processor, and the rest for both",
    )
    parser.add_argument("--quick", action="store_true", help="compress only a little, for tests")
    return parser.parse_args()


def main() -> None:
    given = _arguments()
    is_all = "all" in given.what
    formats = [name for name in _FORMATS if is_all or name in given.what]
    machines = given.machines or (list(MACHINES) if is_all or given.what == ["wheels"] else [platform.machine()])
    if platform.machine() not in MACHINES:
        sys.exit(f"A release is built on {' or '.join(MACHINES)}, and this machine is {platform.machine()}.")
    os.umask(0o022)
    KEPT.mkdir(parents=True, exist_ok=True)
    has_checksums = _CHECKSUMS.exists()
    _CHECKSUMS.unlink(missing_ok=True)
    if is_all:
        shutil.rmtree(DIST, ignore_errors=True)
    elif "wheels" in given.what:
        for older in DIST.glob("raft_chat-*.whl"):
            older.unlink()
    wheels.build(machines)
    for machine in machines if formats else ():
        _pack(formats, machine, is_quick=given.quick)
    for machine in machines if is_all or "image" in given.what else ():
        image.pack(machine, is_quick=given.quick)
    if is_all:
        progress("packing the clients")
        run(sys.executable, ROOT / "scripts/client_packages.py")
    if is_all or has_checksums:
        write(_CHECKSUMS, checksums(DIST, "sha256"))
    if is_all:
        progress(f"dist/ has the release: {len(os.listdir(DIST))} files")


main()
