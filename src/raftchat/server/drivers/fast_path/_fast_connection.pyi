"""The C base class of `HttpProtocol`: a request on the fast path is read and answered without a Python frame."""

from collections.abc import Callable
from typing import Any

class FastConnection:
    """A subclass provides `parse(data)` for all other requests, and `start_next()` for pipelined ones."""

    cycle: Any
    transport: Any
    flow: Any
    pipeline: Any
    arriving_since_s: float | None
    """Loop time at which the request that is arriving began (or the connection, before the first one)."""
    idle_since_s: float
    """Loop time of the last answer."""
    held_head: bytes | None
    """The head of a post whose body has not arrived. The parser has not seen it."""
    begin_fast: Callable[[FastConnection, bytes], bool]
    """`FastPosts.begin`."""

    def data_received(self, data: bytes) -> None: ...
