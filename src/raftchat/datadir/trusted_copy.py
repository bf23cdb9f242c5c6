"""The empty file `trusted-copy`: `raft-chat trust` has accepted this copy, which has yet to give up its bucket.

A trusted copy keeps its epoch and its claim, so the bucket's marker cannot tell it from an original that still runs.
"""

from __future__ import annotations

import os
from pathlib import Path

from raftchat.datadir.files import write_durably

FILE_NAME = "trusted-copy"


def store(directory: str) -> None:
    """Durable on return. Raises OSError."""
    write_durably(os.path.join(directory, FILE_NAME), b"")


def exists(directory: str) -> bool:
    return Path(directory, FILE_NAME).exists()


def remove(directory: str) -> None:
    Path(directory, FILE_NAME).unlink(missing_ok=True)
