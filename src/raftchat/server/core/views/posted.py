"""The HTTP answer to a post.

Cython twin: `server/drivers/fast_path/_fast_posts.pyx`.
"""

from __future__ import annotations

from raftchat.ipc.outcome import Posted
from raftchat.server.core.http.security import API_HEADERS, Headers

CREATED: Headers = [(b"content-type", b"application/json"), *API_HEADERS]
REPLAYED: Headers = [(b"idempotent-replayed", b"true")]
"""Added to the 201 of a repeated post."""


def created(segment: bytes, posted: Posted) -> tuple[bytes, bytes]:
    """The body of a 201, and its Location."""
    answer = b'{"ID":%d,"PostedAt":"%b"}' % (posted.id, posted.posted_at)
    return answer, b"/rooms/%b?around=%d&limit=1" % (segment, posted.id)
