"""Scheduled messages, reminders, and a status that ends, in the web client."""

import re
from datetime import UTC, datetime, timedelta

import pytest
from playwright.sync_api import expect

from tests.browser.looks import assert_accessible
from tests.browser.messages import Colleague, as_ada, choose, row
from tests.support.browser.page import create_room, enter, open_main_menu, open_page
from tests.support.nodes.people import device


def scheduled(ada):
    return ada("GET", "/me/scheduled").json()


def open_scheduled(page):
    page.click("#to-later")
    page.click("#later-scheduled")


def test_a_draft_with_its_file_is_scheduled_changed_and_sent(new_context, node):
    page = as_ada(new_context(timezone_id="Europe/Berlin").pages[0], node)
    ada, dialog = device(node, "Ada"), page.locator("#when-dialog")
    expect(page.locator("#later")).to_be_hidden()
    page.fill("#message", "good morning")
    with page.expect_file_chooser() as chooser, page.expect_response(re.compile("/files")):
        page.get_by_role("button", name="Attach files").click()
        chooser.value.set_files({"name": "plan.txt", "mimeType": "text/plain", "buffer": b"the plan"})
    page.click("#later")
    page.fill("#when-at", "2020-01-01T09:00")
    page.keyboard.press("Enter")
    expect(dialog.get_by_role("alert")).to_have_text("This time has passed. Choose a later one.")
    assert_accessible(page)
    page.keyboard.press("Escape")
    expect(page.locator("#message")).to_have_value("good morning")

    year = datetime.now(UTC).year + 1
    page.click("#later")
    page.fill("#when-at", f"{year}-07-01T09:00")
    page.keyboard.press("Enter")
    expect(page.locator("#message")).to_have_value("")
    expect(page.locator(".tray")).to_have_count(0)
    assert scheduled(ada)[0]["At"].startswith(f"{year}-07-01T07:00"), "summer time, whatever holds today"
    page.locator("#snackbar").get_by_role("button", name="Show").click()
    item = page.locator(".scheduled li")
    expect(item).to_contain_text("plan.txt")
    assert_accessible(page)
    item.get_by_role("button").click()
    page.get_by_role("menuitem", name="Edit").click()
    page.fill("#when-text", "good day")
    dialog.get_by_role("button", name="Save").click()
    expect(item).to_contain_text("good day")
    item.get_by_role("button").click()
    page.get_by_role("menuitem", name="Send now").click()
    expect(page.locator("#later-page")).to_contain_text("Nothing is scheduled")
    page.go_back()
    expect(page.locator("#log [data-id]")).to_contain_text("good day")
    expect(page.locator("#log [data-id]")).to_contain_text("plan.txt")


@pytest.mark.sampled(group="medium")
def test_a_message_whose_room_is_gone_says_so_and_is_moved_to_another(new_context, node):
    node.must_post("general", "hello")
    page = as_ada(new_context().pages[0], node)
    create_room(page, "deals", private=True)
    ada = device(node, "Ada")
    ada("POST", "/me/scheduled", RoomName="deals", Message="the offer", At=f"{datetime.now(UTC).year + 2}-01-01T09:00Z")
    ada("DELETE", "/rooms/deals")
    expect(page.locator("#to-later")).to_have_text("Later Not sent")
    page.reload()
    page.hover("#to-later")
    page.click("#to-later .tag")
    item = page.locator(".scheduled li")
    expect(item.locator(".tag, .form-error")).to_have_text(["Not sent", "That room was deleted."])
    assert_accessible(page)
    item.get_by_role("button").click()
    expect(page.get_by_role("menuitem")).to_have_text(["Edit", "Copy text", "Delete"])
    page.get_by_role("menuitem", name="Edit").click()
    page.get_by_role("button", name="Next week").click()
    expect(page.locator("#when .form-error")).to_have_text("Choose a room.")
    page.select_option("#when-room", "general")
    page.get_by_role("button", name="Now", exact=True).click()
    expect(item).to_have_count(0)
    expect(page.locator("#to-later")).to_have_text("Later")
    assert node.texts("general") == ["hello", "the offer"]


@pytest.mark.sampled(group="short")
def test_a_change_that_comes_too_late_says_so_and_keeps_its_text(new_context, node):
    page = as_ada(new_context().pages[0], node)
    ada, at = device(node, "Ada"), datetime.now(UTC) + timedelta(hours=1)
    id = ada("POST", "/me/scheduled", RoomName="general", Message="old", At=at.isoformat()).json()["ID"]
    open_scheduled(page)
    page.locator(".scheduled li").get_by_role("button").click()
    page.get_by_role("menuitem", name="Edit").click()
    page.fill("#when-text", "new")
    ada("PATCH", f"/me/scheduled/{id}", At=None)
    page.clock.set_fixed_time(at + timedelta(minutes=1))
    page.locator("#when").get_by_role("button", name="Save").click()
    expect(page.locator("#when-status")).to_contain_text("Your change came too late")
    expect(page.locator("#when-text")).to_have_value("new")


@pytest.mark.sampled(group="short")
def test_remind_takes_slacks_words_also_by_the_clock(new_context, node):
    page = as_ada(new_context(timezone_id="UTC").pages[0], node)
    page.fill("#message", "/remind me to call Bob in 3 days")
    page.click("#later")
    expect(page.locator("#when-text")).to_have_value("call Bob")
    page.keyboard.press("Enter")
    expect(page.locator("#message")).to_have_value("")
    (item,) = scheduled(device(node, "Ada"))
    assert (item["Kind"], item["Message"], item["At"][11:16]) == ("reminder", "call Bob", "09:00")

    page.clock.set_system_time(f"{int(item['At'][:4]) + 1}-06-15T12:00Z")  # On January 4, that time may have passed.
    page.fill("#message", "/remind me to pay on 1/4 at 9am")
    page.click("#later")
    expect(page.locator("#when-dialog")).to_contain_text("The time below is a guess")
    expect(page.locator("#when-text")).to_have_value("pay on 1/4 at 9am")
    assert page.input_value("#when-at").endswith("-01-04T09:00")
    expect(page.locator("#when-at")).to_be_focused()

    page.keyboard.press("Escape")
    page.fill("#message", "/remind list")
    page.keyboard.press("Enter")
    expect(page.locator(".scheduled li")).to_contain_text("call Bob")


@pytest.mark.sampled(group="short")
def test_a_reply_is_scheduled_once_although_its_answer_is_lost(new_context, node):
    root = Colleague(node, "Bob").say("Who is on call?")
    page = as_ada(new_context().pages[0], node)
    choose(row(page, root), "Reply in thread")
    page.fill("#thread-message", "I am")
    page.route("**/me/scheduled", lambda route: (route.fetch(), route.abort()), times=1)
    page.click("#thread-later")
    page.get_by_role("button", name="Next week").click()
    expect(page.locator("#when-status")).to_have_class("status-line bad")
    page.get_by_role("button", name="Next week").click()
    expect(page.locator("#thread-message")).to_have_value("")
    assert [(each["ReplyTo"], each["ThreadOnly"]) for each in scheduled(device(node, "Ada"))] == [(root, True)]


def test_reminders_of_a_note_and_of_a_message_reach_the_inbox(new_context, node):
    question = Colleague(node, "Bob").say("Can you sign this?")
    page = as_ada(new_context().pages[0], node)
    choose(row(page, question), "Remind me")
    page.get_by_role("button", name="In 1 hour").press("Enter")
    expect(row(page, question).locator(".saved-mark")).to_be_visible()
    expect(page.locator("dialog[open]")).to_have_count(0)  # It may close after the mark, and would take the keys.
    page.locator("#message").press_sequentially("/rem")
    expect(page.get_by_role("option")).to_contain_text("/remind")
    page.keyboard.press("Tab")
    page.keyboard.type("water the plants\n")
    expect(page.locator("#when-text")).to_have_value("water the plants")
    page.get_by_role("button", name="Next week").click()
    expect(page.locator("#message")).to_have_value("")
    ada = device(node, "Ada")
    for item in scheduled(ada):
        ada("PATCH", f"/me/scheduled/{item['ID']}", At=None)
    open_page(page, "inbox")
    expect(page.locator("#inbox .linked-text")).to_have_text("Can you sign this?")
    expect(page.locator("#inbox")).to_contain_text("water the plants")
    assert node.texts("general") == ["Can you sign this?"]
    for number in range(2):
        page.locator("#inbox").get_by_role("button", name="Snooze").nth(number).click()
        page.get_by_role("button", name="In 20 minutes").click()
        expect(page.locator("dialog[open]")).to_have_count(0)
    assert {each.get("SavedID") or each["Message"] for each in scheduled(ada)} == {question, "water the plants"}


@pytest.mark.sampled(group="short")
def test_a_listed_reminder_shows_its_message_until_that_is_deleted(new_context, node):
    bob = Colleague(node, "Bob")
    question = bob.say("Can you sign this?")
    page, at = as_ada(new_context().pages[0], node), datetime.now(UTC) + timedelta(hours=1)
    device(node, "Ada")("PUT", f"/me/saved/general/{question}", RemindAt=at.isoformat())
    open_scheduled(page)
    expect(page.locator(".scheduled .linked-text")).to_have_text("Can you sign this?")
    bob.do("DELETE", f"/messages/{question}")
    expect(page.locator(".scheduled li")).to_contain_text("The message was deleted")
    expect(page.locator("#later-page")).not_to_contain_text("sign this")


@pytest.mark.sampled(group="medium")
def test_a_repeating_reminder_for_a_room_is_typed_changed_stopped_and_resumed(new_context, node):
    bob = Colleague(node, "Bob")
    bob.say("hello")
    page = as_ada(new_context(timezone_id="Europe/Berlin").pages[0], node)
    ada, item = device(node, "Ada"), page.locator(".scheduled li")
    page.fill("#message", "/remind #general to water the plants every Monday at 8:30")
    page.keyboard.press("Enter")
    page.get_by_role("checkbox", name="Monday").uncheck()
    page.keyboard.press("Enter")
    expect(page.locator("#when .form-error")).to_have_text("Choose at least one day.")
    assert_accessible(page)
    page.get_by_role("checkbox", name="Friday").check()
    page.keyboard.press("Enter")
    expect(page.locator("#snackbar")).to_contain_text("Reminder set for general: Every Friday at 8:30")
    (own,) = scheduled(ada)
    assert own["Repeat"] == {"Every": "week", "Days": ["friday"], "Time": "08:30", "TimeZone": "Europe/Berlin"}

    bob.do("DELETE", f"/reminders/{own['ID']}")
    device(node, "Bob")("POST", "/rooms/general/reminders", Message="sing", Repeat=own["Repeat"])
    page.click("#to-settings")
    page.get_by_role("menuitem", name="More…").click()
    page.get_by_role("menuitem", name="Reminders").click()
    expect(page.locator("#reminders-dialog li")).to_contain_text("Set by Bob · Every Friday")
    page.get_by_role("button", name="Stop", exact=True).click()
    page.click("#confirm-yes")
    expect(page.locator("#reminders-dialog")).to_contain_text("This room has no reminders.")
    page.keyboard.press("Escape")

    page.click("#to-later .tag")
    expect(item).to_contain_text("It was stopped by Bob.")
    item.get_by_role("button").click()
    page.get_by_role("menuitem", name="Edit").click()
    page.select_option("#when-repeat", "month")
    page.fill("#when-day", "31")
    page.get_by_role("button", name="Save and resume").click()
    expect(item.locator("small")).to_have_text([re.compile("^Every month on the last day at 8:30")])


@pytest.mark.sampled(group="short")
def test_a_status_and_a_pause_have_an_end(new_context, node):
    page = as_ada(new_context(timezone_id="UTC").pages[0], node)
    ada = device(node, "Ada")
    open_main_menu(page)
    page.click("#to-status")
    page.get_by_role("button", name="In a meeting").click()
    page.fill("#status-text", ":palm_tree: In a meeting")
    assert_accessible(page)
    page.locator("#status").get_by_role("button", name="Save").click()
    open_page(page, "profile")
    expect(page.locator(".details")).to_contain_text("🌴 In a meeting until")
    left = datetime.fromisoformat(ada("GET", "/me/profile").json()["StatusUntil"]) - datetime.now(UTC)
    assert timedelta(minutes=55) < left < timedelta(minutes=62)
    ada("PUT", "/me/profile", StatusUntil=(datetime.now(UTC) + timedelta(seconds=3)).isoformat())
    expect(page.locator(".details")).not_to_contain_text("In a meeting", timeout=15_000)

    until = f"{datetime.now(UTC).year + 1}-07-01T09:00"
    page.click("#pause")
    page.get_by_role("menuitem", name="Until a date…").click()
    page.fill("#when-at", until)
    page.keyboard.press("Enter")
    expect(page.locator(".foot .quiet")).to_contain_text("Paused until")
    assert ada("GET", "/me/settings").json()["PausedUntil"].startswith(until)


@pytest.mark.sampled(group="short")
def test_a_guessed_rule_is_checked_and_changed_in_the_dialog(new_context, node):
    page = as_ada(new_context(timezone_id="Africa/Cairo").pages[0], node)
    enter(page, "/remind me to put out the bins every 2 weeks starting Monday")
    expect(page.locator("dialog[open]")).to_contain_text("The time below is a guess.")
    expect(page.locator("#when-rule")).to_contain_text("Every 2 weeks (Monday) at 9:00")
    page.select_option("#when-repeat", "weekday")
    expect(page.locator("#when-rule")).to_contain_text("Sunday")
    page.select_option("#when-repeat", "month")
    page.select_option("#when-week", "-1")
    assert_accessible(page)
    page.get_by_role("button", name="Set reminder").click()
    expect(page.locator("#snackbar")).to_contain_text("Every 2 months (last Monday)")
    (rule,) = (each["Repeat"] for each in scheduled(device(node, "Ada")))
    assert (rule["Every"], rule["Interval"], rule["Week"], rule["Days"]) == ("months", 2, -1, ["monday"])


@pytest.mark.sampled(group="short")
def test_a_message_that_was_scheduled_into_the_notes_arrives_unread(new_context, node):
    Colleague(node, "Bob").say("hello")
    page, ada = as_ada(new_context().pages[0], node), device(node, "Ada")
    notes, at = ada("POST", "/direct", Users=["Ada"]).json()["Name"], datetime.now(UTC) + timedelta(seconds=2)
    ada("POST", "/me/scheduled", RoomName=notes, Message="buy milk", At=at.isoformat())
    expect(page.locator("#to-inbox")).to_contain_text("1", timeout=15_000)
    open_page(page, "inbox")
    expect(page.locator("#inbox")).to_contain_text("buy milk")
    page.evaluate("room => (location.hash = `#/${room}`)", notes)
    expect(page.locator("#log .divider")).to_have_count(1)
    expect(page.locator("#to-inbox")).not_to_contain_text("1")


@pytest.mark.sampled(group="short")
def test_status_that_is_edited_under_profile_keeps_its_end(new_context, node):
    page = as_ada(new_context().pages[0], node)
    ada = device(node, "Ada")
    before = ada("PUT", "/me/profile", Status="Lunch", StatusUntil=(datetime.now(UTC) + timedelta(hours=1)).isoformat())
    open_page(page, "profile")
    expect(page.locator("#profile-page")).to_contain_text("Lunch")
    page.click("#to-edit-profile")
    page.get_by_role("dialog").get_by_label("Status").fill("Long lunch")
    page.keyboard.press("Enter")
    expect(page.locator("#profile-page")).to_contain_text("Long lunch")
    assert ada("GET", "/me/profile").json()["StatusUntil"] == before.json()["StatusUntil"]
