"""The client's exceptions, and the RFC 9457 problem that a refusal carries."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field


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
