"""Direct messages, typing, presence, topics, notifications and search on the page."""

from __future__ import annotations

import re

import pytest
from playwright.sync_api import Page, Route, expect

from tests.browser import axe
from tests.browser.notifications import NOTIFICATIONS, press
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import choose_for_room, enter, open_room, received_frames, show_sidebar, visit_as
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import asked, register, token_of
from tests.support.nodes.posting import post_all
from tests.support.waiting import wait_for

PHONE = {"viewport": {"width": 390, "height": 844}, "has_touch": True, "is_mobile": True, "color_scheme": "dark"}


def check(page: Page) -> None:
    if axe.is_there():
        assert axe.complaints(page) == []


def test_two_people_talk_by_keyboard_and_by_touch(new_context: NewContext, node: Node) -> None:
    for user in ("Ada", "Grace", "Linus"):
        register(node, user)
    ada, grace = new_context(viewport={"width": 1440, "height": 900}).pages[0], new_context(**PHONE).pages[0]
    visit_as(ada, node, "Ada")
    visit_as(grace, node, "Grace")
    press(ada, "Control+k", *"@gra", "Enter")
    expect(ada.locator("#title")).to_have_text("Grace")
    enter(ada, "lunch?")
    expect(grace).to_have_title(re.compile(r"^\(1\) "))
    expect(grace.locator("link[rel=icon]")).to_have_attribute("href", re.compile("%3E1%3C"))
    show_sidebar(grace)
    grace.get_by_role("link", name="Ada, online, 1 unread").tap()
    expect(grace).to_have_title("Ada · raft-chat")
    grace.get_by_role("button", name="Room options", exact=True).tap()
    grace.get_by_role("menuitem", name="More…").tap()
    grace.get_by_role("menuitem", name="Add a topic").tap()
    grace.fill("#topic-form-text", "Where <b>to</b> eat")
    check(grace)
    grace.get_by_role("button", name="Save", exact=True).tap()
    expect(ada.locator("#topic")).to_have_text("Where <b>to</b> eat")
    expect(grace.locator("#topic-form-text")).to_be_hidden()
    grace.fill("#message", "yes")
    expect(ada.locator("#typing")).to_have_text(re.compile("Grace. is typing"))
    check(ada)
    grace.get_by_role("button", name="Search").tap()
    grace.get_by_role("button", name="In this room").tap()
    found = grace.get_by_role("option", name="lunch?")
    expect(found).to_contain_text("to you")
    check(grace)
    found.tap()
    show_sidebar(grace)
    grace.get_by_role("button", name="New direct message").tap()
    for name in ("Ada", "Linus"):
        grace.get_by_role("checkbox", name=name).tap()
    check(grace)
    grace.get_by_role("button", name="Open conversation").tap()
    expect(grace.locator("#title")).to_have_text("Ada, Linus")
    ada.reload()
    expect(ada.locator("#topic")).to_be_visible()
    ada.press("#to-direct", "Enter")
    expect(ada.get_by_role("checkbox")).to_have_count(2)
    for name in ("Linus", "Grace"):
        ada.keyboard.type(name[:2])
        expect(ada.get_by_role("checkbox", name=name)).to_be_visible()
        press(ada, "Enter")
    press(ada, "Enter")
    expect(ada).to_have_url(grace.url)


@pytest.mark.sampled(group="short")
def test_names_that_are_entered_before_the_server_answers_are_not_lost(new_context: NewContext, node: Node) -> None:
    for user in ("Ada", "Grace", "Linus"):
        register(node, user)
    page, held = new_context().pages[0], list[Route]()
    visit_as(page, node, "Ada")

    def type_ahead(*keys: str) -> None:
        page.route(re.compile(r"/me/people\?.*contains="), lambda route: held.append(route))
        page.press("#to-direct", "Enter")
        expect(page.locator("#direct-name")).to_be_focused()
        press(page, *keys)
        wait_for("a request for people", lambda: page.title() and held, 20)
        page.route(re.compile(r"/me/people\?"), lambda route: route.continue_())
        while held:
            held.pop().continue_()

    type_ahead(*"Li", "Enter", *"Gr", "Enter", "Enter")
    expect(page.locator("#title")).to_have_text("Grace, Linus")
    type_ahead(*"Zoe", "Enter", *"Gr", "Enter", "Enter")
    expect(page.get_by_role("button", name="Remove Grace")).to_be_visible()
    expect(page.locator("#direct-status")).to_have_text("Nobody found for “Zoe”.")
    press(page, "Enter")
    expect(page.locator("#title")).to_have_text("Grace")


@pytest.mark.sampled(group="medium")
def test_one_of_two_devices_notifies(new_context: NewContext, node: Node) -> None:
    for user in ("Ada", "Grace"):
        register(node, user)
    devices = [new_context().pages[0] for _ in range(2)]
    frames = [received_frames(page) for page in devices]
    for page in devices:
        page.add_init_script(NOTIFICATIONS + 'localStorage.setItem("raft-chat.notify", "true");')
        visit_as(page, node, "Ada")
    grace = token_of(node, "Grace")
    room = asked(node, "POST", "/direct", grace, {"Users": ["Ada"]}).json()["Name"]
    for page in devices:
        page.evaluate("room => { location.hash = `#/${room}`; }", room)
        expect(page.locator("#title")).to_have_text("Grace")
    asked(node, "POST", f"/rooms/{room}", grace, {"Message": "**psst**"})

    def shown() -> list[str]:
        return [text for page in devices for text in page.evaluate("notes.filter(n => !n.closed).map(n => n.text)")]

    def answers() -> list[bool]:
        return sorted(frame["Claimed"]["Notify"] for each in frames for frame in each if "Claimed" in frame)

    wait_for("both devices have asked", lambda: shown() and answers() == [False, True], 60)
    assert shown() == ["Grace: psst"]
    choose_for_room(devices[0], room, "Mark as read")
    wait_for("it is withdrawn", lambda: not shown(), 60)


@pytest.mark.sampled(group="medium")
def test_search_mentions_and_dates_lead_to_their_message(new_context: NewContext, node: Node) -> None:
    register(node, "Ada")
    first = node.must_post("ops", "the very first")
    wanted = node.must_post("ops", "😀 the **Café** <i>opens</i> at nine, @Ada")
    post_all(node, [("ops", "Linus", f"filler {n}") for n in range(120)])
    page = visit_as(new_context().pages[0], node, "Ada")
    results = page.locator("#switcher .result")
    press(page, "Control+k", *"fill")
    expect(results).to_have_count(20)
    expect(page.locator("#switcher-status")).to_have_text("20+ conversations")
    press(page, "ArrowUp", "Enter")
    expect(results).to_have_count(40)
    check(page)
    page.fill("#switcher-name", "before:never")
    expect(page.locator("#switcher-status")).to_contain_text("date")
    page.fill("#switcher-name", "cafe nine")
    expect(results.locator("time")).to_have_text(re.compile(r"^\d+:\d\d"))  # today's needs no date
    expect(results.locator("mark")).to_have_text(["Café", "nine"])
    expect(results.locator("p")).to_have_text("😀 the Café <i>opens</i> at nine, @Ada")
    press(page, "ArrowDown", "Enter")
    expect(page.locator(f'.message[data-id="{wanted}"]')).to_be_in_viewport()
    press(page, "Control+k")
    expect(results).to_have_count(1)
    page.get_by_role("button", name="Jump to date").click()
    page.fill("#jump-day", "2001-02-03")
    check(page)
    page.press("#jump-day", "Enter")
    expect(page).to_have_url(f"{node.url}/#/ops/{first}")
    open_room(page, "general")
    page.click("#to-inbox")
    page.click("#to-mentions")
    results.click()
    expect(page).to_have_url(f"{node.url}/#/ops/{wanted}")
