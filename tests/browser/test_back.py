"""The browser's Back closes what covers the room, one thing at a time, and otherwise leads to the room before."""

import pytest
from playwright.sync_api import Page, expect

from tests.browser.looks import PHONE
from tests.browser.messages import as_ada, choose, row
from tests.browser.photos import post_photos
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import open_room, open_settings, room_link, visit
from tests.support.nodes.cluster import Node
from tests.support.waiting import wait_for


@pytest.fixture
def phone(new_context: NewContext, node: Node) -> Page:
    """A phone on which Ada has gone from `general` to `ops`."""
    for room in ("general", "ops", "plans"):
        node.must_post(room, "hello")
    page = as_ada(new_context(**PHONE).pages[0], node)
    open_room(page, "ops")
    return page


def back_to(page: Page, room: str, overlays: int = 0) -> None:
    """Press Back, and expect that room with so many overlays still open."""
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


@pytest.mark.sampled(group="short")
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


@pytest.mark.sampled(group="short")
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


@pytest.mark.sampled(group="short")
def test_back_closes_the_picture_viewer_however_many_pictures_were_seen(new_context: NewContext, node: Node) -> None:
    page = visit(new_context().pages[0], node)
    open_room(page, "ops")
    post_photos(page, 2, width=200)
    page.locator(".message[data-id] .file-picture").first.click()
    page.get_by_role("button", name="Next picture").click()
    expect(page.locator("#viewer")).to_contain_text("2 of 2")
    back_to(page, "ops")
    back_to(page, "general")


@pytest.fixture
def new_tab(phone: Page) -> Page:
    """A tab whose history begins in `ops`, like that of an installed app."""
    with phone.context.expect_page() as opened:
        phone.evaluate("open(location.href, '_blank', 'noopener')")
    expect(opened.value.locator("#title")).to_have_text("ops")
    return opened.value


def expect_first_entry(page: Page) -> None:
    """Wait until the tab is at the start of its history, where a phone's Back leaves the app."""
    wait_for("the first history entry", lambda: page.evaluate("!navigation.canGoBack"), 20)


@pytest.mark.sampled(group="short")
def test_closed_overlays_cost_no_step_at_the_start_of_the_history(new_tab: Page) -> None:
    new_tab.tap("#menu")
    new_tab.tap("#main-menu")
    new_tab.keyboard.press("Escape")
    room_link(new_tab, "ops").tap()
    expect_first_entry(new_tab)
    new_tab.tap("#menu")
    room_link(new_tab, "plans").tap()
    expect(new_tab.locator("#title")).to_have_text("plans")
    back_to(new_tab, "ops")
    expect_first_entry(new_tab)
    new_tab.go_forward()
    expect(new_tab.locator("#title")).to_have_text("plans")


@pytest.mark.sampled(group="short")
def test_leaving_a_closed_overlays_entry_undoes_nothing_that_happens_meanwhile(new_tab: Page) -> None:
    for meanwhile, room, menus in (
        ("document.querySelector('#to-settings').click()", "ops", 1),
        ("location.hash = '#/plans'", "plans", 0),
    ):
        new_tab.tap("#switch")
        expect(new_tab.locator("dialog[open]")).to_have_count(1)
        new_tab.evaluate(f"""new Promise((resolve) => {{
            history.go = (steps) => {{
                delete history.go;
                {meanwhile};
                history.go(steps);
                navigation.oncurrententrychange = (event) => event.navigationType === "traverse" && setTimeout(resolve);
            }};
            document.querySelector("dialog[open]").close();
        }})""")
        expect(new_tab.locator("#title")).to_have_text(room)
        expect(new_tab.get_by_role("menu")).to_have_count(menus)
        back_to(new_tab, "ops")
        expect_first_entry(new_tab)
