"""The room's components: several at once, the composer's input, and what a room offers besides messages."""

from __future__ import annotations

import httpx2
import pytest
from playwright.sync_api import Page, expect

from tests.support.browser.page import create_room, enter, log_in, open_room, room_link
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import register, token_of
from tests.support.plain import NO_TLS

SECOND_VIEW = """async () => {
  const { RoomView } = await import("./web/room/view.js");
  const { Composer } = await import("./web/room/composer.js");
  const panel = document.body.appendChild(document.createElement("div"));
  panel.style.cssText = "position: fixed; inset: 0 0 50% 50%";
  const timeline = app.session.openTimeline("ops", 0);
  const composer = new Composer(panel, app, timeline, { prefix: "second-" });
  const view = new RoomView(panel, app, timeline, { prefix: "second-", composer });
  window.destroyed = [new WeakRef(view), new WeakRef(composer)];
  window.second = { view, composer };
}"""

# Returns whether the page kept the browser from handling the event.
OFFER_FILE = """(target, [type, texts]) => {
  const data = new DataTransfer();
  data.items.add(new File(["x"], "photo.png", { type: "image/png" }));
  for (const kind of texts) data.setData(kind, "cells");
  const init = { bubbles: true, cancelable: true, clipboardData: data, dataTransfer: data };
  return !target.dispatchEvent(new (type === "paste" ? ClipboardEvent : DragEvent)(type, init));
}"""


@pytest.mark.sampled(group="medium")
def test_two_views_work_at_once_and_a_destroyed_one_is_freed(page: Page, node: Node) -> None:
    # The page runs from its separate modules here, so that the test can reach `app`.
    main = page.request.get(f"{node.url}/web/main.js").text().replace('from "./', 'from "/web/')
    main += 'import "/web/loading/started.js"; window.app = app;'
    script = page.evaluate("document.querySelector('script[type=module]').src")
    page.route(script, lambda route: route.fulfill(body=main, content_type="text/javascript"))
    node.must_post("ops", "old")
    page.reload()
    page.wait_for_selector('#state[data-state="live"]')
    page.evaluate(SECOND_VIEW)
    enter(page, "to general", "Ada")
    page.fill("#second-message", "to ops")
    page.press("#second-message", "Enter")
    first, second = (page.locator(f"{log} [data-id] .text") for log in ("#log", "#second-log"))
    expect(first).to_have_text(["to general"])
    expect(second).to_have_text(["old", "to ops"])
    ids = page.evaluate("[...document.querySelectorAll('[id]')].map(({ id }) => id)")
    assert len(ids) == len(set(ids))

    page.fill("#second-message", "a draft")
    open_room(page, "ops")
    node.must_post("ops", "both")
    for view in (first, second):
        expect(view).to_have_text(["old", "to ops", "both"])
    page.evaluate("second.view.destroy(); second.composer.destroy(); delete window.second")
    expect(page.locator('[id^="second-"]')).to_have_count(0)
    expect(page.locator("#message")).to_have_value("")
    enter(page, "alone")
    expect(first).to_have_count(4)
    page.evaluate(SECOND_VIEW)
    assert page.evaluate("document.getElementById('second-message').value") == "a draft"

    # Nothing was typed into this pair, so the browser's undo history does not hold it.
    page.evaluate("second.view.destroy(); second.composer.destroy(); delete window.second")
    enter(page, "alone again")
    expect(first).to_have_count(5)
    page.request_gc()
    assert page.evaluate("destroyed.map((weak) => Boolean(weak.deref()))") == [False, False]


@pytest.mark.sampled(group="medium")
def test_the_composer_takes_emoji_and_input_methods_and_refuses_files(page: Page, node: Node) -> None:
    field = page.locator("#message")
    page.fill("#user", "Ada")
    field.fill("日本")
    field.press("ArrowLeft")
    page.click("#emoji")
    page.keyboard.type("thumbs")
    expect(page.get_by_role("option", name="thumbs down")).to_be_visible()
    page.keyboard.press("ArrowRight")
    page.keyboard.press("Enter")
    expect(field).to_be_focused()
    page.click("#emoji")
    expect(page.get_by_role("listbox").get_by_role("option", selected=True)).to_have_text("👎")  # the last one used
    page.get_by_role("group", name="Travel").scroll_into_view_if_needed()
    page.get_by_role("option", name="rocket").click()
    page.click("#emoji")
    page.keyboard.type("qqq\n")
    expect(page.get_by_role("dialog")).to_contain_text("No emoji found.")
    page.keyboard.press("Escape")

    # The Enter that confirms an input method's text, as most browsers report it and as Safari does.
    for how in ({"isComposing": True}, {"keyCode": 229}):
        field.dispatch_event("keydown", {"key": "Enter", **how})
    expect(field).to_have_value("日👎🚀本")
    expect(field).to_have_attribute("enterkeyhint", "send")

    assert not field.evaluate(OFFER_FILE, ["paste", ["text/plain", "text/html"]])  # cells of a spreadsheet
    assert page.locator("#side").evaluate(OFFER_FILE, ["dragover", []])
    for target, event in ((field, "paste"), (page.locator("#side"), "drop")):
        expect(page.locator(".tray")).to_be_hidden()
        assert target.evaluate(OFFER_FILE, [event, []])
        page.locator(".tray").get_by_role("button", name="Remove").click()
        field.press("!")
    field.press("Enter")
    expect(page.locator("[data-id] .text")).to_have_text(["日👎🚀!!本"])


@pytest.mark.sampled(group="short")
def test_a_room_offers_a_start_joining_and_marking_as_unread(page: Page, node: Node) -> None:
    expect(page.locator("#empty h2")).to_have_text("Welcome to raft-chat")
    for offer in ("Invite people", "Create a room"):
        page.locator("#empty").get_by_role("button", name=offer).click()
        expect(page.get_by_role("dialog", name=offer)).to_be_visible()
        page.keyboard.press("Escape")

    register(node, "Ada")
    for text in ("one", "two", "three"):
        node.must_post("ops", text)
    token = {"Authorization": f"Bearer {token_of(node, 'Ada')}"}
    httpx2.put(f"{node.url}/me/rooms/ops", json={"Joined": False}, headers=token, verify=NO_TLS).raise_for_status()
    log_in(page, node, "Ada")
    open_room(page, "ops")
    page.locator("#join-offer").get_by_role("button", name="Join").click()
    expect(page.locator("#join-offer")).to_be_hidden()
    expect(page.locator("#user")).to_be_hidden()
    page.get_by_role("button", name="More actions").nth(1).press("Enter")
    page.get_by_role("menuitem", name="Mark as unread").click()
    expect(page.locator(".divider + .message .text")).to_have_text("two")
    open_room(page, "general")
    expect(room_link(page, "ops")).to_have_attribute("data-unread", "2")


@pytest.mark.sampled(group="short")
def test_a_name_typed_with_a_hash_makes_no_second_room(page: Page, node: Node) -> None:
    node.must_post("hr", "hello")
    create_room(page, "#hr", wait=False)
    expect(page.locator("#create-status")).to_have_text("A public room with this name already exists: hr.")
