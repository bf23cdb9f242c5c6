"""The page says what is so, also after a reload, a removal or a change elsewhere."""

from datetime import UTC, datetime, timedelta

import pytest
from playwright.sync_api import expect

from tests.browser.dialogs import act
from tests.browser.looks import PHONE, looks_right, photograph
from tests.browser.messages import choose, row
from tests.support.browser.page import open_page, open_room, open_settings, room_link, visit_as
from tests.support.nodes.people import PASSWORD, ask, asked, register, token_of
from tests.support.stand_ins.authenticator import app_code

pytestmark = pytest.mark.sampled(group="short")


@pytest.fixture
def ada(node):
    """The token of the administrator ada, whose team has bob and the room `general`."""
    register(node, "ada", Role="admin")
    register(node, "bob")
    ask(node, token := token_of(node, "ada"), "POST", "/rooms/general", {"Message": "hello"})
    return token


@pytest.fixture
def tab(new_context):
    return new_context().pages[0]


@pytest.mark.parametrize(
    ("is_closed", "text"), [(False, "or it is private and you are not in it"), (True, "or you do not have access")]
)
def test_private_room_of_others_is_not_shown_as_a_public_one(node, ada, tab, is_closed, text):
    ask(node, token_of(node, "bob"), "PUT", "/rooms/board", {"Private": True})
    ask(node, ada, "PUT", "/team/profile", {"Closed": is_closed})
    visit_as(tab, node, "ada", "/#/board")
    expect(tab.locator("#empty")).to_contain_text(text)
    expect(room_link(tab, "general")).to_be_visible()
    expect(room_link(tab, "board")).to_have_count(0)
    for control in ("#message", "#head .place > svg", "#to-pins", "#to-files", "#to-settings"):
        expect(tab.locator(control)).to_be_visible(visible=not is_closed)  # In an open team, a post makes a room.
    looks_right(tab)


@pytest.mark.parametrize("is_private", [False, True], ids=["missing", "private"])
def test_newcomer_is_led_to_the_rooms_whether_general_is_missing_or_private(node, tab, is_private):
    register(node, "ada", Role="admin")
    register(node, "bob")
    ask(node, ada := token_of(node, "ada"), "POST", "/rooms/ops", {"Message": "hello"})
    if is_private:
        ask(node, ada, "PUT", "/rooms/general", {"Private": True})
    ask(node, ada, "PUT", "/team/profile", {"Closed": True})
    visit_as(tab, node, "bob")
    expect(tab.locator("#empty")).to_have_text("Welcome to raft-chat Browse rooms Create a room", use_inner_text=True)
    looks_right(tab)
    photograph(tab, "no-general")
    tab.locator("#empty").get_by_role("button", name="Browse rooms").click()
    expect(tab.locator("#browse-dialog")).to_contain_text("ops")


def test_removal_from_a_private_room_keeps_a_begun_text_in_sight(node, ada, tab):
    ask(node, ada, "PUT", "/team/profile", {"Closed": True})
    ask(node, ada, "PUT", "/rooms/board", {"Private": True})
    asked(node, "PUT", "/rooms/board/members/bob", ada, {}).raise_for_status()
    visit_as(tab, node, "bob", "/#/board").fill("#message", "a long thought")
    asked(node, "DELETE", "/rooms/board/members/bob", ada).raise_for_status()
    expect(tab.locator("#to-pins")).to_be_hidden()
    expect(tab.locator("#message")).to_be_visible()
    expect(tab.locator("#message")).to_have_value("a long thought")


def test_deleting_a_room_leads_to_another_and_confirms(node, ada, tab):
    ask(node, ada, "PUT", "/rooms/old", {"Private": True})
    open_settings(visit_as(tab, node, "ada", "/#/old"))
    tab.click("#settings-remove")
    tab.click("#confirm-yes")
    expect(tab.locator("#snackbar")).to_have_text("That room was deleted.")
    expect(tab.locator("#log")).to_contain_text("hello")
    expect(tab).to_have_url(f"{node.url}/#/general")


def test_leaving_a_private_room_by_its_members_leads_to_another(node, ada, tab):
    ask(node, ada, "PUT", "/rooms/board", {"Private": True})
    asked(node, "PUT", "/rooms/board/members/bob", ada, {}).raise_for_status()
    visit_as(tab, node, "bob", "/#/board").click("#to-members")
    act(tab, "bob", "Leave")
    tab.click("#confirm-yes")
    expect(tab.locator("#log")).to_contain_text("hello")


def test_locked_tab_opens_when_two_step_login_is_no_longer_required(node, ada, tab):
    secret = ask(node, ada, "POST", "/me/totp", {"Password": PASSWORD})["Secret"]
    ask(node, ada, "PUT", "/me/totp", {"Code": app_code(secret)})
    visit_as(tab, node, "bob")
    ask(node, ada, "PUT", "/team/factors", {"Required": "everybody"})
    expect(tab.locator("#two-step-state")).to_have_text("Set up two-step login to continue")
    ask(node, ada, "PUT", "/team/factors", {"Required": "nobody"})
    expect(tab.locator("#log").get_by_text("hello")).to_be_visible()
    tab.wait_for_selector('#state[data-state="live"]')


def test_refused_scheduled_reply_names_its_cause_in_its_row(node, ada, tab):
    parent = ask(node, ada, "POST", "/rooms/general", {"Message": "question"})["ID"]
    at = (datetime.now(UTC) + timedelta(days=1)).isoformat()
    ask(node, ada, "POST", "/me/scheduled", {"RoomName": "general", "Message": "answer", "ReplyTo": parent, "At": at})
    asked(node, "DELETE", f"/rooms/general/messages/{parent}", ada).raise_for_status()
    visit_as(tab, node, "ada").click("#to-later")
    tab.click("#later-scheduled")
    tab.locator(".scheduled").get_by_role("button").click()
    tab.get_by_role("menuitem", name="Send now").click()
    expect(tab.locator(".scheduled li").get_by_role("alert")).to_have_text("The message that it replies to is gone.")
    expect(tab.locator("#notice p")).to_have_count(0)
    photograph(tab, "send-now-refused")


def test_notice_ends_with_its_page(node, ada, tab):
    visit_as(tab, node, "ada").route("**/*.js", lambda route: route.abort())
    tab.dispatch_event("#to-create", "click")
    expect(tab.locator("#notice")).to_contain_text("could not be loaded")
    tab.click("#to-later")
    expect(tab.locator("#notice p")).to_have_count(0)


def test_pinned_poll_shows_its_votes_and_its_end(node, ada, tab):
    id = ask(node, ada, "POST", "/rooms/general/polls", {"Question": "Lunch?", "Options": ["Pizza", "Soup"]})["ID"]
    asked(node, "PUT", f"/rooms/general/pins/{id}", ada).raise_for_status()
    visit_as(tab, node, "ada").click("#to-pins")
    poll = tab.locator("#pins .poll")
    expect(poll.get_by_role("button", disabled=True)).to_have_text(["Pizza 0", "Soup 0"])
    tab.locator("#log .poll button").first.click()
    expect(poll.get_by_role("button", pressed=True)).to_have_text(["Pizza 1"])
    choose(row(tab, id), "Close poll")
    expect(poll).to_contain_text("Voting has ended")
    expect(poll.get_by_role("button")).to_have_text(["Pizza 1", "Soup 0"])
    expect(tab.locator("#pins")).not_to_contain_text("edited")
    tab.set_viewport_size(PHONE["viewport"])
    looks_right(tab)


def test_list_beside_a_direct_room_names_its_people_after_a_reload(node, ada, tab):
    room = ask(node, ada, "POST", "/direct", {"Users": ["bob"]})["Name"]
    visit_as(tab, node, "ada", f"/#/{room}").click("#to-pins")
    tab.reload()
    expect(tab.locator(".beside-room")).to_have_text("bob")


def test_person_is_added_by_the_name_that_is_suggested(node, ada, tab):
    asked(node, "PUT", "/me/profile", token_of(node, "bob"), {"DisplayName": "Priya Nair"}).raise_for_status()
    ask(node, ada, "PUT", "/rooms/board", {"Private": True})
    ask(node, ada, "PUT", "/rooms/hall", {"Create": True})
    ask(node, token_of(node, "bob"), "PUT", "/me/rooms/hall", {"Joined": False})
    visit_as(tab, node, "ada")
    for room, opener in (("board", "#to-members"), ("hall", "#to-joined")):
        open_room(tab, room)
        tab.click(opener)
        dialog = tab.get_by_role("dialog")
        field = dialog.get_by_label("Add a person")
        field.fill("Nair")
        field.press("Enter")
        expect(field).to_have_accessible_description("Choose a person.")
        expect(dialog.get_by_role("option")).to_have_text(["Priya Nair"])
        field.fill("Priya Nair")
        field.press("Enter")
        expect(dialog).to_contain_text("Priya Nair was added.")
        tab.keyboard.press("Escape")


def test_audit_log_finds_its_own_words_and_invites_name_who_came(node, ada, tab):
    code = ask(node, ada, "POST", "/invites", {"Uses": 1})["URL"].rpartition("/")[2]
    register(node, "cleo", Invite=code)
    hook = ask(node, ada, "POST", "/rooms/general/hooks", {"Label": "alerts"})["ID"]
    asked(node, "DELETE", f"/rooms/general/hooks/{hook}", ada).raise_for_status()
    open_page(visit_as(tab, node, "ada"), "audit")
    tab.fill("#find-act input", f"remove webhook {hook} general")
    expect(tab.locator("#audit > li").first).to_contain_text("Created by")
    expect(tab.locator("#audit")).not_to_contain_text("cleo")
    with tab.expect_download() as download:
        tab.click("#audit-download")
    csv = download.value.path().read_text()
    assert (f"remove hook,general {hook}," in csv, "cleo" in csv) == (True, False)
    open_page(tab, "team")
    expect(tab.locator("#invites")).to_contain_text("cleo")
