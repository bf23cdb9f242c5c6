"""Splits a post's request into what a client repeats, and what is new in each post."""

def shape_of(request: bytes) -> bytes | None:
    """The head of a post without its room, body size and idempotency key. None if `request` begins otherwise."""

def split_body(body: bytes, text_max_bytes: int) -> tuple[bytes, bytes, bool, int] | None:
    """Split a post's body, or return None if the fast path declines it.

    Returns the skeleton, the text as a record stores it, whether the text may have a mention, and `ReplyTo` or 0.
    """

def split_command(head: bytes) -> tuple[bytes, bytes]:
    """The shape and the path of a head. The shape lacks the path and the last line end, so it equals no head."""
