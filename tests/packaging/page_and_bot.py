"""An open page and a Bolt bot, which log in once and then reconnect by themselves.

They are a program of their own, because only that resolves names by the test network's DNS.
"""

from __future__ import annotations

import contextlib
import os
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator

from playwright.sync_api import expect, sync_playwright
from slack_bolt import App
from slack_bolt.adapter.socket_mode import SocketModeHandler
from slack_sdk import WebClient

from tests.packaging.manual import URL, Visitor
from tests.support.browser.fixtures import ARGUMENTS
from tests.support.browser.page import enter
from tests.support.nodes.internet import Internet
from tests.support.repository import ROOT


@contextlib.contextmanager
def page_and_bot(net: Internet) -> Iterator[Callable[[str], None]]:
    """Yield a function that sends a word from the page, and waits until the page shows the bot's answer."""
    first = net.machines[0]
    net.request(first, "PUT", "/rooms/echo", json={"Create": True}).raise_for_status()
    net.request(first, "POST", "/rooms/echo", json={"Message": "first"}).raise_for_status()
    bot = net.request(first, "POST", "/team/bots", json={"Name": "echo"}).json()
    as_bot = {"Authorization": f"Bearer {bot['Token']}"}
    net.request(first, "PUT", "/me/rooms/echo", json={"Joined": True}, headers=as_bot).raise_for_status()
    command = [*net.hub.inside, sys.executable, "-m", __name__, bot["Token"], bot["AppToken"]]
    environment = {"PATH": os.environ["PATH"], "SSL_CERT_FILE": str(net.roots)}
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen(command, cwd=ROOT, env=environment, text=True, **pipes) as program:

        def talk(word: str) -> None:
            print(word, file=program.stdin, flush=True)
            assert program.stdout.readline() == "answered\n"

        yield talk


def main(token: str, app_token: str) -> None:
    app = App(client=WebClient(token, base_url=f"{URL}/slack/api/"))
    app.message("^ping")(lambda message, say: say(message["text"].replace("ping", "pong")))
    chromium = shutil.which("chromium-headless-shell") or shutil.which("chromium")
    with contextlib.closing(SocketModeHandler(app, app_token)) as bot, sync_playwright() as playwright:
        bot.connect()
        page = playwright.chromium.launch(executable_path=chromium, args=ARGUMENTS).new_page(ignore_https_errors=True)
        expect(page.request.post(f"{URL}/login", data=Visitor.ACCOUNT)).to_be_ok()
        page.goto(f"{URL}/#/echo")
        for word in map(str.strip, sys.stdin):
            enter(page, f"ping {word}")
            expect(page.get_by_role("log", name="Messages")).to_contain_text(f"pong {word}", timeout=180_000)
            print("answered", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
