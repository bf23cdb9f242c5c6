"""The page without one of its features, and what it loads on demand while its own node is down."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.page import (
    enter,
    log_in,
    open_main_menu,
    open_page,
    open_room,
    open_settings,
    visit,
    visit_as,
)
from tests.support.nodes.people import device, register
from tests.support.sample import sample
from tests.support.waiting import wait_for
from tests.support.web_layers import features

SIGNS = {
    "assistants": "#assistants-page",
    "bots": "#bots-page",
    "calls": "#to-call",
    "cluster": "#cluster-page",
    "confirm": "#post-menu[data-offers~=confirm]",
    "factors": "#two-step-page",
    "help": "#help-page",
    "inbox": "#to-inbox",
    "language": "#language-page",
    "later": "#to-later",
    "lines": "#own-news",
    "links": "#links-page",
    "mail": "#mail-page",
    "marks": "#writing-page",
    "members": "#permissions-page",
    "note": "#to-note",
    "polls": "#post-menu[data-offers~=poll]",
    "push": "#pause",
    "reader": "#reader",
    "search": "#search-page",
    "sections": "[id^=section-own]",
    "settings": "#profile-page",
    "sign-on": "#sign-on-page",
    "tasks": "#to-tasks",
    "urgent": "#post-menu[data-offers~=urgent]",
    "voice": "#record",
}
"""An element that each feature adds."""


@pytest.mark.sampled
def test_page_works_without_each_feature_and_without_all(new_context, node):
    lines = features()
    assert lines.keys() == SIGNS.keys()
    register(node, "ada", Role="admin")
    node.must_post("general", "hello")
    device(node, "ada")("PUT", "/me/rooms/general", Section="Work")
    page = visit(new_context().pages[0], node)
    address = page.evaluate("document.querySelector('script[type=module]').src")
    whole, removed = page.request.get(address).text(), []

    def serve_without_removed(route):
        script = whole
        for name in removed:
            script = script.replace(lines[name].replace(" ", ""), "")
        route.fulfill(body=script, content_type="text/javascript")

    page.route(address, serve_without_removed)
    for removed[:] in (lines, *([name] for name in sample(lines, 1, "missing feature"))):
        page.reload()
        if len(removed) > 1:
            log_in(page, node, "ada")
        open_room(page, "general")
        expect(page.locator("#to-people")).to_be_visible()
        expect(page.locator(SIGNS["sections"])).to_have_count(int("sections" not in removed))
        assert [name for name, sign in SIGNS.items() if not page.locator(sign).count()] == removed
        enter(page, text := f"without {' '.join(removed)}.")
        row = page.locator(".message[data-id]", has_text=text)
        # The focus shows the row's buttons. Unlike the pointer, it stays with a row that moves while the room is drawn.
        row.focus()
        for opener in (row.locator("[data-act=more]"), page.locator("#to-settings")):
            opener.click()
            expect(page.get_by_role("menu")).to_be_visible()
            page.keyboard.press("Escape")
        open_main_menu(page)
        page.click("#to-own-settings")
        page.click(".settings-nav [data-page=account]")
        expect(page.locator("#logout")).to_be_visible()


@pytest.mark.sampled(group="long")
def test_dialogs_and_pages_open_after_a_failover_without_a_service_worker(new_context, new_cluster):
    """A page on plain HTTP has no service worker, and the tab is not touched before its node dies."""
    cluster = new_cluster(3)
    for node in cluster:
        node.command = [*node.command, "--public-urls", ",".join(each.url for each in cluster)]
    home = cluster.start()[1]
    register(home, "ada", Role="admin")
    home.must_post("general", "hello")
    page = new_context().pages[0]
    page.add_init_script("delete Navigator.prototype.serviceWorker")
    log_in(page, home, "ada")
    page.goto("about:blank")
    page.context.new_cdp_session(page).send("Network.clearBrowserCache")
    visit(page, home)
    # Each is added when its code has arrived.
    for name in ("create", "change-password"):
        expect(page.locator(f"#{name}-dialog")).to_be_attached()
    page.wait_for_load_state("networkidle")
    home.kill()
    expect(page.locator("#state[data-other=true]")).to_have_attribute("data-state", "live", timeout=30_000)
    for opener in ("#to-create", "#to-browse", "#to-direct", "#to-settings"):
        open_settings(page) if opener == "#to-settings" else page.click(opener)
        expect(page.get_by_role("dialog")).to_be_visible()
        page.keyboard.press("Escape")
    page.click("#to-later")
    page.click("#later-scheduled")
    expect(page.locator("#later-page")).to_contain_text("Nothing is scheduled")
    for name, text in {"cluster": "2 of 3", "people": "ada", "profile": "Edit profile", "account": "Log out"}.items():
        open_page(page, name)
        expect(page.locator(f"#{name}-page")).to_contain_text(text)
    page.click("#switch")
    page.fill("#switcher-name", "hello")
    page.get_by_role("option", name="Show all results").click()
    expect(page.locator("#search-results mark")).to_have_text(["hello"])


@pytest.mark.sampled(group="short")
def test_dialog_that_cannot_be_loaded_says_so_and_opens_at_the_next_try(page):
    page.route("**/assets/dialogs.*", lambda route: route.abort())
    page.click("#to-create")
    expect(page.locator("#notice")).to_contain_text("This could not be loaded")
    page.unroute("**/assets/dialogs.*")
    page.click("#to-create")
    expect(page.locator("#create-name")).to_be_focused()


@pytest.mark.sampled(group="short")
def test_escape_cancels_a_dialog_that_is_still_being_loaded(page):
    held = []
    page.route("**/assets/dialogs.*", lambda route: held.append(route))
    page.click("#to-create")
    page.keyboard.press("Escape")
    wait_for("its code is requested", lambda: page.title() and held)  # Playwright calls handlers only during a call.
    held[0].continue_()
    expect(page.locator("#create-dialog")).to_be_attached()
    assert page.locator("#create-dialog").is_hidden()


@pytest.mark.sampled(group="short")
def test_keys_reach_the_search_dialog_and_the_emoji_picker_while_their_code_is_loading(new_context, node):
    node.must_post("ops", "hello")
    page, held = new_context().pages[0], {}
    for name in ("switcher", "emoji-picker"):
        page.route(f"**/assets/{name}.*", lambda route, _, name=name: held.update({name: route}))
    visit(page, node)
    expect(page.locator("#rooms")).to_contain_text("ops")
    page.keyboard.press("Control+k")
    page.keyboard.type("ops\n")
    wait_for("their code is requested", lambda: page.title() and len(held) == 2)
    held["switcher"].continue_()
    expect(page.locator(".message .text")).to_have_text(["hello"])

    page.click("#emoji")
    page.keyboard.type("roc")
    held["emoji-picker"].continue_()
    expect(page.get_by_role("combobox", name="Search emoji")).to_have_value("roc")
    page.keyboard.type("ket\n")
    expect(page.locator("#message")).to_have_value("🚀")


@pytest.mark.sampled(group="short")
def test_file_is_not_uploaded_before_the_code_that_removes_locations_has_arrived(new_context, node):
    register(node, "ada")
    page, uploads = new_context().pages[0], []
    page.route("**/assets/location.*", lambda route: route.abort())
    page.on("request", lambda request: request.method != "GET" and "/files" in request.url and uploads.append(request))
    visit_as(page, node, "ada")
    with page.expect_file_chooser() as chooser:
        page.get_by_role("button", name="Attach files").click()
    chooser.value.set_files({"name": "a.txt", "mimeType": "text/plain", "buffer": b"a"})
    again = page.get_by_role("button", name="Upload a.txt again")
    expect(again).to_be_visible(timeout=20_000)
    assert not uploads
    page.unroute("**/assets/location.*")
    again.click()
    wait_for("the upload", lambda: page.title() and uploads)


@pytest.mark.sampled(group="short")
def test_short_page_begins_below_the_header_whatever_features_add(page):
    page.set_viewport_size({"width": 1280, "height": 2000})  # Taller than the page.
    open_page(page, "appearance")
    head, shown = (page.locator(each).bounding_box() for each in ("#head", "#preferences-settings"))
    assert shown["y"] == head["y"] + head["height"]


@pytest.mark.sampled(1)
@pytest.mark.parametrize("slow", ["**/assets/dialogs.*", "**/direct"], ids=["code", "room"])
def test_text_typed_while_a_direct_room_opens_is_not_posted_to_the_room_before(new_context, node, slow):
    register(node, "ada")
    register(node, "grace")
    page, held = new_context().pages[0], []
    page.route(slow, lambda route: held.append(route))
    visit_as(page, node, "ada").focus("#message")
    page.keyboard.press("Control+k")
    page.keyboard.type("@gra")
    expect(page.get_by_role("option").first).to_contain_text("grace")
    page.keyboard.press("Enter")
    wait_for("the request", lambda: page.title() and held)
    page.keyboard.type("between us\n")
    assert page.input_value("#message") == "between us"
    expect(page.locator("#notice")).to_contain_text("Not sent")
    page.click("#message")
    page.click("#send")
    assert page.input_value("#message") == "between us"
    held[0].continue_()
    expect(page.locator("#title")).to_have_text("grace")
    expect(page.locator("#notice")).to_contain_text("Not sent")
    enter(page, "lunch?")
    expect(page.locator(".message[data-id]", has_text="lunch?")).to_be_visible()
    assert "between us" not in node.get("/rooms/general").text
    page.click("#to-later")
    page.click("#later-drafts")
    expect(page.locator("#later-page")).to_contain_text("between us")
