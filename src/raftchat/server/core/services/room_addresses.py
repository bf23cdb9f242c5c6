"""What a name means where a client names a room, and when it may begin a new one.

`#general` is the room `general`, a present or former title is its room (`chat/rooms/aliases.py`), and `@bob` is a
person, unless a room has exactly that name. Requests that change or delete a room take `#general` literally, and those
that create one refuse it. A room that begins with a post is public, so a wrong name would publish what was meant for a
private room or for one person.
"""

from __future__ import annotations

import re
import shlex
from urllib.parse import quote

import orjson

from raftchat.chat.accounts import names
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.migrations import rules
from raftchat.chat.rooms.aliases import ALIASES_MAX, address, names_and_titles
from raftchat.chat.rooms.expired_rooms import FIRST_ROOM, is_awaited
from raftchat.chat.state import ChatState
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.services.search import reading
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.visibility import is_external

declare("name_is_title", Kind(409, False, "This is a present or former title of a room. Choose another name."))
declare(
    "title_taken",
    Kind(409, False, "Another room has this name or title, or had this title. Choose another, or have it freed."),
)
declare(
    "too_many_titles",
    Kind(409, False, "A room keeps at most {max} titles. Free a former one first.", max=ALIASES_MAX),
)

_PERSON = re.compile(r"[\s#]*[@\N{FULLWIDTH COMMERCIAL AT}]\s*(\S.*)")


def person_named(key: bytes) -> str | None:
    """Return `bob` for `@bob` and its other spellings, or None. Such an account or room need not exist."""
    found = _PERSON.match(key.decode())
    return found[1].rstrip() if found else None


def is_unknown_address(state: ChatState, key: bytes) -> bool:
    """Return whether the name begins like `#general` or `@bob`, and this worker knows no room of that name."""
    return not state.is_listed(key) and (key.startswith(b"#") or person_named(key) is not None)


def room_called(services: Services, session: Session | None, name: bytes) -> bytes:
    """Return the key of the room that has this name or alias, and otherwise the name.

    A title is a secret of those who see its room, so for all others it is the name of no room.
    """
    state = services.replica.state
    if (key := state.aliases.room_behind(state, name)) is None:
        return name
    if session is not None and key in state.trash.rooms:
        is_reader = state.trash.gives_back(state, session.account.id, key)
        return key if is_reader and key in (session.rooms or (key,)) else name
    return key if services.visibility.would_see(session, key) else name


async def rooms_called(services: Services, session: Session | None, names: list[str] | None) -> list[str] | None:
    """Return the names of the rooms that a body lists, in order and each once. Raises as `Services.wait_current`."""
    if not all(services.visibility.sees(session, name.encode()) for name in names or ()):
        await services.wait_current()
    return names and list(dict.fromkeys(room_called(services, session, name.encode()).decode() for name in names))


def may_be_new_title(services: Services, session: Session | None, name: bytes) -> bool:
    """Whether a worker that lags should catch up, because another node may just have given a room this title.

    If posts can create rooms and no room has a title yet, nobody waits. The log refuses a post that races with the
    first title.
    """
    state, key = services.replica.state, room_called(services, session, name)
    if not state.aliases and services.auth != "required":
        return False
    # The time of the answer must not tell an external person which rooms exist.
    is_known = services.visibility.sees(session, key) if is_external(session) else state.is_listed(key)
    return not is_known and services.is_ready and rules.TITLES_ARE_ADDRESSES.holds(state)


def room_meant(services: Services, session: Session | None, key: bytes) -> bytes:
    """Like `room_called`, and `general` for `#general` if only that room exists. The caller must check rights."""
    state = services.replica.state
    if not key.startswith(b"#") or state.is_listed(key) or not state.is_listed(key[1:]):
        return room_called(services, session, key)
    return key if session is not None and key in (session.rooms or ()) else key[1:]


async def find_room_meant(services: Services, session: Session | None, key: bytes) -> bytes:
    """Like `room_meant`, but first catches up if another node may just have created either room. Raises Problem."""
    if is_unknown_address(services.replica.state, key) or may_be_new_title(services, session, key):
        await services.wait_current()
    return room_meant(services, session, key)


def refuse_account(state: ChatState, key: bytes) -> None:
    """Raise Problem `room_is_person` for a new room `@name` of an account: it would get that account's messages."""
    if not state.is_listed(key) and (name := person_named(key)) and state.accounts.resolve(name) is not None:
        raise Problem("room_is_person", f"{key.decode()!r} is the address of a person. Choose another room name.")


def refuse_address(services: Services, session: Session | None, key: bytes) -> None:
    """Raise Problem for a new room `@ada`, `#board` or one named like a title, which would get others' messages.

    Each name with `#` is refused, since the answer must not tell whether a private room exists.
    """
    refuse_account(state := services.replica.state, key)
    if (holder := state.aliases.room_behind(state, key)) is not None:
        raise Problem("name_is_title", _taken(services, session, key.decode(), holder))
    if key.startswith(b"#") and not state.is_listed(key):
        raise Problem("room_lookalike", f"{key.decode()!r} is the address of a room. Write the name without #.")


def refuse_title(services: Services, session: Session | None, key: bytes, title: str) -> None:
    """Raise Problem `title_taken` if another room has this name or title, or had the title; or `too_many_titles`."""
    state, wanted = services.replica.state, address(title)
    holder = state.aliases.room_titled(title)
    if not wanted or holder == key or is_external(session) or not rules.TITLES_ARE_ADDRESSES.holds(state):
        return
    # The log tries only the usual spellings of a name, since it cannot visit all rooms for each title.
    rivals = (other for each, other in names_and_titles(state) if each == wanted and other != key)
    if (rival := holder or min(rivals, default=None)) is not None:
        raise Problem("title_taken", _taken(services, session, title, rival))
    if refusal := state.aliases.refusal(state, key, title):
        raise Problem(refusal)


def title_has_come_free(services: Services, session: Session | None, key: bytes, title: str) -> bool:
    """Whether setting a room's title again would make it an alias, since the room that shared it has another now."""
    state = services.replica.state
    if not address(title) or state.aliases.room_titled(title) or is_external(session):
        return False
    try:
        refuse_title(services, session, key, title)
    except Problem:
        return False
    return rules.TITLES_ARE_ADDRESSES.holds(state)


def _taken(services: Services, session: Session | None, text: str, holder: bytes) -> str:
    """Return the error text for a name or title that `holder` has. It names that room only if the session sees it."""
    state, name = services.replica.state, holder.decode()
    if not services.visibility.would_see(session, holder):
        return f"{text!r} belongs to a private room, or to one in the trash. Choose another."
    if address(text) in (address(name), address(state.room_settings.get(holder).title)):
        return f"{text!r} is the name or title of the room {name!r}. Use that room by its name, or choose another."
    return (
        f"{text!r} is a former title of the room {name!r}, and still leads there. Choose another, or have an owner"
        f" of that room free it: `raft-chat room free-title {shlex.quote(name)} {shlex.quote(text)}`, or"
        f" DELETE /rooms/{quote(name, safe='')}/aliases/{quote(address(text), safe='')}."
    )


def new_room_refusal(services: Services, session: Session | None, key: bytes) -> Problem | None:
    """Return why a post must not begin a room of this name. None: the room exists, or a post may begin it."""
    state = services.replica.state
    if state.is_listed(key):
        return None
    if (person := person_named(key)) is not None:
        return _is_person(key, person)
    name = key.decode()
    titled = rooms_titled(state, name)
    visible = (each for each in titled if services.visibility.sees(session, each))
    if meant := _private_lookalike(state, session, name) or next(visible, None):
        return Problem(
            "room_lookalike", f"There is no room {name!r}. Did you mean {meant.decode()!r}? {how_to_create(name)}"
        )
    if key == FIRST_ROOM and not titled:
        return None
    if (account := state.accounts.resolve(name)) is not None and services.visibility.sees_person(session, account):
        return _is_person(key, account.name)
    if titled or services.auth == "required":
        return Problem("room_not_found", f"There is no room {name!r}. {how_to_create(name)}")
    return None


def refuse_new_room(services: Services, session: Session | None, key: bytes) -> None:
    """Raises Problem `room_is_person`, `room_lookalike` or `room_not_found`, unless the room may come back."""
    if (refusal := new_room_refusal(services, session, key)) is not None:
        with reading():
            may_come_back = not person_named(key) and is_awaited(services.replica.state, key)
        if not may_come_back:
            raise refusal


def rooms_titled(state: ChatState, name: str) -> list[bytes]:
    """Return the rooms with this title or alias, whoever may see them. Titles that several rooms have are no alias."""
    if (holder := state.aliases.room_titled(name)) is not None:
        return [holder]
    wanted = address(name)
    return [key for key, each in state.room_settings.of.items() if wanted and address(each.title) == wanted]


def _private_lookalike(state: ChatState, session: Session | None, name: str) -> bytes | None:
    """Return the session's private room whose name or title looks like this name, such as `board` for `Board`."""
    if session is None:
        return None
    wanted = names.looks(name.lstrip("# "))
    for key in state.access.of(session.account.id):
        if key not in state.directs.people and (session.rooms is None or key in session.rooms):
            for known in filter(None, (key.decode(), state.room_settings.get(key).title)):
                if names.looks(known.lstrip("# ")) == wanted:
                    return key
    return None


def _is_person(key: bytes, name: str) -> Problem:
    users = orjson.dumps({"Users": [name]}).decode()
    return Problem(
        "room_is_person",
        f"There is no room {key.decode()!r}. For a direct message, run `raft-chat post {shlex.quote('@' + name)}`, or"
        f" POST /direct with {users} and use the Name in its answer as the room.",
    )


def how_to_create(name: str) -> str:
    name = name.lstrip("#") or "NAME"
    return (
        f"To create it as a public room, run `raft-chat room create {shlex.quote(name)}`, or"
        f' PUT /rooms/{quote(name, safe="")} with {{"Create":true}}.'
    )
