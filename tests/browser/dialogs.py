"""Operates the menus and dialogs of the administration and of a room's settings."""

from __future__ import annotations

from playwright.sync_api import Locator, Page, expect


def press(button: Locator) -> None:
    expect(button).to_be_enabled()
    button.focus()
    button.press("Enter")


def answer(page: Page, button: str) -> None:
    press(page.locator("#confirm").get_by_role("button", name=button, exact=True))


def act(page: Page, subject: str, action: str) -> None:
    """Choose an action in the menu of a user, a member or a node."""
    press(page.get_by_role("button", name=f"Actions for {subject}", exact=True))
    press(page.get_by_role("menuitem", name=action))


def settings(page: Page) -> Locator:
    """Open the dialog, as far as it is known what may be done."""
    press(page.locator("#to-settings"))
    press(page.get_by_role("menuitem", name="Room settings"))
    dialog = page.get_by_role("dialog", name="Settings for")
    expect(dialog.locator("#settings-facts")).to_be_visible()
    return dialog


def agree(page: Page) -> None:
    expect(page.locator("#confirm")).to_be_visible()
    press(page.locator("#confirm-yes"))
