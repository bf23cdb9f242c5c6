"""Makes the browser's posts fail before they reach the node."""

from __future__ import annotations

import json

from playwright.sync_api import Page, Route


def refuse_posts(page: Page, code: str, *, status: int = 503, retryable: bool, times: int) -> list[tuple[str, str]]:
    """Answer that many posts so before one gets through; what all of them said, and under which key, is the result."""
    said: list[tuple[str, str]] = []

    def answer(route: Route) -> None:
        if route.request.method != "POST":
            route.continue_()
            return
        said.append((route.request.post_data_json["Message"], route.request.headers["idempotency-key"]))
        if len(said) > times:
            route.continue_()
            return
        problem = {"status": status, "code": code, "detail": "for engineers", "retryable": retryable}
        route.fulfill(status=status, content_type="application/problem+json", body=json.dumps(problem))

    page.route("**/rooms/general", answer)
    return said
