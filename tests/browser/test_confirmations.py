"""Asking for confirmation, confirming, and reminding the missing in the web client."""

import pytest
from playwright.sync_api import expect

from tests.browser.looks import PHONE, looks_right
from tests.browser.messages import Colleague, as_ada, choose, row
from tests.support.nodes.people import ask, token_of
from tests.support.waiting import wait_for


def test_writer_sees_who_is_missing_as_it_changes_and_reminds_them_once(page, node):
    bob, _ = Colleague(node, "Bob"), Colleague(node, "Cy")
    bob.say("hello")
    as_ada(page, node).click("#post-menu")
    page.get_by_role("menuitemcheckbox", name="Ask to confirm").click()
    expect(page.locator(".confirm-hint")).to_contain_text("cannot be edited")
    page.fill("#message", "Lock the door")
    page.keyboard.press("Enter")
    page.get_by_role("button", name="2 missing").press("Enter")
    names = page.locator("#missing-dialog li")
    expect(names).to_have_text(["Bob", "Cy"])
    confirmation = f"/messages/{node.history('general')[-1]['ID']}/reactions/✅"
    bob.do("PUT", confirmation)
    expect(names).to_have_text(["Cy"])
    looks_right(page)
    page.get_by_role("button", name="Remind them").dblclick()
    expect(page.locator("#missing-note")).to_contain_text("They were reminded at")
    expect(page.locator("#missing-dialog .bad")).to_have_count(0)
    cy = token_of(node, "Cy")
    assert len(wait_for("Cy is reminded", lambda: ask(node, cy, "GET", "/me/inbox?personal=true"))) == 1
    page.keyboard.press("Escape")
    bob.do("DELETE", confirmation)
    expect(page.locator("#log .confirmation > *")).to_have_text(["0 confirmations", "2 missing"])


@pytest.mark.sampled(group="short")
def test_reader_confirms_with_one_button_and_a_second_click_takes_nothing_back(page, node):
    id = Colleague(node, "Bob").say("Lock the door", Confirm=True)
    page.set_viewport_size(PHONE["viewport"])
    message = row(as_ada(page, node), id)
    message.get_by_role("button", name="Confirm", exact=True).press("Enter")
    expect(message.locator(".confirmation > *")).to_have_text(["You confirmed", "1 confirmation"])
    page.keyboard.press("Enter")
    expect(message.locator(".reaction")).to_have_count(0)
    looks_right(page)
    assert node.history("general")[-1]["Reactions"][0]["Users"] == ["Ada"]
    choose(message, "Take back confirmation")
    expect(message.locator(".confirmation > *")).to_have_text(["Confirm", "0 confirmations"])
