"""`python -m raftchat.cli.liveness`, the image's health check: whether the node of this container answers `/livez`.

The check is not given the node's options, so it reads the scheme, address and port from the name of the admin socket.
"""

from __future__ import annotations

import sys

from raftchat.cli import admin_sockets, local_nodes
from raftchat.datadir.admin_handshake import credentials_of_peer
from raftchat.net import blocking_http

_TIMEOUT_S = 20.0
"""Less than the engine waits, so that the engine can show the reason."""


def _own_urls() -> list[str]:
    """Return the URLs of this container's nodes.

    Containers may share a network, but the kernel gives 0 as the id of another container's process.
    """
    urls = {name: node.url for node, name in admin_sockets.find()}
    return [urls[name] for name, sock in local_nodes.connections(urls) if credentials_of_peer(sock).pid]


def failure() -> str | None:
    """Return why the container is unhealthy, or None if it is healthy."""
    if not (urls := _own_urls()):
        return "No node serves in this container. It may still start or wait to join: see its log."
    for url in urls:
        try:
            # The certificate is for the public name, and nothing secret is sent.
            sock = blocking_http.connect(url, _TIMEOUT_S, blocking_http.unverified_context())
            if (status := blocking_http.request(sock, "GET", f"{url}/livez").status) != 200:
                return f"{url}/livez answers {status}."
        except OSError as error:
            return f"{url}/livez does not answer: {error}"
    return None


if __name__ == "__main__":
    sys.exit(failure())
