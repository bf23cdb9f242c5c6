"""Accounts on a worker in process: register, log in, and send a token."""

from __future__ import annotations

from typing import Any

import httpx2

from raftchat.config import Config
from tests.support.rest import bearer
from tests.support.server.worker import Worker

PASSWORD = "correct horse battery"
FAST = Config(password_memory_kib=64, password_passes=1)
"""Hashes that cost nothing: what they cost is measured elsewhere."""


def register(worker: Worker, name: str, password: str = PASSWORD, token: str = "", **members: Any) -> httpx2.Response:
    body = {"User": name, "Password": password, **members}
    return worker.client.post("/users", json=body, headers=bearer(token))


def login(worker: Worker, name: str, password: str = PASSWORD) -> str:
    """The token. The client keeps no cookie."""
    response = worker.client.post("/login", json={"User": name, "Password": password})
    worker.client.cookies.clear()
    assert response.status_code == 200, response.text
    token: str = response.json()["Token"]
    return token


def member(worker: Worker, name: str, **members: Any) -> str:
    """The token of a new account."""
    assert register(worker, name, **members).status_code == 201
    return login(worker, name)


def who(worker: Worker, token: str) -> httpx2.Response:
    return worker.client.get("/me", headers=bearer(token))
