"""Membership change requests and their results, in the JSON that workers, Raft processes and the leader share.

`node/membership/rules.py` decides which requests are allowed.
"""

from __future__ import annotations

from enum import StrEnum
from typing import NamedTuple

import orjson

NODE_LIMIT = 1 << 62
"""Exclusive upper bound of node ids."""
URL_SIZE_MAX_BYTES = 1024


class Action(StrEnum):
    ADD = "add"
    """Add a learner that is promoted automatically. With `learner`, it stays a learner."""
    REMOVE = "remove"
    PROMOTE = "promote"
    DEMOTE = "demote"
    TRANSFER = "transfer"
    """Transfer leadership to `node`; 0: to the most up-to-date voter."""


class Change(NamedTuple):
    action: Action
    node: int = 0
    url: str = ""
    learner: bool = False


class ChangeResult(NamedTuple):
    """The result of a change."""

    code: str = ""
    """An error code of the HTTP API. Empty: the change is committed."""
    detail: str = ""
    """Human-readable explanation."""


DONE = ChangeResult()
RETRY = "retry"
"""Code used only between nodes: the receiver is not the leader and did nothing, so ask again. With a detail: the leader
had to transfer leadership first, and failed."""
IN_PROGRESS = "change_in_progress"


def encode_change(change: Change) -> bytes:
    return orjson.dumps(
        {"Action": change.action, "Node": change.node, "URL": change.url, "Learner": change.learner},
    )


def decode_change(data: bytes | memoryview) -> Change:
    """Raises ValueError for malformed data."""
    fields = _fields(data, {"Action", "Node", "URL", "Learner"})
    action, node, url, learner = fields["Action"], fields["Node"], fields["URL"], fields["Learner"]
    if not isinstance(action, str) or type(node) is not int or not 0 <= node < NODE_LIMIT:
        raise ValueError("a change needs an action and a valid node id")
    if not isinstance(url, str) or len(url) > URL_SIZE_MAX_BYTES or not isinstance(learner, bool):
        raise ValueError("a change needs a URL, which may be empty, and a boolean Learner")
    return Change(Action(action), node, url, learner)


def encode_result(result: ChangeResult) -> bytes:
    return orjson.dumps({"Code": result.code, "Detail": result.detail})


def decode_result(data: bytes | memoryview) -> ChangeResult:
    """Raises ValueError for malformed data."""
    fields = _fields(data, {"Code", "Detail"})
    if not all(isinstance(value, str) for value in fields.values()):
        raise ValueError("Code and Detail must be strings")
    return ChangeResult(str(fields["Code"]), str(fields["Detail"]))


def _fields(data: bytes | memoryview, names: set[str]) -> dict[str, object]:
    fields = orjson.loads(data)
    if not isinstance(fields, dict) or fields.keys() != names:
        *others, last = sorted(names)
        raise ValueError(f"expected a JSON object with the fields {', '.join(others)} and {last}")
    return fields
