"""The ports 80 and 443 of a node with `--domain`, on all of the machine's addresses.

Unlike other sockets, these are bound by each worker for itself. So the kernel refuses connections while no worker
serves, instead of queueing them.
"""

from __future__ import annotations

import contextlib
import errno
import socket

HTTP_PORT, HTTPS_PORT = 80, 443
_BACKLOG = 4096


def listening(port: int, *, is_shared: bool = True) -> list[socket.socket]:
    """Non-blocking sockets. `is_shared`: other workers may listen there too. Raises OSError."""
    sockets = []
    with contextlib.ExitStack() as on_failure:
        for family in (socket.AF_INET, socket.AF_INET6):
            try:
                sock = socket.create_server(("", port), family=family, backlog=_BACKLOG, reuse_port=is_shared)
            except OSError as error:
                if family == socket.AF_INET6 and error.errno in (errno.EAFNOSUPPORT, errno.EADDRNOTAVAIL):
                    continue
                raise
            sockets.append(on_failure.enter_context(sock))
            sock.setblocking(False)
        on_failure.pop_all()
    return sockets
