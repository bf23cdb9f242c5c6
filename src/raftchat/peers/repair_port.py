"""Serves the peer port of a node that cannot start yet: answers requests for repairs, and closes all other connections.

The supervisor keeps that port bound, so other members would otherwise wait for their time-outs.
"""

from __future__ import annotations

import os
import selectors
import socket
import threading
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, contextmanager, suppress

from raftchat.peers import handshake
from raftchat.peers.blocking_connection import READ_SIZE_BYTES
from raftchat.peers.file_transfer import FAILURES, AnswerRepair, read_request, send_piece
from raftchat.peers.security import PeerSecurity
from raftchat.peers.tls import Tls, TlsFailed, TlsSocket, begin_tls

_POLL_S = 0.05
_CONNECTIONS_MAX = 32


@contextmanager
def serving_repairs(
    listening_fds: Iterable[int],
    accepted: Callable[[], handshake.Accepted],
    security: PeerSecurity,
    answer: AnswerRepair,
    timeout_s: float,
) -> Iterator[None]:
    """In threads, until the block ends. The descriptors stay open. `accepted()` makes a connection's handshake."""
    has_ended, slots = threading.Event(), threading.Semaphore(_CONNECTIONS_MAX)

    def serve(sock: socket.socket) -> None:
        try:
            with sock, suppress(*FAILURES, TlsFailed):  # The peer logs that, and asks again.
                sock.settimeout(timeout_s)
                _serve(sock, None if security.tls is None else Tls(security.tls.accepts), accepted(), answer)
        finally:
            slots.release()

    def accept(selector: selectors.BaseSelector) -> None:
        while not has_ended.is_set():
            for key, _ in selector.select(_POLL_S):
                with suppress(OSError):
                    sock, _ = key.data.accept()
                    if slots.acquire(blocking=False):
                        threading.Thread(target=serve, args=(sock,), name="repair server", daemon=True).start()
                    else:
                        sock.close()

    with ExitStack() as stack:
        selector = stack.enter_context(selectors.DefaultSelector())
        for fd in listening_fds:
            listening = stack.enter_context(socket.socket(fileno=os.dup(fd)))
            listening.setblocking(False)
            selector.register(listening, selectors.EVENT_READ, listening)
        thread = threading.Thread(target=accept, args=(selector,), name="repair port", daemon=True)
        thread.start()
        stack.callback(thread.join)
        stack.callback(has_ended.set)
        yield


def _serve(sock: socket.socket, tls: Tls | None, accepted: handshake.Accepted, answer: AnswerRepair) -> None:
    if tls is None:
        accepted.examine(sock)
    stream = sock if tls is None else TlsSocket(sock, tls)
    while not isinstance(outcome := accepted.feed(stream.recv(READ_SIZE_BYTES)), handshake.Welcome):
        if isinstance(outcome, handshake.Continue):
            stream.sendall(outcome.data)
        elif outcome is not None:
            # No refusal is sent: this node may know old members only, and a peer could take it for its removal.
            return
    welcome, tls = begin_tls(outcome, tls)
    stream = sock if tls is None else TlsSocket(sock, tls)
    if welcome.target == handshake.FILES and (request := read_request(stream, welcome)) is not None:
        send_piece(stream, welcome, *answer(request))
