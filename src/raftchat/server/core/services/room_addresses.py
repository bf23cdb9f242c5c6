"""What `#general` and `@bob` mean where a client names a room. A room of exactly that name always comes first.

A first post creates its room, and that room is public. So a post that is taken literally would publish what was meant
for a private room or for one person. Requests that create, change or delete a room take `#general` literally.
"""

from __future__ import annotations

import re

import orjson

from raftchat.chat.accounts import names
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.state import ChatState
from raftchat.server.core.http.problems import Problem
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


def refuse_person(state: ChatState, key: bytes) -> None:
    """Raise Problem `room_is_person` for `@name`, unless that room exists. The name may be a misspelt account's."""
    if (name := _person_in(state, key)) is not None:
        users = orjson.dumps({"Users": [name]}).decode()
        raise Problem(
            "room_is_person",
            f"There is no room {key.decode()!r}. For a direct message, POST /direct with {users}, and use the Name in"
            " its answer as the room.",
        )


def refuse_account(state: ChatState, key: bytes) -> None:
    """Raise Problem `room_is_person` for a new room `@name` of an account: it would get that account's messages."""
    if (name := _person_in(state, key)) is not None and state.accounts.resolve(name) is not None:
        raise Problem("room_is_person", f"{key.decode()!r} is the address of a person. Choose another room name.")


def refuse_lookalike(state: ChatState, session: Session | None, key: bytes) -> None:
    """Raise Problem `room_lookalike` if a post would create a public `Board` beside its writer's private `board`."""
    if session is None or state.is_listed(key):
        return
    wanted = names.looks(key.decode().lstrip("# "))
    for private in state.access.of(session.account.id):
        is_named = private not in state.directs.people and (session.rooms is None or private in session.rooms)
        if is_named and names.looks(private.decode().lstrip("# ")) == wanted:
            raise Problem(
                "room_lookalike",
                f"There is no room {key.decode()!r}, and this post would create it as a public one. Your private room"
                f" is spelt {private.decode()!r}. If you want both, create the new room first.",
            )


def _person_in(state: ChatState, key: bytes) -> str | None:
    return None if state.is_listed(key) else person_named(key)
