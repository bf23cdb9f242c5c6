"""Entry point of a worker process, started by the supervisor (`ipc/child.py`).

Exit codes: 0, asked to stop. 1, the Raft process ended or the snapshot was unusable; a restart may help. 3, the log has
an entry that this version does not know. 4, the log is corrupt.
"""

from __future__ import annotations

import asyncio
import faulthandler
import gc
import logging
import os
import signal
import socket
import sys

import uvloop

from raftchat import _log
from raftchat.chat.errors import UnknownKind
from raftchat.chat.state import ChatState
from raftchat.console import logs
from raftchat.datadir import failing_disk, snapshot, table_files
from raftchat.ipc import damaged_table
from raftchat.ipc.child import ChildConfig, read_child_config
from raftchat.ipc.pulse import TRACEBACK_SIGNAL, Pulse
from raftchat.net.certificates import BadCertificate
from raftchat.server.admin_listener import AdminListener
from raftchat.server.core.monitoring.counters import Sums
from raftchat.server.core.monitoring.resource_gauges import read_vitals
from raftchat.server.drivers.routes.static import web_directory
from raftchat.server.server import WorkerServer


def load_state(path: str) -> ChatState:
    """Raises OSError, StorageError, CorruptLog, NewerState, or ValueError if the snapshot holds no valid state."""
    return ChatState.decode(*snapshot.load_state(path))


def _admin_listener(child: ChildConfig) -> AdminListener | None:
    if not (fds := child.fds.get("admin")):
        return None
    data_dir = os.path.realpath(child.data_dir)
    return AdminListener(socket.socket(fileno=fds[0]), child.node_id, data_dir, child.fds["lock"])


async def _run(child: ChildConfig) -> int:
    try:
        server = WorkerServer(
            child.config,
            open_reader=_log.LogReader,
            load_state=load_state,
            pack=_log.pack,
            web=web_directory(),
            tls=child.settings.get("tls"),
            is_primary=child.number == 1,
            counts_downtime=True,
            start_id=child.settings.get("start_id", ""),
            sums=Sums(child.fds["counted"], child.number),
            read_vitals=lambda: read_vitals(child.data_dir, child.settings.get("certificates", {})),
        )
    except BadCertificate as bad:
        logging.getLogger("raftchat.server").error("%s", bad)
        return 1
    asyncio.get_running_loop().add_signal_handler(signal.SIGHUP, server.reload)
    http = [socket.socket(fileno=number) for number in child.fds["http"]]
    ipc = socket.socket(fileno=child.fds["ipc"])
    for sock in (*http, ipc):
        sock.setblocking(False)
    # All objects so far are permanent, so the garbage collector need not scan them again.
    gc.freeze()
    faulthandler.register(TRACEBACK_SIGNAL)
    beating = asyncio.create_task(Pulse(child.fds["counted"], child.number).beat())
    await server.serve(http, ipc, child.settings.get("url", "") if child.number == 1 else "", _admin_listener(child))
    beating.cancel()
    error = server.error
    if error is None:
        return 0
    if isinstance(error, UnknownKind):
        return 3
    if table_files.is_damage(error):
        damaged_table.report(child.fds["damage"], error.path)
    return 4 if isinstance(error, _log.CorruptLog) else 1


def main() -> None:
    child = read_child_config()
    logs.setup(f"worker {child.number}", log_format=child.log_format, level=child.log_level)
    failing_disk.watch(child.data_dir)
    # uvicorn logs every WebSocket at level info.
    logging.getLogger("uvicorn").setLevel(logging.WARNING)
    # It warns of every malformed form, which only concerns the client.
    logging.getLogger("python_multipart").setLevel(logging.ERROR)
    sys.exit(uvloop.run(_run(child)))


if __name__ == "__main__":
    main()
