"""What a name means where a client names a room, and when it may begin a new one.

`#general` is the room `general`, and `@bob` is a person, unless a room has exactly that name. Requests that change
or delete a room take `#general` literally, and those that create one refuse it. A room that begins with a post is
public, so a wrong name would publish what was meant for a private room or for one person.
"""

from __future__ import annotations

import re
import shlex
from urllib.parse import quote

import orjson

from raftchat.chat.accounts import names
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.rooms.expired_rooms import FIRST_ROOM, is_awaited
from raftchat.chat.state import ChatState
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.search import reading
from raftchat.server.core.services.services import Services

_PERSON = re.compile(r"[\s#]*[@\N{FULLWIDTH COMMERCIAL AT}]\s*(\S.*)")


def person_named(key: bytes) -> str | None:
    """Return `bob` for `@bob` and its other spellings, or None. Such an account or room need not exist."""
    found = _PERSON.match(key.decode())
    return found[1].rstrip() if found else None


def is_unknown_address(state: ChatState, key: bytes) -> bool:
    """Return whether the name begins like `#general` or `@bob`, and this worker knows no room of that name."""
    return not state.is_listed(key) and (key.startswith(b"#") or person_named(key) is not None)


def room_meant(state: ChatState, session: Session | None, key: bytes) -> bytes:
    """Return `general` for `#general` if only that room exists, and otherwise the key. Checks no rights."""
    if not key.startswith(b"#") or state.is_listed(key) or not state.is_listed(key[1:]):
        return key
    return key if session is not None and key in (session.rooms or ()) else key[1:]


async def find_room_meant(services: Services, session: Session | None, key: bytes) -> bytes:
    """Like `room_meant`, but first catches up if another node may just have created either room. Raises Problem."""
    if is_unknown_address(services.replica.state, key):
        await services.wait_current()
    return room_meant(services.replica.state, session, key)


def refuse_account(state: ChatState, key: bytes) -> None:
    """Raise Problem `room_is_person` for a new room `@name` of an account: it would get that account's messages."""
    if not state.is_listed(key) and (name := person_named(key)) and state.accounts.resolve(name) is not None:
        raise Problem("room_is_person", f"{key.decode()!r} is the address of a person. Choose another room name.")


def refuse_address(state: ChatState, key: bytes) -> None:
    """Raise Problem for a new room `@ada` or `#board`, which would get the messages for ada or for `board`.

    Each name with `#` is refused, since the answer must not tell whether a private room exists.
    """
    refuse_account(state, key)
    if key.startswith(b"#") and not state.is_listed(key):
        raise Problem("room_lookalike", f"{key.decode()!r} is the address of a room. Write the name without #.")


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
    """Return the rooms with this title, in any letter case, whoever may see them."""
    wanted = " ".join(name.lstrip("# ").split()).casefold()
    return [key for key, each in state.room_settings.of.items() if each.title and each.title.casefold() == wanted]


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
