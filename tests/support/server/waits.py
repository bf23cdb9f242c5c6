"""Changes the state while a request waits."""

from __future__ import annotations

from raftchat import _log
from raftchat.chat.accounts import account_commands as commands
from tests.support.server.people import who
from tests.support.server.worker import Worker


def revocation(worker: Worker, token: str) -> bytes:
    """The record that ends it, as another node would propose it."""
    me = who(worker, token).json()
    return _log.pack(*commands.revoke(me["ID"], [me["Session"]["ID"]]))
