"""Webhooks in a room's settings, by keyboard, and how programs' messages look."""

from __future__ import annotations

import re

import httpx2
import pytest
from playwright.sync_api import Page, expect

from raftchat.client import SyncClient
from tests.browser import axe
from tests.browser.dialogs import agree, press, settings
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import log_in, open_room, visit_as
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import register, token_of
from tests.support.stand_ins.hook_receiver import Receiver
from tests.support.stand_ins.slack_senders import SAMPLES


def choose(page: Page, name: str) -> None:
    press(page.get_by_role("button", name=name, exact=True))


def check(page: Page) -> None:
    assert not (axe.is_there() and axe.complaints(page))


def test_hooks_from_adding_to_removing(new_context: NewContext, node: Node) -> None:
    register(node, "root", Role="admin")
    page = visit_as(new_context().pages[0], node, "root")
    open_room(page, "ops")
    settings(page)
    choose(page, "Webhooks")
    choose(page, "Add incoming")
    page.keyboard.type("Alerts\n")
    url = page.input_value("#hook-value")
    check(page)
    page.keyboard.press("Escape")
    expect(page.locator("#hooks-dialog")).to_contain_text("No requests since the last restart.")
    for sender, sample in SAMPLES.items():
        assert httpx2.post(url, json={"username": sender} | sample.payload, timeout=15).text == "ok"

    dialog = page.locator("#hooks-dialog")
    assert httpx2.post(url, json={}, timeout=15).status_code == 422
    expect(dialog).to_contain_text("The last request was refused: 422 message_empty", timeout=30_000)
    press(dialog.get_by_text("Last requests"))
    expect(dialog.get_by_text(f"Posted · {len(SAMPLES)} requests · Slack")).to_be_visible()
    with Receiver() as receiver:
        choose(page, "Edit list")
        page.keyboard.type(receiver.url)
        press(page.locator("#hook-allow .yes"))
        expect(dialog).to_contain_text(receiver.url)
        choose(page, "Edit list")
        expect(page.locator("#hook-allow-allowed")).to_have_value(receiver.url)
        page.keyboard.press("Escape")
        choose(page, "Add outgoing")
        page.keyboard.type("Deployer")
        page.fill("#hook-outgoing-target", f"{receiver.url}/chat")
        check(page)
        choose(page, "Add webhook")
        expect(page.locator("#hook-value")).to_have_value(re.compile("^whsec_"))
        page.keyboard.press("Escape")
        receiver.status = 410
        node.must_post("ops", "deploy")
        expect(dialog).to_contain_text("Stopped. Delivery failed: The receiver answered 410 Gone.", timeout=30_000)
        press(dialog.get_by_text("Last deliveries"))
        check(page)
        page.emulate_media(color_scheme="dark")
        receiver.status = 200
        choose(page, "Retry Deployer")
        expect(dialog).to_contain_text("2 attempts · Delivered.", timeout=30_000)
    choose(page, "Remove Alerts")
    agree(page)
    expect(dialog.locator("li")).to_have_count(1)
    assert httpx2.post(url, json={"text": "late"}, timeout=15).status_code == 404

    page.click("#hooks-close")
    page.click("#settings-close")
    expect(page.locator(".message .text .alert")).to_have_count(len(SAMPLES))
    title = page.get_by_role("link", name="[FIRING:1] High load (web_1)")
    expect(title).to_have_attribute("href", "https://g.example/alerting/list")
    assert not re.search(r"[*<>|\\]|\]\(", "".join(page.locator(".message .text").all_inner_texts()))
    check(page)


@pytest.mark.deep
def test_a_hook_says_that_it_waits_for_a_streamed_answer(page: Page, node: Node) -> None:
    register(node, "root", Role="admin")
    root, line = token_of(node, "root"), page.get_by_text("Waiting for a bot to finish its answer.")
    with Receiver() as receiver, SyncClient(node.url, token=root) as admin:
        admin.post("ops", "a question")
        admin.set_hook_policy(allowed=[receiver.url])
        admin.create_hook("ops", target=receiver.url)
        with SyncClient(node.url, token=admin.create_bot("robot").token) as bot:
            id = bot.start_answer("ops", "It")
            log_in(page, node, "root")
            open_room(page, "ops")
            settings(page)
            choose(page, "Webhooks")
            expect(line).to_be_visible()
            bot.add_to_answer("ops", id, " is done.", end=True)
        expect(line).to_have_count(0, timeout=30_000)
