"""Sends one post through each driver, and names the outcome."""

from __future__ import annotations

import json
import socket
from collections.abc import Callable
from contextlib import ExitStack
from datetime import UTC, datetime, timedelta
from functools import partial
from urllib.parse import quote

from websockets.sync.client import ClientConnection, connect

from tests.support.rest import bearer
from tests.support.server.team import Team
from tests.support.server.worker import read_answer

POSTED = "posted"
BODY_BYTES = 100
"""Bodies are padded to one size, so that they share one cached head."""
LATER = (datetime.now(UTC) + timedelta(days=30)).isoformat()
OTHER_WAYS = {
    "poll": lambda room: (f"/rooms/{quote(room)}/polls", {"Question": "When?", "Options": ["Now", "Later"]}),
    "scheduled": lambda room: ("/me/scheduled", {"RoomName": room, "Message": "later", "At": LATER}),
    "reminder": lambda room: (f"/rooms/{quote(room)}/reminders", {"Message": "later", "At": LATER}),
    "hook": lambda room: (f"/rooms/{quote(room)}/hooks", {}),
}


def code_of(answer: bytes) -> str:
    return json.loads(answer).get("code", POSTED)


def over_http(connection: socket.socket, token: str, header: str, room: str, body: dict[str, str]) -> str:
    lines = [f"POST /rooms/{room} HTTP/1.1", "Host: chat", f"Content-Length: {BODY_BYTES}", header]
    lines += [f"{name}: {value}" for name, value in bearer(token).items()]
    connection.sendall("\r\n".join([*lines, "", json.dumps(body).ljust(BODY_BYTES)]).encode())
    return code_of(read_answer(connection).partition(b"\r\n\r\n")[2])


def over_socket(stream: ClientConnection, room: str, body: dict[str, str]) -> str:
    stream.send(json.dumps({"RoomName": room, **body}))
    while True:
        frame = json.loads(stream.recv(15))
        if "Ack" in frame or "Error" in frame:
            return frame["Error"]["code"] if "Error" in frame else POSTED


def drivers(team: Team, token: str, stack: ExitStack) -> dict[str, Callable[[str, dict[str, str]], str]]:
    address = ("127.0.0.1", team.worker.port)
    connection = stack.enter_context(socket.create_connection(address, timeout=15))
    url = f"ws://127.0.0.1:{team.worker.port}/ws?room=hall"
    stream = stack.enter_context(connect(url, additional_headers=bearer(token)))

    def as_form(room: str, body: dict[str, str]) -> str:
        fields = {name: (None, value) for name, value in body.items()}
        return code_of(team.worker.client.post(f"/rooms/{room}", files=fields, headers=bearer(token)).content)

    return {
        "ASGI": partial(over_http, connection, token, "X-Forwarded-Prefix: /chat"),
        # The C code leaves a body with a nested object to Python.
        "fast path": lambda room, body: over_http(connection, token, "Accept: */*", room, body | {"Third": {}}),
        "fast path in C": partial(over_http, connection, token, "Accept: */*"),
        "WebSocket": partial(over_socket, stream),
        "form": as_form,
    }


def codes(team, token, room):
    """Post through each driver, and return the set of outcomes."""
    with ExitStack() as stack:
        ways = drivers(team, token, stack).items()
        body = {"Message": "hello"} | ({} if token else {"User": "guest"})
        return {send(room if way == "WebSocket" else quote(room), body) for way, send in ways}
