"""axe-core, which finds in a page what people with a screen reader or weak eyes stumble over."""

from __future__ import annotations

import os
from pathlib import Path

import pytest
from playwright.sync_api import Page

SOURCE = Path(__file__).parents[2] / "node_modules" / "axe-core" / "axe.min.js"
MISSING = "axe-core is not there: `npm ci` fetches it"
RUN = "async (options) => (await axe.run(options)).violations"


def is_there() -> bool:
    """Whether axe-core is installed. Fails the test if it is missing in continuous integration."""
    if not SOURCE.exists() and os.environ.get("CI"):
        pytest.fail(MISSING)
    return SOURCE.exists()


def complaints(page: Page, *, colours_only: bool = False) -> list[str]:
    """Every violation on the current screen, however minor."""
    if not page.evaluate("typeof axe === 'object'"):
        page.evaluate(SOURCE.read_text())
    only = {"runOnly": ["color-contrast", "link-in-text-block"]} if colours_only else {}
    # A complaint quotes the element's HTML. Finding a selector for each element would take a third of the run.
    found = page.evaluate(RUN, {"resultTypes": ["violations"], "selectors": False, **only})
    return [
        f"{each['id']}: {node['html'][:200]} {node.get('failureSummary', '')[:300]}"
        for each in found
        for node in each["nodes"]
    ]
