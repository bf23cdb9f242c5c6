"""Keeps a stream's position across restarts. JavaScript twin: `scripts/client_files/node-position.js`.

The file names its account and rooms, because a program that moved another's position would make it miss messages.
"""

from __future__ import annotations

import json
import os
from collections.abc import Awaitable, Callable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from raftchat.client.generated.answers import Account


class PositionFile:
    def __init__(
        self, path: str | os.PathLike[str], rooms: Sequence[str], me: Callable[[], Awaitable[Account]] | None
    ) -> None:
        """`me` asks for the program's account; None for a guest."""
        self._path = Path(path).absolute()
        self._rooms = sorted({room.removeprefix("#") for room in ([rooms] if isinstance(rooms, str) else rooms)})
        self._me = me
        self._account: dict[str, Any] | None = None
        """The file's, until `claim` has succeeded."""
        self._is_claimed = False
        self._saved: dict[str, Any] | None = None

    def load(self) -> tuple[int, int | None] | None:
        """Return the position and its epoch, or None if there is no file yet. Raises ValueError for another file."""
        try:
            stored = json.loads(self._path.read_bytes())
        except FileNotFoundError:
            return None
        except ValueError:
            stored = None
        match stored:
            case {"rooms": list(rooms)} if set(map(str, rooms)) != set(self._rooms):
                raise self._not_ours(f"rooms: {', '.join(map(str, rooms)) or 'all'}")
            case {"since": int(since), "epoch": int() | None as epoch}:
                self._account = account if isinstance(account := stored.get("account"), dict) else None
                return since, epoch
        raise ValueError(f"{self._path} holds no position of a stream: name another file, or remove it to begin anew")

    async def claim(self) -> None:
        """Raises ValueError if the file is another account's, and the errors of a request."""
        if self._is_claimed:
            return
        me = None if self._me is None else await self._me()
        ours = {"id": me and me.id, "name": me and me.user}
        # A new name keeps the ID, and an import keeps the name.
        if self._account is not None and all(self._account.get(key) != value for key, value in ours.items()):
            raise self._not_ours(f"account: {self._account.get('name') or 'none'}")
        self._account, self._is_claimed = ours, True

    def _not_ours(self, whose: str) -> ValueError:
        advice = "give each program its own file, or remove it to begin anew"
        return ValueError(f"{self._path} holds another program's position ({whose}): {advice}")

    def save(self, since: int | None, epoch: int | None) -> None:
        """Replace the file in one step, so that a kill leaves the old or the new position. Raises OSError."""
        stored = {"since": since, "epoch": epoch, "rooms": self._rooms, "account": self._account}
        if since is None or not self._is_claimed or stored == self._saved:
            return
        new = self._path.with_name(f"{self._path.name}.{os.getpid()}.new")
        new.write_text(json.dumps(stored), encoding="utf-8")
        new.replace(self._path)
        self._saved = stored
