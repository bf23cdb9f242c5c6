from raftchat.ipc.frames import Buffer
from raftchat.peers.codec import AnyMessage, ParseBatch

def encode(m: AnyMessage) -> list[Buffer]:
    """As `codec.encode`, but a small batch is copied into its frame."""

def decode(frame: memoryview, sender: int, parse_batch: ParseBatch) -> AnyMessage:
    """As `codec.decode`. The frame must be contiguous."""
