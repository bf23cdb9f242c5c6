"""Back from a holiday: the inbox's order and questions, and clearing the unread rooms by keyboard and by thumb."""

from __future__ import annotations

import pytest
from playwright.sync_api import BrowserContext, Locator, expect

from raftchat.client import SyncClient
from tests.browser.looks import assert_accessible, looks_right
from tests.browser.messages import as_ada
from tests.browser.unread import unread
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import open_page, open_room
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import device, register
from tests.support.nodes.posting import post_all
from tests.support.waiting import wait_for


class Holiday:
    """Ada has missed a request, an @all, an answer to her question, and a decision in a thread of Bob's."""

    def __init__(self, context: BrowserContext, node: Node) -> None:
        register(node, "Bob")
        self.page = as_ada(context.pages[0], node)
        self.ada, self.bob = device(node, "Ada"), device(node, "Bob")
        open_room(self.page, "elsewhere")
        self.rows, self.titles = self.page.locator("#inbox > li"), self.page.locator("#inbox h2")
        self.say("legal", "@Ada sign?")
        self.say("legal", "by the way")
        self.vendor = self.say("finance", "Which vendor?")
        for text in ("Paylo is cheaper", "We take Paylo"):
            self.say("finance", text, ReplyTo=self.vendor, ThreadOnly=True)
        asked = self.ada("POST", "/rooms/ops", Message="Who is on call?").json()["ID"]
        self.say("ops", "I am", ReplyTo=asked, ThreadOnly=True)
        self.say("kitchen", "@all cake")

    def say(self, room: str, text: str, **members: object) -> int:
        return int(self.bob("POST", f"/rooms/{room}", Message=text, **members).json()["ID"])

    def press(self, *keys: str) -> None:
        for key in keys:
            self.page.keyboard.press(key)

    def unread(self) -> dict[str, tuple[int, int]]:
        """Return the unread messages and mentions of each room that has some."""
        rooms = self.ada("GET", "/me/rooms").json()
        return {room["Name"]: (room["Unread"], room["Mentions"]) for room in rooms if room["Unread"]}

    def swipe(self, row: Locator, distance_px: int) -> None:
        box, touch = row.bounding_box(), self.page.context.new_cdp_session(self.page)
        assert box is not None
        for kind, x in ("touchStart", 280), ("touchMove", 280 + distance_px // 2), ("touchMove", 280 + distance_px):
            touch.send("Input.dispatchTouchEvent", {"type": kind, "touchPoints": [{"x": x, "y": box["y"] + 20}]})
        expect(row).to_have_attribute("data-swipe", "done" if distance_px < -150 else "begun")
        touch.send("Input.dispatchTouchEvent", {"type": "touchEnd", "touchPoints": []})


def test_keyboard_clears_inbox_and_rooms_and_undoes_each_step(new_context: NewContext, node: Node) -> None:
    holiday = Holiday(new_context(), node)
    page, before = holiday.page, holiday.unread()
    open_page(page, "inbox")
    expect(holiday.titles).to_have_text(["legal", "kitchen", "Thread in ops"])
    holiday.rows.last.get_by_role("button", expanded=True).click()
    expect(holiday.rows.last.locator(".peek")).to_have_text("Who is on call? Bob I am")
    holiday.rows.first.get_by_role("textbox").press("e")
    expect(holiday.rows.first.get_by_role("textbox")).to_have_value("e")

    page.focus("#inbox-unread")
    holiday.press("ArrowDown", "e", "e", "e")
    expect(page.locator("#inbox-next")).to_be_focused()
    wait_for("the thread is read", lambda: not holiday.ada("GET", "/me/inbox?unread=true").json())
    wait_for("the kitchen is read", lambda: "kitchen" not in holiday.unread())
    holiday.press("Enter")
    expect(holiday.titles).to_have_text(["finance", "legal"])
    expect(holiday.titles.first.locator("a")).to_be_focused()
    expect(holiday.rows.first.locator(".line")).to_have_accessible_name("Which vendor? Bob We take Paylo 2 new replies")
    holiday.press("Tab", "Tab", "Enter")
    expect(holiday.rows.first.locator(".divider + .message")).to_contain_text("Paylo is cheaper")
    assert_accessible(page)

    holiday.say("legal", "after it was shown")
    holiday.press("e", "e")
    expect(holiday.rows.locator(".lead")).to_have_text(["Bob after it was shown"])
    wait_for("only the later message is left", lambda: holiday.unread() == {"legal": (1, 0)})

    holiday.press("z", "z")
    expect(holiday.titles).to_have_text(["finance", "legal"])
    expect(holiday.titles.first.locator("a")).to_be_focused()
    wait_for("the request stays done", lambda: holiday.unread() == {"finance": (1, 0), "legal": (3, 0)})
    holiday.press("z", "z", "Control+z")
    expect(holiday.titles).to_have_text(["legal", "kitchen", "Thread in ops"])
    wait_for("all is as before", lambda: holiday.unread() == before | {"legal": (3, 1)})


@pytest.mark.sampled(group="short")
def test_done_on_a_rooms_only_message_leaves_its_threads_in_the_unread_rooms(
    new_context: NewContext, node: Node
) -> None:
    holiday = Holiday(new_context(), node)
    holiday.ada("PUT", "/me/rooms/finance", ReadID=holiday.vendor)
    holiday.say("finance", "@all more cake")
    open_page(holiday.page, "inbox")
    holiday.rows.filter(has_text="more cake").get_by_role("button", name="Done").click()
    expect(holiday.page.locator("#inbox-note")).to_contain_text("The room stays unread.")
    holiday.page.click("#inbox-rooms")
    expect(holiday.rows.first).to_contain_text("We take Paylo")


@pytest.mark.sampled(group="short")
def test_thumb_clears_rooms_by_swipe_or_button(new_context: NewContext, node: Node) -> None:
    holiday = Holiday(new_context(viewport={"width": 390, "height": 844}, has_touch=True, is_mobile=True), node)
    page, rooms = holiday.page, ["kitchen", "ops", "finance", "legal"]
    open_page(page, "inbox")
    page.tap("#inbox-rooms")
    expect(holiday.titles).to_have_text(rooms)
    expect(holiday.rows.last.get_by_role("link", name="mentions you Bob @Ada sign?")).to_be_visible()
    looks_right(page)
    holiday.swipe(holiday.rows.nth(1), -60)
    holiday.swipe(holiday.rows.first, -200)
    expect(holiday.titles).to_have_text(rooms[1:])
    holiday.rows.first.get_by_role("button", name="Done").tap()
    expect(page.locator("#inbox-note")).to_contain_text("ops was marked as read.")
    page.set_viewport_size({"width": 390, "height": 300})
    assert page.locator("#inbox-note p").evaluate("bar => innerHeight - bar.getBoundingClientRect().bottom") >= 12
    page.get_by_role("button", name="Undo").tap()
    expect(holiday.titles).to_have_text(rooms[1:])

    holiday.bob("DELETE", f"/rooms/finance/messages/{holiday.vendor}")
    expect(holiday.rows.nth(1)).not_to_contain_text("Which vendor?")
    page.tap("#inbox-read")
    expect(page.get_by_text("No unread rooms")).to_be_visible()
    expect(page.locator("#inbox-note")).to_contain_text("3 rooms were marked as read.")
    assert holiday.unread() == {}


@pytest.mark.parametrize("place", ["room", "busy room", "direct", "thread"])
@pytest.mark.sampled(2)
def test_done_passes_no_request_that_the_row_did_not_show(new_context: NewContext, node: Node, place: str) -> None:
    holiday = Holiday(new_context(), node)
    room = holiday.bob("POST", "/direct", Users=["Ada"]).json()["Name"] if place == "direct" else "deals"
    reply = {"ReplyTo": holiday.say(room, "Who signs?"), "ThreadOnly": True} if place == "thread" else {}
    if place == "busy room":
        holiday.say(room, "by the way")
    asked = [holiday.say(room, f"@Ada request {n}", **reply) for n in range(7)]
    before = holiday.unread()

    def wait_until_left(ids: list[int]) -> None:
        wait_for("the requests", lambda: sorted(set(unread(holiday.ada)) & set(asked)) == ids)

    open_page(holiday.page, "inbox")
    row = holiday.rows.filter(has_text="request")
    lines, texts = row.locator(".line .lead"), [f"Bob @Ada request {n}" for n in range(7)]
    expect(lines).to_have_text(texts[:5])
    expect(row).to_contain_text("2 more messages for you are waiting.")
    assert_accessible(holiday.page)
    row.locator("h2 a").press("e")
    expect(lines).to_have_text(texts[5:])
    wait_until_left(asked[5:])
    holiday.press("e")
    wait_until_left([])
    wait_for("only chatter keeps it unread", lambda: (room in holiday.unread()) == (place in ("busy room", "thread")))
    holiday.press("z")
    wait_until_left(asked[5:])
    expect(lines).to_have_text(texts[5:])
    holiday.press("z")
    expect(lines).to_have_text(texts[:5])
    wait_until_left(asked)
    wait_for("all is as before", lambda: holiday.unread() == before)


@pytest.mark.sampled(group="short")
def test_second_done_reads_the_room_although_its_count_lags(new_context: NewContext, node: Node) -> None:
    holiday = Holiday(new_context(), node)
    for n in range(7):
        holiday.say("deals", f"@Ada request {n}")
    holiday.page.reload()  # Now the count is the cluster's, and not of the messages that the page saw come.
    open_page(holiday.page, "inbox")
    row = holiday.rows.filter(has_text="request")
    row.locator("h2 a").press("e")
    expect(row.locator(".line")).to_have_count(2)
    holiday.press("e")
    expect(holiday.page.locator("#inbox-note p")).to_have_text("Marked as read.Undo")
    wait_for("it is read", lambda: "deals" not in holiday.unread())


@pytest.mark.sampled(group="short")
def test_row_takes_no_done_while_it_is_being_undone(new_context: NewContext, node: Node) -> None:
    holiday, held = Holiday(new_context(), node), []
    page = holiday.page
    for text in ("by the way", *(f"@Ada request {n}" for n in range(7))):
        holiday.say("deals", text)
    open_page(page, "inbox")
    row = holiday.rows.filter(has_text="request")
    row.locator("h2 a").press("e")
    expect(row.locator(".line")).to_have_count(2)
    page.route("**/me/rooms/deals/done", lambda route: held.append(route))
    holiday.press("z", "e")
    wait_for("the undo", lambda: page.title() and held)  # Playwright calls handlers only during a call.
    held.pop(0).continue_()
    expect(row.locator(".line")).to_have_count(5)
    assert held == []


@pytest.mark.sampled(group="short")
def test_open_row_lists_the_requests_that_it_folds(new_context: NewContext, node: Node) -> None:
    holiday = Holiday(new_context(), node)
    holiday.ada("POST", "/me/read")
    asked = [holiday.say("deals", f"@Ada request {n}") for n in range(15)]
    open_page(holiday.page, "inbox")
    expect(holiday.rows.locator(".line")).to_have_count(5)
    holiday.rows.get_by_role("button", name="Done").click()
    expect(holiday.rows.locator(".line .lead")).to_have_text(["Bob @Ada request 5", "Bob @Ada request 6"])
    wait_for("five are done", lambda: unread(holiday.ada) == asked[:4:-1])
    holiday.rows.get_by_role("button", name="Show 7 earlier messages").click()
    expect(holiday.rows.locator(".line")).to_have_count(0)


@pytest.mark.sampled(group="short")
def test_direct_rooms_chatter_is_counted_and_done_in_one_step(new_context: NewContext, node: Node) -> None:
    holiday = Holiday(new_context(), node)
    direct = holiday.bob("POST", "/direct", Users=["Ada"]).json()["Name"]
    for n in range(9):
        holiday.say(direct, f"chatter {n}")
    open_page(holiday.page, "inbox")
    row = holiday.rows.filter(has_text="chatter")
    expect(row.locator(".peek")).to_have_text("chatter 8 and 8 more messages")
    row.get_by_role("button", name="Done").click()
    wait_for("it is read", lambda: direct not in holiday.unread())


@pytest.mark.sampled(group="short")
@pytest.mark.parametrize("view", ["unread", "rooms"])
def test_request_is_confirmed_in_its_line_if_that_has_all_of_it(new_context: NewContext, node: Node, view: str) -> None:
    holiday = Holiday(new_context(), node)
    holiday.say("legal", "Mind this. " * 30 + "Lock the door", Confirm=True)
    holiday.say("ops", "Small print. " * 50, Confirm=True)
    for n in range(3):
        holiday.say("legal", f"chatter {n}")
    open_page(holiday.page, "inbox")
    holiday.page.click(f"#inbox-{view}")
    long = holiday.page.locator(".message-line", has_text="Small print")
    expect(long.get_by_role("link", name="Read and confirm")).to_be_visible()
    expect(long.get_by_role("button")).to_have_count(0)
    line = holiday.page.locator(".message-line", has_text="Lock the door")
    expect(line.get_by_role("link", name="asks you to confirm")).to_be_visible()
    line.get_by_role("button", name="Confirm").press("Enter")
    expect(line.get_by_role("button", name="You confirmed")).to_be_focused()
    assert node.history("legal")[2]["Reactions"][0]["Users"] == ["Ada"]
    looks_right(holiday.page)


@pytest.mark.sampled(group="short")
def test_search_dialog_leads_to_the_sidebars_pages_unless_a_room_has_that_name(
    new_context: NewContext, node: Node
) -> None:
    holiday = Holiday(new_context(), node)
    page = holiday.page
    for room in ("inbox-zero", "people"):
        holiday.say(room, "@Ada hello")
        expect(page.locator(f'[data-room="{room}"]')).to_be_visible()
    for typed, address in ("Inbox", "#//inbox"), ("tas", "#//tasks"), ("later", "#//later"), ("people", "#/people"):
        holiday.press("Control+k")
        page.fill("#switcher-name", typed)
        holiday.press("Enter")
        page.wait_for_url(f"**/{address}")


@pytest.mark.sampled(group="short")
def test_line_of_a_call_has_no_address(new_context: NewContext, node: Node) -> None:
    holiday = Holiday(new_context(), node)
    register(node, "Root", Role="admin")
    device(node, "Root")("PUT", "/team/calls", URL="https://meet.example.org/{id}")
    holiday.bob("POST", "/rooms/legal/calls")
    open_page(holiday.page, "inbox")
    holiday.page.click("#inbox-rooms")
    expect(holiday.rows.first.locator(".lead").last).to_have_text("Bob 📞 Call")


@pytest.mark.deep
def test_request_stands_first_behind_many_pages_of_mentions_of_everybody(new_context: NewContext, node: Node) -> None:
    holiday = Holiday(new_context(), node)
    post_all(node, [("kitchen", "baker", "@all more cake")] * 800)
    open_page(holiday.page, "inbox")
    expect(holiday.titles.first).to_have_text("legal")
    expect(holiday.rows.first).to_contain_text("@Ada sign?")


@pytest.mark.deep
def test_request_behind_more_messages_than_are_counted_is_done_and_undone(new_context: NewContext, node: Node) -> None:
    holiday = Holiday(new_context(), node)
    post_all(node, [("legal", "clerk", "filed")] * 3000)
    holiday.page.reload()
    open_page(holiday.page, "inbox")
    expect(holiday.rows.first).to_contain_text("@Ada sign?")
    holiday.rows.first.get_by_role("button", name="Done").click()
    expect(holiday.titles).to_have_text(["kitchen", "Thread in ops"])
    holiday.press("z")
    expect(holiday.rows.first).to_contain_text("@Ada sign?")
    holiday.page.click("#inbox-rooms")
    expect(holiday.rows.first.get_by_role("link", name="mentions you Bob @Ada sign?")).to_be_visible()


@pytest.mark.deep
def test_long_thread_is_read_to_its_start_and_comes_back_whole_after_undo(new_context: NewContext, node: Node) -> None:
    holiday = Holiday(new_context(), node)
    page, path = holiday.page, f"/me/threads/finance?ids={holiday.vendor}"
    holiday.ada("PUT", f"/me/threads/finance/{holiday.vendor}?back=true", ReadID=holiday.vendor)
    with SyncClient(node.url) as chat:
        for n in range(610):
            chat.post("finance", f"reply {n}", user="clerk", reply_to=holiday.vendor, thread_only=True)
    open_page(page, "inbox")
    holiday.rows.filter(has_text="Which vendor?").get_by_role("button", name="Done").click()
    wait_for("it is read", lambda: holiday.ada("GET", path).json()[0]["Unread"] == 0)
    holiday.press("z")
    wait_for("all of it is unread", lambda: holiday.ada("GET", path).json()[0]["ReadID"] == holiday.vendor)

    page.click("#inbox-rooms")
    page.get_by_role("button", name="612 new replies").click()
    page.get_by_role("button", name="Show 52 earlier messages").click()
    page.get_by_role("button", name="Show older messages").click()
    expect(page.locator("#inbox .text", has_text="reply 549")).to_be_attached()
