"""A real node, and a real browser with nothing in it."""

from __future__ import annotations

from tests.support.browser.fixtures import launch, new_context, node, page, playwright

__all__ = ["launch", "new_context", "node", "page", "playwright"]
