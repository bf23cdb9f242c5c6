"""Tells systemd when the node's start has ended, and in which state."""

from __future__ import annotations

import asyncio
import signal
import socket
import threading
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager

from raftchat.config import Config

WAITING = "Waiting for a majority of the nodes"
"""What `systemctl status` shows for a node that runs, but has found no leader since its start."""
_STILL_WAITING = f"READY=1\nSTATUS={WAITING}"
_LOOK_S = 0.25


def notify(state: str, environ: Mapping[str, str]) -> None:
    """Send `state`, such as `READY=1`, by sd_notify(3) if NOTIFY_SOCKET is set. Errors are ignored."""
    path = environ.get("NOTIFY_SOCKET", "")
    if not path:
        return
    # A leading @ stands for the abstract name space, where names begin with a zero byte.
    address = "\0" + path[1:] if path.startswith("@") else path
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as sock:
        try:
            sock.sendto(state.encode(), address)
        except OSError:
            return


async def end_start_without_leader(
    config: Config, environ: Mapping[str, str], makes_progress: Callable[[], bool]
) -> None:
    """Let `systemctl start` return once the node has had no leader for `--leader-wait`.

    Otherwise it would wait for nodes that the administrator means to start next. Cancel this when the node is ready.
    """
    waited_s = 0.0
    while config.leader_wait_ms:
        await asyncio.sleep(_LOOK_S)
        waited_s = 0.0 if makes_progress() else waited_s + _LOOK_S
        if waited_s * 1000 >= config.leader_wait_ms:
            notify(_STILL_WAITING, environ)
            return


@contextmanager
def waiting_to_join(leader_wait_ms: int, environ: Mapping[str, str]) -> Iterator[None]:
    """Let `systemctl start` return if the block takes longer than `--leader-wait`. No supervisor runs yet."""
    timer = threading.Timer(leader_wait_ms / 1000, notify, [_STILL_WAITING, environ])
    if leader_wait_ms and "NOTIFY_SOCKET" in environ:
        # `systemctl reload` becomes possible, and must not end the node. The supervisor sets its own handler.
        signal.signal(signal.SIGHUP, signal.SIG_IGN)
        timer.start()
    try:
        yield
    finally:
        timer.cancel()
