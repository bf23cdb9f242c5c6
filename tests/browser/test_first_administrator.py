"""A new cluster without guests: who may make its first administrator does so in the page, and others are told how."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from playwright.sync_api import Page, expect

from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import enter, open_account, open_page
from tests.support.nodes.cluster import Cluster, Node, command
from tests.support.nodes.people import PASSWORD, register


@pytest.fixture
def new_node(new_cluster: Callable[..., Cluster]) -> Node:
    return new_cluster(1, "--auth", "required").start()[1]


@pytest.fixture
def from_elsewhere(new_context: NewContext) -> Page:
    """Of a browser that reaches the node by a name that is not this machine's own."""
    return new_context(arguments=["--host-resolver-rules=MAP chat.test 127.0.0.1"]).pages[0]


@pytest.mark.sampled(group="short")
def test_on_the_nodes_own_machine_the_first_administrator_is_made_in_the_page(
    new_context: NewContext, new_node: Node
) -> None:
    page = new_context().pages[0]
    page.goto(new_node.url)
    expect(page.locator("#register-title")).to_have_text("Create the administrator")
    expect(page.locator("#register-note")).to_contain_text("on the server's own machine")
    form = page.locator("#register")
    expect(form.get_by_label("Name")).to_be_focused()
    form.get_by_label("Name").fill("Ada")
    form.get_by_label("Password", exact=True).fill(PASSWORD)
    form.get_by_label("Repeat password").fill(PASSWORD)
    page.keyboard.press("Enter")
    expect(page.locator("#title")).to_have_text("general")
    enter(page, "I am in")
    expect(page.locator(".message[data-id] .text")).to_have_text(["I am in"])
    open_page(page, "users")
    expect(page.locator("#users tr")).to_contain_text(["Administrator"])
    # From now on that is no way in any more.
    open_account(page)
    page.get_by_role("button", name="Log out").click()
    expect(page.locator("#login")).to_be_visible()
    expect(page.locator("#account-switch")).to_be_hidden()
    expect(page.locator("#register-note")).to_contain_text("Ask an administrator")
    expect(form.get_by_label("Name")).to_be_hidden()


@pytest.mark.sampled(group="short")
def test_from_elsewhere_the_page_says_what_to_type(
    from_elsewhere: Page, new_node: Node, monkeypatch: pytest.MonkeyPatch
) -> None:
    page = from_elsewhere
    page.goto(new_node.url.replace("127.0.0.1", "chat.test"))
    expect(page.locator("#account-status")).to_contain_text("raft-chat user add NAME --admin")
    expect(page.locator("#account-switch")).to_be_hidden()
    said = page.locator("#account-status").inner_text()
    secret = new_node.directory / "password"
    secret.write_text(PASSWORD)
    typed = said.partition("raft-chat ")[2].replace("NAME", "Ada").split()
    monkeypatch.setenv("RAFTCHAT_URL", new_node.url)  # Nodes of other tests run on this machine, too.
    command(*typed, "--password-file", secret)
    page.locator("#login").get_by_label("Name").fill("Ada")
    page.locator("#login").get_by_label("Password").fill(PASSWORD)
    page.keyboard.press("Enter")
    expect(page.locator("#title")).to_have_text("general")


@pytest.mark.sampled(group="short")
def test_where_there_is_one_nobody_is_told_to_make_the_first(
    new_context: NewContext, from_elsewhere: Page, new_node: Node
) -> None:
    register(new_node, "root", Role="admin")
    for page, url in (
        (new_context().pages[0], new_node.url),
        (from_elsewhere, new_node.url.replace("127.0.0.1", "chat.test")),
    ):
        page.goto(url)
        expect(page.locator("#register-note")).to_have_text("Need an account? Ask an administrator.")
        expect(page.locator("#account-switch")).to_be_hidden()
        expect(page.locator("#account-status")).to_have_text("Log in to read and write messages.")
