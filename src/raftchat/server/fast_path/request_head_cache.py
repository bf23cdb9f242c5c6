"""Caches the cycle factory and body size of request heads, by their exact bytes.

A keep-alive client sends the same head again and again, so it is parsed only the first time.
"""

from __future__ import annotations

from typing import NamedTuple

from raftchat.config import Config
from raftchat.server.fast_path.cycle import MakeCycle

HEAD_END = b"\r\n\r\n"


class CachedHead(NamedTuple):
    make: MakeCycle
    body_size_bytes: int


class RequestHeadCache:
    """Evicts the oldest head when it is full. Only `find` is on the hot path."""

    def __init__(self, config: Config) -> None:
        self._heads: dict[bytes, CachedHead] = {}
        self._count_max = config.known_heads_max
        self._size_max_bytes = config.known_head_max_bytes
        self.find = self._heads.get
        """Look up a head, including its final empty line."""

    def __len__(self) -> int:
        return len(self._heads)

    def store(self, request: bytes, body_size_bytes: int, make: MakeCycle) -> None:
        """Cache the head of `request`, which came in one read and was parsed as exactly one keep-alive request.

        It is not cached if its end is ambiguous: a line does not end in CR LF, or the parser skipped bytes after the
        body.
        """
        head = request[: request.find(HEAD_END) + len(HEAD_END)]
        line_ends = head.count(b"\r\n")
        if (
            not self._count_max
            or len(head) + body_size_bytes != len(request)
            or len(head) > self._size_max_bytes
            or head.count(b"\r") != line_ends
            or head.count(b"\n") != line_ends
        ):
            return
        if len(self._heads) >= self._count_max:
            del self._heads[next(iter(self._heads))]
        self._heads[head] = CachedHead(make, body_size_bytes)
