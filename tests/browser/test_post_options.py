"""The composer's menu and chips, with an option that the test adds as a feature would."""

import pytest
from playwright.sync_api import Page, expect

from tests.browser.looks import PHONE, looks_right, photograph
from tests.browser.messages import Colleague, as_ada, row
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import enter, open_room
from tests.support.nodes.cluster import Node

FEATURE = """;$modules["slots.js"].slots.composerMenu.add(
  { name: "loud", label: "Loud", icon: "bell", applies: ({ room }) => room === "general" });"""
UNSENT = """() => Object.keys(localStorage).filter((key) => key.includes("outbox."))
  .map((key) => JSON.parse(localStorage[key])).map(({ text, loud }) => [text, loud ?? false]).sort()"""


def with_option(page: Page, node: Node) -> Page:
    """Open `general` as Ada, in a page that offers the option "Loud" there."""
    page.route(
        "**/assets/main.*", lambda route: route.fulfill(response=(got := route.fetch()), body=got.text() + FEATURE)
    )
    as_ada(page, node).reload()
    page.wait_for_selector('#state[data-state="live"]', state="attached")
    return page


def refuse_posts(page: Page) -> None:
    """Keep each post in the outbox, as one that has failed."""
    page.route("**/rooms/general", lambda route: route.fulfill(status=400, json={"code": "invalid", "detail": "No."}))


def test_chosen_option_stays_with_its_draft_and_ends_with_the_post(page: Page, node: Node) -> None:
    node.must_post("general", "hello")
    node.must_post("ops", "hello")
    chip = with_option(page, node).get_by_role("button", name="Remove Loud")
    page.fill("#message", "first")
    page.press("#post-menu", "Enter")
    page.get_by_role("menuitemcheckbox", name="Loud", checked=False).press("Enter")
    expect(page.locator("#message")).to_be_focused()
    looks_right(page)
    page.click("#later")
    expect(page.locator("#error")).to_contain_text("A message with “Loud” cannot be sent later.")

    open_room(page, "ops")
    expect(page.locator("#post-menu:not([data-offers~=loud])")).to_be_visible()
    expect(chip).to_have_count(0)
    open_room(page, "general")
    page.reload()
    expect(chip).to_be_visible()
    page.click("#post-menu")
    photograph(page, "post-options")
    page.keyboard.press("Escape")

    refuse_posts(page)
    page.press("#message", "Enter")
    expect(chip).to_have_count(0)
    page.locator("[data-act=rewrite]").click()
    expect(chip).to_be_visible()
    page.press("#message", "Enter")
    enter(page, "second")
    assert page.evaluate(UNSENT) == [["first", True], ["second", False]]


@pytest.mark.sampled(group="medium")
def test_thread_on_a_phone_has_options_of_its_own(new_context: NewContext, node: Node) -> None:
    first = Colleague(node, "Bob").say("hello")
    phone = with_option(new_context(**PHONE).pages[0], node)
    row(phone, first).focus()
    row(phone, first).locator("[data-act=thread]").dispatch_event("click")
    phone.fill("#thread-message", "reply")
    for removes in (True, False):
        phone.click("#thread-post-menu")
        phone.get_by_role("menuitemcheckbox", name="Loud", checked=False).click()
        if removes:
            phone.click("#thread-options [data-option=loud]")
    expect(phone.locator("#options")).to_have_count(0)
    looks_right(phone)
    photograph(phone, "post-options-phone")
    refuse_posts(phone)
    phone.click("#thread-send")
    assert phone.evaluate(UNSENT) == [["reply", True]]
