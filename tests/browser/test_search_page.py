"""The search page, and the ways to it and back."""

import pytest
from playwright.sync_api import expect

from tests.browser import axe
from tests.browser.looks import PHONE
from tests.browser.notifications import press
from tests.support.browser.page import open_main_menu, open_page, visit_as
from tests.support.nodes.files import Person
from tests.support.nodes.people import device, register, token_of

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
    expect(page.locator("#search-status")).to_have_text("20+ conversations")
    expect(page.locator("dialog[open]")).to_have_count(0)
    choose(page, "Most relevant", "Newest first")
    expect(page.locator("#search-status")).to_have_text("20+ messages")
    expect(page.locator(TEXTS)).to_have_text([f"budget {n}" for n in range(29, 9, -1)])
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


def test_results_have_filters_and_lose_what_is_deleted_or_no_longer_readable(new_context, node):
    for name in ("Ada", "Ben"):
        register(node, name)
    ada, ben = device(node, "Ada"), device(node, "Ben")
    ben("PUT", "/rooms/board", Private=True)
    ben("PUT", "/rooms/board/members/Ada", Role="member")
    root = ben("POST", "/rooms/general", Message="a question").json()["ID"]
    ada("POST", "/rooms/general", Message="unrelated")
    ada("POST", "/rooms/general", Message="plan A", ReplyTo=root, ThreadOnly=True)
    asked = ben("POST", "/rooms/board", Message="<i>so</i>").json()["ID"]
    answer = ben("POST", "/rooms/board", Message="plan B @Ada", ReplyTo=asked).json()["ID"]
    in_general, in_board = ["a question", "plan A"], ["<i>so</i>", "plan B @Ada"]
    page = visit_as(new_context().pages[0], node, "Ada")
    texts = page.locator(TEXTS)
    press(page, "Control+k", *"plan")
    page.get_by_role("option").filter(has_text="plan A").click()
    press(page, "Control+k")
    expect(page.get_by_role("option", selected=True)).to_contain_text("plan A")
    press(page, "Escape")
    press(page, "Control+k", *"from:me plan", "Enter")
    expect(texts).to_have_text(in_general)
    page.get_by_role("button", name="Remove the filter: from Ada").click()
    expect(texts).to_have_count(4)
    choose(page, "Date", "Last 7 days")
    for button, item, shown in (("From", "Ben", in_board), ("In", "#general", in_general)):
        choose(page, button, item)
        expect(texts).to_have_text(shown)
        choose(page, button, item)
        expect(texts).to_have_count(4)
    choose(page, "In", "Another room")
    press(page, *"boa", "Enter")
    choose(page, "More", "Mentions me")
    expect(texts).to_have_text(in_board)
    assert not axe.is_there() or axe.complaints(page) == []

    ben("PATCH", f"/rooms/board/messages/{asked}", Message="and now?")
    expect(texts).to_have_text(["and now?", "plan B @Ada"])
    ben("DELETE", f"/rooms/board/messages/{asked}")
    ben("PATCH", f"/rooms/board/messages/{answer}", Message="plan C @Ada")
    expect(texts).to_have_text(["plan C @Ada"])
    ben("DELETE", "/rooms/board/members/Ada")
    expect(page.locator("#search-status")).to_have_text("Nothing found. No room is called “board”.")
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


@pytest.mark.sampled(group="short")
def test_a_row_shows_a_question_with_its_answer_and_opens_the_thread_there(new_context, node):
    register(node, "Ada")
    ada = device(node, "Ada")
    root = ada("POST", "/rooms/ops", Message="Why is the printer offline?").json()["ID"]
    ada("POST", "/rooms/ops", Message="Lunch, anybody?")
    answer = ada("POST", "/rooms/ops", Message="Restart its spooler.", ReplyTo=root).json()["ID"]
    ada("POST", "/rooms/ops", Message="The printer needs paper.")
    page = visit_as(new_context().pages[0], node, "Ada")
    shown = ["Why is the printer offline?", "Restart its spooler.", "The printer needs paper."]
    press(page, "Control+k", *"printer spooler")
    expect(page.locator("#switcher .result p")).to_have_text(shown)
    press(page, "Enter")
    expect(page.locator(TEXTS)).to_have_text(shown)
    facts = page.locator("#search-results .found-facts")
    expect(facts).to_have_text(["1 reply", "Without: spooler"])
    ada("POST", "/rooms/ops", Message="Thanks", ReplyTo=root, ThreadOnly=True)
    expect(facts.first).to_have_text("2 replies")
    for message in (root, answer):
        page.click(f"#found-{message}")
        expect(page.locator(f'#beside .message.marked[data-id="{message}"]')).to_be_in_viewport()
        page.click("#to-results")
        expect(page.locator(f"#found-{message}")).to_be_focused()
    press(page, "ArrowDown")
    expect(page.locator("#search-results a").last).to_be_focused()
    page.fill("#search-text", "pritner spooler")
    expect(page.locator("#search-page .command")).to_have_text("Did you mean printer spooler?")


@pytest.mark.sampled(group="short")
def test_a_thread_that_covers_a_phones_room_keeps_the_way_back_to_the_results(new_context, node):
    register(node, "Ada")
    ada = device(node, "Ada")
    root = ada("POST", "/rooms/ops", Message="Why is the printer offline?").json()["ID"]
    answer = ada("POST", "/rooms/ops", Message="Restart its spooler.", ReplyTo=root).json()["ID"]
    page = visit_as(new_context(**PHONE).pages[0], node, "Ada", "/#//search")
    page.fill("#search-text", "printer spooler")
    for message in (answer, root):
        page.tap(f"#found-{message}")
        expect(page.locator(f'#beside .message.marked[data-id="{message}"]')).to_be_in_viewport()
        page.get_by_role("button", name="Back to the results").tap()
        expect(page.locator(f"#found-{message}")).to_be_in_viewport()


@pytest.mark.sampled(group="short")
def test_filters_are_offered_and_completed_and_an_unknown_one_is_explained(new_context, node):
    register(node, "Ada")
    ada = device(node, "Ada")
    pinned, seen = (ada("POST", "/rooms/ops", Message=text).json()["ID"] for text in ("plan A", "plan B"))
    ada("PUT", f"/rooms/ops/pins/{pinned}")
    ada("PUT", f"/rooms/ops/messages/{seen}/reactions/👀")
    page = visit_as(new_context().pages[0], node, "Ada")
    open_page(page, "search")
    page.fill("#search-text", "is:unread")
    expect(page.locator("#search-status.bad")).to_contain_text("There is no filter is:unread.")
    page.fill("#search-text", "is:p")
    expect(page.locator("#search-status:not(.bad)")).to_have_text("Choose a filter.")
    press(page, "Enter")
    expect(page.locator(TEXTS)).to_have_text(["plan A"])
    expect(page.locator("#search-order")).to_have_text("Newest first")
    page.get_by_role("button", name="Remove the filter: Pinned messages").click()
    choose(page, "More", "👀")
    page.fill("#search-text", "plan")
    expect(page.locator(TEXTS)).to_have_text(["plan B"])
    expect(page.locator("#search-order")).to_have_text("Most relevant")


@pytest.mark.sampled(group="short")
def test_team_settings_show_how_many_files_are_read_and_turn_that_off(new_context, node):
    register(node, "Ada", Role="admin")
    page = visit_as(new_context().pages[0], node, "Ada")
    with Person(node, token_of(node, "Ada")) as ada:
        ada.post("/rooms/general", files={"file": ("notes.txt", b"the depot")}).raise_for_status()
    pending = {"code": "upgrade_pending", "status": 409, "retryable": True}
    page.route("**/team/file-texts", lambda route: route.fulfill(status=409, json=pending))
    open_page(page, "team")
    expect(page.locator("#team-page .note:not(.bad)", has_text="once all servers are upgraded")).to_be_visible()
    waiting = {"Searchable": 1, "Waiting": 2, "WithoutText": 1, "IsListing": False}
    page.route("**/team/file-texts", lambda route: route.fulfill(json=waiting))
    progress = page.locator("#file-texts")
    expect(progress).to_contain_text("2 files are still to be read. 1 file has no text")
    expect(progress.get_by_role("progressbar")).to_have_js_property("position", 0.5)
    assert not axe.is_there() or axe.complaints(page) == []
    page.unroute("**/team/file-texts")
    expect(progress).to_have_text("1 file can be searched.")
    page.uncheck("#switch-SearchInFiles")
    expect(progress).to_have_count(0)
    assert page.request.get(f"{node.url}/search?q=depot").json() == []
    page.check("#switch-SearchInFiles")
    expect(progress).to_have_text("1 file can be searched.")
