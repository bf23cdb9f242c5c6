"""The file `removed`: this directory's node was removed from its cluster, and must not start again as that member.

One line of JSON: `{"Index":57}`, the index from which the node is no member. If the cluster was recovered without
the node, that is `{"Index":0,"RecoveredAt":URL}`, with the peer that has said so.
"""

from __future__ import annotations

import os
import shlex

import orjson

from raftchat.console.exits import CORRUPT, NodeFailed
from raftchat.datadir import notes
from raftchat.datadir.errors import CorruptFile
from raftchat.datadir.files import write_durably

FILE_NAME = "removed"


def store(directory: str, index: int) -> None:
    """Durable on return. Raises OSError."""
    write_durably(os.path.join(directory, FILE_NAME), orjson.dumps({"Index": index}) + b"\n")


def store_recovered(directory: str, url: str) -> None:
    """Record that the cluster of the node at `url` was recovered without this one. Raises OSError."""
    write_durably(os.path.join(directory, FILE_NAME), orjson.dumps({"Index": 0, "RecoveredAt": url}) + b"\n")


def recovered_at(directory: str) -> str:
    """Return the URL that `store_recovered` was given, or an empty string."""
    return str((notes.read(directory, FILE_NAME, dict[str, object]) or {}).get("RecoveredAt", ""))


def left_behind(directory: str, url: str) -> NodeFailed:
    """Return the error for a node without which its cluster was recovered. systemd does not restart after it."""
    return NodeFailed(
        CORRUPT,
        f"its cluster was recovered without it (`raft-chat recover`), and goes on at {url}.\n"
        f"To make this server a member again, run `{shlex.join(['mv', '-T', directory, f'{directory}.old'])}`, or "
        "give it an empty volume. Then run `raft-chat member invite` on a member, and the printed command here.\n"
        "The old directory may have messages and files that the cluster lacks. `raft-chat export` can read it",
    )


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
