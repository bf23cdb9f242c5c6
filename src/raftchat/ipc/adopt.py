"""Attaches an asyncio protocol to an inherited Unix socket."""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Callable

import uvloop


async def adopt(protocol_factory: Callable[[], asyncio.Protocol], sock: socket.socket) -> None:
    """Serve a connected socket. The transport takes ownership of its descriptor. Raises OSError.

    uvloop ties the socket object to its transport only after connecting. If the other end is gone by then, the
    transport has closed the descriptor. The object would close it again when collected, and by then the number may
    belong to another connection. So the object is detached.
    """
    loop = asyncio.get_running_loop()
    await loop.create_unix_connection(protocol_factory, sock=sock)
    if isinstance(loop, uvloop.Loop):
        sock.detach()
