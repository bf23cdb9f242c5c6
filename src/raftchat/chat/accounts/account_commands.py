"""The commands about accounts (kind 20). `accounts.py` applies them.

Passwords and tokens appear only as hashes.
"""

from __future__ import annotations

from collections.abc import Iterable
from enum import StrEnum
from typing import Annotated, Any, NamedTuple

import orjson
from msgspec import Meta, field

from raftchat.chat.accounts.names import guards
from raftchat.chat.audit.record import Values
from raftchat.chat.commands import Command
from raftchat.chat.values import Digest, Filled, Natural, Positive, Requested

KIND_ACCOUNT = 20
LOOPBACK = 0
"""`By` of a client on a node's own machine, as long as there is no administrator."""
LOCAL_ADMIN = -1
"""`By` of a client on the machine of a node with `Config.local_admin`, even if there are administrators."""
IMPORT_ADDRESS = "import"
"""Stands for the client's address in the commands and audit records that an import writes."""
DIGEST_SIZE_BYTES = 32
REGISTER_UNTIL_LEVEL = 7


class Role(StrEnum):
    ADMIN = "admin"
    MEMBER = "member"
    EXTERNAL = "external"
    """From feature level 4 on (`externals.py`)."""


class SessionKind(StrEnum):
    LOGIN = "login"
    API = "api"


class By(NamedTuple):
    """The requester of an administrative action."""

    account: int
    """An account's ID, LOOPBACK or LOCAL_ADMIN."""
    address: str


Requester = Annotated[int, Meta(ge=LOCAL_ADMIN)]
"""`By.account` in a command. Its permission is checked when the command is applied."""


class AccountAct(Requested, tag_field="Act", kw_only=True):
    kind = KIND_ACCOUNT
    by: Requester | None
    """None if no administrator is needed, as for one's own account."""
    address: str = field(name="From")
    """The requester's, for the audit log."""


class Register(AccountAct, tag="register"):
    user: Filled
    guards: Annotated[tuple[str, ...], Meta(min_length=1)]
    hash: str
    role: Role
    until_ms: Natural = 0
    """As in `SetRole`. It needs REGISTER_UNTIL_LEVEL."""


class Record(AccountAct, tag="record"):
    what: str
    of: str
    values: Values = field(default_factory=dict)
    """From feature level 5 on."""


class OfAccount(AccountAct):
    account: Natural


class SetPassword(OfAccount, tag="password"):
    hash: str
    if_password: Natural | None = field(name="If")
    keep: Natural


class Disable(OfAccount, tag="disable"): ...


class Enable(OfAccount, tag="enable"): ...


class Delete(OfAccount, tag="delete"): ...


class SetRole(OfAccount, tag="role"):
    role: Role
    until_ms: Natural = 0
    """For an external account: the log time at which it is disabled. 0: never."""


class BeginSession(OfAccount, tag="session"):
    if_password: Natural | None = field(name="If")
    digest: Digest
    session_kind: SessionKind = field(name="Kind")
    label: str
    rooms: list[str] | None
    lifetime_ms: Positive = field(name="Lifetime")
    read_only: bool = False
    proved: bool = False
    """The client has passed a second factor (`factors.py`)."""


class Revoke(OfAccount, tag="revoke"):
    sessions: list[int] | None


def requester(by: By | None) -> dict[str, Any]:
    """The members `by` and `address` of a command."""
    return {"by": None, "address": ""} if by is None else {"by": by.account, "address": by.address}


def registration(name: str, password_hash: str, role: Role, by: By | None, until_ms: int = 0) -> Register:
    """It carries the name's skeletons, so that nodes with different Unicode versions do not diverge."""
    return Register(name, tuple(guards(name)), password_hash, role, until_ms, **requester(by))


def register(
    name: str, password_hash: str, role: Role = Role.MEMBER, by: By | None = None, until_ms: int = 0
) -> Command:
    """Create an account. Has no effect if the name, or a confusable one, is taken."""
    return registration(name, password_hash, role, by, until_ms).command()


def set_password(
    account: int, password_hash: str, *, if_password: int | None, keep: int = 0, by: By | None = None
) -> Command:
    """Set the password and end all logins except `keep`. Done by an administrator, it ends all sessions. `if_password`:
    apply only if that entry set the current password."""
    return SetPassword(account, password_hash, if_password, keep, **requester(by)).command()


def disable(account: int, by: By) -> Command:
    """Block the account's logins and end its sessions."""
    return Disable(account, **requester(by)).command()


def enable(account: int, by: By) -> Command:
    return Enable(account, **requester(by)).command()


def delete(account: int, by: By) -> Command:
    """Delete the account and free its name."""
    return Delete(account, **requester(by)).command()


def set_role(account: int, role: Role, by: By, until_ms: int = 0) -> Command:
    return SetRole(account, role, until_ms, **requester(by)).command()


def begin_session(
    account: int,
    digest: bytes,
    kind: SessionKind,
    *,
    lifetime_ms: int,
    if_password: int | None = None,
    label: str = "",
    rooms: Iterable[str] | None = None,
    read_only: bool = False,
    by: By | None = None,
    address: str = "",
) -> Command:
    """`digest`: of the session's token. `if_password`: apply only if that entry set the current password.

    `address`: the client's, if `by` is None. The audit log has it for an administrator's own API token.
    """
    names = None if rooms is None else sorted(rooms)
    begin = BeginSession(
        account, if_password, digest.hex(), kind, label, names, lifetime_ms, read_only, **requester(by)
    )
    begin.address = begin.address or address
    return begin.command()


def revoke(account: int, sessions: Iterable[int] | None, by: By | None = None) -> Command:
    """End some of an account's sessions; None: all."""
    return Revoke(account, None if sessions is None else sorted(sessions), **requester(by)).command()


def record(what: str, of: str, by: By, values: Values | None = None) -> Command:
    """Add an audit record for an action that an administrator is about to take."""
    return Record(what, of, values or {}, **requester(by)).command()


def bind_to_session(command: Command, account: int, session: int) -> Command:
    """Bind a `Requested` command to a session: it has no effect if the session ends before it is applied."""
    return command._replace(value=orjson.dumps({**orjson.loads(command.value), "Session": [account, session]}))
