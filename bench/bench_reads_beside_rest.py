"""Compares the CPU time of Slack's list methods and of an avatar's download with similar reads of the REST API."""

from __future__ import annotations

import asyncio
from statistics import median

from pytest_benchmark.fixture import BenchmarkFixture

from bench.scenario import add_figure, run_once
from bench.team.team import TEXT, Team, nodes_with_accounts
from raftchat.server.drivers.slack import ids

PEOPLE, ROOMS, MESSAGES = 1000, 200, 100
ROUNDS, REQUESTS = 9, 20
PAGE = f"/rooms/room-0?limit={MESSAGES}"
"""The reference request. Its page is cached, but it goes through ASGI, since this client sends `Content-Length`."""


async def measure(team: Team) -> list[tuple[str, float, str, float, int]]:
    """Return for each read its name, CPU time, reference request, ratio to that request, and highest allowed ratio."""
    http = team.administrator

    async def cpu_s(path: str) -> float:
        before_s = sum(team.cpu_s().values())
        for _ in range(REQUESTS):
            answer = await http.ask("GET", path)
            assert (answer.status, answer.body.startswith(b'{"ok":false')) == (200, False), answer
        return (sum(team.cpu_s().values()) - before_s) / REQUESTS

    await team.log_in()
    for number in (*range(ROOMS), *[0] * MESSAGES):
        await http.insist("POST", f"/rooms/room-{number}", {"Message": TEXT})
    avatar = await http.json("PUT", "/me/avatar", b"\xff\xd8\xff" + bytes(15_000))
    channel, rows = ids.encoded("C", int.from_bytes(b"room-0")), []
    for name, path, reference, most in (
        ("conversations.list", f"/slack/api/conversations.list?limit={ROOMS}", f"/me/rooms?limit={ROOMS}", 4),
        ("conversations.history", f"/slack/api/conversations.history?channel={channel}", PAGE, 8),
        ("an avatar", f"/files/{avatar['Hash']}/avatar", PAGE, 2),
    ):
        pairs = [(await cpu_s(path), await cpu_s(reference)) for _ in range(ROUNDS)]
        rows.append((name, median(own for own, _ in pairs), reference, median(a / b for a, b in pairs), most))
    team.close()
    return rows


def test_reads_beside_rest(benchmark: BenchmarkFixture) -> None:
    with nodes_with_accounts(1, PEOPLE) as cluster:
        rows = run_once(benchmark, lambda: asyncio.run(measure(Team(cluster))))
    for name, cpu_s, reference, ratio, most in rows:
        add_figure(
            benchmark, name, cpu_s * 1e3, "ms of CPU", reference=reference, ratio=ratio, floor=f"ratio <= {most}"
        )
