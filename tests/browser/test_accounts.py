"""Logging in: registering, names of guests, another password, logins that end, and nodes that have no guests."""

from __future__ import annotations

import re
from collections.abc import Callable

import httpx2
import pytest
from playwright.sync_api import BrowserContext, Page, expect

from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import enter, log_in, open_account, open_room, visit
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.people import PASSWORD, ask, register, token_of
from tests.support.plain import NO_TLS
from tests.support.waiting import wait_for

STORED_FILES = """() => new Promise((resolve) => {
  indexedDB.open("raft-chat.files").onsuccess = ({ target: { result } }) => {
    result.transaction("blobs").objectStore("blobs").count().onsuccess = ({ target }) => resolve(target.result);
  };
})"""


def cookies(context: BrowserContext) -> list[dict[str, object]]:
    return [dict(cookie) for cookie in context.cookies()]


def test_one_registers_posts_under_the_name_logs_out_and_in(page: Page, node: Node) -> None:
    other = visit(page.context.new_page(), node)
    open_account(page)
    expect(page.locator("#login [name=user]")).to_be_focused()
    page.click("#account-switch")
    form = page.locator("#register")
    form.get_by_label("Name").fill("Ada")
    form.get_by_label("Password", exact=True).fill(PASSWORD)
    form.get_by_label("Repeat password").fill("something else")
    form.locator("[type=submit]").click()
    expect(form.locator("[name=again]:focus")).to_have_accessible_description("The passwords do not match.")
    form.get_by_label("Repeat password").fill(PASSWORD)
    form.locator("[type=submit]").click()
    # Back in the room, in both tabs: they share the login.
    expect(page.locator("#title")).to_have_text("general")
    for each in (page, other):
        expect(each.locator("#to-account")).to_have_text("Ada")
        expect(each.locator("#user")).to_be_hidden()
    page.fill("#message", "as myself")
    page.press("#message", "Enter")
    expect(other.locator(".message[data-id] .byline strong")).to_have_text(["Ada"])
    assert all(cookie["httpOnly"] and cookie["sameSite"] == "Strict" for cookie in cookies(page.context))
    assert "rct_" not in page.evaluate("JSON.stringify({...localStorage, ...sessionStorage})")
    page.reload()
    expect(page.locator("#to-account")).to_have_text("Ada")

    open_account(page)
    expect(page.locator("#account-facts")).to_contain_text("Member")
    page.get_by_role("button", name="Log out").click()
    for each in (page, other):
        expect(each.locator("#to-account")).to_have_text("Log in")
    expect(page.locator("#title")).to_have_text("general")
    expect(other.locator("#login-note")).to_be_visible()
    expect(page.locator("#login-note")).to_be_hidden()
    enter(page, "as a guest", "Grace")
    expect(page.locator(".message[data-id] .byline strong")).to_have_text(["Ada", "Grace"])
    log_in(page, node, "Ada")
    assert node.texts("general") == ["as myself", "as a guest"]


@pytest.mark.sampled(group="short")
def test_a_token_is_made_for_a_program_and_revoked(page: Page, node: Node) -> None:
    register(node, "Ada")
    log_in(page, node, "Ada")
    open_account(page)
    page.click("#to-make-token")
    form = page.locator("#make-token")
    form.get_by_label("What it is for").fill("the bot")
    form.get_by_label("Rooms").fill("ops/x")
    form.locator("[type=submit]").click()
    expect(page.locator("#make-token-rooms-note")).to_have_text("The room name contains '/'.")
    form.get_by_label("Rooms").fill("ops\nhall of fame")
    form.get_by_label("Valid for").select_option("7 days")
    form.locator("[type=submit]").click()
    dialog = page.get_by_role("dialog", name="Your new token")
    token = dialog.get_by_label("Token").input_value()
    expect(dialog.get_by_role("button", name="Copy")).to_be_focused()
    page.keyboard.press("Enter")
    expect(dialog.get_by_role("button", name="Copied")).to_be_visible()
    page.keyboard.press("Escape")
    expect(page.locator("#token-value")).to_have_count(0)

    def post(room: str) -> int:
        headers = {"Authorization": f"Bearer {token}"}
        return httpx2.post(
            f"{node.url}/rooms/{room}", json={"Message": "x"}, headers=headers, verify=NO_TLS
        ).status_code

    assert [post(room) for room in ("ops", "hall%20of%20fame", "general")] == [201, 201, 403]
    item = page.locator("#own-sessions li", has_text="the bot")
    expect(item).to_contain_text("for hall of fame, ops")
    item.get_by_role("button").click()
    page.get_by_role("dialog").get_by_role("button", name="Revoke").click()
    expect(item).to_have_count(0)
    assert post("ops") == 401


@pytest.mark.sampled(group="short")
def test_what_is_not_allowed_is_explained(page: Page, node: Node) -> None:
    register(node, "Ada")
    enter(page, "under a name that is another's", "Аda")  # a Cyrillic А
    expect(page.locator(".pending.failed .why")).to_contain_text("belongs to an account. Log in, or choose")
    page.get_by_role("button", name="Edit").click()
    expect(page.locator("#message")).to_have_value("under a name that is another's")
    expect(page.locator(".pending")).to_have_count(0)
    enter(page, "under a name that is another's", "Grace")
    expect(page.locator(".message[data-id]")).to_have_count(1)

    open_account(page)
    page.locator("#login").get_by_label("Name").fill("Ada")
    page.locator("#login").get_by_label("Password").fill("not her password")
    page.locator("#login").get_by_label("Password").press("Enter")
    expect(page.locator("#login-password-note")).to_have_text("The name or the password is wrong.")
    page.click("#account-switch")
    for name in ("ada", "АDА"):
        page.locator("#register").get_by_label("Name").fill(name)
        page.locator("#register").get_by_label("Password", exact=True).fill(PASSWORD)
        page.locator("#register").get_by_label("Repeat password").fill(PASSWORD)
        page.locator("#register").get_by_role("button").click()
        expect(page.locator("#register-user-note")).to_contain_text("is taken" if name == "ada" else "mixes letters")


@pytest.mark.sampled(group="medium")
def test_another_password_and_other_logins_end(new_context: NewContext, node: Node) -> None:
    register(node, "Ada")
    page = visit(new_context().pages[0], node)
    elsewhere = visit(new_context().pages[0], node)
    token = token_of(node, "Ada")
    for each in (page, elsewhere):
        log_in(each, node, "Ada")
    open_account(page)
    expect(page.locator("#own-sessions li")).to_have_count(3)
    expect(page.locator("#own-sessions li", has_text="This browser")).to_have_count(1)
    page.locator("#own-sessions li", has_text="python").get_by_role("button").click()
    page.get_by_role("dialog").get_by_role("button", name="Revoke").click()
    expect(page.locator("#own-sessions li")).to_have_count(2)
    assert httpx2.get(f"{node.url}/me", headers={"Authorization": f"Bearer {token}"}, verify=NO_TLS).status_code == 401

    page.click("#to-change-password")
    form = page.locator("#change-password")
    form.get_by_label("Current password").fill("not this one")
    form.get_by_label("New password", exact=True).fill("another secret")
    form.get_by_label("Repeat password").fill("another secret")
    form.locator("[type=submit]").click()
    expect(form.locator("[name=old]:focus")).to_have_accessible_description("This is not your current password.")
    page.keyboard.type(f"{PASSWORD}\n")
    expect(page.locator("#profile-status")).to_contain_text("Your password was changed")
    expect(page.locator("#own-sessions li")).to_have_count(1)
    expect(elsewhere.locator("#login-note")).to_be_visible()
    expect(elsewhere.locator("#to-account")).to_have_text("Log in")
    log_in(elsewhere, node, "Ada", "another secret")
    expect(elsewhere.locator("#login-note")).to_be_hidden()


def test_a_login_that_ends_loses_neither_draft_nor_what_was_to_be_sent(page: Page, node: Node) -> None:
    register(node, "Ada")
    token = token_of(node, "Ada")
    ask(node, token, "PUT", "/rooms/general", {"Create": True})
    ask(node, token, "PUT", "/rooms/board", {"Private": True})
    log_in(page, node, "Ada")
    open_room(page, "board")
    page.fill("#message", "a secret")
    open_room(page, "general")
    page.route("**/rooms/general", lambda route: route.abort() if route.request.method == "POST" else route.continue_())
    for text in ("one", "two"):
        enter(page, text)
    page.fill("#message", "a draft")
    expect(page.locator(".pending.sending")).to_have_count(2)
    ended = httpx2.delete(f"{node.url}/me/sessions", headers={"Authorization": f"Bearer {token}"}, verify=NO_TLS)
    assert ended.status_code == 204
    expect(page.locator("#login-note")).to_contain_text("Your login has ended")
    page.unroute("**/rooms/general")
    expect(page.locator(".pending.failed .text")).to_have_text(["one", "two"], timeout=20_000)
    page.reload()
    expect(page.locator(".pending.failed .text")).to_have_text(["one", "two"])
    expect(page.locator("#message")).to_have_value("a draft")
    page.goto(f"{node.url}/#/board")
    expect(page.locator("#read-only")).to_contain_text("log in")
    expect(page.locator("#message")).to_be_hidden()
    open_room(page, "general")
    assert node.texts("general") == []
    log_in(page, node, "Ada")
    expect(page.locator(".message[data-id] .text")).to_have_text(["one", "two"])
    expect(page.locator(".pending")).to_have_count(0)
    expect(page.locator("#message")).to_have_value("a draft")
    assert node.texts("general", limit=10) == ["one", "two"]


def test_a_revoked_login_hides_the_open_private_rooms_draft_until_its_owner_returns(page: Page, node: Node) -> None:
    register(node, "Ada")
    token = token_of(node, "Ada")
    ask(node, token, "PUT", "/rooms/board", {"Private": True})
    log_in(page, node, "Ada")
    open_room(page, "board")
    page.fill("#message", "a secret")
    httpx2.delete(f"{node.url}/me/sessions", headers={"Authorization": f"Bearer {token}"}, verify=NO_TLS)
    expect(page.locator("#login-note")).to_contain_text("Your text is saved")
    expect(page.locator("#message")).to_be_hidden()
    log_in(page, node, "Ada")
    open_room(page, "board")
    expect(page.locator("#message")).to_be_visible()
    expect(page.locator("#message")).to_have_value("a secret")


@pytest.mark.sampled(group="medium")
def test_a_logout_erases_drafts_files_and_unsent_messages_of_all_tabs(page: Page, node: Node) -> None:
    register(node, "Ada")
    other = visit(page.context.new_page(), node, "/#/ops")
    log_in(page, node, "Ada")
    page.goto(f"{node.url}/#/general")
    expect(other.locator("#to-account")).to_have_text("Ada")
    page.route("**/rooms/general", lambda route: route.abort() if route.request.method == "POST" else route.continue_())
    enter(page, "unsent")
    for each in (page, other):
        each.fill("#message", "a draft")
    expect(page.locator(".pending.sending")).to_have_count(1)
    with other.expect_file_chooser() as chooser:
        other.click("#room-page .attach")
    chooser.value.set_files({"name": "unsent.txt", "mimeType": "text/plain", "buffer": b"x"})
    wait_for("the file is stored", lambda: page.evaluate(STORED_FILES) == 1)

    open_account(page)
    page.get_by_role("button", name="Log out").click()
    expect(page.locator("#confirm-explain")).to_contain_text(re.compile("erases your drafts.*general.*ops"))
    page.click("#confirm-yes")
    for each in (page, other):
        expect(each.locator("#to-account")).to_have_text("Log in")
        expect(each.locator("#message")).to_have_value("")
    expect(page.locator(".pending")).to_have_count(0)
    other.close()
    wait_for("the file is erased", lambda: page.evaluate(STORED_FILES) == 0)
    assert not re.search("draft|unsent", page.evaluate("JSON.stringify([localStorage, sessionStorage])"))


@pytest.fixture
def closed_node(new_cluster: Callable[..., Cluster]) -> Node:
    """One that has no guests, and an administrator."""
    node = new_cluster(1, "--auth", "required").start()[1]
    register(node, "root", Role="admin")
    return node


def test_where_nobody_may_do_anything_without_a_login_that_is_what_one_sees(
    new_context: NewContext, closed_node: Node
) -> None:
    node = closed_node
    register(node, "Ada", token=token_of(node, "root"))
    page = new_context().pages[0]
    page.goto(f"{node.url}/#/ops")
    expect(page.locator("#title")).to_have_text("Log in")
    expect(page.locator("#side")).to_be_hidden()
    expect(page.locator("#login-forgot")).to_contain_text("Forgot your password")
    expect(page.locator("#state-text")).to_have_text("Not logged in")
    expect(page.locator("#account-status")).to_contain_text("Log in to read and write messages.")
    expect(page.locator("#register-note")).to_contain_text("Ask an administrator")
    expect(page.locator("#account-switch")).to_be_hidden()
    expect(page.locator("#rooms a")).to_have_count(0)
    page.locator("#login").get_by_label("Name").fill("Ada")
    page.locator("#login").get_by_label("Password").fill(PASSWORD)
    page.keyboard.press("Enter")
    expect(page.locator("#title")).to_have_text("ops")
    page.wait_for_selector('#state[data-state="live"]')
    expect(page.locator("#room-page")).to_contain_text("This room does not exist")
    page.locator("#room-page").get_by_role("button", name="Create a room").click()
    page.get_by_role("button", name="Create room", exact=True).click()
    expect(page.locator("#room-page")).to_contain_text("No messages yet.")
    enter(page, "inside")
    expect(page.locator(".message[data-id] .text")).to_have_text(["inside"])
    page.fill("#message", "a draft")

    token = token_of(node, "root")
    done = httpx2.delete(f"{node.url}/users/Ada/sessions", headers={"Authorization": f"Bearer {token}"}, verify=NO_TLS)
    assert done.status_code == 204
    expect(page.locator("#title")).to_have_text("Log in")
    expect(page.locator("#account-status")).to_contain_text("Your login has ended")
    expect(page.locator(".message, #rooms a")).to_have_count(0)
    page.locator("#login").get_by_label("Name").fill("Ada")
    page.locator("#login").get_by_label("Password").fill(PASSWORD)
    page.keyboard.press("Enter")
    expect(page.locator(".message[data-id] .text")).to_have_text(["inside"])
    expect(page.locator("#message")).to_have_value("a draft")


@pytest.fixture
def public_cluster(new_cluster: Callable[..., Cluster]) -> Cluster:
    """Three nodes, whose pages go to the others when their own fails."""
    cluster = new_cluster(3)
    for node in cluster:
        node.command = [*node.command, "--public-urls", ",".join(each.url for each in cluster)]
    return cluster.start()


def test_a_login_is_good_at_another_node_when_its_own_dies(new_context: NewContext, public_cluster: Cluster) -> None:
    home, *others = public_cluster.nodes
    register(home, "Ada")
    page = visit(new_context().pages[0], home)
    log_in(page, home, "Ada")
    enter(page, "before")
    expect(page.locator(".message .text")).to_have_text(["before"])
    home.kill()
    enter(page, "meanwhile")
    expect(page.locator("#state-text")).to_contain_text("on another server", timeout=30_000)
    expect(page.locator(".pending")).to_have_count(0, timeout=30_000)
    expect(page.locator("#to-account")).to_have_text("Ada")
    wait_for("posted", lambda: others[0].texts("general") == ["before", "meanwhile"], 60)
    # There, too, one is who one is: what was listed meanwhile is seen, and one logs out and in.
    open_account(page)
    expect(page.locator("#own-sessions li")).to_have_count(1)
    page.get_by_role("button", name="Log out").click()
    expect(page.locator("#to-account")).to_have_text("Log in")
    open_account(page)
    page.locator("#login").get_by_label("Name").fill("Ada")
    page.locator("#login").get_by_label("Password").fill(PASSWORD)
    page.keyboard.press("Enter")
    expect(page.locator("#to-account")).to_have_text("Ada")
    assert {message["User"] for message in others[0].history("general")} == {"Ada"}


@pytest.mark.sampled(group="medium")
def test_a_page_that_was_loaded_again_is_logged_in_elsewhere_and_comes_back(
    new_context: NewContext, public_cluster: Cluster
) -> None:
    """Only its own node gets the cookie; the others are shown what that one gave for them."""
    home, *others = public_cluster.nodes
    register(home, "Ada")
    page = visit(new_context().pages[0], home)
    log_in(page, home, "Ada")
    page.goto(f"{home.url}/#/general")
    for _ in range(2):
        with page.expect_response("**/me/page-token"):
            page.reload()
        expect(page.locator("#to-account")).to_have_text("Ada")
        page.wait_for_selector('#state[data-state="live"]')
    assert "rct_" not in page.evaluate("JSON.stringify({...localStorage, ...sessionStorage})")
    home.kill()
    enter(page, "while it is away")
    expect(page.locator("#state-text")).to_contain_text("on another server", timeout=30_000)
    expect(page.locator(".message[data-id] .byline strong")).to_have_text(["Ada"], timeout=30_000)
    expect(page.locator("#to-account")).to_have_text("Ada")
    wait_for("posted", lambda: others[0].texts("general") == ["while it is away"], 60)
    open_account(page)
    expect(page.locator("#own-sessions li")).to_have_count(1)
    expect(page.locator("#own-sessions li")).to_contain_text("This browser")
    home.start()
    expect(page.locator("#state-text")).to_have_text("Live", timeout=60_000)
    expect(page.locator("#to-account")).to_have_text("Ada")
    expect(page.locator("#login-note")).to_be_hidden()


@pytest.mark.sampled(group="medium")
def test_logging_out_elsewhere_ends_the_login_at_the_own_node(new_context: NewContext, public_cluster: Cluster) -> None:
    home = public_cluster[1]
    register(home, "Ada")
    page = visit(new_context().pages[0], home)
    log_in(page, home, "Ada")
    page.goto(f"{home.url}/#/general")
    with page.expect_response("**/me/page-token"):
        page.reload()
    home.kill()
    expect(page.locator("#state-text")).to_contain_text("on another server", timeout=30_000)
    open_account(page)
    page.get_by_role("button", name="Log out").click()
    expect(page.locator("#to-account")).to_have_text("Log in")
    home.start()
    expect(page.locator("#state-text")).to_have_text("Live", timeout=60_000)
    expect(page.locator("#to-account")).to_have_text("Log in")


@pytest.mark.sampled(group="medium")
def test_a_login_after_a_lost_connection_outlasts_a_reload(new_context: NewContext, public_cluster: Cluster) -> None:
    """The page was at another node by then, whose cookie no browser keeps, and stayed there."""
    home = public_cluster[1]
    register(home, "Ada")
    page = visit(new_context().pages[0], home)
    home.stop()
    expect(page.locator("#state-text")).to_contain_text("on another server", timeout=60_000)
    home.start()
    home.wait_ready()
    open_account(page)
    page.locator("#login").get_by_label("Name").fill("Ada")
    page.locator("#login").get_by_label("Password").fill(PASSWORD)
    page.keyboard.press("Enter")
    expect(page.locator("#to-account")).to_have_text("Ada")
    expect(page.locator("#state-text")).to_have_text("Live")
    page.reload()
    expect(page.locator("#to-account")).to_have_text("Ada")
