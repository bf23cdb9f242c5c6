"""A private disk for one test's nodes: ext4 with a journal and discards, in a file in memory.

The machine's own disk may delay any flush; a virtual one does so for 100 ms and more even when idle. On this disk only
the nodes can cause a delay.
"""

from __future__ import annotations

import contextlib
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import psutil

MEMORY = Path("/dev/shm")
SHARE_MAX = 0.7
"""Of the memory that is free."""


@contextlib.contextmanager
def quiet_disk(directory: Path, size_bytes: int) -> Iterator[Path | None]:
    """Mounted below `directory`. None: this machine has not the memory for it, or whoever runs this is not root."""
    file = MEMORY / f"{directory.name}-{id(directory)}.disk"
    mounted = directory / "disk"
    with contextlib.ExitStack() as undone:
        free_bytes = min(psutil.virtual_memory().available, shutil.disk_usage(MEMORY).free) if MEMORY.is_dir() else 0
        if size_bytes > SHARE_MAX * free_bytes:
            yield None
            return
        undone.callback(file.unlink, missing_ok=True)
        with file.open("wb") as made:
            made.truncate(size_bytes)
        mounted.mkdir()
        # Nothing is left to be written behind the nodes' backs.
        make = ["/sbin/mkfs.ext4", "-q", "-E", "lazy_itable_init=0,lazy_journal_init=0", str(file)]
        if not (_done(make) and _done(["mount", "-o", "loop,discard", str(file), str(mounted)])):
            yield None
            return
        undone.callback(subprocess.run, ["umount", "-l", str(mounted)], check=True)
        yield mounted


def _done(command: list[str]) -> bool:
    try:
        return subprocess.run(command, capture_output=True).returncode == 0
    except FileNotFoundError:
        return False
