"""The client's exceptions, and the RFC 9457 problem that a refusal carries."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import dataclass, field

_FOREIGN_DETAIL_MAX_CHARACTERS = 200


class ClientError(Exception):
    """Everything that this package raises on purpose."""


@dataclass(frozen=True, slots=True)
class Problem:
    """An error answer. `status` is the HTTP status or WebSocket close code. `code` is a stable name for programs, or ""
    if the answer did not come from a node."""

    status: int
    code: str = ""
    detail: str = ""
    retryable: bool = False
    values: Mapping[str, str | int | float] = field(default_factory=dict, hash=False)
    """What `detail` names, such as `max_bytes` or a `cause`."""

    def __str__(self) -> str:
        return f"{self.status} {self.code or 'without a code'}: {self.detail or 'no details'}"


def parse_problem(status: int, reason: str, content_type: str, body: bytes | bytearray) -> Problem:
    """Parse an error answer. One from a proxy or a peer port has no code. Its detail is the first line of a plain
    text, or else the reason phrase, which HTTP allows to be empty."""
    try:
        value = json.loads(body)
        return Problem(status, value["code"], value["detail"], value["retryable"], value.get("values", {}))
    except ValueError, LookupError, TypeError:
        text = body.decode(errors="replace").strip() if content_type.startswith("text/plain") else ""
        line = text.partition("\n")[0].rstrip()[:_FOREIGN_DETAIL_MAX_CHARACTERS]
        return Problem(status, detail=line or reason or "no reason given")


class Refused(ClientError):
    """The request is wrong, and would be on every node: nothing was done."""

    def __init__(self, problem: Problem) -> None:
        super().__init__(str(problem))
        self.problem = problem


class Unreachable(ClientError):
    """No node carried out the request in time. It certainly had no effect."""


class Unknown(ClientError):
    """The request may have taken effect: no node reported the outcome in time, or a retry was refused.

    Retry a post or an edit with `key`, on any node. Keys are kept for 24 h, and less only if millions of posts
    followed. Other requests have no key. Repeat them, but look first whether a token or a hook was created.
    """

    def __init__(self, key: str | None, why: str) -> None:
        super().__init__(f"it may be done: {why}" if key is None else f"{why} (Idempotency-Key {key})")
        self.key = key
        self.why = why
