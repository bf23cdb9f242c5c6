"""What a program on Slack's Bolt shows on the page: buttons, forms, a home, and an answer that grows."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager
from subprocess import Popen

import pytest
from playwright.sync_api import Page, expect

from raftchat.client import Click, SyncClient
from tests.browser.hostile_texts import RUN
from tests.browser.looks import PHONE, looks_right, photograph
from tests.support.blocks import actions, button, field, options, plain, section
from tests.support.bolt_programs import bolt
from tests.support.bots import MadeBot, bot_client
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import choose_for_room, open_page, open_room, visit, visit_as
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import ask, register, token_of
from tests.support.repository import ROOT

MANIFEST = {
    "display_information": {"name": "Shop"},
    "features": {
        "app_home": {"home_tab_enabled": True},
        "assistant_view": {},
        "slash_commands": [{"command": "/order"}],
        "shortcuts": [{"name": "Order something", "callback_id": "order"}],
    },
}
SIZES = pytest.mark.parametrize("device", [{}, pytest.param(PHONE, marks=pytest.mark.deep)], ids=["desk", "phone"])


def page_of_ada(new_context: NewContext, node: Node, device: dict[str, object]) -> Page:
    register(node, "Ada", Role="admin")
    ask(node, token_of(node, "Ada"), "PUT", "/rooms/hall", {"Create": True})
    return visit_as(new_context(**device).pages[0], node, "Ada")


@contextmanager
def shop(page: Page, node: Node) -> Iterator[Popen[bytes]]:
    """Made on the page, from its manifest."""
    open_page(page, "bots")
    page.click("#to-create-bot")
    page.fill("#create-bot-name", "shop")
    page.fill("#create-bot-manifest", json.dumps(MANIFEST))
    page.press("#create-bot-name", "Enter")
    shown = dict(line.split("=") for line in page.input_value("#bot-tokens-value").splitlines())
    bot = MadeBot(0, "shop", shown["SLACK_BOT_TOKEN"], shown["SLACK_APP_TOKEN"])
    page.keyboard.press("Escape")
    with bolt(ROOT / "tests/browser/shop_bot.py", node.url, bot) as program:
        expect(page.locator("#bot-list .is-connected")).to_be_visible(timeout=60_000)
        yield program


def send(page: Page, text: str) -> None:
    """On a phone, Enter begins a line."""
    page.fill("#message", text)
    page.click("#send")


def look(page: Page, name: str) -> None:
    looks_right(page)
    photograph(page, f"bots-{name}-{page.viewport_size['width']}")


@SIZES
def test_a_bot_is_added_clicked_and_given_a_form(new_context: NewContext, node: Node, device: dict) -> None:
    page = page_of_ada(new_context, node, device)
    log, form = page.locator("#log"), page.locator("#bot-form-dialog")
    with shop(page, node) as program:
        open_room(page, "hall")
        send(page, "@shop are you there?")
        page.get_by_role("button", name="Add shop").click()
        expect(page.get_by_role("button", name="Add shop")).to_be_hidden()
        send(page, "hello")
        log.get_by_role("button", name="Wave").click()
        expect(log).to_contain_text("@Ada waved a hand.")
        expect(log.get_by_role("button", name="Wave")).to_have_count(0)

        choose_for_room(page, "hall", "More…", "Order something (shop)")
        form.get_by_role("button", name="Send").click()
        expect(form.locator(".form-error")).to_have_text(["Fill in this field."] * 2)
        expect(form.locator(".unsupported")).to_contain_text("file_input")
        form.get_by_role("textbox", name="Dish").fill("soup")
        form.get_by_role("combobox", name="Size").select_option(label="Xl")
        form.get_by_role("button", name="Send").click()
        expect(form.locator(".form-error")).to_have_text(["No soup today."])
        look(page, "form")
        form.get_by_role("textbox", name="Dish").fill("<b>pie</b>")
        form.get_by_role("button", name="Send").click()
        expect(log).to_contain_text("One <b>pie</b>, xl.")
        expect(form).to_be_hidden()

        page.keyboard.press("Escape")  # A phone still shows the sidebar.
        send(page, "hello")
        expect(log.get_by_role("button", name="Wave")).to_be_visible()
        program.kill()
        program.wait()
        log.get_by_role("button", name="Wave").click()
        expect(log).to_contain_text("shop is not connected.", timeout=20_000)
        look(page, "away")


@pytest.mark.deep
@SIZES
def test_an_assistant_suggests_streams_and_has_a_home(new_context: NewContext, node: Node, device: dict) -> None:
    page = page_of_ada(new_context, node, device)
    thread = page.locator("#beside")
    with shop(page, node), SyncClient(node.url, token=token_of(node, "Ada")) as ada:
        visit(page, node, f"/#/{(room := ada.direct('shop'))}")
        page.click("#bot-home")
        assert page.locator("#head").bounding_box()["height"] < 60
        expect(page.locator("#bot-home-dialog")).to_contain_text("Welcome, @Ada.")
        look(page, "home")
        page.keyboard.press("Escape")
        with page.expect_request(
            lambda request: request.method == "POST" and "Context" in (request.post_data or "")
        ) as sent:
            page.click("#bot-thread")
        assert sent.value.post_data_json["Context"] != room
        expect(thread).to_contain_text("What would you like?")
        look(page, "prompts")
        thread.get_by_role("button", name="The menu").click()
        expect(thread.locator(".bot-status")).to_contain_text("is asking the cook")
        look(page, "growing")
        page.reload()
        expect(thread.locator(".body", has=page.get_by_label("Still writing"))).to_have_text("We have bread")
        first = next(ada.history(room))
        ada.post(room, "go on", reply_to=first.id, thread_only=True)
        thread.get_by_role("button", name="Good").click()
        expect(thread).to_contain_text("We have bread and cheese.")
        expect(thread.locator(".ephemeral")).to_contain_text("You found it good.")
        expect(thread.locator(".edited, .working")).to_have_count(0)
        assert first.text == "What is on the menu?"
        look(page, "answer")


@pytest.mark.deep
def test_a_choice_by_keys_is_sent_once_and_one_that_fails_is_undone(new_context: NewContext, node: Node) -> None:
    page = page_of_ada(new_context, node, {})
    with SyncClient(node.url, token=token_of(node, "Ada")) as ada:
        token = ada.create_bot("robot").token
    question = {"title": plain("Sure?"), "text": {"type": "mrkdwn", "text": "Drops *all*"}, "deny": plain("Keep it")}
    menu = {"type": "static_select", "action_id": "where", "options": options("dev", "stage", "prod")}
    blocks = [actions(menu, {"type": "datepicker", "action_id": "when"}, button("drop", confirm=question))]
    open_room(page, "hall")
    where, when = page.locator("#log select"), page.locator("#log input")
    with SyncClient(node.url, token=token) as bot, bot.stream(["hall"], clicks=True) as stream:
        bot_client(node.url, token).chat_postMessage(channel="hall", text="Deploy", blocks=blocks)
        for key in ("ArrowDown", "ArrowDown", "Enter"):
            where.press(key)
        clicks = (event.values for event in iter(lambda: stream.next(20), None) if isinstance(event, Click))
        assert next(clicks) == ("stage",)
        when.press_sequentially("03152027")
        page.click("#message")
        assert next(clicks) == ("2027-03-15",)
    where.select_option(label="Prod")
    expect(page.locator("#log .status-line")).to_contain_text("robot is not connected", timeout=20_000)
    expect(where.locator("option:checked")).to_have_text("Stage")
    page.get_by_role("button", name="Go", exact=True).click()
    expect(page.locator("#confirm-explain, #confirm-no")).to_have_text(["Drops all", "Keep it"])


@pytest.mark.deep
def test_what_blocks_say_stays_text_and_nothing_is_fetched(new_context: NewContext, node: Node) -> None:
    page, tag, away = page_of_ada(new_context, node, {}), f"<img src=x onerror={RUN}>", "https://elsewhere.example/a"
    with SyncClient(node.url, token=token_of(node, "Ada")) as ada:
        slack = bot_client(node.url, ada.create_bot("robot").token)
    choices = [{"text": plain(tag), "value": f'">{tag}', "description": plain(tag)}]
    question = {name: plain(tag[:30]) for name in ("title", "text", "confirm", "deny")}
    blocks = [
        section(tag, accessory={"type": "image", "image_url": away, "alt_text": tag}),
        {"type": "image", "image_url": away, "alt_text": tag},
        {"type": "video", "video_url": away, "thumbnail_url": away, "title": plain(tag), "alt_text": tag},
        {"type": tag},
        actions(
            button("asks", tag, value=tag, confirm=question),
            button("runs", "Run", url=f"javascript:{RUN}"),
            {"type": "static_select", "option_groups": [{"label": plain(tag), "options": choices}]},
            {"type": "checkboxes", "options": choices},
            name=f'">{tag}',
        ),
        field(tag, "plain_text_input", placeholder=plain(tag), initial_value=f'">{tag}') | {"hint": plain(tag)},
    ]
    requested: list[str] = []
    page.context.on("request", lambda request: requested.append(request.url))
    open_room(page, "hall")
    slack.chat_postMessage(channel="hall", text="fallback", blocks=blocks)
    layout = page.locator("#log .layout")
    expect(layout.get_by_role("textbox")).to_have_value(f'">{tag}')
    layout.get_by_role("button", name="Run").click()
    layout.get_by_role("button", name=tag, exact=True).click()
    expect(page.locator("#confirm-yes")).to_have_text(tag[:30])
    assert page.locator(":is(.layout, dialog) :is(img, iframe, video, [onerror], [href^=javascript])").count() == 0
    assert (page.evaluate("window.attacked"), len(page.context.pages)) == (None, 1)
    assert [url for url in requested if not url.startswith(node.url) or url.endswith("/x")] == []


@pytest.mark.deep
@SIZES
def test_the_page_of_bots_tells_why_a_call_was_refused(new_context: NewContext, node: Node, device: dict) -> None:
    page = page_of_ada(new_context, node, device)
    with SyncClient(node.url, token=token_of(node, "Ada")) as ada:
        slack = bot_client(node.url, ada.create_bot("robot", invited_only=True).token)
    for method in ("chat.postMessage", "stars.add"):
        with pytest.raises(Exception, match=r"not_in_channel|unknown_method"):
            slack.api_call(method, params={"channel": "hall", "text": "hi"})
    open_page(page, "bots")
    page.get_by_role("button", name="Not connected · 2 refused calls").click()
    expect(page.locator("#bot-refused li")).to_contain_text(["stars.add: unknown_method", "Add the bot to the room"])
    look(page, "status")
