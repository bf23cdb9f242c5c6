"""A proxy before `pebble` that answers as Let's Encrypt does on a bad day, and adds renewal information (ARI)."""

from __future__ import annotations

import base64
import http.client
import json
import ssl
import threading
import time
from collections.abc import Callable
from datetime import UTC, datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, NamedTuple

PORT, _PEBBLE_PORT = 14001, 14000
DIRECTORY_URL = f"https://acme.test:{PORT}/dir"
# The steps of the protocol, by the first part of pebble's paths.
DIRECTORY, NONCE, LOGIN, ACCOUNT, NEW_ORDER = "dir", "nonce-plz", "sign-me-up", "my-account", "order-plz"
ORDER, AUTHORIZATION, CHALLENGE, FINALIZE, CERTIFICATE = "my-order", "authZ", "chalZ", "finalize-order", "certZ"
REVOKE, ADVICE = "revoke-cert", "advice"
_ERROR = "urn:ietf:params:acme:error:"


class Answer(NamedTuple):
    status: int
    headers: dict[str, str]
    body: bytes

    def changed(self, **members: Any) -> Answer:
        return self._replace(body=json.dumps(json.loads(self.body) | members).encode())


class Seen(NamedTuple):
    step: str
    time_s: float
    payload: dict[str, Any]


Forward = Callable[[], Answer]
Fault = Callable[[Forward], Answer | None]
"""Answers a request, which it may forward to pebble. None drops the connection."""


def problem(status: int, code: str, detail: str, retry_after: object = None) -> Fault:
    headers = {"Content-Type": "application/problem+json"} | ({"Retry-After": str(retry_after)} if retry_after else {})
    return lambda forward: Answer(status, headers, json.dumps({"type": _ERROR + code, "detail": detail}).encode())


def bad_gateway(forward: Forward) -> Answer:
    return Answer(502, {"Content-Type": "text/html"}, b"<h1>Bad Gateway</h1>")


def dropped(forward: Forward) -> None:
    """The request never reaches the authority."""


def lost(forward: Forward) -> None:
    """The authority acts, but its answer does not arrive."""
    forward()


def cut_short(forward: Forward) -> Answer:
    answer = forward()
    return Answer(answer.status, answer.headers | {"Content-Length": str(len(answer.body))}, answer.body[:100])


def slow(forward: Forward) -> Answer:
    time.sleep(10)
    return forward()


def invalid(code: str, detail: str) -> Fault:
    """An order that has failed with this error."""
    return lambda forward: forward().changed(status="invalid", error={"type": _ERROR + code, "detail": detail})


class AcmeProxy(ThreadingHTTPServer):
    """Make it inside pebble's network namespace, which its threads inherit."""

    def __init__(self, address: str, own: Path, authority: Path) -> None:
        super().__init__((address, PORT), _Handler)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(own)
        self.socket = tls.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self._address, self._trusting = address, ssl.create_default_context(cafile=authority)
        self._lock = threading.Lock()
        self.seen: list[Seen] = []
        self.once: list[tuple[str, Fault]] = []
        """Faults that each meet the next request of their step, and are then removed."""
        self.always: dict[str, Fault] = {}
        self.window: Callable[[str], tuple[float, float]] | None = None
        """Gives the renewal window for a certificate's identifier. None: the directory offers no ARI."""
        self.advice_wait_s = 1
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()

    def requests(self, step: str) -> list[Seen]:
        return [each for each in self.seen if each.step == step]

    def answer(self, method: str, path: str, headers: dict[str, str], body: bytes) -> Answer | None:
        step, payload = path.split("/")[1], base64.urlsafe_b64decode(json.loads(body)["payload"] + "==" if body else "")
        with self._lock:
            self.seen.append(Seen(step, time.time(), json.loads(payload or "{}")))
            if due := next((each for each in self.once if each[0] == step), None):
                self.once.remove(due)

        def forward() -> Answer:
            if step == ADVICE:
                return self._advice(path.rpartition("/")[2])
            answer = self.ask_pebble(method, path, headers, body)
            offers_advice = step == DIRECTORY and self.window
            return answer.changed(renewalInfo=f"https://acme.test:{PORT}/{ADVICE}") if offers_advice else answer

        fault = due[1] if due else self.always.get(step)
        return fault(forward) if fault else forward()

    def ask_pebble(self, method: str, path: str, headers: Any, body: bytes = b"", port: int = _PEBBLE_PORT) -> Answer:
        """Pebble takes its URLs from the Host header, so they all lead back to the proxy."""
        connection = http.client.HTTPSConnection(self._address, port, context=self._trusting, timeout=30)
        try:
            connection.request(method, path, body, headers)
            answer = connection.getresponse()
            names = set(answer.headers) - {"Content-Length", "Transfer-Encoding", "Connection", "Date"}
            return Answer(answer.status, {name: answer.getheader(name, "") for name in names}, answer.read())
        finally:
            connection.close()

    def _advice(self, id: str) -> Answer:
        assert self.window is not None
        start, end = (datetime.fromtimestamp(each, UTC).isoformat() for each in self.window(id))
        headers = {"Content-Type": "application/json", "Retry-After": str(self.advice_wait_s)}
        return Answer(200, headers, json.dumps({"suggestedWindow": {"start": start, "end": end}}).encode())


class _Handler(BaseHTTPRequestHandler):
    server: AcmeProxy

    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if (answer := self.server.answer(self.command, self.path, dict(self.headers), body)) is None:
            return
        self.send_response(answer.status)
        for name, value in ({"Content-Length": str(len(answer.body))} | answer.headers).items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(b"" if self.command == "HEAD" else answer.body)

    do_POST = do_HEAD = do_GET

    def log_message(self, format: str, *arguments: Any) -> None:
        pass
