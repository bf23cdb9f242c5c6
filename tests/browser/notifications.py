"""A stand-in for the browser's notifications, and the keys that switch rooms."""

from __future__ import annotations

from playwright.sync_api import Page

NOTIFICATIONS = """
  window.notes = [];
  Object.defineProperty(document, "hidden", { get: () => true });
  window.Notification = class extends EventTarget {
    static permission = "granted";
    constructor(title, { body }) { super(); this.text = `${title}: ${body}`; notes.push(this); }
    close() { this.closed = true; }
  };
"""


def press(page: Page, *keys: str) -> None:
    for key in keys:
        page.keyboard.press(key)
