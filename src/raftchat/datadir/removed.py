"""The file `removed`: this directory's node was removed from its cluster, and must not start again as that member.

One line of JSON: `{"Index":57}`, the index from which the node is no member.
"""

from __future__ import annotations

import os

import orjson

from raftchat.datadir.errors import CorruptFile
from raftchat.datadir.files import write_durably

FILE_NAME = "removed"


def store(directory: str, index: int) -> None:
    """Durable on return. Raises OSError."""
    write_durably(os.path.join(directory, FILE_NAME), orjson.dumps({"Index": index}) + b"\n")


def load(directory: str) -> int | None:
    """The index of the removal; None if none is recorded. Raises CorruptFile, OSError."""
    path = os.path.join(directory, FILE_NAME)
    try:
        with open(path, "rb") as file:
            return decode(file.read(), path)
    except FileNotFoundError:
        return None


def decode(data: bytes, path: str) -> int:
    """The index of the removal. Raises CorruptFile."""
    try:
        index = orjson.loads(data)["Index"]
    except (orjson.JSONDecodeError, KeyError, TypeError):
        index = None
    if type(index) is not int:
        raise CorruptFile(path, "not a valid record of this node's removal from its cluster")
    return index
