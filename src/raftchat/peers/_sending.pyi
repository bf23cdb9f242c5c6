import asyncio

from raftchat.ipc.frames import Buffer
from raftchat.peers.codec import AnyMessage
from raftchat.peers.key_proof import Mac
from raftchat.peers.tls import Tls

class Writer:
    """The writing half of `Outgoing`."""

    _transport: asyncio.Transport | None
    _tls: Tls | None
    _mac: Mac | None
    """Authenticates each record of frames. None if the connection needs no MAC per record."""
    waiting_bytes: int
    """The number of written bytes that the operating system has not taken yet."""

    def write(self, buffers: list[Buffer]) -> None:
        """Write frames to the peer. If the connection is closed, which the caller may not know yet, drop them."""

    def abort(self) -> None: ...

class SendQueues:
    """The sending half of `Peers`, which fills `_diallers`."""

    dropped_frames: int
    sent_bytes: int

    def __init__(self, limit_bytes: int) -> None: ...
    def send(self, to: int, message: AnyMessage) -> bool:
        """Queue a message for the next `flush`. False: it was dropped and will never be sent.

        For a slow peer, entries, forwards and signals are dropped first. If even the other, small messages do not fit,
        the peer is disconnected, because some of those are never repeated.
        """

    def flush(self) -> None:
        """Write what was queued, in one call for each peer."""
