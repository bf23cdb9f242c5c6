"""The list of the logo and the avatars, and the sockets that follow it.

A large team's list does not fit into the queue of a socket. A compact socket gets it in parts, and then only changes.
"""

from __future__ import annotations

from collections.abc import Iterable
from itertools import islice

import orjson

from raftchat.chat.files.commands import LOGO
from raftchat.config import Config
from raftchat.server.services.applying.replica import Replica
from raftchat.server.services.fanout.hub import Sink, text_frame

FRAME_AVATARS_MAX = 3_000
_PART = 1_000
"""Further avatars for one socket in a second: about 85 KB."""


class Pictures:
    def __init__(self, config: Config, replica: Replica) -> None:
        self._config = config
        self._replica = replica
        self._sockets: dict[Sink, bool] = {}
        """Whether each is compact."""
        self._owed: dict[Sink, tuple[list[str], int]] = {}
        """Names, and the position from which a socket has not got their avatars yet."""
        self._revision = -1
        self._avatars: dict[str, str] = {}
        self._names: list[str] = []
        self._body = self._frame = b""
        self._sent_revision = -1
        self._sent: dict[str, str] = {}

    def body(self) -> bytes:
        """The answer of `GET /team/pictures`."""
        self._refresh()
        return self._body

    def watch(self, socket: Sink, *, compact: bool) -> None:
        self._send_changes()  # So that all sockets' next changes have the same base.
        self._sockets[socket] = compact
        if compact and len(self._names) > FRAME_AVATARS_MAX:
            self._owed[socket] = self._names, FRAME_AVATARS_MAX
        socket.write(self._frame)

    def unwatch(self, socket: Sink) -> None:
        self._sockets.pop(socket, None)
        self._owed.pop(socket, None)

    def tick(self) -> None:
        """Call once a second, so that many changes share one frame."""
        if not self._sockets:
            return
        self._send_changes()
        frames: dict[tuple[int, int], bytes] = {}
        owed, self._owed = self._owed, {}
        for socket, (names, start) in owed.items():
            if start + _PART < len(names):
                self._owed[socket] = names, start + _PART
            if (key := (id(names), start)) not in frames:
                frames[key] = self._changes(names[start : start + _PART])
            socket.write(frames[key])

    def _send_changes(self) -> None:
        self._refresh()
        if self._sent_revision == self._revision:
            return
        before, now = self._sent, self._avatars
        self._sent_revision, self._sent = self._revision, now
        if self._sockets:
            changes = self._changes(name for name in before.keys() | now.keys() if before.get(name) != now.get(name))
            for socket, is_compact in list(self._sockets.items()):
                socket.write(changes if is_compact else self._frame)

    def _changes(self, names: Iterable[str]) -> bytes:
        changed = {"Logo": self._replica.state.files.logo, "Avatars": {name: self._avatars.get(name) for name in names}}
        return text_frame(orjson.dumps({"PicturesChanged": changed}))

    def _refresh(self) -> None:
        files, accounts = self._replica.state.files, self._replica.state.accounts.by_id
        if self._revision == files.pictures_revision:
            return
        self._revision = files.pictures_revision
        # People who have left come last.
        owners = sorted(files.pictures.keys() - {LOGO}, key=lambda owner: (accounts[owner].disabled, owner))
        self._avatars = {accounts[owner].name: files.pictures[owner][0] for owner in owners}
        self._names = list(self._avatars)
        shown = {"Logo": files.logo, "Avatars": self._avatars, "MaxUpload": self._config.upload_max_bytes}
        self._body = orjson.dumps(shown, option=orjson.OPT_SORT_KEYS)
        first = shown | {"Avatars": dict(islice(self._avatars.items(), FRAME_AVATARS_MAX))}
        self._frame = text_frame(orjson.dumps({"Pictures": first}, option=orjson.OPT_SORT_KEYS))
