"""The settings in their two places, and the small things of each day."""

import re

import httpx2
import pytest
from playwright.sync_api import expect

from tests.browser.looks import assert_accessible
from tests.browser.messages import Colleague, as_ada, choose, row
from tests.support.browser.page import (
    choose_for_room,
    choose_settings,
    create_room,
    enter,
    open_main_menu,
    open_page,
    open_room,
    open_settings,
    room_link,
    visit,
    visit_as,
)
from tests.support.nodes.people import device, register
from tests.support.plain import NO_TLS

PHONE = {"viewport": {"width": 390, "height": 844}, "has_touch": True, "is_mobile": True}


def test_settings_are_in_two_places(new_context, node):
    register(node, "root", Role="admin")
    page = visit_as(new_context().pages[0], node, "root")
    device(node, "root")("PUT", "/team/profile", Name="<b>Acme")
    page.click("#to-account")
    links = page.locator(".settings-nav a")
    expect(links).to_have_text(["Profile", "Notifications", "Preferences", "Account", "Two-step login"])
    open_main_menu(page)
    page.get_by_role("menuitem", name="Team settings").click()
    expect(links).to_have_text(
        ["Team", "Users", "Rooms", "Features", "Integrations", "Mail and pushes", "Audit log", "Cluster"]
    )
    # A section keeps the address that it had as a page, and stays in view while those above it load.
    open_page(page, "emoji")
    expect(page.locator("#calls-url")).to_be_visible()
    expect(page.locator("#links-allowed")).to_be_visible()
    expect(page.locator("#add-emoji")).to_be_in_viewport()
    expect(page.locator(".settings-nav [aria-current]")).to_have_text("Features")
    choose_settings(page, "Audit log")
    expect(page.locator("#audit li").first).to_contain_text("root named the team <b>Acme.")
    page.get_by_label("Find a name").fill("no such thing")
    expect(page.locator("#audit li")).to_have_count(0)
    open_main_menu(page)
    page.get_by_role("menuitem", name="Log out").click()
    for name in ("audit", "retention", "trash"):
        open_page(page, name)
        expect(page.locator(f"#{name}-barred")).to_be_visible()
        expect(links).to_have_count(0)


@pytest.mark.sampled(group="short")
def test_a_theme_holds_against_the_system_in_each_tab(new_context, node):
    context = new_context(color_scheme="light")
    page, other = visit(context.pages[0], node, "/#//appearance"), visit(context.new_page(), node)
    light, dark = "rgb(255, 255, 255)", "rgb(27, 28, 35)"
    page.get_by_label("Dark").check()
    page.reload()
    for each in (page, other):
        expect(each.locator("body")).to_have_css("background-color", dark)
    page.emulate_media(color_scheme="dark")
    for label, colour in (("Light", light), ("System default", dark)):
        page.get_by_label(label).check()
        expect(page.locator("body")).to_have_css("background-color", colour)
    expect(other.locator("body")).to_have_css("background-color", light)


@pytest.mark.sampled(group="short")
def test_a_newcomer_is_asked_for_a_name_and_a_picture(new_context, node):
    page = as_ada(new_context().pages[0], node)
    welcome = page.locator("#welcome")
    expect(welcome).to_contain_text("Add your name and a picture")
    welcome.get_by_role("link").click()
    page.get_by_role("button", name="Edit profile").click()
    page.keyboard.type("Ada Berg\n")
    expect(welcome).to_contain_text("Add a picture")
    welcome.get_by_role("button", name="Not now").click()
    page.reload()
    expect(page.locator("#profile-facts")).to_contain_text("Ada Berg")
    expect(welcome).to_be_hidden()


@pytest.mark.sampled(group="medium")
def test_a_colleague_is_added_to_a_public_room(new_context, page, node):
    register(node, "Bob")
    other = visit_as(new_context().pages[0], node, "Bob")
    node.must_post("general", "hello")
    # Until its first choice, an account has joined every room.
    device(node, "Bob")("PUT", "/me/rooms/general", Starred=True)
    create_room(as_ada(page, node), "design")
    page.get_by_role("button", name="Add people").click()
    expect(page.locator("#room-joined li")).to_have_count(1)
    expect(room_link(other, "design")).to_be_hidden()
    page.get_by_label("Add a person").press_sequentially("b")
    page.get_by_role("option", name="Bob").click()
    page.click("#add-person [type=submit]")
    expect(page.locator("#room-joined li")).to_have_count(2)
    expect(room_link(other, "design")).to_be_visible()
    assert_accessible(page)


@pytest.mark.sampled(group="short")
def test_a_direct_room_tells_of_the_other_and_can_be_closed(new_context, node):
    register(node, "Bob")
    page, bob = as_ada(new_context(timezone_id="Europe/Berlin").pages[0], node), device(node, "Bob")
    bob("PUT", "/me/settings", TimeZone="Asia/Tokyo")
    bob("PUT", "/me/profile", Status="🌴 Away until Monday")
    room = bob("POST", "/direct", Users=["Ada"]).json()["Name"]
    node.must_post("general", "hello")
    bob("POST", f"/rooms/{room}", Message="Bye")
    room_link(page, room).click()
    expect(page.locator("#topic")).to_contain_text("Away until Monday · ")
    expect(page.locator("#topic")).to_contain_text("in Tokyo")
    expect(room_link(page, room)).to_have_attribute("data-unread", "0")
    choose_for_room(page, room, "Close conversation")
    expect(page.locator("#title")).to_have_text("general")
    page.reload()
    expect(page.locator("#rooms .name")).to_have_text(["general"])
    bob("POST", f"/rooms/{room}", Message="Back")
    room_link(page, room).click()
    expect(room_link(page, room)).to_have_attribute("data-unread", "0")
    open_room(page, "general")
    expect(room_link(page, room)).to_be_visible()


@pytest.mark.sampled(group="short")
def test_buttons_format_and_a_preview_shows_it(new_context, node):
    page = as_ada(new_context().pages[0], node)
    field = page.locator("#message")
    field.fill("one\ntwo")
    page.get_by_role("button", name="Formatting", exact=True).click()
    field.press("Control+a")
    for label in ("Bold", "List", "Preview"):
        page.get_by_role("button", name=label, exact=True).click()
    expect(field).to_have_value("- **one**\n- **two**")
    expect(field).to_be_focused()
    expect(page.locator(".preview li strong")).to_have_text(["one", "two"])
    assert_accessible(page)


def test_a_message_is_forwarded_as_a_link_and_from_a_private_room_as_text(new_context, node):
    public = Colleague(node, "Bob").say("the plan")
    node.must_post("ops", "hello")
    page = as_ada(new_context().pages[0], node)
    choose(row(page, public), "Forward")
    assert_accessible(page)
    page.locator("#forward-dialog").get_by_role("button", name="ops").click()
    page.keyboard.type("read this\n")
    expect(page.locator("#log .linked-text")).to_have_text("the plan")
    create_room(page, "deals", private=True)
    enter(page, "@Bob\n90k")
    choose(page.locator("#log [data-id]"), "Forward")
    expect(page.locator("#forward-about")).to_contain_text("private")
    page.keyboard.type("bob")
    page.locator("#forward-dialog").get_by_role("button", name="Bob").click()
    expect(page.locator("#title")).to_have_text("Bob")
    expect(page.locator("#message")).to_have_value("> Ada:\n> @Bob\n> 90k\n\n")
    open_room(page, "deals")
    hook = device(node, "Ada")("POST", "/rooms/deals/hooks", Label="").json()["URL"]
    httpx2.post(hook, json={"username": "see www.evil.example", "text": "alarm"}, verify=NO_TLS).raise_for_status()
    choose(page.locator("#log [data-id]").filter(has_text="alarm"), "Forward")
    page.locator("#forward-dialog").get_by_role("button", name="ops").click()
    expect(page.locator("#message")).to_have_value("> `see www.evil.example`:\n> alarm\n\n")
    open_room(page, "deals")
    choose(page.locator("#log [data-id]").first, "Forward")
    expect(page.locator("#forward-about")).to_contain_text("90k")
    device(node, "Ada")("DELETE", "/rooms/deals")
    expect(page.locator("#forward-dialog")).to_be_empty()


@pytest.mark.sampled(group="medium")
def test_dialogs_close_in_one_way(new_context, node):
    page = as_ada(new_context().pages[0], node)
    shown = page.locator("dialog[open]")
    for opener in (
        "#to-create",
        "#to-browse",
        "#to-direct",
        "#switch",
        "#to-settings",
    ):
        for close in (lambda: shown.get_by_role("button", name="Close").click(), lambda: page.mouse.click(3, 3)):
            open_settings(page) if opener == "#to-settings" else page.click(opener)
            expect(shown).to_have_count(1)
            expect(shown.locator("button:text-is('Cancel'), button:text-is('Done')")).to_have_count(0)
            close()
            expect(shown).to_have_count(0)
    # Neither typed text nor a new secret goes by a stray click.
    open_page(page, "account")
    page.click("#to-make-token")
    for typed, kept in (("the bot", "#make-token"), ("\n", "#token-made")):
        page.locator("#make-token input").first.press_sequentially(typed)
        expect(page.locator(kept)).to_be_visible()
        page.mouse.click(3, 3)
        expect(page.locator(kept)).to_be_visible()


@pytest.mark.sampled(group="short")
def test_a_rooms_header_has_one_menu_which_leads_to_its_settings(new_context, node):
    node.must_post("general", "hello")
    page = as_ada(new_context().pages[0], node)
    menus = page.locator(".head").get_by_role("button", name=re.compile("options|settings", re.IGNORECASE))
    expect(menus).to_have_count(1)
    menus.click()
    expect(page.get_by_role("menuitem", name="Room settings")).to_be_visible()


@pytest.mark.sampled(group="short")
def test_a_phone_gives_the_text_its_width_and_has_the_room_s_menu(new_context, node):
    node.must_post("general", "hello")
    page = as_ada(new_context(**PHONE).pages[0], node)
    page.fill("#message", "a thought")
    assert page.locator("#message").bounding_box()["width"] > 340
    page.tap("#to-settings")
    items = page.get_by_role("menuitem")
    expect(items).to_contain_text(["Star", "Notifications", "Files", "More…", "Room settings"])
    page.get_by_role("menuitem", name="More…").tap()
    expect(items.first).to_have_text("People in this room")
