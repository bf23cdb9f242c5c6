"""The commands about the team (kind 36). `team.py` applies them. An invite's code appears only as its SHA-256."""

from __future__ import annotations

import base64
from collections.abc import Callable, Iterable
from hashlib import sha256
from typing import Self

import orjson
from msgspec import field

from raftchat.chat.accounts.account_commands import By, Register, Role, registration, requester
from raftchat.chat.commands import Command
from raftchat.chat.entries import Entry
from raftchat.chat.values import Natural, Positive, Requested

KIND_TEAM = 36
_CODE_SIZE_BYTES = 20


class TeamAct(Requested, tag_field="Act"):
    kind = KIND_TEAM

    @classmethod
    def parse(cls, entry: Entry | Command) -> Self:
        given = super().parse(entry)
        # msgspec lets a nested class leave out its tag. Older nodes halt at that.
        if isinstance(given, SetUp | AcceptInvite) and "Act" not in orjson.loads(entry.value)["Register"]:
            raise ValueError("a registration must have the field Act")
        return given


class ByAdmin(TeamAct, kw_only=True):
    by: int
    """As `By.account`."""
    address: str = field(name="From")
    """The requester's, for the audit log."""


class SetName(ByAdmin, tag="name"):
    name: str


class SetClosed(ByAdmin, tag="close"):
    closed: bool


class SetProfile(ByAdmin, tag="profile"):
    name: str
    closed: bool


class SetUp(ByAdmin, tag="setup"):
    register: Register
    closed: bool


class CreateInvite(ByAdmin, tag="invite"):
    digest: str
    lifetime_ms: Positive = field(name="Lifetime")
    uses: Natural
    rooms: list[str]
    external: bool = False
    until_ms: Natural = 0
    """Both as in `Invite`, and from feature level 4 on."""


class RevokeInvite(ByAdmin, tag="revoke"):
    invite: int


class AcceptInvite(TeamAct, tag="accept"):
    digest: str
    register: Register
    address: str = field(name="From")


def new_code(random_bytes: Callable[[int], bytes]) -> str:
    """The secret of a link. It has only letters and digits, because messengers cut punctuation off links."""
    return base64.b32encode(random_bytes(_CODE_SIZE_BYTES)).decode().lower()


def code_digest(code: str) -> str:
    return sha256(code.encode()).hexdigest()


def set_name(name: str, by: By) -> Command:
    return SetName(name, **requester(by)).command()


def set_closed(by: By, *, closed: bool, name: str | None = None) -> Command:
    """Close or open the team, and with `name` also rename it."""
    if name is None:
        return SetClosed(closed, **requester(by)).command()
    return SetProfile(name, closed, **requester(by)).command()


def set_up(name: str, password_hash: str, by: By, *, closed: bool) -> Command:
    """Create an administrator and close or open the team, or do neither."""
    return SetUp(registration(name, password_hash, Role.ADMIN, by), closed, **requester(by)).command()


def invite(
    code: str, lifetime_ms: int, uses: int, rooms: Iterable[str], by: By, *, external: bool = False, until_ms: int = 0
) -> Command:
    """`uses`: how many accounts it may create; 0: any number. The accounts join `rooms`."""
    return CreateInvite(
        code_digest(code), lifetime_ms, uses, list(rooms), external, until_ms, **requester(by)
    ).command()


def revoke(invite_id: int, by: By) -> Command:
    return RevokeInvite(invite_id, **requester(by)).command()


def accept(code: str, name: str, password_hash: str, address: str) -> Command:
    """Create an account and count one use of the invite, or do neither."""
    return AcceptInvite(code_digest(code), registration(name, password_hash, Role.MEMBER, None), address).command()
