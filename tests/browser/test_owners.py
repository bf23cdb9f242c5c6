"""The owners of public rooms and groups, and the handover from a leaver, in the page."""

from playwright.sync_api import expect

from tests.browser.looks import PHONE, looks_right, photograph
from tests.support.browser.page import create_room, enter, open_page, open_settings, visit_as
from tests.support.nodes.people import device, register


def choose(page, name, item):
    page.get_by_role("button", name=f"Actions for {name}", exact=True).click()
    page.get_by_role("menuitem", name=item, exact=True).click()


def check(page, name):
    """Check the page's looks at a desktop's width and at a phone's."""
    wide = page.viewport_size
    for size, suffix in ((PHONE["viewport"], "phone"), (wide, "wide")):
        page.set_viewport_size(size)
        looks_right(page)
        photograph(page, f"{name}-{suffix}")


def team(node):
    for name in ("bob", "cat", "dan"):
        register(node, name)
    register(node, "ada", Role="admin")
    (administer := device(node, "ada"))("PUT", "/team/profile", Closed=True)
    administer("PUT", "/team/groups/sales", Users=["dan"], Owners=["bob"])
    return administer


def test_member_manages_their_own_announcement_room_and_group(new_context, node):
    administer = team(node)
    administer("PUT", "/team/member-rights", Invites=True)
    bob = visit_as(new_context().pages[0], node, "bob")
    create_room(bob, "news")
    open_settings(bob)
    bob.locator("#settings-facts").get_by_label("Announcements only").check()
    expect(bob.locator("#settings-status")).to_have_text("Saved.")
    expect(bob.locator("#settings-remove")).to_have_count(0)
    check(bob, "owners-settings")

    administer("PUT", "/rooms/news/people/cat")
    cat = visit_as(new_context().pages[0], node, "cat", "/#/news")
    expect(cat.locator("#message")).to_be_hidden()
    bob.click("#settings-owners")
    choose(bob, "cat", "Make owner")
    expect(bob.locator("#room-joined .tag.role")).to_have_count(2)
    check(bob, "owners-people")
    enter(cat, "We have moved")
    expect(bob.locator(".message[data-id] .text")).to_have_text(["We have moved"])

    bob.click("#joined-invite-external")
    expect(bob.locator("#external").get_by_label("news")).to_be_checked()
    bob.get_by_role("button", name="Create link").click()
    expect(bob.locator("#invite-link-dialog")).to_contain_text("external account")
    for _ in range(2):
        bob.keyboard.press("Escape")

    open_page(bob, "my-groups")
    choose(bob, "sales", "Edit members")
    bob.locator("#group").get_by_role("checkbox", name="cat").check()
    bob.get_by_role("button", name="Owner: cat").click()
    check(bob, "owners-group")
    bob.get_by_role("button", name="Save").click()
    expect(bob.locator("#my-groups li")).to_contain_text("Owners: bob, cat")
    check(bob, "owners-groups")


def test_one_dialog_disables_a_leaver_and_hands_everything_over(new_context, node):
    administer, bob = team(node), device(node, "bob")
    bob("PUT", "/rooms/builds", Create=True)
    bob("POST", "/rooms/builds/hooks", Label="CI")
    bob(
        "POST",
        "/rooms/builds/reminders",
        Message="Stand-up",
        Repeat={"Every": "day", "Time": "09:00", "TimeZone": "UTC"},
    )
    bob("PUT", "/rooms/salaries", Private=True)
    bob("PUT", "/rooms/salaries/members/dan")
    bob("PUT", "/rooms/drafts", Private=True)
    administer("PUT", "/rooms/builds/settings", TaskPerThread=True)
    task = bob("POST", "/rooms/builds", Message="Renew the certificate").json()["ID"]
    bob("PUT", f"/rooms/builds/messages/{task}/task", Assignee="bob")

    ada = visit_as(new_context().pages[0], node, "ada", "/#//users")
    choose(ada, "bob", "Disable")
    expect(ada.locator("#holdings li").first).to_contain_text("Sole owner, 1 webhook, 1 reminder, 1 open task")
    ada.get_by_role("combobox", name="Successor").fill("ca")
    ada.keyboard.press("Enter")
    expect(ada.locator("#handover-user-note")).to_have_text("Choose a person.")
    ada.get_by_role("option", name="cat").click()
    expect(ada.locator("#handover-user-note")).to_be_empty()
    expect(ada.locator("#holdings .heir")).to_contain_text(["cat", "Nobody", "dan", "cat"])
    check(ada, "handover")
    ada.click("#handover-yes")
    expect(ada.locator("#users-status")).to_contain_text("is disabled.")
    assert [room["RoomName"] for room in administer("GET", "/users/bob/holdings").json()["Rooms"]] == ["drafts"]

    choose(ada, "bob", "Hand over")
    expect(ada.locator("#holdings li")).to_have_count(1)
    cat = visit_as(new_context().pages[0], node, "cat", "/#//inbox")
    expect(cat.get_by_text("You have taken these over").first).to_be_visible(timeout=20_000)
    photograph(cat, "handover-notice")
