"""After a morning away: the inbox's conversations, the key that reads on, and finding what was said."""

import pytest
from playwright.sync_api import expect

from tests.browser.looks import AT_REST, assert_accessible
from tests.browser.messages import Colleague, as_ada, choose
from tests.browser.unread import WATCH, chatter, shown_ids, unread
from tests.support.browser.page import open_page, open_room
from tests.support.nodes.people import device, register
from tests.support.waiting import wait_for


class Morning:
    """Ada is in another room."""

    def __init__(self, context, node):
        context.add_init_script(WATCH)
        register(node, "Bob")
        self.page = as_ada(context.pages[0], node)
        self.ada, self.bob = device(node, "Ada"), device(node, "Bob")
        self.direct = self.bob("POST", "/direct", Users=["Ada"]).json()["Name"]
        self.question = self.ada("POST", "/rooms/general", Message="Who is on call?").json()["ID"]
        open_room(self.page, "elsewhere")

    def say(self, room, text, **members):
        return self.bob("POST", f"/rooms/{room}", Message=text, **members).json()["ID"]

    def reply(self, text):
        return self.say("general", text, ReplyTo=self.question, ThreadOnly=True)

    def card(self, title):
        return self.page.locator(".conversation", has=self.page.get_by_role("heading", name=title, exact=True))

    def last(self, room):
        return self.ada("GET", f"/rooms/{room}").json()[-1]


@pytest.fixture
def morning(new_context, node):
    return Morning(new_context(), node)


def test_conversations_are_answered_in_place_and_leave_when_done(morning, node):
    page, ada = morning.page, morning.ada
    ada("POST", f"/rooms/{morning.direct}", Message="Lunch?")
    lunch, replies = morning.say(morning.direct, "Yes"), [morning.reply(text) for text in ("I am", "**until** six")]
    chatter(node, 3)
    mention = morning.say("general", "@Ada look")
    open_page(page, "inbox")
    room, thread, direct = map(morning.card, ("general", "Thread in general", "Bob"))
    texts = ["@Ada look", "Lunch?", "Yes", "Who is on call?", "I am", "until six"]
    expect(page.locator("#inbox .text")).to_have_text(texts)
    expect(thread.locator(".divider + .message")).to_contain_text("I am")
    assert_accessible(page)
    assert unread(ada) == [mention, *replies[::-1], lunch], "looking marks nothing"

    thread.get_by_role("textbox").press_sequentially("Thanks\n")
    expect(thread.locator("[data-id] .text").last).to_have_text("Thanks")
    assert morning.last("general").items() >= {"Thread": morning.question, "ThreadOnly": True}.items()
    room.evaluate("card => card.scrollIntoView()")
    room.get_by_role("textbox", name="Reply to Bob in #general").press_sequentially("Se")
    newer = morning.say("general", "@Ada and this")
    expect(room).to_contain_text("2 new")
    expect(room.locator(".text", has_text="and this")).to_be_in_viewport()
    page.keyboard.type("en\n")
    expect(room.locator("[data-id] .text")).to_have_text(["@Ada look", "@Ada and this", "Seen"])
    assert morning.last("general")["ReplyTo"] == mention
    wait_for("an answer reads", lambda: unread(ada) == [newer, lunch])

    # What arrives moves no conversation, and takes no keystroke.
    direct.get_by_role("textbox").press_sequentially("At ")
    later = morning.say(morning.direct, "When?")
    expect(direct.locator(".text").last).to_have_text("When?")
    page.keyboard.type("noon")
    expect(direct.get_by_role("textbox")).to_have_value("At noon")
    expect(page.locator("#inbox h2")).to_have_text(["general", "Bob", "Thread in general"])
    for card in (thread, room, direct):
        card.get_by_role("button", name="Done").press("Enter")
    expect(page.get_by_text("Nothing new for you")).to_be_visible()
    wait_for("all is read", lambda: not unread(ada))
    page.get_by_role("button", name="Undo").click()
    expect(direct.get_by_role("textbox")).to_have_value("At noon")
    wait_for("the undo", lambda: unread(ada) == [later, lunch])


def test_undo_takes_back_the_last_done_even_if_an_earlier_one_is_answered_later(morning, node):
    page, held = morning.page, []
    lunch = morning.say(morning.direct, "Lunch?")
    chatter(node, 3)
    morning.say("general", "@Ada look")
    open_page(page, "inbox")
    room, direct = map(morning.card, ("general", "Bob"))
    expect(page.locator("#inbox .text")).to_have_count(2)
    page.route("**/me/rooms/general/done", lambda route: held.append(route))
    for card in (room, direct):
        card.get_by_role("button", name="Done").click()
    expect(direct).to_have_count(0)
    (earlier,) = held
    with page.expect_request_finished(lambda request: request.url == earlier.request.url):
        earlier.continue_()
    expect(page.get_by_text("Nothing new for you")).to_be_visible()
    page.get_by_role("button", name="Undo").click()
    expect(direct).to_be_visible()
    wait_for("the undo", lambda: unread(morning.ada) == [lunch])


def test_done_removes_a_conversation_whose_items_were_read_again_before_the_answer_came(morning, node):
    page, held = morning.page, []
    chatter(node, 3)
    morning.say("general", "@Ada look")
    open_page(page, "inbox")
    room, direct = map(morning.card, ("general", "Bob"))
    expect(page.locator("#inbox .text")).to_have_count(1)
    page.route("**/me/rooms/general/done", lambda route: held.append(route))
    room.get_by_role("button", name="Done").click()
    morning.say(morning.direct, "Lunch?")
    expect(direct).to_be_visible()
    held.pop().fulfill(status=204)  # So the answer comes before the stream has the room's new record.
    expect(room).to_have_count(0)


@pytest.mark.sampled(group="short")
def test_the_inbox_and_the_open_room_share_one_draft(morning):
    page = morning.page
    open_room(page, "general")
    page.fill("#message", "half a")
    open_page(page, "inbox")
    morning.say("general", "@Ada look")
    field = morning.card("general").get_by_role("textbox")
    expect(field).to_have_value("half a")
    field.fill("a whole thought")
    open_room(page, "general")
    expect(page.locator("#message")).to_have_value("a whole thought")
    page.reload()
    expect(page.locator("#message")).to_have_value("a whole thought")


def test_an_answer_and_mark_all_as_read_close_only_what_they_are_about(morning, node):
    page, ada = morning.page, morning.ada
    register(node, "Cy")
    cy = device(node, "Cy")
    morning.say("news", "for nobody")
    ada("PUT", "/me/rooms/news", Joined=True)
    asked = [morning.say("ops", "@Ada sign?"), cy("POST", "/rooms/ops", Message="@Ada pay?").json()["ID"]]
    morning.say("ops", "for nobody")
    asked.append(morning.reply("@Ada when?"))
    asked.append(cy("POST", "/rooms/general", Message="@Ada?", ReplyTo=morning.question, ThreadOnly=True).json()["ID"])
    asked.append(morning.say(morning.direct, "Lunch?"))
    open_page(page, "inbox")
    for card in map(morning.card, ("ops", "Thread in general")):
        card.get_by_role("textbox").press_sequentially("Yes\n")
        expect(card.locator("[data-id] .text").last).to_have_text("Yes")
    assert unread(ada) == asked[::-1]

    page.click("#inbox-read")
    wait_for("the inbox is read", lambda: unread(ada) == [])
    rooms = {room["Name"]: room["Unread"] for room in ada("GET", "/me/rooms").json()}
    assert (rooms["news"], rooms["ops"]) == (1, 3)
    page.locator("#inbox-note").get_by_role("button", name="Undo").click()
    wait_for("all is unread again", lambda: unread(ada) == asked[::-1])
    expect(page.locator(".conversation")).to_have_count(3)


@pytest.mark.sampled(group="short")
def test_an_answer_leaves_a_folded_mention_unread(morning):
    page, ada = morning.page, morning.ada
    ids = [morning.say("general", f"@Ada {n}") for n in range(12)] + [morning.reply("@Ada too")]
    ids += [morning.reply("more") for _ in range(10)]
    open_page(page, "inbox")
    room, thread = morning.card("general"), morning.card("Thread in general")
    room.get_by_role("textbox").press_sequentially("Later\n")
    expect(room.locator("[data-id] .text").last).to_have_text("Later")
    thread.get_by_role("textbox").press_sequentially("Later\n")
    expect(thread.locator("[data-id] .text").last).to_have_text("Later")
    assert unread(ada) == ids[::-1]
    thread.get_by_role("button", name="Show 4 earlier messages").click()
    expect(thread.locator(".text")).to_have_count(13)


@pytest.mark.sampled(group="short")
def test_messages_keep_their_actions_and_go_with_their_room(morning):
    page, gone = morning.page, morning.reply("by mistake")
    kept = morning.reply("I am")
    morning.bob("PUT", "/rooms/deals", Private=True)
    morning.bob("PUT", "/rooms/deals/members/Ada", Role="member")
    morning.say("deals", "@Ada the offer")
    open_page(page, "inbox")
    texts, message = page.locator("#inbox .text"), page.locator(f'#inbox [data-id="{kept}"]')
    expect(texts).to_have_count(4)
    morning.bob("DELETE", f"/rooms/general/messages/{gone}")
    morning.bob("DELETE", "/rooms/deals/members/Ada")
    morning.bob("PUT", f"/rooms/general/messages/{kept}/reactions/👍")
    expect(texts).to_have_text(["Who is on call?", "I am"])
    message.locator(".reaction").click()
    expect(message.locator(".reaction")).to_have_text("👍 2")
    choose(message, "Show in room")
    expect(page.locator(f'#log [data-id="{morning.question}"]')).to_be_in_viewport()


@pytest.mark.sampled(group="short")
def test_a_dozen_conversations_fit_on_a_screen_and_open_in_place(morning):
    page, ada = morning.page, morning.ada
    page.set_viewport_size({"width": 1280, "height": 720})
    ids = [morning.say(f"room-{n}", f"@Ada look at **{n}**") for n in range(11)] + [morning.say(morning.direct, "psst")]
    requests = []
    expect(page.locator("#to-inbox .unread")).to_have_text("12")
    page.on("request", lambda request: requests.append(request.url))
    open_page(page, "inbox")
    rows, direct = page.locator(".conversation"), morning.card("Bob")
    expect(rows).to_have_count(12)
    expect(rows.first.locator(".peek")).to_have_text("Bob @Ada look at 10")
    expect(rows.last).to_be_in_viewport(ratio=1)
    assert not [url for url in requests if "around=" in url], "a closed row loads no messages"
    assert_accessible(page)

    rows.nth(10).locator(".peek").focus()
    for key in ("ArrowDown", "Enter"):
        page.keyboard.press(key)
    direct.get_by_role("textbox").fill("half a")
    direct.get_by_role("button", expanded=True).click()
    expect(page.locator("#inbox textarea")).to_have_count(0)
    direct.get_by_role("button", name="psst").click()
    expect(direct.get_by_role("textbox")).to_have_value("half a")
    assert unread(ada) == ids[::-1], "looking marks nothing"
    morning.card("room-0").get_by_role("button", name="Done").click()
    wait_for("a closed row is done", lambda: unread(ada) == ids[:0:-1])


@pytest.mark.deep
def test_all_unread_conversations_come_at_once_and_read_ones_in_steps(morning):
    page = morning.page
    for n in range(27):
        morning.say(f"room-{n}", "@Ada look")
    for _ in range(120):
        morning.say(morning.direct, "and")
    open_page(page, "inbox")
    expect(morning.card("Bob")).to_contain_text("120 new")
    expect(page.locator(".conversation")).to_have_count(28)
    page.click("#inbox-all")
    expect(page.locator(".conversation")).to_have_count(25)
    page.click("#inbox-more")
    expect(page.locator(".conversation")).to_have_count(28)
    expect(page.locator("#inbox-more")).to_be_hidden()


@pytest.mark.deep
def test_an_answer_reads_also_where_older_items_are_not_loaded(morning):
    for n in range(110):
        morning.say(f"room-{n % 30}", "@Ada look")
    morning.ada("POST", "/me/read")
    morning.say(morning.direct, "Lunch?")
    open_page(morning.page, "inbox")
    morning.page.click("#inbox-all")
    expect(morning.page.locator(".conversation")).to_have_count(25)
    morning.card("Bob").get_by_role("button", name="Lunch?").click()
    morning.card("Bob").get_by_role("textbox").press_sequentially("Yes\n")
    wait_for("it is read", lambda: not unread(morning.ada))


@pytest.mark.sampled(group="medium")
@pytest.mark.parametrize("width", [1280, pytest.param(800, marks=pytest.mark.deep)])
def test_one_key_shows_everything_that_is_unread(morning, node, width):
    page = morning.page
    page.set_viewport_size({"width": width, "height": 700})
    morning.ada("PUT", "/rooms/ops", Create=True)
    morning.ada("PUT", "/me/rooms/ops", Joined=True)
    ids = [morning.say("ops", text) for text in ("one", "a line\n" * 24, "two")]
    ids += [morning.reply(f"reply {n}") for n in range(20)] + [morning.say(morning.direct, "psst")]
    chatter(node, 100)
    ids.append(morning.say("general", "@Ada look"))
    chatter(node, 29)
    ids += [each["ID"] for each in node.history("general") if each["User"] == "somebody"]
    expect(page.locator('[data-room="general"] a')).to_have_attribute("data-unread", "130")

    def is_through():
        page.keyboard.press("Alt+j")
        page.evaluate(AT_REST)
        return page.get_by_text("Nothing new for you").is_visible()

    wait_for("the end", is_through, 45)
    expect(page.locator("#rooms .has-unread")).to_have_count(0)
    assert set(ids) - shown_ids(page) == set()


@pytest.mark.sampled(group="short")
def test_a_thread_is_named_by_its_question_and_results_keep_code(new_context, node):
    bob, page = Colleague(node, "Bob"), as_ada(new_context().pages[0], node)
    root = bob.say("Where is the **invoice**? Try `find`:\n```\nif lost:\n    invoice()\n```")
    page.evaluate(f"location.hash = '#/general/{bob.say('Here', ReplyTo=root, ThreadOnly=True)}'")
    expect(page.locator(".thread-title")).to_contain_text("Where is the invoice?")
    expect(page.locator(".thread-title small")).to_have_text("Thread in #general · 1 reply")
    page.click("#switch")
    page.fill("#switcher-name", "invoices")
    expect(page.locator("#switcher mark")).to_have_text(["invoice", "invoice"])
    assert page.locator("#switcher .result code").all_inner_texts() == ["find", "if lost:\n    invoice()"]
    assert_accessible(page)
    page.fill("#switcher-name", "fins")  # No form of it occurs, so its beginning is tried.
    expect(page.locator("#switcher mark")).to_have_text(["find"])
    page.fill("#switcher-name", "from: bob here")
    expect(page.locator("#switcher mark")).to_have_text(["Here"])
