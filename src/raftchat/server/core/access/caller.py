"""Who asks, as a plain value. Each driver makes one from its own protocol; the rules need no more than this."""

from __future__ import annotations

from enum import Enum, auto
from typing import NamedTuple

from msgspec import Struct

from raftchat.chat.accounts.account_commands import By
from raftchat.chat.accounts.accounts import Session


class Place(Enum):
    """Whether the caller is the operator: root or the node's user, on the node's machine (`local_clients.py`)."""

    ELSEWHERE = auto()
    LOCAL = auto()
    """The operator, who administers until there is an administrator."""
    LOCAL_BY_NAME = auto()
    """The operator, who also called the node by a loopback name. `Config.local_admin` requires that."""
    ADMIN_SOCKET = auto()
    """The operator, who has proved to the admin socket that they can read the data directory. Always administers."""


class SocketClient(NamedTuple):
    """ASGI's `client` for a connection that the admin socket has admitted. The type gives the right, not the text."""

    host: str
    """What the audit log shows in place of an address, such as `root on server 2`."""
    port: int = 0


class Caller(Struct, frozen=True):
    session: Session | None
    """None for a guest."""
    address: tuple[str, int] | None = None
    """Host and port, if they are known. A `ForwardedClient` if a trusted proxy named them."""
    place: Place = Place.ELSEWHERE

    @property
    def host(self) -> str:
        return "" if self.address is None else self.address[0]

    def acting_as(self, account_id: int) -> By:
        """The caller as the audit log names it."""
        return By(account_id, self.host)
