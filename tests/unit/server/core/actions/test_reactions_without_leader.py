"""What a reaction is answered if its leader has gone silent, and the worker does not know that yet."""

from __future__ import annotations

from raftchat.ipc.frames import Refusal
from tests.support.server.posting_team import TOKEN, Team, answer, request, with_team
from tests.support.server.socketless_worker import Connection


async def react_after_silence(team: Team) -> Connection:
    """Send a reaction two heartbeats after the last commit. The leader confirms no read, and loses each proposal."""
    (posted,) = await team.answers(request())
    services = team.worker.services
    services.replica._clock_s = lambda: 2 * services.config.heartbeat_interval_ms / 1000
    team.raft.answer_reads, team.raft.refuse = False, Refusal.LOST
    path = f"/rooms/a/messages/{posted['ID']}/reactions/%F0%9F%91%8D"
    (connection,) = await team.send(f"PUT {path} HTTP/1.1\r\nHost: chat\r\n{TOKEN}\r\n\r\n".encode())
    await team.worker.settle()
    return connection


@with_team
async def test_a_reaction_waits_for_the_successor_of_a_silent_leader(team: Team) -> None:
    connection = await react_after_silence(team)
    team.raft.refuse = None
    team.raft.end_reads(team.raft.committed)
    await team.worker.settle()
    assert connection.take().startswith(b"HTTP/1.1 204")


@with_team
async def test_a_reaction_may_be_repeated_if_a_silent_leader_gets_no_successor(team: Team) -> None:
    connection = await react_after_silence(team)
    team.raft.end_reads(0)
    await team.worker.settle()
    problem = answer(connection)
    assert (problem["code"], problem["retryable"]) == ("no_leader", True)
