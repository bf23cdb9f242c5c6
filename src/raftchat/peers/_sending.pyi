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
    """None: frames are not sealed."""
    waiting_bytes: int
    """Written and not yet taken by the operating system."""

    def write(self, buffers: list[Buffer]) -> None:
        """Does nothing once the connection is gone, because the task that awaits `lost` may not have run yet."""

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
