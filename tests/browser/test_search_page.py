"""The search page, and the ways to it and back."""

import pytest
from playwright.sync_api import expect

from tests.browser import axe
from tests.browser.notifications import press
from tests.support.browser.page import open_main_menu, open_page, visit_as
from tests.support.nodes.people import device, register

TEXTS = "#search-results .result p"


def choose(page, button, item):
    page.locator("#search-page").get_by_role("button", name=button, exact=True).click()
    page.get_by_role("menu").get_by_text(item, exact=True).click()


@pytest.mark.sampled(group="medium")
def test_results_are_ordered_and_extended_and_keep_their_place_after_going_back(page, node):
    for n in range(30):
        node.must_post("ops", f"budget {n}")
    press(page, "Control+k", *"layoffs", "Enter")
    expect(page.locator("#switcher-status")).to_have_text("Nothing found.")
    page.fill("#switcher-name", "budget")
    press(page, "Enter")
    expect(page.locator(TEXTS)).to_have_text([f"budget {n}" for n in range(29, 9, -1)])
    expect(page.locator("dialog[open]")).to_have_count(0)
    choose(page, "Newest first", "Oldest first")
    expect(page.locator(TEXTS).first).to_have_text("budget 0")
    page.press("#search-more", "Enter")
    expect(page.locator(TEXTS)).to_have_text([f"budget {n}" for n in range(30)])
    press(page, "ArrowDown")
    result = page.locator("#search-results a").nth(21)
    place = result.bounding_box()["y"]
    for go_back in (page.go_back, lambda: page.click("#to-results")):
        press(page, "Enter")
        expect(page.locator(".message", has_text="budget 21")).to_be_in_viewport()
        go_back()
        expect(result).to_be_focused()
        assert result.bounding_box()["y"] == pytest.approx(place, abs=1)
    page.reload()
    expect(page.locator(TEXTS).first).to_have_text("budget 0")

    page.route("**/search?*", lambda route: route.abort())
    page.fill("#search-text", "budget 17")
    expect(page.locator("#search-status.bad")).to_be_visible()
    page.unroute("**/search?*")
    page.get_by_role("button", name="Try again").click()
    expect(page.locator(TEXTS)).to_have_text(["budget 17"])


def test_results_have_context_and_filters_and_lose_what_is_deleted_or_no_longer_readable(new_context, node):
    for name in ("Ada", "Ben"):
        register(node, name)
    ada, ben = device(node, "Ada"), device(node, "Ben")
    ben("PUT", "/rooms/board", Private=True)
    ben("PUT", "/rooms/board/members/Ada", Role="member")
    root = ben("POST", "/rooms/general", Message="a question").json()["ID"]
    ada("POST", "/rooms/general", Message="unrelated")
    ada("POST", "/rooms/general", Message="plan A", ReplyTo=root, ThreadOnly=True)
    ids = [ben("POST", "/rooms/board", Message=text).json()["ID"] for text in ("<i>so</i>", "plan B @Ada", "agreed")]
    page = visit_as(new_context().pages[0], node, "Ada")
    texts, around = page.locator(TEXTS), page.locator(".around:visible > bdi")
    press(page, "Control+k", *"plan")
    page.get_by_role("option").filter(has_text="plan A").click()
    press(page, "Control+k")
    expect(page.get_by_role("option", selected=True)).to_contain_text("plan A")
    press(page, "Escape")
    press(page, "Control+k", *"from:me plan", "Enter")
    expect(texts).to_have_text(["plan A"])
    page.get_by_role("button", name="Remove the filter: from Ada").click()
    expect(around).to_have_text(["<i>so</i>", "agreed", "a question"])
    choose(page, "Date", "Last 7 days")
    for button, item, text in (("From", "Ben", "plan B @Ada"), ("In", "#general", "plan A")):
        choose(page, button, item)
        expect(texts).to_have_text([text])
        choose(page, button, item)
        expect(texts).to_have_count(2)
    choose(page, "In", "Another room")
    press(page, *"boa", "Enter")
    page.get_by_role("button", name="Mentions me").click()
    expect(around).to_have_text(["<i>so</i>", "agreed"])
    assert not axe.is_there() or axe.complaints(page) == []

    ben("DELETE", f"/rooms/board/messages/{ids[0]}")
    ben("PATCH", f"/rooms/board/messages/{ids[1]}", Message="plan C @Ada")
    expect(around).to_have_text(["agreed"])
    expect(texts).to_have_text(["plan C @Ada"])
    ben("DELETE", "/rooms/board/members/Ada")
    expect(page.locator("#search-status")).to_have_text("Nothing found.")
    open_main_menu(page)
    page.get_by_role("menuitem", name="Log out").click()
    expect(page.locator("#to-account")).to_have_text("Log in")
    open_page(page, "search")
    expect(page.locator("#search-text")).to_have_value("")
    assert "board" not in page.inner_html("#search-page") + page.evaluate("JSON.stringify(sessionStorage)")


@pytest.mark.sampled(group="short")
def test_compounds_are_found_beside_exact_matches_and_a_typo_gets_a_suggestion(page, node):
    for text in ("Die Kaffeemaschine ist kaputt", "Welche Maschine?", "Die Überweisung ist raus"):
        node.must_post("ops", text)
    press(page, "Control+k", *"mashcine")
    page.locator("#switcher .command").get_by_role("button", name="Maschine", exact=True).click()
    expect(page.locator("#switcher mark")).to_have_text(["Maschine", "Kaffeemaschine"])
    press(page, "Enter")
    page.fill("#search-text", "Ueberweisung ruas")
    page.get_by_role("button", name="Ueberweisung raus").click()
    expect(page.locator("#search-results mark")).to_have_text(["Überweisung", "raus"])
    expect(page.locator("#search-text")).to_be_focused()
