"""A company for `test_ldap.py`: a Debian server with a directory and the bridge, a node, and people's browsers."""

from __future__ import annotations

import contextlib
import html
import json
import os
import re
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from tests.packaging.installing import run
from tests.packaging.manual import lines, rented, section
from tests.packaging.roots import network
from tests.packaging.servers import Server
from tests.support.certificates import Authority
from tests.support.nodes.cluster import Node, raft_chat
from tests.support.nodes.namespaces import HOSTS_FILES
from tests.support.repository import ROOT
from tests.support.waiting import wait_for

CHAT = "https://chat.example.org"
VOUCHED_DOMAIN = "partner.example.org"
PASSWORD = "Correct-h0rse"
_HOSTS = "127.0.0.1 localhost\n10.0.0.1 auth.example.org dc.example.org\n10.0.0.2 chat.example.org\n"


def replaced(text: str, old: str, new: str) -> str:
    assert old in text, old
    return text.replace(old, new)


class Browser:
    """It keeps cookies and follows redirects."""

    def __init__(self, curl: list[str], cookies: Path) -> None:
        self._curl = [*curl, "--location", "--cookie", str(cookies), "--cookie-jar", str(cookies)]

    def get(self, path: str) -> Any:
        return json.loads(run(*self._curl, CHAT + path))

    def post(self, path: str, body: object) -> Any:
        return json.loads(run(*self._curl, "-H", f"Origin: {CHAT}", "--json", json.dumps(body), CHAT + path) or "null")

    @property
    def user(self) -> str | None:
        return self.get("/me").get("User")

    def begin_sign_on(self, url: str = f"{CHAT}/login/oidc") -> tuple[str, str]:
        """Return the page at which the browser ends, and its URL."""
        page, _, url = run(*self._curl, "-w", "\n%{url_effective}", url).rpartition("\n")
        return page, url

    def sign_on(self, name: str, password: str = PASSWORD, *, connects: bool = False) -> str:
        """Fill in the bridge's form. Returns the last page. `connects`: as "Connect" in the account's settings does."""
        start = [self.post("/login/oidc", {"Purpose": "link"})["URL"]] if connects else []
        page, url = self.begin_sign_on(*start)
        hidden = re.findall(r'<input [^>]*type="hidden" name="(\w+)"[^>]* value="([^"]*)"', page)
        assert hidden, page
        fields = {field: html.unescape(value) for field, value in hidden} | {"user": name, "password": password}
        form = [part for field, value in fields.items() for part in ("--data-urlencode", f"{field}={value}")]
        return run(*self._curl, *form, url)


class Company:
    def __init__(self, server: Server, directory: Path, inside: list[str]) -> None:
        self.server, self._directory, self._inside = server, directory, inside
        self.authority = Authority(directory)
        self.node = Node(1, [], "https://10.0.0.2:443", directory)
        self.settings = server.home / "deploy/ldap/chat.yaml"
        self._curl = [*inside, "curl", "-sS", "--noproxy", "*", "-m", "30", "--cacert", str(self.authority.path)]
        self._curl += ["-H", "Accept: text/html"]
        self._browsers = 0
        shutil.copytree(ROOT / "deploy", server.home / "deploy")
        certificate = self.authority.issue("auth", "auth.example.org", "dc.example.org")
        (place := server.root / "etc/ssl/auth").mkdir()
        shutil.copy(certificate.cert, place / "fullchain.pem")
        shutil.copy(certificate.key, place / "privkey.pem")
        shutil.copy(self.authority.path, place / "ca.pem")

    def change_setting(self, old: str, new: str) -> None:
        self.settings.write_text(replaced(self.settings.read_text(), old, new))

    def follow_recipe(self, after_bridge: str = "") -> None:
        """Unlike in the manual, a login lasts a minute and the bridge's cookie half of that.

        The node also admits `VOUCHED_DOMAIN`, which shows whether it takes an address as verified.
        """
        self.change_setting("change-me", PASSWORD)
        self.change_setting("timeout: 300", "timeout: 30")
        install, configure = (lines("Set up the bridge", number) for number in (0, 1))
        self.server.type(install)
        (self.server.root / "etc/hosts").write_text(_HOSTS)
        print(self.server.type(configure + after_bridge))
        (options,) = re.findall(r"```toml\n(.*?)```", section("Connect the chat"), re.S)
        options = replaced(replaced(options, '"4h"', '"1m"'), "/etc/raft-chat", str(self.server.home))
        (config := self._directory / "raft-chat.toml").write_text(options)
        own = ["--config", str(config), "--host", "10.0.0.2", "--port", "443", "--ca-file", str(self.authority.path)]
        own += ["--oidc-allowed-domains", VOUCHED_DOMAIN]
        self.node.command = [*self._inside, *raft_chat(), *own, *self.authority.issue("chat", CHAT[8:]).flags]
        self.node.environment = {"no_proxy": "*", "NO_PROXY": "*"}
        self.node.start()
        ready = [*self._curl, "--fail", f"{CHAT}/readyz"]
        wait_for("the node is ready", lambda: subprocess.run(ready, capture_output=True).returncode == 0, 60, 0.2)

    def add_administrator(self, name: str) -> None:
        """Create an account with a password, as the setup does."""
        (password := self._directory / "password").write_text(PASSWORD)
        on_node = [*self._inside, "env", f"RAFTCHAT_DATA_DIR={self.node.data_dir}", *raft_chat()]
        run(*on_node, "user", "add", name, "--admin", "--password-file", password)

    def browser(self, *curl_options: str) -> Browser:
        self._browsers += 1
        return Browser([*self._curl, *curl_options], self._directory / f"cookies{self._browsers}")

    def person(self, name: str) -> Browser:
        browser = self.browser()
        page = browser.sign_on(name)
        assert browser.user, page
        return browser

    def script_of(self, person: Browser) -> Browser:
        """A program with a new API token of this person."""
        return self.browser("-H", f"Authorization: Bearer {person.post('/me/tokens', {'Label': 'script'})['Token']}")


@contextlib.contextmanager
def opened(directory: Path, suite: str) -> Iterator[Company]:
    with network() as hosts, contextlib.ExitStack() as running:
        for number in (1, 2):
            hosts.add(number)
        (names := HOSTS_FILES / hosts.spaces[1]).mkdir(parents=True)
        running.callback(shutil.rmtree, names)
        (names / "hosts").write_text(_HOSTS)
        server = running.enter_context(rented(directory / f"bridge{os.getpid()}", hosts.on(1), suite, bare=True))
        running.callback(lambda: print(server.type("journalctl -n 40 -t LLNG")))
        server.type("apt-get update")
        company = Company(server, directory, ["ip", "netns", "exec", hosts.spaces[1]])
        running.callback(lambda: company.node.starts and print(company.node.tail(40)))
        running.callback(company.node.kill)
        yield company
