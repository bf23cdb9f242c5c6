"""An open page and a bot of Socket Mode go on after `raft-chat recover`, although both have seen lost messages."""

from __future__ import annotations

import os
import shlex
import shutil
from collections.abc import Callable, Iterator
from pathlib import Path

import httpx2
import pytest
from playwright.sync_api import Page, expect

from tests.support.bots import make_bot
from tests.support.browser.fixtures import ARGUMENTS
from tests.support.browser.page import enter, log_in, open_room
from tests.support.nodes import starts
from tests.support.nodes.administrator import Admin
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.disaster import lose_all_but
from tests.support.nodes.own_machine import own_machine
from tests.support.nodes.people import ask
from tests.support.server.socket_mode import Socket

pytestmark = pytest.mark.deep


@pytest.fixture
def page(playwright, monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Iterator[Page]:
    """Move the test into a network namespace of its own, and yield a tab of a browser there."""
    if (chromium := shutil.which("chromium-headless-shell") or shutil.which("chromium")) is None:
        pytest.skip("chromium is not installed")
    monkeypatch.setattr(starts, "may_fork", False)  # The fork server is outside.
    inside = ["nsenter", f"--net=/proc/{os.getpid()}/ns/net"]
    (program := tmp_path / "chromium").write_text(f'#!/bin/sh\nexec {shlex.join([*inside, chromium])} "$@"\n')
    program.chmod(0o755)
    with own_machine(), playwright.chromium.launch(executable_path=program, args=ARGUMENTS) as browser:
        yield browser.new_page()


def test_open_page_and_bot_go_on_without_a_new_login(page: Page, new_cluster: Callable[..., Cluster]) -> None:
    first, second, survivor = cluster = new_cluster(3, "--auth", "required")
    for node in cluster:
        node.command = [*node.command, "--public-urls", ",".join(each.url for each in cluster)]
    admin = Admin(cluster)
    admin.ask("PUT", "/rooms/ops", {"Create": True})
    admin.ask("POST", "/rooms/ops", {"Message": "it was kept"})
    with httpx2.Client(base_url=first.url) as client:
        bot = make_bot(client, token=admin.token)
    ask(first, bot.token, "PUT", "/me/rooms/ops", {"Joined": True})

    def connect(node: Node) -> Socket:
        return Socket(ask(node, bot.app_token, "POST", "/slack/api/apps.connections.open")["url"])

    log_in(page, first, "ada")
    open_room(page, "ops")
    messages = page.get_by_role("log", name="Messages")
    expect(messages).to_contain_text("it was kept")
    with connect(first) as socket:
        ask(survivor, admin.token, "GET", "/rooms/ops")
        assert survivor.stop() == 0
        enter(page, "it was lost")
        socket.until("it was lost")
        expect(messages).to_contain_text("it was lost")
        first.kill()
        second.kill()
    enter(page, "it has waited")

    lose_all_but(cluster, survivor)
    ask(survivor, admin.token, "POST", "/rooms/ops", {"Message": "it is new"})
    with connect(survivor) as socket:
        socket.until("it is new")
    assert ask(survivor, bot.token, "POST", "/rooms/ops", {"Message": "the bot answers"})
    expect(messages).to_contain_text("the bot answers", timeout=60_000)
    expect(messages).to_contain_text("it is new")
    expect(messages).not_to_contain_text("it was lost")
    with connect(survivor) as socket:
        enter(page, "the page answers")
        socket.until("the page answers")
    posts = [(each["User"], each["Message"]) for each in ask(survivor, admin.token, "GET", "/rooms/ops")]
    assert posts.count(("ada", "it has waited")) == 1
