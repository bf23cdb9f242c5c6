"""A proxy that gives each request to the next node that runs, and serves the chat both at / and at /chat/."""

import contextlib
import itertools
import re
import selectors
import socket
import socketserver
import threading
from urllib.parse import urlsplit


class _Handler(socketserver.StreamRequestHandler):
    rbufsize = 0

    def handle(self):
        with contextlib.suppress(OSError):
            head = b"".join(itertools.takewhile(bytes.strip, self.rfile))
            head, is_prefixed = re.subn(rb"\A(\w+) /chat/", rb"\1 /", head)
            head += b"X-Forwarded-Prefix: /chat\r\n" * is_prefixed
            if b"upgrade: websocket" not in head.lower():
                head = re.sub(rb"(?im)^connection:.*\n", b"", head) + b"Connection: close\r\n"
            nodes = [node for node in self.server.cluster if node.running()]
            port = urlsplit(nodes[next(self.server.turns) % len(nodes)].url).port
            with socket.create_connection(("127.0.0.1", port)) as node, selectors.DefaultSelector() as sides:
                node.sendall(head + b"\r\n")
                sides.register(node, selectors.EVENT_READ, self.request)
                sides.register(self.request, selectors.EVENT_READ, node)
                while data := (side := sides.select()[0][0]).fileobj.recv(65536):
                    side.data.sendall(data)


class _Server(socketserver.ThreadingTCPServer):
    daemon_threads, request_queue_size = True, 128


@contextlib.contextmanager
def round_robin(cluster):
    """Yields its URL."""
    with _Server(("127.0.0.1", 0), _Handler) as server:
        server.cluster, server.turns = cluster, itertools.count()
        threading.Thread(target=server.serve_forever).start()
        try:
            yield f"http://127.0.0.1:{server.server_address[1]}"
        finally:
            server.shutdown()
