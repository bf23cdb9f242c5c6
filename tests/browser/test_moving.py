"""Moving a thread in the page: the dialog, another tab that has it open, and its old links."""

from __future__ import annotations

import re

from playwright.sync_api import expect

from tests.browser.looks import PHONE, looks_right, photograph
from tests.browser.messages import Colleague, as_ada, choose, row
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import visit_as
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import device


def test_open_tabs_drafts_and_old_links_follow_a_moved_thread(new_context: NewContext, node: Node) -> None:
    ben = Colleague(node, "Ben")
    ben.say("Who has the key to the cellar?")
    page = as_ada(new_context().pages[0], node)
    ada = device(node, "Ada")
    device(node, "Ben")("POST", "/rooms/support", Message="Ask here.")
    root = ada("POST", "/rooms/general", Message="The printer is on fire").json()["ID"]
    reply = ben.say("Again?", ReplyTo=root, ThreadOnly=True)
    stray = ada("POST", "/rooms/general", Message="It is out").json()["ID"]
    ben.say(f"See {node.url}/#/general/{root}")
    other = visit_as(new_context().pages[0], node, "Ben")
    choose(row(other, root), "Reply in thread")
    other.locator("#thread-message").fill("half a thought")

    choose(row(page, root), "Move…")
    dialog = page.get_by_role("dialog", name="Move thread")
    dialog.get_by_role("searchbox").fill("Support")
    expect(dialog.get_by_role("radio", name="support")).to_be_checked()
    looks_right(page)
    photograph(page, "move-dialog")
    page.keyboard.press("Enter")
    expect(page.locator("#snackbar")).to_contain_text("Moved to #support.")
    expect(row(page, root)).to_have_count(0)
    expect(page.locator("#log .linked")).to_contain_text(re.compile("in #support.*The printer is on fire", re.DOTALL))
    photograph(page, "move-left-behind")

    expect(other).to_have_url(re.compile("#/support$"))
    expect(other.locator("#thread-log .message .body")).to_have_text(["The printer is on fire", "Again?"])
    expect(other.locator("#thread-message")).to_have_value("half a thought")
    expect(other.locator("#log .message").last).to_contain_text("The printer is on fire")
    expect(other.locator("#log .divider")).to_have_count(0)
    looks_right(other)
    photograph(other, "move-followed")

    page.goto(f"{node.url}/#/general/{reply}")
    expect(page.locator("#thread-log .marked")).to_contain_text("Again?")
    page.go_back()
    expect(page).to_have_url(re.compile("#/general$"))

    choose(row(page, stray), "Move…")
    page.get_by_role("dialog").get_by_role("searchbox").fill(f"{node.url}/#/general/{root}")
    page.keyboard.press("Enter")
    page.get_by_role("button", name="Show", exact=True).click()
    expect(page.locator("#thread-log .message .body")).to_contain_text(
        ["The printer is on fire", "Again?", "It is out"]
    )


def test_a_move_out_of_a_private_room_asks_first_on_a_phone(new_context: NewContext, node: Node) -> None:
    Colleague(node, "Ben").say("Hello")
    page, ada = as_ada(new_context(**PHONE).pages[0], node), device(node, "Ada")
    ada("PUT", "/rooms/board", Private=True)
    ada("POST", "/rooms/board", Message="Should we all get a day off after the release, or only the testers?")
    id = ada("POST", "/rooms/board", Message="Everybody").json()["ID"]
    page.goto(f"{node.url}/#/board")
    choose(row(page, id), "Move…")
    page.get_by_role("radio", name="general").check()
    page.get_by_role("button", name="Move", exact=True).click()
    expect(page.get_by_role("alert").filter(has_text="1 person who cannot read this now")).to_be_visible()
    looks_right(page)
    photograph(page, "move-asks")
    page.get_by_role("radio", name="general").press("Enter")  # a second Enter is no answer
    expect(page.get_by_role("button", name="Move anyway")).to_have_attribute("aria-disabled", "false")
    page.get_by_role("button", name="Move anyway").click()
    page.get_by_role("button", name="Show", exact=True).click()
    expect(page.locator("#log .marked")).to_contain_text(re.compile("moved.*Everybody", re.DOTALL))
