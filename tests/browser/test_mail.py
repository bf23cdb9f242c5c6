"""Mail in a German page: setting it up, confirming an address, a forgotten password, invites and missed messages."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from pathlib import Path
from urllib.parse import urlencode

import pytest
from playwright.sync_api import Page, Route, expect

from raftchat.config import Config
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import open_page, visit_as
from tests.support.nodes.cluster import Cluster, Node, with_limits
from tests.support.nodes.people import PASSWORD, device, register
from tests.support.stand_ins import mail_server
from tests.support.stand_ins.authenticator import app_code
from tests.support.stand_ins.mail_server import MailServer
from tests.support.stand_ins.oidc_provider import SECRET, serving
from tests.support.waiting import wait_for

ADA, BOB = "ada@example.org", "bob@example.org"


@pytest.fixture
def server() -> Iterator[MailServer]:
    with MailServer() as running:
        yield running


@pytest.fixture
def node(new_cluster: Callable[..., Cluster]) -> Node:
    cluster = new_cluster(1)
    with_limits(cluster[1], password_memory_kib=8, password_passes=1, brotli_delay_ms=10**9, mail_delay_ms=100)
    node = cluster.start()[1]
    register(node, "ada", Role="admin")
    register(node, "bob")
    return node


def type_in(page: Page, form: str, **values: str) -> None:
    for name, value in values.items():
        page.fill(f"#{form}-{name}", value)
    page.keyboard.press("Enter")


def log_in_here(page: Page, user: str) -> None:
    type_in(page, "login", user=user, password=PASSWORD)
    expect(page.locator("#to-account")).to_have_text(user)


def test_team_sets_mail_up_confirms_an_address_invites_and_resets_a_password(
    new_context: NewContext, node: Node, server: MailServer
) -> None:
    page = visit_as(new_context(locale="de").pages[0], node, "ada", "/#//mail")
    fields = {"host": server.host, "port": str(server.port), "login": mail_server.USER, "sender": "chat@example.org"}
    type_in(page, "mail-server", **fields, secret="wrong")
    expect(page.locator("#mail-server-secret")).to_be_empty()
    type_in(page, "mail-test", to=ADA)
    expect(page.locator("#mail-test-status")).to_contain_text("535")
    type_in(page, "mail-server", secret=mail_server.PASSWORD)
    expect(page.locator("#mail-server-secret")).to_be_empty()
    type_in(page, "mail-test", to=ADA)
    assert server.take(ADA).links == [f"{node.url}/"]
    expect(page.locator("#mail-nudge")).to_be_visible()

    page.click("#welcome button")
    page.press("#mail-offer .yes", "Enter")
    type_in(page, "mail-address", email=ADA, password=PASSWORD)
    expect(page.locator("#mail-pending")).to_be_focused()
    other = new_context(locale="de").pages[0]
    other.goto(server.take(ADA).links[0])
    log_in_here(other, "bob")
    other.click("#confirm-mail-other")
    log_in_here(other, "ada")
    expect(other.locator("#confirm-mail-yes")).to_be_focused()
    assert device(node, "ada")("GET", "/me/mail").json()["Confirmed"] == ""
    other.keyboard.press("Enter")
    expect(other.locator("#confirm-mail-page h2")).to_have_text("Deine Adresse ist bestätigt")
    other.reload()
    expect(other.locator("#confirm-mail-page h2")).to_have_text("Deine Adresse ist bestätigt")
    open_page(other, "notifications")
    other.press("#mail-missed", "Space")
    expect(other.locator("#my-mail-status")).to_have_text("Gespeichert.")
    assert device(node, "ada")("GET", "/me/mail").json()["Missed"] is False

    open_page(page, "team")
    page.click("#team-page .section-head .yes")
    page.fill("#new-invite-mail", "cy@example.org, dee.example.org")
    page.click("#new-invite [type=submit]")
    expect(page.locator("#new-invite .form-error")).to_contain_text("dee.example.org")
    server.answers["eve@example.org"] = "550 5.1.1 No such user"
    page.fill("#new-invite-mail", f"eve@example.org\nYoung, Cy <cy@example.org>\ndee@example.org\n{ADA}")
    page.click("#new-invite [type=submit]")
    expect(page.locator("#invites-mailed-title")).to_have_text("3 Einladungen sind unterwegs")
    expect(page.locator("#invites-mailed-dialog [role=alert]")).to_contain_text(re.compile(f"ada.*{ADA}", re.S))
    expect(page.locator("#invites li").first).to_contain_text("dee@example.org")
    expect(page.locator("#invites li")).to_contain_text(["Gesendet an"] * 2)
    expect(page.locator("#invites li")).to_have_count(2)
    invite = server.take("cy@example.org")
    assert 'lang="de"' in invite.html

    other.context.clear_cookies()
    other.goto("about:blank")
    other.goto(f"{node.url}/#//account")
    other.fill("#login-user", "ada")
    other.press("#to-forgotten", "Enter")
    expect(other.locator("#forgotten-user")).to_have_value("ada")
    other.keyboard.press("Enter")
    other.press("#forgotten-done", "Enter")
    reset = server.take(ADA)
    # Mail scanners open links, and run their scripts.
    for link, form in [(invite.links[0], "#invite-form"), (reset.links[0], "#reset-form")] * 2:
        other.goto(link)
        expect(other.locator(form)).to_be_visible()
    type_in(other, "reset-form", password="a new password", again="a new password")
    expect(other.locator("#to-account")).to_have_text("ada")


@pytest.mark.sampled(group="medium")
def test_form_saves_a_login_by_oauth_and_a_relay_without_tls(
    new_context: NewContext, node: Node, server: MailServer
) -> None:
    page, ada = visit_as(new_context().pages[0], node, "ada", "/#//mail"), device(node, "ada")
    page.uncheck("#mail-server [name=on]")
    expect(page.locator("#mail-server-tenant")).to_be_hidden()
    page.select_option("#mail-server-way", "oauth")
    expect(page.locator("#mail-server-host")).to_have_value("smtp.office365.com")
    type_in(page, "mail-server", host=server.host, sender=ADA, login="chat", tenant=" example.org ")
    expect(page.locator("#mail-server-client")).to_be_focused()
    page.get_by_role("textbox", name="Client secret", exact=True).fill("secret")
    type_in(page, "mail-server", client="app-1")
    expect(page.locator("#mail-server-rate")).to_have_value("30")
    expect(page.locator("#mail-server-secret")).to_be_empty()
    assert ada("GET", "/team/mail").json()["URL"] == f"smtp://chat@{server.host}:587?tenant=example.org&client_id=app-1"

    page.select_option("#mail-server-way", "password")
    page.fill("#mail-server-port", "25")
    expect(page.locator("#mail-server-scheme")).to_have_value("smtp")
    page.select_option("#mail-server-scheme", "none")
    type_in(page, "mail-server", login="chat")
    expect(page.locator("#mail-server .form-error")).to_contain_text("without encryption")
    type_in(page, "mail-server", login="")
    expect(page.locator("#mail-server-status")).to_have_text("The settings were saved.")
    assert ada("GET", "/team/mail").json()["URL"] == f"smtp://{server.host}:25?tls=off"


@pytest.mark.sampled(group="medium")
def test_right_password_by_address_is_not_called_wrong_while_the_name_has_to_wait(
    new_context: NewContext, node: Node
) -> None:
    device(node, "ada")("PUT", "/users/bob/profile", Email=BOB)
    page = new_context().pages[0]
    page.goto(f"{node.url}/#//account")
    for user, password in [*[("bob", "not the password")] * (Config().login_attempts_max + 1), (BOB, PASSWORD)]:
        with page.expect_response("**/login"):
            type_in(page, "login", user=user, password=password)
        expect(page.locator("#login-status")).not_to_have_text("Working…")
    expect(page.locator("#login-status")).to_contain_text("Too many wrong passwords.")


@pytest.mark.sampled(group="medium")
@pytest.mark.parametrize("has_hook", [False, True])
def test_reset_by_mail_takes_enter_in_the_code_says_it_is_saved_and_asks_only_about_what_it_suspended(
    new_context: NewContext, node: Node, server: MailServer, has_hook: bool
) -> None:
    ada = device(node, "ada")
    ada("PUT", "/team/mail", **server.settings() | {"Address": node.url})
    ada("PUT", "/users/ada/profile", Email=ADA)
    ada("PUT", "/me/mail/address", Code=server.take(ADA).code)
    ada("POST", "/users", User="cy", Password=PASSWORD)
    if has_hook:
        ada("POST", "/rooms/general/hooks", Label="Builds")
    page = new_context().pages[0]
    page.goto(f"{node.url}/#//account")
    type_in(page, "login", user=ADA.upper(), password=PASSWORD)
    expect(page.locator("#to-account")).to_have_text("ada")

    secret = ada("POST", "/me/totp", Password=PASSWORD).json()["Secret"]
    code = ada("PUT", "/me/totp", Code=app_code(secret)).json()["RecoveryCodes"][0]
    ada("POST", "/login/forgot", User=ADA)
    (link,) = wait_for("the link", lambda: [link for mail in server.mails for link in mail.links if "/reset/" in link])
    page = new_context().pages[0]
    page.goto(link)
    type_in(page, "reset-form", code=code)
    expect(page.locator("#reset-form-password")).to_be_focused()
    with page.expect_response("**/me/grants*"):
        type_in(page, "reset-form", password="a new password", again="a new password", code=code)
    expect(page.locator("#grants-status" if has_hook else "#snackbar")).to_have_text("Your password was saved.")
    expect(page.locator("dialog[open] li bdi")).to_have_text(['Incoming hook "Builds" in general'] * has_hook)
    if has_hook:
        assert page.locator("#grants-status").bounding_box()["y"] < page.locator("#grants-about").bounding_box()["y"]


@pytest.mark.sampled(group="medium")
@pytest.mark.parametrize("is_closed", [True, False], ids=["closed", "open"])
def test_link_to_a_missed_message_opens_it_after_the_login(
    new_context: NewContext, node: Node, server: MailServer, is_closed: bool
) -> None:
    ada, bob = device(node, "ada"), device(node, "bob")
    ada("PUT", "/team/profile", Closed=is_closed)
    ada("PUT", "/team/mail", **server.settings() | {"Address": node.url})
    bob("POST", "/me/mail/address", Email=BOB, Password=PASSWORD)
    bob("PUT", "/me/mail/address", Code=server.take(BOB).code)
    room = ada("POST", "/direct", Users=["bob"]).json()["Name"]
    id = ada("POST", f"/rooms/{room}", Message="Lunch?").json()["ID"]
    page = new_context(locale="de").pages[0]
    page.goto(link := server.take(BOB).links[0])
    if not is_closed:
        page.locator("#error").get_by_role("link").click()
    log_in_here(page, "bob")
    expect(page.locator(f".message.marked[data-id='{id}']")).to_be_visible()
    expect(page.locator("#error")).to_be_hidden()
    assert page.url == link


@pytest.mark.sampled(group="medium")
def test_single_sign_on_returns_to_the_links_of_mails(
    new_context: NewContext, new_cluster: Callable[..., Cluster], server: MailServer, tmp_path: Path
) -> None:
    (tmp_path / "secret").write_text(SECRET)
    client = ("--oidc-client-id", "chat", "--oidc-client-secret-file", str(tmp_path / "secret"))
    with serving() as provider:
        node = new_cluster(1, "--oidc-issuer", provider.issuer, "--oidc-allow-everybody", *client).start()[1]
        register(node, "ada", Role="admin")
        ada = device(node, "ada")
        ada("PUT", "/team/mail", **server.settings() | {"Address": node.url})
        id = ada("POST", "/rooms/ops", Message="Lunch?").json()["ID"]
        page = new_context().pages[0]

        def admit_bob(route: Route) -> None:
            query = urlencode(provider.authorize(route.request.url, "bob", preferred_username="bob"))
            route.fulfill(status=302, headers={"Location": f"{node.url}/login/oidc/callback?{query}"})

        page.route(f"{provider.issuer}/auth?*", admit_bob)
        page.goto(f"{node.url}/#/ops/{id}")
        page.click("#to-account")
        page.click("#sign-on")
        expect(page.locator("#to-account")).to_have_text("bob")
        assert page.url == f"{node.url}/#/ops/{id}"
        open_page(page, "notifications")
        type_in(page, "mail-address", email=BOB)
        expect(page.locator("#mail-pending")).to_be_visible()
        page.goto("about:blank")
        page.context.clear_cookies()
        page.goto(server.take(BOB).links[0])
        page.click("#sign-on")
        page.click("#confirm-mail-yes")
        expect(page.locator("#confirm-mail-page h2")).to_have_text("Your address is confirmed")
