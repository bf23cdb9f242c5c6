"""Applies commands about accounts to a chat state, one after the other."""

from __future__ import annotations

import orjson

from raftchat.chat.accounts import account_commands as commands
from raftchat.chat.accounts.account_commands import LOOPBACK, By, Role, SessionKind
from raftchat.chat.accounts.accounts import Accounts
from raftchat.chat.accounts.names import skeletons
from raftchat.chat.apply import advance
from raftchat.chat.state import ChatState
from tests.support.chat.memory_log import MemoryLog

HERE = By(LOOPBACK, "127.0.0.1")
DAY_MS = 86_400_000


def digest(number):
    return number.to_bytes(32, "big")


class Story:
    """Commands, one after the other, and the state after each."""

    def __init__(self):
        self.log = MemoryLog()
        self.state = ChatState()

    @property
    def accounts(self) -> Accounts:
        return self.state.accounts

    def do(self, command, time_ms=None):
        """The index of the command's entry, and why it was void."""
        index = self.log.command(command, time_ms)
        advance(self.state, self.log, index, index)
        assert ChatState.decode(self.state.encode()).encode() == self.state.encode()
        return index, self.state.refusal(index)

    def done(self, command, time_ms=None):
        index, refusal = self.do(command, time_ms)
        assert refusal is None
        return index

    def register(self, name, role=Role.MEMBER, by=None):
        return self.done(commands.register(name, f"hash of {name}", role, by))

    def login(self, account, number, lifetime_ms=DAY_MS, **members):
        members = {"kind": SessionKind.LOGIN, **members}
        return self.done(commands.begin_session(account, digest(number), lifetime_ms=lifetime_ms, **members))

    def registered_before(self, name):
        """As nodes did that took the skeletons alone for guards."""
        command = commands.register(name, f"hash of {name}")
        value = orjson.loads(command.value) | {"Guards": skeletons(name)}
        return self.done(command._replace(value=orjson.dumps(value)))
