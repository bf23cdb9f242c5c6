"""The lists of tasks: an account's two, and a room's."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from itertools import islice
from typing import Any

import orjson

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.tasks.rows import Role
from raftchat.server.core.http.query import INDEX_MAX
from raftchat.server.core.services.search import reading
from raftchat.server.core.services.services import Services

COUNT_MAX = 100
"""Of an account's open tasks. The page shows it as 99+."""

type Places = Iterable[tuple[int, bytes]]
"""The ID and the room key of each task, newest first."""


def own_tasks(
    services: Services, session: Session, role: Role, before: int | None = None, *, is_done: bool = False
) -> Iterator[tuple[int, bytes]]:
    """One of an account's lists. Nobody can finish a task in an archived room, so these are left out."""
    state, sees = services.replica.state, services.visibility.sees
    rows = state.tasks.rows.of_account(session.account.id, role, _bound(before), is_done=is_done)
    return ((id, key) for id, key in rows if sees(session, key) and not state.room_settings.is_archived(key))


def count_own(services: Services, session: Session, role: Role) -> int:
    """Count the open tasks in one of an account's lists, up to COUNT_MAX."""
    return sum(1 for _ in islice(own_tasks(services, session, role), COUNT_MAX))


def room_tasks(services: Services, key: bytes, before: int | None, *, is_done: bool) -> Places:
    """A room's list. The caller checks the right to the room."""
    return ((id, key) for id in services.replica.state.tasks.rows.in_room(key, _bound(before), is_done=is_done))


def page_of(services: Services, places: Places, limit: int) -> tuple[list[dict[str, Any]], int | None]:
    """The first rows of a list, and the `before` of the next page if there is one. Raises Problem `unreadable`."""
    with reading():
        found = list(islice(places, limit + 1))
        rows = [
            {"RoomName": key.decode(), "Post": orjson.Fragment(services.replica.messages(key, [id])[1:-1])}
            for id, key in found[:limit]
        ]
    return rows, found[limit - 1][0] if len(found) > limit else None


def _bound(before: int | None) -> int:
    return INDEX_MAX if before is None else before
