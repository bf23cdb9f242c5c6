"""The PROPOSE_KEYED frame: records with idempotency keys, plus the digest of each key's alternative form.

    u64 batch | u64 number of records | 16 bytes for each: digest of that form | unstamped records

`chat/keys.py` defines the two forms.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from struct import Struct

from raftchat.ipc.frames import BadFrame, Buffer, FrameType

KEY_SIZE_BYTES = 16
"""Size of one digest."""
_HEAD = Struct("<IBQQ")
_BODY = Struct("<QQ")


def encode_propose_keyed(batch: int, records: Iterable[Buffer], others: Sequence[bytes]) -> bytes:
    """`others`: for each record, the digest of its key's other form."""
    data = b"".join((*others, *records))
    return _HEAD.pack(1 + _BODY.size + len(data), FrameType.PROPOSE_KEYED, batch, len(others)) + data


def decode_propose_keyed(body: memoryview) -> tuple[int, memoryview, bytes]:
    """Batch, records, and the concatenated digests (`others` of `encode_propose_keyed`)."""
    if len(body) < _BODY.size:
        raise BadFrame("PROPOSE_KEYED without a batch number")
    batch, count = _BODY.unpack_from(body)
    start = _BODY.size + count * KEY_SIZE_BYTES
    if len(body) < start:
        raise BadFrame(f"PROPOSE_KEYED of {len(body)} bytes for {count} keys")
    return batch, body[start:], bytes(body[_BODY.size : start])
