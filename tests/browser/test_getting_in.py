"""From a new cluster to a team, with no command line: by plain HTTP under a name that is not the node's own."""

from __future__ import annotations

from collections.abc import Callable

from playwright.sync_api import expect

from tests.browser.looks import PHONE, looks_right
from tests.browser.signing_up import ELSEWHERE, sign_up
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import enter, open_page, open_settings
from tests.support.nodes.cluster import Cluster
from tests.support.nodes.people import asked, setup_link, token_of


def test_an_administrator_and_a_colleague_get_in(new_context: NewContext, new_cluster: Callable[..., Cluster]) -> None:
    node = new_cluster(1, "--auth", "required").start()[1]
    setup = setup_link(node).replace("127.0.0.1", "chat.test")
    ada = new_context(arguments=ELSEWHERE, viewport={"width": 1440, "height": 900}).pages[0]
    ada.goto(setup)
    assert not ada.evaluate("isSecureContext")
    expect(ada.get_by_label("Team name")).to_be_focused()
    ada.keyboard.type("Acme")
    looks_right(ada)
    sign_up(ada, "setup", "Ada")
    expect(ada.get_by_role("img", name="QR code")).to_be_visible()
    looks_right(ada)
    first = ada.input_value("#invite-value")
    ada.click("#invite-link-close")
    expect(ada.locator("#empty h2")).to_have_text("Welcome to Acme")
    open_settings(ada)
    ada.get_by_role("button", name="Add a topic").click()
    ada.keyboard.type("For everybody\n")
    expect(ada.locator("#settings-topic-why")).to_have_text("For everybody")
    ada.click("#settings-close")
    enter(ada, "Welcome")
    expect(ada).to_have_title("general · Acme")

    for room in ("news", "ops"):
        asked(node, "PUT", f"/rooms/{room}", token_of(node, "Ada"), {"Create": True}).raise_for_status()
    asked(node, "PUT", "/rooms/board", token_of(node, "Ada"), {"Private": True}).raise_for_status()
    open_page(ada, "team")
    defaults = ada.locator("#default-rooms")
    expect(defaults.get_by_label("general")).to_be_checked()
    defaults.get_by_label("news").check()
    defaults.get_by_role("button", name="Apply").click()
    expect(defaults).to_contain_text("Saved.")
    expect(ada.locator("#switch-KeepOnDevices")).to_be_checked()
    ada.uncheck("#switch-KeepOnDevices")
    expect(ada.locator("#switch-KeepOnDevices-status")).to_contain_text("Saved.")
    expect(ada.locator("#switch-KeepOnDevices")).not_to_be_checked()
    assert node.get("/team/profile").json()["KeepOnDevices"] is False
    ada.get_by_role("button", name="Revoke").click()
    ada.click("#confirm-yes")
    expect(ada.locator("#invites li")).to_have_count(0)
    ada.get_by_role("button", name="Invite people").click()
    uses, private = ada.get_by_label("Number of people"), ada.locator("#new-invite").get_by_label("board")
    expect(uses).to_have_value("0")
    private.check()
    expect(uses).to_have_value("1")
    expect(uses.get_by_role("option", name="No limit")).to_be_disabled()
    private.uncheck()
    expect(uses.get_by_role("option", name="No limit")).to_be_enabled()
    ada.get_by_role("button", name="Create link").click()
    single = ada.input_value("#invite-value")
    ada.keyboard.press("Escape")
    expect(ada.locator("#invites li")).to_contain_text(["0 of 1 joined"])
    looks_right(ada)

    bob, late = (new_context(arguments=ELSEWHERE, **PHONE).pages[0] for _ in range(2))
    for page in (bob, late):
        page.goto(single)
        expect(page.locator("#invite-page")).to_contain_text("Join AcmeAda invited you")
    sign_up(bob, "invite", "ada")
    expect(bob.locator("#invite-form-user-note")).to_contain_text("is taken")
    looks_right(bob)
    sign_up(bob, "invite", "Bob")
    expect(bob.locator(".message .text")).to_have_text(["Welcome"])
    expect(bob.locator("#rooms [data-room] .name")).to_have_text(["general", "news"])
    sign_up(late, "invite", "Carol")
    expect(late.get_by_role("alert")).to_contain_text("used up")

    token, wish = token_of(node, "Ada"), {"Address": setup.partition("#")[0]}
    # People come back by the link that they were sent.
    bob.goto(asked(node, "POST", "/invites", token, wish).json()["URL"])
    expect(bob.locator("#invite-page")).to_contain_text("You are logged in as Bob")
    expect(bob.locator("#invite-form")).to_be_hidden()
    looks_right(bob)
    bob.get_by_role("button", name="Create another account").click()
    expect(bob.locator("#invite-form")).to_be_visible()
    bob.get_by_role("link", name="Continue as Bob").click()
    expect(bob.locator(".message .text")).to_have_text(["Welcome"])

    expired = asked(node, "POST", "/invites", token, wish | {"ExpiresIn": "1ms"}).json()["URL"]
    for link, why in ((first, "revoked"), (single, "used up"), (expired, "expired"), (setup, "has an administrator")):
        late.goto(link)
        expect(late.get_by_role("alert")).to_contain_text(why)
