"""Choosing what notifies, and the inbox after a holiday."""

import pytest
from playwright.sync_api import expect

from tests.browser.looks import looks_right
from tests.browser.messages import as_ada
from tests.support.browser.page import open_page, room_link
from tests.support.nodes.people import device, register
from tests.support.nodes.posting import post_all

# A headless page has no notifications, and nobody hears it.
RECORDERS = """
  Object.assign(window, { notes: [], tones: 0 });
  localStorage.setItem("raft-chat.notify", "true");
  window.Notification = class extends EventTarget {
    static permission = "granted";
    constructor(title, { body, silent }) { super(); notes.push([body, silent]); }
    close() {}
  };
  OscillatorNode.prototype.stop = () => tones++;
"""


def test_choices_notify_and_follow_the_account_to_a_second_browser(new_context, node):
    for room in "ops", "noise":
        node.must_post(room, "hello")
    page = new_context().pages[0]
    page.add_init_script(RECORDERS)
    as_ada(page, node)
    device(node, "Ada")("PUT", "/me/rooms/noise", Notify="nothing")
    page.click("#pause")
    page.get_by_role("menuitem", name="Notification settings").click()
    bell = page.locator('a[href="#//notifications"] path').first.get_attribute("d")
    expect(page.locator("#pause path")).to_have_attribute("d", bell)
    keywords, save = page.get_by_label("Keywords", exact=True), page.locator("#choices [type=submit]")
    keywords.fill(",".join(map(str, range(51))))
    save.press("Enter")
    expect(keywords).to_have_accessible_description("You can have at most 50 keywords. Remove 1 of these 51.")
    keywords.fill("café、on call,")
    page.get_by_label("Mentions of my name in muted rooms").check()
    page.get_by_label("Sound").select_option("chime")
    save.press("Enter")
    expect(page.locator("#choices-status")).to_have_text("Saved for all your devices.")
    looks_right(page)

    page.evaluate("tones = 0")
    for room, text in ("ops", "cafeteria"), ("noise", "@all cafe"), ("ops", "CAFE?"), ("noise", "@Ada look"):
        node.must_post(room, text)
    page.wait_for_function("() => notes.length === 2")
    assert page.evaluate("[notes, tones]") == [[["CAFE?", True], ["@Ada look", True]], 4]

    second = new_context().pages[0]
    second.context.add_cookies(page.context.cookies())
    second.goto(page.url)
    expect(second.get_by_label("Keywords", exact=True)).to_have_value("café, on call")
    expect(second.get_by_label("Sound")).to_have_value("chime")
    for each in page, second:
        expect(each.locator("#to-inbox .unread")).to_have_text("2")
        expect(room_link(each, "ops")).to_have_accessible_name("ops, 2 unread, 1 mention")
        expect(room_link(each, "noise")).to_have_class("has-unread")
        expect(room_link(each, "noise").locator(".unread")).to_have_attribute("data-count", "1")
    open_page(page, "inbox")
    expect(page.locator("#inbox .message.keyword .text")).to_have_text(["CAFE?"])
    second.get_by_label("In rooms").select_option("nothing")
    second.click("#choices [type=submit]")
    expect(room_link(page, "ops")).to_have_accessible_name("ops, muted, 2 unread")
    expect(page.locator("#to-inbox .unread")).to_have_text("1")


@pytest.mark.sampled(group="short")
def test_inbox_lists_mentions_first_counts_a_thread_once_and_done_leaves_the_room(new_context, node):
    register(node, "Bob")
    page = as_ada(new_context().pages[0], node)
    ada, bob = device(node, "Ada"), device(node, "Bob")
    page.goto("about:blank")
    question = ada("POST", "/rooms/ops", Message="Who is on call?").json()["ID"]
    bob("POST", f"/rooms/{bob('POST', '/direct', Users=['Ada']).json()['Name']}", Message="Welcome back")
    post_all(node, [("ops", "bot", "chatter")] * 20)
    bob("POST", "/rooms/ops", Message="@Ada look")
    for number in range(105):
        bob("POST", "/rooms/ops", Message=f"reply {number}", ReplyTo=question, ThreadOnly=True)
    page.goto(node.url)
    open_page(page, "inbox")
    titles, badge = page.locator("#inbox h2"), page.locator("#to-inbox .unread")
    expect(titles).to_have_text(["ops", "Bob", "Thread in ops"])
    expect(badge).to_have_text("3")

    page.get_by_role("button", name="Done").first.press("Enter")
    expect(titles).to_have_text(["Bob", "Thread in ops"])
    expect(badge).to_have_text("2")
    expect(room_link(page, "ops")).to_have_accessible_name("ops, 21 unread")
    page.get_by_role("button", name="Undo").press("Enter")
    expect(titles).to_have_text(["ops", "Bob", "Thread in ops"])
    expect(room_link(page, "ops")).to_have_accessible_name("ops, 21 unread, 1 mention")


@pytest.mark.sampled(group="short")
def test_one_save_button_stores_keywords_and_quiet_hours_together(new_context, node):
    page = as_ada(new_context().pages[0], node)
    open_page(page, "notifications")
    page.get_by_label("Keywords", exact=True).fill("deploy*; tea")
    page.get_by_label("From", exact=True).fill("19:00")
    page.get_by_label("Sunday").check()
    page.get_by_role("button", name="Save").click()
    expect(page.get_by_label("To", exact=True)).to_have_accessible_description("Enter a time.")
    page.get_by_label("To", exact=True).fill("08:00")
    page.get_by_role("button", name="Save").click()
    expect(page.locator("#choices-status")).to_have_text("Saved for all your devices.")
    saved = device(node, "Ada")("GET", "/me/settings").json()
    expected = {"Keywords": ["deploy*", "tea"], "QuietFrom": "19:00", "QuietTo": "08:00", "QuietDays": ["sunday"]}
    assert saved.items() >= expected.items()


@pytest.mark.sampled(group="short")
def test_double_click_finishes_one_conversation_and_each_undo_brings_back_one(new_context, node):
    register(node, "Bob")
    page = as_ada(new_context().pages[0], node)
    open_page(page, "inbox")
    bob, rooms = device(node, "Bob"), [f"room-{n}" for n in range(6)]
    for room in rooms:
        bob("POST", f"/rooms/{room}", Message="@Ada look")
    titles, done, undo = page.locator("#inbox h2"), page.locator("#inbox .done"), page.locator("#inbox-note button")
    expect(titles).to_have_count(6)
    box = done.first.bounding_box()
    page.mouse.move(box["x"] + box["width"] / 2, box["y"] + box["height"] / 2)
    for count in 1, 2:
        page.mouse.down(click_count=count)
        page.mouse.up(click_count=count)
        expect(titles).to_have_count(5)
    done.first.click()
    expect(titles).to_have_count(4)
    undo.dblclick()
    expect(titles).to_have_count(5)
    undo.click()
    expect(titles).to_have_count(6)
    expect(undo).to_be_hidden()
