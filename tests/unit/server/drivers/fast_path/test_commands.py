"""How reactions and edits wait. `tests/sweeps/differential/` compares their answers with those through ASGI."""

from __future__ import annotations

import pytest

from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.accounts.assistants import SetOAuth
from raftchat.chat.commands import delete_message, remove_room
from raftchat.chat.conversation.commands import react
from raftchat.chat.feature_level import raise_level
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.server.drivers.fast_path.commands import CommandCycle
from raftchat.server.drivers.routes import conversation
from tests.support.server.posting_team import COOKIE, TOKEN, Team, answer, request, with_team


def reaction(message: int, emoji: str = "%F0%9F%91%8D", login: str = TOKEN, method: str = "PUT") -> bytes:
    return f"{method} /rooms/a/messages/{message}/reactions/{emoji} HTTP/1.1\r\nHost: chat\r\n{login}\r\n\r\n".encode()


async def message_at_level_6(team: Team) -> int:
    await team.worker.commit(raise_level(6))
    (posted,) = await team.answers(request())
    team.raft.reads = 0
    team.raft.proposals.clear()
    return posted["ID"]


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
    message = await message_at_level_6(team)
    connections = await team.send(reaction(message), reaction(message, "%E2%9D%A4", COOKIE))
    await team.worker.settle()
    assert all(isinstance(connection.protocol.cycle, CommandCycle) for connection in connections)
    assert [connection.take().split()[1] for connection in connections] == [b"204", b"204"]
    assert (team.raft.proposals, team.raft.reads) == ([2], 0)


@with_team
async def test_a_reaction_with_a_known_head_and_a_new_path_is_not_parsed(team: Team) -> None:
    message = await message_at_level_6(team)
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
        message = await message_at_level_6(team)
        team.worker.append(change(message))
        assert await outcome(team, reaction(message)) == code
    await team.worker.commit(ChangeSettings(archived=False).command(b"a"))
    team.worker.append(accounts.revoke(team.ann, None))
    assert await outcome(team, reaction(message)) == "token_invalid"
    assert not len(team.worker.services.replica.state.conversation.rows)


@with_team
async def test_a_lagging_worker_catches_up_before_it_takes_a_reaction_for_done(team: Team) -> None:
    message = await message_at_level_6(team)
    team.worker.append(react(b"a", message, team.ann, "👍"))
    assert await outcome(team, reaction(message, method="DELETE")) == "204"
    assert b"Reactions" not in team.worker.services.replica.message(b"a", message)


@with_team
async def test_an_edit_catches_up_by_the_batch_of_the_posts_beside_it(team: Team) -> None:
    message = await message_at_level_6(team)
    edit = request(text="new", room=f"a/messages/{message}").replace(b"POST", b"PATCH", 1)
    connections = await team.send(edit)
    await team.worker.settle()
    assert team.raft.reads == 1
    connections = await team.send(edit.replace(b"Key: ", b"Key: x"), *(request() for _ in range(4)))
    await team.worker.settle()
    assert (answer(connections[0])["ID"], team.raft.reads) == (message, 1)


@with_team
async def test_a_head_with_two_spaces_before_its_path_lets_no_malformed_request_through(team: Team) -> None:
    message = await message_at_level_6(team)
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
    message, login = await message_at_level_6(team), "Authorization: Bearer rca.1.2.secret"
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
