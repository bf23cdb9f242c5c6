"""Setup closes the team unless told otherwise; the team's page opens and closes it; guests are marked."""

from __future__ import annotations

import pytest
from playwright.sync_api import Page, expect

from tests.browser.looks import PHONE, looks_right
from tests.browser.signing_up import sign_up
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import enter, open_page, visit
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import setup_link

QUESTION = "Only invited people?"


def apply(page: Page, *, closed: bool) -> None:
    page.get_by_label(QUESTION).set_checked(closed)
    page.locator("#team-access").get_by_role("button", name="Apply").click()
    expect(page.locator("#team-access-status")).to_contain_text("is closed" if closed else "is open")
    expect(page.get_by_label(QUESTION)).to_be_checked(checked=closed)


def is_asked_to_log_in(page: Page) -> None:
    expect(page.locator("#account-status")).to_have_text("Log in to read and write messages.")
    expect(page.locator("#account-switch")).to_be_hidden()
    expect(page.locator(".message:visible")).to_have_count(0)


@pytest.mark.sampled(group="long")
def test_a_stranger_is_kept_out_or_marked(new_context: NewContext, node: Node) -> None:
    stranger = visit(new_context(**PHONE).pages[0], node)
    ada = new_context(viewport={"width": 1440, "height": 900}).pages[0]
    ada.goto(setup_link(node))
    expect(ada.get_by_label(QUESTION)).to_be_checked()
    ada.get_by_label("Team name").fill("Acme")
    sign_up(ada, "setup", "Ada")
    expect(ada.get_by_text("This link works only on this computer")).to_contain_text("--host 0.0.0.0")
    ada.click("#invite-link-close")
    enter(ada, "Our plans")
    expect(ada.locator(".message[data-id] .text")).to_have_text(["Our plans"])
    is_asked_to_log_in(stranger)

    open_page(ada, "team")
    apply(ada, closed=False)
    looks_right(ada)
    stranger.goto("about:blank")
    visit(stranger, node)
    enter(stranger, "Wire the money", "Ada (CEO)" + " of everything" * 10)
    stranger.get_by_role("button", name="Send").click()
    expect(stranger.locator(".guest-tag")).to_be_in_viewport(ratio=1)
    looks_right(stranger)

    apply(ada, closed=True)
    is_asked_to_log_in(stranger)
    ada.go_back()
    expect(ada.locator(".message:has(.guest-tag) .text")).to_have_text(["Wire the money"])


@pytest.mark.sampled(group="short")
def test_setup_can_leave_the_team_open(new_context: NewContext, node: Node) -> None:
    ada = new_context(**PHONE).pages[0]
    ada.goto(setup_link(node))
    ada.get_by_label(QUESTION).uncheck()
    ada.get_by_label("Team name").fill("Acme")
    looks_right(ada)
    sign_up(ada, "setup", "Ada")
    expect(ada.get_by_text("This link works only on this computer.")).to_be_visible()
    expect(ada.get_by_role("img", name="QR code")).to_have_count(0)
    assert node.get("/team/profile").json() == {"Name": "Acme", "Logo": None, "Closed": False, "KeepOnDevices": True}
