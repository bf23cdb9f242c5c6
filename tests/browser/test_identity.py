"""Two-step login, external people and the audit log in the page. Passkeys are Chromium's virtual authenticator's."""

import csv
import re
from datetime import date, timedelta

import pytest
from playwright.sync_api import expect

from raftchat.client import SyncClient
from tests.browser.failing_hosts import chromium_page
from tests.browser.looks import PHONE, looks_right
from tests.support.browser.page import enter, log_in, open_main_menu, open_page, open_room, room_link, visit_as
from tests.support.nodes.internet import DOMAIN, Internet, needs_internet
from tests.support.nodes.people import PASSWORD, ask, asked, register, token_of
from tests.support.stand_ins.authenticator import app_code, wrong_code

AUTHENTICATOR = {"protocol": "ctap2", "transport": "internal"} | dict.fromkeys(
    ("hasResidentKey", "hasUserVerification", "isUserVerified", "automaticPresenceSimulation"), True
)


def add_authenticator(page):
    """Returns a function that sends it a command."""
    session = page.context.new_cdp_session(page)
    session.send("WebAuthn.enable")
    added = session.send("WebAuthn.addVirtualAuthenticator", {"options": AUTHENTICATOR})
    return lambda command, **more: session.send(f"WebAuthn.{command}", added | more)


def by_name(node, host="localhost"):
    return node.url.replace("127.0.0.1", host)


def submit_login(page, url, user):
    page.goto(f"{url}/#//account")
    page.locator("#login").get_by_label("Name").fill(user)
    page.locator("#login").get_by_label("Password").fill(PASSWORD)
    page.keyboard.press("Enter")


def is_in(page, user):
    expect(page.locator("#to-account")).to_have_text(user)
    page.wait_for_selector('#state[data-state="live"]')


def confirm(page, button):
    page.locator(button).click()
    page.get_by_label("Your password").fill(PASSWORD)
    page.keyboard.press("Enter")


def keep_codes(page):
    codes = page.locator("#recovery-codes li")
    expect(codes).to_have_count(10)
    looks_right(page)
    kept = codes.all_inner_texts()
    page.get_by_role("button", name="I have saved them").click()
    return kept


def closed_team(node):
    register(node, "ada", Role="admin")
    ask(node, token := token_of(node, "ada"), "PUT", "/team/profile", {"Closed": True})
    register(node, "bob", token=token)
    return token


@pytest.mark.sampled(group="long")
def test_a_passkey_from_one_node_logs_in_at_another_until_it_is_removed(three_nodes, new_context):
    first, second = by_name(three_nodes[1]), by_name(three_nodes[2])
    ada, page = closed_team(three_nodes[1]), new_context().pages[0]
    add_authenticator(page)
    submit_login(page, first, "bob")
    is_in(page, "bob")
    open_page(page, "two-step")
    confirm(page, "#add-passkey")
    codes = keep_codes(page)
    expect(page.locator("#passkeys li")).to_contain_text("For localhost")
    looks_right(page)

    page.context.clear_cookies()
    submit_login(page, second, "bob")
    expect(page.get_by_label("Code")).to_be_focused()
    page.get_by_role("button", name="Log in with a passkey").click()
    is_in(page, "bob")

    page.context.clear_cookies()
    page.goto(ask(three_nodes[3], ada, "POST", "/users/bob/reset-link", {"Address": by_name(three_nodes[3])})["URL"])
    for label in ("New password", "Repeat password"):
        page.locator("#reset-form").get_by_label(label).fill(PASSWORD)
    page.keyboard.press("Enter")
    is_in(page, "bob")

    open_page(page, "two-step")
    confirm(page, "#passkeys button")
    expect(page.locator("#two-step-state")).to_have_text("Two-step login is off")
    page.context.clear_cookies()
    page.goto(f"{first}/#//account")
    page.get_by_role("button", name="Log in with a passkey").click()
    expect(page.locator("#passkey-login-status")).to_contain_text("Perhaps it was removed")
    assert len(set(codes)) == 10


@pytest.mark.sampled(group="medium")
def test_after_a_reset_the_owner_gets_in_by_password_and_passkey_and_sorts_out_the_hooks(node, new_context):
    ada, page = closed_team(node), new_context().pages[0]
    add_authenticator(page)
    submit_login(page, by_name(node), "bob")
    is_in(page, "bob")
    for label in ("Builds", "Spy"):
        ask(node, token_of(node, "bob"), "POST", "/rooms/general/hooks", {"Label": label})
    open_page(page, "two-step")
    confirm(page, "#add-passkey")
    keep_codes(page)
    with SyncClient(node.url, token=ada) as admin:
        admin.set_password("bob", PASSWORD)

    page.goto(f"{by_name(node)}/#//account")
    page.get_by_role("button", name="Log in with a passkey").click()
    expect(page.locator("#passkey-login-status")).to_contain_text("new password first")
    submit_login(page, by_name(node), "bob")
    expect(page.get_by_label("Code")).to_be_focused()
    page.get_by_role("button", name="Log in with a passkey").click()
    expect(page.locator("#grants-suspended li")).to_have_count(2)
    page.set_viewport_size(PHONE["viewport"])
    looks_right(page)
    page.get_by_role("button", name='Confirm Incoming hook "Builds"').click()
    expect(page.locator("#grants-list li")).to_have_count(1)
    page.get_by_role("button", name='Revoke Incoming hook "Spy"').click()
    page.click("#confirm-yes")
    expect(page.locator("#grants-suspended")).to_have_count(0)
    assert [(each["Label"], each["Status"]) for each in ask(node, ada, "GET", "/rooms/general/hooks")] == [
        ("Builds", "active")
    ]


@needs_internet
@pytest.mark.deep
@pytest.mark.timeout(300)
def test_under_a_domain_a_passkey_from_one_nodes_name_works_at_all_names(playwright, tmp_path):
    with Internet() as net, chromium_page(net.three(), tmp_path, playwright) as page:
        first, *others = (each.name for each in net.machines)
        authenticator = add_authenticator(page)
        submit_login(page, f"https://{first}", "ada")
        is_in(page, "ada")
        open_page(page, "two-step")
        confirm(page, "#add-passkey")
        keep_codes(page)
        expect(page.locator("#passkeys li")).to_contain_text(f"For {DOMAIN}")
        (passkey,) = authenticator("getCredentials")["credentials"]
        for name in (*others, DOMAIN):
            # Without cookies, because a page hands its login to the other names.
            other = page.context.browser.new_page()
            add_authenticator(other)("addCredential", credential=passkey)
            other.goto(f"https://{name}/#//account")
            other.get_by_role("button", name="Log in with a passkey").click()
            is_in(other, "ada")


@pytest.mark.sampled(group="long")
def test_the_rule_leads_an_open_page_through_the_setup_and_back(node, new_context):
    closed_team(node)
    ada, bob = new_context().pages[0], new_context(viewport=PHONE["viewport"]).pages[0]
    log_in(bob, node, "bob")
    enter(bob, "before")
    log_in(ada, node, "ada")
    secrets = {}
    for page in (ada, bob):
        if page is ada:
            open_page(ada, "two-step")
        expect(page.locator("#passkeys-why")).to_contain_text("opened by an IP address")
        looks_right(page)
        confirm(page, "#add-app")
        secrets[page] = page.locator("#totp-secret-value").input_value()
        page.get_by_label("The app’s code").fill(app_code(secrets[page]))
        page.keyboard.press("Enter")
        keep_codes(page)
        if page is ada:
            open_page(ada, "login-rules")
            ada.get_by_label("Everybody who has a password").check()
            ada.locator("#login-rules-page").get_by_role("button", name="Apply").click()
            expect(ada.locator("#factor-missing")).to_have_text("bob")
            expect(bob.locator("#two-step-state")).to_have_text("Set up two-step login to continue")
            bob.reload()
    enter(bob, "after")
    expect(bob.locator("#log .message[data-id] .text")).to_have_text(["before", "after"])

    bob.context.clear_cookies()
    bob.goto("about:blank")
    submit_login(bob, node.url, "bob")
    for code, outcome in (wrong_code(secrets[bob]), "This code is wrong"), (app_code(secrets[bob], 1), None):
        bob.get_by_label("Code").fill(code)
        bob.keyboard.press("Enter")
        if outcome:
            expect(bob.locator("#login-code-note")).to_contain_text(outcome)
            expect(bob.locator("#passkey-login-why")).to_contain_text("IP address")
    bob.wait_for_selector('#state[data-state="live"]')

    open_page(ada, "users")
    ada.get_by_role("button", name="Actions for bob").click()
    ada.get_by_role("menuitem", name="Remove two-step login").click()
    ada.locator("#confirm-yes").click()
    expect(bob.locator("#account-status")).to_contain_text("Your login has ended")
    submit_login(bob, node.url, "bob")
    expect(bob.locator("#two-step-state")).to_have_text("Set up two-step login to continue")


@pytest.mark.sampled(group="medium")
def test_the_rule_does_not_move_a_page_to_another_node(new_cluster, new_context):
    cluster = new_cluster(3)
    for node in cluster:
        node.command = [*node.command, "--public-urls", ",".join(each.url for each in cluster)]
    cluster.start()
    token, page, asked_for = closed_team(cluster[1]), new_context().pages[0], []
    log_in(page, cluster[1], "bob")
    secret = ask(cluster[1], token, "POST", "/me/totp", {"Password": PASSWORD})["Secret"]
    ask(cluster[1], token, "PUT", "/me/totp", {"Code": app_code(secret)})
    page.on("request", lambda request: asked_for.append(request.url))
    ask(cluster[1], token, "PUT", "/team/factors", {"Required": "everybody"})
    expect(page.locator("#two-step-state")).to_have_text("Set up two-step login to continue")
    assert [url for url in asked_for if url.endswith("/me/factors")] == [f"{cluster[1].url}/me/factors"]


@pytest.mark.sampled(group="short")
def test_on_plain_http_the_page_says_why_there_are_no_passkeys(node, new_context):
    closed_team(node)
    page = new_context(arguments=["--host-resolver-rules=MAP chat.test 127.0.0.1", "--no-proxy-server"]).pages[0]
    submit_login(page, by_name(node, "chat.test"), "bob")
    is_in(page, "bob")
    open_page(page, "two-step")
    expect(page.locator("#passkeys-why")).to_contain_text("opened by plain HTTP")
    expect(page.locator("#add-passkey")).to_have_count(0)


@pytest.mark.sampled(group="long")
def test_an_external_person_is_invited_tagged_and_kept_to_her_rooms(node, new_context):
    token = closed_team(node)
    for room in ("general", "launch", "design"):
        ask(node, token, "PUT", f"/rooms/{room}", {"Create": True})
        ask(node, token, "POST", f"/rooms/{room}", {"Message": f"in {room}"})
    ada, eve, bob = (new_context().pages[0] for _ in range(3))
    visit_as(ada, node, "ada")
    visit_as(bob, node, "bob")
    open_main_menu(ada)
    ada.locator("#to-invite").click()
    ada.locator("#to-invite-external").click()
    ada.get_by_label("Last day").fill(str(last_day := date.today() + timedelta(days=30)))
    ada.locator("#external-dialog").get_by_label("launch").check()
    looks_right(ada)
    ada.locator("#external-dialog").get_by_role("button", name="Create link").click()
    eve.goto(ada.locator("#invite-value").input_value())
    ada.click("#invite-link-close")
    expect(eve.locator("#invite-page")).to_contain_text("invited you to some of the team's rooms, until")
    for label, value in ("Your name", "eve"), ("Password", PASSWORD), ("Repeat password", PASSWORD):
        eve.locator("#invite-form").get_by_label(label, exact=True).fill(value)
    eve.keyboard.press("Enter")
    is_in(eve, "eve")
    enter(eve, "hello from outside")
    expect(eve.locator("#rooms a")).to_have_text([re.compile("launch")])
    expect(eve.locator("#to-create")).to_be_hidden()  # Rocket.Chat#10791
    open_room(bob, "launch")
    expect(bob.locator("#room-external")).to_be_visible()
    expect(bob.locator("#log .message", has_text="hello from outside").locator(".external-tag")).to_be_visible()
    looks_right(bob)

    open_page(ada, "users")
    ada.get_by_role("button", name="Actions for eve").click()
    ada.get_by_role("menuitem", name="Rooms and last day").click()
    expect(ada.get_by_label("Last day")).to_have_value(str(last_day))
    ada.locator("#external-dialog").get_by_label("launch").uncheck()
    ada.locator("#external-dialog").get_by_label("design").check()
    ada.locator("#external-dialog").get_by_role("button", name="Save").click()
    expect(eve.locator("#rooms a")).to_have_text([re.compile("design")])
    expect(eve.locator("#log .message[data-id]")).to_have_count(0)
    expect(bob.locator("#room-external")).to_have_count(0)
    eve.goto(f"{node.url}/#/general")
    expect(eve.locator("#title")).to_have_text("design")
    eve.goto(f"{node.url}/#/launch")
    expect(eve.get_by_text("This is not one of your rooms")).to_be_visible()
    for control in ("#message", "#to-settings", "#to-pins", "#to-files"):
        expect(eve.locator(control)).to_be_hidden()
    expect(room_link(eve, "launch")).to_have_count(0)

    asked(node, "PUT", "/users/bob/role", token, {"Role": "external"}).raise_for_status()
    expect(room_link(bob, "design")).to_have_count(0)
    expect(bob.locator("#log")).not_to_contain_text("in launch")
    expect(bob.get_by_text("You are not in any room yet")).to_be_visible()


@pytest.mark.sampled(group="medium")
def test_the_audit_log_is_filtered_paged_and_downloaded(new_cluster, new_context):
    node = new_cluster(1).start()[1]  # The shared node has the records of other tests.
    token = closed_team(node)
    for number in range(105):
        ask(node, token, "PUT", "/team/profile", {"Name": f"Team {number}"})
    page = visit_as(new_context().pages[0], node, "ada")
    open_page(page, "audit")
    records = page.locator("#audit li")
    expect(records).to_have_count(100)
    page.locator("#audit-more").click()
    expect(records).to_have_count(108)
    page.get_by_label("By the account").fill("ada")
    page.get_by_label("Find a name").fill("team 10")
    expect(records).to_have_count(6)
    expect(records.first).to_contain_text("ada named the team Team 104.")
    expect(records.first.locator("dl > div > *")).to_have_text(["Name", "Team 104"])
    with page.expect_download() as download:
        page.locator("#audit-download").click()
    rows = list(csv.DictReader(download.value.path().read_text("utf-8-sig").splitlines()))
    assert [row["Of"] for row in rows] == ["Team 10", *(f"Team {number}" for number in range(100, 105))]
    page.get_by_label("To", exact=True).fill("2020-01-01")
    expect(page.locator("#audit-page")).to_contain_text("No record matches.")
