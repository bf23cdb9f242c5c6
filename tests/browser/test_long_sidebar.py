"""The sidebar of somebody with many rooms: what is out of view, sections, and the view of unread rooms."""

import pytest
from playwright.sync_api import expect

from tests.browser import axe
from tests.browser.notifications import press
from tests.support.browser.page import open_room, room_link, show_sidebar, visit_as
from tests.support.nodes.people import device, register
from tests.support.nodes.posting import post_all
from tests.support.waiting import wait_for

PHONE = {"viewport": {"width": 390, "height": 844}, "has_touch": True, "is_mobile": True}


def section(page, title):
    return page.locator("#rooms").get_by_role("list", name=title).locator(".name")


def scroll(page, top):
    page.locator("#room-list").evaluate("(list, top) => list.scrollTo(0, top)", top)


@pytest.mark.sampled(group="long")
def test_new_direct_message_or_mention_is_in_view_among_500_rooms(new_context, new_cluster):
    node = new_cluster(1).start()[1]
    post_all(node, [(f"room-{n:03}", "u", "x") for n in range(500)])
    for name in ("Ada", "Ben"):
        register(node, name)
    ada, ben = device(node, "Ada"), device(node, "Ben")
    ada("PUT", "/me/rooms/room-300", Section="Work")
    ada("PATCH", f"/me/sections/{ada('GET', '/me/sections').json()[0]['ID']}", Collapsed=True)
    ada("PUT", "/me/rooms/room-300", Notify="nothing")
    ada("PUT", "/me/settings", NameInMuted=True)
    desk, phone = pages = [visit_as(new_context(**how).pages[0], node, "Ada", "/#/room-000") for how in ({}, PHONE)]
    for page in pages:
        expect(page.locator("#rooms h2")).to_have_text(["Direct messages", "Work", "Rooms"])
        expect(page.locator("#rooms a")).to_have_count(200)
        scroll(page, 3000)
    ben("POST", "/rooms/room-400", Message="no mention")
    desk.click("#unread-below")
    expect(room_link(desk, "room-400")).to_be_in_viewport()

    direct = ben("POST", "/direct", Users=["Ada"]).json()["Name"]
    ben("POST", f"/rooms/{direct}", Message="psst")
    expect(phone.locator("#menu")).to_have_accessible_name("Show rooms, 1 unread")
    show_sidebar(phone)
    for page in pages:
        expect(page.get_by_role("button", name="Ben, 1 new for you")).to_be_in_viewport(ratio=1)
    # Not drawn yet, above the view, and muted in a collapsed section.
    for room in ("room-499", "room-001", "room-300"):
        ben("POST", f"/rooms/{room}", Message="@Ada look")
        for page in pages:
            expect(page.get_by_role("button", name=f"{room}, 1 new for you")).to_be_in_viewport(ratio=1)
    ben("POST", "/rooms/room-499", Message="chatter does not make an old mention new")
    for page in pages:
        expect(room_link(page, "room-499")).to_have_attribute("data-unread", "2")
        expect(page.locator("#out-of-view .name")).to_have_text(["room-300", "room-001"])
        expect(page.locator("#to-inbox")).to_be_in_viewport(ratio=1)
    phone.get_by_role("button", name="room-001, 1 new").tap()
    expect(phone.locator("#title")).to_have_text("room-001")

    desk.press("#only-unread", "Enter")
    desk.reload()
    expect(desk.locator("#rooms .name")).to_have_text(["Ben", "room-300", "room-000", "room-400", "room-499"])
    assert not axe.is_there() or axe.complaints(desk) == []
    desk.click("#all-rooms")
    expect(room_link(desk, "room-002")).to_be_visible()
    open_room(desk, "room-450")
    expect(room_link(desk, "room-449")).to_be_in_viewport(ratio=1)
    expect(room_link(desk, "room-450")).to_be_in_viewport(ratio=1)


def test_sections_work_by_keyboard_and_touch_and_follow_to_a_second_browser(new_context, node):
    for room in ("design", "general", "ops"):
        node.must_post(room, "hello")
    register(node, "Ada")
    device(node, "Ada")("PUT", "/me/rooms/design", Starred=True)
    desk, phone = (visit_as(new_context(**how).pages[0], node, "Ada") for how in ({}, PHONE))
    room_link(desk, "ops").press("ArrowRight")
    desk.get_by_role("menuitem", name="Move to section").press("Enter")
    expect(desk.locator("#section-form-name")).to_be_focused()
    press(desk, " ", "Enter")
    expect(desk.locator("#section-form-name-note")).to_have_text("The section's name is empty.")
    # The stream moves the room's row before the answer closes the dialog.
    held = []
    desk.route("**/me/rooms/ops", lambda route: held.append((route, route.fetch())), times=1)
    press(desk, *"<b>", "Enter")
    expect(desk.locator('#rooms [data-section]:has(bdi:text("<b>")) .name')).to_have_text(["ops"])
    ((route, answer),) = wait_for("the answer is held", lambda: desk.title() and held)
    route.fulfill(response=answer)
    expect(section(desk, "<b>")).to_have_text(["ops"])
    expect(room_link(desk, "ops")).to_be_focused()

    show_sidebar(phone)
    expect(section(phone, "<b>")).to_have_text(["ops"])
    # As a screen reader does: the button is not shown.
    phone.get_by_role("button", name="Options for design").dispatch_event("click")
    phone.get_by_role("menuitem", name="Move to section").tap()
    phone.get_by_role("menuitemradio", name="<b>").tap()
    expect(section(desk, "<b>")).to_have_text(["design", "ops"])
    phone.get_by_role("button", name="<b>", exact=True).tap()
    expect(desk.locator("#rooms .name")).to_have_text(["general"])

    desk.route("**/me/sections/*", lambda route: route.abort())
    desk.get_by_role("button", name="<b>", exact=True).press("Enter")
    expect(desk.locator("#notice p")).to_be_visible()
    expect(desk.locator("#rooms .name")).to_have_text(["general"])
    desk.unroute("**/me/sections/*")
    press(desk, "Tab", "Enter")
    desk.get_by_role("menuitem", name="Rename").press("Enter")
    press(desk, *"Work", "Enter")
    phone.get_by_role("button", name="Options for the section Work").tap()
    phone.get_by_role("menuitem", name="Remove section").tap()
    phone.tap("#confirm-yes")
    expect(section(desk, "Rooms")).to_have_text(["design", "general", "ops"])


@pytest.mark.sampled(group="medium")
def test_sections_show_and_change_without_a_websocket(new_context, node):
    for room in ("general", "ops"):
        node.must_post(room, "hello")
    register(node, "Ada")
    device(node, "Ada")("PUT", "/me/rooms/ops", Section="Work")
    page = visit_as(new_context().pages[0], node, "Ada")
    # The page has had its one reload for a blocked socket. Otherwise that could come between the steps below.
    page.add_init_script("localStorage.setItem('raft-chat.socket.worked', 'false')")
    page.route_web_socket("**/ws*", lambda socket: socket.close())
    page.reload()
    expect(section(page, "Work")).to_have_text(["ops"])
    # The page's start moves the focus and the rooms' links, and the key must come after both.
    expect(page.locator("#message")).to_be_focused()
    expect(page.locator("#rooms .name")).to_have_text(["ops", "general"])
    room_link(page, "general").press("ArrowRight")
    page.get_by_role("menuitem", name="Move to section").click()
    page.get_by_role("menuitemradio", name="Work").click()
    expect(section(page, "Work")).to_have_text(["general", "ops"])
