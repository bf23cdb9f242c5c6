"""`deploy/slack-com/` leads programs with a fixed slack.com to the chat. All run in a network with only loopback."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

import httpx2
import pytest

from tests.support.bolt_programs import team_of, use_when_connected
from tests.support.bots import make_bot
from tests.support.nodejs import NODEJS
from tests.support.nodes.own_machine import own_cluster
from tests.support.nodes.third_party import require
from tests.support.repository import ROOT
from tests.support.waiting import wait_for

pytestmark = pytest.mark.deep

PYTHON_CLIENTS = """
import asyncio, os, httpx2, requests, slack_sdk
form = {"token": os.environ["SLACK_BOT_TOKEN"]}
print(slack_sdk.WebClient(**form, base_url="https://www.slack.com/api/").auth_test()["user"])
print(requests.post("https://api.slack.com/api/auth.test", data=form).json()["user"])
print(asyncio.run(httpx2.AsyncClient().post("https://slack.com/api/auth.test", data=form)).json()["user"])
print(requests.get("https://slack.com/api/api.test?a=b%26c").json()["args"]["a"])
print(requests.get("https://slack.com/rooms").status_code)
"""


class Machine(NamedTuple):
    folder: Path
    variables: dict[str, str]
    zoe: httpx2.Client

    def run(self, *command: str, **more: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [self.folder / "run", *command], env=self.variables | more, capture_output=True, text=True
        )


@pytest.fixture(scope="module")
def machine(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Machine]:
    require("caddy")
    folder = shutil.copytree(ROOT / "deploy/slack-com", tmp_path_factory.mktemp("bot") / "slack com")
    with own_cluster(1) as cluster:
        (node := cluster[1]).start()
        node.wait_ready()
        bot = make_bot(zoe := team_of(node.url), "robot", "/deploy")
        usual = {"PATH": os.environ["PATH"], "HOME": str(folder)}
        machine = Machine(folder, usual | {"SLACK_BOT_TOKEN": bot.token, "SLACK_APP_TOKEN": bot.app_token}, zoe)
        with subprocess.Popen(["caddy", "run"], cwd=folder, env=usual | {"CHAT_URL": node.url}) as caddy:
            try:
                wait_for("Caddy has its certificates", lambda: len([*folder.glob("*/certificates/*/*/*.json")]) == 2)
                shutil.copy(folder / "authority/pki/authorities/local/root.crt", folder)
                wait_for("Caddy serves them", lambda: not machine.run("curl", "https://api.slack.com").returncode)
                yield machine
            finally:
                caddy.kill()
                zoe.close()


def test_python_clients_that_name_slack_reach_the_chats_api_and_nothing_else(machine: Machine) -> None:
    ran = machine.run(sys.executable, "-c", PYTHON_CLIENTS)
    assert ran.stdout.split() == ["robot", "robot", "robot", "b&c", "404"], ran.stderr


@pytest.mark.parametrize("ending", ["py", "mjs"])
def test_bolt_without_the_address_gets_events_and_uploads_a_file(machine: Machine, ending: str) -> None:
    program = [sys.executable if ending == "py" else NODEJS, ROOT / f"tests/nodes/bots/bolt_bot.{ending}"]
    zoe, room = machine.zoe, f"/rooms/{ending}"
    zoe.put(room, json={"Create": True}).raise_for_status()
    with subprocess.Popen([machine.folder / "run", *program], env=machine.variables) as bot:
        try:
            use_when_connected(zoe, ending, "/deploy")
            zoe.post(room, json={"Message": "report"}).raise_for_status()
            wait_for("the file is posted", lambda: any("Files" in each for each in zoe.get(room).json()), 60)
        finally:
            bot.kill()


def test_no_program_starts_behind_a_proxy(machine: Machine) -> None:
    ran = machine.run("echo", "started", https_proxy=str(machine.zoe.base_url))
    assert (ran.returncode, ran.stdout, "Unset HTTPS_PROXY" in ran.stderr) == (1, "", True)


def test_no_program_starts_without_caddy(machine: Machine) -> None:
    ran = machine.run("unshare", "--net", str(machine.folder / "run"), "echo", "started")
    assert (ran.returncode, ran.stdout, "does not lead to Caddy" in ran.stderr) == (1, "", True)
