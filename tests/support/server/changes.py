"""Commands that take a right away, as the operator would commit them through another node."""

from __future__ import annotations

from raftchat.chat.accounts import account_commands
from raftchat.chat.accounts.account_commands import Role
from raftchat.chat.commands import Command
from raftchat.chat.rooms.access_commands import remove_member
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.team.commands import set_closed
from tests.support.server.people import who
from tests.support.server.team import ADMIN, NAME
from tests.support.server.worker import Worker


def revocation(worker: Worker, token: str) -> Command:
    me = who(worker, token).json()
    return account_commands.revoke(me["ID"], [me["Session"]["ID"]])


def disabling(account: int) -> Command:
    return account_commands.disable(account, ADMIN)


def demotion(account: int) -> Command:
    return account_commands.set_role(account, Role.MEMBER, ADMIN)


def removal(account: int, room: str = NAME) -> Command:
    return remove_member(room.encode(), account, ADMIN)


def archiving(room: str = NAME) -> Command:
    return ChangeSettings(archived=True).command(room.encode())


def closing() -> Command:
    return set_closed(ADMIN, closed=True)
