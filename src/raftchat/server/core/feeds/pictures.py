"""The list of the logo and the avatars, and the sockets that follow it.

A large team's list does not fit into the queue of a socket. A compact socket gets it in parts, and then only changes.
"""

from __future__ import annotations

from collections.abc import Iterable
from itertools import islice
from typing import Annotated, Any

import orjson
from msgspec import Raw

from raftchat.chat.files.commands import LOGO
from raftchat.server.core.feeds.feed import DirectoryFeed, Subscription
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http import api
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services

FRAME_AVATARS_MAX = 3_000
_PART = 1_000
"""Further avatars for one socket in a second: about 85 KB."""


class PicturesFrame(Frame):
    meaning = (
        f"`GET /team/pictures`, at the start and within a second of a change. It has at most {FRAME_AVATARS_MAX:,}"
        " avatars."
    )
    pictures: Annotated[Any, Rule(schema=api.ref("Pictures"))]


class PictureChanges(Shape):
    logo: str | None
    avatars: dict[str, str | None]


class PicturesChangedFrame(Frame):
    meaning = (
        "it replaces each `Pictures` but the first, and has the avatars that changed or did not fit into that."
        " `null`: the account has none. External people get `Pictures` instead."
    )
    is_compact = True
    pictures_changed: PictureChanges


class PictureFeed(DirectoryFeed):
    flag, frames = "pictures", (PicturesFrame, PicturesChangedFrame)

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._config = services.config
        self._replica = services.replica
        self._owed: dict[Subscription, tuple[list[str], int]] = {}
        """Names, and the position from which a socket has not got their avatars yet."""
        self._revision = -1
        self._avatars: dict[str, str] = {}
        self._names: list[str] = []
        self._body = self._frame = b""
        self._sent_revision = -1
        self._sent: dict[str, str] = {}

    def body(self, people: frozenset[int] | None) -> bytes:
        """The answer of `GET /team/pictures`. `people`: as from `Visibility.people`."""
        self._refresh()
        if people is None:
            return self._body
        owners = sorted(people & self._replica.state.files.pictures.keys())
        return self._encoded(self._avatars_of(owners[:FRAME_AVATARS_MAX]))

    def _avatars_of(self, owners: Iterable[int]) -> dict[str, str]:
        """Return the avatars' hashes by account name. One that raises is left out, so that the others are listed."""
        accounts, pictures = self._replica.state.accounts.by_id, self._replica.state.files.pictures
        avatars, guard = {}, self._services.faults.contained("listing an avatar")
        for owner in owners:
            with guard:
                avatars[accounts[owner].name] = pictures[owner][0]
        return avatars

    def tell_external(self, subscription: Subscription, people: frozenset[int], told: Any) -> Any:
        source = people, self._replica.state.files.pictures_revision
        if told and told[0] == source:
            return told
        if (body := self.body(people)) != (told and told[1]):
            subscription.send(PicturesFrame(Raw(body)))
        return source, body

    def share(self, subscription: Subscription) -> None:
        if subscription in self._subscriptions:
            return
        self._send_changes()  # So that all sockets' next changes have the same base.
        self._subscriptions[subscription] = None
        if subscription.is_compact and len(self._names) > FRAME_AVATARS_MAX:
            self._owed[subscription] = self._names, FRAME_AVATARS_MAX
        subscription.socket.write(self._frame)

    def stop_sharing(self, subscription: Subscription) -> None:
        super().stop_sharing(subscription)
        self._owed.pop(subscription, None)

    def tick(self) -> None:
        """All changes of a second share one frame."""
        super().tick()
        if not self._subscriptions:
            return
        self._send_changes()
        frames: dict[tuple[int, int], bytes] = {}
        owed, self._owed = self._owed, {}
        for each, (names, start) in owed.items():
            if start + _PART < len(names):
                self._owed[each] = names, start + _PART
            if (key := (id(names), start)) not in frames:
                frames[key] = self._changes(names[start : start + _PART])
            each.socket.write(frames[key])

    def _send_changes(self) -> None:
        self._refresh()
        if self._sent_revision == self._revision:
            return
        before, now = self._sent, self._avatars
        self._sent_revision, self._sent = self._revision, now
        if self._subscriptions:
            changes = self._changes(name for name in before.keys() | now.keys() if before.get(name) != now.get(name))
            for each in list(self._subscriptions):
                each.socket.write(changes if each.is_compact else self._frame)

    def _changes(self, names: Iterable[str]) -> bytes:
        avatars = {name: self._avatars.get(name) for name in names}
        return PicturesChangedFrame(PictureChanges(self._replica.state.files.logo, avatars)).encoded()

    def _refresh(self) -> None:
        files, accounts = self._replica.state.files, self._replica.state.accounts.by_id
        if self._revision == files.pictures_revision:
            return
        # People who have left come last.
        owners = sorted(files.pictures.keys() - {LOGO}, key=lambda owner: (accounts[owner].disabled, owner))
        self._avatars = self._avatars_of(owners)
        self._names = list(self._avatars)
        self._body = self._encoded(self._avatars)
        self._frame = PicturesFrame(
            Raw(self._encoded(dict(islice(self._avatars.items(), FRAME_AVATARS_MAX))))
        ).encoded()
        self._revision = files.pictures_revision  # Only now, so that the next call tries again after an error.

    def _encoded(self, avatars: dict[str, str]) -> bytes:
        shown = {"Logo": self._replica.state.files.logo, "Avatars": avatars, "MaxUpload": self._config.upload_max_bytes}
        return orjson.dumps(shown, option=orjson.OPT_SORT_KEYS)
