"""A receiver of outgoing hooks, on a loopback port."""

from __future__ import annotations

import json
import ssl
import threading
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import NamedTuple


class Received(NamedTuple):
    path: str
    headers: dict[str, str]
    body: bytes

    @property
    def text(self) -> str:
        return json.loads(self.body)["Post"]["Message"]


class Receiver(ThreadingHTTPServer):
    """Answers with `status`, or with garbage if that is 0. Requests hang while `answers` is cleared."""

    request_queue_size = 256

    def __init__(self, tls: ssl.SSLContext | None = None, port: int = 0) -> None:
        super().__init__(("127.0.0.1", port), _Handler)
        if tls is not None:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_port}"
        self.status = 200
        self.header_lines = b"Location: /elsewhere\r\n"
        self.body = b""
        self.got: list[Received] = []
        self.answers = threading.Event()
        self.answers.set()
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.answers.set()
        self.shutdown()
        self.server_close()

    @property
    def texts(self) -> list[str]:
        return [each.text for each in self.got]


class _Handler(BaseHTTPRequestHandler):
    server: Receiver

    def do_POST(self) -> None:
        body, status = self.rfile.read(int(self.headers.get("Content-Length", 0))), self.server.status
        self.server.got.append(Received(self.path, dict(self.headers), body))
        self.server.answers.wait()
        with suppress(OSError):
            self.wfile.write(b"HTTP/1.1 %d X\r\n%b\r\n%b" % (status, self.server.header_lines, self.server.body))

    def do_GET(self) -> None:
        self.do_POST()
