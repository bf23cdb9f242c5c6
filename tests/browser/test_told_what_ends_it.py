"""The page says what ends a bot's suspension, and what ends the lines about a password that an administrator chose."""

import pytest
from playwright.sync_api import expect

from tests.browser.looks import looks_right, photograph
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import open_page, visit_as
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import PASSWORD, ask, asked, register, token_of

pytestmark = pytest.mark.deep


@pytest.mark.parametrize(
    "leaving", [("POST", "/users/ida/disable"), ("DELETE", "/users/ida")], ids=["disable", "delete"]
)
def test_a_suspended_bot_is_confirmed_from_its_status(
    new_context: NewContext, node: Node, leaving: tuple[str, str]
) -> None:
    register(node, "ada", Role="admin")
    register(node, "ida", token=token_of(node, "ada"), Role="admin")
    ask(node, token_of(node, "ida"), "POST", "/team/bots", {"Name": "robot"})
    asked(node, *leaving, token_of(node, "ada")).raise_for_status()
    page = visit_as(new_context().pages[0], node, "ada")
    open_page(page, "bots")
    page.get_by_role("button", name="Suspended").click()
    looks_right(page)
    photograph(page, "suspended-bot")
    page.click("#bot-review")
    page.get_by_role("button", name="Confirm Tokens of the bot robot").click()
    expect(page.locator(".bot-summary")).to_have_text("Not connected", timeout=15_000)


def test_the_note_about_an_administrators_password_ends_with_its_change(new_context: NewContext, node: Node) -> None:
    register(node, "ada", Role="admin")
    register(node, "bob", token=token_of(node, "ada"))
    page = visit_as(new_context().pages[0], node, "bob")
    open_page(page, "account")
    expect(page.locator("#password-known")).to_be_visible()
    photograph(page, "known-password")
    page.click("#to-change-password")
    for name, value in {"old": PASSWORD, "password": "a password of my own", "again": "a password of my own"}.items():
        page.fill(f"#change-password-{name}", value)
    page.press("#change-password-again", "Enter")
    expect(page.locator("#password-known")).to_have_count(0)
