"""An Arabic page is mirrored, and a message has its own direction on any page."""

from __future__ import annotations

import pytest
from playwright.sync_api import Locator, expect

from tests.browser.finger import Finger
from tests.browser.looks import AT_REST, PHONE, assert_accessible, photograph
from tests.browser.photos import post_photos
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import room_link, visit, visit_as
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import device, register

ARABIC, ENGLISH = "API لا يعمل مع `--force it all now` اليوم", "مرحبا means hello"
LEFT_EDGE = """(root, word) => {
  const [walker, range] = [document.createTreeWalker(root, NodeFilter.SHOW_TEXT), new Range()];
  while (!walker.nextNode().data.includes(word));
  range.setStart(walker.currentNode, walker.currentNode.data.indexOf(word));
  range.setEnd(walker.currentNode, range.startOffset + word.length);
  return range.getBoundingClientRect().left;
}"""
SWIPE_RIGHT = """(target) => {
  const at = (clientX) => [new Touch({ identifier: 1, target, clientX })];
  target.dispatchEvent(new TouchEvent("touchstart", { touches: at(50) }));
  target.dispatchEvent(new TouchEvent("touchend", { changedTouches: at(300) }));
}"""


def assert_from_left(line: Locator, *words: str) -> None:
    expect(line).to_contain_text(words[0])
    edges = [line.evaluate(LEFT_EDGE, word) for word in words]
    assert edges == sorted(set(edges)), words


@pytest.mark.sampled(group="short")
@pytest.mark.parametrize(("language", "direction"), [("en", "ltr"), ("ar", "rtl")])
def test_a_message_has_the_direction_of_most_words_wherever_it_is_shown(
    new_context: NewContext, node: Node, language: str, direction: str
) -> None:
    register(node, "علي")
    ask = device(node, "علي")
    first = ask("POST", "/rooms/general", Message=ARABIC).json()["ID"]
    ask("POST", "/rooms/general", Message=ENGLISH, ReplyTo=first)
    for text in ("see `a\u2069\u202eb` one two", "ask @علي 12 times", f"> {ARABIC}\n\n- [x] {ARABIC}\n- عربي"):
        ask("POST", "/rooms/general", Message=text)
    page = visit_as(new_context(locale=language).pages[0], node, "علي")
    texts, field = page.locator("#log .text"), page.locator("#message")
    assert_from_left(texts.nth(1), "مرحبا", "means", "hello")
    assert_from_left(texts.nth(2), "see", "one", "two")
    assert_from_left(texts.nth(3), "ask", "علي", "12", "times")
    for text, expected in ((ENGLISH, "ltr"), ("", direction), (ARABIC, "rtl")):
        field.fill(text)
        expect(field).to_have_css("direction", expected)
    page.click("[data-act=replies]")
    expect(page.locator("#beside-title")).to_contain_text("API")
    photograph(page, f"directions-{language}")
    page.click("#switch")
    expect(page.locator("#switcher-name")).to_have_css("direction", direction)
    page.fill("#switcher-name", "API")
    for place in ("#log .text >> nth=0", "#log .parent", "#log blockquote", "#beside-title", ".result p >> nth=-1"):
        assert_from_left(page.locator(place), "اليوم", "--", "force", "يعمل", "API")


@pytest.mark.sampled(group="medium")
def test_the_drawer_icons_keys_and_swipes_are_mirrored(new_context: NewContext, node: Node) -> None:
    page = visit(new_context(locale="ar").pages[0], node)
    post_photos(page, 3, width=80)
    assert page.locator("#side").bounding_box()["x"] == page.locator("#main").bounding_box()["width"]
    expect(page.locator("#send .icon")).to_have_css("scale", "-1 1")
    room_link(page, "general").press("ArrowLeft")
    expect(page.get_by_role("menu")).to_be_in_viewport(ratio=1)
    page.keyboard.press("Escape")
    page.click("#emoji")
    assert page.locator(".emoji-picker").bounding_box()["x"] == page.locator("#emoji").bounding_box()["x"]
    page.keyboard.press("ArrowLeft")
    expect(page.locator(".emoji-grid [role=option]").nth(1)).to_have_attribute("aria-selected", "true")

    page = visit(new_context(locale="ar", **PHONE).pages[0], node)
    page.get_by_alt_text("IMG_0.jpg").click()
    page.press(".viewer-stage", "ArrowLeft")
    expect(page.locator("#viewer")).to_contain_text("IMG_1.jpg")
    page.locator(".viewer-stage").evaluate(SWIPE_RIGHT)
    expect(page.locator("#viewer")).to_contain_text("IMG_2.jpg")
    page.keyboard.press("Escape")
    edges = "side => [side.getBoundingClientRect().left, side.getBoundingClientRect().right]"
    assert page.locator("#side").evaluate(edges)[0] == 390
    page.click("#menu")
    page.evaluate(AT_REST)
    assert page.locator("#side").evaluate(edges)[1] == 390
    finger = Finger(page)
    finger.down(120, 600)
    finger.move((160, 600), (360, 600))
    finger.up()
    expect(page.locator("#side")).to_be_hidden()


@pytest.mark.sampled(group="short")
def test_the_inbox_is_named_as_shown_although_one_is_a_word_in_arabic(new_context: NewContext, node: Node) -> None:
    for name in ("Ada", "Bob"):
        register(node, name)
    page = visit_as(new_context(locale="ar").pages[0], node, "Ada")
    device(node, "Bob")("POST", "/rooms/ops", Message="@Ada look")
    inbox = page.locator("#to-inbox")
    expect(inbox.locator(".unread")).to_have_text("1")
    assert_accessible(page)
    expect(inbox).to_have_accessible_name("صندوق الوارد 1")
    expect(inbox).to_have_accessible_description("رسالة غير مقروءة")
