"""A room's note in the web client: beginning it, ticking its boxes, finding it, and editing it together."""

from __future__ import annotations

import pytest
from playwright.sync_api import Page, expect

from tests.browser.looks import looks_right
from tests.browser.messages import Colleague, as_ada
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import visit_as
from tests.support.nodes.cluster import Cluster, Node


def test_note_is_begun_among_the_pins_ticked_live_and_found(page: Page, node: Node) -> None:
    bob = Colleague(node, "Bob")
    bob.say("hello")
    as_ada(page, node).click("#to-pins")
    expect(page.locator("#to-note")).to_be_hidden()
    page.get_by_role("button", name="Add a room note").press("Enter")
    page.keyboard.type("<b>Outage</b>\n- [ ] Restart\n- [ ] Inform")
    looks_right(page)
    page.keyboard.press("Control+Enter")
    expect(page.locator("#note-byline")).to_contain_text("Last changed by Ada")
    expect(page.locator("#room-note .text > p")).to_have_text("<b>Outage</b>")
    base = bob.do("GET", "/note").json()["Text"]
    restart = page.get_by_role("checkbox", name="Restart")
    with page.expect_response(lambda response: response.request.method == "PUT" and response.url.endswith("/note")):
        restart.press("Space")
    bob.do("PUT", "/note", Text=base.replace("[ ] Inform", "[x] Inform"), Base=base)
    expect(page.get_by_role("checkbox", checked=True)).to_have_count(2)
    expect(page.locator("#note-byline")).to_contain_text("Last changed by Bob")
    expect(restart).to_be_focused()
    looks_right(page)

    page.click("#to-note")
    expect(page.locator("#beside")).to_have_count(0)
    page.goto(f"{node.url}/#//search")
    page.fill("#search-text", "outage")
    expect(result := page.locator("#search-results .result")).to_contain_text("Room note")
    looks_right(page)
    result.click()
    page.click("#note-edit")
    page.fill("#note-text", "")
    page.click("#note-save")
    expect(page.locator("#to-note")).to_be_hidden()
    expect(page.locator("#note-byline")).to_contain_text("Note removed by Ada")
    page.get_by_role("button", name="Undo").click()
    expect(page.get_by_role("checkbox", checked=True)).to_have_count(2)


@pytest.mark.sampled(group="short")
def test_undo_takes_back_a_text_that_was_typed_over_the_note_and_keeps_later_lines(page: Page, node: Node) -> None:
    bob = Colleague(node, "Bob")
    bob.say("hello")
    bob.do("PUT", "/note", Text="Status: open\nOwner: Bob", Base="")
    as_ada(page, node).click("#to-note")
    page.click("#note-edit")
    page.fill("#note-text", "oops")
    page.click("#note-save")
    expect(page.locator("#note-byline")).to_contain_text("Last changed by Ada")
    bob.do("PUT", "/note", Text="oops\nCause: the disk", Base="oops")
    page.get_by_role("button", name="Undo").click()
    expect(page.locator("#room-note .text")).to_have_text("Status: open\nOwner: Bob\nCause: the disk")


@pytest.mark.sampled(group="long")
def test_two_people_edit_on_different_nodes_through_a_failover_and_lose_nothing(
    new_context: NewContext, three_nodes: Cluster
) -> None:
    leader, followers = three_nodes.leader(), three_nodes.followers()
    colleague = Colleague(followers[0], "Ada")
    Colleague(followers[1], "Bob").say("hello")
    colleague.do("PUT", "/note", Text="Status: open\nOwner: nobody\nCause: unknown", Base="")
    ada, bob = (
        visit_as(new_context().pages[0], node, name) for node, name in zip(followers, ("Ada", "Bob"), strict=True)
    )

    def write(page: Page, text: str) -> None:
        page.click("#note-edit")
        page.fill("#note-text", text)

    for page in (ada, bob):
        page.click("#to-note")
    write(ada, "Status: found\nOwner: nobody\nCause: unknown\nAda's line")
    write(bob, "Status: open\nOwner: Bob\nCause: unknown\nBob's line")
    for page in (ada, bob):
        page.click("#note-save")
    for page in (ada, bob):
        for part in ("Status: found\nOwner: Bob\nCause: unknown", "Ada's line", "Bob's line"):
            expect(page.locator("#room-note .text")).to_contain_text(part)

    merged = colleague.do("GET", "/note").json()["Text"]
    write(ada, merged.replace("unknown", "the disk").replace("found", "mended"))
    write(bob, draft := merged.replace("unknown", "the network"))
    ada.click("#note-save")
    expect(bob.locator("#note-hint")).to_contain_text("Ada has changed the note meanwhile")
    leader.kill()
    three_nodes.leader()
    bob.reload()
    expect(bob.locator("#note-text")).to_have_value(draft)
    bob.click("#note-save")
    expect(bob.locator("#note-conflict-title")).to_contain_text("Ada has changed the note")
    expect(bob.locator("#note-conflict dd")).to_have_text(["Cause: the disk", "Cause: the network"])
    expect(bob.locator("#note-text")).to_have_value(draft)
    looks_right(bob)
    bob.get_by_role("button", name="Keep both").click()
    for page in (ada, bob):
        expect(page.locator("#room-note .text")).to_contain_text(
            "Status: mended\nOwner: Bob\nCause: the disk\nCause: the network"
        )
