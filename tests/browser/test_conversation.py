"""Mentions, replies, threads, reactions and pins on the page: by keyboard, by touch, and while a node is killed."""

from __future__ import annotations

from collections.abc import Callable

import httpx2
import pytest
from playwright.sync_api import Page, expect

from tests.browser.looks import assert_accessible
from tests.browser.messages import Colleague, as_ada, choose, row
from tests.browser.refusals import refuse_posts
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import enter, open_room, visit
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.people import register
from tests.support.nodes.posting import post_all
from tests.support.plain import NO_TLS
from tests.support.waiting import wait_for


@pytest.mark.sampled(group="medium")
def test_a_reply_with_mentions_keeps_its_parent_as_a_draft_and_in_the_outbox(
    new_context: NewContext, node: Node
) -> None:
    ben = Colleague(node, "Ben Okafor")
    register(node, "Bella")
    asked = ben.say("Is the **VPN** slow, @Ada.li?")
    page = as_ada(new_context().pages[0], node)
    field, options = page.locator("#message"), page.locator("#suggestions bdi")
    choose(row(page, asked), "Reply in room")
    expect(page.locator(".mention")).to_have_count(0)
    page.keyboard.type("@")
    expect(options).to_have_text(["Ben Okafor", "Bella", "Ada", "@here", "@all"])
    assert_accessible(page)
    page.keyboard.press("ArrowDown")
    page.keyboard.type("\n@ben ok\n:rocke\n@h")
    page.keyboard.press("Escape")
    expect(options).to_have_count(0)
    page.reload()
    expect(field).to_have_value("@Bella @Ben Okafor 🚀 @h")
    expect(field).to_have_accessible_description("Replying to Ben Okafor Is the VPN slow, @Ada.li?")
    page.wait_for_selector('#state[data-state="live"]')

    refuse_posts(page, "some_code", status=422, retryable=False, times=1)
    field.press("End")
    page.keyboard.type("ere\n")
    expect(page.locator(".failed .parent")).to_contain_text("Is the VPN slow")
    expect(page.locator("#reply-to")).to_have_count(0)
    post_all(node, [("general", "bot", "noise")] * 70)
    page.reload()
    page.wait_for_selector('#state[data-state="live"]')
    page.locator(".failed").get_by_role("button", name="Edit").press("Enter")
    field.press("Enter")
    expect(page.locator("[data-id] .mention")).to_have_text(["@Bella", "@Ben Okafor", "@here"])
    quote = page.locator("[data-id] .parent")
    ben.do("PATCH", f"/messages/{asked}", Message="Is it slow?")
    expect(quote).to_have_accessible_name("In reply to Ben Okafor Is it slow?")
    quote.press("Enter")
    expect(row(page, asked)).to_be_in_viewport()
    expect(row(page, asked)).to_be_focused()


def test_threads_reactions_and_pins_stay_live_when_the_node_is_killed(
    new_context: NewContext, new_cluster: Callable[..., Cluster]
) -> None:
    cluster = new_cluster(3).start()
    node = cluster.leader()
    ben = Colleague(cluster.followers()[0], "Ben")
    first = ben.say("Lunch?")
    other = ben.say("Something else")
    page = as_ada(new_context().pages[0], node)
    message, replies = row(page, first), page.locator("#thread-log [data-id] .text")
    choose(message, "Add reaction")
    page.keyboard.type("taco\n")
    expect(message.get_by_role("button", pressed=True)).to_have_accessible_name("1: You reacted with taco")
    choose(message, "Pin")
    choose(message, "Reply in thread")
    page.keyboard.type("At noon\na draft")
    expect(replies).to_have_text(["Lunch?", "At noon"])
    choose(row(page, other), "Reply in thread")
    expect(page.locator("#thread-message")).to_have_value("")
    page.keyboard.press("Escape")
    expect(row(page, other).get_by_role("button", name="More actions")).to_be_focused()
    message.get_by_role("button", name="1 reply").press("Enter")
    page.reload()
    expect(page.locator("#thread-message")).to_have_value("a draft")
    page.wait_for_selector('#state[data-state="live"]')

    node.kill()
    cluster.leader()
    ben.do("PUT", f"/messages/{first}/reactions/🌮")
    ben.say("Fine", ReplyTo=first)
    ben.say("Not in the thread")
    node.start()
    node.wait_ready()
    page.evaluate("dispatchEvent(new Event('online'))")
    expect(replies).to_have_text(["Lunch?", "At noon", "Fine"])
    expect(message.locator(".replies .count")).to_have_text("2 replies")
    expect(page.locator(".reaction")).to_have_text(["🌮 2"] * 2)
    assert_accessible(page)
    message.locator(".reaction").press("Space")
    expect(message.locator(".reaction")).to_have_accessible_name("1: Ben reacted with taco")

    page.get_by_role("button", name="Pinned messages").press("Enter")
    pins = page.get_by_role("region", name="Pinned messages")
    expect(pins.locator(".text")).to_have_text(["Lunch?"])
    ben.do("PUT", f"/pins/{other}")
    expect(pins.locator(".text")).to_have_text(["Something else", "Lunch?"])
    assert_accessible(page)
    pins.get_by_role("button", name="Unpin").first.press("Enter")
    ben.do("DELETE", f"/messages/{first}")
    expect(pins).to_contain_text("No pinned messages")
    expect(pins.locator(".text")).to_have_count(0)
    expect(page.locator(".parent")).to_have_text(["In reply to a deleted message"])

    # The thread goes on without its first message.
    choose(page.locator("#log .message", has_text="Fine"), "Reply in thread")
    expect(replies).to_have_count(2)
    page.keyboard.press("Enter")
    expect(replies).to_have_text(["At noon", "Fine", "a draft"])
    assert node.history("general")[-1]["Thread"] == first


@pytest.mark.deep
def test_a_thread_goes_on_after_retention_removed_its_first_message(page: Page, node: Node) -> None:
    ben = Colleague(node, "Ben")
    first = ben.say("Lunch?")
    for text in ("At noon", "Fine"):
        ben.say(text, ReplyTo=first)
    httpx2.put(f"{node.url}/rooms/general/retention", json={"MaxMessages": 2}, verify=NO_TLS).raise_for_status()
    wait_for("the first message has expired", lambda: len(node.history("general")) == 2, 60, 0.2)
    httpx2.delete(f"{node.url}/rooms/general/retention", verify=NO_TLS).raise_for_status()
    as_ada(page, node)
    choose(page.locator("#log .message", has_text="Fine"), "Reply in thread")
    replies = page.get_by_role("region", name="Thread").locator(".message .text")
    expect(replies).to_have_text(["At noon", "Fine"])
    page.get_by_role("textbox", name="Reply in thread").fill("Me too")
    page.keyboard.press("Enter")
    expect(replies).to_have_text(["At noon", "Fine", "Me too"])
    wait_for("the reply is posted", lambda: len(node.history("general")) == 3, 60, 0.2)
    assert node.history("general")[-1]["Thread"] == first


@pytest.mark.sampled(group="medium")
def test_on_a_phone_a_thread_covers_the_room_and_the_date_covers_nothing(new_context: NewContext, node: Node) -> None:
    ben = Colleague(node, "Ben")
    post_all(node, [("general", "bot", "a line that fills the whole width " * 9)] * 8)
    first = ben.say("Lunch?")
    ben.do("PUT", f"/messages/{first}/reactions/🌮")
    ben.say("Anyone?", ReplyTo=first)
    context = new_context(viewport={"width": 390, "height": 844}, has_touch=True, is_mobile=True, color_scheme="dark")
    page = as_ada(context.pages[0], node)
    page.get_by_role("button", name="Add another reaction").tap()
    page.get_by_label("Skin tone").select_option("🏾")
    page.locator(".emoji-groups").get_by_label("People").tap()
    page.locator('[title^="wave"]').tap()
    expect(page.locator(".reaction")).to_have_text(["🌮 1", "👋🏾 1"])
    expect(page.locator(".day").first).not_to_be_in_viewport()

    page.get_by_role("button", name="1 reply").tap()
    expect(page.locator("#message")).to_be_hidden()
    expect(page.get_by_role("region", name="Thread")).to_be_focused()
    # Its header takes the place of the room's, and names the room.
    expect(page.locator("#to-pins")).to_be_hidden()
    assert page.locator(".beside-head").evaluate("head => head.getBoundingClientRect().top") == 0
    expect(page.locator(".beside-head").get_by_text("general")).to_be_visible()
    page.tap("#thread-message")
    page.keyboard.type("@b")
    page.get_by_role("option", name="Ben").tap()
    page.tap("#thread-send")
    expect(page.locator("#thread-log .mention")).to_have_text("@Ben")
    assert_accessible(page)
    ben.say("Meanwhile in the room")
    expect(page.locator('#rooms a[href="#/general"]')).to_have_attribute("data-unread", "1")
    page.go_back()
    expect(page.get_by_text("Meanwhile in the room", exact=True)).to_be_in_viewport()
    expect(page.locator(".divider + .message")).to_contain_text("Meanwhile in the room")  # not her own reply
    expect(page.locator("#beside")).to_have_count(0)

    ben.do("PUT", f"/pins/{first}")
    page.tap("#to-pins")
    page.get_by_role("button", name="Show in room").tap()
    expect(page.locator("#beside")).to_have_count(0)
    expect(row(page, first)).to_be_in_viewport()


@pytest.mark.sampled(group="short")
def test_an_edit_is_neither_lost_nor_saved_by_accident(new_context: NewContext, node: Node) -> None:
    page = as_ada(new_context().pages[0], node)
    refuse_posts(page, "some_code", status=422, retryable=False, times=1)
    for text in ("refused", "one", "two"):
        enter(page, text)
    field, rows = page.locator("#message"), page.locator("[data-id]")
    expect(rows).to_have_count(2)
    field.press("ArrowUp")
    expect(field).to_have_value("two")
    field.press("Enter")
    expect(page.locator("#editing")).to_be_hidden()
    assert "EditedAt" not in node.history("general")[-1]

    field.press("ArrowUp")
    enter(page, " ")
    expect(page.locator("#error")).to_contain_text("cannot be empty")

    take_back = page.locator(".failed").get_by_role("button", name="Edit")
    for leave, then in ((lambda: choose(rows.first, "Edit message"), "one"), (take_back.click, "refused")):
        field.fill("changed")
        for answer, text in (("Cancel", "changed"), ("Discard", then)):
            leave()
            page.get_by_role("dialog", name="Discard your changes?").get_by_role("button", name=answer).click()
            expect(field).to_have_value(text)
    expect(page.locator("#editing")).to_be_hidden()
    expect(page.locator(".message .text")).to_have_text(["one", "two"])


@pytest.mark.sampled(group="short")
def test_an_old_thread_keeps_the_readers_place_and_is_read_aloud(new_context: NewContext, node: Node) -> None:
    ben = Colleague(node, "Ben")
    post_all(node, [("general", "bot", "words that wrap anew " * 20)] * 20)
    first = ben.say("Lunch?")
    post_all(node, [("general", "bot", "words that wrap anew " * 20)] * 150)
    page = visit(new_context(viewport={"width": 1100, "height": 700}).pages[0], node, f"/#/general/{first}")
    choose(row(page, first), "Reply in thread")
    expect(page.locator(".thread-start")).to_have_text("No replies yet")
    expect(row(page, first)).to_be_in_viewport()
    ben.say("Anyone?", ReplyTo=first)
    expect(page.locator("#aloud")).to_have_text("Ben: Anyone?")


@pytest.mark.sampled(group="medium")
def test_a_message_leads_to_its_rooms_and_its_author(new_context: NewContext, node: Node) -> None:
    ben = Colleague(node, "Ben")
    node.must_post("ops.eu", "hello")
    said = ben.say("See #ops.eu. Not `#ops.eu`, a#ops.eu, #12 or #plans")
    page = as_ada(new_context().pages[0], node)
    links = row(page, said).locator(".text a")
    expect(links).to_have_text(["#ops.eu"])
    node.must_post("plans", "hello")
    expect(links).to_have_text(["#ops.eu", "#plans"])

    page.locator("#message").press_sequentially(":tada:")
    expect(page.locator("#message")).to_have_value("🎉")
    page.locator("#message").press_sequentially(" :nosuch: #op\nand #plans\n:+1:\n")
    texts = page.locator("[data-id] .text")
    expect(texts).to_contain_text(["See", "🎉 :nosuch: #ops.eu and #plans", "👍"])
    usual, large = (texts.nth(n).evaluate("text => parseFloat(getComputedStyle(text).fontSize)") for n in (1, 2))
    assert large > 1.5 * usual
    assert_accessible(page)

    links.first.press("Enter")
    expect(page.locator("#title")).to_have_text("ops.eu")
    open_room(page, "general")
    row(page, said).locator(".byline strong").click()
    page.get_by_role("dialog", name="About Ben").get_by_role("button", name="Mention").click()
    expect(page.locator("#message")).to_have_value("@Ben ")
    expect(page.locator("#message")).to_be_focused()
    choose(row(page, said), "About the author")
    page.get_by_role("dialog").get_by_role("button", name="Message", exact=True).click()
    expect(page.locator("#title")).to_have_text("Ben")
