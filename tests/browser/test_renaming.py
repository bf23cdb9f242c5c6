"""Renaming an account in the page, while its own tab and a colleague's are open."""

from __future__ import annotations

from typing import Any
from urllib.parse import quote

from playwright.sync_api import Page, expect

from tests.browser import axe
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import enter, visit_as
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import asked, register, token_of

OLD, NEW = "quentin", "noor"


def expect_old_name_gone(page: Page) -> None:
    """Expect the old name in none of the page's texts and attributes."""
    page.wait_for_function(
        "(old) => !document.documentElement.outerHTML.toLowerCase().includes(old)", arg=OLD, timeout=15000
    )


def test_the_old_name_of_an_account_is_nowhere_in_the_page(new_context: NewContext, node: Node) -> None:
    register(node, "ada", Role="admin")
    admin = token_of(node, "ada")
    register(node, OLD, token=admin)
    own = token_of(node, OLD)

    def ask(method: str, path: str, token: str, **body: object) -> Any:
        answer = asked(node, method, path, token, body or None)
        assert answer.is_success, answer.text
        return answer.json() if answer.content else None

    first = ask("POST", "/rooms/general", own, Message="my first words")["ID"]
    ask("POST", "/rooms/general", admin, Message=f"welcome, @{OLD}", ReplyTo=first)
    task = ask("POST", "/rooms/general", admin, Message="who waters the plants?")["ID"]
    ask("PUT", f"/rooms/general/messages/{task}/reactions/👍", own)
    ask("PUT", f"/rooms/general/messages/{task}/task", own, Assignee=OLD)
    ask("PUT", "/team/groups/crew", admin, Users=[OLD])
    direct = ask("POST", "/direct", own, Users=["ada"])["Name"]
    ask("POST", f"/rooms/{quote(direct)}", own, Message="hello @ada")
    context = new_context(viewport={"width": 1280, "height": 800})
    colleague, person = visit_as(context.pages[0], node, "ada"), visit_as(new_context().pages[0], node, OLD)
    ask("PUT", "/me/profile", own, DisplayName=OLD.title())
    expect(colleague.locator("#main")).to_contain_text(f"welcome, @{OLD.title()}")

    settings = context.new_page()
    settings.goto(f"{node.url}/#//users")
    settings.click(f"#users tr:has-text('{OLD}') [aria-haspopup]")
    settings.get_by_role("menuitem", name="Rename").click()
    settings.get_by_label("New name").fill("Ada")
    settings.keyboard.press("Enter")
    expect(settings.locator("#rename-user-dialog")).to_contain_text("taken")
    assert not axe.is_there() or axe.complaints(settings) == []
    settings.get_by_label("New name").fill(NEW)
    settings.get_by_label("Display name").fill("")
    settings.keyboard.press("Enter")
    expect(settings.locator("#snackbar")).to_contain_text("The account is now called")
    expect(settings.locator("#users")).to_contain_text(NEW)

    for page in (settings, colleague, person):
        expect_old_name_gone(page)
    expect(colleague.locator("#main")).to_contain_text(f"welcome, @{NEW}")
    expect(person.locator("#to-account")).to_have_text(NEW)
    enter(person, "still me")
    expect(colleague.locator("#main")).to_contain_text("still me")
    settings.evaluate("() => { location.hash = '#//audit'; }")
    expect(settings.locator("#main li", has_text=OLD)).to_contain_text([f"ada renamed the account {OLD}"])
    expect(settings.locator("#main li", has_text=OLD)).to_have_count(1)
    for address, sign in (("/inbox", "hello"), ("/people", NEW), ("/tasks", "Tasks"), (quote(direct), "hello")):
        colleague.evaluate("(address) => { location.hash = `#/${address}`; }", address)
        expect(colleague.locator("#main")).to_contain_text(sign)
        expect_old_name_gone(colleague)
