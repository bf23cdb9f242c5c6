"""The list of the logo and the avatars, and the sockets that follow it.

A large team's list does not fit into the queue of a socket. A compact socket gets it in parts, and then only changes.
"""

from __future__ import annotations

from collections.abc import Iterable
from functools import cached_property
from typing import Annotated, Any

import orjson
from msgspec import Raw

from raftchat.chat.files.commands import LOGO
from raftchat.chat.files.state import PictureChanged
from raftchat.server.core.feeds.feed import DirectoryFeed, Subscription
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http import api
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.applying.applied import Slice, Stage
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
        self._listed: dict[int, tuple[str, str]] = {}
        """Maps the ID of each account with an avatar to the account's name and the avatar's hash."""
        self._avatars: dict[str, str] = {}
        """The avatars' hashes, by account name."""
        self._stale: set[int] | None = None
        """Owners of pictures that must be read from the state again: account IDs, or `LOGO` for the team. None: all."""
        self._changed: set[int] = set()
        """Owners of pictures that may have changed since the last `tick`: account IDs, or `LOGO` for the team."""
        self._sent: dict[str, str | None] = {}
        """Maps each name whose avatar may have changed since the last frame to the hash that the sockets last got."""
        self._is_sent = True
        services.replica.subscribe(self._note_changes, Stage.FIRST, recover=self._outdate)

    def _outdate(self) -> None:
        self._stale = None

    def _note_changes(self, applied: Slice) -> None:
        if not self._replica.replayed:
            self._outdate()  # While the log is replayed at a start, no events say what has changed.
        elif self._stale is not None:
            self._stale.update(each.owner for each in applied.events(PictureChanged))

    def body(self, people: frozenset[int] | None) -> bytes:
        """The answer of `GET /team/pictures`. `people`: as from `Visibility.people`."""
        self._refresh()
        if people is None:
            return self._body
        owners = sorted(self._listed.keys() & people)[:FRAME_AVATARS_MAX]
        return self._encoded(dict(map(self._listed.__getitem__, owners)))

    def tell_external(self, subscription: Subscription, people: frozenset[int], told: Any) -> Any:
        if told and told[0] is people and people.isdisjoint(self._changed) and LOGO not in self._changed:
            return told
        if (body := self.body(people)) != (told and told[1]):
            subscription.send(PicturesFrame(Raw(body)))
        return people, body

    def share(self, subscription: Subscription) -> None:
        if subscription in self._subscriptions:
            return
        self._send_changes()  # So that all sockets' next changes have the same base.
        self._subscriptions[subscription] = None
        if subscription.is_compact and len(self._avatars) > FRAME_AVATARS_MAX:
            self._owed[subscription] = self._names, FRAME_AVATARS_MAX
        subscription.socket.write(self._frame)

    def stop_sharing(self, subscription: Subscription) -> None:
        super().stop_sharing(subscription)
        self._owed.pop(subscription, None)

    def tick(self) -> None:
        """All changes of a second share one frame."""
        if self._views:
            self._refresh()
        super().tick()
        self._changed.clear()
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
        if self._is_sent:
            return
        sent, self._sent, self._is_sent = self._sent, {}, True
        if self._subscriptions:
            changes = self._changes(name for name, digest in sent.items() if digest != self._avatars.get(name))
            for each in list(self._subscriptions):
                each.socket.write(changes if each.is_compact else self._frame)

    def _changes(self, names: Iterable[str]) -> bytes:
        avatars = {name: self._avatars.get(name) for name in names}
        return PicturesChangedFrame(PictureChanges(self._replica.state.files.logo, avatars)).encoded()

    def _refresh(self) -> None:
        accounts, pictures = self._replica.state.accounts.by_id, self._replica.state.files.pictures
        if not (owners := {LOGO, *self._listed, *pictures} if self._stale is None else self._stale):
            return
        for name, _ in [self._listed.pop(owner) for owner in owners if owner in self._listed]:
            self._sent.setdefault(name, self._avatars.pop(name))
        guard = self._services.faults.contained("listing an avatar")  # An error leaves out only that one avatar.
        for owner in (pictures.keys() & owners) - {LOGO}:
            with guard:
                name, digest = self._listed[owner] = accounts[owner].name, pictures[owner][0]
                self._avatars[name] = digest
                self._sent.setdefault(name, None)
        self._changed |= owners
        self._stale, self._is_sent = set(), False
        for cached in ("_names", "_body", "_frame"):
            vars(self).pop(cached, None)

    @cached_property
    def _names(self) -> list[str]:
        """The names of the accounts with an avatar, in the order in which a long list is sent: disabled ones last."""
        accounts = self._replica.state.accounts.by_id
        return [self._listed[id][0] for id in sorted(self._listed, key=lambda id: (accounts[id].disabled, id))]

    @cached_property
    def _body(self) -> bytes:
        return self._encoded(self._avatars)

    @cached_property
    def _frame(self) -> bytes:
        if len(self._avatars) <= FRAME_AVATARS_MAX:
            return PicturesFrame(Raw(self._body)).encoded()
        first = {name: self._avatars[name] for name in self._names[:FRAME_AVATARS_MAX]}
        return PicturesFrame(Raw(self._encoded(first))).encoded()

    def _encoded(self, avatars: dict[str, str]) -> bytes:
        shown = {"Logo": self._replica.state.files.logo, "Avatars": avatars, "MaxUpload": self._config.upload_max_bytes}
        return orjson.dumps(shown, option=orjson.OPT_SORT_KEYS)
