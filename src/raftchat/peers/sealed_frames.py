"""Authenticated records for a session with a key: `u32 size of what follows | MAC | frames`, little-endian.

All frames for a peer in one iteration share a record, and so one MAC (`key_proof.Mac`). The receiver parses frames only
after their record is complete and verified.

Inside the cluster key's TLS, one MAC is enough: it binds the TLS stream to the handshake, and TLS protects the rest of
the stream. So there an empty record opens the stream, and frames follow without records.
"""

from __future__ import annotations

import hmac
from collections.abc import Iterable

from raftchat.ipc.frames import SIZE, BadFrame, Buffer, FrameSplitter
from raftchat.peers.key_proof import MAC_SIZE_BYTES, Mac

RECORD_FULL_BYTES = 256 * 1024
"""A record is closed at this size, so that the receiver need not wait for a whole backlog."""
OPENING_SIZE_BYTES = SIZE.size + MAC_SIZE_BYTES
_FORGED = "a record that was not made with the key of this session"


def seal(mac: Mac, buffers: Iterable[Buffer]) -> list[Buffer]:
    """Wrap the buffers in records, without copying them."""
    records: list[Buffer] = []
    parts: list[Buffer] = []
    size = 0
    for buffer in buffers:
        parts.append(buffer)
        size += len(buffer)
        if size >= RECORD_FULL_BYTES:
            records += _record(mac, parts, size)
            parts, size = [], 0
    if parts:
        records += _record(mac, parts, size)
    return records


def opening(mac: Mac) -> list[Buffer]:
    """Return the empty record whose MAC opens a stream inside the cluster key's TLS."""
    return _record(mac, [], 0)


def _record(mac: Mac, parts: list[Buffer], size: int) -> list[Buffer]:
    return [SIZE.pack(MAC_SIZE_BYTES + size) + mac.of(*parts), *parts]


class Opener:
    """Verifies and unwraps the records of `seal`."""

    def __init__(self, mac: Mac, buffer_max_bytes: int) -> None:
        """`buffer_max_bytes`: the largest single buffer that the peer may seal."""
        self._mac = mac
        self._splitter = FrameSplitter(MAC_SIZE_BYTES + RECORD_FULL_BYTES + buffer_max_bytes)

    def feed(self, data: bytes) -> Iterable[memoryview]:
        """Yield the content of each complete record. Raises BadFrame for a forged or out-of-order one."""
        for record in self._splitter.feed(data):
            if not self._mac.verify(record[:MAC_SIZE_BYTES], record[MAC_SIZE_BYTES:]):
                raise BadFrame(_FORGED)
            yield record[MAC_SIZE_BYTES:]


class OpeningCheck:
    """Verifies the `opening` of a stream."""

    def __init__(self, mac: Mac) -> None:
        self._expected = b"".join(opening(mac))
        self._received = b""

    def feed(self, data: bytes) -> bytes | None:
        """Return what follows the opening, or None while that is incomplete. Raises BadFrame for a wrong one."""
        self._received += data
        if len(self._received) < OPENING_SIZE_BYTES:
            return None
        if not hmac.compare_digest(self._received[:OPENING_SIZE_BYTES], self._expected):
            raise BadFrame(_FORGED)
        return self._received[OPENING_SIZE_BYTES:]
