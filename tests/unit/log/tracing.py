"""Records what a log does to its disk: by a spy for the reference, and by strace for the compiled one."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.reference_log.disk import OsDisk, OsFile
from tests.support.repository import ROOT
from tests.support.storage.log_kit import SEGMENT_SIZE_BYTES


class SpyDisk(OsDisk):
    """The real disk, with a diary."""

    def __init__(self) -> None:
        self.steps: list[tuple[str, str]] = []
        self.failing: dict[tuple[str, str], OSError] = {}

    def note(self, what: str, name: str) -> None:
        self.steps.append((what, name))
        if error := self.failing.get((what, name)):
            raise error

    def create(self, path: str, size: int) -> OsFile:
        self.note("create", Path(path).name)
        return SpyFile.of(super().create(path, size), self, path)

    def open(self, path: str, writable: bool) -> OsFile:
        return SpyFile.of(super().open(path, writable), self, path)

    def rename(self, old: str, new: str) -> None:
        self.note("rename", f"{Path(old).name} {Path(new).name}")
        super().rename(old, new)
        SpyFile.names = {file: (new if path == old else path) for file, path in SpyFile.names.items()}

    def unlink(self, path: str) -> None:
        if Path(path).exists():  # As strace shows it: what is not there was not removed.
            self.note("unlink", Path(path).name)
        super().unlink(path)

    def sync_directory(self, path: str) -> None:
        self.note("sync", "directory")
        super().sync_directory(path)


class SpyFile(OsFile):
    names: dict[OsFile, str] = {}  # noqa: RUF012

    @classmethod
    def of(cls, file: OsFile, disk: SpyDisk, path: str) -> SpyFile:
        file.__class__ = cls
        assert isinstance(file, SpyFile)
        file.disk = disk
        cls.names[file] = path
        return file

    disk: SpyDisk

    def sync(self) -> None:
        self.disk.note("sync", Path(self.names[self]).name)
        super().sync()

    def reserve(self) -> None:
        self.disk.note("reserve", Path(self.names[self]).name)
        super().reserve()


def traced(directory: Path, options: list[str], program: str) -> str:
    """Run a program with a `kit` of the compiled log under strace: what it printed."""
    strace = shutil.which("strace")
    if strace is None:
        assert os.geteuid() != 0, "strace is missing: apt-get install strace"
        pytest.skip("no strace")
    preamble = (
        "import pathlib\n"
        "from raftchat import _log\n"
        "from tests.support.storage.log_kit import Kit\n"
        f"kit = Kit(_log, pathlib.Path({str(directory)!r}))\n"
    )
    done = subprocess.run(
        [strace, "-f", *options, sys.executable, "-c", preamble + program],
        cwd=ROOT,
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    )
    if "PTRACE" in done.stderr:
        pytest.skip("tracing is not permitted here")
    assert done.returncode == 0, done.stderr
    return done.stdout


def parse_trace(text: str, directory: Path) -> list[tuple[str, str]]:
    """The lines of strace that touch the log's directory, as steps."""
    steps = []

    def name(path: str) -> str:
        return "directory" if Path(path) == directory else Path(path).name

    for line in text.splitlines():
        call = line.partition(" ")[2].strip()
        if str(directory) not in call or ") = -1" in call:
            continue
        what, _, rest = call.partition("(")
        if what in ("fsync", "fdatasync"):
            steps.append(("sync", name(rest.partition("<")[2].partition(">")[0])))
        elif what == "fallocate":
            assert f", {SEGMENT_SIZE_BYTES})" in rest
            file = name(rest.partition("<")[2].partition(">")[0])
            steps.append(("create" if file == "spare.tmp" else "reserve", file))
        elif what.startswith("rename"):
            old, new = (part for part in rest.split('"')[1::2])
            steps.append(("rename", f"{name(old)} {name(new)}"))
        elif what.startswith("unlink"):
            steps.append(("unlink", name(rest.split('"')[1])))
    return steps
