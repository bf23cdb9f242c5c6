"""The commands about private rooms (kind 23). `access.py` applies them."""

from __future__ import annotations

from enum import StrEnum

from msgspec import field

from raftchat.chat.accounts.account_commands import By, Requester, requester
from raftchat.chat.audit.record import Values
from raftchat.chat.commands import Command
from raftchat.chat.values import Positive, Requested

KIND_ACCESS = 23
KEEP_LEVEL = 7


class RoomRole(StrEnum):
    OWNER = "owner"
    MEMBER = "member"


class RoomAct(Requested, tag_field="Act", kw_only=True):
    kind, in_room = KIND_ACCESS, True
    by: Requester
    address: str = field(name="From")
    """The requester's, for the audit log."""


class MakePrivate(RoomAct, tag="make"):
    keep: bool | list[Positive] = False
    """Who stays in a public room: all who are in it, or these accounts. From `KEEP_LEVEL` on."""


class OpenToAll(RoomAct, tag="open"): ...


class SetMember(RoomAct, tag="member"):
    account: Positive
    role: RoomRole


class RemoveMember(RoomAct, tag="remove"):
    account: Positive


class Note(RoomAct, tag="note"):
    what: str
    of: str
    values: Values = field(default_factory=dict)
    """From feature level 5 on."""


def make_private(key: bytes, by: By, *, keep: bool | list[int] = False) -> Command:
    """Make the room private, with the requester as its owner."""
    return MakePrivate(keep, **requester(by)).command(key)


def open_to_all(key: bytes, by: By) -> Command:
    """Make the room public. Has no effect while it holds messages."""
    return OpenToAll(**requester(by)).command(key)


def set_member(key: bytes, account: int, role: RoomRole, by: By) -> Command:
    return SetMember(account, role, **requester(by)).command(key)


def remove_member(key: bytes, account: int, by: By) -> Command:
    return RemoveMember(account, **requester(by)).command(key)


def note(key: bytes, what: str, of: str, by: By, values: Values | None = None) -> Command:
    """Add an audit record for an action that an owner of the room is about to take."""
    return Note(what, of, values or {}, **requester(by)).command(key)
