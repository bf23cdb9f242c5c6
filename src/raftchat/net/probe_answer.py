"""The answer to a probe of port 80, by which a node with `--domain` names its cluster, its id and its epoch."""

from __future__ import annotations

import re
from typing import NamedTuple

PATH = "/.well-known/raft-chat"
_TEXT = re.compile(rb"raft-chat ([0-9a-f]*) ([0-9]{1,18})\n(?:epoch ([0-9]{1,18})\n)?")


class ProbeAnswer(NamedTuple):
    cluster_id: str
    """Empty: the node is still starting."""
    node: int
    epoch: int | None
    """0: the node has no entries yet. None: it is older than 0.6.0."""

    def __str__(self) -> str:
        return f"raft-chat {self.cluster_id} {self.node}\nepoch {self.epoch}\n"


def parse(body: bytes) -> ProbeAnswer | None:
    """Parse the body of a probe's answer. Return None if it is not from a node."""
    found = _TEXT.match(body)
    return found and ProbeAnswer(found[1].decode(), int(found[2]), None if found[3] is None else int(found[3]))
