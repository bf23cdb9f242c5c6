"""Builds HTTP requests and reads answers as bytes, for what a client library would refuse to send."""

from __future__ import annotations

import json
import socket

from tests.support.server.worker import Worker

GOOD = b'{"Message":"hello","User":"tester"}'


def post(body: bytes, *headers: bytes, path: bytes = b"/rooms/general") -> bytes:
    head = [b"POST %b HTTP/1.1" % path, b"Host: x", b"Content-Length: %d" % len(body), *headers]
    return b"\r\n".join([*head, b"", b""]) + body


def chunked(*chunks: bytes) -> bytes:
    head = b"POST /rooms/general HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"
    return head + b"".join(b"%x\r\n%b\r\n" % (len(chunk), chunk) for chunk in [*chunks, b""])


def status(answer: bytes) -> int:
    assert answer.startswith(b"HTTP/1.1 "), answer[:100]
    return int(answer[9:12])


def problem(answer: bytes) -> str:
    head, _, body = answer.partition(b"\r\n\r\n")
    assert b"content-type: application/problem+json" in head
    value = json.loads(body)
    assert value["status"] == status(answer)
    return value["code"]


def connect(worker: Worker, timeout_s: float = 10) -> socket.socket:
    return socket.create_connection(("127.0.0.1", worker.port), timeout=timeout_s)
