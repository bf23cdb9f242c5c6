"""A bot's program with a request URL, on a loopback port. Slack's own SDK checks the signatures."""

from __future__ import annotations

import json
import threading
from collections.abc import Callable
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, NamedTuple
from urllib.parse import parse_qsl

from slack_sdk.signature import SignatureVerifier

from tests.support.waiting import wait_for


class Request(NamedTuple):
    path: str
    headers: dict[str, str]
    payload: dict[str, Any]

    @property
    def text(self) -> str | None:
        """Of an event's message."""
        return self.payload.get("event", {}).get("text")


class Reply(NamedTuple):
    status: int = 200
    body: str = ""
    header_lines: str = ""


class HttpBot(ThreadingHTTPServer):
    """Passes the URL check once it has its `secret`, and gives other requests to `reply`."""

    def __init__(self, port: int = 0, secret: str = "none yet") -> None:
        super().__init__(("127.0.0.1", port), _Handler)
        self.url, self.secret = f"http://127.0.0.1:{self.server_port}", secret
        self.reply: Callable[[Request], Reply] = lambda request: Reply()
        self.proxy_reply: Reply | None = None
        """The answer to everything, as from a proxy whose program is down."""
        self.calls = 0
        self.got: list[Request] = []
        """What reached `reply`."""
        self.answers = threading.Event()
        """These requests hang while it is cleared."""
        self.answers.set()
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.stop()

    def stop(self) -> None:
        self.answers.set()
        self.shutdown()
        self.server_close()

    def texts_until(self, last: str) -> list[str]:
        wait_for(f"the event of {last!r}", lambda: any(each.text == last for each in self.got), 60)
        return [each.text for each in self.got if each.text]


class _Handler(BaseHTTPRequestHandler):
    server: HttpBot

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        self.server.calls += 1
        status, text, header_lines = self.server.proxy_reply or self._reply(body)
        with suppress(OSError):
            self.wfile.write(f"HTTP/1.1 {status} X\r\n{header_lines}\r\n{text}".encode())

    def _reply(self, body: str) -> Reply:
        if not SignatureVerifier(self.server.secret).is_valid_request(body, dict(self.headers)):
            return Reply(401)
        fields = {"payload": body} if self.headers["Content-Type"] == "application/json" else dict(parse_qsl(body))
        payload = json.loads(fields["payload"]) if "payload" in fields else fields
        if payload.get("type") == "url_verification":
            return Reply(200, payload["challenge"])
        self.server.got.append(request := Request(self.path, dict(self.headers), payload))
        self.server.answers.wait()
        return self.server.reply(request)
