"""A thread stays in its room when its first message goes, and readers see what the room keeps."""

import httpx2
import pytest
from playwright.sync_api import expect

from tests.browser.looks import looks_right
from tests.browser.messages import Colleague, as_ada, row
from tests.support.plain import NO_TLS


@pytest.mark.sampled(group="medium")
def test_thread_outlives_its_deleted_or_expired_first_message(new_context, node):
    ben = Colleague(node, "Ben")
    page = as_ada(new_context().pages[0], node)
    old, root = ben.say("Old news"), ben.say("Lunch?")
    late, first = (
        ben.say(text, ReplyTo=id, ThreadOnly=True) for id, text in ((old, "@Ada see this"), (root, "At noon"))
    )
    expect(row(page, root).locator(".count")).to_have_text("1 reply")
    expect(page.locator("#to-retention, .retention-note")).to_have_count(0)

    ben.do("DELETE", f"/messages/{root}")
    expect(row(page, root).locator(".body")).to_have_text("The first message of this thread was deleted.")
    row(page, root).get_by_title("Open the thread").click()
    thread = page.get_by_role("region", name="Thread")
    thread.get_by_role("button", name="Follow", exact=True).click()
    expect(thread.get_by_role("button", name="Following")).to_be_visible()
    thread.get_by_role("textbox", name="Reply in thread").fill("Fine")
    page.keyboard.press("Enter")
    expect(row(page, root).locator(".count")).to_have_text("2 replies")
    expect(thread.locator(".message .text")).to_have_text(["At noon", "Fine"])
    expect(thread.locator(".parent")).to_have_count(0)
    ben.do("DELETE", f"/messages/{first}")
    expect(row(page, root).locator(".count")).to_have_text("1 reply")
    looks_right(page)
    page.click("#beside-close")

    httpx2.put(f"{node.url}/rooms/general/retention", json={"MaxMessages": 3}, verify=NO_TLS).raise_for_status()
    for _ in ("live", "after a reload"):
        expect(page.locator("#log .body")).to_contain_text(["removed by the retention policy"] * 2, timeout=30_000)
        expect(page.locator(".retention-note")).to_contain_text("This room keeps only its newest 3 messages.")
        expect(row(page, old).locator(".new")).to_have_text("1 new")
        page.reload()
    page.click("#to-retention")
    expect(page.get_by_role("dialog")).to_contain_text("This room keeps only its newest 3 messages.")
    page.keyboard.press("Escape")

    page.click("#to-inbox")
    expect(page.locator("#inbox-page .gone")).to_have_count(1)
    page.goto(f"{node.url}/#/general/{late}")
    expect(thread.locator(".message .text")).to_have_text(["@Ada see this"])
    ben.do("DELETE", f"/messages/{late}")
    expect(page.locator("#log .message")).to_have_count(1)
    expect(row(page, root)).to_be_visible()
    expect(thread).to_contain_text("The messages of this thread were removed or moved.")
    thread.get_by_role("textbox", name="Reply in thread").fill("not for the room")
    page.keyboard.press("Enter")
    expect(thread).to_contain_text("Not sent: this thread no longer exists.")


@pytest.mark.sampled(group="medium")
def test_waiting_reply_never_goes_to_the_room_when_its_parent_is_deleted(new_context, node):
    ben = Colleague(node, "Ben")
    page = as_ada(new_context().pages[0], node)
    root = ben.say("Lunch?")
    first = ben.say("At noon", ReplyTo=root, ThreadOnly=True)
    row(page, root).get_by_title("Open the thread").click()
    thread = page.get_by_role("region", name="Thread")

    def send_while_deleting(text, *ids):
        def delete_first(route):
            for id in ids:
                ben.do("DELETE", f"/messages/{id}")
            route.continue_()

        page.route("**/rooms/general", delete_first, times=1)
        thread.get_by_role("textbox", name="Reply in thread").fill(text)
        page.keyboard.press("Enter")

    parent = thread.locator(f'[data-id="{first}"]')
    parent.hover()
    parent.get_by_role("button", name="Reply to this message").click()
    expect(thread.locator(".replying")).to_contain_text("At noon")
    send_while_deleting("Fine", first)
    expect(thread.locator(".message[data-id] .text")).to_have_text(["Lunch?", "Fine"])
    reply = ben.do("GET", "").json()[-1]
    assert (reply["Message"], reply.get("Thread"), reply.get("ThreadOnly")) == ("Fine", root, True)

    page.click("#beside-close")
    lone = ben.say("Coffee?")
    row(page, lone).hover()
    row(page, lone).get_by_role("button", name="Reply in thread").click()
    send_while_deleting("not for the room", lone)
    expect(thread).to_contain_text("Not sent: this thread no longer exists.")
    assert [each["Message"] for each in ben.do("GET", "").json()] == ["Lunch?", "Fine"]
    page.click("#beside-close")
    expect(page.locator("#log")).to_contain_text("not for the room")
