"""Accounts on real nodes: register, log in, and make requests with a token."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Callable
from typing import Any

import httpx2

from tests.support.nodes.cluster import Node
from tests.support.plain import NO_TLS
from tests.support.rest import bearer
from tests.support.waiting import wait_for

PASSWORD = "correct horse"


def register(node: Node, user: str, *, token: str = "", **members: str) -> None:
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    made = httpx2.post(
        f"{node.url}/users", json={"User": user, "Password": PASSWORD, **members}, headers=headers, verify=node.verify
    )
    assert made.status_code == 201, made.text


def token_of(node: Node, user: str) -> str:
    """Of a new login."""
    answer = httpx2.post(f"{node.url}/login", json={"User": user, "Password": PASSWORD}, verify=node.verify)
    assert answer.status_code == 200, answer.text
    token: str = answer.json()["Token"]
    return token


def setup_link(node: Node) -> str:
    return wait_for("the setup link", lambda: re.search(r"http\S+/#//setup/\w+", node.output.read_text()), 30)[0]


def asked(node: Node, method: str, path: str, token: str = "", body: Any = None) -> httpx2.Response:
    """As often as it takes: all that is asked here may be repeated."""

    def answered() -> httpx2.Response | None:
        with contextlib.suppress(httpx2.TransportError):
            answer = httpx2.request(method, node.url + path, json=body, headers=bearer(token) if token else {})
            return None if answer.status_code == 503 else answer
        return None

    return wait_for(f"{method} {path}", answered, 30)


def account(node: Node, name: str) -> str:
    answer = asked(node, "POST", "/users", body={"User": name, "Password": PASSWORD})
    assert answer.status_code == 201 or answer.json()["code"] == "name_taken"
    token: str = asked(node, "POST", "/login", body={"User": name, "Password": PASSWORD}).json()["Token"]
    return token


def ask(node: Node, token: str, method: str, path: str, body: object = None) -> Any:
    answer = httpx2.request(
        method, node.url + path, json=body, headers={"Authorization": f"Bearer {token}"}, timeout=30
    )
    assert answer.is_success, answer.text
    return answer.json()


def device(node: Node, user: str) -> Callable[..., httpx2.Response]:
    """Make requests with another login of the account."""
    headers = {"Authorization": f"Bearer {token_of(node, user)}"}
    return lambda method, path, **body: httpx2.request(
        method, node.url + path, json=body or None, headers=headers, verify=NO_TLS, timeout=30
    ).raise_for_status()
