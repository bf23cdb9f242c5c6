"""Getting around many rooms: the sidebar's one list, dragging, the quick switcher, and a phone's gestures."""

import pytest
from playwright.sync_api import expect

from tests.browser.finger import Finger, middle
from tests.browser.looks import AT_REST, PHONE, looks_right, photograph
from tests.browser.notifications import press
from tests.support.browser.page import open_main_menu, open_room, room_link, show_sidebar, visit_as
from tests.support.nodes.people import device, register
from tests.support.nodes.posting import post_all

# Returns the rooms whose rows change while another room is opened.
CHANGED_ROWS = """async (room) => {
  const changed = new Set();
  const roomAt = (node) => (node.closest ? node : node.parentElement).closest("li")?.dataset.room ?? "";
  const observer = new MutationObserver((records) => records.forEach(({ target }) => changed.add(roomAt(target))));
  const all = { subtree: true, childList: true, attributes: true, characterData: true };
  observer.observe(document.getElementById("room-list"), all);
  location.hash = `#/${room}`;
  for (let n = 0; n < 10; n++) await new Promise(requestAnimationFrame);
  observer.disconnect();
  return [...changed].sort();
}"""

WITH_OVERSCROLL_X = """all =>
  all.filter((each) => getComputedStyle(each).overscrollBehaviorX !== "auto").map((each) => each.tagName)"""


def ada_with_rooms(node, count):
    """Ada has the sections Alpha with room-000, and Beta with room-001."""
    post_all(node, [(f"room-{n:03}", "u", "x") for n in range(count)])
    register(node, "Ada")
    ada = device(node, "Ada")
    for room, name in (("room-000", "Alpha"), ("room-001", "Beta")):
        ada("PUT", f"/me/rooms/{room}", Section=name)
    return ada


def section(page, title):
    return page.locator("#rooms").get_by_role("list", name=title).locator(".name")


def heading(page, title):
    return page.locator("#rooms h2").get_by_role("button", name=title, exact=True)


def await_gestures(page):
    """Their code is loaded at the first sign of a person."""
    press(page, "Shift")
    expect(page.locator("#section-choice-dialog")).to_be_attached()
    page.wait_for_function("() => performance.getEntries().some(({ name }) => name.includes('/gestures.'))")


def drag(page, grip, to):
    """Leaves the mouse's button down."""
    page.mouse.move(*middle(grip))
    page.mouse.down()
    page.mouse.move(*to, steps=3)


@pytest.mark.sampled(group="long")
def test_200_rooms_are_one_list_that_shows_the_open_room_and_is_sorted_by_mouse_and_keyboard(new_context, node):
    ada = ada_with_rooms(node, 200)
    page = visit_as(new_context().pages[0], node, "Ada", "/#/room-120")
    expect(page.locator("#rooms h2")).to_have_text(["Direct messages", "Alpha", "Beta", "Rooms"])
    for shown in (room_link(page, "room-120"), heading(page, "Rooms")):
        expect(shown).to_be_in_viewport(ratio=1)
    scrolling = "all => all.filter((each) => each.scrollHeight > each.clientHeight + 9).map((each) => each.id)"
    assert page.locator("#rooms, #rooms > div").evaluate_all(scrolling) == ["room-list"]
    expect(room_link(page, "room-120")).to_have_attribute("data-unread", "0")
    assert page.evaluate(CHANGED_ROWS, "room-121") == ["room-120", "room-121"]

    await_gestures(page)
    # The list scrolls under a room that is held at its edge.
    drag(page, room_link(page, "room-119"), middle(page.locator("#to-people")))
    expect(heading(page, "Direct messages")).to_be_in_viewport(ratio=1)
    page.mouse.move(*middle(heading(page, "Beta")))
    photograph(page, "dragging")
    page.mouse.up()
    expect(section(page, "Beta")).to_have_text(["room-001", "room-119"])
    expect(room_link(page, "room-119")).to_be_in_viewport()
    page.locator("#snackbar").get_by_role("button", name="Undo").click()
    expect(section(page, "Beta")).to_have_text(["room-001"])
    drag(page, room_link(page, "room-002"), middle(heading(page, "Beta")))
    press(page, "Escape")
    page.mouse.up()

    drag(page, heading(page, "Beta"), middle(heading(page, "Alpha")))
    page.mouse.up()
    expect(page.locator("#snackbar")).to_have_text("Moved Beta.")
    page.reload()
    expect(page.locator("#rooms h2")).to_have_text(["Direct messages", "Beta", "Alpha", "Rooms"])
    expect(page.locator("#title")).to_have_text("room-121")
    options = page.get_by_role("button", name="Options for the section Beta")
    options.press("Enter")
    page.get_by_role("menuitem", name="Move down").press("Enter")
    expect(page.locator("#rooms h2")).to_have_text(["Direct messages", "Alpha", "Beta", "Rooms"])
    expect(options).to_be_focused()

    press(page, "Enter")
    page.get_by_role("menuitem", name="Choose rooms").press("Enter")
    page.get_by_role("checkbox", name="room-001").uncheck()
    page.get_by_role("searchbox", name="Find a room").fill("room-19")
    page.get_by_role("checkbox", name="Select all").press("Space")
    photograph(page, "choosing-rooms")
    looks_right(page)
    page.get_by_role("button", name="Move 11 rooms").press("Enter")
    expect(page.locator("#snackbar")).to_contain_text("Moved 11 rooms.")
    stored = {each["Name"]: each["Rooms"] for each in ada("GET", "/me/sections").json()}
    assert stored == {"Alpha": ["room-000"], "Beta": [f"room-19{n}" for n in range(10)]}


@pytest.mark.sampled(group="medium")
def test_switcher_begins_with_recent_rooms_and_unread_direct_messages_until_a_logout(new_context, node):
    ada_with_rooms(node, 4)
    register(node, "Ben")
    ben = device(node, "Ben")
    ben("POST", f"/rooms/{ben('POST', '/direct', Users=['Ada']).json()['Name']}", Message="psst")
    page = visit_as(new_context().pages[0], node, "Ada", "/#/room-002")
    for room in ("room-000", "room-003"):
        open_room(page, room)
    page.reload()
    expect(page.locator("#rooms a")).to_have_count(5)
    press(page, "Control+k")
    groups = {"Recent": ["room-000", "room-002"], "Unread direct messages": ["Ben"], "Rooms": ["room-001"]}
    for title, names in groups.items():
        expect(page.get_by_role("group", name=title).locator(".name")).to_have_text(names)
    press(page, "Enter")
    expect(page.locator("#title")).to_have_text("room-000")

    expect(room_link(page, "room-000")).to_have_attribute("data-unread", "0")
    page.click("#to-settings")
    labels = ["Star", "Move to section", "Notifications", "More…", "Room settings", "Leave room"]
    expect(page.get_by_role("menuitem")).to_have_text(labels)
    press(page, "Escape")
    open_main_menu(page)
    page.get_by_role("menuitem", name="Log out").click()
    expect(page.locator("#to-account")).to_have_text("Log in")
    assert "room-002" not in page.evaluate("localStorage['raft-chat.rooms.visited'] ?? ''")


@pytest.mark.sampled(group="medium")
def test_swipe_that_begins_on_the_messages_opens_the_drawer_and_does_not_go_back(new_context, node):
    ada_with_rooms(node, 2)
    node.must_post("room-001", "message 0")
    page = visit_as(new_context(**PHONE).pages[0], node, "Ada", "/#/room-000")
    await_gestures(page)
    page.evaluate("location.hash = '#/room-001'")
    expect(page.locator("#log")).to_contain_text("message 0")
    finger = Finger(page)
    finger.down(40, 500)
    finger.move(*((x, 500) for x in range(50, 380, 10)))
    finger.up()
    expect(page.locator("#menu")).to_have_attribute("aria-expanded", "true")
    page.go_back()  # closes the drawer
    expect(page.locator("#side")).to_be_hidden()
    expect(page.locator("#title")).to_have_text("room-001")
    # Chromium's headless shell has no gesture for Back. The whole browser goes back if any other element has a value.
    assert page.locator("html, html *").evaluate_all(WITH_OVERSCROLL_X) == ["HTML", "BODY"]


@pytest.mark.sampled(group="medium")
def test_drawer_follows_a_swipe_and_a_long_press_opens_a_menu_or_drags(new_context, node):
    ada_with_rooms(node, 4)
    page = visit_as(new_context(**PHONE).pages[0], node, "Ada", "/#/room-003")
    await_gestures(page)
    finger, side = Finger(page), page.locator("#side")
    finger.down(60, 400)
    finger.move((64, 440), (250, 450))
    finger.up()
    expect(side).to_be_hidden()
    finger.down(60, 400)
    finger.move((100, 402), (260, 404))
    page.wait_for_function("() => Math.round(document.getElementById('side').getBoundingClientRect().right) === 200")
    finger.up()
    expect(page.locator("#menu")).to_have_attribute("aria-expanded", "true")

    shown = "all => all.filter((each) => each.offsetWidth > 1).map((each) => each.ariaLabel)"
    assert page.locator("#rooms li button").evaluate_all(shown) == ["Options for room-003"]
    expect(page.get_by_role("button", name="Options for room-")).to_have_count(4)
    looks_right(page)
    finger.hold(room_link(page, "room-002"))
    finger.up()
    expect(page.get_by_role("menu", name="Options for room-002")).to_be_visible()
    press(page, "Escape")
    finger.hold(room_link(page, "room-002"))
    finger.move(middle(heading(page, "Beta")), middle(heading(page, "Alpha")))
    finger.up()
    expect(section(page, "Alpha")).to_have_text(["room-000", "room-002"])
    expect(page.locator("#title")).to_have_text("room-003")

    finger.down(280, 600)
    finger.move((240, 600), (40, 600))
    finger.up()
    expect(side).to_be_hidden()
    show_sidebar(page)
    expect(side).to_be_visible()


@pytest.mark.sampled(group="short")
def test_menus_ease_in_unless_motion_is_reduced_and_a_room_never_does(new_context, node):
    ada_with_rooms(node, 2)
    page = visit_as(new_context(reduced_motion="no-preference").pages[0], node, "Ada", "/#/room-000")
    page.evaluate("""() => {
      window.moved = [];
      const note = ({ animationName, pseudoElement, target }) =>
        animationName === "appear" || pseudoElement || moved.push(target.className);
      for (const type of ["animationstart", "transitionrun"]) addEventListener(type, note);
    }""")
    room_link(page, "room-001").click()
    expect(page.locator("#title")).to_have_text("room-001")
    for motion in ("no-preference", "reduce"):
        page.emulate_media(reduced_motion=motion)
        page.click("#to-settings")
        page.evaluate(AT_REST)
        press(page, "Escape")
    assert page.evaluate("moved") == ["popup"]
