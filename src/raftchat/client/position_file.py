"""Keeps a stream's position across restarts. JavaScript twin: `scripts/client_files/node-position.js`."""

from __future__ import annotations

import json
import os
from pathlib import Path


class PositionFile:
    def __init__(self, path: str | os.PathLike[str]) -> None:
        self._path = Path(path).absolute()
        self._saved: tuple[int, int | None] | None = None

    def load(self) -> tuple[int, int | None] | None:
        """Return the position and its epoch, or None if there is no file yet. Raises ValueError for another file."""
        try:
            match json.loads(self._path.read_bytes()):
                case {"since": int(since), "epoch": int() | None as epoch}:
                    return since, epoch
        except FileNotFoundError:
            return None
        except ValueError:
            pass
        raise ValueError(f"{self._path} holds no position of a stream: name another file, or remove it to begin anew")

    def save(self, since: int | None, epoch: int | None) -> None:
        """Replace the file in one step, so that a kill leaves the old or the new position. Raises OSError."""
        if since is None or (since, epoch) == self._saved:
            return
        new = self._path.with_name(f"{self._path.name}.{os.getpid()}.new")
        new.write_text(json.dumps({"since": since, "epoch": epoch}), encoding="utf-8")
        new.replace(self._path)
        self._saved = since, epoch
