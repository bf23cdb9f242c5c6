"""Finds and acts on the messages of a room, as Ada in the browser and as her colleagues over REST."""

from __future__ import annotations

from typing import Any

import httpx2
from playwright.sync_api import Locator, Page

from tests.support.browser.page import log_in, open_room, visit_as
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import register, token_of
from tests.support.plain import NO_TLS


class Colleague:
    """An account that acts in the room `general` over REST."""

    def __init__(self, node: Node, name: str) -> None:
        register(node, name)
        self._url = f"{node.url}/rooms/general"
        self._headers = {"Authorization": f"Bearer {token_of(node, name)}"}

    def do(self, method: str, path: str, **body: Any) -> httpx2.Response:
        sent = httpx2.request(
            method, self._url + path, json=body or None, headers=self._headers, verify=NO_TLS, timeout=30
        )
        return sent.raise_for_status()

    def say(self, text: str, **members: Any) -> int:
        return int(self.do("POST", "", Message=text, **members).json()["ID"])


def as_ada(page: Page, node: Node) -> Page:
    """Register Ada, and open `general` as her. A page that is open already logs in through its form."""
    register(node, "Ada")
    if page.url == "about:blank":
        return visit_as(page, node, "Ada")
    log_in(page, node, "Ada")
    open_room(page, "general")
    return page


def row(page: Page, id: int) -> Locator:
    return page.locator(f'#log [data-id="{id}"]')


def choose(message: Locator, label: str) -> None:
    message.get_by_role("button", name="More actions").press("Enter")
    item, more = (message.page.get_by_role("menuitem", name=name, exact=True) for name in (label, "More…"))
    more.wait_for()
    if not item.count():
        more.press("Enter")
    item.press("Enter")
