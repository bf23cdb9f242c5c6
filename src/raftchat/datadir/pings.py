"""The notes on `--ping-url`: `ping-error` says why the last ping failed, and `pings-paused` stops pings.

A restore leaves `pings-paused`, because a copy that runs beside its original must not keep the original's monitor
green. The administrator deletes it.
"""

from __future__ import annotations

import os
from pathlib import Path

from raftchat.datadir import notes
from raftchat.datadir.files import write_durably

PAUSED = "pings-paused"
_ERROR = "ping-error"


def pause(data_dir: str) -> None:
    """Write the note that pauses `--ping-url` until the administrator deletes it. Durable on return. Raises OSError."""
    text = b'"Delete this file to let the restored node request its --ping-url."'
    write_durably(os.path.join(data_dir, PAUSED), text)


def is_paused(data_dir: str) -> bool:
    return os.path.exists(os.path.join(data_dir, PAUSED))


def last_error(data_dir: str) -> str:
    return notes.read(data_dir, _ERROR, str) or ""


def note_error(data_dir: str, error: str) -> None:
    """Store why the last ping failed, or "" if it did not. Raises OSError."""
    if not error:
        Path(data_dir, _ERROR).unlink(missing_ok=True)
    elif error != last_error(data_dir):
        notes.write(data_dir, _ERROR, error)
