"""Two helpers for the event loop: serve an inherited socket on it, and call into it from another thread."""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Callable
from concurrent.futures import Future

import uvloop


async def serve_socket(protocol_factory: Callable[[], asyncio.Protocol], sock: socket.socket) -> None:
    """Serve a connected socket. The transport takes ownership of its descriptor. Raises OSError.

    uvloop ties the socket object to its transport only after connecting. If the other end is gone by then, the
    transport has closed the descriptor. The object would close it again when collected, and by then the number may
    belong to another connection. So the object is detached.
    """
    loop = asyncio.get_running_loop()
    await loop.create_unix_connection(protocol_factory, sock=sock)
    if isinstance(loop, uvloop.Loop):
        sock.detach()


def call_on_loop[T](loop: asyncio.AbstractEventLoop, function: Callable[[], T]) -> T:
    """Return the result of `function`, or raise its exception. Calling this on the loop itself would deadlock.

    Raises RuntimeError if the loop is closed.
    """
    future: Future[T] = Future()

    def run() -> None:
        try:
            future.set_result(function())
        except Exception as error:
            future.set_exception(error)

    loop.call_soon_threadsafe(run)
    return future.result()
