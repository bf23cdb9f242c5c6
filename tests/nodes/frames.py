"""Reads the frames of a real node's WebSocket."""

from __future__ import annotations

import json
import time
from typing import Any

from websockets.sync.client import ClientConnection


def next_frame(socket: ClientConnection, timeout_s: float) -> dict[str, Any]:
    """The next frame that is no heartbeat. A worker sends those to all its sockets at once, also to a new one."""
    deadline_s = time.monotonic() + timeout_s
    while "Heartbeat" in (frame := json.loads(socket.recv(timeout=max(0, deadline_s - time.monotonic())))):
        pass
    return frame
