"""The changes of the list of all people (`views/directory.py`).

A client fetches the list once. Its socket then gets only the rows that changed, at most one frame a second. A socket
that reconnects is told the list's version, so after a node's death nobody fetches a list that they have already.
"""

from __future__ import annotations

from typing import Annotated, Any

from msgspec import UNSET, Raw, UnsetType

from raftchat.server.core.feeds.feed import DirectoryFeed, Subscription
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http import api
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.directory import Directory, version_of

_CHANGED_MAX = 200
"""Rows in a frame. For more, sockets are told to fetch the list, which is compressed."""
_SMALL_BYTES = 4096
"""A list up to this size comes with a socket's first frame, which saves a small team's pages a request."""

_Rows = Annotated[Any, Rule(schema=api.array("Profile"))]


class PeopleChanges(Shape):
    version: str
    as_of: int
    all: _Rows = UNSET
    changed: _Rows = UNSET
    removed: list[str] | UnsetType = UNSET


class PeopleFrame(Frame):
    meaning = (
        "within a second, the rows of `GET /team/people` that changed, and the names that left it, as of this index."
        " Without these two, as at the start, fetch the list unless you have this `Version`. A short list comes with"
        " the first frame, as `All`."
    )
    people: PeopleChanges


class PeopleFeed(DirectoryFeed):
    flag, frames = "people", (PeopleFrame,)
    note = "It needs a login whose token is not limited to rooms."

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._directory = Directory.of(services)

    def share(self, subscription: Subscription) -> None:
        self.stop_sharing(subscription)
        if not subscription.may_list_people:
            return
        directory = self._directory
        directory.refresh()
        if not self._subscriptions:
            directory.changed.clear()
        self._subscriptions[subscription] = None
        is_small = len(directory.encoded) <= _SMALL_BYTES
        subscription.send(self._frame(all=Raw(directory.encoded) if is_small else UNSET))

    def tell_external(self, subscription: Subscription, people: frozenset[int], told: Any) -> Any:
        if not subscription.may_list_people:
            return told
        index = self._services.replica.applied_index
        if told is None:
            view = self._directory.part(people)
            everybody = [each.row for each in view.values()] if len(view) <= _CHANGED_MAX else UNSET
            subscription.send(PeopleFrame(PeopleChanges(version_of(view), index, all=everybody)))
            return people, view
        seen, view = told
        if not (ids := (people & self._directory.changed_ids) | (set() if people is seen else people ^ seen)):
            return people, view
        before, now = {id: view[id] for id in ids if id in view}, self._directory.part(ids & people)
        if before == now:
            return people, view
        view |= now
        if before.keys() != now.keys():
            view = {id: view[id] for id in sorted(view.keys() - (before.keys() - now.keys()))}
        changes = PeopleChanges(version_of(view), index)
        if len(changed := [each.row for id, each in now.items() if before.get(id) != each]) <= _CHANGED_MAX:
            changes.changed = changed
            changes.removed = sorted({each.user for each in before.values()} - {each.user for each in now.values()})
        subscription.send(PeopleFrame(changes))
        return people, view

    def tick(self) -> None:
        directory = self._directory
        if self._views or self._subscriptions:
            directory.refresh()
        super().tick()
        users, ids = directory.changed, directory.changed_ids
        directory.changed, directory.changed_ids = set(), set()
        if not (users and self._subscriptions):
            return
        if len(users) > _CHANGED_MAX:
            self._broadcast(self._frame())
        else:
            rows = {each.user: each.row for each in filter(None, map(directory.by_id.get, ids))}
            changed = [rows[user] for user in sorted(users) if user in rows]
            self._broadcast(self._frame(changed=changed, removed=sorted(users - rows.keys())))

    def _frame(self, **changes: Any) -> Frame:
        return PeopleFrame(PeopleChanges(self._directory.version, self._services.replica.applied_index, **changes))
