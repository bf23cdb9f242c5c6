"""Signs up in a browser that is not on the node's machine."""

from __future__ import annotations

from playwright.sync_api import Page

from tests.support.nodes.people import PASSWORD

ELSEWHERE = ["--host-resolver-rules=MAP chat.test 127.0.0.1"]


def sign_up(page: Page, kind: str, name: str) -> None:
    for field, text in (("user", name), ("password", PASSWORD), ("again", PASSWORD)):
        page.fill(f"#{kind}-form-{field}", text)
    page.keyboard.press("Enter")
