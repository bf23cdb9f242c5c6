"""The versions that the package keeps side by side, each a virtual environment, and the links that choose one."""

from __future__ import annotations

import contextlib
import os
import shutil
from pathlib import Path

from raftchat.cli import systemd
from raftchat.datadir.files import sync_directory

CURRENT = "current"
"""The link to the version that the units and the command `raft-chat` start."""
NEXT = "next"
"""The link to the installed package's version. It exists until the upgrade to that version has succeeded."""
PREVIOUS = "previous"
"""The link to the version that ran before. It exists from the switch until the node is ready."""


def linked(name: str) -> Path | None:
    link = systemd.PACKAGE / name
    return link.resolve() if link.exists() else None


def link(name: str, version: Path) -> None:
    """Point the link at `version`, in one step and durably."""
    unlink("new-link")
    (new := systemd.PACKAGE / "new-link").symlink_to(version.relative_to(systemd.PACKAGE))
    new.replace(systemd.PACKAGE / name)
    sync_directory(str(systemd.PACKAGE))


def unlink(name: str) -> None:
    (systemd.PACKAGE / name).unlink(missing_ok=True)


def python(version: Path) -> str:
    return str(version / "bin/python")


def number(version: Path) -> str:
    """Return the version number. The folder's name is that number and a hash of the content."""
    return version.name.rpartition("-")[0]


def feature_level(version: Path) -> int:
    return int((version / "feature-level").read_text())


def is_run_by(version: Path, pid: str) -> bool:
    """Whether that process was started from this version, or has loaded one of its compiled modules."""
    with contextlib.suppress(OSError):
        return any(os.fsencode(f"{version}/") in Path("/proc", pid, name).read_bytes() for name in ("cmdline", "maps"))
    return False


def remove_unused() -> None:
    """Remove each version that no link names and no process runs."""
    needed = {linked(name) for name in (CURRENT, NEXT, PREVIOUS)}
    packaged = (systemd.PACKAGE / "packaged/build").read_text().strip()
    for version in list(systemd.PACKAGE.glob("versions/*")):
        if version in needed or version.name.startswith(packaged):
            continue
        if not any(is_run_by(version, pid) for pid in os.listdir("/proc") if pid.isdigit()):
            # It loses its name first, so that a half-removed version is never taken for a whole one.
            with contextlib.suppress(FileNotFoundError):
                shutil.rmtree(version.rename(f"{str(version).removesuffix('.incomplete')}.incomplete"))
