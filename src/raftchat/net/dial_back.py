"""Checks that a member reaches a server that wants to join, before that uses up its token. Both ends are here.

The newcomer answers at its peer port with a hash of its own secret. An open port alone would prove nothing, because
another machine may have the same private address.
"""

from __future__ import annotations

import asyncio
import os
import select
import socket
import threading
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager, suppress
from hashlib import sha256
from urllib.parse import urlsplit

from raftchat.net import dialling

TIMEOUT_S = 4.0
"""The time for trying one URL. It allows for two lost packets."""
_QUESTION = b"GET /raft/newcomer HTTP/1.0\r\n\r\n"
_POLL_S = 0.02


@contextmanager
def answering(listening: Sequence[socket.socket], claim: bytes) -> Iterator[None]:
    """Answer the members' checks at these sockets during the block, and then close the sockets."""
    has_ended = threading.Event()

    def answer(sock: socket.socket) -> None:
        with suppress(OSError), sock, sock.makefile("rb") as file:
            sock.settimeout(TIMEOUT_S)
            if file.read(len(_QUESTION)) == _QUESTION:
                sock.sendall(_proof(claim))

    def accept() -> None:
        while not has_ended.is_set():
            for ready in select.select(listening, [], [], _POLL_S)[0]:
                with suppress(OSError):
                    threading.Thread(target=answer, args=[ready.accept()[0]], daemon=True).start()

    thread = threading.Thread(target=accept, name="dial-back", daemon=True)
    thread.start()
    try:
        yield
    finally:
        has_ended.set()
        thread.join()
        for sock in listening:
            sock.close()


async def why_unreachable(url: str, claim: bytes) -> str:
    """Connect to the newcomer with this claim at `url`. Return why that fails, or "" if it succeeds."""
    host, port = str(urlsplit(url).hostname), urlsplit(url).port or 0
    try:
        async with asyncio.timeout(TIMEOUT_S):
            # In a thread: uvloop's own lookup reports a failure that comes after the timeout as a fault.
            addresses = await asyncio.to_thread(dialling.resolve_blocking, host, port)
            reader, writer = await asyncio.open_connection(sock=await dialling.open_socket(addresses, port))
            with closing(writer), suppress(asyncio.IncompleteReadError):
                writer.write(_QUESTION)
                if await reader.readexactly(len(_proof(claim))) == _proof(claim):
                    return ""
    except TimeoutError:
        return "no answer in time"
    except socket.gaierror, UnicodeError:
        return "that name is not known there"
    except ConnectionRefusedError:
        return "connection refused"
    except OSError as error:
        return os.strerror(error.errno).lower() if error.errno else str(error)
    return "another program or machine answers"


def _proof(claim: bytes) -> bytes:
    # Released nodes hash this prefix too, so it must not change.
    return sha256(b"way back " + claim).digest()
