"""Bots on the page: their administration, their tag, slash commands, and read-only tokens."""

from __future__ import annotations

import threading
from contextlib import closing
from pathlib import Path

import httpx2
import pytest
from playwright.sync_api import Page, expect
from slack_bolt import App
from slack_bolt.adapter.socket_mode import SocketModeHandler
from slack_sdk import WebClient

from raftchat.chat.bots.subscriptions import EVENT_NAMES
from raftchat.client import Refused, SyncClient
from tests.browser.looks import assert_accessible
from tests.browser.messages import row
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import enter, open_page, open_room, visit_as
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import ask, register, token_of
from tests.support.stand_ins.http_bot import HttpBot

pytestmark = pytest.mark.deep


@pytest.fixture
def page(new_context: NewContext, node: Node) -> Page:
    register(node, "Ada", Role="admin")
    return visit_as(new_context().pages[0], node, "Ada")


def shown_variables(page: Page) -> dict[str, str]:
    expect(page.locator("#bot-tokens-copy")).to_be_focused()
    variables = dict(line.split("=") for line in page.input_value("#bot-tokens-value").splitlines())
    assert_accessible(page)
    page.keyboard.press("Escape")
    expect(page.locator("#bot-tokens-dialog")).to_be_empty()
    return variables


def create_bot(page: Page, name: str, commands: str) -> None:
    open_page(page, "bots")
    page.press("#to-create-bot", "Enter")
    page.keyboard.type(name)
    page.keyboard.press("Tab")
    page.keyboard.type(commands)
    page.keyboard.press("Enter")


def act(page: Page, label: str) -> None:
    expect(page.get_by_label("Actions for robot")).to_have_attribute("aria-disabled", "false")
    page.get_by_label("Actions for robot").press("Enter")
    page.get_by_role("menuitem", name=label, exact=True).press("Enter")


def test_a_bot_is_created_tagged_changed_and_ended(page: Page, node: Node) -> None:
    def works(variables: dict[str, str]) -> bool:
        return httpx2.get(
            f"{node.url}/me", headers={"Authorization": f"Bearer {variables['SLACK_BOT_TOKEN']}"}
        ).is_success

    create_bot(page, "robot", "deploy /a/b")
    expect(page.locator("#create-bot-commands-note")).to_contain_text("A command is a slash")
    page.fill("#create-bot-commands", "deploy")
    page.keyboard.press("Enter")
    first = shown_variables(page)
    assert first["SLACK_API_URL"] == f"{node.url}/slack/api/"
    with SyncClient(node.url, token=first["SLACK_BOT_TOKEN"]) as bot:
        id = bot.post("general", "Deployed.").id
    open_room(page, "general")
    expect(row(page, id).locator(".bot")).to_have_text("bot")
    slack = WebClient(first["SLACK_BOT_TOKEN"], base_url=first["SLACK_API_URL"])
    slack.conversations_join(channel=slack.conversations_list()["channels"][0]["id"])
    slack.chat_postMessage(channel="general", text="Alert", attachments=[{"color": "danger", "text": "<!here> full"}])
    expect(page.locator(".mentions-me .alert.red")).to_contain_text("@here full")
    row(page, id).locator("strong").click()
    expect(page.locator(".person-card .bot")).to_be_visible()
    page.keyboard.press("Escape")
    open_page(page, "people")
    expect(page.locator("#people li", has=page.locator(".bot"))).to_contain_text("robot")

    open_page(page, "bots")
    act(page, "Change slash commands")
    expect(page.locator("#bot-commands-commands")).to_have_value("/deploy")
    page.fill("#bot-commands-commands", "/deploy, /undo")
    page.keyboard.press("Enter")
    expect(page.locator("#bot-list")).to_contain_text("/deploy /undo")
    act(page, "Create new tokens")
    page.press("#confirm-yes", "Enter")
    second = shown_variables(page)
    assert (works(first), works(second)) == (False, True)
    act(page, "Disable")
    expect(page.locator("#bot-list .tag")).to_have_text("Disabled")
    assert not works(second)
    assert_accessible(page)
    act(page, "Delete bot")
    page.press("#confirm-yes", "Enter")
    expect(page.locator("#bots-page")).to_contain_text("There are no bots yet.")


def test_a_read_only_token_is_created_and_listed_as_such(page: Page, node: Node) -> None:
    open_page(page, "account")
    page.click("#to-make-token")
    page.get_by_label("Read only").check()
    page.press("#make-token-label", "Enter")
    with SyncClient(node.url, token=page.input_value("#token-value")) as reader, pytest.raises(Refused) as refusal:
        reader.post("general", "hello")
    assert refusal.value.problem.status == 403
    expect(page.locator("#account-page")).to_contain_text("Read-only API token")


def test_a_slash_command_is_completed_and_answered_for_its_user_alone(page: Page, node: Node) -> None:
    create_bot(page, "robot", "/deploy /destroy")
    variables = shown_variables(page)
    open_room(page, "general")
    field, asides = page.locator("#message"), page.locator("#log .ephemeral")
    enter(page, "/dance is no command")
    page.get_by_role("button", name="Send as a message").click()
    expect(page.locator("#log [data-id]")).to_contain_text("/dance is no command")

    field.press_sequentially("/de")
    expect(page.locator("#suggestions bdi")).to_have_text(["/deploy", "/destroy"])
    assert_accessible(page)
    field.press("Tab")
    field.press_sequentially("web")
    field.press("Enter")
    expect(page.locator("#error")).to_contain_text("Your command was not sent. robot is not connected.")
    expect(field).to_have_value("/deploy web")
    expect(asides).to_have_count(0)

    app = App(client=WebClient(variables["SLACK_BOT_TOKEN"], base_url=variables["SLACK_API_URL"]))
    app.command("/deploy")(lambda ack, command: ack(f"Deploying *{command['text']}*"))
    with closing(SocketModeHandler(app, variables["SLACK_APP_TOKEN"])) as handler:
        greeted = threading.Event()
        handler.client.on_message_listeners.append(lambda message: greeted.set())
        handler.connect()
        assert greeted.wait(20)
        field.press("Enter")
        expect(asides.locator(".text")).to_have_text(["/deploy web", "Deploying web"])
    expect(field).to_have_value("")
    expect(asides.last).to_contain_text("Only visible to you")
    expect(asides.last.locator(".bot")).to_be_visible()
    assert_accessible(page)
    enter(page, "later")
    expect(page.locator("#log .message[data-id]").last).to_contain_text("later")
    expect(page.locator("#log .message").last).to_contain_text("later")
    assert node.texts("general") == ["/dance is no command", "later"]
    asides.first.get_by_role("button", name="Dismiss").press("Enter")
    expect(asides).to_have_count(1)


def test_commands_are_offered_for_what_was_typed_before_the_page_knew_their_bot(page: Page, node: Node) -> None:
    node.must_post("general", "hello")
    open_room(page, "general")
    page.locator("#message").press_sequentially("/de")
    ask(node, token_of(node, "Ada"), "POST", "/team/bots", {"Name": "robot", "Commands": ["/deploy"]})
    expect(page.locator("#suggestions bdi")).to_have_text(["/deploy"])


def test_a_bot_gets_request_urls_and_its_status_leads_to_the_first_answer(page: Page, tmp_path: Path) -> None:
    def look(name: str) -> None:
        for width in (390, 1100):
            page.set_viewport_size({"width": width, "height": 720})
            page.screenshot(path=tmp_path / f"{name}-{width}.png")
        assert_accessible(page)

    create_bot(page, "robot", "deploy")
    assert "SLACK_SIGNING_SECRET" not in shown_variables(page)
    with HttpBot() as program:
        act(page, "Change request URLs")
        page.fill("#bot-urls-events", "no URL")
        page.keyboard.press("Enter")
        expect(page.locator("#bot-urls-dialog")).to_contain_text("Write the URL like")
        page.fill("#bot-urls-events", program.url)
        look("urls")
        page.keyboard.press("Enter")
        program.secret = shown_variables(page)["SLACK_SIGNING_SECRET"]
        page.get_by_role("button", name="URL not allowed").click()
        look("status")
        page.click("#bot-allow")
        expect(page.locator("#bot-http")).to_contain_text("It took its last request", timeout=30_000)


def test_an_administrator_chooses_the_events_of_a_bot(page: Page, node: Node, tmp_path: Path) -> None:
    def subscriptions() -> list[str] | None:
        with SyncClient(node.url, token=token_of(node, "Ada")) as chat:
            return (found := chat.bots()[0].subscriptions) and list(found)

    create_bot(page, "robot", "deploy")
    shown_variables(page)
    act(page, "Change events")
    expect(page.locator("#bot-events-dialog input:checked")).to_have_count(len(EVENT_NAMES))
    page.get_by_label("message.channels").uncheck()
    for width in (390, 1100):
        page.set_viewport_size({"width": width, "height": 720})
        page.screenshot(path=tmp_path / f"events-{width}.png")
    assert_accessible(page)
    with page.expect_response("**/team/bots"):
        page.get_by_role("button", name="Save").click()
    assert subscriptions() == [name for name in EVENT_NAMES if name != "message.channels"]
    act(page, "Change events")
    expect(page.get_by_label("message.channels")).not_to_be_checked()
    page.get_by_label("message.channels").check()
    with page.expect_response("**/team/bots"):
        page.get_by_role("button", name="Save").click()
    assert subscriptions() is None
