"""Finds existing names that look like a typed name: `é` in two encodings, a no-break space, another quote.

The API compares names exactly. The command line suggests the existing name, but never changes anything on a guess.
"""

from __future__ import annotations

import shlex
import unicodedata
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import islice
from urllib.parse import urlencode

from raftchat.cli import api
from raftchat.console.terminal import escape


@contextmanager
def hints(url: str, *, room: str | None = None, user: str | None = None) -> Iterator[None]:
    """Add similar names to a "room not found" or "account not found" error. Raises RequestFailed."""
    try:
        yield
    except api.RequestFailed as error:
        found: list[str] = []
        if error.code == "room_not_found" and room is not None:
            found = rooms(url, room)
        elif error.code == "account_not_found" and user is not None:
            found = users(url, user)
        if not found:
            raise
        raise api.RequestFailed(f"{error} Did you mean {' or '.join(map(as_typed, found))}?", error.code) from None


def refuse_lookalike(url: str, room: str) -> None:
    """Raise RequestFailed if `room` does not exist but looks like an existing room. A difference in case is allowed."""
    found = [other for other in rooms(url, room) if other.casefold() != room.casefold()]
    if found:
        raise api.RequestFailed(
            f"there is no room {as_typed(room)}, but one that looks the same: {as_typed(found[0])}. Nothing was done"
        )


def refuse_misspelt(url: str, room: str) -> None:
    """Like `refuse_lookalike`, for a command that takes `#hr` literally, and would leave `hr` as it is."""
    if room.startswith("#") and (bare := room.lstrip("#")) and not is_listed(url, room):
        raise api.RequestFailed(
            f"there is no room {as_typed(room)}. Write the name without #: {as_typed(bare)}. Nothing was done"
        )
    refuse_lookalike(url, room)


def is_listed(url: str, room: str) -> bool:
    """Whether the caller sees a room of exactly this name. Raises RequestFailed."""
    return room in api.ask(url, f"/rooms?{urlencode({'prefix': room, 'limit': 1})}")


def rooms(url: str, name: str) -> list[str]:
    """Visible rooms that look like `name`. Empty if `name` itself exists, or if listing fails."""
    try:
        if is_listed(url, name):
            return []
        wanted = _looks(name)
        return [other for other in _all(url, "/rooms") if _looks(other) == wanted and other != name]
    except api.RequestFailed:
        return []


def rooms_beginning(url: str, prefix: str) -> list[str]:
    """Up to three rooms whose names start with a lookalike of `prefix`."""
    try:
        wanted = _looks(prefix)
        found = (name for name in _all(url, "/rooms") if _looks(name).startswith(wanted))
        return list(islice(found, 3))
    except api.RequestFailed:
        return []


def users(url: str, name: str) -> list[str]:
    """Accounts that look like `name`, for administrators. Names in another script are left out: possible impostors."""
    try:
        wanted = _looks(name)
        return [other for other in _all(url, "/users") if _looks(other) == wanted]
    except api.RequestFailed:
        return []


def _looks(name: str) -> str:
    from raftchat.chat.accounts import names  # Imported late, because most commands compare no names.

    return names.looks(name)


def _all(url: str, path: str) -> Iterator[str]:
    from raftchat.config import Config  # Imported late, because most commands list no names.

    limit = Config().users_limit_max if path == "/users" else Config().rooms_limit_max
    query: dict[str, str] = {"limit": str(limit)}
    more = True
    while more:
        page, more = api.ask_page(url, f"{path}?{urlencode(query)}")
        for item in page:
            query["after"] = item["User"] if isinstance(item, dict) else item
            yield query["after"]


def as_typed(name: str) -> str:
    """Quote a name unambiguously for a shell. Bash and zsh understand `$'board\\u00a0'`."""
    shown = as_shown(name)
    if shown != name:
        return shown
    return f'"{name}"' if "'" in name and not set(name) & set('"$`\\!') else shlex.quote(name)


def as_shown(name: str) -> str:
    """The name itself, or its `$'…'` form if it has invisible characters or outer spaces."""
    is_composed = unicodedata.is_normalized("NFC", name)
    letters = [escape(char) if _is_hidden(char, is_composed) else char for char in name]
    if "".join(letters) == name == name.strip():
        return name
    return "$'" + "".join({"\\": "\\\\", "'": "\\'"}.get(letter, letter) for letter in letters) + "'"


def _is_hidden(char: str, is_composed: bool) -> bool:
    """Whether `char` is an unusual space, a control character, or a combining mark in a name that is not NFC."""
    kind = unicodedata.category(char)
    if char in " \u200c\u200d":  # Joiners have a visible effect.
        return False
    return kind in ("Zs", "Zl", "Zp", "Cc", "Cf") or (kind[0] == "M" and not is_composed)
