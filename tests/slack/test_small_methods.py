"""The small methods and headers without which some frameworks do not start."""

from __future__ import annotations

import re
import subprocess
import sys

from tests.slack.workspace import Workspace, error_of
from tests.support.repository import ROOT

PROGRAM = """
{line}
import slack_bolt
token = os.environ["SLACK_BOT_TOKEN"]
assert slack_sdk.WebClient(token).base_url == os.environ["SLACK_API_URL"]
print(slack_sdk.WebClient(token).auth_test()["user"], slack_bolt.App().client.auth_test()["user"])
"""


def test_api_test_needs_no_token(space: Workspace) -> None:
    assert space.client("").api_test(a="b")["args"] == {"a": "b"}
    assert space.bot.api_call("api.test", json={"deep": [[1]], "flat": 1})["args"] == {"flat": 1}
    assert error_of(space.bot.api_test, error="mine") == "mine"


def test_the_scopes_say_what_a_token_can_do(space: Workspace) -> None:
    def scopes(client) -> set[str]:
        return set(client.auth_test().headers["x-oauth-scopes"].split(","))

    asked = {"chat:write", "commands", "users:read", "users:read.email"}
    assert scopes(space.bot) & asked == asked - {"users:read.email"}
    assert scopes(space.token(ReadOnly=True)) & asked == {"users:read"}
    space.set_options(ReadsEmails=True)
    assert scopes(space.bot) >= asked


def test_a_bot_creates_rooms_and_invites_only_where_it_may(space: Workspace) -> None:
    invite, yan = space.bot.conversations_invite, space.user("yan")
    own = space.bot.conversations_create(name="own", is_private=True)["channel"]["id"]
    assert error_of(space.bot.conversations_create, name="hall") == "name_taken"
    space.bot.chat_postMessage(channel=own, text="secret")
    assert space.texts(space.yan, "own") == []
    invite(channel=own, users=[yan])
    assert space.texts(space.yan, "own") == ["secret"]
    assert error_of(invite, channel=own, users=[yan]) == "already_in_channel"
    assert error_of(invite, channel=space.vault, users=[space.user("bob")]) == "channel_not_found"
    space.let_in("robot")
    assert error_of(invite, channel=space.vault, users=[space.user("bob")]) == "restricted_action"


def test_the_manuals_line_leads_every_python_client_here(space: Workspace) -> None:
    (line,) = re.findall(r"```python\n(import functools.*?)```", (ROOT / "docs/slack-bots.md").read_text(), re.DOTALL)
    variables = {"SLACK_API_URL": f"{space.url}/slack/api/", "SLACK_BOT_TOKEN": space.made.token}
    ran = subprocess.run(
        [sys.executable, "-c", PROGRAM.format(line=line)], env=variables, capture_output=True, text=True
    )
    assert ran.stdout == "robot robot\n", ran.stderr
