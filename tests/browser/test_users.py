"""Administering in the page: accounts, and the cluster's page once it is for administrators. All by keyboard."""

from __future__ import annotations

import httpx2
import pytest
from playwright.sync_api import Page, expect

from raftchat.client import SyncClient
from tests.browser.dialogs import act, answer, press
from tests.browser.hostile_texts import ATTACKS
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import choose_settings, enter, log_in, open_account, open_page, visit_as
from tests.support.nodes.cluster import Node, free_port
from tests.support.nodes.people import PASSWORD, register, token_of
from tests.support.plain import NO_TLS


def me(node: Node, token: str) -> int:
    return httpx2.get(f"{node.url}/me", headers={"Authorization": f"Bearer {token}"}, verify=NO_TLS).status_code


@pytest.mark.sampled(group="medium")
def test_the_first_administrator_is_made_here_and_then_it_is_for_administrators(page: Page, node: Node) -> None:
    open_page(page, "users")
    expect(page.locator("#users-first")).to_contain_text("There is no administrator yet")
    press(page.locator("#to-add-user"))
    form = page.locator("#add-user")
    form.get_by_label("Name").fill("root")
    form.get_by_label("Password").fill("short")
    form.get_by_label("Password").press("Enter")
    expect(form.get_by_label("Password")).to_have_accessible_description("Use at least 8 characters.")
    expect(page.locator("#users tr")).to_have_count(0)
    form.get_by_label("Password").fill(PASSWORD)
    form.get_by_label("administrator").press("Space")
    press(form.get_by_role("button", name="Add"))
    # It is for administrators from now on, and this is a guest.
    expect(page.locator("#users-barred-why")).to_have_text("You need to log in to do this.")
    open_page(page, "cluster")
    expect(page.locator("#cluster-barred-why")).to_have_text("You need to log in to do this.")
    expect(page.locator("#cluster-open")).to_be_hidden()
    press(page.locator("#cluster-login"))
    expect(page.locator("#login [name=user]")).to_be_focused()
    page.keyboard.type("root")
    page.keyboard.press("Tab")
    page.keyboard.type(PASSWORD)
    page.keyboard.press("Enter")
    expect(page.locator("#to-account")).to_have_text("root")
    open_page(page, "cluster")
    expect(page.locator("#members li")).to_have_count(1)

    # What an administrator changes there comes with the cookie, and is taken.
    choose_settings(page, "Rooms")
    page.fill("#retention [name=MaxMessages]", "5")
    press(page.get_by_role("button", name="Preview"))
    expect(page.locator("#retention-goes")).to_contain_text("Nothing would be deleted now.")
    press(page.get_by_role("button", name="Save", exact=True))
    answer(page, "Save")
    expect(page.locator("#retention-status")).to_have_text("Saved.")
    choose_settings(page, "Cluster")
    with SyncClient(node.url, token=token_of(node, "root")) as chat:
        chat.add_node(2, f"http://127.0.0.1:{free_port()}", learner=True)
    expect(page.locator("#members li")).to_have_count(2, timeout=15_000)
    act(page, "Server 2", "Remove")
    answer(page, "Remove server")
    expect(page.locator("#members li")).to_have_count(1, timeout=15_000)

    # Somebody who is no administrator is told so.
    register(node, "Ada")
    open_account(page)
    press(page.get_by_role("button", name="Log out"))
    expect(page.locator("#to-account")).to_have_text("Log in")
    log_in(page, node, "Ada")
    for name in ("users", "cluster"):
        open_page(page, name)
        expect(page.locator(f"#{name}-barred-why")).to_have_text("Only administrators can do this.")
        expect(page.locator(f"#{name}-login")).to_be_hidden()


def test_accounts_are_listed_changed_disabled_and_their_logins_ended(new_context: NewContext, node: Node) -> None:
    register(node, "root", Role="admin")
    register(node, "Ada")
    token = token_of(node, "Ada")
    page = visit_as(new_context().pages[0], node, "root")
    open_page(page, "users")
    rows = page.locator("#users tr")
    expect(rows.locator("th")).to_have_text(["Ada", "root"])
    ada = rows.filter(has_text="Ada")
    expect(ada).to_contain_text("Member")

    act(page, "Ada", "Logins")
    expect(page.locator("#user-sessions-title")).to_contain_text("Logins and tokens of Ada")
    expect(page.locator("#user-sessions-list li")).to_have_count(1)
    press(page.locator("#user-sessions-list").get_by_role("button"))
    answer(page, "Revoke")
    expect(page.locator("#user-sessions-none")).to_be_visible()
    assert me(node, token) == 401
    press(page.get_by_role("button", name="Close"))
    expect(ada.get_by_role("button")).to_be_focused()

    token = token_of(node, "Ada")
    act(page, "Ada", "Password")
    expect(page.get_by_label("New password")).to_be_focused()
    page.keyboard.type("too few")
    page.keyboard.press("Enter")
    expect(page.get_by_role("dialog")).to_be_visible()
    page.keyboard.press("End")
    page.keyboard.type(", no more")
    # The Enter that confirms an input method's text answers nothing: as most browsers report it, and as Safari does.
    for composing in ({"isComposing": True}, {"keyCode": 229}):
        page.get_by_label("New password").dispatch_event("keydown", {"key": "Enter", **composing})
    expect(page.locator("#confirm")).to_be_visible()
    page.keyboard.press("Enter")
    expect(page.locator("#users-status")).to_have_text("Ada has a new password.")
    assert me(node, token) == 401
    with_it = httpx2.post(f"{node.url}/login", json={"User": "Ada", "Password": "too few, no more"}, verify=NO_TLS)
    assert with_it.status_code == 200

    act(page, "Ada", "Disable")
    page.locator("#handover-no").press("Enter")
    assert me(node, with_it.json()["Token"]) == 200
    act(page, "Ada", "Disable")
    expect(page.get_by_role("dialog").get_by_role("button", name="Cancel")).to_be_focused()
    page.locator("#handover-yes").press("Enter")
    expect(page.locator("#users-status")).to_have_text("Ada is disabled.")
    expect(ada).to_contain_text("Disabled")
    expect(ada.get_by_role("button")).to_be_focused()
    assert me(node, with_it.json()["Token"]) == 401
    act(page, "Ada", "Enable")
    answer(page, "Enable")
    expect(page.locator("#users-status")).to_have_text("Ada is enabled.")

    act(page, "root", "Make member")
    answer(page, "Make member")
    expect(page.locator("#users-status")).to_contain_text("There has to be an administrator")
    act(page, "Ada", "Make admin")
    answer(page, "Make administrator")
    expect(ada).to_contain_text("Administrator")
    # Who was an administrator a moment ago is told that he is none any more.
    act(page, "root", "Make member")
    answer(page, "Make member")
    expect(page.locator("#users-barred-why")).to_have_text("Only administrators can do this.")


@pytest.mark.sampled(group="medium")
def test_an_account_is_deleted_once_that_is_confirmed_and_its_name_is_free(new_context: NewContext, node: Node) -> None:
    register(node, "root", Role="admin")
    register(node, "Ada")
    token = token_of(node, "Ada")
    page = visit_as(new_context().pages[0], node, "root")
    open_page(page, "users")
    act(page, "Ada", "Logins")
    expect(page.locator("#user-sessions")).to_be_visible()
    page.keyboard.press("Escape")
    act(page, "Ada", "Delete")
    expect(page.get_by_role("dialog")).to_contain_text("This cannot be undone.")
    expect(page.get_by_role("dialog").get_by_role("button", name="Cancel")).to_be_focused()
    page.keyboard.press("Enter")
    assert me(node, token) == 200
    act(page, "Ada", "Delete")
    press(page.get_by_role("dialog").get_by_role("button", name="Delete account"))
    expect(page.locator("#users-status")).to_have_text("The account of Ada was deleted.")
    expect(page.locator("#users-page")).to_be_focused()
    expect(page.locator("#users th")).to_have_text(["root"])
    expect(page.locator("#user-sessions")).to_be_hidden()
    assert me(node, token) == 401
    register(node, "Ada")


@pytest.mark.sampled(group="medium")
def test_more_accounts_than_a_page_and_one_of_them_found(new_context: NewContext, node: Node) -> None:
    register(node, "root", Role="admin")
    with httpx2.Client(base_url=node.url, timeout=60, verify=NO_TLS) as client:
        for n in range(105):
            made = client.post("/users", json={"User": f"user-{n:03}", "Password": PASSWORD})
            assert made.status_code == 201
    page = visit_as(new_context().pages[0], node, "root")
    open_page(page, "users")
    expect(page.locator("#users tr")).to_have_count(25)
    expect(page.locator("#to-add-user")).to_be_in_viewport()
    press(page.locator("#users-more"))
    expect(page.locator("#users tr")).to_have_count(106)
    expect(page.locator("#users-more")).to_be_hidden()
    page.locator("#users-search input").fill("ER-104")
    expect(page.locator("#users th")).to_have_text(["user-104"])
    page.locator("#users-search input").fill("nobody")
    expect(page.locator("#users-none")).to_have_text("No user matches “nobody”.")


@pytest.mark.sampled(group="medium")
def test_nothing_in_the_name_of_an_account_or_a_program_runs(new_context: NewContext, node: Node) -> None:
    """Names of accounts, as authors, in lists, in questions, as one's own; and what a browser says it is."""
    names = [attack for attack in ATTACKS[:200:8] if len(attack.encode()) <= 255 and attack.strip() == attack]
    assert len(names) >= 20
    register(node, "root", Role="admin")
    for name in names:
        register(node, name)
    hostile = {"User-Agent": ATTACKS[0]}
    logged_in = httpx2.post(
        f"{node.url}/login", json={"User": names[0], "Password": PASSWORD}, headers=hostile, verify=NO_TLS
    )
    assert logged_in.status_code == 200
    page = visit_as(new_context().pages[0], node, "root")
    open_page(page, "users")
    expect(page.locator("#users-count")).to_have_text(f"{len(names) + 1} accounts")
    if len(names) >= 25:
        page.click("#users-more")
    assert set(page.locator("#users th").all_text_contents()) == {*names, "root"}
    act(page, names[0], "Logins")
    expect(page.locator("#user-sessions-list .label")).to_have_text([ATTACKS[0]])
    page.keyboard.press("Escape")
    act(page, names[0], "Disable")
    expect(page.locator("#handover-title")).to_have_text(f"Disable {names[0]}?")
    page.keyboard.press("Escape")
    assert page.evaluate("typeof attacked") == "undefined"

    own = visit_as(new_context().pages[0], node, names[0])
    open_account(own)
    expect(own.locator("#account-facts")).to_contain_text(names[0])
    expect(own.locator("#own-sessions .label").first).to_have_text(ATTACKS[0])
    own.goto(f"{node.url}/#/general")
    enter(own, "hello")
    expect(own.locator(".byline strong")).to_have_text([names[0]])
    for each in (page, own):
        assert each.evaluate("typeof attacked") == "undefined"
        assert each.locator("main iframe, main script, main svg:not(.icon), main style, main object").count() == 0
