"""Through Slack's Web API no token sees or does more than through REST, and bad input gets Slack's own error."""

from __future__ import annotations

import logging
import time
from pathlib import Path
from random import Random
from types import SimpleNamespace
from typing import Any

import pytest
from slack_sdk import WebClient
from slack_sdk.errors import SlackApiError

from raftchat.chat.accounts.account_commands import LOOPBACK, By
from raftchat.chat.files.attachments import ALT_MAX_BYTES
from raftchat.chat.team.commands import set_closed
from raftchat.server.drivers.slack import dispatch
from raftchat.server.drivers.slack.upload_urls import upload_path
from raftchat.server.drivers.slack.web_api import METHODS
from tests.support.rest import bearer
from tests.support.server.slack_workspace import Workspace, error_of, running_workspace
from tests.support.server.team import NAME

USUAL = sorted(name for name, method in METHODS.items() if not method.own_token)
WRITES = [name for name in USUAL if METHODS[name].writes]
IN_ROOM = [
    name
    for name in USUAL
    if name.startswith(
        ("chat.", "conversations.", "reactions.", "pins.", "files.complete", "agents.sessions.setStatus")
    )
    and name not in ("conversations.list", "conversations.create", "chat.deleteScheduledMessage")
]


def arguments_for(space: Workspace, channel: str) -> dict[str, Any]:
    """With these, each method would work for zoe, or at least get as far as the room."""
    ts = space.client(space.zoe).chat_postMessage(channel=channel, text="mine")["ts"]
    texts = {"text": "x", "name": "tada", "topic": "t", "filename": "a", "length": 1, "message_ts": ts}
    texts |= {"post_at": int(time.time()) + 60, "users": space.user("yan")}
    return {"channel": channel, "channel_id": channel, "ts": ts, "timestamp": ts, "user": space.user("zoe"), **texts}


def errors(space: Workspace, client: WebClient, names: list[str], arguments: dict[str, Any]) -> dict[str, str]:
    """Asserts that none of the calls changes anything."""
    index = space.state.applied_index
    at_once = arguments | {"post_at": None}  # Other methods refuse it before they look at the room.
    sent = {name: arguments if name == "chat.scheduleMessage" else at_once for name in names}
    found = {name: error_of(client.api_call, api_method=name, json=sent[name]) for name in names}
    assert space.state.applied_index == index
    return found


def with_upload(client: WebClient, arguments: dict[str, Any]) -> dict[str, Any]:
    return arguments | {"files": [{"id": client.files_upload_v2(filename="a", content="a")["file"]["id"]}]}


@pytest.mark.slow
def test_a_private_room_is_like_none_for_those_who_are_not_in_it(space: Workspace) -> None:
    arguments = with_upload(space.bot, arguments_for(space, space.vault))
    assert set(errors(space, space.bot, IN_ROOM, arguments).values()) == {"channel_not_found"}
    assert error_of(space.bot.chat_postMessage, channel=f"#{NAME}", text="x") == "channel_not_found"
    listed = space.bot.conversations_list(types="public_channel,private_channel,im,mpim")["channels"]
    assert [each["id"] for each in listed] == [space.hall]
    # Neither the message's ts nor the room's name leads there from another room.
    elsewhere = arguments | {"channel": space.hall}
    assert errors(space, space.bot, ["conversations.replies", "reactions.add"], elsewhere) == {
        "conversations.replies": "thread_not_found",
        "reactions.add": "message_not_found",
    }
    space.post(space.zoe, f"see #{NAME}", "hall")
    assert space.bot.conversations_history(channel=space.hall)["messages"][0]["text"] == f"see #{NAME}"


@pytest.mark.slow
def test_a_token_for_certain_rooms_reaches_no_other_room_and_no_list_of_people(space: Workspace) -> None:
    client, other = space.token(Rooms=["hall"]), space.room("other")
    for channel in (other, space.vault):
        arguments = with_upload(client, arguments_for(space, channel))
        assert set(errors(space, client, IN_ROOM, arguments).values()) == {"missing_scope"}
    of_team = [
        "users.list",
        "users.info",
        "bots.info",
        "dnd.info",
        "users.lookupByEmail",
        "usergroups.list",
        "conversations.create",
    ]
    assert set(errors(space, client, of_team, arguments_for(space, space.hall)).values()) == {"missing_scope"}
    assert error_of(client.conversations_open, users=space.user("yan")) == "missing_scope"
    assert error_of(client.chat_postMessage, channel=space.user("yan"), text="x") == "missing_scope"
    assert [each["id"] for each in client.conversations_list(types="public_channel,private_channel")["channels"]] == [
        space.hall
    ]
    space.client(space.bob).conversations_leave(channel=space.hall)
    client.chat_postMessage(channel=space.hall, text=f"<@{space.user('yan')}> <@{space.user('bob')}>")
    assert space.latest()["Mentions"] == ["yan"]
    assert "bob" not in space.latest()["Message"]


@pytest.mark.slow
def test_a_read_only_token_reads_and_changes_nothing(space: Workspace) -> None:
    client, arguments = space.token(ReadOnly=True), arguments_for(space, space.hall)
    assert set(errors(space, client, WRITES, arguments).values()) == {"missing_scope"}
    index = space.state.applied_index
    arguments |= {"bot": space.bot.auth_test()["bot_id"]}
    needs_more = {"files.info", "users.lookupByEmail", "usergroups.users.list"}
    assert all(client.api_call(name, json=arguments)["ok"] for name in set(USUAL) - {*WRITES, *needs_more})
    assert space.state.applied_index == index


@pytest.mark.slow
def test_without_a_valid_token_nothing_works_whether_the_team_is_open_or_closed(space: Workspace) -> None:
    arguments = arguments_for(space, space.hall)
    url = space.bot.files_getUploadURLExternal(filename="a", length=1)["upload_url"]
    assert space.worker.client.post(url[:-1] + ("0" if url[-1] != "0" else "1"), content=b"a").status_code == 404
    disabled = space.as_operator(lambda: space.ask("PATCH", "/team/bots/robot", body={"Disabled": True}))
    assert disabled.is_success, disabled.text
    assert space.worker.client.post(url, content=b"a").status_code == 404
    for closed in (False, True):
        if closed:
            space.commit(set_closed(By(LOOPBACK, ""), closed=True))
        assert space.state.team.closed is closed
        for token, error in (
            ("", "not_authed"),
            (space.made.token, "invalid_auth"),
            (space.made.app_token, "not_allowed_token_type"),
        ):
            assert set(errors(space, space.client(token), USUAL, arguments).values()) == {error}
    assert space.client(space.zoe).auth_test()["user"] == "zoe"
    in_query = space.worker.client.get(f"/slack/api/auth.test?token={space.zoe}")
    assert in_query.json()["error"] == "not_authed"


def test_an_upload_url_that_a_tokens_owner_has_signed_puts_nothing_unchecked_into_the_log(space: Workspace) -> None:
    """The key is the token's hash, which its owner knows. A ticket without an ID would halt every node."""
    session = space.state.bots.by_id[space.made.id].session
    services = SimpleNamespace(replica=SimpleNamespace(log_time_ms=2 * space.worker.raft.time_ms))

    def status(file_id: str = "FZ0000000001", name: str = "a", alt: str = "") -> int:
        return space.worker.client.post(upload_path(services, session, file_id, name, alt), content=b"a").status_code

    before = space.state.applied_index
    assert [status(file_id) for file_id in ("", "FZ", "FZ" + "1" * 100)] == [404] * 3
    assert [status(name=name) for name in ("", "..", "a\0", "a" * 1000)] == [404] * 4
    assert status(alt="a" * (ALT_MAX_BYTES + 1)) == 404
    assert space.state.applied_index == before
    assert status() == 200


@pytest.mark.slow
def test_archived_and_announcement_rooms_and_others_messages_refuse_as_in_rest(space: Workspace) -> None:
    bot = space.bot
    space.let_in("robot")
    arguments = with_upload(bot, arguments_for(space, space.vault))
    assert errors(space, bot, ["chat.update", "chat.delete", "conversations.join"], arguments) == {
        "chat.update": "cant_update_message",
        "chat.delete": "cant_delete_message",
        "conversations.join": "method_not_supported_for_channel_type",
    }
    assert error_of(space.client(space.zoe).conversations_leave, channel=space.vault) == "last_member"
    posts = ["chat.postMessage", "files.completeUploadExternal"]
    assert space.ask("PUT", f"/rooms/{NAME}/settings", space.zoe, {"Announcements": True}).is_success
    assert set(errors(space, bot, posts, arguments).values()) == {"restricted_action_read_only_channel"}
    reply = bot.chat_postMessage(channel=space.vault, text="x", thread_ts=arguments["ts"], reply_broadcast=True)
    assert space.latest(NAME)["ThreadOnly"]
    assert space.ask("PUT", f"/rooms/{NAME}/settings", space.zoe, {"Archived": True}).is_success
    changes = [*posts, "chat.update", "reactions.add", "pins.add", "conversations.setTopic"]
    assert set(errors(space, bot, changes, arguments | {"ts": reply["ts"]}).values()) == {"is_archived"}
    assert bot.conversations_list(types="private_channel", exclude_archived=True)["channels"] == []


def test_an_email_address_is_shown_only_to_its_owner(space: Workspace) -> None:
    assert space.as_operator(lambda: space.ask("PUT", "/users/zoe/profile", body={"Email": "z@example.org"})).is_success
    zoe = space.user("zoe")
    assert space.client(space.zoe).users_info(user=zoe)["user"]["profile"]["email"] == "z@example.org"
    assert "example.org" not in f"{space.bot.users_info(user=zoe).data} {space.bot.users_list().data}"


@pytest.mark.slow
def test_too_many_writes_get_429_with_retry_after(tmp_path: Path) -> None:
    with running_workspace(tmp_path, post_rate_per_s=0.01, post_burst_ms=800_000) as limited:
        for _ in range(8):
            limited.bot.chat_postMessage(channel=limited.hall, text="x")
        with pytest.raises(SlackApiError) as raised:
            limited.bot.chat_postMessage(channel=limited.hall, text="x")
        answer = raised.value.response
        assert (answer.status_code, answer["error"]) == (429, "ratelimited")
        assert int(answer.headers["retry-after"]) > 0
        assert len(limited.bot.conversations_history(channel=limited.hall)["messages"]) == 8


def test_a_node_without_a_leader_answers_503_so_that_clients_try_again(space: Workspace) -> None:
    space.worker.raft.leaderless_reads = True
    answer = space.worker.client.post("/slack/api/auth.test", headers=space.made.headers)
    assert (answer.status_code, answer.json()["error"], answer.headers["retry-after"]) == (
        503,
        "service_unavailable",
        "1",
    )


def test_arguments_and_token_are_taken_from_json_forms_and_the_query(space: Workspace) -> None:
    http, token, path = space.worker.client, space.made.token, "/slack/api/chat.postMessage"
    fields = {
        "token": token,
        "channel": space.hall,
        "blocks": '[{"type":"header","text":{"type":"plain_text","text":"ü"}}]',
    }
    for answer in (
        http.post(path, data=fields),
        http.post(path, json=fields),
        http.post(path, files={name: (None, value) for name, value in fields.items()}),
        http.get(path, params=fields, headers=bearer(token)),
    ):
        assert answer.json()["message"]["text"] == "*ü*"
    for media_type, body, error in (
        ("application/json", b"{", "invalid_json"),
        ("application/json", b"[]", "json_not_object"),
        ("application/x-www-form-urlencoded", b"text=%ff", "invalid_form_data"),
        ("multipart/form-data; boundary=x", b"nonsense", "invalid_form_data"),
        ("text/xml", b"<a/>", "invalid_post_type"),
        ("application/json", b" " * 4_200_000, "request_too_large"),
    ):
        answer = http.post(path, content=body, headers=bearer(token) | {"Content-Type": media_type})
        assert (answer.status_code, answer.json()["ok"], answer.json()["error"]) == (200, False, error)


def test_a_large_body_is_read_only_after_its_token(space: Workspace) -> None:
    for headers, error in (({}, "request_too_large"), (bearer("xoxb-wrong"), "invalid_auth")):
        answer = space.worker.client.post("/slack/api/chat.postMessage", content=b"\xff" * 400_000, headers=headers)
        assert answer.json()["error"] == error


@pytest.mark.slow
def test_bad_arguments_get_slacks_errors(space: Workspace) -> None:
    good = arguments_for(space, space.hall)
    for name, bad, error in (
        ("chat.postMessage", {"channel": ""}, "invalid_arguments"),
        ("chat.postMessage", {"channel": "#typo"}, "channel_not_found"),
        ("chat.postMessage", {"text": " "}, "no_text"),
        ("chat.postMessage", {"blocks": "{"}, "invalid_blocks_format"),
        ("chat.postMessage", {"blocks": [1]}, "invalid_blocks"),
        ("chat.postMessage", {"attachments": "{"}, "invalid_attachments"),
        ("chat.postMessage", {"thread_ts": "1700000000.199999"}, "thread_not_found"),
        ("chat.update", {"text": ""}, "no_text"),
        ("chat.delete", {"ts": "yesterday"}, "message_not_found"),
        ("conversations.history", {"cursor": "?"}, "invalid_cursor"),
        ("conversations.history", {"oldest": "x"}, "invalid_ts_oldest"),
        ("conversations.history", {"latest": "-1"}, "invalid_ts_latest"),
        ("conversations.list", {"types": "secret"}, "invalid_types"),
        ("conversations.open", {"channel": "", "users": ""}, "users_list_not_supplied"),
        ("conversations.open", {"channel": "", "users": "U0000000ZZZ"}, "user_not_found"),
        ("conversations.setTopic", {"topic": "x" * 1001}, "too_long"),
        ("reactions.add", {"name": "our_own_emoji"}, "invalid_name"),
        ("pins.add", {"timestamp": ""}, "no_item_specified"),
        ("users.info", {"user": "zoe"}, "user_not_found"),
        ("bots.info", {"bot": "B0000000001"}, "bot_not_found"),
        ("files.info", {"file": "F0000000001"}, "file_not_found"),
        ("files.getUploadURLExternal", {"length": 2**40}, "file_upload_size_restricted"),
    ):
        assert errors(space, space.client(space.zoe), [name], good | bad) == {name: error}, bad


@pytest.mark.slow
@pytest.mark.parametrize("count", [6, pytest.param(60, marks=pytest.mark.deep)])
def test_no_value_of_an_argument_makes_a_method_fail(count: int, space: Workspace) -> None:
    deep: Any = "x"
    for _ in range(200):
        deep = {"type": "rich_text", "elements": [deep]}
    values = [None, True, -1, 1.5, 2**63, "", "\0", "9" * 5000, "C" + "Z" * 400, "UZ0000000001", "F" + "9" * 30, "0.1"]
    values += ["999999999999.9", "bmV4dDo5OTk5OTk5OTk5OTk5OTk5OTk5", [], [None], [deep], {}, [{"id": "\0"}], "@", "#"]
    good = with_upload(space.client(space.zoe), arguments_for(space, space.hall))
    names = [*good, "thread_ts", "blocks", "attachments", "cursor", "limit", "oldest", "latest", "users", "file", "bot"]
    random = Random(1)
    for name in sorted(USUAL * count, key=lambda name: name == "chat.delete"):
        arguments = good | {each: random.choice(values) for each in random.sample(names, 3)}
        answer = space.worker.client.post(f"/slack/api/{name}", json=arguments, headers=bearer(space.zoe))
        assert answer.status_code == 200
        assert answer.json().get("error") not in ("fatal_error", "internal_error"), (name, arguments)


def test_an_unknown_method_is_logged_once_and_only_so_many_are(
    space: Workspace, caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(dispatch, "_UNKNOWN_MAX", 2)
    with caplog.at_level(logging.WARNING, dispatch.log.name):
        assert error_of(space.client("").api_call, api_method="by.stranger") == "unknown_method"
        for name in ("rtm.connect", "rtm.connect", "calls.add", "dialog.open"):
            assert error_of(space.bot.api_call, api_method=name) == "unknown_method"
    assert [(each.method, each.account) for each in caplog.records] == [
        ("rtm.connect", "robot"),
        ("calls.add", "robot"),
    ]


def test_a_list_of_words_takes_only_strings(space: Workspace) -> None:
    body, headers = '{"types":' + "[" * 1020 + "]" * 1020 + "}", {"Content-Type": "application/json"}
    answer = space.worker.client.post(
        "/slack/api/conversations.list", content=body, headers=space.made.headers | headers
    )
    assert answer.json()["error"] == "invalid_arguments"
