"""A room's titles as its addresses in the page, and merging it into another."""

from __future__ import annotations

from playwright.sync_api import Page, expect

from tests.browser.dialogs import agree, settings
from tests.browser.looks import looks_right
from tests.browser.messages import Colleague, as_ada
from tests.support.browser.page import room_link
from tests.support.nodes.cluster import Node


def test_page_reaches_a_room_by_its_titles_until_they_are_freed(page: Page, node: Node) -> None:
    def put(path: str, **body: object) -> None:
        expect(page.request.put(f"{node.url}/rooms/{path}", data=body, headers={"Origin": node.url})).to_be_ok()

    Colleague(node, "Bob").say("Plans are in #project-apollo")
    as_ada(page, node)
    for room in ("tmp", "board"):
        put(room, Private=True)
    put("tmp/members/Bob", Role="member")
    node_post = page.request.post(f"{node.url}/rooms/tmp", data={"Message": "first"}, headers={"Origin": node.url})
    put("tmp/settings", Title="Project Apollo")
    page.locator("#log .room-link").click()
    expect(page).to_have_url(f"{node.url}/#/Project-Apollo")
    put("tmp/settings", Title="Sales / EMEA")
    expect(page).to_have_url(f"{node.url}/#/Sales-EMEA")

    page.goto("about:blank")
    page.goto(f"{node.url}/#/project%20apollo/{(id := node_post.json()['ID'])}")
    expect(page).to_have_url(f"{node.url}/#/Sales-EMEA/{id}")
    expect(page.locator(f'#log [data-id="{id}"]')).to_contain_text("first")
    expect(room_link(page, "project apollo")).to_have_count(0)
    page.reload()

    dialog = settings(page)
    looks_right(page)
    dialog.get_by_role("button", name="Free title: Project Apollo").click()
    agree(page)
    expect(dialog.locator("#settings-former")).to_have_count(0)

    dialog.locator("#settings-merge").click()
    page.get_by_label("Merge into").select_option("board")
    expect(page.locator("#merge-plan")).to_contain_text("1 person who cannot read that room now")
    looks_right(page)
    page.get_by_role("button", name="Merge and show to 1 person").click()
    expect(page).to_have_url(f"{node.url}/#/board")
    expect(page.get_by_role("dialog")).to_have_count(0)

    page.goto(f"{node.url}/#//search")
    page.fill("#search-text", "in:nowhere first")
    expect(page.locator("#search-page")).to_contain_text("No room is called")
