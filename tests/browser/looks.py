"""Checks and photographs how a page looks."""

from __future__ import annotations

import os
from pathlib import Path

from playwright.sync_api import Page

from tests.browser import axe

PHONE = {"viewport": {"width": 390, "height": 844}, "is_mobile": True, "has_touch": True, "color_scheme": "dark"}
ROOT = Path(__file__).parents[2]
PICTURES = ROOT / "test-output" / "web"
# Waits for transitions, such as those that a change of size starts.
AT_REST = """async () => {
  const frame = () => new Promise((resolve) => requestAnimationFrame(resolve));
  await frame(); await frame();
  const ends = (each) => Number.isFinite(each.effect.getComputedTiming().endTime);
  await Promise.allSettled(document.getAnimations().filter(ends).map((each) => each.finished));
}"""
# An init script that SETTLED needs.
REQUESTS_COUNTED = """{
  window.requestsUnderWay = 0;
  for (const [owner, name] of [[window, "fetch"], [Response.prototype, "json"], [Response.prototype, "text"]]) {
    const original = owner[name];
    owner[name] = function (...given) {
      requestsUnderWay += 1;
      return original.apply(owner === window ? window : this, given).finally(() => (requestsUnderWay -= 1));
    };
  }
}"""
# Waits until the page has drawn the answers to all its requests.
SETTLED = """async () => {
  for (let calm = 0; calm < 2; calm = requestsUnderWay ? 0 : calm + 1) await new Promise(requestAnimationFrame);
}"""


def photograph(page: Page, name: str) -> None:
    """Write a screenshot to test-output/web, if RAFTCHAT_TEST_PICTURES is set."""
    if os.environ.get("RAFTCHAT_TEST_PICTURES"):
        page.screenshot(path=PICTURES / f"{name}.png")


def assert_accessible(page: Page) -> None:
    if axe.is_there():
        assert axe.complaints(page) == []


def looks_right(page: Page) -> None:
    assert page.evaluate("document.documentElement.scrollWidth <= innerWidth")
    assert not axe.is_there() or axe.complaints(page) == []
