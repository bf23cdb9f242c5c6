"""The file `upgrade`, by which a package's upgrade tells the running node that it waits, or has given up."""

from __future__ import annotations

import contextlib
import os
from typing import Literal

import msgspec

from raftchat.datadir import notes

FILE_NAME = "upgrade"
REASON_MAX_CHARACTERS = 500
Stage = Literal["waiting", "abandoned", "restarted"]


class Upgrade(msgspec.Struct, rename="pascal"):
    version: str
    since_ms: int
    stage: Stage
    reason: str
    """What the upgrade waits for, or why it was abandoned."""


def read(data_dir: str) -> Upgrade | None:
    return notes.read(data_dir, FILE_NAME, Upgrade)


def write(data_dir: str, upgrade: Upgrade) -> None:
    """Replace the note. Errors are ignored, because a full disk must not prevent an upgrade."""
    with contextlib.suppress(OSError):
        notes.write(data_dir, FILE_NAME, upgrade, durably=True)


def forget_upgrade(data_dir: str) -> None:
    """Remove the note, so that the node no longer reports an upgrade."""
    with contextlib.suppress(OSError):
        os.unlink(os.path.join(data_dir, FILE_NAME))
