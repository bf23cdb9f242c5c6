"""Creating polls and voting in the web client."""

import pytest
from playwright.sync_api import expect

from tests.browser.looks import PHONE, looks_right
from tests.browser.messages import Colleague, as_ada, choose, row
from tests.support.browser.page import enter, visit
from tests.support.nodes.people import device, register


def test_poll_needs_options_and_shows_each_vote_as_it_changes(page, node):
    bob = Colleague(node, "Bob")
    bob.say("hello")
    as_ada(page, node).click("#post-menu")
    page.get_by_role("menuitem", name="Create a poll").click()
    page.get_by_label("Question").fill("Lunch <b>today</b>?")
    page.keyboard.press("Enter")
    expect(page.locator("#poll .form-error")).to_have_text("A poll needs 2 to 10 options.")
    looks_right(page)
    page.keyboard.type("Pizza\n\nSoup")
    page.get_by_role("button", name="Post poll").press("Enter")
    poll = page.get_by_role("group", name="Poll: Lunch <b>today</b>?")
    options = poll.get_by_role("button")
    options.first.press("Space")
    id = node.history("general")[-1]["ID"]
    for emoji in ("1️⃣", "👍"):
        bob.do("PUT", f"/messages/{id}/reactions/{emoji}")
    expect(options).to_have_text(["Pizza 2", "Soup 0"])
    expect(row(page, id).locator(".reaction")).to_have_text(["👍 1"])
    for key in ("Tab", "Space", "Tab", "Enter"):
        page.keyboard.press(key)
    expect(poll.get_by_role("button", pressed=True)).to_have_text(["Soup 1"])
    expect(poll.locator("[open] p")).to_have_text(["Pizza: Bob", "Soup: Ada"])
    expect(row(page, id).get_by_role("button", name="Edit this message")).to_have_count(0)
    looks_right(page)
    options.last.click()
    expect(poll.locator("summary")).to_have_text("1 person voted")
    poll.locator("[open] p").first.evaluate("names => names.append(', somebody'.repeat(2000))")
    assert poll.bounding_box()["height"] < page.viewport_size["height"]


@pytest.mark.sampled(group="short")
def test_slash_command_posts_its_poll_in_the_thread(page, node):
    root = Colleague(node, "Bob").say("hello")
    choose(row(as_ada(page, node), root), "Reply in thread")
    page.fill("#thread-message", '/poll "Which days?" "Monday" “Friday”')
    page.keyboard.press("Enter")
    page.get_by_label("Question").press("Escape")
    expect(page.locator("#thread-message"), "closing the dialog keeps the command").not_to_have_value("")
    page.press("#thread-message", "Enter")
    page.get_by_label("People may choose several options").check()
    page.get_by_role("button", name="Post poll").click()
    options = page.locator("#thread-scroll .poll button")
    options.first.click()
    options.last.click()
    expect(options).to_have_text(["Monday 1", "Friday 1"])
    expect(page.locator("#log .poll")).to_have_count(0)
    expect(page.locator("#thread-message")).to_have_value("")


@pytest.mark.sampled(group="short")
def test_poll_for_a_thread_never_goes_to_the_room_when_its_parent_is_deleted(page, node):
    bob = Colleague(node, "Bob")
    root, lone = bob.say("Lunch?"), bob.say("Coffee?")
    reply = bob.say("At noon", ReplyTo=root, ThreadOnly=True)

    def post_after_deleting(parent):
        page.fill("#thread-message", '/poll "Where?" "Here" "There"')
        page.keyboard.press("Enter")
        expect(page.get_by_label("Question")).to_have_value("Where?")
        bob.do("DELETE", f"/messages/{parent}")
        page.get_by_role("button", name="Post poll").click()

    row(as_ada(page, node), root).get_by_title("Open the thread").click()
    shown = page.locator(f'#thread-scroll [data-id="{reply}"]')
    shown.hover()
    shown.get_by_role("button", name="Reply to this message").click()
    post_after_deleting(reply)
    expect(page.locator("#thread-scroll .poll")).to_have_count(1)
    page.click("#beside-close")
    choose(row(page, lone), "Reply in thread")
    post_after_deleting(lone)
    expect(page.locator("#poll-dialog").get_by_role("status")).to_have_text("Not sent: this thread no longer exists.")
    assert [each.get("Thread") for each in bob.do("GET", "").json()] == [None, root]


@pytest.mark.sampled(group="medium")
def test_phone_offers_polls_in_the_rooms_menu_and_a_guest_is_asked_to_log_in(new_context, page, node):
    node.must_post("general", "hello")
    phone = as_ada(new_context(**PHONE).pages[0], node)
    expect(phone.locator("#post-menu")).to_be_hidden()
    phone.click("#to-settings")
    phone.get_by_role("menuitem", name="More…").click()
    phone.get_by_role("menuitem", name="Create a poll").click()
    phone.get_by_label("Question").fill("Lunch?")
    phone.fill("#poll-options", f"Pizza\n{'o' * 100}")
    phone.go_back()
    phone.click("#to-settings")
    phone.get_by_role("menuitem", name="More…").click()
    phone.get_by_role("menuitem", name="Create a poll").click()
    expect(phone.get_by_label("Question"), "Back loses nothing").to_have_value("Lunch?")
    phone.get_by_role("button", name="Post poll").click()
    expect(phone.locator(".poll button b").last).to_be_in_viewport()
    looks_right(phone)
    expect(visit(page, node).locator(".poll")).to_contain_text("Log in to vote")


@pytest.mark.sampled(group="short")
@pytest.mark.parametrize("command", ["/poll Lunch?", "/remind me to pay tomorrow"])
def test_dialog_closes_when_the_login_ends(new_context, node, command):
    page = as_ada(new_context().pages[0], node)
    register(node, "root", Role="admin")
    enter(page, command)
    expect(page.locator("dialog[open]")).to_be_visible()
    device(node, "root")("DELETE", "/users/Ada/sessions")
    expect(page.locator("dialog[open]")).to_have_count(0)


@pytest.mark.sampled(group="short")
def test_vote_waits_offline_and_a_closed_poll_takes_none(new_context, node):
    Colleague(node, "Bob").say("hello")
    context = new_context()
    page = as_ada(context.pages[0], node)
    id = device(node, "Ada")("POST", "/rooms/general/polls", Question="Lunch?", Options=["Pizza", "Soup"]).json()["ID"]
    poll, options = page.locator(".poll"), page.locator(".poll button")
    expect(options).to_have_count(2)
    context.set_offline(True)
    options.first.click()
    options.last.click()
    expect(options).to_have_text(["Pizza 0", "Soup 1"])
    expect(poll).to_contain_text("Your vote is sent as soon as")
    looks_right(page)
    context.set_offline(False)
    expect(poll).not_to_contain_text("Your vote is sent as soon as", timeout=15_000)
    choose(row(page, id), "Close poll")
    expect(poll).to_contain_text("Voting has ended")
    expect(options.first).to_be_disabled()
    assert [each["Emoji"] for each in node.history("general")[-1]["Reactions"]] == ["2️⃣"]
    choose(row(page, id), "Reopen poll")
    expect(options.first).to_be_enabled()
