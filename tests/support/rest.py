"""The REST API's conventions: the header with a token, problem documents, and pages with their links."""

from __future__ import annotations

import re

import httpx2


def problem(response: httpx2.Response, status: int, code: str, *, retryable: bool) -> None:
    assert response.headers["content-type"] == "application/problem+json"
    value = response.json()
    assert (response.status_code, value["status"], value["code"], value["retryable"]) == (
        status,
        status,
        code,
        retryable,
    )
    assert value["detail"]
    assert ("retry-after" in response.headers) == (status in (429, 503, 507) and retryable)


def links(response: httpx2.Response) -> dict[str, str]:
    return {rel: url for url, rel in re.findall(r'<([^>]*)>; rel="(\w+)"', response.headers.get("link", ""))}


def texts(response: httpx2.Response) -> list[int]:
    assert response.status_code == 200, response.text
    return [int(message["Message"]) for message in response.json()]


def bearer(token: str) -> dict[str, str]:
    return {"Authorization": f"Bearer {token}"} if token else {}
