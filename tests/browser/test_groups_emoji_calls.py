"""Groups, the team's emoji and calls in the web client."""

import pytest
from playwright.sync_api import expect

from tests.browser.looks import assert_accessible
from tests.browser.messages import as_ada, choose
from tests.support.browser.page import create_room, log_in, open_page, open_room, visit_as
from tests.support.nodes.people import device, register
from tests.support.waiting import wait_for

DOT = bytes.fromhex(
    "47494638396101000100800000ff000000000021f90400000000002c00000000010001000002024401003b"
)  # a GIF of one pixel


def as_root(page, node):
    register(node, "root", Role="admin")
    log_in(page, node, "root")
    return device(node, "root")


def test_a_group_is_made_offered_and_marked_and_its_outsiders_are_named(page, node):
    for name in ("Bob", "Cy"):
        register(node, name)
    as_root(page, node)
    open_page(page, "groups")
    page.click("#add-group")
    page.keyboard.type("bob\n")
    expect(page.locator("#group .form-error")).to_contain_text("The account Bob has this name")
    page.fill("#group-group", "design")
    for name in ("Bob", "root"):
        page.locator("#group").get_by_label(name, exact=True).check()
    assert_accessible(page)
    page.locator("#group").get_by_role("button", name="Save").click()
    expect(page.locator("#groups li")).to_contain_text("Bob, root")
    create_room(page, "board", private=True)
    page.locator("#message").press_sequentially("@des")
    expect(page.get_by_role("option")).to_contain_text("Group of 2")
    page.keyboard.press("Tab")
    page.keyboard.type("look\n")
    expect(page.locator("#log [data-id] .mention.me")).to_have_text("@design")
    expect(page.locator("#hint")).to_contain_text("Bob cannot read this room")


def test_the_teams_emoji_are_pictures_until_they_are_removed(page, node):
    root = as_root(page, node)
    open_page(page, "emoji")
    files = {"Ship It.gif": DOT, "lol.gif": DOT, "tada.gif": DOT, "minutes.gif": b"text"}
    with page.expect_file_chooser() as chooser:
        page.click("#add-emoji")
    chooser.value.set_files([{"name": name, "mimeType": "image/gif", "buffer": data} for name, data in files.items()])
    expect(page.locator("#emoji-list-status")).to_have_text("2 of 4 added.")
    expect(page.locator("#emoji-page [role=alert]")).to_contain_text(["is a standard emoji", "not a PNG"])
    expect(page.locator(".emoji-list img")).to_have_count(2)
    assert_accessible(page)
    open_room(page, "general")
    page.locator("#message").press_sequentially("`:lol:` 1:lol:2 :lol: :ship-")
    page.keyboard.press("Tab")
    page.keyboard.press("Enter")
    message = page.locator("#log [data-id]")
    expect(message.locator(".text img")).to_have_count(2)
    page.wait_for_function("() => document.querySelector('#log .team-emoji').naturalWidth === 1")
    choose(message, "Add reaction")
    page.keyboard.type("ship-it\n")
    expect(message.locator(".reaction img")).to_have_attribute("alt", ":ship-it:")
    assert_accessible(page)
    root("DELETE", "/team/emoji/ship-it")
    expect(message.locator(".reaction")).to_have_text(":ship-it: 1")
    expect(message.locator(".text")).to_contain_text(":ship-it:")


@pytest.mark.sampled(group="medium")
def test_japanese_page_takes_emoji_groups_and_reminders_in_japanese(new_context, node):
    page = new_context().pages[0]
    # Without translations, so that the labels stay English.
    page.add_init_script("self.raftchatCatalog = { language: 'ja', direction: 'ltr', samples: [1], texts: {} }")
    register(node, "root", Role="admin")
    root = device(node, "root")
    root("PUT", "/me/settings", BrowserLanguage="ja")  # Or the page would reload, to get the served language.
    root("PUT", "/team/groups/開発", Users=["root"])
    visit_as(page, node, "root")
    open_page(page, "emoji")
    with page.expect_file_chooser() as chooser:
        page.click("#add-emoji")
    chooser.value.set_files([{"name": "承知て\u3099す.gif", "mimeType": "image/gif", "buffer": DOT}])
    expect(page.locator(".emoji-list li")).to_have_text(":承知です:")
    open_room(page, "general")
    field, message = page.locator("#message"), page.locator("#log [data-id]")
    for typed, offered in (("＠開発", "@開発"), ("：承", "承知です"), (":ろけ", "ロケット"), (":rocke", "ロケット")):
        field.press_sequentially(typed)
        expect(page.get_by_role("option").first).to_contain_text(offered)
        field.press("Enter")
    expect(field).to_have_value("@開発 :承知です: 🚀 🚀 ")
    field.press_sequentially("状態:完了:承知です:ね\n")
    expect(message.locator(".text img")).to_have_count(2)
    expect(message.locator(".mention.me")).to_have_text("@開発")
    for name in ("承知です", "ロケット"):
        choose(message, "Add reaction")
        page.keyboard.type(f"{name}\n")
        expect(message.locator(f".reaction[title*={name}]")).to_be_visible()
    field.fill("/remind 毎週金曜日の午後３時半に週報")
    field.press("Enter")
    expect(page.locator("#when-text")).to_have_value("週報")
    expect(page.locator("#when-time")).to_have_value("15:30")
    expect(page.get_by_role("checkbox", name="金曜日")).to_be_checked()


def test_a_call_posts_a_card_and_rings_in_a_direct_room_unless_it_is_quiet(new_context, page, node):
    context = new_context()
    context.add_init_script(
        "window.AudioContext = class extends AudioContext { constructor() { super(); window.rang = this; } }"
    )
    ada = as_ada(context.pages[0], node)
    root = as_root(page, node)
    expect(ada.locator("#to-call")).to_be_hidden()
    open_page(page, "calls")
    page.locator("#calls-url").press_sequentially("http://meet.example.org/{id}\n")
    expect(page.locator("#calls .form-error")).to_contain_text("must begin with https://")
    page.fill("#calls-url", "https://meet.example.org/{id}")
    page.keyboard.press("Enter")
    ada.evaluate("() => { window.open = (url) => { window.opened = url; }; }")
    ada.click("#to-call")
    ada.get_by_role("button", name="Start call").click()
    link = ada.locator("#log .call a")
    expect(link).to_have_attribute("href", wait_for("the meeting", lambda: ada.evaluate("window.opened")))

    room, banner = root("POST", "/direct", Users=["Ada"]).json()["Name"], ada.locator("#ringing")
    root("POST", "/rooms/general/calls")
    expect(link).to_have_count(2)
    expect(banner).to_be_empty()
    url = root("POST", f"/rooms/{room}/calls").json()["URL"]
    expect(banner).to_contain_text("root is calling")
    expect(banner.get_by_role("link", name="Join")).to_have_attribute("href", url)
    ada.wait_for_function("() => window.rang")
    ada.click("#to-create")
    ada.locator("dialog:modal #ringing a").click(trial=True)
    ada.keyboard.press("Escape")
    assert_accessible(ada)
    banner.get_by_role("button", name="Dismiss").click()
    ada.wait_for_function("() => window.rang.state === 'closed'")

    open_page(ada, "notifications")
    expect(ada.locator(".quiet-days input")).to_have_count(7)
    for box in ada.locator(".quiet-days input").all():
        box.check()
    ada.locator("#choices").get_by_role("button", name="Save").click()
    expect(ada.locator(".foot .quiet")).to_have_text("Quiet today")
    call = root("POST", f"/rooms/{room}/calls").json()
    expect(banner).to_contain_text("root is calling")
    root("DELETE", f"/rooms/{room}/messages/{call['ID']}")
    expect(banner).to_be_empty()
    assert ada.evaluate("window.rang.state") == "closed"
