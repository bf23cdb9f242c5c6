"""Encodes and parses the commands about private rooms (kind 23). `access.py` applies them.

The key is the room. The value is a JSON object with exactly the members of its act. `By` is the requester, whose
permission is checked when the command is applied: an account's ID, LOOPBACK or LOCAL_ADMIN. `From` is the requester's
address, for the audit log. A request made with a token also has `Session` (`account_commands.bind_to_session`).
"""

from __future__ import annotations

from enum import StrEnum
from typing import Any

import orjson

from raftchat.chat.account_commands import LOCAL_ADMIN, By, take_session
from raftchat.chat.commands import Command

KIND_ACCESS = 23


class RoomAct(StrEnum):
    MAKE = "make"
    OPEN = "open"
    MEMBER = "member"
    REMOVE = "remove"
    NOTE = "note"


class RoomRole(StrEnum):
    OWNER = "owner"
    MEMBER = "member"


_BY: dict[str, type] = {"By": int, "From": str}
_MEMBERS: dict[RoomAct, dict[str, type]] = {
    RoomAct.MAKE: _BY,
    RoomAct.OPEN: _BY,
    RoomAct.MEMBER: {"Account": int, "Role": str, **_BY},
    RoomAct.REMOVE: {"Account": int, **_BY},
    RoomAct.NOTE: {"What": str, "Of": str, **_BY},
}


def _command(key: bytes, act: RoomAct, by: By, **members: Any) -> Command:
    value = {"Act": act, **members, "By": by.account, "From": by.address}
    return Command(KIND_ACCESS, key, orjson.dumps(value))


def make_private(key: bytes, by: By) -> Command:
    """Make the room private, with the requester as its owner."""
    return _command(key, RoomAct.MAKE, by)


def open_to_all(key: bytes, by: By) -> Command:
    """Make the room public. Has no effect while it holds messages."""
    return _command(key, RoomAct.OPEN, by)


def set_member(key: bytes, account: int, role: RoomRole, by: By) -> Command:
    return _command(key, RoomAct.MEMBER, by, Account=account, Role=role)


def remove_member(key: bytes, account: int, by: By) -> Command:
    return _command(key, RoomAct.REMOVE, by, Account=account)


def note(key: bytes, what: str, of: str, by: By) -> Command:
    """Add an audit record for an action that an owner of the room is about to take."""
    return _command(key, RoomAct.NOTE, by, What=what, Of=of)


def parse(key: bytes, value: bytes) -> tuple[RoomAct, dict[str, Any]]:
    """The act and the other members, with `Session` from `take_session`. Raises ValueError if malformed."""
    if not key.decode():
        raise ValueError("a command about a private room has the room as its key")
    given = orjson.loads(value)
    if type(given) is not dict:
        raise ValueError("a command about a private room is a JSON object")
    act, session = RoomAct(given.pop("Act", None)), take_session(given)
    members = _MEMBERS[act]
    if {name: type(member) for name, member in given.items()} != members:
        raise ValueError(f"{act} has the members {', '.join(members)}")
    if given["By"] < LOCAL_ADMIN or given.get("Account", 1) < 1:
        raise ValueError("an account is a number")
    if "Role" in given:
        given["Role"] = RoomRole(given["Role"])
    return act, {**given, "Session": session}
