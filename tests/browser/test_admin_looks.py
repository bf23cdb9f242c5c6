"""Every page and dialog for accounts and administration fits its screen, and axe-core finds nothing in it."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from playwright.sync_api import Page, expect

from tests.browser import axe
from tests.browser.dialogs import act
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import create_room, enter, log_in, open_page, open_settings, visit
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import register

TOO_WIDE = """[...document.querySelectorAll("html, .sheet, .panel")]
  .filter((each) => each.scrollWidth > each.clientWidth).map((each) => each.id)"""
NAME_GAP = """(row) => row.querySelector("bdi").getBoundingClientRect().left
  - Math.max(...[...row.querySelectorAll(".tick, .avatar")].map((each) => each.getBoundingClientRect().right))"""
"""The space between a name and the picture before it. A narrow table has the checkbox there instead."""

SETTINGS = {
    "profile": "#profile-facts",
    "appearance": "[name=theme]",
    "two-step": "#add-app",
    "login-rules": "[name=required]",
    "groups": "#add-group",
    "emoji": "#add-emoji",
    "assistants": "#assistants-switch",
    "calls": "#calls-url",
    "links": "#links-allowed",
    "audit": "#audit li",
    "retention": "#retention-fields:enabled",
    "rooms": "#team-rooms tr",
    "trash": "#trash-page h2",
    "cluster": "#members li",
}


def screens(page: Page, node: Node) -> Iterator[str]:
    """Go to each screen, and yield a selector that matches once it is complete."""
    open_page(page, "users")
    yield "#users-barred"
    open_page(page, "account")
    yield "#login"
    page.click("#account-switch")
    page.keyboard.press("Enter")
    yield "#register .form-error"
    page.click("#account-switch")
    log_in(page, node, "Ben Okafor")
    create_room(page, "board", private=True)
    enter(page, "hello")
    expect(page.locator(".message[data-id]")).to_have_count(1)
    open_settings(page)
    page.click("#settings-limits")
    page.get_by_label("Storage limit: unit").select_option("KiB")
    page.get_by_label("Storage limit", exact=True).fill("0.01")
    page.click("#room-retention-try")
    yield "#room-retention-goes a"
    page.click("#settings-members")
    page.get_by_label("Add a person").fill("n")
    yield "#let-in [role=option]"
    page.get_by_role("option", name="Anna Berg").click()
    page.click("#let-in [type=submit]")
    yield "#room-members li:nth-child(2)"
    open_page(page, "users")
    yield "#users tr"
    page.get_by_role("searchbox").fill("Ben")
    expect(page.locator("#users tr")).to_have_count(1)
    assert page.locator("#users tr").evaluate(NAME_GAP) <= 16
    for action, shown in (("Logins", "#user-sessions li"), ("Reset password", "#confirm")):
        act(page, "Ben Okafor", action)
        yield shown
        page.keyboard.press("Escape")
    page.click("#to-add-user")
    yield "#add-user"
    for name, shown in SETTINGS.items():
        open_page(page, name)
        yield shown
    page.click("#invite-server")
    yield "#adding pre"
    open_page(page, "account")
    page.click("#to-make-token")
    yield "#make-token"
    page.keyboard.type("the bot\n")
    yield "#token-made"
    page.keyboard.press("Escape")
    yield "#own-sessions-end"
    page.click("#to-change-password")
    yield "#change-password"


@pytest.mark.sampled(group="longest")
@pytest.mark.parametrize(("width", "height", "scheme"), [(1440, 900, "light"), (320, 700, "dark")])
def test_each_screen_fits_and_is_accessible(
    new_context: NewContext, node: Node, width: int, height: int, scheme: str
) -> None:
    register(node, "Ben Okafor", Role="admin")
    for name in ("Anna Berg", "Mei Lin", "Wolfeschlegel" * 6):
        register(node, name)
    page = visit(new_context(viewport={"width": width, "height": height}, color_scheme=scheme).pages[0], node)
    faults = {}
    for selector in screens(page, node):
        page.wait_for_selector(selector)
        if found := page.evaluate(TOO_WIDE) + (axe.complaints(page) if axe.is_there() else []):
            faults[selector] = found
    assert not faults
