"""The small methods and headers without which some frameworks do not start."""

from __future__ import annotations

from tests.support.server.slack_workspace import Workspace, error_of


def test_api_test_needs_no_token(space: Workspace) -> None:
    assert space.client("").api_test(a="b")["args"] == {"a": "b"}
    assert space.bot.api_call("api.test", json={"deep": [[1]], "flat": 1})["args"] == {"flat": 1}
    assert error_of(space.bot.api_test, error="mine") == "mine"


def test_the_methods_are_also_below_the_teams_url(space: Workspace) -> None:
    space.bot.base_url = space.bot.auth_test()["url"] + "api/"
    assert space.bot.auth_test()["user"] == "robot"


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
