"""Reactions, edits and marks on the fast path: how they wait, and that it skips no check.

`tests/sweeps/differential/` compares their answers with those through ASGI.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable
from hashlib import sha256
from typing import Any

import pytest

from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.accounts.assistants import SetOAuth
from raftchat.chat.commands import delete_message, remove_room
from raftchat.chat.conversation.commands import react
from raftchat.chat.rooms.access_commands import make_private
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.config import Config
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.actions import reacting
from raftchat.server.core.actions.read_access import find_room
from raftchat.server.core.actions.writers import Writer
from raftchat.server.drivers.fast_path.commands import CommandCycle
from raftchat.server.drivers.routes import conversation
from tests.support.server.posting_team import COOKIE, ROOT, TOKEN, Team, answer, request, with_team


def reaction(message: int, emoji: str = "%F0%9F%91%8D", login: str = TOKEN, method: str = "PUT") -> bytes:
    return f"{method} /rooms/a/messages/{message}/reactions/{emoji} HTTP/1.1\r\nHost: chat\r\n{login}\r\n\r\n".encode()


def edit(message: int, text: str = "new") -> bytes:
    return request(text=text, room=f"a/messages/{message}").replace(b"POST", b"PATCH", 1)


async def log_in(team: Team, account: int, token: str, **limits: Any) -> str:
    """Return the header line with a new token of the account."""
    digest, kind = sha256(token.encode()).digest(), accounts.SessionKind.API
    await team.worker.commit(accounts.begin_session(account, digest, kind, lifetime_ms=60_000, **limits))
    return f"Authorization: Bearer {token}"


async def a_message(team: Team) -> int:
    (posted,) = await team.answers(request())
    team.raft.reads = 0
    team.raft.proposals.clear()
    return posted["ID"]


async def once_caught_up(team: Team, action: Awaitable[object]) -> object:
    """Start an action on a lagging worker, and only then tell that worker of the commits."""
    task = asyncio.ensure_future(action)
    await team.worker.settle()
    team.raft.commit()
    return await task


async def outcome(team: Team, data: bytes) -> str:
    """Return the status of an answer without a body, or else its error code."""
    (connection,) = await team.send(data)
    await team.worker.settle()
    team.raft.commit()
    await team.worker.settle()
    head, _, body = connection.take().partition(b"\r\n\r\n")
    return body.split(b'"code":"')[1].split(b'"')[0].decode() if body else head.split()[1].decode()


@with_team
async def test_reactions_share_one_batch_and_need_no_read_round(team: Team) -> None:
    message = await a_message(team)
    connections = await team.send(reaction(message), reaction(message, "%E2%9D%A4", COOKIE))
    await team.worker.settle()
    assert all(isinstance(connection.protocol.cycle, CommandCycle) for connection in connections)
    assert [connection.take().split()[1] for connection in connections] == [b"204", b"204"]
    assert (team.raft.proposals, team.raft.reads) == ([2], 0)


@with_team
async def test_a_reaction_with_a_known_head_and_a_new_path_is_not_parsed(team: Team) -> None:
    message = await a_message(team)
    assert await outcome(team, reaction(message)) == "204"
    connection = await team.worker.connect()
    connection.protocol.parse = lambda data: pytest.fail("parsed")
    connection.send(reaction(message + 100))
    await team.worker.settle()
    assert answer(connection)["code"] == "message_not_found"


@with_team
async def test_the_log_refuses_a_reaction_that_a_lagging_worker_lets_through(team: Team) -> None:
    for change, code in (
        (lambda id: delete_message(b"a", id, 0), "message_not_found"),
        (lambda id: remove_room(b"a"), "message_not_found"),
        (lambda id: ChangeSettings(archived=True).command(b"a"), "room_archived"),
    ):
        message = await a_message(team)
        team.worker.append(change(message))
        assert await outcome(team, reaction(message)) == code
    await team.worker.commit(ChangeSettings(archived=False).command(b"a"))
    team.worker.append(accounts.revoke(team.ann, None))
    assert await outcome(team, reaction(message)) == "token_invalid"
    assert not len(team.worker.services.replica.state.conversation.rows)


@with_team
async def test_a_lagging_worker_removes_a_reaction_that_it_has_not_heard_of_yet(team: Team) -> None:
    message = await a_message(team)
    team.worker.append(react(b"a", message, team.ann, "👍"))
    assert await outcome(team, reaction(message, method="DELETE")) == "204"
    assert b"Reactions" not in team.worker.services.replica.message(b"a", message)


@with_team
async def test_an_exact_reaction_on_a_lagging_worker_reports_that_it_changed_nothing(team: Team) -> None:
    """Slack's `reactions.add` needs that, to answer `already_reacted`."""
    message, services = await a_message(team), team.worker.services
    writer = Writer(services.replica.state.accounts.sessions_by_id[team.session], None)
    team.worker.append(react(b"a", message, team.ann, "👍"))
    assert await once_caught_up(team, reacting.react(services, writer, b"a", message, "👍", on=True)) is False


@with_team
async def test_a_lagging_worker_catches_up_before_it_finds_a_room_for_a_reader(team: Team) -> None:
    team.worker.append(remove_room(b"a"))
    assert await once_caught_up(team, find_room(team.worker.services, Caller(None, None), b"a")) is None


@with_team
async def test_a_repeated_or_refused_reaction_adds_no_entry_to_the_log(team: Team) -> None:
    message, commit = await a_message(team), team.worker.commit
    outsider = await log_in(team, await commit(accounts.register("bob", "hash", accounts.Role.MEMBER, ROOT)), "bob")
    for change, data, code in (
        (react(b"a", message, team.ann, "👍"), reaction(message), "204"),
        (make_private(b"a", accounts.By(team.ann, "")), reaction(message, login=outsider), "message_not_found"),
        (ChangeSettings(archived=True).command(b"a"), reaction(message, method="DELETE"), "room_archived"),
    ):
        last = await commit(change)
        assert (await outcome(team, data), team.raft.log.last_index) == (code, last)


@with_team
async def test_an_edit_needs_a_read_round_only_if_nobody_posts_beside_it(team: Team) -> None:
    message = await a_message(team)
    (alone,) = await team.answers(edit(message))
    assert (alone["ID"], team.raft.reads) == (message, 1)
    beside_posts, *_ = await team.answers(edit(message), *(request() for _ in range(4)))
    assert (beside_posts["ID"], team.raft.reads) == (message, 1)


@with_team
async def test_a_reaction_with_a_cookie_is_refused_unless_its_origin_header_names_this_server(team: Team) -> None:
    message = await a_message(team)
    for origin, code in (
        ("", "origin_forbidden"),
        ("\r\nOrigin: http://stranger.example", "origin_forbidden"),
        ("\r\nOrigin: http://chat", "204"),
    ):
        assert await outcome(team, reaction(message, login=f"Cookie: raftchat=ann{origin}")) == code


@with_team
async def test_a_read_only_token_is_refused_before_its_request_is_checked(team: Team) -> None:
    login = await log_in(team, team.ann, "reader", read_only=True)
    without_body = f"PUT /me/rooms/a HTTP/1.1\r\nHost: chat\r\n{login}\r\n\r\n".encode()
    assert await outcome(team, without_body) == "token_read_only"


@with_team
async def test_a_token_for_other_rooms_is_refused_before_its_emoji_is_checked(team: Team) -> None:
    message, login = await a_message(team), await log_in(team, team.ann, "limited", rooms=["b"])
    assert await outcome(team, reaction(message, "x", login)) == "room_forbidden"


@with_team
async def test_a_reaction_with_a_query_or_a_longer_path_is_refused_even_if_its_headers_are_cached(team: Team) -> None:
    message = await a_message(team)
    assert await outcome(team, reaction(message)) == "204"
    for ending, code in (("?x=1", "invalid_query"), ("/more", "not_found"), ("\x01", "bad_request")):
        assert await outcome(team, reaction(message, f"%F0%9F%91%8D{ending}")) == code


@with_team
async def test_a_very_long_path_is_refused_even_if_the_other_headers_are_cached(team: Team) -> None:
    message = await a_message(team)
    assert await outcome(team, reaction(message)) == "204"
    assert await outcome(team, reaction(message, "x" * Config().request_head_max_bytes)) == "head_too_large"


@with_team
async def test_an_edit_waits_for_a_late_body_even_if_its_headers_are_cached(team: Team) -> None:
    message = await a_message(team)
    head, end, body = edit(message).partition(b"\r\n\r\n")
    for _ in range(2):
        (connection,) = await team.send(head + end)
        await team.worker.settle()
        assert not connection.take()
        connection.send(body)
        await team.worker.settle()
        assert answer(connection)["ID"] == message


@with_team
async def test_an_edit_with_too_large_a_body_is_refused_before_that_arrives(team: Team) -> None:
    oversized = edit(await a_message(team), "x" * Config().body_size_max_bytes)
    assert await outcome(team, oversized[:1000]) == "body_too_large"


@with_team
async def test_a_reaction_with_connection_close_gets_that_header_and_a_closed_connection(team: Team) -> None:
    (connection,) = await team.send(reaction(await a_message(team), login=f"{TOKEN}\r\nConnection: close"))
    await team.worker.settle()
    assert connection.take().endswith(b"\r\nconnection: close\r\n\r\n")
    assert connection.transport.closing


@with_team
async def test_a_head_with_two_spaces_before_its_path_lets_no_malformed_request_through(team: Team) -> None:
    message = await a_message(team)
    assert await outcome(team, reaction(message).replace(b"PUT ", b"PUT  ")) == "204"
    two_paths = reaction(message).replace(b"PUT ", f"PUT /rooms/a/messages/{message}/reactions/%E2%9D%A4 ".encode())
    assert await outcome(team, two_paths) == "bad_request"


@with_team
async def test_a_cached_read_is_not_taken_for_the_shape_of_a_command(team: Team) -> None:
    rest = f" /rooms/a HTTP/1.1\r\nHost: chat\r\n{TOKEN}\r\n\r\n".encode()
    await team.send(b"GET " + rest)
    await team.worker.settle()
    assert await outcome(team, b"GET x" + rest + b"\r\n") == "bad_request"


@with_team
async def test_an_assistants_token_is_told_that_it_works_only_at_mcp(team: Team) -> None:
    message, login = await a_message(team), "Authorization: Bearer rca.1.2.secret"
    await team.worker.commit(SetOAuth(team.ann, is_on=True).command())
    for refusal in await team.answers(reaction(message, login=login), request(login)):
        assert "only at /mcp" in refusal["detail"]


def test_a_fault_in_a_command_is_logged_with_its_method_and_path(tmp_path, monkeypatch, caplog) -> None:
    async def react_once(team: Team) -> None:
        assert await outcome(team, reaction(1, "x")) == "internal_error"

    monkeypatch.setattr(conversation, "react", None)
    with_team(react_once)(tmp_path)
    (logged,) = (record for record in caplog.records if record.exc_info)
    assert (logged.method, logged.path) == ("PUT", "/rooms/a/messages/1/reactions/x")
