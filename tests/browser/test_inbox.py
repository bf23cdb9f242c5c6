"""What is meant for a person, on the page: quiet threads, the inbox, reading by looking, and the sidebar's signs."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from typing import Any

import httpx2
import pytest
from playwright.sync_api import Page, expect

from tests.browser.looks import assert_accessible
from tests.browser.messages import Colleague, as_ada, choose, row
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import choose_for_room, open_room, received_frames, room_link, show_sidebar
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import device, register
from tests.support.nodes.posting import post_all
from tests.support.plain import NO_TLS
from tests.support.waiting import wait_for

# A headless page always has the focus, and no notifications.
WINDOW = """
  window.notes = [];
  window.isFocused = true;
  document.hasFocus = () => isFocused;
  window.setFocus = (is) => { isFocused = is; dispatchEvent(new Event(is ? "focus" : "blur")); };
  localStorage.setItem("raft-chat.notify", "true");
  window.Notification = class extends EventTarget {
    static permission = "granted";
    constructor(title, { body, tag }) { super(); notes.push(Object.assign(this, { body, tag })); }
    close() { this.closed = true; }
  };
"""


def expect_inbox(page: Page, count: int) -> None:
    expect(page.locator("#to-inbox .unread")).to_have_text(str(count or ""))


def get(page: Page, node: Node, path: str) -> Any:
    return page.request.get(node.url + path).json()


def test_replies_stay_in_their_thread_and_reach_who_asked(new_context: NewContext, node: Node) -> None:
    ben = Colleague(node, "Ben")
    page = as_ada(new_context().pages[0], node)
    asked = device(node, "Ada")("POST", "/rooms/general", Message="Move the export?").json()["ID"]
    line, room, thread = page.locator(".replies"), page.locator("#log .text"), page.locator("#thread-log .text")
    expect(room).to_have_count(1)
    for text in ("How large?", "Too large"):
        last = ben.say(text, ReplyTo=asked, ThreadOnly=True)
    expect(line).to_contain_text("2 replies 2 new Last reply at")
    expect(line.locator(".avatar")).to_have_attribute("data-user", "Ben")
    expect(room).to_have_text(["Move the export?"])
    expect_inbox(page, 1)
    wait_for("the room's mark passes them", lambda: get(page, node, "/me/rooms")[0]["ReadID"] == last, 30)

    row(page, asked).hover()
    expect(row(page, asked).locator('[data-act="reply"], [data-act="thread"]')).to_have_count(1)
    row(page, asked).get_by_role("button", name="Reply in thread").click()
    expect(page.locator("#thread-log .divider + .message")).to_contain_text("How large?")
    expect(page.locator("#follow")).to_have_text("Following")
    expect_inbox(page, 0)
    page.keyboard.type("Then no\n")
    page.get_by_label("Also send to #general").check()
    page.locator("#thread-message").press_sequentially("We wait\n")
    expect(page.locator("#thread-share")).not_to_be_checked()
    expect(line).to_contain_text("4 replies Last reply at")
    expect(thread).to_have_count(5)
    expect(room).to_have_text(["Move the export?", "We wait"])
    assert get(page, node, "/me/inbox/count") == {"Unread": 0}


@pytest.mark.deep
def test_the_inbox_lists_counts_and_marks_without_a_request_for_each_message(
    new_context: NewContext, node: Node
) -> None:
    page = as_ada(new_context().pages[0], node)
    register(node, "Ben")
    ada, ben = device(node, "Ada"), device(node, "Ben")

    def say(room: str, text: str, **members: Any) -> int:
        return int(ben("POST", f"/rooms/{room}", Message=text, **members).json()["ID"])

    asked = ada("POST", "/rooms/ops", Message="Who is on call?").json()["ID"]
    answer = say("ops", "I am", ReplyTo=asked, ThreadOnly=True)
    page.reload()
    expect_inbox(page, 1)
    expect(page).to_have_title("(1) general · raft-chat")
    expect(room_link(page, "ops")).to_have_attribute("data-unread", "0")
    requests: list[str] = []
    page.on("request", lambda request: requests.append(request.url))
    say(ben("POST", "/direct", Users=["Ada"]).json()["Name"], "psst")
    say("ops", "for nobody")
    gone = say("ops", "@all by mistake")
    say("ops", "@all lunch")
    expect_inbox(page, 4)
    ben("DELETE", f"/rooms/ops/messages/{gone}")
    expect_inbox(page, 3)
    choose_for_room(page, "ops", "Notifications", "Nothing (mute)")
    expect_inbox(page, 1)
    assert not [url for url in requests if "/me/inbox" in url or "/me/threads" in url]
    ada("PUT", "/me/rooms/ops", Notify="mentions")
    expect_inbox(page, 3)

    page.press("#to-inbox", "Enter")
    texts = page.locator("#inbox .text")
    expect(texts).to_have_text(["psst", "@all lunch", "Who is on call?", "I am"])
    expect(page.locator("#inbox h2")).to_have_text(["Ben", "ops", "Thread in ops"])
    assert_accessible(page)
    page.locator("#inbox a").first.focus()
    for key in ("ArrowDown", "ArrowDown", "Enter"):
        page.keyboard.press(key)
    expect(page.locator(f'#thread-log [data-id="{answer}"]')).to_be_in_viewport()
    expect(row(page, asked)).to_be_in_viewport()
    expect_inbox(page, 1)
    assert_accessible(page)
    page.click("#follow")
    expect(page.locator("#follow")).to_have_text("Follow")
    page.click("#to-inbox")
    page.click("#inbox-all")
    say("ops", "unheard", ReplyTo=asked, ThreadOnly=True)
    say("ops", "@Ada one more")
    expect(texts).to_have_text(["@all lunch", "@Ada one more", "psst"])
    page.click("#inbox-unread")
    expect(texts).to_have_text(["@Ada one more", "psst"])
    page.click("#inbox-read")
    expect(page.get_by_text("Nothing new for you")).to_be_visible()
    expect_inbox(page, 0)

    open_room(page, "ops")
    choose(page.locator("#log .message", has_text="one more"), "Mark as unread")
    expect_inbox(page, 1)


@pytest.mark.deep
def test_a_window_that_nobody_looks_at_reads_nothing_and_rings(new_context: NewContext, node: Node) -> None:
    ben, page = Colleague(node, "Ben"), new_context().pages[0]
    page.add_init_script(WINDOW)
    page.clock.install()
    frames = received_frames(page)
    as_ada(page, node)
    ada = device(node, "Ada")
    asked = ada("POST", "/rooms/general", Message="All well?").json()["ID"]
    expect(row(page, asked)).to_be_visible()

    page.evaluate("setFocus(false)")
    urgent = ben.say("@Ada prod is down")
    page.wait_for_function("() => notes.length === 1")
    assert page.evaluate("notes[0].tag") == f"message-{urgent}"
    assert get(page, node, "/me/rooms")[0]["Unread"] == 1
    page.evaluate("setFocus(true)")
    expect_inbox(page, 0)
    expect(page.locator(".divider + .message")).to_contain_text("prod is down")
    assert page.evaluate("notes[0].closed")

    # The room is in view, but its thread is not.
    ben.say("No", ReplyTo=asked, ThreadOnly=True)
    page.wait_for_function("() => notes.at(-1).body === 'No'")
    ada("PUT", "/me/settings", PausedUntil=(datetime.now(UTC) + timedelta(hours=1)).isoformat())
    claimed = {"Claimed": {"ID": ben.say("At night", ReplyTo=asked, ThreadOnly=True), "Notify": False}}
    wait_for("the claim's answer", lambda: page.wait_for_timeout(50) or claimed in frames)
    expect_inbox(page, 1)

    page.clock.fast_forward("04:00")
    ben.say("While she is away")
    expect(page.get_by_text("While she is away", exact=True)).to_be_visible()
    expect(room_link(page, "general")).to_have_attribute("data-unread", "1")
    page.mouse.move(500, 300)
    expect(room_link(page, "general")).to_have_attribute("data-unread", "0")
    assert page.evaluate("notes.length") == 2


@pytest.mark.deep
def test_a_newcomer_lands_at_the_newest_message_behind_many_quiet_replies(new_context: NewContext, node: Node) -> None:
    ben = Colleague(node, "Ben")
    node.must_post("ops", "@all from long ago")
    post_all(node, [("general", "bot", "history")] * 100)
    newest = ben.say("The newest")

    def reply(n: int) -> None:
        body = {"User": "bot", "Message": f"reply {n}", "ReplyTo": newest, "ThreadOnly": True}
        httpx2.post(f"{node.url}/rooms/general", json=body, verify=NO_TLS, timeout=30).raise_for_status()

    with ThreadPoolExecutor(8) as pool:
        list(pool.map(reply, range(200)))
    page = as_ada(new_context().pages[0], node)
    expect(row(page, newest)).to_be_in_viewport()
    expect(page.locator(".replies")).to_contain_text("200 replies Last reply at")
    expect(page.locator("#rooms .has-unread, .divider, #log .parent")).to_have_count(0)
    expect_inbox(page, 0)


@pytest.mark.deep
def test_a_phone_shows_direct_messages_first_and_what_is_unread_below(new_context: NewContext, node: Node) -> None:
    context = new_context(viewport={"width": 390, "height": 844}, has_touch=True, is_mobile=True)
    page = as_ada(context.pages[0], node)
    register(node, "Ben")
    ada, ben = device(node, "Ada"), device(node, "Ben")
    for n in range(20):
        ada("PUT", f"/rooms/room-{n:02}", Create=True)
    ben("POST", f"/rooms/{ben('POST', '/direct', Users=['Ada']).json()['Name']}", Message="psst")
    ben("POST", "/rooms/room-19", Message="@Ada look")
    expect(page.locator("#menu")).to_have_attribute("data-count", "2")
    expect(page.locator("#menu")).to_have_accessible_name("Show rooms, 2 unread")
    show_sidebar(page)
    expect(page.locator("#rooms h2")).to_have_text(["Direct messages", "Rooms"])
    expect(page.locator("#rooms a").first).to_have_accessible_name("Ben, 1 unread")
    expect(page.locator("#out-of-view .name")).to_have_text(["room-19"])
    assert_accessible(page)
    room_link(page, "room-19").scroll_into_view_if_needed()
    expect(room_link(page, "room-19")).to_be_in_viewport()
    expect(page.locator("#out-of-view .name")).to_have_text(["Ben"])

    page.get_by_role("button", name="Rooms", exact=True).tap()
    page.reload()
    show_sidebar(page)
    expect(page.locator("#rooms .name")).to_have_text(["Ben", "general", "room-19"])
    page.get_by_role("button", name="Rooms", exact=True, expanded=False).press("Enter")
    expect(page.locator("#rooms a")).to_have_count(22)
