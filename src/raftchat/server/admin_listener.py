"""Accepts connections on the node's admin socket, and passes on those that complete its handshake.

All workers share the supervisor's socket, so a command waits while one restarts. `datadir/admin_handshake.py` has the
handshake. Does not know what an admitted client may do (`access/administration.py`).
"""

from __future__ import annotations

import asyncio
import contextlib
import os
import pwd
import socket
from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from raftchat.datadir.admin_handshake import ADMITTED, END, credentials_of_peer, receive_greeting, receive_proof
from raftchat.server.core.access.caller import SocketClient

HANDSHAKES_MAX = 64
"""The most unfinished handshakes of one worker. A further one ends the oldest, so idle peers keep nobody out."""
_HANDSHAKE_TIMEOUT_S = 30.0
_PAUSE_S = 0.001
"""The pause after each connection, so that a flood of them takes little of the worker's time."""
_RETRY_S = 0.1

Serve = Callable[[socket.socket, SocketClient], Awaitable[None]]


@dataclass(frozen=True, slots=True)
class AdminListener:
    sock: socket.socket
    node_id: int
    data_dir: str
    """An absolute path, since the command has another working directory."""
    lock_fd: int

    async def run(self, serve: Serve) -> None:
        """Hand each admitted connection to `serve`, until cancelled."""
        self.sock.setblocking(False)
        handshakes: list[asyncio.Task[None]] = []
        async with asyncio.TaskGroup() as group:
            while True:
                connection = await self._accept()
                if (uid := credentials_of_peer(connection).uid) in (0, os.geteuid()):
                    handshakes = [task for task in handshakes if not task.done()]
                    if len(handshakes) >= HANDSHAKES_MAX:
                        handshakes.pop(0).cancel()
                    handshakes.append(group.create_task(self._admit(connection, uid, serve)))
                else:
                    with connection, contextlib.suppress(OSError):
                        connection.send(END)
                await asyncio.sleep(_PAUSE_S)

    async def _accept(self) -> socket.socket:
        while True:
            try:
                connection, _ = self.sock.accept()
            except BlockingIOError:
                await _readable(self.sock)
            except OSError:  # There is no descriptor left.
                await asyncio.sleep(_RETRY_S)
            else:
                connection.setblocking(False)
                return connection

    async def _admit(self, connection: socket.socket, uid: int, serve: Serve) -> None:
        with connection, contextlib.suppress(OSError):
            async with asyncio.timeout(_HANDSHAKE_TIMEOUT_S):
                await _readable(connection)
                if not receive_greeting(connection):
                    return
                connection.sendall(os.fsencode(self.data_dir) + END)
                await _readable(connection)
            if receive_proof(connection, self.lock_fd):
                connection.sendall(ADMITTED + END)
                await serve(connection.dup(), SocketClient(f"{_user_name(uid)} on server {self.node_id}"))
            else:
                connection.sendall(END)


async def _readable(sock: socket.socket) -> None:
    loop, is_readable = asyncio.get_running_loop(), asyncio.Event()
    loop.add_reader(sock.fileno(), is_readable.set)
    try:
        await is_readable.wait()
    finally:
        loop.remove_reader(sock.fileno())


def _user_name(uid: int) -> str:
    try:
        return pwd.getpwuid(uid).pw_name if uid else "root"
    except KeyError:  # A container's user may have no name.
        return str(uid)
