"""The lines of a room or an account, as one reader may see them."""

from __future__ import annotations

import heapq
from collections.abc import Iterator
from functools import partial
from itertools import islice

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.rooms.lines import EVERYBODY, NEWS_MS, Line, LineKind, account_key
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.services.services import Services

_NEWS_MAX = 20
_NAME = {"type": "string"}

LINE = api.shape(
    {
        "ID": {"type": "integer", "description": "It stands after the messages up to this ID. Lines may share one."},
        "Kind": {
            "type": "string",
            "description": f"So far: {', '.join(f'`{each.name.lower()}`' for each in LineKind)}.",
        },
        "At": api.TIME,
    },
    By=_NAME | {"description": "Who did it. Left out if no account did, or it is deleted or hidden from you."},
    AsAdmin={"type": "boolean", "description": "`true` if that took an administrator's right."},
    Users={
        "type": "array",
        "items": {"type": ["string", "null"]},
        "description": "Whom it is about. null: an account that is deleted, or hidden from you.",
    },
    Count={"type": "integer", "description": "How many messages were moved."},
    Target=_NAME | {"description": "The other room. Left out if it is gone, or you may not read it."},
    TargetID={"type": "integer", "description": "The first moved message in `Target`."},
)


def line_json(services: Services, session: Session | None, key: bytes, line: Line) -> Json:
    """Return a `LINE`. The caller checks that the session may read the room or the account of `key`."""
    state, people = services.replica.state, services.visibility.people(session)
    sees_room = partial(services.visibility.sees, session)
    return state.lines.described(state, key, line, lambda id: people is None or id in people, sees_room)


def own_lines(services: Services, session: Session, ids: range) -> Iterator[tuple[bytes, Line]]:
    """Yield the lines of the session's account and those for everybody, each with its key, newest first."""
    lines = services.replica.state.lines

    def of(key: bytes) -> Iterator[tuple[bytes, Line]]:
        return ((key, line) for line in lines.within(key, ids, reverse=True))

    both = map(of, (account_key(session.account.id), account_key(EVERYBODY)))
    return heapq.merge(*both, key=lambda each: each[1].id, reverse=True)


def news(services: Services, session: Session) -> list[Json]:
    """Return the latest of the account's lines that its owner may not know of, newest first.

    The server keeps no mark of what was seen, because whoever got into the account could set it.
    """
    account, found = session.account, []
    since_ms = min(session.created_ms, services.replica.log_time_ms - NEWS_MS)
    has_used_link = False
    latest = own_lines(services, session, range(account.id + 1, services.replica.applied_index + 1))
    for key, line in islice(latest, _NEWS_MAX):
        has_used_link |= line.id == session.id
        is_own_doing = line.id == session.id or (line.by == account.id and line.kind is not LineKind.RESET)
        if line.time_ms >= since_ms and not is_own_doing and not (has_used_link and line.kind is LineKind.RESET_LINK):
            found.append(line_json(services, session, key, line))
    return found
