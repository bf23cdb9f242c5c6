"""Fills the log before a worker starts."""

from __future__ import annotations

from raftchat import _log
from raftchat.chat.accounts.account_commands import LOOPBACK, By, Role, register
from raftchat.chat.rooms.access_commands import make_private
from tests.support.server.fake_raft import FakeRaft


def remember(raft: FakeRaft) -> None:
    """An earlier life: an administrator, zoe, who owns the room `board`."""
    zoe = raft.append(_log.pack(*register("zoe", "hash", Role.ADMIN, By(LOOPBACK, ""))))[0]
    raft.append(_log.pack(*make_private(b"board", By(zoe, ""))))
