"""Paused notifications and urgent messages in the web client."""

import httpx2
from playwright.sync_api import expect

from tests.browser.dialogs import settings
from tests.browser.looks import looks_right, photograph
from tests.browser.messages import Colleague, as_ada, row
from tests.support.browser.page import visit_as
from tests.support.nodes.people import device, register
from tests.support.waiting import wait_for

ASLEEP = {"PausedUntil": "2999-01-01T00:00:00Z"}


def test_writer_learns_of_a_pause_sends_as_urgent_and_sees_who_has_read_it(page, node):
    hello = Colleague(node, "Bob").say("hello")
    register(node, "Eve")
    bob = device(node, "Bob")
    bob("PUT", "/me/settings", **ASLEEP)
    device(node, "Eve")("PUT", "/me/settings", UrgentFrom="nobody")
    row(as_ada(page, node), hello).locator(".byline strong").click()
    expect(page.locator(".person-card")).to_contain_text("Notifications are paused")
    looks_right(page)
    page.keyboard.press("Escape")
    note = page.locator("#urgent-note")
    page.fill("#message", "@Bob and @Eve the site is down")
    expect(note).to_have_text("Notifications are paused for Bob · No device to ring: Bob")
    page.click("#post-menu")
    page.get_by_role("menuitemcheckbox", name="Urgent").click()
    expect(note).to_have_text("Urgent messages refused: Eve · No device to ring: Bob")
    looks_right(page)
    page.press("#message", "Enter")
    states = page.locator("#log .urgent-mark [data-state]")
    expect(states).to_have_text(["Urgent messages refused: Eve", "No device to ring: Bob"])
    bob("PUT", "/me/rooms/general", ReadID=node.history("general")[-1]["ID"])
    page.reload()
    expect(states).to_have_text(["Seen by Bob", "Urgent messages refused: Eve"])
    looks_right(page)


def test_open_page_rings_through_a_pause_and_a_mute_until_the_message_is_opened(page, node):
    Colleague(node, "Bob").say("hello")
    bob = device(node, "Bob")
    as_ada(page, node)
    device(node, "Ada")("PUT", "/me/settings", **ASLEEP)
    bob("PUT", "/rooms/ops", Create=True)
    device(node, "Ada")("PUT", "/me/rooms/ops", Notify="nothing")
    id = bob("POST", "/rooms/ops", Message="@Ada the <b>site</b> is down", Urgent=True).json()["ID"]
    banner = page.locator("#urgent-ring")
    expect(banner).to_have_text("Urgent: Bob in ops@Ada the <b>site</b> is down")
    looks_right(page)
    page.click("#to-inbox")
    expect(page.locator("#inbox-page")).to_contain_text("@Ada the <b>site</b> is down")
    banner.get_by_role("link").press("Enter")
    expect(row(page, id).locator(".urgent-mark")).to_have_text("Urgent")
    expect(banner).to_be_empty()
    wait_for("the read mark", lambda: bob("GET", f"/rooms/ops/messages/{id}/urgent").json()[0]["State"] == "seen")


def test_page_counts_as_a_device_only_once_it_may_make_a_sound(new_context, node):
    page = new_context().pages[0]
    Colleague(node, "Bob").say("hello")
    # To the browser, each of the test's looks into the page is a use.
    page.add_init_script("""{
      const userActivation = { hasBeenActive: false };
      Object.defineProperty(navigator, "userActivation", { value: userActivation });
      addEventListener("pointerdown", () => (userActivation.hasBeenActive = true), true);
    }""")
    as_ada(page, node).mouse.move(600, 300)
    bob = device(node, "Bob")
    expect(page.locator("#urgent-ring")).to_be_attached()
    wait_for("Ada is online", lambda: "Ada" in bob("GET", "/me/presence").text)
    assert bob("GET", "/users/Ada/availability").json()["NotRung"] == "no_device"
    page.click("#message")
    wait_for("the page counts", lambda: "NotRung" not in bob("GET", "/users/Ada/availability").json())


def test_hook_gets_a_group_in_its_dialog_and_the_room_sees_why_an_alert_did_not_ring(new_context, node):
    register(node, "Ada", Role="admin")
    Colleague(node, "Bob").say("hello")
    ada = device(node, "Ada")
    ada("PUT", "/team/groups/oncall", Users=["Bob"])
    url = ada("POST", "/rooms/general/hooks", Label="Alerts").json()["URL"]
    settings(page := visit_as(new_context().pages[0], node, "Ada"))
    page.get_by_role("button", name="Webhooks", exact=True).click()
    page.get_by_role("button", name="Critical alerts of Alerts").click()
    page.get_by_label("Group on call").select_option("oncall")
    looks_right(page)
    page.get_by_role("button", name="Save").click()
    expect(page.locator("#hooks-dialog")).to_contain_text("Critical alerts are urgent for @oncall")
    looks_right(page)
    page.reload()
    for _ in range(2):
        httpx2.post(url, json={"text": "The backup failed", "Urgent": True}, timeout=15).raise_for_status()
    marks = ["UrgentNo device to ring: Bob", "Nobody was rung: this alert has rung in the last four hours."]
    expect(page.locator("#log .urgent-mark")).to_have_text(marks)
    looks_right(page)


def test_urgent_draft_for_everybody_is_refused_before_any_question_and_stays_urgent(page, node):
    Colleague(node, "Bob").say("hello")
    for number in range(11):
        register(node, f"person{number}")
        device(node, f"person{number}")("PUT", "/me/rooms/general", Joined=True)
    as_ada(page, node).click("#post-menu")
    page.get_by_role("menuitemcheckbox", name="Urgent").click()
    page.fill("#message", "@all fire!")
    why = "An urgent message cannot ring everybody. Mention the people or the group that it should ring."
    expect(page.locator("#urgent-note")).to_have_text(why)
    page.press("#message", "Enter")
    expect(page.locator("#error")).to_have_text(f"Not sent. {why}")
    expect(page.locator("#message")).to_have_value("@all fire!")
    expect(page.locator("dialog[open], #log .pending")).to_have_count(0)
    photograph(page, "urgent-for-everybody")
    looks_right(page)
    page.fill("#message", "@Bob fire!")
    page.press("#message", "Enter")
    expect(page.locator("#log .urgent-mark strong")).to_have_text("Urgent")
