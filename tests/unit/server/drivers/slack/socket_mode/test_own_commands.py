"""Slash commands that a bot serves through `/ws?commands=true`, and its ephemeral answers."""

from __future__ import annotations

import asyncio
import re
import subprocess
import sys

import pytest

from raftchat.server.core.services import bot_calls
from raftchat.server.drivers.websocket.protocol import SocketProtocol
from tests.support.blocks import next_frame
from tests.support.nodejs import NODEJS
from tests.support.repository import ROOT
from tests.support.rest import problem
from tests.support.server.socket_mode import Office
from tests.support.server.sockets import frames
from tests.support.server.team import NAME
from tests.support.waiting import wait_for

DEPLOY = {"Command": "/deploy"}


def test_each_command_reaches_one_socket_of_its_bot_and_is_not_logged(office: Office, monkeypatch) -> None:
    monkeypatch.setattr(bot_calls, "REPEAT_S", 0.5)
    bot, flag, thread = office.bot.token, "?commands=true", office.write("root")
    with office.socket(bot, flag) as one, office.socket(bot, flag) as two, office.socket(office.yan, flag) as person:
        office.wait_subscribed(3)
        index = office.state.applied_index
        answer = office.ask("POST", "/rooms/hall/commands", office.zoe, DEPLOY | {"Text": "7", "Thread": thread})
        assert (answer.status_code, office.state.applied_index) == (202, index)

        def commands() -> list:
            return [got["Command"] for each in (one, two, person) for got in frames(each, 0.1) if "Command" in got]

        got = wait_for("the command", commands) + commands()
    assert got == [{"RoomName": "hall", "User": "zoe", "Name": "/deploy", "Text": "7", "Thread": thread}]


@pytest.mark.parametrize(
    ("query", "reads"), [("?interactions=true", True), ("?commands=true&room=other", True), ("?commands=true", False)]
)
def test_the_person_is_told_if_no_socket_takes_the_command(
    office: Office, monkeypatch: pytest.MonkeyPatch, query: str, reads: bool
) -> None:
    monkeypatch.setattr(bot_calls, "READING_S", 0.1)
    monkeypatch.setattr(SocketProtocol, "is_reading", lambda *_: asyncio.sleep(0, reads))
    with office.socket(office.bot.token, query) as bot:
        office.wait_subscribed(1)
        problem(office.ask("POST", "/rooms/hall/commands", office.zoe, DEPLOY), 409, "bot_offline", retryable=False)
        assert not [frame for frame in frames(bot, 0.1) if "Command" in frame]


def test_socket_mode_goes_first(office: Office) -> None:
    with office.connect() as slack, office.socket(office.bot.token, "?commands=true") as own:
        office.wait_subscribed(1)
        assert office.ask("POST", "/rooms/hall/commands", office.zoe, DEPLOY).status_code == 202
        assert slack.next()["type"] == "slash_commands"
        assert not [frame for frame in frames(own, 0.1) if "Command" in frame]


@pytest.mark.parametrize("asks_in_time", [True, False])
def test_a_socket_that_did_not_confirm_a_command_runs_it_only_if_no_other_will(office: Office, asks_in_time) -> None:
    """A slow socket must not run a slash command that has meanwhile gone to another socket."""

    async def outcomes() -> tuple[bool, bool]:
        calls = bot_calls.BotCalls.of(office.worker.server._services)
        telling = asyncio.create_task(calls.tell(7, {"command": "/deploy"}))
        await asyncio.sleep(0)
        asker = max(calls.holders)
        if asks_in_time:
            calls._on_call(asker, "its question", {})
        return await telling, asker in calls.holders

    task = office.worker.call(lambda: asyncio.create_task(outcomes()))
    wait_for("both outcomes", task.done)
    assert task.result() == (asks_in_time, asks_in_time)


def test_only_a_bot_sends_ephemeral_messages_and_only_to_readers_of_its_rooms(office: Office) -> None:
    def refusal(token: str, user: str, text: str = "hi") -> str:
        return office.ask("POST", f"/rooms/{NAME}/ephemeral", token, {"User": user, "Text": text}).json()["code"]

    assert (refusal(office.zoe, "zoe"), refusal(office.bot.token, "zoe")) == ("bots_only", "room_not_found")
    office.let_in("robot")
    assert {refusal(office.bot.token, user) for user in ("bob", "nobody")} == {"account_not_found"}
    assert refusal(office.bot.token, "zoe", "a" * 33_000) == "message_too_long"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("language", "runner"), [("python", [sys.executable, "-c"]), ("js", [NODEJS, "--input-type=module", "-e"])]
)
def test_the_manuals_bots_answer_a_command(office: Office, language: str, runner: list[str]) -> None:
    section = (ROOT / "docs/programs/interactive-bots.md").read_text().partition("## Slash commands")[2]
    program = re.findall(f"```{language}\n(.*?)```", section, re.DOTALL)[0].replace("12380", str(office.worker.port))
    program = program.replace("raft-chat-client", (ROOT / "web/raftchat.js").as_uri())
    with (
        office.socket(office.zoe, "?ephemeral=true") as page,
        subprocess.Popen([*runner, program], env={"SLACK_BOT_TOKEN": office.bot.token}) as bot,
    ):
        try:
            use = "POST", "/rooms/hall/commands", office.zoe, DEPLOY | {"Text": "hi"}
            wait_for("the bot takes the command", lambda: office.ask(*use).is_success, 60)
            assert next_frame(page, "Ephemeral") == {"RoomName": "hall", "User": "robot", "Text": "You said: hi"}
        finally:
            bot.kill()
