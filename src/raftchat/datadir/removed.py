"""The file `removed`: this directory's node was removed from its cluster, and must not start again as that member.

One line of JSON: `{"Index":57}`, the index from which the node is no member. If its history has ended after a
takeover, the index is 0, and the members of `Ended` follow.
"""

from __future__ import annotations

import os
import shlex

import msgspec
import orjson

from raftchat.console.exits import CANNOT_START, CORRUPT, NodeFailed
from raftchat.datadir import joined, notes
from raftchat.datadir.errors import CorruptFile
from raftchat.datadir.files import write_durably
from raftchat.datadir.histories import what_only_it_holds

FILE_NAME = "removed"
EXIT_VARIABLE = "RAFTCHAT_EXIT_IF_REMOVED"


class Ended(msgspec.Struct, rename="pascal"):
    recovered_at: str
    """The peer URL of a node of the chat that goes on."""
    holds: str | None = None
    """What only this directory has, in words. None: that is not known."""
    epoch: int = 0
    after: int = 0
    """The last entry that both histories share."""
    was_survivor: bool = False
    """Whether `raft-chat recover` was run on this node, which then yielded to the majority."""


def store(directory: str, index: int) -> None:
    """Durable on return. Raises OSError."""
    write_durably(os.path.join(directory, FILE_NAME), orjson.dumps({"Index": index}) + b"\n")


def store_ended(directory: str, ended: Ended) -> None:
    """Record that this node's history has ended in favour of another. Raises OSError."""
    record = {"Index": 0, **msgspec.to_builtins(ended)}
    write_durably(os.path.join(directory, FILE_NAME), orjson.dumps(record) + b"\n")


def recovered_at(directory: str) -> str:
    """Return the URL at which the chat goes on after a takeover, or an empty string."""
    ended = notes.read(directory, FILE_NAME, Ended)
    return ended.recovered_at if ended else ""


def require_member(directory: str, node_id: int) -> None:
    """Raise NodeFailed if the directory's node is no member any more. Raises CorruptFile, OSError."""
    if (ended := notes.read(directory, FILE_NAME, Ended)) is not None:
        raise left_behind(directory, ended)
    if (index := load(directory)) is not None:
        # The unit restarts a node after every exit code but USAGE and CORRUPT.
        raise NodeFailed(
            CORRUPT if os.environ.get(EXIT_VARIABLE) == str(CORRUPT) else CANNOT_START,
            f"node {node_id} was removed from its cluster (as of entry {index}), or replaced by another server.\n"
            f"{how_to_return(directory)}",
        )


def how_to_return(directory: str) -> str:
    """Return the advice for a former member. It names no id, because another server may have that by now."""
    return (
        "If this server is no longer needed, turn its node off (`systemctl disable --now raft-chat`, if it is a "
        f"service). To make it a member again, {_move_away(directory)}. Then run `raft-chat member invite` on a "
        "member, and the printed command here"
    )


def _move_away(directory: str) -> str:
    return f"run `{shlex.join(['mv', '-T', directory, f'{directory}.old'])}`, or give it an empty volume"


def left_behind(directory: str, ended: Ended) -> NodeFailed:
    """Return the error for a node whose history has ended. systemd does not restart after it."""
    if ended.was_survivor:
        reason = "it was recovered (`raft-chat recover`), but the other nodes never stopped serving. The chat goes on"
        advice = f"To make this server a member again, {_move_away(directory)}, and start the node"
        if os.path.exists(os.path.join(directory, joined.FILE_NAME)):  # Its id and key would go with the directory.
            advice = (
                f"To make this server a member again, {_move_away(directory)}. Then run `raft-chat member invite "
                "--replace ID` with this node's id on a member, and the printed command here"
            )
    else:
        reason = "its cluster was recovered without it (`raft-chat recover`), and goes on"
        advice = how_to_return(directory)
    held = what_only_it_holds(directory, ended.holds, ended.epoch, ended.after)
    return NodeFailed(CORRUPT, f"{reason} at {ended.recovered_at}.\n{held}.\n{advice}")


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
    except orjson.JSONDecodeError, KeyError, TypeError:
        index = None
    if type(index) is not int:
        raise CorruptFile(path, "not a valid record of this node's removal from its cluster")
    return index
