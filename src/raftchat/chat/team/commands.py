"""Encodes and parses the commands about the team (kind 36). `team.py` applies them.

The key is empty. The value is a JSON object with exactly the members of its act; `By`, `From` and `Session` are as in
`account_commands.py`. An invite's code appears only as its SHA-256.
"""

from __future__ import annotations

import base64
from collections.abc import Callable, Iterable
from enum import StrEnum
from hashlib import sha256
from typing import Any

import orjson

from raftchat.chat import account_commands
from raftchat.chat.account_commands import By, Role, take_session
from raftchat.chat.commands import Command

KIND_TEAM = 36
LEVEL = 2
CLOSED_LEVEL = 3
"""Of the acts that have `Closed`. An older node halts at them."""
_CODE_SIZE_BYTES = 20


class TeamAct(StrEnum):
    NAME = "name"
    INVITE = "invite"
    REVOKE = "revoke"
    ACCEPT = "accept"
    CLOSE = "close"
    PROFILE = "profile"
    SETUP = "setup"


_BY = {"By": int, "From": str}
_MEMBERS: dict[TeamAct, dict[str, type]] = {
    TeamAct.NAME: {"Name": str, **_BY},
    TeamAct.INVITE: {"Digest": str, "Lifetime": int, "Uses": int, "Rooms": list, **_BY},
    TeamAct.REVOKE: {"Invite": int, **_BY},
    TeamAct.ACCEPT: {"Digest": str, "Register": dict, "From": str},
    TeamAct.CLOSE: {"Closed": bool, **_BY},
    TeamAct.PROFILE: {"Name": str, "Closed": bool, **_BY},
    TeamAct.SETUP: {"Register": dict, "Closed": bool, **_BY},
}


def new_code(random_bytes: Callable[[int], bytes]) -> str:
    """The secret of a link. It has only letters and digits, because messengers cut punctuation off links."""
    return base64.b32encode(random_bytes(_CODE_SIZE_BYTES)).decode().lower()


def code_digest(code: str) -> str:
    return sha256(code.encode()).hexdigest()


def _command(act: TeamAct, **members: Any) -> Command:
    return Command(KIND_TEAM, b"", orjson.dumps({"Act": act, **members}))


def set_name(name: str, by: By) -> Command:
    return _command(TeamAct.NAME, Name=name, By=by.account, From=by.address)


def set_closed(by: By, *, closed: bool, name: str | None = None) -> Command:
    """Close or open the team, and with `name` also rename it. Needs CLOSED_LEVEL."""
    if name is None:
        return _command(TeamAct.CLOSE, Closed=closed, By=by.account, From=by.address)
    return _command(TeamAct.PROFILE, Name=name, Closed=closed, By=by.account, From=by.address)


def set_up(name: str, password_hash: str, by: By, *, closed: bool) -> Command:
    """Create an administrator and close or open the team, or do neither. Needs CLOSED_LEVEL."""
    register = orjson.loads(account_commands.register(name, password_hash, Role.ADMIN, by).value)
    return _command(TeamAct.SETUP, Register=register, Closed=closed, By=by.account, From=by.address)


def invite(code: str, lifetime_ms: int, uses: int, rooms: Iterable[str], by: By) -> Command:
    """`uses`: how many accounts it may create; 0: any number. The accounts join `rooms`."""
    members = {"Digest": code_digest(code), "Lifetime": lifetime_ms, "Uses": uses, "Rooms": list(rooms)}
    return _command(TeamAct.INVITE, **members, By=by.account, From=by.address)


def revoke(invite_id: int, by: By) -> Command:
    return _command(TeamAct.REVOKE, Invite=invite_id, By=by.account, From=by.address)


def accept(code: str, name: str, password_hash: str, address: str) -> Command:
    """Create an account and count one use of the invite, or do neither."""
    register = orjson.loads(account_commands.register(name, password_hash).value)
    return _command(TeamAct.ACCEPT, Digest=code_digest(code), Register=register, From=address)


def parse(key: bytes, value: bytes) -> tuple[TeamAct, dict[str, Any]]:
    """The act and the other members, with `Session` from `take_session`. Raises ValueError if malformed."""
    given = orjson.loads(value)
    if key or type(given) is not dict:
        raise ValueError("a command about the team is a JSON object without a key")
    act, session = TeamAct(given.pop("Act", None)), take_session(given)
    if {name: type(member) for name, member in given.items()} != _MEMBERS[act]:
        raise ValueError(f"{act} has the members {', '.join(_MEMBERS[act])}, each of its type")
    if act is TeamAct.INVITE and (given["Lifetime"] <= 0 or given["Uses"] < 0):
        raise ValueError("an invite's lifetime or uses are out of range")
    if any(type(room) is not str for room in given.get("Rooms", ())):
        raise ValueError("rooms are names")
    if "Register" in given:
        given["Register"] = orjson.dumps(given["Register"])
        if account_commands.parse(b"", given["Register"])[0] is not account_commands.Act.REGISTER:
            raise ValueError("a link can only register an account")
    return act, {**given, "Session": session}
