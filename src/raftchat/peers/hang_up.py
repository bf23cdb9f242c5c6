"""Closes every connection to the peer port while the node cannot answer.

The supervisor keeps that port bound, so other members would otherwise wait for their time-outs.
"""

from __future__ import annotations

import os
import selectors
import socket
import threading
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager, suppress

_POLL_S = 0.05


@contextmanager
def hanging_up(listening_fds: Iterable[int]) -> Iterator[None]:
    """In a thread, until the block ends. The descriptors stay open."""
    has_ended = threading.Event()

    def run(selector: selectors.BaseSelector) -> None:
        while not has_ended.is_set():
            for key, _ in selector.select(_POLL_S):
                with suppress(OSError):
                    key.data.accept()[0].close()

    with ExitStack() as stack:
        selector = stack.enter_context(selectors.DefaultSelector())
        for fd in listening_fds:
            sock = stack.enter_context(socket.socket(fileno=os.dup(fd)))
            sock.setblocking(False)
            selector.register(sock, selectors.EVENT_READ, sock)
        thread = threading.Thread(target=run, args=(selector,), name="hanging up", daemon=True)
        thread.start()
        stack.callback(thread.join)
        stack.callback(has_ended.set)
        yield
