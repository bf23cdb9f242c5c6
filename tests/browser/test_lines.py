"""The lines of a private room in the web client, and the bar that tells of a way into one's account."""

from __future__ import annotations

from playwright.sync_api import expect

from tests.browser.looks import looks_right, photograph
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import visit_as
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import device, register


def test_page_shows_membership_lines_and_warns_the_owner_of_an_administrator(
    new_context: NewContext, node: Node
) -> None:
    register(node, "ada", Role="admin")
    people = ("bob", "cat", "dan", "eve", "fay", "gus", "hal")
    for name in people:
        register(node, name)
    ada, bob = device(node, "ada"), device(node, "bob")
    bob("PUT", "/rooms/den", Private=True)
    for name in people[1:]:
        bob("PUT", f"/rooms/den/members/{name}")
    page = visit_as(new_context().pages[0], node, "bob", "/#/den")
    lines = page.locator(".room-lines")
    expect(lines).to_contain_text("bob added cat, dan, eve, fay and 2 others.")
    expect(page.locator("#empty")).to_contain_text("Welcome to #den")
    photograph(page, "lines-empty")

    ids = [bob("POST", "/rooms/den", Message=f"Message {n}").json()["ID"] for n in range(40)]
    for method, name in (("DELETE", "hal"), ("PUT", "hal"), ("DELETE", "gus")):
        bob(method, f"/rooms/den/members/{name}")
    bob("POST", "/rooms/den", Message="The last one")
    expect(lines.last.locator("summary")).to_have_text("3 changes of members")
    page.locator("#scroll").evaluate("scroll => { scroll.scrollTop = 300; }")
    expect(page.locator("#newest")).to_be_visible()
    place = (row := page.locator(f'[data-id="{ids[15]}"]')).bounding_box()
    bob("DELETE", "/rooms/den/members/fay")
    expect(lines.last).to_contain_text("bob removed fay.")
    assert row.bounding_box() == place

    page.click("#newest")
    ada("PUT", "/rooms/den/members/ada")
    ada("DELETE", "/rooms/den/members/ada")
    ada("POST", "/users/bob/tokens", Label="look")
    expect(page.locator(".room-line.alarming")).to_contain_text(["ada entered this room as an", "ada made a token"])
    page.reload()
    expect(news := page.locator("#own-news")).to_contain_text("ada entered your private room #den")
    lines.locator("summary", has_text="3 changes").press("Enter")
    expect(page.get_by_text("bob removed gus.")).to_be_visible()
    for name, width in (("wide", 1280), ("phone", 390)):
        page.set_viewport_size({"width": width, "height": 800})
        looks_right(page)
        assert news.bounding_box()["y"] < page.locator("#scroll").bounding_box()["y"]
        photograph(page, f"lines-{name}")

    news.get_by_role("link", name="Check your account").click()
    expect(page.locator("#own-lines .room-line")).to_have_count(2)
    looks_right(page)
    photograph(page, "lines-account")
    news.get_by_role("button", name="Dismiss").click()
    ada("POST", "/users/bob/reset-link", ExpiresIn="1d")
    expect(news.locator(".room-line")).to_contain_text(["ada made a reset link for your account."])
    expect(news.locator(".room-line")).to_have_count(1)
