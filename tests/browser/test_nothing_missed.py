"""No mention is read unseen, no draft is lost, and nothing is posted that was meant otherwise."""

from contextlib import suppress
from pathlib import Path
from random import Random

import pytest
from playwright.sync_api import expect

from tests.browser.looks import AT_REST, assert_accessible
from tests.browser.messages import Colleague, as_ada, choose, row
from tests.browser.unread import WATCH, chatter, shown_ids, unread
from tests.support.browser.page import create_room, enter, log_in, open_page, open_room, room_link, visit
from tests.support.nodes.people import device, register, setup_link
from tests.support.waiting import wait_for


@pytest.mark.parametrize("between", [40, pytest.param(300, marks=pytest.mark.deep)])
def test_a_jump_leaves_the_mention_that_it_passes_unread(new_context, node, between):
    bob, page = Colleague(node, "Bob"), as_ada(new_context().pages[0], node)
    ada = device(node, "Ada")
    open_room(page, "elsewhere")
    chatter(node, 1)
    one = bob.say("@Ada one")
    chatter(node, between)
    two = bob.say("@Ada two")
    page.evaluate(f"location.hash = '#/general/{two}'")
    jump = page.get_by_role("button", name="Jump to your mention")
    expect(jump).to_be_visible()
    if between < 60:
        wait_for("what came before is read", lambda: ada("GET", "/me/rooms").json()[0]["ReadID"] == one - 1)
    page.reload()
    expect(jump).to_be_visible()
    assert_accessible(page)
    assert unread(ada) == [two, one]
    jump.click()
    expect(row(page, one)).to_be_in_viewport()
    wait_for("both are read", lambda: not unread(ada))
    expect(jump).to_be_hidden()


@pytest.mark.deep
def test_a_mention_beyond_what_the_cluster_counts_is_not_passed(new_context, node):
    register(node, "Ada")
    bob = Colleague(node, "Bob")
    one = bob.say("@Ada one")
    chatter(node, 1100)
    page = visit(new_context().pages[0], node, "/#/elsewhere")
    log_in(page, node, "Ada")
    page.evaluate(f"location.hash = '#/general/{bob.say('the end')}'")
    page.get_by_role("button", name="Jump to your mention").click()
    expect(row(page, one)).to_be_in_viewport()


@pytest.mark.sampled(group="short")
@pytest.mark.parametrize("place", ["direct", "thread"])
def test_what_a_jump_passed_is_marked_as_read_on_request(new_context, node, place):
    register(node, "Bob")
    page, bob = as_ada(new_context().pages[0], node), device(node, "Bob")
    room = bob("POST", "/direct", Users=["Ada"]).json()["Name"]
    root = bob("POST", f"/rooms/{room}", Message="a question").json()["ID"]
    reply = {"ReplyTo": root, "ThreadOnly": True} if place == "thread" else {}
    ids = [bob("POST", f"/rooms/{room}", Message="more", **reply).json()["ID"] for _ in range(40)]
    page.evaluate(f"location.hash = '#/{room}/{ids[-1]}'")
    expect(page.get_by_role("button", name="Jump to unread")).to_be_visible()
    ada = device(node, "Ada")
    assert set(ids) <= set(unread(ada))
    page.get_by_role("button", name="Mark as read").click()
    wait_for("all are read", lambda: not unread(ada))
    expect(page.locator(".catch-up")).to_be_hidden()


@pytest.mark.sampled(group="short")
def test_a_mention_in_a_thread_has_a_sign_and_can_be_marked_as_unread(new_context, node):
    bob, page = Colleague(node, "Bob"), as_ada(new_context().pages[0], node)
    root = bob.say("a question")
    chatter(node, 40)
    open_room(page, "elsewhere")
    reply = bob.say("@Ada?", ReplyTo=root, ThreadOnly=True)
    sign = room_link(page, "general").locator(".unread")
    expect(sign).to_have_attribute("data-count", "1")
    open_room(page, "general")
    page.locator("#scroll").press("End")
    page.get_by_role("button", name="Open unread thread").click()
    expect(sign).to_be_hidden()
    choose(page.locator(f'#thread-log [data-id="{reply}"]'), "Mark as unread")
    expect(sign).to_have_attribute("data-count", "1")
    page.click("#beside-close")
    assert unread(device(node, "Ada")) == [reply]


@pytest.mark.sampled(1)
@pytest.mark.parametrize("opens_later", [False, True])
def test_a_second_tab_erases_no_draft(new_context, node, opens_later):
    context = new_context()
    first, second = as_ada(context.pages[0], node), context.new_page()
    visit(second, node, "/#/elsewhere" if opens_later else "/#/general")
    first.fill("#message", "a long thought")
    first.wait_for_function("() => JSON.stringify(localStorage).includes('a long thought')")
    open_room(second, "general")
    enter(second, "something else")
    expect(first.locator("#log .text")).to_have_text(["something else"])
    first.reload()
    expect(first.locator("#message")).to_have_value("a long thought")


@pytest.mark.sampled(group="short")
def test_a_draft_is_stored_as_soon_as_its_tab_loses_the_focus(page, node):
    field = as_ada(page, node).locator("#message")
    stored = field.evaluate("""(field) => {
      field.value = "a long thought";
      field.dispatchEvent(new InputEvent("input", { bubbles: true }));
      dispatchEvent(new Event("blur"));
      return JSON.stringify(localStorage);
    }""")
    assert "a long thought" in stored


@pytest.mark.sampled(group="short")
@pytest.mark.parametrize("sent", ["a long thought", "a long thought, ended", "A long thought"])
def test_a_draft_that_a_second_tab_has_sent_does_not_return(new_context, node, sent):
    context = new_context()
    first = as_ada(context.pages[0], node)
    first.fill("#message", "a long thought")
    first.wait_for_function("() => JSON.stringify(localStorage).includes('a long thought')")
    second = visit(context.new_page(), node, "/#/general")
    second.fill("#message", sent)
    expect(first.locator("#message")).to_have_value(sent)
    second.press("#message", "Enter")
    expect(first.locator("#message")).to_have_value("")
    with suppress(TimeoutError):  # The assertion shows what is left.
        wait_for("an empty storage", lambda: "long thought" not in second.evaluate("JSON.stringify(localStorage)"), 20)
    assert {key: text for key, text in second.evaluate("({...localStorage})").items() if "long thought" in text} == {}


@pytest.mark.sampled(group="short")
def test_a_second_tab_sends_a_drafts_file_with_its_caption(new_context, node):
    context = new_context()
    first, second = as_ada(context.pages[0], node), visit(context.new_page(), node, "/#/general")
    with first.expect_file_chooser() as chooser:
        first.click("#composer .attach")
    chooser.value.set_files({"name": "plan.txt", "mimeType": "text/plain", "buffer": b"a plan"})
    first.fill("#message", "for Monday")
    expect(second.locator("#message")).to_have_value("for Monday")
    expect(second.locator(".tray small")).to_have_text("6 B")
    second.press("#message", "Enter")
    expect(first.locator("#log [data-id]")).to_contain_text(["plan.txt"])
    assert [message["Message"] for message in node.history("general")] == ["for Monday"]
    for page in (first, second):
        expect(page.locator("#message")).to_have_value("")
        expect(page.locator(".tray")).to_have_count(0)


@pytest.mark.sampled(group="short")
def test_a_thread_s_draft_is_found_again(new_context, node):
    root, page = Colleague(node, "Bob").say("a question"), as_ada(new_context().pages[0], node)
    choose(row(page, root), "Reply in thread")
    page.fill("#thread-message", "half an answer")
    open_room(page, "elsewhere")
    page.click("#to-later")
    page.click("#later-drafts")
    assert_accessible(page)
    page.get_by_role("link", name="Thread in general half an answer").press("Enter")
    expect(page.locator("#thread-message")).to_have_value("half an answer")
    expect(page.locator("#thread-message")).to_be_focused()


@pytest.mark.sampled(group="short")
def test_a_mistyped_command_stays_and_an_outsider_can_be_added(new_context, node):
    register(node, "Karl")
    page = as_ada(new_context().pages[0], node)
    enter(page, "/dm @Karl the offer is 90k")
    expect(page.locator("#confirm-no")).to_be_focused()
    page.keyboard.press("Enter")
    expect(page.locator("#message")).to_have_value("/dm @Karl the offer is 90k")
    create_room(page, "deals", private=True)
    enter(page, "\uff20Karl look at www.a.example")
    expect(page.locator("#hint")).to_contain_text("Karl cannot read this room")
    expect(page.locator("#log .text a")).to_have_attribute("href", "https://www.a.example")
    assert page.locator("#log .message").get_attribute("aria-label").endswith(": @Karl look at www.a.example")
    page.get_by_role("button", name="Add Karl").click()
    expect(page.locator("#hint")).to_be_empty()
    assert [(each["Name"], each["Unread"]) for each in device(node, "Karl")("GET", "/me/rooms").json()] == [
        ("deals", 1)
    ]
    page.evaluate("dispatchEvent(new KeyboardEvent('keydown', { key: '\u043b', code: 'KeyK', ctrlKey: true }))")
    expect(page.locator("#switcher")).to_be_visible()


def test_a_photo_loses_its_position_unless_the_sender_keeps_it(new_context, node):
    page, photo = as_ada(new_context().pages[0], node), Path(__file__).with_name("photo-gps.jpg")
    with page.expect_file_chooser() as chooser:
        page.get_by_role("button", name="Attach files").click()
    chooser.value.set_files([photo, photo, photo.with_name("photo.heic")])
    page.get_by_role("button", name="GPS: keep").nth(1).click()
    for card, text in zip(page.locator(".tray li").all(), ("removed", "location included", "a download"), strict=True):
        expect(card).to_contain_text(text)
    enter(page, "")
    files = wait_for("the post", lambda: node.get("/rooms/general").json())[0]["Files"]
    cleaned, kept = (node.get(f"/files/{each['Hash']}/a.jpg").content for each in files[:2])
    assert (kept, cleaned) == (photo.read_bytes(), kept[:68] + bytes(102) + kept[170:])
    assert (files[0]["Width"], files[0]["Height"]) == (300, 400), "upright"


@pytest.mark.sampled(group="medium")
def test_a_traveller_is_offered_the_time_zone_once(new_context, node):
    register(node, "Ada")
    (ada := device(node, "Ada"))("PUT", "/me/settings", TimeZone="Europe/Berlin")
    pages = [new_context(timezone_id=zone).pages[0] for zone in ("Europe/Rome", "Asia/Tokyo", "America/Lima")]
    for page in pages:
        log_in(visit(page, node), node, "Ada")
    pages[1].get_by_role("button", name="Keep").click()
    expect(pages[2].locator("#zone-offer")).to_contain_text("in Lima")
    for page in pages[:2]:
        page.reload()
        expect(page.locator("#to-account")).to_have_text("Ada")
        expect(page.locator("#zone-offer")).to_be_hidden()
    pages[2].get_by_role("button", name="Change", exact=True).click()
    wait_for("the zone", lambda: ada("GET", "/me/settings").json()["TimeZone"] == "America/Lima")


@pytest.mark.sampled(group="short")
def test_the_setup_link_takes_the_founder_s_account(page, node):
    expect(page.locator("#empty")).to_contain_text("open the setup link")
    as_ada(page, node)
    page.goto(setup_link(node))
    page.get_by_label("Team name").fill("Acme")
    page.get_by_role("button", name="Create team").click()
    expect(page.locator("#team-name")).to_have_text("Acme")
    assert (device(node, "Ada")("GET", "/me").json()["Role"], node.get("/rooms").status_code) == ("admin", 401)
    expect(page.locator(".setup-hint:visible")).to_have_count(0)


class Walk:
    """Ada has two tabs, and never asks for anything to be marked."""

    def __init__(self, context, node, seed):
        context.add_init_script(WATCH)
        self.random, self.node, self.bob = Random(seed), node, Colleague(node, "Bob")
        self.tabs = [as_ada(context.pages[0], node), visit(context.new_page(), node, "/#/general")]
        self.ada, self.mentions, self.words = device(node, "Ada"), [], []
        self.root = self.bob.say("a question")

    def hear(self, page):
        reply = self.random.choice(({}, {}, {"ReplyTo": self.root, "ThreadOnly": True}))
        for _ in range(2):
            self.mentions.append(self.bob.say("@Ada look", **reply))
            for _ in range(15 * bool(reply)):
                self.bob.say("more", **reply)
            chatter(self.node, self.random.choice((0, 30, 90)))

    def jump(self, page):
        page.evaluate(f"location.hash = '#/general/{self.random.choice([self.root, *self.mentions[-4:]])}'")

    def scroll(self, page):
        script = "(views, part) => views.forEach((view) => (view.scrollTop = view.scrollHeight * part))"
        page.locator(".scroll").evaluate_all(script, self.random.choice((0, 0.5, 1)))

    def leave(self, page):
        self.random.choice((lambda: open_room(page, "elsewhere"), lambda: open_page(page, "inbox"), page.reload))()

    def read_on(self, page):
        page.keyboard.press("Alt+j")

    def write(self, page):
        if fields := page.locator("textarea:visible").all():
            self.words.append(word := f"({len(self.words)})")
            (field := self.random.choice(fields)).press("Control+End")
            field.press_sequentially(word)
            if self.random.random() < 0.3:
                field.press("Enter")
                page.evaluate("document.querySelector('#confirm[open] #confirm-no')?.click()")

    def step(self):
        page = self.random.choice(self.tabs)
        # Playwright keeps all tabs focused, but a person leaves one to use the other.
        self.tabs[page is self.tabs[0]].evaluate("dispatchEvent(new Event('blur'))")
        acts = self.hear, self.jump, self.jump, self.scroll, self.leave, self.read_on, self.write, self.write
        self.random.choice(acts)(page)
        page.wait_for_selector('#state[data-state="live"]', state="attached")
        if page.evaluate("location.hash") == "#//inbox":  # The room's composer stays until that page is loaded.
            expect(page.locator("#inbox-page")).to_be_visible()
        page.evaluate(AT_REST)

    def check(self):
        for page in self.tabs:
            page.reload()
        read, stored = set(self.mentions) - set(unread(self.ada)), self.tabs[0].evaluate("({ ...localStorage })")
        assert read
        assert read - shown_ids(self.tabs[0]) == set()
        sent = self.ada("GET", "/search?q=from:Ada&limit=100").text
        assert [word for word in self.words if word not in sent + str(stored)] == []


@pytest.mark.sampled(group="longest")
@pytest.mark.parametrize("seed", [1, *(pytest.param(seed, marks=pytest.mark.deep) for seed in range(2, 7))])
def test_a_random_walk_reads_no_unseen_mention_and_loses_no_draft(new_context, node, seed):
    walk = Walk(new_context(), node, seed)
    for _ in range(70):
        walk.step()
    walk.check()
