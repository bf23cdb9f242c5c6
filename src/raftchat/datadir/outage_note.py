"""The file `outage`: which devices were told that this node takes no posts, so that a restart does not ring them again.

It has a fixed size and is overwritten in place, because it is needed when the disk is full.
"""

from __future__ import annotations

import os

import msgspec

from raftchat.datadir import notes

FILE_NAME = "outage"
_SIZE_BYTES = 4096
"""The space that the file reserves, which is enough for some 300 devices."""


class Outage(msgspec.Struct, rename="pascal"):
    since_ms: int
    """The time of day at which a node first noticed the outage. Nodes that reach each other agree on the earliest."""
    seen_ms: int
    """The time of day at which this node last noticed the outage."""
    summary: str = ""
    """What administrators are told. It is empty until the outage has lasted long enough for that."""
    told: set[int] = set()
    """The IDs of the devices that need no further push, and of the accounts that need no further mail."""


def read(data_dir: str) -> Outage | None:
    return notes.read(data_dir, FILE_NAME, Outage)


def write(data_dir: str, outage: Outage | None) -> None:
    """Store the outage, without a flush. None only reserves the space. Raises OSError."""
    fd = os.open(os.path.join(data_dir, FILE_NAME), os.O_WRONLY | os.O_CREAT | os.O_CLOEXEC, 0o600)
    try:
        os.write(fd, msgspec.json.encode(outage).ljust(max(_SIZE_BYTES, os.fstat(fd).st_size)))
    finally:
        os.close(fd)
