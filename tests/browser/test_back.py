"""The browser's Back closes what covers the room, one thing at a time, and otherwise leads to the room before."""

import pytest
from playwright.sync_api import Page, expect

from tests.browser.looks import PHONE
from tests.browser.messages import as_ada, choose, row
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import open_room, open_settings, room_link
from tests.support.nodes.cluster import Node

pytestmark = [pytest.mark.browser, pytest.mark.process]


@pytest.fixture
def phone(new_context: NewContext, node: Node) -> Page:
    """Ada has gone from `general` to `ops`."""
    for room in ("general", "ops", "plans"):
        node.must_post(room, "hello")
    page = as_ada(new_context(**PHONE).pages[0], node)
    open_room(page, "ops")
    return page


def back_to(page: Page, room: str, overlays: int = 0) -> None:
    page.go_back()
    expect(page.locator("dialog[open], #side.open, #beside")).to_have_count(overlays)
    expect(page.locator("#title")).to_have_text(room)


def test_back_closes_only_the_topmost_overlay(phone: Page) -> None:
    for show in (
        lambda: phone.tap("#switch"),
        lambda: open_settings(phone),
        lambda: phone.evaluate("document.body.appendChild(document.createElement('dialog')).showModal()"),
    ):
        show()
        expect(phone.locator("dialog[open]")).to_have_count(1)
        back_to(phone, "ops")
    phone.tap("#menu")
    phone.tap("#main-menu")
    back_to(phone, "ops", overlays=1)
    back_to(phone, "ops")
    back_to(phone, "general")


def test_closed_overlays_cost_no_step_back_or_forward(phone: Page) -> None:
    phone.tap("#menu")
    room_link(phone, "ops").tap()
    phone.tap("#menu")
    phone.tap("#main-menu")
    phone.keyboard.press("Escape")
    room_link(phone, "plans").tap()
    phone.tap("#switch")
    phone.keyboard.type("general\n")
    expect(phone.locator("#title")).to_have_text("general")
    phone.tap("#switch")
    phone.reload()
    for room in ("plans", "ops", "general"):
        back_to(phone, room)
    for room in ("ops", "plans", "general"):
        phone.go_forward()
        expect(phone.locator("#title")).to_have_text(room)


@pytest.mark.parametrize("width", [390, 1440])
def test_a_thread_outlasts_its_dialogs_a_reload_and_another_room(phone: Page, node: Node, width: int) -> None:
    phone.set_viewport_size({"width": width, "height": 844})
    choose(row(phone, node.history("ops")[0]["ID"]), "Reply in thread")
    phone.locator("#beside [data-act=more]").press("Enter")
    back_to(phone, "ops", overlays=1)
    phone.reload()
    expect(phone.locator("#beside")).to_be_visible()
    open_room(phone, "plans")
    back_to(phone, "ops", overlays=1)
    if width == 390:
        back_to(phone, "ops")
    back_to(phone, "general")
