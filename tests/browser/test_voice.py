"""Voice notes, with Chromium's stand-in for a microphone."""

from __future__ import annotations

import re

import pytest
from playwright.sync_api import Locator, Page, expect

from tests.browser.looks import PHONE, looks_right
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import open_room, visit_as
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import register
from tests.support.waiting import wait_for

MICROPHONE = ("--use-fake-device-for-media-stream", "--use-fake-ui-for-media-stream")
WATCH = """() => {
  window.locks = 0;
  navigator.wakeLock.request = async () => ((locks += 1), { release: () => (locks -= 1) });
  const open = navigator.mediaDevices.getUserMedia.bind(navigator.mediaDevices);
  navigator.mediaDevices.getUserMedia = async (wanted) => {
    await window.permission;
    return (window.microphone = await open(wanted));
  };
}"""
REFUSE = "name => { navigator.mediaDevices.getUserMedia = () => Promise.reject(new DOMException('', name)); }"


@pytest.fixture
def phone(new_context: NewContext, node: Node) -> Page:
    register(node, "ada")
    page = visit_as(new_context(arguments=MICROPHONE, **PHONE).pages[0], node, "ada")
    page.evaluate(WATCH)
    return page


def record(page: Page) -> Locator:
    page.tap("#record")
    expect(page.get_by_role("timer")).not_to_have_text("0:00")
    assert page.evaluate("microphone.active")
    assert page.evaluate("locks") == 1, "the screen stays on"
    return page.get_by_role("dialog", name="Voice note")


def expect_released(page: Page) -> None:
    wait_for("the microphone is released", lambda: page.evaluate("window.microphone?.active === false"), 20)
    assert page.evaluate("locks") == 0


def test_voice_note_is_discarded_or_heard_and_sent(phone: Page, node: Node) -> None:
    record(phone).get_by_role("button", name="Discard").tap()
    expect_released(phone)
    dialog = record(phone)
    phone.keyboard.press("Enter")
    dialog.locator("audio").evaluate("audio => audio.play()")
    expect_released(phone)
    looks_right(phone)
    phone.keyboard.press("Enter")
    note = phone.locator("[data-id]").get_by_role("group", name="Voice note")
    expect(note).to_have_text(re.compile(r"^\s*0:(?!00)\d\d\s*1×\s*$"))
    assert note.locator("audio").evaluate("audio => audio.readyState") == 0
    ((file,),) = (message["Files"] for message in node.history("general"))
    assert file["Type"] in ("audio/mp4", "audio/webm")
    assert len(file["Waveform"]) == 32
    note.get_by_role("button", name="Play").tap()
    note.get_by_role("button", name="Speed").tap()
    expect(note.locator("audio")).to_have_js_property("ended", True)
    expect(note.locator("audio")).to_have_js_property("playbackRate", 1.5)
    note.get_by_role("slider").press("ArrowRight")
    assert note.locator("audio").evaluate("audio => audio.currentTime") > 0.5
    looks_right(phone)
    phone.fill("#message", "a")
    expect(phone.locator("#record")).to_be_hidden()


@pytest.mark.sampled(group="short")
def test_recording_stays_in_its_rooms_draft_when_another_room_opens(phone: Page, node: Node) -> None:
    dialog = record(phone)
    open_room(phone, "other")
    expect(dialog).to_be_hidden()
    expect_released(phone)
    phone.fill("#message", "hello")
    phone.tap("#send")
    expect(phone.locator("#log [data-id]")).to_have_count(1)
    assert "Files" not in node.history("other")[0]
    open_room(phone, "general")
    expect(phone.locator(".tray")).to_contain_text("Voice note")


@pytest.mark.sampled(group="short")
def test_recording_stops_after_ten_minutes_and_says_so(phone: Page) -> None:
    dialog = record(phone)
    phone.evaluate("() => { const now = performance.now.bind(performance); performance.now = () => now() + 600_000; }")
    expect(dialog.get_by_role("alert")).to_have_text("The recording stopped at the limit of 10:00.")
    expect(dialog.get_by_role("button", name="Send")).to_be_visible()
    expect_released(phone)


@pytest.mark.deep
def test_microphone_that_is_allowed_after_the_dialog_closed_is_released(phone: Page) -> None:
    phone.evaluate("() => { window.permission = new Promise((resolve) => (window.allow = resolve)); }")
    phone.tap("#record")
    phone.get_by_role("button", name="Discard").tap()
    phone.evaluate("allow()")
    expect_released(phone)


@pytest.mark.sampled(group="short")
def test_refused_or_missing_microphone_is_explained(phone: Page) -> None:
    alert, again = phone.locator("#voice-dialog [role=alert]"), phone.get_by_role("button", name="Try again")
    phone.evaluate(REFUSE, "NotAllowedError")
    phone.tap("#record")
    expect(alert).to_contain_text("The microphone is blocked")
    phone.evaluate(REFUSE, "NotFoundError")
    again.tap()
    expect(alert).to_contain_text("No microphone was found")
    phone.evaluate("delete Navigator.prototype.mediaDevices")
    again.tap()
    expect(alert).to_contain_text("only over HTTPS")
