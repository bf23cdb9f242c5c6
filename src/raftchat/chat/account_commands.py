"""Encodes and parses the commands about accounts (kind 20). `accounts.py` applies them.

The key is empty. The value is a JSON object with exactly the members of its act. Passwords and tokens appear only as
hashes.

`By` is the requester, whose permission is checked when the command is applied: an account's ID, LOOPBACK, LOCAL_ADMIN,
or null if no administrator is needed (one's own account). `From` is the requester's address, for the audit log. A
request made with a token also has `Session` (`bind_to_session`).
"""

from __future__ import annotations

from collections.abc import Iterable
from enum import StrEnum
from typing import Any, NamedTuple

import orjson

from raftchat.chat.commands import Command
from raftchat.chat.names import guards

KIND_ACCOUNT = 20
LOOPBACK = 0
"""`By` of a client on a node's own machine, as long as there is no administrator."""
LOCAL_ADMIN = -1
"""`By` of a client on the machine of a node with `Config.local_admin`, even if there are administrators."""
DIGEST_SIZE_BYTES = 32


class Act(StrEnum):
    REGISTER = "register"
    PASSWORD = "password"
    DISABLE = "disable"
    ENABLE = "enable"
    DELETE = "delete"
    ROLE = "role"
    SESSION = "session"
    REVOKE = "revoke"
    RECORD = "record"


class Role(StrEnum):
    ADMIN = "admin"
    MEMBER = "member"


class SessionKind(StrEnum):
    LOGIN = "login"
    API = "api"


class By(NamedTuple):
    """The requester of an administrative action."""

    account: int
    """An account's ID, LOOPBACK or LOCAL_ADMIN."""
    address: str


_BY: dict[str, tuple[type, ...]] = {"By": (int, type(None)), "From": (str,)}
_MEMBERS: dict[Act, dict[str, tuple[type, ...]]] = {
    Act.REGISTER: {"User": (str,), "Guards": (list,), "Hash": (str,), "Role": (str,), **_BY},
    Act.PASSWORD: {"Account": (int,), "Hash": (str,), "If": (int, type(None)), "Keep": (int,), **_BY},
    Act.DISABLE: {"Account": (int,), **_BY},
    Act.ENABLE: {"Account": (int,), **_BY},
    Act.DELETE: {"Account": (int,), **_BY},
    Act.ROLE: {"Account": (int,), "Role": (str,), **_BY},
    Act.SESSION: {
        "Account": (int,),
        "If": (int, type(None)),
        "Digest": (str,),
        "Kind": (str,),
        "Label": (str,),
        "Rooms": (list, type(None)),
        "Lifetime": (int,),
        **_BY,
    },
    Act.REVOKE: {"Account": (int,), "Sessions": (list, type(None)), **_BY},
    Act.RECORD: {"What": (str,), "Of": (str,), **_BY},
}


def _command(act: Act, by: By | None, **members: Any) -> Command:
    value = {
        "Act": act,
        **members,
        "By": None if by is None else by.account,
        "From": "" if by is None else by.address,
    }
    return Command(KIND_ACCOUNT, b"", orjson.dumps(value))


def register(name: str, password_hash: str, role: Role = Role.MEMBER, by: By | None = None) -> Command:
    """Create an account. Has no effect if the name, or a confusable one, is taken.

    The command carries the name's skeletons, so that nodes with different Unicode versions do not diverge.
    """
    return _command(Act.REGISTER, by, User=name, Guards=guards(name), Hash=password_hash, Role=role)


def set_password(
    account: int, password_hash: str, *, if_password: int | None, keep: int = 0, by: By | None = None
) -> Command:
    """Set the password and end all logins except `keep`. Done by an administrator, it ends all sessions. `if_password`:
    apply only if that entry set the current password."""
    return _command(Act.PASSWORD, by, Account=account, Hash=password_hash, If=if_password, Keep=keep)


def disable(account: int, by: By) -> Command:
    """Block the account's logins and end its sessions."""
    return _command(Act.DISABLE, by, Account=account)


def enable(account: int, by: By) -> Command:
    return _command(Act.ENABLE, by, Account=account)


def delete(account: int, by: By) -> Command:
    """Delete the account and free its name."""
    return _command(Act.DELETE, by, Account=account)


def set_role(account: int, role: Role, by: By) -> Command:
    return _command(Act.ROLE, by, Account=account, Role=role)


def begin_session(
    account: int,
    digest: bytes,
    kind: SessionKind,
    *,
    lifetime_ms: int,
    if_password: int | None = None,
    label: str = "",
    rooms: Iterable[str] | None = None,
    by: By | None = None,
) -> Command:
    """`digest`: of the session's token. `if_password`: apply only if that entry set the current password."""
    return _command(
        Act.SESSION,
        by,
        Account=account,
        If=if_password,
        Digest=digest.hex(),
        Kind=kind,
        Label=label,
        Rooms=None if rooms is None else sorted(rooms),
        Lifetime=lifetime_ms,
    )


def revoke(account: int, sessions: Iterable[int] | None, by: By | None = None) -> Command:
    """End some of an account's sessions; None: all."""
    return _command(Act.REVOKE, by, Account=account, Sessions=None if sessions is None else sorted(sessions))


def record(what: str, of: str, by: By) -> Command:
    """Add an audit record for an action that an administrator is about to take."""
    return _command(Act.RECORD, by, What=what, Of=of)


def bind_to_session(command: Command, account: int, session: int) -> Command:
    """Bind an account or access command to a session: it has no effect if the session ends before it is applied."""
    return command._replace(value=orjson.dumps({**orjson.loads(command.value), "Session": [account, session]}))


def take_session(given: dict[str, Any]) -> tuple[int, int] | None:
    """Pop (account ID, session ID) from a command's members, if present. Raises ValueError if malformed."""
    if "Session" not in given:
        return None
    session = given.pop("Session")
    if type(session) is not list or [type(id) for id in session] != [int, int]:
        raise ValueError("a session is given by its account and its ID")
    return session[0], session[1]


def parse(key: bytes, value: bytes) -> tuple[Act, dict[str, Any]]:
    """The act and the other members, with `Session` from `take_session`. Raises ValueError if malformed."""
    if key:
        raise ValueError("a command about accounts has no key")
    given = orjson.loads(value)
    if type(given) is not dict:
        raise ValueError("a command about accounts is a JSON object")
    act, session = Act(given.pop("Act", None)), take_session(given)
    members = _MEMBERS[act]
    if given.keys() != members.keys():
        raise ValueError(f"{act} has the members {', '.join(members)}")
    for name, types in members.items():
        least = LOCAL_ADMIN if name == "By" else 0
        if type(given[name]) not in types or (type(given[name]) is int and given[name] < least):
            raise ValueError(f"{name} of {act} has the wrong type or is out of range")
    if "Role" in given:
        given["Role"] = Role(given["Role"])
    if act is Act.SESSION:
        _check_session(given)
    if act is Act.REGISTER and not (given["User"] and given["Guards"] and _all(given["Guards"], str)):
        raise ValueError("an account needs a name and guards")
    if act is Act.REVOKE and not _all(given["Sessions"], int):
        raise ValueError("sessions are numbers")
    return act, {**given, "Session": session}


def _check_session(given: dict[str, Any]) -> None:
    given["Kind"] = SessionKind(given["Kind"])
    given["Digest"] = bytes.fromhex(given["Digest"])
    if len(given["Digest"]) != DIGEST_SIZE_BYTES or not given["Lifetime"]:
        raise ValueError("a session needs a token digest and a lifetime")
    if not _all(given["Rooms"], str):
        raise ValueError("rooms are names")


def _all(values: list[Any] | None, kind: type) -> bool:
    return values is None or all(type(value) is kind for value in values)
