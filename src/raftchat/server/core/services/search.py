"""What a search tells its client when the log cannot be read."""

from __future__ import annotations

import contextlib
import logging
from collections.abc import Iterator

from raftchat.server.core.http.body import ClientGone
from raftchat.server.core.http.problems import Problem, unreadable

log = logging.getLogger(__name__)


@contextlib.contextmanager
def reading() -> Iterator[None]:
    """Turns the log's read errors into Problem `unreadable`."""
    try:
        yield
    except Problem, ClientGone:
        raise
    except Exception as error:
        log.error("The log cannot be searched: %s", error, extra={"error": type(error).__name__})
        raise unreadable() from None
