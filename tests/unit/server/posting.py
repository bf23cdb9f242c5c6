"""Posts, edits and deletes messages on a worker in process."""

from __future__ import annotations

from typing import Any

import httpx2

from tests.support.rest import bearer
from tests.support.server.worker import Worker


def posted(worker: Worker, token: str = "", room: str = "r", text: str = "hello", **members: Any) -> int:
    response = worker.client.post(f"/rooms/{room}", json={"Message": text, **members}, headers=bearer(token))
    assert response.status_code == 201, response.text
    number: int = response.json()["ID"]
    return number


def edit(worker: Worker, number: int, text: Any, token: str = "", room: str = "r", key: str = "") -> httpx2.Response:
    headers = bearer(token) | ({"Idempotency-Key": key} if key else {})
    return worker.client.patch(f"/rooms/{room}/messages/{number}", json={"Message": text}, headers=headers)


def delete(worker: Worker, number: int | str, token: str = "", room: str = "r", **headers: str) -> httpx2.Response:
    return worker.client.delete(f"/rooms/{room}/messages/{number}", headers=bearer(token) | headers)


def page(worker: Worker, room: str = "r", query: str = "") -> list[dict[str, Any]]:
    response = worker.client.get(f"/rooms/{room}{query}")
    assert response.status_code == 200, response.text
    messages: list[dict[str, Any]] = response.json()
    return messages


def keyed(worker: Worker, key: str, text: str = "m") -> httpx2.Response:
    return worker.client.post("/rooms/keyed", json={"Message": text, "User": "u"}, headers={"Idempotency-Key": key})
