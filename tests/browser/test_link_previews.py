"""Previews of links in the page, from setup to the reader, and the composer in a narrow place."""

import pytest
from playwright.sync_api import expect

from tests.browser.axe import complaints
from tests.support.browser.page import open_page, visit, visit_as
from tests.support.nodes.people import register, setup_link
from tests.support.stand_ins.website import TITLE, Website, answer
from tests.support.waiting import wait_for

MARKUP = "<img src=/spy onerror=alert(1)> **bold**"
DROPPED = "its link preview could not be added"


@pytest.fixture
def site():
    with Website() as site:
        site.pages["/markup"] = answer(f"<title>{MARKUP}</title>")
        yield site


def set_up_with_previews(page, node, site):
    page.goto(setup_link(node))
    for name, value in {"team": "Acme", "user": "ada", "password": "a password", "again": "a password"}.items():
        page.fill(f"#setup-page [name={name}]", value)
    expect(page.locator("#setup-previews")).not_to_be_checked()
    page.check("#setup-previews")
    page.uncheck("#setup-closed")
    page.get_by_role("button", name="Create team").click()
    expect(page.get_by_role("dialog")).to_be_visible()
    page.reload()
    open_page(page, "links")
    expect(page.locator("#links-on")).to_be_checked()
    page.fill("#links-allowed", site.url)
    page.locator("#links [type=submit]").press("Enter")
    expect(page.locator("#links-status")).to_contain_text("Saved")
    visit(page, node, "/#/general")


def test_writer_sees_and_removes_previews_and_no_browser_contacts_the_site(new_context, node, site):
    page, reader, requested = new_context().pages[0], new_context().pages[0], []
    reader.on("request", lambda request: requested.append(request.url))
    set_up_with_previews(page, node, site)
    # As after a failover, the writer's <img> fails, and the client must fetch the picture.
    page.route(
        "**/files/*/*", lambda route: route.abort() if route.request.resource_type == "image" else route.fallback()
    )
    visit(reader, node, "/#/general")
    field, draft, cards = page.locator("#message"), page.locator("#composer .link-draft"), ".message .link-card b"

    for path, title in (("news", TITLE), ("markup", MARKUP)):
        field.fill(f"Have a look: {site.url}/{path}")
        expect(draft).to_contain_text(title)
        field.press("Enter")
    for each in (page, reader):
        expect(each.locator(cards)).to_have_text([TITLE, MARKUP])
        expect(each.locator(".message .link-card queued-picture img")).to_have_js_property("naturalWidth", 120)
    expect(reader.locator(".link-card small").first).to_have_text(site.url.removeprefix("http://"))

    field.fill(f"Without its card: {site.url}/news")
    expect(draft).to_contain_text(TITLE)
    assert page.get_by_text(DROPPED).count() == 0
    assert complaints(page) == []
    draft.get_by_role("button", name="Remove preview").press("Enter")
    page.keyboard.press("Enter")
    field.fill(f"{site.url}/missing")
    expect(draft).to_contain_text("No preview. The site answered with status 404.")
    field.fill(f"Sent at once: {site.url}/hangs")
    wait_for("the node's request", lambda: "/hangs" in site.asked)
    field.press("Enter")
    expect(reader.locator(".message[data-id]")).to_have_count(4)
    site.released.set()
    for each in (page, reader):
        expect(each.locator(cards)).to_have_text([TITLE, MARKUP, TITLE])
        expect(each.locator(".message .link-card").last).to_be_in_viewport(ratio=1)
    assert page.get_by_text(DROPPED).count() == reader.locator(".edited").count() == 0

    row = page.locator(".message[data-id]").first
    row.focus()
    row.locator("[data-act=more]").press("Enter")
    page.get_by_role("menuitem", name="Remove preview").press("Enter")
    page.press("#confirm-yes", "Enter")
    expect(reader.locator(cards)).to_have_text([MARKUP, TITLE])
    assert all(url.startswith(node.url) and "spy" not in url for url in requested)
    assert {headers["User-Agent"].partition("/")[0] for headers in site.headers} == {"raft-chat"}


@pytest.mark.sampled(group="short")
def test_link_that_is_sent_at_once_gets_its_card_although_the_tab_is_closed(new_context, node, site):
    page, reader = new_context().pages[0], new_context(viewport={"width": 390, "height": 500}).pages[0]
    set_up_with_previews(page, node, site)
    for number in range(20):
        node.must_post("general", f"line {number}")
    visit(reader, node, "/#/general")
    page.focus("#message")
    page.keyboard.insert_text(f"{site.url}/hangs")
    page.keyboard.press("Enter")
    expect(reader.locator(".message[data-id]").last).to_contain_text("/hangs")
    page.close()
    site.released.set()
    expect(reader.locator(".message .link-card")).to_be_in_viewport(ratio=1)


@pytest.mark.sampled(group="short")
def test_writer_is_told_if_the_preview_went_stale_while_the_message_waited(new_context, node, site):
    page, waiting = new_context().pages[0], []
    set_up_with_previews(page, node, site)
    page.fill("#message", f"{site.url}/news")
    expect(page.locator("#composer .link-draft")).to_contain_text(TITLE)
    page.route(
        "**/rooms/general*", lambda route: waiting.append(route) if route.request.method == "POST" else route.fallback()
    )
    page.press("#message", "Enter")
    # Playwright calls handlers only during a call.
    wait_for("the post", lambda: page.title() and waiting)
    assert page.request.put(f"{node.url}/team/link-previews", data={"On": False}, headers={"Origin": node.url}).ok
    waiting[0].fallback()
    expect(page.get_by_text(DROPPED)).to_be_visible()
    assert "LinkPreview" not in node.history("general")[-1]


@pytest.mark.sampled(group="short")
def test_writer_is_told_if_the_preview_went_stale_while_choosing_a_later_time(new_context, node, site):
    set_up_with_previews(page := new_context().pages[0], node, site)
    page.fill("#message", f"{site.url}/news")
    expect(page.locator("#composer .link-draft")).to_contain_text(TITLE)
    page.click("#later")
    choice = page.locator("#when-dialog .choices button").first
    expect(choice).to_be_visible()
    assert page.request.put(f"{node.url}/team/link-previews", data={"On": False}, headers={"Origin": node.url}).ok
    choice.click()
    expect(page.get_by_text(DROPPED)).to_be_visible()


@pytest.mark.sampled(group="short")
def test_typed_link_that_is_scheduled_at_once_gets_its_card(new_context, node, site):
    set_up_with_previews(page := new_context().pages[0], node, site)
    page.locator("#message").press_sequentially(f"{site.url}/news")
    page.click("#later")
    page.locator("#when-dialog .choices button").first.click()
    expect(page.get_by_text("Message scheduled for")).to_be_visible()
    assert page.request.get(f"{node.url}/me/scheduled").json()[0]["LinkPreview"]["Title"] == TITLE


@pytest.mark.sampled(group="short")
def test_text_of_a_thread_gets_the_whole_width_on_a_desktop(new_context, node):
    register(node, "ada")
    node.must_post("general", "Which train do we take?")
    page = visit_as(new_context(viewport={"width": 1440, "height": 900}).pages[0], node, "ada")
    page.locator(".message[data-id]").focus()
    page.locator("[data-act=thread]").press("Enter")
    page.fill(".beside textarea", "The one that leaves at nine, if there are still beds.")
    box, field, send = (
        page.locator(f".beside {each}").bounding_box() for each in (".compose-box", "textarea", ".send")
    )
    assert field["width"] > 0.9 * box["width"]
    assert send["y"] >= field["y"] + field["height"]
