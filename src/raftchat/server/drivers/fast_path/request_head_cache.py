"""Caches what was decided about request heads: those of reads by their bytes, those of writes by their shape.

A keep-alive client sends the same head again and again, so it is parsed only the first time. A post's shape leaves
out the room, the body's size and the idempotency key. That of a command without a body leaves out the path
(`server/drivers/fast_path/_post_parser.pyx`).
"""

from __future__ import annotations

from raftchat.config import Config
from raftchat.server.drivers.fast_path._fast_posts import PostHead
from raftchat.server.drivers.fast_path._post_parser import shape_of, split_command
from raftchat.server.drivers.fast_path.commands import CommandHead
from raftchat.server.drivers.fast_path.cycle import MakeCycle

HEAD_END = b"\r\n\r\n"
Known = MakeCycle | PostHead | CommandHead


class RequestHeadCache:
    """Evicts the oldest head when it is full. Only `find` is on the hot path."""

    def __init__(self, config: Config) -> None:
        self._heads: dict[bytes, Known] = {}
        self._count_max = config.known_heads_max
        self._size_max_bytes = config.known_head_max_bytes
        self.find = self._heads.get
        """Look up a head, including its final empty line, or a shape."""

    def __len__(self) -> int:
        return len(self._heads)

    def store(self, request: bytes, make: Known) -> None:
        """Cache the head of `request`, a read in which the parser found one whole keep-alive head and no other.

        It is not cached if its end is ambiguous: a line does not end in CR LF, or the parser skipped bytes. Nor is
        it if its request line has extra spaces or no version: `split_command` would take the wrong bytes for the path.
        """
        head = request[: request.find(HEAD_END) + len(HEAD_END)]
        line_ends = head.count(b"\r\n")
        if (
            not self._count_max
            or len(head) > self._size_max_bytes
            or head.count(b"\r") != line_ends
            or head.count(b"\n") != line_ends
            or head.partition(b"\r\n")[0].split(b" ")[2:] != [b"HTTP/1.1"]
        ):
            return
        known_as = shape_of(head) if isinstance(make, PostHead) else head if head == request else None
        if known_as is not None and isinstance(make, CommandHead):
            known_as = split_command(head)[0] if make.is_bodiless else None
        if known_as is None or known_as in self._heads:
            return
        if len(self._heads) >= self._count_max:
            del self._heads[next(iter(self._heads))]
        self._heads[known_as] = make
