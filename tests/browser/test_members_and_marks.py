"""What members may do, Slack's marks, /me and /shrug in the page."""

from playwright.sync_api import expect

from tests.browser.looks import looks_right
from tests.support.browser.page import create_room, enter, open_main_menu, open_page, open_room, visit_as
from tests.support.nodes.people import device, register
from tests.support.stand_ins.website import png
from tests.support.waiting import wait_for


def test_members_open_page_offers_only_what_the_switches_allow(new_context, node):
    register(node, "bob")
    register(node, "ada", Role="admin")
    administer = device(node, "ada")
    administer("PUT", "/team/profile", Closed=True)
    bob = visit_as(new_context().pages[0], node, "bob")
    expect(bob.locator("#empty").get_by_role("button")).to_have_text(["Create a room"])
    open_main_menu(bob)
    expect(bob.get_by_role("menuitem").last).to_have_text("Log out")
    bob.keyboard.press("Escape")
    create_room(bob, "chess")

    ada = visit_as(new_context().pages[0], node, "ada", "/#//permissions")
    for label in ("Invite people", "Add emoji"):
        ada.locator("#permissions").get_by_label(label).check()
    ada.keyboard.press("Enter")
    expect(ada.locator("#permissions")).to_contain_text("Saved.")
    looks_right(ada)

    open_main_menu(bob)
    bob.click("#to-invite")
    bob.get_by_label("Address of this chat").fill("https://chat.example.org")
    expect(bob.locator("#to-invite-external")).to_be_visible()
    bob.get_by_role("button", name="Create link").click()
    expect(bob.get_by_role("img", name="QR code")).to_be_visible()
    bob.get_by_role("link", name="Your invite links").click()
    expect(bob.locator("#my-invites li")).to_contain_text("0 of 1 joined")
    looks_right(bob)
    bob.get_by_role("button", name="Revoke").click()
    bob.click("#confirm-yes")
    expect(bob.locator("#my-invites li")).to_have_count(0)

    for page, name, file in (ada, "emoji", "queen.png"), (bob, "my-emoji", "pawn-up.png"):
        open_page(page, name)
        with page.expect_file_chooser() as chooser:
            page.click("#add-emoji")
        chooser.value.set_files({"name": file, "mimeType": "image/png", "buffer": png(32, 32)})
    expect(bob.locator(".emoji-list li")).to_have_count(2)
    expect(bob.locator(".emoji-list button")).to_have_accessible_name("Remove pawn-up")
    looks_right(bob)

    open_page(bob, "appearance")
    offers = bob.locator(".settings-nav [data-page^=my-]")
    expect(offers).to_have_count(2)
    administer("PUT", "/team/member-rights", Invites=False, Emoji=False)
    expect(offers).to_have_count(0)


def test_slacks_marks_follow_the_account_and_are_stored_as_markdown(new_context, node):
    def is_stored(markdown):
        wait_for(f"{markdown} is stored", lambda: node.texts("general")[-1:] == [markdown])

    register(node, "bob")
    ask = device(node, "bob")
    first = visit_as(new_context().pages[0], node, "bob")
    enter(first, "*a* **b**")
    is_stored("*a* **b**")
    open_page(first, "writing")
    first.get_by_label("As in Slack").check()
    first.keyboard.press("Enter")
    expect(first.locator("#marks")).to_contain_text("Saved")
    looks_right(first)

    page = visit_as(new_context().pages[0], node, "bob", "/#//writing")
    expect(page.get_by_label("As in Slack")).to_be_checked()
    open_room(page, "general")
    expect(page.locator("#room-page em")).to_have_text("a")
    field = page.locator("#message")
    for added, stored in ("", "*a* **b**"), (" ~c~", "_a_ **b** ~~c~~"):
        field.press("ArrowUp")
        expect(field).to_have_value("_a_ *b*")
        enter(page, "_a_ *b*" + added)
        expect(field).to_have_value("")
        is_stored(stored)

    field.fill("`*code*` loud")
    field.press("Control+b")
    expect(field).to_have_value("`*code*` *loud*")
    page.click("#format")
    page.get_by_role("button", name="Preview").click()
    expect(page.locator(".preview strong")).to_have_text("loud")
    field.press("Enter")
    is_stored("`*code*` **loud**")

    enter(page, "/shrug *well*")
    expect(page.locator("#room-page")).to_contain_text("well ¯\\_(ツ)_/¯")
    is_stored("**well** ¯\\_(ツ)_/¯")
    for refused, why in ("/me ", "Write something after /me."), ("*a* " + "b" * 32_764, "2 bytes too long"):
        enter(page, refused)
        expect(page.locator("#error")).to_contain_text(why)

    field.fill("/me is *late*")
    page.click("#later")
    page.locator("dialog[open] .choices button").first.click()
    expect(field).to_have_value("")
    assert [item["Message"] for item in ask("GET", "/me/scheduled").json()] == ["_is **late**_"]

    page.locator("#room-page em").first.hover()
    page.get_by_role("button", name="Reply in thread").first.click()
    page.locator(".beside textarea").fill("*reply*")
    page.keyboard.press("Enter")
    expect(page.locator(".beside strong", has_text="reply")).to_be_visible()

    enter(page, "/remind me to *pay* tomorrow")
    page.get_by_role("button", name="Set reminder").click()
    expect(field).to_have_value("")
    page.locator("#snackbar").get_by_role("button", name="Show").click()
    page.locator(".scheduled li", has_text="late").get_by_role("button").click()
    page.get_by_role("menuitem", name="Edit").click()
    expect(page.locator("#when-text")).to_have_value("_is *late*_")
    page.fill("#when-text", "is *early*")
    page.locator("#when-dialog").get_by_role("button", name="Save").click()
    expect(page.locator(".scheduled")).to_contain_text("early")
    assert [item["Message"] for item in ask("GET", "/me/scheduled").json()] == ["is **early**", "**pay**"]
