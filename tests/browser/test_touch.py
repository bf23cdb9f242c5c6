"""On a phone, by touch: what is not seen is not hit, and no keyboard opens over what is to be read."""

from __future__ import annotations

import pytest
from playwright.sync_api import Locator, Page, expect

from tests.browser.finger import Finger
from tests.browser.looks import PHONE, looks_right
from tests.browser.messages import Colleague, as_ada
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import log_in, visit
from tests.support.nodes.cluster import Node
from tests.support.nodes.files import Person
from tests.support.nodes.people import register
from tests.support.repository import ROOT


@pytest.fixture
def phone(new_context: NewContext, node: Node) -> Page:
    context = new_context(viewport={"width": 360, "height": 640}, has_touch=True, is_mobile=True)
    page = visit(context.pages[0], node)
    assert page.evaluate("matchMedia('(hover: none)').matches")
    return page


def tap(page: Page, where: Locator) -> None:
    """There, whatever is seen there."""
    box = where.bounding_box()
    assert box is not None
    page.touchscreen.tap(box["x"] + box["width"] / 2, box["y"] + box["height"] / 2)


def test_a_long_press_opens_the_actions_of_a_message_and_a_tap_does_not(phone: Page, node: Node) -> None:
    register(node, "Ada")
    log_in(phone, node, "Ada")
    line = "a line that is as long as the page is wide, and then goes on to its very end " * 2
    for n in range(4):
        phone.fill("#message", f"{n} {line}")
        phone.tap("#send")
        expect(phone.locator(".message[data-id]")).to_have_count(n + 1)
    rows = phone.locator(".message")
    for name in ("Reply in thread", "Edit this message", "More actions"):
        rows.nth(2).tap()
        # It lies over the end of the message above.
        tap(phone, rows.nth(2).get_by_role("button", name=name))
        expect(phone.locator("#editing")).to_be_hidden()
        expect(phone.get_by_role("dialog")).to_have_count(0)
        expect(phone.locator("#message")).to_have_value("")
    box = rows.nth(2).bounding_box()
    assert box is not None
    finger = phone.context.new_cdp_session(phone)
    finger.send("Input.dispatchTouchEvent", {"type": "touchStart", "touchPoints": [{"x": 180, "y": box["y"] + 40}]})
    expect(phone.get_by_role("menu")).to_contain_text("2 a line")
    # Lifting the finger neither closes the sheet nor chooses the item under it.
    finger.send("Input.dispatchTouchEvent", {"type": "touchEnd", "touchPoints": []})
    assert min(phone.get_by_role("menuitem").evaluate_all("all => all.map(item => item.offsetHeight)")) >= 44
    phone.get_by_role("menuitem", name="Edit").tap()
    expect(phone.locator("#editing")).to_be_visible()
    expect(phone.locator("#message")).to_have_value(f"2 {line}")
    assert len(node.texts("general")) == 4


@pytest.mark.sampled(group="short")
def test_the_drawer_opens_without_a_keyboard_and_closes_at_the_room_that_is_open(phone: Page, node: Node) -> None:
    node.must_post("general", "hello")
    expect(phone.locator(".message")).to_have_count(1)
    phone.tap("#menu")
    expect(phone.locator("#side")).to_be_focused()
    phone.locator("#rooms a", has_text="general").tap()
    expect(phone.locator("#side")).to_be_hidden()
    expect(phone.locator("#title")).to_have_text("general")
    phone.tap("#menu")
    phone.keyboard.press("Control+k")
    phone.locator("#switcher-name").fill("general")
    phone.locator("#switcher-name").press("Enter")
    expect(phone.locator("#side")).to_be_hidden()
    expect(phone.locator("#menu")).to_be_focused()
    # Someone who was writing goes on writing.
    phone.tap("#message")
    phone.keyboard.press("Control+k")
    phone.keyboard.type("general\n")
    expect(phone.locator("#message")).to_be_focused()


@pytest.mark.sampled(group="short")
def test_enter_begins_a_line_and_the_button_sends(phone: Page, node: Node) -> None:
    """Touch keyboards have no Shift+Enter."""
    phone.fill("#user", "Ada")
    phone.tap("#message")
    for line in ("one", "two"):
        phone.keyboard.type(line)
        phone.keyboard.press("Enter")
    phone.keyboard.type("three")
    expect(phone.locator("#message")).to_have_value("one\ntwo\nthree")
    phone.tap("#send")
    expect(phone.locator(".message[data-id]")).to_have_count(1)
    expect(phone.locator("#message")).to_be_focused()
    assert node.texts("general") == ["one\ntwo\nthree"]
    expect(phone.locator("#message")).to_have_attribute("enterkeyhint", "enter")
    phone.keyboard.type("from an attached keyboard")
    phone.keyboard.press("Control+Enter")
    expect(phone.locator(".message[data-id]")).to_have_count(2)


@pytest.mark.sampled(group="medium")
def test_a_newcomer_is_welcomed_and_nothing_covers_the_text_or_the_menu_icon(
    new_context: NewContext, node: Node
) -> None:
    node.must_post("general", "hello")
    page = as_ada(new_context(**PHONE).pages[0], node)
    expect(page.locator("#welcome")).to_be_in_viewport()
    looks_right(page)
    page.get_by_role("button", name="Not now").tap()
    expect(page.locator("#welcome")).to_have_count(0)
    page.goto("about:blank")
    ben = Colleague(node, "Ben")
    ids = [ben.say(f"{'@Ada' * (n == 0)} " + "a line of a long message " * 8) for n in range(30)]
    visit(page, node, f"/#/general/{ids[12]}")
    for bar in (".catch-up", "#newest"):
        expect(page.locator(bar)).to_be_visible()
    above, text, below = (page.locator(part).bounding_box() for part in (".catch-up", "#scroll", "#newest"))
    assert above["y"] + above["height"] <= text["y"]
    assert (below["width"], below["y"] + below["height"]) == pytest.approx((text["width"], text["y"] + text["height"]))
    assert page.locator("#menu[data-count]").evaluate("menu => getComputedStyle(menu, '::after').position") == "static"
    looks_right(page)


@pytest.mark.sampled(group="short")
def test_only_a_sideways_swipe_goes_to_the_next_picture(phone: Page, node: Node) -> None:
    picture = (ROOT / "web/push/icon-192.png").read_bytes()
    with Person(node) as guest:
        for n in range(3):
            guest.post("/rooms/general", files={"file": (f"{n}.png", picture)}).raise_for_status()
    expect(phone.locator(".file-picture")).to_have_count(3)
    phone.get_by_alt_text("0.png").tap()
    expect(phone.locator("#viewer")).to_contain_text("1 of 3")
    finger = Finger(phone)
    for end in ((170, 150), (80, 490)):
        finger.down(280, 520)
        finger.move((270, 510), end)
        finger.up()
    expect(phone.locator("#viewer")).to_contain_text("2 of 3")
