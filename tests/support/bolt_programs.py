"""Runs a Bolt program with nothing but the three variables of docs/programs/slack-bots.md."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import httpx2

from tests.support.bots import MadeBot
from tests.support.nodejs import NODEJS
from tests.support.waiting import wait_for


@contextmanager
def bolt(program: Path, url: str, bot: MadeBot, *arguments: object, **more: str) -> Iterator[subprocess.Popen[bytes]]:
    """`url`: of the chat. `more`: further variables."""
    own = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
    three = {"SLACK_API_URL": f"{url}/slack/api/", "SLACK_BOT_TOKEN": bot.token, "SLACK_APP_TOKEN": bot.app_token}
    command = [sys.executable if program.suffix == ".py" else NODEJS, program, *map(str, arguments)]
    with subprocess.Popen(command, env=own | three | more) as process:
        try:
            yield process
        finally:
            process.kill()


def use_when_connected(person: httpx2.Client, room: str, command: str, text: str = "") -> None:
    def is_taken() -> bool:
        return person.post(f"/rooms/{room}/commands", json={"Command": command, "Text": text}).status_code == 202

    wait_for("the bot has connected", is_taken, 60, 0.1)


def team_of(url: str) -> httpx2.Client:
    """Makes the administrator zoe and the room `hall`. The client has her login."""
    account = {"User": "zoe", "Password": "correct horse"}
    assert httpx2.post(f"{url}/users", json=account | {"Role": "admin"}, timeout=30).status_code == 201
    token = httpx2.post(f"{url}/login", json=account, timeout=30).json()["Token"]
    headers = {"Authorization": f"Bearer {token}"}
    assert httpx2.put(f"{url}/rooms/hall", json={"Create": True}, headers=headers, timeout=30).is_success
    return httpx2.Client(base_url=url, headers=headers, timeout=30)
