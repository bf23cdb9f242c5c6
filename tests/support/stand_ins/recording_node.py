"""A fake node that records the requests of the command line."""

from __future__ import annotations

import json
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import Any

import pytest

STATUS = {
    "ID": 2,
    "Leader": 1,
    "Term": 7,
    "Role": "follower",
    "CommitIndex": 40,
    "Members": [
        {"ID": 1, "URL": "http://a:1", "Role": "voter", "Leader": True, "Connected": True, "DiskFull": True},
        {"ID": 2, "URL": "http://b:1", "Role": "learner", "Promoting": True, "Waiting": "it has not answered yet"},
    ],
}
PUBLIC_ACCESS = {"State": "unchecked", "Detail": "The nodes know no public address.", "LastVisitor": None}
HEALTH = {"Verdict": "ok", "Survives": 0, "Problems": [], "Hints": [], "Backups": [], "PublicAccess": PUBLIC_ACCESS}


class Recording(BaseHTTPRequestHandler):
    """Answers all requests with what a test put here, and keeps them."""

    status = 200
    answer: Any = STATUS
    health: Any = HEALTH
    location = ""
    asked: list[tuple[str, str, bytes]]

    def _keep(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        self.asked.append((self.command, self.path, body))
        answer = self.health if self.path == "/team/health" else self.answer
        data = b"" if answer is None else json.dumps(answer).encode()
        self.send_response(self.status)
        self.send_header("Content-Length", str(len(data)))
        if self.location:
            self.send_header("Location", self.location)
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = _keep

    def log_message(self, format: str, *arguments: Any) -> None:
        pass


@pytest.fixture
def node(monkeypatch: pytest.MonkeyPatch) -> Iterator[type[Recording]]:
    """A node at RAFTCHAT_URL."""
    handler = type("Handler", (Recording,), {"asked": []})
    with HTTPServer(("127.0.0.1", 0), handler) as http:
        thread = threading.Thread(target=http.serve_forever, args=(0.01,))
        thread.start()
        monkeypatch.setenv("RAFTCHAT_URL", f"http://127.0.0.1:{http.server_port}")
        yield handler
        http.shutdown()
        thread.join()
