"""A reload leaves people where they were: in a room, a thread, a search or a list."""

import re

import pytest
from playwright.sync_api import Locator, Page, expect

from tests.browser.looks import photograph
from tests.browser.messages import Colleague, as_ada
from tests.support.browser.page import open_main_menu, open_page, open_room, room_link, visit_as
from tests.support.nodes.people import device, register
from tests.support.nodes.posting import post_all

SCROLL = """async (row) => {
  row.scrollIntoView({ block: "start" });
  row.closest(".scroll").scrollBy(0, -80);
  for (const _ of "ab") await new Promise(requestAnimationFrame);
}"""
LAST_WHOLE_ROW = """() => {
  const { top } = document.getElementById("newest").getBoundingClientRect();
  const rows = [...document.querySelectorAll("#log .message")];
  return Number(rows.findLast((row) => row.getBoundingClientRect().bottom <= top).dataset.id);
}"""


def scroll_to(page: Page, text: str, log: str = "#log") -> tuple[Locator, float]:
    """Scroll a loaded message to just below the bars at the top. Returns its text's element, and where that is."""
    shown = page.locator(log).get_by_text(text, exact=True)
    shown.evaluate(SCROLL)
    return shown, shown.bounding_box()["y"]


def expect_at(shown: Locator, top: float) -> None:
    expect(shown).to_be_in_viewport()
    assert shown.bounding_box()["y"] == pytest.approx(top, abs=1)


def test_reading_place_outlasts_a_mention_and_a_reload_and_the_mention_is_offered(new_context, node):
    ben = Colleague(node, "Ben")
    register(node, "Ada")
    post_all(node, [("general", "zoe", f"line {n}") for n in range(150)] + [("ops", "zoe", "hello")])
    device(node, "Ada")("PUT", "/me/rooms/general", ReadID=2**40, Joined=True)
    page = visit_as(new_context().pages[0], node, "Ada")
    place = scroll_to(page, "line 110")
    page.reload()
    expect_at(*place)

    open_room(page, "ops")
    ben.say("@Ada look")
    expect(room_link(page, "general")).to_have_attribute("data-unread", "1")
    page.reload()
    room_link(page, "general").click()
    expect_at(*place)
    expect(page.locator("#newest")).to_contain_text("1 new")
    page.get_by_role("button", name="Jump to your mention").click()
    expect(page.locator("#log .text").last).to_have_text("@Ada look")
    expect(page.locator("#log .text").last).to_be_in_viewport()


@pytest.mark.sampled(group="medium")
def test_both_bars_count_what_is_still_unread_below_the_reading_place(new_context, node):
    ben = Colleague(node, "Ben")
    register(node, "Ada")
    post_all(node, [("ops", "zoe", "hello")])
    ids = [ben.say(f"line {n}") for n in range(150)]
    ada = device(node, "Ada")
    ada("PUT", "/me/rooms/general", ReadID=ids[50], Joined=True)
    page = visit_as(new_context().pages[0], node, "Ada")
    place = scroll_to(page, "line 60")
    open_room(page, "ops")
    ids += [ben.say(f"@Ada look {n}") for n in range(2)]
    room_link(page, "general").click()
    expect_at(*place)

    for first in (60, 75):
        scroll_to(page, f"line {first}")
        whole = page.evaluate(LAST_WHOLE_ROW)
        count = sum(id > whole for id in ids)
        # A row that the button's edge cuts may count as read.
        expect(page.locator(".catch-up span")).to_have_text(re.compile(f"^({count}|{count - 1}) new$"))
        expect(page.locator("#newest")).to_have_text(page.locator(".catch-up span").inner_text() + " ↓")
    photograph(page, "two-bars")
    ada("PUT", "/me/rooms/general", ReadID=ids[-1])
    expect(page.locator("#newest")).to_have_text("Jump to latest ↓")


@pytest.mark.sampled(group="medium")
def test_reload_keeps_the_place_after_a_link_and_in_a_thread_until_a_logout(new_context, node):
    ben = Colleague(node, "Ben")
    register(node, "Ada")
    root = ben.say("question")
    for n in range(45):
        ben.say(f"reply {n}", ReplyTo=root, ThreadOnly=True)
    post_all(node, [("general", "zoe", f"line {n}") for n in range(80)])
    page = visit_as(new_context().pages[0], node, "Ada", f"/#/general/{root}")
    page.locator(".replies").click()
    places = scroll_to(page, "reply 20", "#thread-log"), scroll_to(page, "line 40")
    page.reload()
    for place in places:
        expect_at(*place)

    open_main_menu(page)
    page.get_by_role("menuitem", name="Log out").click()
    expect(page.locator("#to-account")).not_to_have_text("Ada")
    assert [key for key in page.evaluate("Object.keys(sessionStorage)") if "left." in key] == []


@pytest.mark.sampled(group="medium")
def test_reload_keeps_the_way_back_to_the_opened_search_result(page, node):
    post_all(node, [("ops", "zoe", f"budget {n}") for n in range(30)])
    open_page(page, "search")
    page.fill("#search-text", "budget")
    page.click("#search-more")
    result = page.locator("#search-results a").nth(25)
    result.click()
    expect(page.locator("#log .message").first).to_be_visible()
    page.reload()
    page.click("#to-results")
    expect(result).to_be_focused()
    expect(result).to_be_in_viewport()


@pytest.mark.sampled(group="short")
@pytest.mark.parametrize(("name", "choice"), [("later", "#later-scheduled"), ("inbox", "#inbox-all")])
def test_reload_keeps_the_chosen_list(new_context, node, name, choice):
    page = as_ada(new_context().pages[0], node)
    open_page(page, name)
    page.click(choice)
    page.reload()
    expect(page.locator(choice)).to_have_attribute("aria-pressed", "true")
