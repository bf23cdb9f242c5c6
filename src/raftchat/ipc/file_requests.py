"""A worker's requests about files (FILES), and the answers of the Raft process (FILES_ARE).

A request is a JSON object. An answer is one byte of `Holding`, which bytes of a file may follow.

| request | the Raft process |
|---|---|
| `{"Want":"keep","Hashes":[…],"New":{hash: temporary file}}` | names the new files, and has a majority store all |
| `{"Want":"piece","Hash":…,"Offset":n,"Size":n}` | reads these bytes from a peer, and fetches the whole file |
| `{"Want":"check","Hash":…}` | hashes its copy, and replaces it if it is damaged |
| `piece` or `check` with `"Object"` | does that with the file's object in the bucket |
| `{"Want":"bucket","Act":…}` | see `bucket_requests.py` |
| `{"Want":"spare","Node":n}` | FETCHING, and the reason, if the other voters lack files for that member to leave |
| `{"Want":"complete","Node":n}` | FETCHING if that member lacks files |
"""

from __future__ import annotations

from enum import IntEnum
from typing import Any

import orjson

from raftchat.ipc.frames import BadFrame, FrameType, decode_numbered, encode_numbered

PIECE_MAX_BYTES = 512 * 1024


class Holding(IntEnum):
    """Whether a node, or a majority, has some files. For several files, the highest value counts."""

    STORED = 0
    FETCHING = 1
    FAILED = 2
    """A node was unreachable, or could not read or write."""
    DISK_FULL = 3
    NOWHERE = 4
    """Every member was asked, and none has the file."""


def encode_request(context: int, request: dict[str, Any]) -> bytes:
    return encode_numbered(FrameType.FILES, context, orjson.dumps(request))


def decode_request(body: memoryview) -> tuple[int, dict[str, Any]]:
    context, tail = decode_numbered(body)
    try:
        return context, dict(orjson.loads(tail))
    except (ValueError, TypeError) as error:
        raise BadFrame(f"FILES: {error}") from None


def encode_answer(context: int, holding: Holding, data: bytes = b"") -> bytes:
    return encode_numbered(FrameType.FILES_ARE, context, bytes([holding]) + data)


def decode_answer(body: memoryview) -> tuple[int, tuple[Holding, bytes]]:
    context, tail = decode_numbered(body)
    try:
        return context, (Holding(tail[0]), bytes(tail[1:]))
    except (ValueError, IndexError) as error:
        raise BadFrame(f"FILES_ARE: {error}") from None
